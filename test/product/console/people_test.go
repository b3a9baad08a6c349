package console_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"domicile/test/product/regiontest"
)

// A team administrator sees a link to the team on the home page, and can add members by email address. All other
// console pages are forbidden.
func TestTeamAdministrator_canManageOnlyOwnTeam(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	setUpConsoleUsers(f)
	f.CreateResource("/users", `{"email":"bob@acme.example"}`)
	team := "/console/acme/teams/" + f.Params["team"]
	get := func(path string) regiontest.Reply {
		return env.Do(regiontest.AdminRequest{Method: "GET", Path: path, Session: f.Member})
	}
	if home := get("/").Body; !strings.Contains(home, `href="`+team+`"`) || strings.Contains(home, `href="/console/acme"`) {
		t.Errorf("the home page must link to the team but not to the whole console:\n%s", home)
	}
	add := func(user string) regiontest.Reply {
		form := url.Values{"do": {"add"}, "user": {user}, "role": {"member"}}
		return env.Do(regiontest.AdminRequest{
			Method: "POST", Path: team, Body: form.Encode(), ContentType: "application/x-www-form-urlencoded",
			Session: f.Member, Site: "same-origin",
		})
	}
	if got := add(" BOB@acme.example "); got.Status != http.StatusOK || !strings.Contains(got.Body, "bob@acme.example") {
		t.Errorf("bob is not in the team: %d\n%s", got.Status, got.Body)
	}
	if got := add("nobody@acme.example"); got.Status != http.StatusNotFound ||
		!strings.Contains(got.Body, `value="nobody@acme.example"`) {
		t.Errorf("adding an unknown user: %d\n%s", got.Status, got.Body)
	}
	if got := get("/console/acme/teams"); got.Status != http.StatusForbidden {
		t.Errorf("all teams: %d", got.Status)
	}
	left := env.Do(regiontest.AdminRequest{
		Method: "POST", Path: team, Body: "do=add&role=member&user=" + f.Params["user"],
		ContentType: "application/x-www-form-urlencoded", Session: f.Member, Site: "same-origin",
	})
	if left.Status != http.StatusOK || strings.Contains(left.Body, team) || get(team).Status == http.StatusOK {
		t.Errorf("after giving up the role: %d\n%s", left.Status, left.Body)
	}
}

// An owner can switch users between manual and SCIM management, and can restore a deleted user. A user's page explains
// why the user lacks a role.
func TestConsole_managesUsers(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	sam := f.ProvisionUser("sam")
	putSCIMGroup(f, "Sales", sam)
	putSCIMGroup(f, "Staff", f.ProvisionUser("kim"))
	get := func(path string) string {
		t.Helper()
		return env.Do(regiontest.AdminRequest{Method: "GET", Path: "/console/acme" + path, Session: f.Owner}).Body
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
		"/people/" + f.Params["user"] + "?lacks=%": "Explain",
	} {
		if got := get(path); !strings.Contains(got, text) || strings.Contains(got, "<script>") {
			t.Errorf("%s does not contain %q\n%s", path, text, got)
		}
	}
	for name, text := range map[string]string{
		"Inhaber": "Keine Gruppe ist dafür zugeordnet", "mitglied": "Der Benutzer hat diese Rolle oder dieses Team bereits",
		"administrator": "Keine Gruppe ist dafür zugeordnet",
	} {
		got := env.Do(regiontest.AdminRequest{
			Method: "GET", Path: "/console/acme/people/" + sam + "?lacks=" + name, Session: f.Owner, Language: "de",
		}).Body
		if !strings.Contains(got, text) {
			t.Errorf("%s is not explained by %q\n%s", name, text, got)
		}
	}
	source := func() string {
		t.Helper()
		return env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: f.Path + "/users/" + sam})["source"].(string)
	}
	for _, step := range []struct{ do, source string }{{"take", "invited"}, {"hand-over", "scim"}, {"take", "invited"}} {
		if got := f.SubmitAsOwner("/people",
			url.Values{"do": {step.do}, "ids": {sam}, "sure": {"yes"}}); got.Status != http.StatusOK ||
			source() != step.source {
			t.Errorf("%s: status %d, source is now %s", step.do, got.Status, source())
		}
	}
	if got := f.SubmitAsOwner("/people", url.Values{"do": {"take"}}); got.Status != http.StatusBadRequest {
		t.Errorf("no user selected: status %d", got.Status)
	}
	f.SubmitAsOwner("/people/"+sam, url.Values{"do": {"delete"}, "sure": {"true"}})
	if got := get("/restore"); !strings.Contains(got, "sam") {
		t.Errorf("the deleted user is not listed on the restore page\n%s", got)
	}
	if got := f.SubmitAsOwner("/restore", url.Values{"do": {"restore"}, "user": {sam}}); got.Status != http.StatusOK ||
		source() != "invited" {
		t.Errorf("restored: %d", got.Status)
	}
}

