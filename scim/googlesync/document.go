package googlesync

import (
	"cmp"
	"encoding/json"
	"strconv"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/collections"
	"domicile/internal/google"
	"domicile/scim/schema"
)

// This file builds the bodies of SCIM requests.

type object = map[string]any

// personName is the SCIM attribute "name".
type personName struct {
	GivenName  string `json:"givenName,omitempty"`
	FamilyName string `json:"familyName,omitempty"`
}

func nameOf(account *google.User) personName {
	return personName{strings.TrimSpace(account.Name.GivenName), strings.TrimSpace(account.Name.FamilyName)}
}

func displayNameOf(account *google.User) string {
	name := nameOf(account)
	return cmp.Or(strings.TrimSpace(account.Name.FullName), strings.TrimSpace(name.GivenName+" "+name.FamilyName), account.PrimaryEmail)
}

// profileOf returns the attributes that Google decides. A user keeps all others.
func profileOf(account *google.User) object {
	profile := object{
		"userName": account.PrimaryEmail, "displayName": displayNameOf(account),
		"emails": []object{{"value": account.PrimaryEmail, "type": "work", "primary": true}},
	}
	if name := nameOf(account); name != (personName{}) {
		profile["name"] = name
	}
	return profile
}

// differs reports whether profileOf would change the user.
func differs(user *directory.User, account *google.User) bool {
	var stored struct{ Name personName }
	_ = json.Unmarshal([]byte(user.Attributes.Text()), &stored) // The ledger stores only valid documents.
	want := nameOf(account)
	return user.UserName != account.PrimaryEmail || user.Email() != directory.Fold(account.PrimaryEmail) ||
		user.DisplayName != displayNameOf(account) ||
		want.GivenName != "" && want.GivenName != stored.Name.GivenName || want.FamilyName != "" && want.FamilyName != stored.Name.FamilyName
}

func encode(document object) []byte {
	body, _ := json.Marshal(document) // Every value is a string, a boolean or made of those.
	return body
}

func newUserBody(account *google.User) []byte {
	user := profileOf(account)
	user["schemas"], user["externalId"], user["active"] = []string{schema.UserURN}, account.ID, true
	return encode(user)
}

func newGroupBody(id, name string) []byte {
	return encode(object{"schemas": []string{schema.GroupURN}, "externalId": id, "displayName": name})
}

func patchBody(operations ...object) []byte {
	return encode(object{"schemas": []string{"urn:ietf:params:scim:api:messages:2.0:PatchOp"}, "Operations": operations})
}

func replaceBody(attributes object) []byte {
	return patchBody(object{"op": "replace", "value": attributes})
}

func addMembersBody(ids []string) []byte {
	return patchBody(object{"op": "add", "path": "members", "value": collections.Map(ids, func(id string) object { return object{"value": id} })})
}

func removeMembersBody(ids []string) []byte {
	return patchBody(collections.Map(ids, func(id string) object {
		return object{"op": "remove", "path": "members[value eq " + strconv.Quote(id) + "]"}
	})...)
}
