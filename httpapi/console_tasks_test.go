package httpapi_test

import (
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

func TestUserPage_leadsToAttemptsWithDifferentAddress(t *testing.T) {
	t.Parallel()
	f := newAdminEnv(t).newOrgFixture("acme")
	nina := f.provisionNamedUser("nina.berg@acme.example", "Nina Berg")
	f.propose(&command.RecordRefusals{Rows: []directory.SignIn{
		{Method: directory.SignInProvider, Reason: "not_provisioned", Email: "nina@acme.example"},
	}})
	const rejected = "/sign-ins?outcome=refused"
	if !strings.Contains(f.openPage("/people/"+nina).body, `href="..`+rejected+`"`) {
		t.Error("the user's page does not link to the rejected sign-ins")
	}
	wantMainText(t, f.openPage(rejected), "nina@acme.example could not sign in")
}

func TestTeamMember_canBeFoundAndRemovedWithoutPaging(t *testing.T) {
	t.Parallel()
	f := newAdminEnv(t).newOrgFixture("acme")
	team, nina := f.params["team"], f.provisionNamedUser("nina@acme.example", "Nina Berg")
	f.putSCIMGroup("Finance", nina, f.provisionNamedUser("stone@acme.example", "Nina Stone"))
	page := f.submitAsOwner("/teams/"+team, url.Values{"do": {"put"}, "user": {nina}, "role": {"member"}})
	if !strings.Contains(page.body, `name="search"`) {
		t.Error("the team's page has no search for its members")
	}
	wantTexts(t, f.openPage("/teams/"+team+"?search=berg").body, `name="all" value="`+nina+`"`, `value="remove-selected"`)
	wantMainText(t, f.openPage("/teams/"+team+"?search=stone"), "No users found.")
	wantMainText(t, f.openPage("/people?search=nina&team="+team), "Nina Berg", "!Nina Stone")
	remove := defaultFormValues(t, f.openPage("/people/"+nina), "leave-team", "team", team)
	wantMainText(t, f.submitAsOwner("/people/"+nina, remove),
		"from the group Finance", "!assigned manually", "!Remove")
}

func TestSetup_preselectsNoRoleForGroups(t *testing.T) {
	t.Parallel()
	f := newAdminEnv(t).newOrgFixture("acme")
	f.putSCIMGroup("All employees", f.provisionUser("sam"))
	if role := defaultFormValues(t, f.openPage("/setup/groups"), "map").Get("role"); role != "" {
		t.Errorf("the role %q is preselected", role)
	}
}

func TestLossPage_explainsWhyNoUserCanBeSelected(t *testing.T) {
	t.Parallel()
	f := newAdminEnv(t).newOrgFixture("acme")
	nina := f.provisionNamedUser("nina@acme.example", "Nina Berg")
	f.mustSendSCIM("PUT", "/Users/"+nina, namedSCIMUser("nina@acme.example", "Nina Berg", false))
	loss := regexp.MustCompile(`restore/\d+`).FindString(f.openPage("/restore").body)
	wantMainText(t, f.openPage("/"+loss), "while a user is deactivated", "!Restore selected users")
}

func TestAuditLog_marksUpTimesForReadersTimeZone(t *testing.T) {
	t.Parallel()
	f := newAdminEnv(t).newOrgFixture("acme")
	f.createParentAndChildKeys()
	if page := f.openPage("/audit"); !strings.Contains(page.body, `Expires on: <time datetime="`) {
		t.Errorf("the expiry is not a time element\n%s", mainText(page))
	}
}

func TestMappings_logOnlyFieldsThatChanged(t *testing.T) {
	t.Parallel()
	f := newAdminEnv(t).newOrgFixture("acme")
	form := withFormValues(defaultFormValues(t, f.openPage("/rules"), "review"), "guard.people", "25")
	f.submitAsOwner("/rules/review", defaultFormValues(t, f.submitAsOwner("/rules", form), "apply"))
	wantMainText(t, f.openPage("/audit?event=access.rules_changed"), "Users: Default → 25", "!Percent", "!Time window", "!: member")
}

func TestSyncLog_offersTestOnlyIfRequestCanBeReplayed(t *testing.T) {
	t.Parallel()
	f := newAdminEnv(t).newOrgFixture("acme")
	sam := f.provisionUser("sam")
	f.env.mustDo(http.StatusOK, adminRequest{
		method: "PATCH", path: "/scim/v2/" + string(f.id) + "/Users/" + sam, token: f.params["bearer"],
		body: `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],
		"Operations":[{"op":"replace","path":"active","value":false}]}`,
	})
	f.submitAsOwner("/people", url.Values{"do": {"take"}, "ids": {sam}, "sure": {"true"}})
	f.logSyncFailure("", "carla", "the user name is taken")
	seen := make(map[bool]bool)
	for _, path := range regexp.MustCompile(`/sync-log/\d+\.\d+`).FindAllString(f.openPage("/sync-log").body, -1) {
		offered := strings.Contains(f.openPage(path).body, "Test this request")
		works := strings.Contains(f.submitAs(f.owner, path, url.Values{"do": {"replay"}}).body, "Test result")
		if offered != works {
			t.Errorf("%s: offered = %t, works = %t", path, offered, works)
		}
		seen[works] = true
	}
	if len(seen) != 2 {
		t.Errorf("want entries with and without a complete request, got %v", seen)
	}
}

func TestTeamPage_confirmsAddedUser(t *testing.T) {
	t.Parallel()
	f := newAdminEnv(t).newOrgFixture("acme")
	f.env.server.Client().Jar, _ = cookiejar.New(nil)
	path := "/teams/" + f.params["team"]
	form := withFormValues(defaultFormValues(t, f.openPage(path), "add"), "user", f.provisionUser("sam"))
	wantMainText(t, f.submitAsOwner(path, form), "The user was added to the team.")
}

func TestDirectorySyncPage_omitsNextStepOnceGroupsAreMapped(t *testing.T) {
	t.Parallel()
	f := newAdminEnv(t).newOrgFixture("acme")
	token := directory.TokenID(f.createResource("/scim-tokens", `{"name":"Okta"}`))
	f.propose(&command.TouchTokens{Uses: []command.TokenUse{{Organization: f.id, ID: token, At: 1}}})
	wantMainText(t, f.openPage("/directory-sync"), "Next, map")
	f.putSCIMGroup("Sales", f.provisionUser("sam"))
	wantMainText(t, f.openPage("/directory-sync"), "Your identity provider is connected", "!Next, map")
}

func TestWebhookPage_namesFailedTestAndSecret(t *testing.T) {
	t.Parallel()
	f := newAdminEnv(t).newOrgFixture("acme")
	receiver := httptest.NewTLSServer(http.NotFoundHandler())
	defer receiver.Close()
	path := "/webhooks/" + f.createResource("/webhooks", `{"name":"Shop","url":"`+receiver.URL+`"}`)
	wantTexts(t, f.submitAsOwner(path, url.Values{"do": {"test"}}).body, "The test failed.", "!banner done", `value="Shop"`)
	wantMainText(t, f.submitAsOwner(path, url.Values{"do": {"rotate"}}), "This secret is shown only once")
}
