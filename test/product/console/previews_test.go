package console_test

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

// confirmAsOperator submits the confirmation on a page of the region.
func confirmAsOperator(env *regiontest.AdminEnv, path string, question regiontest.Reply, action string) regiontest.Reply {
	env.T.Helper()
	return env.PostFormWithLinkCookie("/region"+path, env.SignInAsOperator(), regiontest.DefaultFormValues(env.T, question, action).Encode())
}

func countEvents(f *regiontest.OrgFixture) (count int) {
	o, _ := f.ReadView().Organization(f.ID)
	return o.FeedRowCount()
}

func TestRetention_isShortenedOnlyAfterAConfirmationWithCounts(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	for i := range 20 {
		f.ProvisionUser(fmt.Sprint("old", i))
	}
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: f.Path + "/users/" + f.Params["user"] + "/sessions"})
	old := len(regiontest.FetchJSON[api.Events](env, regiontest.AdminRequest{Method: "GET", Path: f.Path + "/events?page_size=200"}).Events)
	env.Ledger.Advance(5 * 24 * time.Hour)
	oldRows := countEvents(f)
	f.ProvisionUser("new")
	before := countEvents(f)

	question := askOperator(env, "/settings", "do=save&event_days=3")
	regiontest.WantMainText(t, question, "Shorten the retention?", fmt.Sprintf("1 organization will permanently lose %d events.", old))
	preview := regiontest.FetchJSON[api.SettingsPreview](env, regiontest.AdminRequest{
		Method: "POST", Path: api.Base + "/settings/preview", Body: `{"event_days":3}`,
	})
	if want := (api.SettingsPreview{ShortensRetention: true, EventsDeleted: old, LosingHistory: 1}); preview != want || countEvents(f) != before {
		t.Errorf("the preview is %+v, want %+v; %d of %d events remain", preview, want, countEvents(f), before)
	}
	confirmAsOperator(env, "/settings", question, "save")
	f.ProvisionUser("newer")
	if got := countEvents(f); got != 2*(before-oldRows) {
		t.Errorf("%d events remain, want those of the two new users", got)
	}
}

func TestRetention_asksForEveryLowerLimitAndNoHigherOne(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	env.NewOrgFixture("acme")
	for _, field := range []string{"event_days=29", "event_megabytes=1", "audit_days=30", "audit_days=-1", "sign_in_days=1", "sign_in_days=-1"} {
		regiontest.WantMainText(t, askOperator(env, "/settings", "do=save&"+field), "Shorten the retention?", "Nothing exceeds the new limits yet.")
	}
	regiontest.WantMainText(t, askOperator(env, "/settings", "do=save&audit_days=30&product_login_url=https://product.example/login"),
		"Shorten the retention?", "only if your product vouches for them", "with a code or a passkey: 1")
	saved := env.PostFormWithLinkCookie("/region/settings", env.SignInAsOperator(), "do=save&event_days=60&event_megabytes=16&audit_days=365")
	regiontest.WantMainText(t, saved, "!Shorten the retention?")
	regiontest.WantMainText(t, askOperator(env, "/settings", "do=save&event_days="), "Shorten the retention?") // The default is lower.
}

func TestRetention_countsAuditEntriesBeyondTheMinimum(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	env.Ledger.MustApplyMany(f.ID, directory.MaxAuditRows, func(i int) command.Payload {
		if i%2 == 1 {
			return &command.DeleteDomain{Name: "other.example"}
		}
		return &command.PutDomain{Name: "other.example", Challenge: "c"}
	})
	before, question := f.ReadView(), askOperator(env, "/settings", "do=save&audit_days=-1")
	confirmAsOperator(env, "/settings", question, "save")
	lost := state.CountLostHistory(before, f.ReadView(), 0)[f.ID].AuditRows
	regiontest.WantMainText(t, question, fmt.Sprintf("1 organization will permanently lose %d audit entries.", lost))
}

