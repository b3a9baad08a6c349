package console_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/test/product/regiontest"
)

const groupSchemas = `"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"]`

func patchBody(operations string) string {
	return `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[` + operations + `]}`
}

func openNewestSyncEntry(f *regiontest.OrgFixture) regiontest.Reply {
	f.Env.T.Helper()
	log := f.Env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: f.Path + "/sync-log?page_size=1"})
	return f.OpenPage("/sync-log/" + log["sync_log"].([]any)[0].(map[string]any)["id"].(string))
}

func TestSyncLog_namesChangedMembersInEveryDialect(t *testing.T) {
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	idp := newSCIMSender(f, "IdP")
	hal := idp.createUser("Hal Heron")
	ids := strings.NewReplacer("HAL", hal, "IDA", idp.createUser("Ida Ibis"), "JO", idp.createUser("Jo Jay"))
	path := "/Groups/" + idp.send(http.StatusCreated, "POST", "/Groups",
		ids.Replace(`{`+groupSchemas+`,"displayName":"IT","members":[{"value":"JO"}]}`))["id"].(string)
	regiontest.WantMainText(t, f.OpenPage("/sync-log"), "IdP created the group IT with Jo Jay")
	for _, step := range []struct{ method, body, want string }{
		// Okta
		{"PATCH", patchBody(`{"op":"add","path":"members","value":[{"value":"HAL","display":"h"},{"value":"JO"}]}`), "added Hal Heron to IT"},
		{
			"PATCH", patchBody(`{"op":"remove","path":"members[value eq \"HAL\"]"},{"op":"add","path":"members","value":[{"value":"IDA"}]}`),
			"added Ida Ibis to IT , and removed Hal Heron",
		},
		{"PATCH", patchBody(`{"op":"replace","path":"members","value":[]}`), "removed Ida Ibis and Jo Jay from IT"},
		{
			"PUT", `{` + groupSchemas + `,"displayName":"IT","members":[{"value":"HAL"},{"value":"IDA"},{"value":"JO"}]}`,
			"added Hal Heron, Ida Ibis and Jo Jay to IT",
		},
		// Entra ID
		{"PATCH", patchBody(`{"op":"Remove","path":"members","value":[{"$ref":null,"value":"HAL"}]}`), "removed Hal Heron from IT"},
		{"PATCH", patchBody(`{"op":"Add","path":"members","value":[{"$ref":null,"value":"HAL"}]}`), "added Hal Heron to IT"},
	} {
		idp.send(http.StatusOK, step.method, path, ids.Replace(step.body))
		regiontest.WantMainText(t, openNewestSyncEntry(f), "IdP "+step.want)
	}
	regiontest.WantMainText(t, openNewestSyncEntry(f), "Added members Hal Heron", "Credential IdP")
	idp.send(http.StatusBadRequest, "PATCH", path,
		ids.Replace(patchBody(`{"op":"add","path":"members","value":[{"value":"HAL"}]},{"op":"remove","path":"displayName"}`)))
	regiontest.WantMainText(t, openNewestSyncEntry(f), "Named in the request Hal Heron")

	idp.send(http.StatusNoContent, "DELETE", "/Users/"+hal, "")
	regiontest.WantMainText(t, f.OpenPage("/sync-log"), "added Hal Heron to IT", "!changed the members")
	f.Propose(&command.EraseUser{ID: directory.ResourceID(hal)})
	regiontest.WantMainText(t, f.OpenPage("/sync-log"), "added 1 former member to IT", "added Ida Ibis, Jo Jay and 1 other to IT", "!Heron")
}

func TestSyncLog_countsMembersOfLargeChange(t *testing.T) {
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	idp := newSCIMSender(f, "IdP")
	var members []string
	for n := range directory.MaxStagedIDs + 2 {
		name := fmt.Sprint("user-", n)
		f.Propose(&command.CreateUser{
			ID: directory.ResourceID(name), Source: directory.SourceSCIM,
			UserFields: command.UserFields{UserName: name, UserNameKey: name, Attributes: "{}"},
		})
		members = append(members, `{"value":"`+name+`"}`)
	}
	path := "/Groups/" + idp.send(http.StatusCreated, "POST", "/Groups", `{`+groupSchemas+`,"displayName":"All"}`)["id"].(string)
	idp.send(http.StatusNoContent, "PATCH", path, patchBody(`{"op":"add","path":"members","value":[`+strings.Join(members, ",")+`]}`))
	regiontest.WantMainText(t, openNewestSyncEntry(f), "added user-0, user-1 and 3,000 others to All", "user-99 2,902 members are not listed")
}
