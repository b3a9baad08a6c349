package console_test

import (
	"net/http"
	"net/url"
	"testing"

	"domicile/admin/admintest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

// deactivateBreakGlassHolder provisions and deactivates a user with the address of the fixture's break-glass account.
func deactivateBreakGlassHolder(f *regiontest.OrgFixture) {
	f.Propose(&command.CreateUser{ID: "hal", Source: directory.SourceSCIM, UserFields: regiontest.NewUserFields("hal", true, "help@acme.example")})
	f.Propose(&command.ReplaceUser{ID: "hal", UserFields: regiontest.NewUserFields("hal", false, "help@acme.example")})
}

func readBreakGlassAccount(f *regiontest.OrgFixture) api.BreakGlassAccount {
	f.Env.T.Helper()
	return regiontest.FetchJSON[api.BreakGlassAccounts](f.Env, regiontest.AdminRequest{Method: "GET", Path: f.Path + "/break-glass-accounts"}).Accounts[0]
}

func keepBreakGlassAccount(t *testing.T, f *regiontest.OrgFixture) {
	t.Helper()
	question := askOwner(f, "/sign-in", url.Values{"do": {"clear-mark"}, "email": {"help@acme.example"}})
	regiontest.WantMainText(t, question, "Keep the break-glass account help@acme.example?")
	f.SubmitAsOwner("/sign-in", regiontest.DefaultFormValues(t, question, "clear-mark"))
	regiontest.WantMainText(t, f.OpenPage(""), "!has lost access")
	regiontest.WantMainText(t, f.OpenPage("/audit"), "kept the break-glass account help@acme.example")
	if got := readBreakGlassAccount(f); got.Status != "active" || len(got.Users) != 0 {
		t.Errorf("%+v", got)
	}
}

func TestBreakGlass_ownerSeesAStoppedAccountAndKeepsIt(t *testing.T) {
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	deactivateBreakGlassHolder(f)
	f.Env.MustDo(http.StatusUnauthorized, regiontest.AdminRequest{Method: "DELETE", Path: f.Path + "/domains/acme.example", Session: f.BreakGlass})
	if got := readBreakGlassAccount(f); got.Status != "stopped" || len(got.Users) != 1 || got.Users[0] != "hal" {
		t.Errorf("%+v", got)
	}
	regiontest.WantMainText(t, f.OpenPage(""), "The break-glass account help@acme.example has stopped", "!is not set up yet")
	regiontest.WantMainText(t, f.OpenPage("/sign-in"), "stopped: its user has lost access", "Keep account", "!Send link again")
	report := f.Env.Do(regiontest.AdminRequest{Method: "GET", Path: f.Path + "/access-report.csv"})
	regiontest.WantTexts(t, report.Body, ",stopped,")
	f.Env.WantProblem(regiontest.AdminRequest{
		Method: "POST", Path: f.Path + "/break-glass-accounts/clear-mark", Body: `{"email":"ann@acme.example"}`,
	}, http.StatusNotFound, "email")
	keepBreakGlassAccount(t, f)
	f.OpenLocalSession("help@acme.example", "")
}

func TestBreakGlass_overviewListsTheAccountsOfLeaversFromBeforeTheUpgrade(t *testing.T) {
	identity := state.Identity{Region: admintest.Identity.Region, Cluster: admintest.Identity.Cluster}
	f := regiontest.NewAdminEnvWithLedger(t, fsmtest.New(t, identity, levels.V0_42)).NewOrgFixture("acme")
	deactivateBreakGlassHolder(f)
	f.Env.MustDo(http.StatusOK, regiontest.AdminRequest{
		Method: "POST", Path: f.Path + "/break-glass-accounts/clear-mark", Body: `{"email":"Help@acme.example"}`,
	})
	f.Env.Ledger.MustApply("", &command.RaiseLevel{Level: levels.V0_43})
	f.Env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: f.Path + "/connections", Session: f.BreakGlass})
	regiontest.WantMainText(t, f.OpenPage(""), "The break-glass account help@acme.example still works")
	f.Env.MustDo(http.StatusForbidden, regiontest.AdminRequest{
		Method: "POST", Path: f.Path + "/break-glass-accounts/clear-mark", Body: `{"email":"help@acme.example"}`, Session: f.BreakGlass,
	})
	keepBreakGlassAccount(t, f)
}
