package httpapi_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
)

// A team administrator sees a link to the team on the home page, and can add members by email address. All other
// console pages are forbidden.
func TestTeamAdministrator_canManageOnlyOwnTeam(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	f.setUpConsoleUsers()
	f.createResource("/users", `{"email":"bob@acme.example"}`)
	team := "/console/acme/teams/" + f.params["team"]
	get := func(path string) reply { return env.do(adminRequest{method: "GET", path: path, session: f.member}) }
	if home := get("/").body; !strings.Contains(home, `href="`+team+`"`) || strings.Contains(home, `href="/console/acme"`) {
		t.Errorf("the home page must link to the team but not to the whole console:\n%s", home)
	}
	add := func(user string) reply {
		form := url.Values{"do": {"add"}, "user": {user}, "role": {"member"}}
		return env.do(adminRequest{
			method: "POST", path: team, body: form.Encode(), contentType: "application/x-www-form-urlencoded",
			session: f.member, site: "same-origin",
		})
	}
	if got := add(" BOB@acme.example "); got.status != http.StatusOK || !strings.Contains(got.body, "bob@acme.example") {
		t.Errorf("bob is not in the team: %d\n%s", got.status, got.body)
	}
	if got := add("nobody@acme.example"); got.status != http.StatusNotFound ||
		!strings.Contains(got.body, `value="nobody@acme.example"`) {
		t.Errorf("adding an unknown user: %d\n%s", got.status, got.body)
	}
	if got := get("/console/acme/teams"); got.status != http.StatusForbidden {
		t.Errorf("all teams: %d", got.status)
	}
}

// An owner can switch users between manual and SCIM management, and can restore a deleted user. A user's page explains
// why the user lacks a role.
func TestConsole_managesUsers(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	sam := f.provisionUser("sam")
	f.putSCIMGroup("Sales", sam)
	f.putSCIMGroup("Staff", f.provisionUser("kim"))
	get := func(path string) string {
		t.Helper()
		return env.do(adminRequest{method: "GET", path: "/console/acme" + path, session: f.owner}).body
	}
	for path, text := range map[string]string{
		"/people/" + sam + "?lacks=staff":          "The user is not in any of them",
		"/people/" + sam + "?lacks=owner":          "No group is mapped to it",
		"/people/" + sam + "?lacks=Member":         "This user already has this role or team",
		"/people/" + sam + "?lacks=sales":          "This user already has this role or team",
		"/people/" + sam + "?lacks=%3Cscript%3E":   "There is no such role or team",
		"/people?team=sales":                       "sam",
		"/people?team=nowhere":                     "There is no team with this name",
		"/user-names":                              "Everyone’s user name is already their email address",
		"/people/" + f.params["user"] + "?lacks=%": "Explain",
	} {
		if got := get(path); !strings.Contains(got, text) || strings.Contains(got, "<script>") {
			t.Errorf("%s does not contain %q\n%s", path, text, got)
		}
	}
	for name, text := range map[string]string{
		"Inhaber": "Keine Gruppe ist dafür zugeordnet", "mitglied": "Der Benutzer hat diese Rolle oder dieses Team bereits",
		"administrator": "Keine Gruppe ist dafür zugeordnet",
	} {
		got := env.do(adminRequest{
			method: "GET", path: "/console/acme/people/" + sam + "?lacks=" + name, session: f.owner, language: "de",
		}).body
		if !strings.Contains(got, text) {
			t.Errorf("%s is not explained by %q\n%s", name, text, got)
		}
	}
	source := func() string {
		t.Helper()
		return env.mustDo(http.StatusOK, adminRequest{method: "GET", path: f.path + "/users/" + sam})["source"].(string)
	}
	for _, step := range []struct{ do, source string }{{"take", "invited"}, {"hand-over", "scim"}, {"take", "invited"}} {
		if got := f.submitAsOwner("/people",
			url.Values{"do": {step.do}, "ids": {sam}, "sure": {"yes"}}); got.status != http.StatusOK ||
			source() != step.source {
			t.Errorf("%s: status %d, source is now %s", step.do, got.status, source())
		}
	}
	if got := f.submitAsOwner("/people", url.Values{"do": {"take"}}); got.status != http.StatusBadRequest {
		t.Errorf("no user selected: status %d", got.status)
	}
	f.submitAsOwner("/people/"+sam, url.Values{"do": {"delete"}})
	if got := get("/restore"); !strings.Contains(got, "sam") {
		t.Errorf("the deleted user is not listed on the restore page\n%s", got)
	}
	if got := f.submitAsOwner("/restore", url.Values{"do": {"restore"}, "user": {sam}}); got.status != http.StatusOK ||
		source() != "invited" {
		t.Errorf("restored: %d", got.status)
	}
}

