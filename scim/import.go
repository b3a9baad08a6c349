package scim

import (
	"context"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
	"domicile/scim/schema"
)

// ReadUser parses a user exported from another service as if it were the body of a POST, using the organization's
// schemas. leftOut lists the attributes that no schema defines. An invalid resource causes an error of KindInvalid.
func (e *Engine) ReadUser(o *state.Organization, resource []byte) (fields command.UserFields, ignored []string, err error) {
	t, user, ignored, err := e.parseImported(o, Users, resource)
	if err != nil {
		return fields, nil, err
	}
	if _, ok := schema.Active(user); !ok {
		user["active"] = true
	}
	fields, err = t.userFields(user)
	return fields, ignored, err
}

// ReadGroup is like ReadUser, but parses a group. It ignores the members.
func (e *Engine) ReadGroup(o *state.Organization, resource []byte) (fields command.GroupFields, ignored []string, err error) {
	t, group, ignored, err := e.parseImported(o, Groups, resource)
	if err != nil {
		return fields, nil, err
	}
	fields, err = t.groupFields(group)
	return fields, ignored, err
}

func (e *Engine) parseImported(
	o *state.Organization, kind Kind, resource []byte,
) (t *resourceTypes, parsed schema.Object, leftOut []string, err error) {
	if t, err = e.types.get(o); err != nil {
		return nil, nil, nil, err
	}
	parsed, quirks, err := requestBody{raw: resource}.parseResource(t.byKind[kind], schema.Interop())
	if err != nil {
		return nil, nil, nil, directory.Errorf(directory.KindInvalid, "resource", "%s", ToError(err).Detail)
	}
	for _, quirk := range quirks {
		if quirk.IsOmission() {
			leftOut = appendUnique(leftOut, quirk.Path)
		}
	}
	return t, parsed, leftOut, nil
}

// OrganizationAt returns the organization for a request to the base path of its previous SCIM service. The organization
// is identified by the token, so all organizations can share one path. OrganizationAt does not authenticate the
// request.
func (e *Engine) OrganizationAt(ctx context.Context, path, authorization string) (directory.OrganizationID, bool) {
	view, err := e.Viewer.View(ctx, state.Local())
	if err != nil {
		return "", false
	}
	bearer, _ := parseBearer(authorization)
	token, ok := view.TokenByHash(seal.HashToken(bearer))
	if !ok {
		return "", false
	}
	o, ok := view.Organization(token.Organization)
	return token.Organization, ok && o.SCIMPath() == path
}
