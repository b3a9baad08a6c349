package console_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"domicile/fsm/directory"
	"domicile/test/product/regiontest"
)

// statusCard returns the part of the overview with the card that links to a page.
func statusCard(f *regiontest.OrgFixture, path string) regiontest.Reply {
	_, cards, _ := strings.Cut(overview(f), `class="status-cards"`)
	_, card, _ := strings.Cut(cards, path+`"`)
	card, _, _ = strings.Cut(card, "</section>")
	return regiontest.Reply{Body: "<main" + card}
}

func TestOverview_showsStateOfSignIn(t *testing.T) {
	t.Parallel()
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	name := f.Env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: f.Path + "/connections/" + f.Params["connection"]})["name"]
	regiontest.WantMainText(t, statusCard(f, "/sign-in"), "Active Provider "+name.(string))
	logRefusals(f, "client_secret_refused", 1)
	regiontest.WantMainText(t, statusCard(f, "/sign-in"), "Failing")
	f.SubmitAsOwner("/sign-in", url.Values{"do": {"disable-now"}, "connection": {f.Params["connection"]}})
	regiontest.WantMainText(t, statusCard(f, "/sign-in"), "Disabled")
}

func TestOverview_showsLastSignInThroughProvider(t *testing.T) {
	t.Parallel()
	e := regiontest.NewEnv(t, false)
	tn := e.AddTenant("acme", "acme.example")
	tn.AddUser(directory.SourceSCIM, "ann@acme.example")
	tn.AddIdPUser("sub-ann", "ann@acme.example", nil)
	operator := tn.OpenAsOperator()
	lastSuccess := func() string {
		_, rest, _ := strings.Cut(e.Get(operator, "/console/acme").Body, "Last success</dt><dd>")
		value, _, _ := strings.Cut(rest, "</dd>")
		return value
	}
	regiontest.WantTexts(t, lastSuccess(), "None recorded")
	e.SignIn(e.NewBrowser(), "ann@acme.example")
	regiontest.WantTexts(t, lastSuccess(), "<time")
}

func TestSyncStatus_isTheSameOnOverviewAndItsPage(t *testing.T) {
	t.Parallel()
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	want := func(status string) {
		t.Helper()
		regiontest.WantMainText(t, statusCard(f, "/directory-sync"), "Directory sync "+status+" Provider")
		regiontest.WantMainText(t, f.OpenPage("/directory-sync"), "Directory sync "+status+" Your identity provider creates")
	}
	want("Waiting")
	id, token := createToken(f, "")
	listUsersWith(f, token, http.StatusOK)
	want("Active")
	updateOrganization(f, `{"scim_principal":"Workday"}`)
	regiontest.WantMainText(t, statusCard(f, "/directory-sync"), "Provider Workday", "!None recorded")
	updateOrganization(f, `{"scim_paused":true}`)
	want("Paused")
	updateOrganization(f, `{"scim_paused":false}`)
	f.ProvisionUser("sam")
	f.Env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: f.Path + "/scim-tokens/" + id})
	listUsersWith(f, token, http.StatusUnauthorized)
	want("Stopped")
	regiontest.WantTexts(t, f.OpenPage("/directory-sync").Body, "has stopped", "!chip good")
	regiontest.WantMainText(t, statusCard(f, "/directory-sync"), "!None recorded")
	updateOrganization(f, `{"scim":"off"}`)
	regiontest.WantMainText(t, statusCard(f, "/directory-sync"), "Not set up")
}

func TestOverview_hidesStatusFromAdministrators(t *testing.T) {
	t.Parallel()
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	page := f.Env.Do(regiontest.AdminRequest{Method: "GET", Path: "/console/acme", Session: setUpConsoleUsers(f)[1].session})
	regiontest.WantTexts(t, page.Body, "Active users", "!status-cards")
}