// An owner can correct an email address on the user's page. If the new address is rejected, the page shows the reason
// and keeps the input.
func TestConsole_changesUserEmail(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	f.CreateResource("/users", `{"email":"bob@acme.example"}`)
	lee := "/people/" + f.CreateResource("/users", `{"email":"le@acme.example"}`)
	setEmail := func(address string) regiontest.Reply {
		return f.SubmitAsOwner(lee, url.Values{"do": {"save"}, "email": {address}})
	}
	if got := setEmail("lee@acme.example"); got.Status != http.StatusOK ||
		!strings.Contains(got.Body, `value="lee@acme.example"`) || !strings.Contains(got.Body, ">lee@acme.example</h1>") {
		t.Errorf("changing the email address: %d\n%s", got.Status, got.Body)
	}
	if got := setEmail("bob@acme.example"); got.Status != http.StatusConflict ||
		!strings.Contains(got.Body, "is already in use in the organization") ||
		!strings.Contains(got.Body, `value="bob@acme.example"`) {
		t.Errorf("email address already in use: %d\n%s", got.Status, got.Body)
	}
	for body, status := range map[string]int{
		`{"email":5}`:       http.StatusBadRequest,
		`{"email":"a@b@c"}`: http.StatusBadRequest,
		`{"email":null}`:    http.StatusBadRequest,
		`{"email":"` + strings.Repeat("a", 300) + `@b.example"}`: http.StatusBadRequest,
		`{"email":"lee@acme.example"}`:                           http.StatusOK, // the email address is unchanged
	} {
		if got := env.Do(regiontest.AdminRequest{
			Method: "PATCH", Path: f.Path + "/users/" + strings.TrimPrefix(lee, "/people/"), Body: body,
		}); got.Status != status {
			t.Errorf("%.60s: %d, want %d\n%s", body, got.Status, status, got.Body)
		}
	}
}

// The invitation form can add the new user to a team right away. If the team field is blank, the user joins no team.
func TestConsole_invitesUserToTeam(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	f.CreateResource("/teams", `{"name":"Shipping"}`)
	invite := func(address, team string) regiontest.Reply {
		return f.SubmitAsOwner("/people", url.Values{
			"do": {"invite"}, "email": {address}, "teams.team": {team}, "teams.role": {"administrator"},
		})
	}
	if got := invite("kim@acme.example", "shipping"); got.Status != http.StatusOK ||
		!strings.Contains(got.Body, `Shipping</a></td><td data-label="Role">Administrator`) {
		t.Errorf("inviting with a team: %d\n%s", got.Status, got.Body)
	}
	if got := invite("lou@acme.example", " "); got.Status != http.StatusOK || !strings.Contains(got.Body, "Not in any team") {
		t.Errorf("inviting without a team: %d\n%s", got.Status, got.Body)
	}
	if got := invite("max@acme.example", "Nowhere"); got.Status != http.StatusBadRequest ||
		!strings.Contains(got.Body, `value="Nowhere"`) {
		t.Errorf("inviting with an unknown team: %d\n%s", got.Status, got.Body)
	}
	list := env.Do(regiontest.AdminRequest{Method: "GET", Path: "/console/acme/people?search=kim%40", Session: f.Owner}).Body
	if !strings.Contains(list, `<td class="inline">Member</td>`) {
		t.Errorf("the list does not show the role\n%s", list)
	}
}

