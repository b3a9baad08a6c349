package importer

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// needsHandover reports whether a row hands a user over to the identity provider. It does not if an owner has taken the user from the
// provider since an earlier run.
func (p *Part) needsHandover(user *directory.User, a *personRow) bool {
	return a.SCIMID != "" && user.Source != directory.SourceSCIM && p.currentOrg().SCIMID(user.ID) != a.SCIMID
}

// handOver hands a user over to the identity provider, with the id that the provider knows.
func (p *Part) handOver(user *directory.User, a *personRow) (*directory.User, error) {
	switch {
	case !p.needsHandover(user, a):
	case user.Source == directory.SourceRoot:
		return nil, rejectf("this is the root user, whom SCIM never sees")
	case a.UserName == "":
		return nil, rejectf("the person has no user name")
	case a.isUnverified() && user.EmailUnverified:
		return nil, rejectf("the address is unverified, and would count as verified once the identity provider manages the person; " + trustHint)
	default:
		fields, err := p.fieldsAfterHandover(user, a)
		if err == nil {
			user, err = p.replaceUser(user, &command.ReplaceUser{UserFields: fields, Adopt: true})
		}
		if err != nil {
			return nil, err
		}
	}
	return user, p.setSCIMID(user.ID, a.SCIMID)
}

// fieldsAfterHandover returns the fields of a user after a handover. Name, address and state stay, except for a user with an unverified address,
// whose name and address may be a stranger's.
func (p *Part) fieldsAfterHandover(user *directory.User, a *personRow) (command.UserFields, error) {
	if user.EmailUnverified {
		return a.UserFields.WithActive(a.Active && user.Active), nil
	}
	var merged, row map[string]json.RawMessage
	if err := errors.Join(json.Unmarshal([]byte(user.Attributes.Text()), &merged), json.Unmarshal([]byte(a.Attributes), &row)); err != nil {
		return command.UserFields{}, err
	}
	hasName := merged["name"] != nil || merged["displayName"] != nil && user.PersonalName() != ""
	// The provider looks users up by its own user name, but sign-in matches by it too: it must not bring another address in.
	canRename := a.email() != "" && a.email() == user.Email() || user.Email() == ""
	maps.DeleteFunc(row, func(attribute string, _ json.RawMessage) bool {
		switch attribute {
		case "externalId":
			return false
		case "userName":
			return !canRename
		case "emails":
			return user.Email() != ""
		case "name", "displayName":
			return hasName || a.KeepAttributes
		case "active", "schemas":
			return true
		}
		return a.KeepAttributes
	})
	maps.Copy(merged, row)
	schemas := []string{"urn:ietf:params:scim:schemas:core:2.0:User"}
	for _, attribute := range slices.Sorted(maps.Keys(merged)) {
		if strings.HasPrefix(attribute, "urn:") {
			schemas = append(schemas, attribute)
		}
	}
	merged["schemas"], _ = json.Marshal(schemas)    // Strings always marshal,
	merged["active"], _ = json.Marshal(user.Active) // and so do booleans.
	resource, err := json.Marshal(merged)
	if err != nil {
		return command.UserFields{}, err
	}
	fields, _, err := p.Resources.ReadUser(p.currentOrg(), resource)
	return fields, err
}

// replaceUser applies a change to a user, and returns the new record.
func (p *Part) replaceUser(user *directory.User, change *command.ReplaceUser) (*directory.User, error) {
	change.ID, change.ExpectVersion = user.ID, user.Version
	err := p.apply(change)
	user, _ = p.currentOrg().User(user.ID)
	return user, err
}
