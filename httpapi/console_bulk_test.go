package httpapi_test

import (
	"net/http"
	"net/url"
	"testing"
	"time"
)

func TestRestorePage_selectAllOmitsUsersDeletedByProvider(t *testing.T) {
	t.Parallel()
	f := newAdminEnv(t).newOrgFixture("acme")
	leaver := f.provisionNamedUser("nina@acme.example", "Nina Müller")
	guest := f.createResource("/users", `{"email":"mueller@guest.example"}`)
	f.env.mustDo(http.StatusNoContent, adminRequest{
		method: "DELETE", path: "/scim/v2/" + string(f.id) + "/Users/" + leaver, token: f.params["bearer"],
	})
	f.env.mustDo(http.StatusNoContent, adminRequest{method: "DELETE", path: f.path + "/users/" + guest})
	wantMainText(t, f.openPage("/restore?search=muller+nina"), "Nina Müller", "!guest.example", "!Select all")
	const path = "/restore?search=mueller"
	wantTexts(t, f.openPage(path).body, `name="all" value="`+guest+`"`, `name="individual" value="`+leaver+`"`)
	wantMainText(t, f.submitAsOwner(path, url.Values{"do": {"restore-selected"}, "all": {guest}, "sure": {"true"}}),
		"Nina Müller", "!guest.example")
	form := url.Values{"do": {"restore-selected"}, "individual": {leaver}}
	wantMainText(t, f.submitAsOwner(path, form), "Restore 1 user?", "Removed by your identity provider")
	form.Set("sure", "true")
	wantMainText(t, f.submitAsOwner(path, form), "No users found.")
}

func TestTeamPage_teamAdministratorSearchesAndRemovesMembers(t *testing.T) {
	t.Parallel()
	f := newAdminEnv(t).newOrgFixture("acme")
	path, nina := "/teams/"+f.params["team"], f.provisionNamedUser("nina@acme.example", "Nina Berg")
	for _, id := range []string{nina, f.provisionNamedUser("bob@acme.example", "Bob Stone")} {
		f.submitAsOwner(path, url.Values{"do": {"put"}, "user": {id}, "role": {"member"}})
	}
	send := func(method, query, body string) reply {
		return f.env.do(adminRequest{
			method: method, path: "/console/acme" + path + query, body: body, contentType: formContentType,
			session: f.member, site: "same-origin",
		})
	}
	form := "do=remove-selected&all=" + nina + "+" + f.params["user"]
	if got := send("POST", "", form+"&sure=true"); got.status != http.StatusForbidden {
		t.Errorf("a user who does not administer the team gets status %d", got.status)
	}
	f.setUpConsoleUsers()
	wantMainText(t, send("GET", "?search=berg+nina", ""), "Nina Berg", "!Bob Stone")
	wantMainText(t, send("POST", "", form), "Remove 2 users from the team?", "Nina Berg")
	wantMainText(t, send("POST", "", form+"&sure=true"), "1 user was removed from the team.", "Your own account was skipped")
	wantMainText(t, send("GET", "", ""), "!Nina Berg", "Bob Stone")
}

func TestUserList_resendsSelectedInvitations(t *testing.T) {
	t.Parallel()
	f := newAdminEnv(t).newOrgFixture("acme")
	ids := []string{f.createResource("/users", `{"email":"ivy@guest.example"}`), f.provisionUser("nina")}
	f.env.ledger.Clock.Advance(2 * time.Minute)
	wantMainText(t, f.openPage("/people?search=ivy"), "Resend invitations")
	wantMainText(t, f.openPage("/people?search=nina"), "!Resend invitations")
	wantMainText(t, f.submitAsOwner("/people", url.Values{"do": {"reinvite"}, "ids": ids, "sure": {"true"}}),
		"1 invitation was resent.", "was never invited")
}
