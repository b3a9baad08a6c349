package importer

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// shouldHandOverToIdP reports whether the row transfers management of the user to the identity provider. It returns false if
// an earlier import already did so and an owner has since reversed that transfer.
func (p *Part) shouldHandOverToIdP(user *directory.User, r *personRow) bool {
	return r.SCIMID != "" && user.Source != directory.SourceSCIM && p.currentOrg().SCIMID(user.ID) != r.SCIMID
}

// handOverToIdP transfers management of a user to the identity provider and records the provider's SCIM ID for the user.
func (p *Part) handOverToIdP(user *directory.User, r *personRow, row *api.ImportOutcome) (*directory.User, error) {
	switch {
	case !p.shouldHandOverToIdP(user, r):
	case user.Source == directory.SourceRoot:
		return nil, conflictErrorf("the root user cannot be managed through SCIM")
	case r.UserName == "":
		return nil, conflictErrorf("the user has no user name")
	case r.isUnverified() && user.EmailUnverified:
		return nil, conflictErrorf("the email address is unverified, and SCIM provisioning would treat it as verified; " + trustHint)
	default:
		fields, err := p.buildHandoverFields(user, r)
		if err == nil {
			user, err = p.replaceUser(user, &command.ReplaceUser{UserFields: fields, Adopt: true})
		}
		if err != nil {
			return nil, err
		}
	}
	return user, p.setSCIMID(user.ID, r.SCIMID, row)
}

// buildHandoverFields returns the fields that the user will have after the identity provider takes over. The user's
// name, email address and active state are normally preserved. If the user's email address is unverified, it may belong
// to someone else, so the name and email address come from the row instead.
func (p *Part) buildHandoverFields(user *directory.User, r *personRow) (command.UserFields, error) {
	if user.EmailUnverified {
		return r.UserFields.WithActive(r.Active && user.IsActiveAtSource()), nil
	}
	var merged, row map[string]json.RawMessage
	if err := errors.Join(json.Unmarshal([]byte(user.Attributes.Text()), &merged),
		json.Unmarshal([]byte(r.Attributes), &row)); err != nil {
		return command.UserFields{}, err
	}
	hasName := merged["name"] != nil || merged["displayName"] != nil && user.PersonalName() != ""
	// Prefer the identity provider's username, because the provider looks up the user by that name. However, keep the
	// current username if the row has a different email address, because sign-in also matches on the username.
	canRename := r.email() != "" && r.email() == user.Email() || user.Email() == ""
	maps.DeleteFunc(row, func(attribute string, _ json.RawMessage) bool {
		switch attribute {
		case "externalId":
			return false
		case "userName":
			return !canRename
		case "emails":
			return user.Email() != ""
		case "name", "displayName":
			return hasName || r.KeepAttributes
		case "active", "schemas":
			return true
		}
		return r.KeepAttributes
	})
	maps.Copy(merged, row)
	schemas := []string{"urn:ietf:params:scim:schemas:core:2.0:User"}
	for _, attribute := range slices.Sorted(maps.Keys(merged)) {
		if strings.HasPrefix(attribute, "urn:") {
			schemas = append(schemas, attribute)
		}
	}
	merged["schemas"], _ = json.Marshal(schemas)                // cannot fail for strings
	merged["active"], _ = json.Marshal(user.IsActiveAtSource()) // cannot fail for a boolean
	resource, err := json.Marshal(merged)
	if err != nil {
		return command.UserFields{}, err
	}
	fields, _, err := p.parseUser(resource)
	return fields, err
}

// replaceUser applies a change to a user and returns the updated record.
func (p *Part) replaceUser(user *directory.User, change *command.ReplaceUser) (*directory.User, error) {
	change.ID, change.ExpectVersion = user.ID, user.Version
	err := p.apply(change)
	user, _ = p.currentOrg().User(user.ID)
	return user, err
}
