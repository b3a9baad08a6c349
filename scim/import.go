package scim

import (
	"context"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
	"domicile/scim/schema"
)

// ReadUser reads a user of another service as the body of a POST, by the organization's schemas. leftOut names the attributes that none of
// them has. Errors: KindInvalid.
func (e *Engine) ReadUser(o *state.Organization, resource []byte) (fields command.UserFields, leftOut []string, err error) {
	t, user, leftOut, err := e.readImported(o, Users, resource)
	if err != nil {
		return fields, nil, err
	}
	if _, said := schema.Active(user); !said {
		user["active"] = true
	}
	fields, err = t.userFields(user)
	return fields, leftOut, err
}

// ReadGroup is ReadUser for a group, without its members.
func (e *Engine) ReadGroup(o *state.Organization, resource []byte) (fields command.GroupFields, leftOut []string, err error) {
	t, group, leftOut, err := e.readImported(o, Groups, resource)
	if err != nil {
		return fields, nil, err
	}
	fields, err = t.groupFields(group)
	return fields, leftOut, err
}

func (e *Engine) readImported(o *state.Organization, kind Kind, resource []byte) (t *types, read schema.Object, leftOut []string, err error) {
	if t, err = e.types.get(o); err != nil {
		return nil, nil, nil, err
	}
	read, quirks, err := content{raw: resource}.resource(t.of[kind], schema.Interop())
	if err != nil {
		return nil, nil, nil, directory.Errorf(directory.KindInvalid, "resource", "%s", FaultOf(err).Detail)
	}
	for _, quirk := range quirks {
		if quirk.LeavesOut() {
			leftOut = appendNew(leftOut, quirk.Path)
		}
	}
	return t, read, leftOut, nil
}

// OrganizationAt finds whose identity provider calls at the base path of the service that it had before: the token tells, so that all
// organizations may share one path. It authenticates nobody.
func (e *Engine) OrganizationAt(ctx context.Context, path, authorization string) (directory.OrganizationID, bool) {
	view, err := e.Viewer.View(ctx, state.Local())
	if err != nil {
		return "", false
	}
	bearer, _ := bearerOf(authorization)
	token, ok := view.TokenByHash(seal.HashToken(bearer))
	if !ok {
		return "", false
	}
	o, ok := view.Organization(token.Organization)
	return token.Organization, ok && o.SCIMPath() == path
}
