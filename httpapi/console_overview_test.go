package httpapi_test

import (
	"fmt"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// wantTexts checks that a page contains each text. A text that starts with "!" must be absent instead.
func wantTexts(t testing.TB, page string, texts ...string) {
	t.Helper()
	page = html.UnescapeString(page)
	for _, text := range texts {
		if absent, negated := strings.CutPrefix(text, "!"); strings.Contains(page, absent) == negated {
			_, main, _ := strings.Cut(page, "<main")
			t.Errorf("the page does not satisfy %q:\n%s", text, main[:min(len(main), 3000)])
		}
	}
}

func (f *orgFixture) getAsOwner(path string) string {
	f.env.t.Helper()
	return f.env.do(adminRequest{method: "GET", path: path, session: f.owner}).body
}

func (f *orgFixture) overview() string { return f.getAsOwner("/console/" + f.slug) }

// logSyncFailure logs a failed request of the identity provider.
func (f *orgFixture) logSyncFailure(id, name, detail string) {
	f.propose(&command.AppendSyncLog{Rows: []directory.SyncRow{
		{
			Actor: "token:x", Resource: "User", ID: directory.ResourceID(id), Name: name, Status: 400, Detail: detail,
			SyncNote: directory.SyncNote{Method: directory.SyncPut},
		},
	}})
}

func (f *orgFixture) logRefusals(reason string, count int) {
	f.propose(&command.RecordRefusals{Rows: []directory.SignIn{{
		At: 1 << 62, Method: directory.SignInProvider, Reason: reason, More: count - 1, // the ledger clamps the time
		Connection: directory.ConnectionID(f.params["connection"]),
	}}})
}

func (f *orgFixture) deactivate(id, name string) {
	f.mustSendSCIM("PUT", "/Users/"+id,
		`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"`+name+`","active":false}`)
}

// dismiss dismisses the item with the given text, and returns the overview as that browser then sees it.
func (f *orgFixture) dismiss(text string) string {
	f.env.t.Helper()
	_, rest, _ := strings.Cut(f.overview(), text)
	key := regexp.MustCompile(`name="item" value="(\w+)"`).FindStringSubmatch(rest)
	if key == nil {
		f.env.t.Fatalf("%q cannot be dismissed", text)
	}
	posted := f.env.do(adminRequest{
		method: "POST", path: "/console/" + f.slug, body: "do=dismiss&item=" + key[1], contentType: formContentType,
		session: f.owner, site: "same-origin", noRedirect: true,
	})
	req := f.env.newRequest("GET", "/console/"+f.slug, "")
	req.AddCookie(&http.Cookie{Name: "__Host-domicile_session", Value: f.owner})
	for _, cookie := range (&http.Response{Header: posted.header}).Cookies() {
		req.AddCookie(cookie)
	}
	return f.env.roundTrip(f.env.server.Client().Do, req).body
}

func TestOverview_showsCountsAndChartsThatLinkToLogs(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	f.putSCIMGroup("Sales", f.provisionUser("sam"))
	f.deactivate(f.provisionUser("leaver"), "leaver")
	f.logSyncFailure("", "broken", "no")
	env.mustDo(http.StatusOK, adminRequest{
		method: "POST", path: f.path + "/scim/dry-run",
		body: `{"method":"POST","path":"/Users","body":{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"dry"}}`,
	})
	page := f.overview()
	wantTexts(t, page, "Active users</span> <strong>3<", "Deactivated users</span> <strong>1<", "Groups</span> <strong>1<",
		"Teams</span> <strong>2<", "Created</dt><dd>3<", "Deactivated</dt><dd>1<", "Failed</dt><dd>1<", "Counting began on")
	if days := strings.Count(page, `">No data</td>`); days != 2*29 {
		t.Errorf("the two tables have %d days without data", days)
	}
	for label, texts := range map[string][]string{
		"Failed: 1": {"broken", "!leaver"}, "Created: 3": {"leaver", "!broken"}, "Successful: ": {"root@acme.example"},
		"Deactivated: 1": {"leaver", "!Sales", "!broken"},
	} {
		bar := regexp.MustCompile(`<a href="([^"]+)" tabindex="-1"><rect[^>]*><title>[^<]*` + label).FindStringSubmatch(page)
		if bar == nil || !strings.Contains(bar[1], "T00:00:00Z") {
			t.Fatalf("the bar %q has the link %q", label, bar)
		}
		wantTexts(t, f.getAsOwner(html.UnescapeString(bar[1])), texts...)
	}
}

func TestOverview_followsPermissions(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	f.logSyncFailure("", "broken", "no")
	administrator := f.setUpConsoleUsers()[1]
	wantTexts(t, env.do(adminRequest{method: "GET", path: "/console/acme", session: administrator.session}).body,
		"Active users", "!Last 30 days", "!broken", "!Nothing needs attention", "!Continue setup")
	key := env.mustDo(http.StatusCreated, adminRequest{
		method: "POST", path: f.path + "/keys", body: `{"name":"HR","rights":["people:read"]}`,
	})
	counts := env.mustDo(http.StatusOK, adminRequest{method: "GET", path: f.path + "/counts", token: "Bearer " + key["key"].(string)})
	if counts["active_users"] == nil || counts["teams"] != nil || counts["groups"] != nil {
		t.Errorf("a key without teams:read gets %v", counts)
	}
}

func TestOverview_reportsSyncFailuresByUrgencyUntilResolved(t *testing.T) {
	f := newAdminEnv(t).newOrgFixture("acme")
	f.logSyncFailure("", "nina", "no")
	f.logSyncFailure("", "nina", "no")
	f.logSyncFailure("", "nina", "no")
	wantTexts(t, f.overview(), "nina could not be synced.", "!Urgent")
	wantTexts(t, f.dismiss("nina could not"), "!nina could not")
	f.provisionUser("nina")
	wantTexts(t, f.overview(), "!nina could not")

	bob := f.provisionUser("bob")
	f.logSyncFailure(bob, "bob", directory.NotDeactivated+"no")
	f.logSyncFailure("", "carl", "no")
	if page := f.overview(); !regexp.MustCompile(`(?s)Urgent.*bob still has access.*Warning.*carl could not`).MatchString(page) {
		t.Errorf("the failed deactivation does not come first:\n%s", page)
	}
	f.logSyncFailure("", "dora", "no")
	wantTexts(t, f.overview(), "Directory sync is failing", "bob still has access", "!carl could not")
	f.deactivate(bob, "bob")
	wantTexts(t, f.overview(), "!Directory sync is failing", "!bob still has access", "carl could not")
}

func TestOverview_failedDeactivationStaysResolvedAfterReactivation(t *testing.T) {
	f := newAdminEnv(t).newOrgFixture("acme")
	bob := f.provisionUser("bob")
	activate := func() {
		f.mustSendSCIM("PUT", "/Users/"+bob,
			`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"bob","title":"Clerk","active":true}`)
	}
	f.logSyncFailure(bob, "bob", directory.NotDeactivated+"no")
	activate()
	wantTexts(t, f.overview(), "bob still has access")
	f.deactivate(bob, "bob")
	activate()
	wantTexts(t, f.overview(), "!bob still has access")
}

func TestOverview_reportsOnlyBrokenConnectionsAsFailing(t *testing.T) {
	f := newAdminEnv(t).newOrgFixture("acme")
	f.logRefusals("not_provisioned", 20)
	f.logRefusals("provider_down", 1)
	wantTexts(t, f.overview(), "!are failing", "Rejected</dt><dd>21<")
	f.logRefusals("provider_down", 2)
	wantTexts(t, f.overview(), "are failing", "could not be reached")
	f.linkIdentity()
	wantTexts(t, f.overview(), "!are failing")
	f.logRefusals("client_secret_refused", 1)
	wantTexts(t, f.overview(), "are failing", "rejected the client secret")
}

func TestOverview_largeLossCanBeDismissed(t *testing.T) {
	f := newAdminEnv(t).newOrgFixture("acme")
	var members []string
	for i := range 30 {
		members = append(members, f.provisionUser(fmt.Sprint("user", i)))
	}
	f.putSCIMGroup("Sales", members...)
	f.putSCIMGroup("Sales")
	wantTexts(t, f.overview(), "users lost access on", " (UTC). If this was", "/restore/"+f.params["loss"])
	wantTexts(t, f.dismiss("users lost access on"), "!users lost access on", "Continue setup")
	if got := f.submitAsOwner("", url.Values{"do": {"dismiss"}, "item": {"a.b"}}); got.status != http.StatusBadRequest {
		t.Errorf("a malformed key gets status %d", got.status)
	}
}

func TestOverview_listsMoveAndItsTasks(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	europe := directory.Cluster{ID: "two", Region: directory.Region{
		ID: "eu", Name: "Europe", URL: "https://eu.example.com", LoginURL: "https://eu.example.com/login",
	}}
	f.propose(&command.StepMove{To: directory.MoveRequested, Destination: europe})
	wantTexts(t, f.overview(), "A move to Europe is waiting for an owner’s consent.", `href="/console/acme/move"`)
	f.propose(&command.StepMove{To: directory.MoveConsented})
	wantTexts(t, f.overview(), "!is waiting for an owner", "1 task to do before the move to Europe")

	var archive strings.Builder
	view := env.ledger.FSM.View()
	o, _ := view.Organization(f.id)
	if err := view.WriteArchive(&archive, o, state.FullScope); err != nil {
		t.Fatal(err)
	}
	f.propose(&command.DeleteOrganization{})
	f.propose(&command.StagePart{Content: archive.String()})
	f.propose(&command.Arrive{Reason: directory.ArrivalMoved, From: europe, Parts: []directory.PartID{{}}})
	f.owner, _ = f.openLocalSession("root@acme.example", "")
	wantTexts(t, f.overview(), "tasks to do after the move from Europe")
	wantTexts(t, f.dismiss("tasks to do after"), "!tasks to do after")
}

func TestOverview_checklistDisappearsOnceBreakGlassCanSignIn(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	f.propose(&command.TouchTokens{Uses: []command.TokenUse{{Organization: f.id, ID: directory.TokenID(f.params["token"]), At: 1}}})
	f.provisionUser("first")
	preview := env.mustDo(http.StatusOK, adminRequest{method: "POST", path: f.path + "/access/preview", body: `{"mode":"manual"}`})
	env.mustDo(http.StatusOK, adminRequest{
		method: "PUT", path: f.path + "/access", body: fmt.Sprintf(`{"mode":"manual","preview":%q}`, preview["preview"]),
	})
	env.mustDo(http.StatusOK, adminRequest{method: "PATCH", path: f.path, body: `{"break_glass":["new@acme.example"]}`})
	wantTexts(t, f.overview(), "9 of 10 steps done.", "Next: Set up a break-glass account", "Continue setup")
	wantTexts(t, f.dismiss("Finish your setup"), "!Continue setup")
	f.propose(&command.PutRecovery{Email: "new@acme.example", Handle: "new", Hashes: []directory.Hash{{1}}})
	wantTexts(t, f.overview(), "!Continue setup", "Nothing needs attention.")
}

func TestOverview_checksBreakGlassAccountAmongManyCredentials(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	for i := range 201 {
		address := fmt.Sprintf("a%d@acme.example", i)
		f.createResource("/users", fmt.Sprintf(`{"email":%q}`, address))
		f.propose(&command.PutRecovery{Email: address, Handle: fmt.Sprint("handle", i), Hashes: []directory.Hash{{2, byte(i)}}})
	}
	env.mustDo(http.StatusOK, adminRequest{method: "PATCH", path: f.path, body: `{"break_glass":["new@acme.example"]}`})
	wantMainText(t, f.openPage("/setup/break-glass"), "sign-in not set up yet", "!account is ready")
	f.propose(&command.PutRecovery{Email: "new@acme.example", Handle: "new", Hashes: []directory.Hash{{1}}})
	wantMainText(t, f.openPage("/setup/break-glass"), "!sign-in not set up yet", "account is ready")
}

func TestOverview_reportsMissingDNSRecordAndLostDomain(t *testing.T) {
	f := newAdminEnv(t).newOrgFixture("acme")
	f.propose(&command.PutDomain{Name: "second.example", Challenge: "c"})
	f.propose(&command.CheckDomain{Name: "second.example", Challenge: "c", Found: true})
	wantTexts(t, f.overview(), "!second.example")
	f.propose(&command.CheckDomain{Name: "second.example", Challenge: "c"})
	wantTexts(t, f.overview(), "The DNS record of second.example is missing.")
	for range 2 {
		f.env.ledger.Clock.Advance(4 * 24 * time.Hour)
		f.propose(&command.CheckDomain{Name: "second.example", Challenge: "c"})
	}
	f.owner, _ = f.openLocalSession("root@acme.example", "")
	wantTexts(t, f.overview(), "second.example is no longer verified", "!is missing")
}

func TestOverview_warnsBeforeUsedSCIMTokenExpires(t *testing.T) {
	f := newAdminEnv(t).newOrgFixture("acme")
	expiry := f.env.ledger.Now().Add(48 * time.Hour).Format(time.RFC3339)
	id := f.createResource("/scim-tokens", `{"name":"Okta","expires_at":"`+expiry+`"}`)
	wantTexts(t, f.overview(), "!expires soon")
	f.propose(&command.TouchTokens{Uses: []command.TokenUse{{Organization: f.id, ID: directory.TokenID(id), At: 1}}})
	wantTexts(t, f.overview(), "The SCIM token “Okta” expires soon.")
	wantTexts(t, f.dismiss("expires soon"), "!expires soon")
}

func TestOverview_manualChangeDoesNotResolveFailedSyncRequest(t *testing.T) {
	f := newAdminEnv(t).newOrgFixture("acme")
	f.logSyncFailure("", "", "no")
	f.createResource("/users", `{"email":"ivy@acme.example"}`)
	wantTexts(t, f.overview(), "A sync request failed.")
	f.provisionUser("nina")
	wantTexts(t, f.overview(), "!A sync request failed.")
}

func TestOverview_linksCountsToFilteredLists(t *testing.T) {
	f := newAdminEnv(t).newOrgFixture("acme")
	wantTexts(t, f.overview(), "/people?status=deactivated")
	wantMainText(t, f.openPage("/people?active=false"), "No users found.", "!There are no users yet")
}

func TestOverview_showsAPIKeyOnlyWhatItMayRead(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	open := func(permissions string) string {
		key := env.mustDo(http.StatusCreated, adminRequest{
			method: "POST", path: f.path + "/keys", body: `{"name":"HR","rights":["people:read","logs:read"` + permissions + `]}`,
		})
		return env.do(adminRequest{method: "GET", path: "/console/acme", token: "Bearer " + key["key"].(string)}).body
	}
	wantTexts(t, open(""), "Active users", "Last 30 days", "!Nothing needs attention")
	f.logSyncFailure("", "nina", "no")
	f.logRefusals("provider_down", 3)
	wantTexts(t, open(""), "Recent sign-ins have failed.", "!Sign-ins through")
	for _, permission := range []string{"organizations:read", "organizations:write", "sign-in:read", "teams:read", "events:read"} {
		wantTexts(t, open(`,"`+permission+`"`), "nina could not be synced.")
	}
}

func TestOverview_reportsEnabledFeaturesThatPlanLacks(t *testing.T) {
	f := newAdminEnv(t).newOrgFixture("acme")
	usePlan := func(plan directory.Plan) {
		f.env.ledger.MustApply("", &command.PutSettings{
			ExpectVersion:  f.env.ledger.FSM.View().Settings().Version,
			SettingsFields: command.SettingsFields{Plans: []directory.Plan{plan}, DefaultPlan: plan.Name},
		})
	}
	usePlan(directory.Plan{Name: "basic", SCIM: true})
	wantTexts(t, f.overview(), "does not include single sign-on", "!does not include directory sync")
	wantTexts(t, f.openPage("/sign-in").body, "Not in your plan", "!Active</span>")
	wantTexts(t, f.openPage("/directory-sync").body, "!Not in your plan")
	usePlan(directory.Plan{Name: "basic", SignIn: true})
	wantTexts(t, f.overview(), "!does not include single sign-on", "does not include directory sync")
	wantTexts(t, f.openPage("/sign-in").body, "!Not in your plan")
	wantTexts(t, f.openPage("/directory-sync").body, "Not in your plan", "!Enabled</span>", `!id="connected"`)
}

func TestOverview_invalidResponsesFromOneAddressAreOnlyWarning(t *testing.T) {
	for reason, address := range map[string]string{"exchange_refused": "192.0.2.2", "token_signature": "192.0.2.1"} {
		f := newAdminEnv(t).newOrgFixture("acme")
		row := directory.SignIn{
			At: 1 << 62, Method: directory.SignInProvider, Reason: "exchange_refused", Address: "192.0.2.1",
			Connection: directory.ConnectionID(f.params["connection"]),
		}
		f.propose(&command.RecordRefusals{Rows: []directory.SignIn{row, row, row}})
		wantTexts(t, f.overview(), "all from one IP address", "!are failing", "!Urgent")
		wantTexts(t, f.dismiss("all from one IP address"), "!all from one IP address")
		other := row
		other.Reason, other.Address = reason, address
		f.propose(&command.RecordRefusals{Rows: []directory.SignIn{other, row}})
		wantTexts(t, f.overview(), "are failing", "Urgent")
	}
}

// BenchmarkOverview opens the overview of an organization with 100,000 users, a full sync log with recent failures, and
// activity in every series on each of the last 30 days.
func BenchmarkOverview(b *testing.B) {
	env := newAdminEnv(b)
	f := env.newOrgFixture("acme")
	for i := range 100_000 {
		name := fmt.Sprint("user", i)
		f.propose(&command.CreateUser{
			ID: directory.ResourceID(name), Source: directory.SourceSCIM,
			UserFields: command.UserFields{Active: i%10 > 0, UserName: name, UserNameKey: name, Attributes: "{}"},
		})
	}
	changes := make([]directory.SyncRow, directory.MaxSyncBatch)
	for i := range changes {
		changes[i] = directory.SyncRow{Actor: "token:x", Resource: "User", Changed: true}
		changes[i].Method = directory.SyncPost + directory.SyncMethod(i%2)
	}
	for day := range directory.ActivityDays {
		if day > 0 {
			env.ledger.Clock.Advance(24 * time.Hour)
		}
		f.owner, _ = f.openLocalSession("root@acme.example", "")
		f.logRefusals("provider_down", 1)
		f.logSyncFailure("", fmt.Sprint("broken", day), "no")
		for range 17 {
			f.propose(&command.AppendSyncLog{Rows: changes})
		}
	}
	wantTexts(b, f.overview(), "90,002", "!No data", "could not be synced")
	for b.Loop() {
		f.overview()
	}
}
