package api_test

import (
	"encoding/json"
	"net/http"
	"slices"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

// A request with an outdated preview digest is rejected. The error includes the current preview, so the client can
// retry with the new digest.
func TestPutAccess_rejectsOutdatedPreview(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	path := env.CreateOrganization("acme")
	acme := directory.OrganizationID(path[len(regiontest.OrganizationsPath)+1:])
	env.Ledger.MustApply(acme, &command.CreateUser{ID: "ada", Source: directory.SourceSCIM, UserFields: command.UserFields{
		Active: true, UserName: "ada", UserNameKey: "ada", Attributes: "{}",
	}})
	createGroup := func(name string, members ...directory.ResourceID) {
		env.Ledger.MustApply(acme, &command.CreateGroup{
			ID: directory.ResourceID(name), Source: directory.SourceSCIM,
			Members: members, GroupFields: command.GroupFields{
				DisplayName: name, DisplayNameKey: directory.Fold(name), ExternalID: name,
			},
		})
	}
	createGroup("Sales", "ada")
	digest := env.MustDo(http.StatusOK, regiontest.AdminRequest{
		Method: "POST", Path: path + "/access/preview", Body: `{"mode":"manual"}`,
	})["preview"].(string)
	createGroup("Design", "ada")
	put := regiontest.AdminRequest{Method: "PUT", Path: path + "/access", Body: `{"mode":"manual","preview":"` + digest + `"}`}
	current := env.WantProblem(put, http.StatusConflict, "preview")["access_preview"].(map[string]any)
	want := []map[string]any{
		{"id": string(directory.AutomaticTeamID(acme, "Design")), "name": "Design", "change": "gone", "gain": 0, "lose": 1},
		{"id": string(directory.AutomaticTeamID(acme, "Sales")), "name": "Sales", "change": "gone", "gain": 0, "lose": 1},
	}
	if !regiontest.EqualJSON(current["teams"], want) || current["lose"] != 1.0 || len(current["changes"].([]any)) != 1 {
		t.Errorf("current preview = %v", current)
	}
	put.Body = `{"mode":"manual","preview":"` + current["preview"].(string) + `"}`
	if got := env.MustDo(http.StatusOK, put); got["mode"] != "manual" {
		t.Errorf("with the new digest: %v", got)
	}
}

// A membership's time has only seconds, and a script can create a group and map it within one.
func TestUserAccess_hasMappedAtUnlessTheUserJoinedInALaterSecond(t *testing.T) {
	t.Parallel()
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	early, late := f.ProvisionUser("early"), f.ProvisionUser("late")
	const it = `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":"IT","members":[{"value":"`
	start := f.Env.Ledger.Now().Truncate(time.Second).Add(time.Second)
	f.Env.Ledger.Stop(start)
	group := f.MustSendSCIM("POST", "/Groups", it+early+`"}]}`)["id"].(string)
	f.Env.Ledger.Stop(start.Add(500 * time.Millisecond))
	o, _ := f.ReadView().Organization(f.ID)
	f.Propose(&command.PutAccess{ExpectVersion: o.Rules().Settings().Version, Settings: directory.AccessSettings{
		Mode: directory.AccessAuto,
		Auto: directory.AccessRules{Roles: []directory.GroupRole{{Group: directory.ResourceID(group), Role: directory.RoleAdministrator}}},
	}})
	f.Env.Ledger.Stop(start.Add(time.Second))
	f.MustSendSCIM("PUT", "/Groups/"+group, it+early+`"},{"value":"`+late+`"}]}`)
	for user, want := range map[string]bool{early: true, late: false} {
		got := f.Env.Do(regiontest.AdminRequest{Method: "GET", Path: f.Path + "/users/" + user + "/access"})
		var access api.UserAccess
		if err := json.Unmarshal([]byte(got.Body), &access); err != nil {
			t.Fatal(err)
		}
		if !slices.ContainsFunc(access.Reasons, func(r api.Reason) bool { return r.Kind == "group" && (r.Mapped != nil) == want }) {
			t.Errorf("want a group whose mapped_at is present: %t; got %s", want, got.Body)
		}
	}
}