func TestDomainRemoval_countsUsersWhoCanNoLongerSignInByAddress(t *testing.T) {
	e, tn, b := newTenantWithOwner(t)
	tn.Propose(&command.PutDomain{Name: "acme.example", Challenge: "c"})
	tn.Propose(&command.CheckDomain{Name: "acme.example", Challenge: "c", Found: true})
	tn.AddProvisionedUser("bob", "bob@acme.example")
	e.SignIn(e.NewBrowser(), "bob@acme.example")
	question := tn.FillIn(b, "/domains", "remove")
	regiontest.WantMainText(t, question, "2 users will no longer be able to sign in with their email address.", "a new DNS record", "!No one")
	preview := regiontest.MustRunAsOwner(tn, api.Do.PreviewSignIn, api.SignInTrial{Domain: "acme.example"}, "")
	if preview.LosingAddress != 2 || preview.LockedOut != 0 {
		t.Errorf("the preview is %+v", preview)
	}

	tn.AddProvisionedUser("cara", "cara@acme.example")
	question = tn.SubmitConsoleForm(b, "/console/acme/domains", regiontest.DefaultFormValues(t, question, "remove"))
	regiontest.WantMainText(t, question, outdatedNotice, "3 users will no longer be able to sign in with their email address")
	tn.SubmitConsoleForm(b, "/console/acme/domains", regiontest.DefaultFormValues(t, question, "remove"))
	if domains := tn.StoredOrganization().Domains; len(domains) > 0 {
		t.Errorf("the organization still has %v", domains)
	}
}

func TestSuspension_saysThatAgentsMustBeConnectedAgain(t *testing.T) {
	f := newAgentFixture(t)
	question := askOperator(f.Env, "/organizations", "do=suspend&name=Acme&id="+string(f.ID))
	regiontest.WantMainText(t, question, "Suspend Acme?", "1 user will no longer be able to sign in, ",
		" sessions will end and 3 agents must be connected again.", "!ann@acme.example")
	f.ProvisionUser("sam@acme.example") // A suspension is urgent, so this does not make its confirmation outdated.
	regiontest.WantMainText(t, confirmAsOperator(f.Env, "/organizations", question, "suspend"), "Lift suspension")
	f.wantAgents("")
}

func TestSuspension_isOnTheOverviewOnlyForTheOperator(t *testing.T) {
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	regiontest.WantTexts(t, f.OpenPage("").Body, `!value="suspend"`)
	if got := f.SubmitAsOwner("", url.Values{"do": {"suspend"}, "sure": {"true"}}); got.Status != http.StatusForbidden {
		t.Errorf("an owner's suspension has the status %d", got.Status)
	}
	page, operator := getAsOperator(f.Env, "/console/acme"), f.Env.SignInAsOperator()
	submit := func(page regiontest.Reply, action string) regiontest.Reply {
		return f.Env.PostFormWithLinkCookie("/console/acme", operator, regiontest.DefaultFormValues(t, page, action).Encode())
	}
	suspended := submit(submit(regiontest.Reply{Body: page}, "suspend"), "suspend")
	regiontest.WantMainText(t, suspended, "This organization is suspended.")
	regiontest.WantMainText(t, submit(suspended, "resume"), "!This organization is suspended.")
}

func TestAPIChange_countsAgentsAndDoesNotListThemAsConnected(t *testing.T) {
	f := newAgentFixture(t)
	form := regiontest.DefaultFormValues(t, regiontest.Reply{Body: getAsOperator(f.Env, "/region"+f.apiPath())}, "save")
	form["applications"] = []string{f.assistants}
	question := askOperator(f.Env, f.apiPath(), form.Encode())
	regiontest.WantMainText(t, question, "The application Plugin is removed.",
		"1 application will lose access and 2 agents will no longer be able to call the API.")
	regiontest.WantMainText(t, f.OpenPage("/agents"), "3 agents", "Connected agents", "!No access")

	confirmAsOperator(f.Env, f.apiPath(), question, "save")
	page := f.OpenPage("/agents")
	regiontest.WantMainText(t, page, "1 agent · 2 without access", "!Connected agents")
	if got := strings.Count(regiontest.MainText(page), "No access"); got != 2 {
		t.Errorf("%d agents are marked, want 2", got)
	}
	f.updateAPI(`{"applications":["` + f.assistants + `","` + f.plugin + `"]}`)
	regiontest.WantMainText(t, f.OpenPage("/agents"), "3 agents", "!No access")
}

func TestAPIChange_countsAgentsAndMachineClientsThatLoseAScope(t *testing.T) {
	f := newAgentFixture(t)
	question := askOperator(f.Env, f.apiPath(), "do=save&scopes=write&machine_scopes=")
	regiontest.WantMainText(t, question, "The scope read is removed.", "3 agents will lose a scope and 1 machine client will lose a scope.")
	regiontest.WantMainText(t, askOperator(f.Env, f.apiPath(), "do=delete"), "3 agents will no longer be able to call the API.")
	confirmAsOperator(f.Env, f.apiPath(), question, "save")
	regiontest.WantMainText(t, f.OpenPage("/agents"), "3 agents", "No longer available: read")
	renamed := f.Env.PostFormWithLinkCookie("/region"+f.apiPath(), f.Env.SignInAsOperator(), "do=save&name=Invoices")
	regiontest.WantMainText(t, renamed, "Invoices", "!Take access")
}