func TestConsole_ownerConfirmsInvitationOfDeprovisionedUser(t *testing.T) {
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	confirm := func(page regiontest.Reply, question string) regiontest.Reply {
		t.Helper()
		regiontest.WantMainText(t, page, question)
		return f.SubmitAsOwner("/people", regiontest.DefaultFormValues(t, page, "invite"))
	}
	f.MustSendSCIM("PUT", "/Users/"+f.ProvisionUser("kim@acme.example"),
		`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"kim@acme.example","active":false}`)
	kim := url.Values{"do": {"invite"}, "email": {"kim@acme.example"}}
	back := f.SubmitAsOwner("/people", url.Values{"back": {"invite"}, "email": kim["email"], "confirm": {"true"}})
	if got := regiontest.DefaultFormValues(t, back, "invite"); got.Get("email") != "kim@acme.example" || got.Has("confirm") {
		t.Errorf("after going back from the question, the form has %v", got)
	}
	regiontest.WantMainText(t, confirm(f.SubmitAsOwner("/people", kim), "Invite kim@acme.example again?"), "Send again")
	regiontest.WantMainText(t, f.SubmitAsOwner("/people", kim), "is already in this organization")

	f.Env.Do(regiontest.AdminRequest{
		Method: "DELETE", Path: "/scim/v2/" + string(f.ID) + "/Users/" + f.ProvisionUser("lou@acme.example"), Token: f.Params["bearer"],
	})
	page := f.SubmitAsOwner("/people", url.Values{"do": {"invite"}, "email": {"lou@acme.example"}, "role": {"owner"}})
	page = confirm(page, "Make lou@acme.example an owner?")
	regiontest.WantMainText(t, confirm(page, "Invite lou@acme.example again?"), "Send again")
}

func TestTeamPage_showsGroupsClaimEntries(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	setUpConsoleUsers(f)
	page := env.Do(regiontest.AdminRequest{Method: "GET", Path: "/console/acme/teams/" + f.Params["team"], Session: f.Owner}).Body
	for _, entry := range []string{
		"team-id:" + f.Params["team"], "team-id:" + f.Params["team"] + ":administrator", "team:Payments",
	} {
		if want := `data-copy="` + string(f.ID) + ":" + entry + `"`; !strings.Contains(page, want) {
			t.Errorf("the page does not contain %s", want)
		}
	}
}

func TestConsole_warnsThatAnInvitationDeletesALeaverWithAnotherUserName(t *testing.T) {
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	leaver := f.ProvisionUser("dan@acme.example")
	f.MustSendSCIM("PUT", "/Users/"+leaver, `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],
		"userName":"dlee","emails":[{"value":"Dan@acme.example","primary":true}],"active":false}`)
	question := f.SubmitAsOwner("/people", url.Values{"do": {"invite"}, "email": {"dan@acme.example"}})
	regiontest.WantMainText(t, question, "or primary email address is deleted")
	regiontest.WantMainText(t, f.SubmitAsOwner("/people", regiontest.DefaultFormValues(t, question, "invite")), "Send again")
	lookup := regiontest.AdminRequest{Method: "GET", Path: "/scim/v2/" + string(f.ID) + "/Users/" + leaver, Token: f.Params["bearer"]}
	if got := f.Env.Do(lookup); got.Status != http.StatusNotFound {
		t.Errorf("the deactivated user was not deleted: %s", got.Body)
	}
}
