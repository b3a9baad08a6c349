package httpapi_test

import (
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// A second request would get another connection ID, and so a redirect URI other than the one that the user has registered.
func TestSetup_repeatedSubmissionKeepsTheRequest(t *testing.T) {
	const path = "/console/acme/setup/credentials?provider=keycloak&request=new"
	tn := newUnconnectedTenant(t)
	b := tn.openAsOperator()
	form := withFormValues(defaultFormValues(t, tn.env.get(b, path), "save"),
		"issuer", tn.provider.Issuer(), "client_id", "client-acme", "client_secret", acmeSecret)
	tn.submitConsoleForm(b, path, withFormValues(form, "scopes", "groups"))
	form = withFormValues(form, "scopes", "", "issuer", directory.DiscoveryURL(tn.provider.Issuer()))
	page := tn.submitConsoleForm(b, path, form)
	request := tn.onlyRequest()
	if request.Connection != string(tn.connection) || request.Name != "Keycloak" || len(request.Scopes) != 0 {
		t.Errorf("the request is %+v", request)
	}
	wantTexts(t, page.body, "Step 4 of 10", "request="+request.ID)
}

func TestSetup_importedUsersWaitForFirstSCIMRequest(t *testing.T) {
	f := newAdminEnv(t).newOrgFixture("acme")
	f.propose(&command.Import{Steps: []command.Payload{
		&command.CreateUser{ID: "kim", Source: directory.SourceSCIM, UserFields: newUserFields("kim", true)},
	}})
	wantMainText(t, f.openPage("/setup/first-user"), "No request has arrived yet", "!The first user has arrived")
	f.propose(&command.TouchTokens{Uses: []command.TokenUse{{Organization: f.id, ID: directory.TokenID(f.params["token"]), At: 1}}})
	wantMainText(t, f.openPage("/setup/first-user"), "Your identity provider is connected", "!has not sent a user yet")
}

var handOverPattern = regexp.MustCompile(`(?s)id="hand-over".*?<code>([^<]*)</code>`)

func TestSetupLink_handsOverItsRequestForAnotherConnection(t *testing.T) {
	e, tn, owner := newTenantWithOwner(t)
	guest := tn.openSetupLink(api.NewSetupLink{Steps: []string{"sign-in"}})
	tn.saveCredentials(guest, "?request=new", "client_id", "second", "check_client", "false", "domains", "second.example")
	address := handOverPattern.FindStringSubmatch(e.get(guest, "/console/acme/setup").body)[1]
	wantTexts(t, e.get(owner, strings.TrimPrefix(address, e.origin())).body, "/setup/enable?request="+tn.onlyRequest().ID)
}

func TestSetupLink_canEditRequestThatAsksForDirectorySync(t *testing.T) {
	tn := newUnconnectedTenant(t)
	tn.saveCredentials(tn.openAsOperator(), "")
	guest := tn.openSetupLink(api.NewSetupLink{Steps: []string{"sign-in"}})
	// The link may not request directory sync, so its holder needs the checkbox in order to save at all.
	tn.checkConsolePage(guest, "/setup/credentials", []string{`type="checkbox" name="directory_sync"`}, nil)
	wantTexts(t, tn.saveCredentials(guest, "", "directory_sync", "false").body, "The credentials were saved.")
}

var livePostPattern = regexp.MustCompile(`data-post="([^"]*)"`)

func TestSetup_looksForEachPendingDomainInTurn(t *testing.T) {
	tn := newUnconnectedTenant(t)
	b := tn.openAsOperator()
	page := tn.saveCredentials(b, "", "domains", "one.example\ntwo.example")
	var checked []string
	for range 3 {
		form, _ := url.ParseQuery(strings.ReplaceAll(livePostPattern.FindStringSubmatch(page.body)[1], "&amp;", "&"))
		checked = append(checked, form.Get("domain"))
		page = tn.env.do(b, http.MethodPost, "/console/acme/setup/domain", form)
	}
	if got := strings.Join(checked, " "); got != "one.example two.example one.example" {
		t.Errorf("the page checked %s", got)
	}
}

func TestSetup_givesAdministratorsOnlyTheGroupStep(t *testing.T) {
	e, tn, _ := newTenantWithOwner(t)
	tn.propose(&command.ChangeGrants{
		Put: []command.Grant{{User: tn.addProvisionedUser("bob", "bob@acme.example"), Role: directory.RoleAdministrator}},
	})
	b := e.newBrowser()
	e.signIn(b, "bob@acme.example")
	tn.checkConsolePage(b, "/setup/groups", []string{`id="continue" href="/console/acme/rules"`},
		[]string{`href="/console/acme/setup"`})
	for _, step := range strings.Fields("provider urls credentials domain test enable token first-user groups break-glass") {
		if page := e.get(b, "/console/acme/setup/"+step); (page.status == http.StatusOK) != (step == "groups") {
			t.Errorf("the step %s has the status %d", step, page.status)
		}
	}
}

func TestSetupLink_ignoresDraftLeftByDoubleClick(t *testing.T) {
	tn := newUnconnectedTenant(t)
	guest := tn.openSetupLink(api.NewSetupLink{Steps: []string{"sign-in"}})
	tn.saveCredentials(guest, "", "domains", "acme.example")
	tn.advanceRequest(directory.ConnectionRequestSubmitted, directory.ConnectionRequestApproved)
	first := directory.ConnectionRequestID(tn.onlyRequest().ID)
	wantTexts(t, tn.saveCredentials(guest, "?request=new", "domains", "acme.example").body, "The credentials were saved.")
	tn.propose(&command.StepConnectionRequest{ID: first, To: directory.ConnectionRequestActive})
	tn.checkConsolePage(guest, "/setup", []string{"5 of 5 steps done."}, nil)
}

func TestSetupLink_isNotCalledKeyInAuditLog(t *testing.T) {
	e, tn, owner := newTenantWithOwner(t)
	tn.openSetupLink(api.NewSetupLink{Name: "Kim", Steps: []string{"sign-in"}})
	guest := tn.openSetupLink(api.NewSetupLink{Steps: []string{"sign-in"}})
	tn.saveCredentials(guest, "?request=new", "client_id", "second", "check_client", "false", "domains", "second.example")
	wantMainText(t, reply{body: e.get(owner, "/console/acme/audit").body}, "created a setup link", "A setup link was opened",
		"created the setup link Kim", "The setup link Kim was opened", "The holder of a setup link saved", "!Set-up link")
}
