package api_test

import (
	"net/http"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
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