// An owner can correct an email address on the user's page. If the new address is rejected, the page shows the reason
// and keeps the input.
func TestConsole_changesUserEmail(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	f.createResource("/users", `{"email":"bob@acme.example"}`)
	lee := "/people/" + f.createResource("/users", `{"email":"le@acme.example"}`)
	setEmail := func(address string) reply {
		return f.submitAsOwner(lee, url.Values{"do": {"save"}, "email": {address}})
	}
	if got := setEmail("lee@acme.example"); got.status != http.StatusOK ||
		!strings.Contains(got.body, `value="lee@acme.example"`) || !strings.Contains(got.body, ">lee@acme.example</h1>") {
		t.Errorf("changing the email address: %d\n%s", got.status, got.body)
	}
	if got := setEmail("bob@acme.example"); got.status != http.StatusConflict ||
		!strings.Contains(got.body, "is already in use in the organization") ||
		!strings.Contains(got.body, `value="bob@acme.example"`) {
		t.Errorf("email address already in use: %d\n%s", got.status, got.body)
	}
	for body, status := range map[string]int{
		`{"email":5}`:       http.StatusBadRequest,
		`{"email":"a@b@c"}`: http.StatusBadRequest,
		`{"email":null}`:    http.StatusBadRequest,
		`{"email":"` + strings.Repeat("a", 300) + `@b.example"}`: http.StatusBadRequest,
		`{"email":"lee@acme.example"}`:                           http.StatusOK, // the email address is unchanged
	} {
		if got := env.do(adminRequest{
			method: "PATCH", path: f.path + "/users/" + strings.TrimPrefix(lee, "/people/"), body: body,
		}); got.status != status {
			t.Errorf("%.60s: %d, want %d\n%s", body, got.status, status, got.body)
		}
	}
}

// The invitation form can add the new user to a team right away. If the team field is blank, the user joins no team.
func TestConsole_invitesUserToTeam(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	f.createResource("/teams", `{"name":"Shipping"}`)
	invite := func(address, team string) reply {
		return f.submitAsOwner("/people", url.Values{
			"do": {"invite"}, "email": {address}, "teams.team": {team}, "teams.role": {"administrator"},
		})
	}
	if got := invite("kim@acme.example", "shipping"); got.status != http.StatusOK ||
		!strings.Contains(got.body, `Shipping</a></td><td data-label="Role">Administrator`) {
		t.Errorf("inviting with a team: %d\n%s", got.status, got.body)
	}
	if got := invite("lou@acme.example", " "); got.status != http.StatusOK || !strings.Contains(got.body, "Not in any team") {
		t.Errorf("inviting without a team: %d\n%s", got.status, got.body)
	}
	if got := invite("max@acme.example", "Nowhere"); got.status != http.StatusBadRequest ||
		!strings.Contains(got.body, `value="Nowhere"`) {
		t.Errorf("inviting with an unknown team: %d\n%s", got.status, got.body)
	}
	list := env.do(adminRequest{method: "GET", path: "/console/acme/people?search=kim%40", session: f.owner}).body
	if !strings.Contains(list, `<td class="inline">Member</td>`) {
		t.Errorf("the list does not show the role\n%s", list)
	}
}

func TestTeamPage_showsGroupsClaimEntries(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	f.setUpConsoleUsers()
	page := env.do(adminRequest{method: "GET", path: "/console/acme/teams/" + f.params["team"], session: f.owner}).body
	for _, entry := range []string{
		"team-id:" + f.params["team"], "team-id:" + f.params["team"] + ":administrator", "team:Payments",
	} {
		if want := `data-copy="` + string(f.id) + ":" + entry + `"`; !strings.Contains(page, want) {
			t.Errorf("the page does not contain %s", want)
		}
	}
}
