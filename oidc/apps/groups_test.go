package apps_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/oidc/apps"
)

// obtainClaims returns the claims of a new ID token and of the matching userinfo response.
func (h *harness) obtainClaims(cookie string) (idToken map[string]any, userinfo apps.Claims) {
	h.t.Helper()
	tokens := h.obtainTokens(cookie)
	_, idToken = h.verifyJWT(tokens.ID.Reveal())
	userinfo, err := h.UserInfo(h.t.Context(), tokens.Access.Reveal())
	if err != nil {
		h.t.Fatal(err)
	}
	return idToken, userinfo
}

func TestGroupsClaim_listsRolesAndTeams(t *testing.T) {
	h := newHarness(t)
	h.addGroup("g1", "Sales, EMEA", rosa)
	cookie := h.signIn(rosa, time.Time{})
	if idToken, info := h.obtainClaims(cookie); idToken["groups"] != nil || info.Groups != nil {
		t.Errorf("an application without the setting receives %v and %v", idToken["groups"], info.Groups)
	}
	h.updateApplication(billing, func(f *directory.ApplicationFields) { f.GroupsClaim = true })
	_, info := h.obtainClaims(cookie)
	sales := "acme:team-id:" + string(info.Teams[0].ID)
	want := []string{"acme:role:member", sales, "acme:team:Sales%2C%20EMEA"}
	if idToken, info := h.obtainClaims(cookie); fmt.Sprint(idToken["groups"]) != fmt.Sprint(want) ||
		!slices.Equal(info.Groups, want) {
		t.Errorf("got %v and %v, want %v", idToken["groups"], info.Groups, want)
	}

	h.MustApply("", &command.PutRole{ID: "billing", RoleFields: directory.RoleFields{Name: "Billing"}})
	h.MustApply(acme, &command.PutTeam{ID: "ops", TeamFields: directory.TeamFields{Name: "Ops"}, NameKey: "ops"})
	h.MustApply(acme, &command.ChangeGrants{Put: []command.Grant{
		{User: rosa, Role: directory.RoleOwner}, {User: rosa, Role: "billing"},
		{User: rosa, Team: "ops", Role: directory.RoleAdministrator},
	}})
	want = []string{
		"acme:role:administrator", "acme:role:billing", "acme:role:member", "acme:role:owner",
		"acme:team:Ops", "acme:team:Ops:administrator", "acme:team:Sales%2C%20EMEA",
		"acme:team-id:ops", "acme:team-id:ops:administrator", sales,
	}
	slices.Sort(want)
	if _, info := h.obtainClaims(cookie); !slices.Equal(info.Groups, want) {
		t.Errorf("got %v, want %v", info.Groups, want)
	}
}

func TestGroupsClaim_isCompleteOrOmitted(t *testing.T) {
	h := newHarness(t)
	h.updateApplication(billing, func(f *directory.ApplicationFields) { f.GroupsClaim = true })
	cookie, teams := h.signIn(rosa, time.Time{}), 0
	for _, test := range []struct {
		teams                 int
		inIDToken, inUserinfo bool
	}{{10, true, true}, {100, false, true}, {1000, false, true}, {1001, false, false}} {
		for ; teams < test.teams; teams++ {
			h.addGroup(directory.ResourceID(fmt.Sprint("g", teams)), fmt.Sprint("team-", teams), rosa)
		}
		idToken, info := h.obtainClaims(cookie)
		check := func(where string, want bool, entries int, omitted bool) {
			if omitted == want || want && entries != 2*teams+1 || !want && entries != 0 {
				t.Errorf("%d teams: %s has %d entries, omitted: %t", teams, where, entries, omitted)
			}
		}
		groups, _ := idToken["groups"].([]any)
		check("the ID token", test.inIDToken, len(groups), idToken["groups_omitted"] == true)
		check("userinfo", test.inUserinfo, len(info.Groups), info.GroupsOmitted)
	}
}

func TestOmitTeams_keepsIDTokenSmall(t *testing.T) {
	h := newHarness(t)
	cookie := h.signIn(rosa, time.Time{})
	if idToken, _ := h.obtainClaims(cookie); fmt.Sprint(idToken["teams"]) != "[]" {
		t.Errorf("by default, a user without teams has the teams claim %v", idToken["teams"])
	}
	h.updateApplication(billing, func(f *directory.ApplicationFields) { f.GroupsClaim, f.OmitTeams = true, true })
	for i := range 100 {
		h.addGroup(directory.ResourceID(fmt.Sprint("g", i)), fmt.Sprint("team-", i), rosa)
		if size := len(h.obtainTokens(cookie).ID.Reveal()); size > 3500 {
			t.Fatalf("with %d teams, the ID token has %d bytes", i+1, size)
		}
	}
	idToken, info := h.obtainClaims(cookie)
	for _, name := range []string{"teams", "teams_truncated", "teams_endpoint"} {
		if _, ok := idToken[name]; ok {
			t.Errorf("the ID token contains %s", name)
		}
	}
	if len(info.Teams) != 100 {
		t.Errorf("userinfo has %d teams", len(info.Teams))
	}
}
