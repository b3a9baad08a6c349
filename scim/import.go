package scim

import (
	"context"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
	"domicile/scim/schema"
)

// ParseImportedUser parses a user that was exported from another service. It treats the resource like the body of a POST, and
// uses the organization's schemas. It also returns the attributes that were ignored because no schema defines them. The
// error has KindInvalid if the resource is invalid.
func (e *Engine) ParseImportedUser(
	o *state.Organization, resource []byte,
) (fields command.UserFields, ignored []string, err error) {
	t, user, ignored, err := e.parseImportedResource(o, Users, resource)
	if err != nil {
		return fields, nil, err
	}
	if _, ok := schema.GetActive(user); !ok {
		user["active"] = true
	}
	fields, err = t.toUserFields(user, nil)
	return fields, ignored, err
}

// ParseImportedGroup is like ParseImportedUser, but parses a group. It ignores the members.
func (e *Engine) ParseImportedGroup(
	o *state.Organization, resource []byte,
) (fields command.GroupFields, ignored []string, err error) {
	t, group, ignored, err := e.parseImportedResource(o, Groups, resource)
	if err != nil {
		return fields, nil, err
	}
	fields, err = t.toGroupFields(group)
	return fields, ignored, err
}

func (e *Engine) parseImportedResource(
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
		if quirk.IgnoresInput() {
			leftOut = appendUnique(leftOut, quirk.Path)
		}
	}
	return t, parsed, leftOut, nil
}

// FindOrganizationByLegacyPath returns the organization for a request to a legacy path, which is the base path of the
// SCIM service that the organization used before. The token identifies the organization, so several organizations can
// share one path. This method does not authenticate the request.
func (e *Engine) FindOrganizationByLegacyPath(
	ctx context.Context, path, authorization string,
) (directory.OrganizationID, bool) {
	view, err := e.Viewer.View(ctx, state.Local())
	if err != nil {
		return "", false
	}
	hasPath := func(id directory.OrganizationID) bool {
		o, ok := view.Organization(id)
		return ok && o.SCIMPath() == path
	}
	hash := seal.HashToken(parseBearer(authorization))
	if token, ok := view.TokenByHash(hash); ok {
		return token.Organization, hasPath(token.Organization)
	}
	for retired := range view.RetiredCredentialsByHash(hash) { // The request will be rejected, and its organization must be told.
		if hasPath(retired.Organization) {
			return retired.Organization, true
		}
	}
	return "", false
}
