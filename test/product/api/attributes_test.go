package api_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"testing"

	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

// provisionEmployee provisions a user with a title and a department, and returns the user's ID.
func provisionEmployee(f *regiontest.OrgFixture) string {
	const enterprise = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"
	return f.MustSendSCIM("POST", "/Users",
		`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User","`+enterprise+`"],"userName":"ada@acme.example",
		"emails":[{"value":"ada@acme.example"}],"name":{"givenName":"Ada"},"title":"<Analyst>","`+enterprise+
			`":{"department":"Sums"}}`)["id"].(string)
}

// lastUserEvent returns the most recent user.* event for the given user.
func lastUserEvent(f *regiontest.OrgFixture, user, key string) (last api.Event) {
	for _, event := range regiontest.FetchJSON[api.Events](f.Env, regiontest.AdminRequest{
		Method: "GET", Path: f.Path + "/events?after=oldest", Token: key,
	}).Events {
		if strings.HasPrefix(event.Type, "user.") && event.User.ID == user {
			last = event
		}
	}
	return last
}

func TestAttributes_areDisclosedOnlyIfListed(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	ada := provisionEmployee(f)
	listing := env.CreateAPIKeyAuthHeader(
		`"rights":["events:write","people:read","keys:write"],"attributes":["title","department"]`)
	plain := env.CreateAPIKeyAuthHeader(`"rights":["events:read","people:read"]`)
	checkAttributes := func(key, want string) {
		t.Helper()
		for what, got := range map[string]map[string]json.RawMessage{
			"event": lastUserEvent(f, ada, key).User.Attributes,
			"user": regiontest.FetchJSON[api.User](env,
				regiontest.AdminRequest{Method: "GET", Path: f.Path + "/users/" + ada, Token: key}).Attributes,
			"list": regiontest.FetchJSON[api.Users](env, regiontest.AdminRequest{
				Method: "GET", Path: f.Path + "/users?named=ada@acme.example", Token: key,
			}).Users[0].Attributes,
		} {
			if text, _ := json.Marshal(got); string(text) != want {
				t.Errorf("the %s has %s, want %s", what, text, want)
			}
		}
	}
	checkAttributes(listing, `{"department":"Sums","title":"\u003cAnalyst\u003e"}`)
	checkAttributes(plain, "null")
	checkAttributes("", "null")
	if page := f.OpenPage("/attributes").Body; strings.Count(page, "<bdi>Mirror</bdi>") != 2 {
		t.Errorf("the page does not show owners who receives the two attributes:\n%s", page)
	}

	before := lastUserEvent(f, ada, listing).ID
	f.SubmitAsOwner("/attributes", url.Values{"do": {"withhold"}, "name": {"cost_center"}})
	if lastUserEvent(f, ada, listing).ID != before {
		t.Error("withholding an unused attribute emitted a user event")
	}
	f.SubmitAsOwner("/attributes", url.Values{"do": {"withhold"}, "name": {"given_name"}})
	if lastUserEvent(f, ada, listing).ID == before {
		t.Error("no event removes the withheld name from copies made with a key that has since been revoked")
	}
	before = lastUserEvent(f, ada, listing).ID
	f.SubmitAsOwner("/attributes", url.Values{"do": {"withhold"}, "name": {"title"}})
	if checkAttributes(listing, `{"department":"Sums"}`); lastUserEvent(f, ada, listing).Type != "user.updated" ||
		lastUserEvent(f, ada, listing).ID == before {
		t.Error("no event removes the withheld title from existing copies")
	}
	for wantCount, a := range map[string]regiontest.AdminRequest{"3": {Session: f.Owner}, "1": {}, "0": {Token: plain}} {
		a.Method, a.Path = "GET", f.Path+"/users/"+ada+"/attributes"
		if got := regiontest.FetchJSON[api.UserAttributes](env, a).Attributes; fmt.Sprint(len(got)) != wantCount {
			t.Errorf("got %d attributes, want %s", len(got), wantCount)
		}
	}
	if page := f.OpenPage("/people/" + ada).Body; !strings.Contains(page,
		`<bdi>&lt;Analyst&gt;</bdi> <span class="chip warn">Withheld`) {
		t.Errorf("the user's page does not mark the title as withheld:\n%s", page)
	}
	f.SubmitAsOwner("/attributes", url.Values{"do": {"release"}, "name": {"title"}})
	checkAttributes(listing, `{"department":"Sums","title":"\u003cAnalyst\u003e"}`)

	// An API key cannot disclose attributes that it is not allowed to read. Changing a webhook's URL counts as
	// disclosing the attributes that the webhook receives.
	hook := env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: "/api/v1/webhooks",
		Body: `{"name":"x","url":"https://127.0.0.1:1/","paused":true,"attributes":["manager"]}`,
	})
	for _, a := range []regiontest.AdminRequest{
		{Method: "POST", Path: "/api/v1/keys", Body: `{"name":"x","rights":["people:read"],"attributes":["manager"]}`},
		{
			Method: "POST", Path: "/api/v1/webhooks",
			Body: `{"name":"x","url":"https://127.0.0.1:1/","paused":true,"attributes":["custom"]}`,
		},
		{Method: "PATCH", Path: "/api/v1/webhooks/" + hook["id"].(string), Body: `{"url":"https://127.0.0.1:2/"}`},
	} {
		a.Token = listing
		env.WantProblem(a, http.StatusForbidden, "attributes")
	}
	env.WantProblem(regiontest.AdminRequest{
		Method: "POST", Path: "/api/v1/keys", Body: `{"name":"x","rights":["people:read"],"attributes":["shoe_size"]}`,
	}, http.StatusBadRequest, "attributes")
	for _, unknown := range []string{"shoe_size", "urn:acme:hr:levl"} {
		env.WantProblem(regiontest.AdminRequest{Method: "PATCH", Path: f.Path, Body: `{"withheld_attributes":["` + unknown + `"]}`},
			http.StatusBadRequest, "withheld_attributes")
	}
}

// Events mark an email address as verified only if the organization owns its domain. Applications that match users by
// email address depend on this.
func TestEvents_emailVerificationDependsOnDomainOwnership(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	ada := provisionEmployee(f)
	for _, domains := range []string{`[]`, `["acme.example"]`} {
		before := lastUserEvent(f, ada, "").ID
		env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "PATCH", Path: f.Path, Body: `{"domains":` + domains + `}`})
		if last := lastUserEvent(f, ada, ""); last.ID == before || *last.User.Verified != (domains != `[]`) {
			t.Errorf("with the domains %s: %+v, %+v", domains, last, last.User)
		}
	}
	if first := listEvents(env, f.Path+"/events?after=oldest").Events[0]; first.Slug != "acme" || len(first.Domains) != 1 {
		t.Errorf("the organization: %+v", first)
	}
}

func TestReferenceIDs_canBeSetAndQueried(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f, other := env.NewOrgFixture("acme"), env.NewOrgFixture("globex")
	ada, team := provisionEmployee(f), f.Params["team"]
	env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "PATCH", Path: f.Path, Body: `{"reference_id":" c1 "}`})
	env.WantProblem(regiontest.AdminRequest{Method: "PATCH", Path: other.Path, Body: `{"reference_id":"c1"}`}, http.StatusConflict,
		"reference_id")
	env.WantProblem(regiontest.AdminRequest{
		Method: "PATCH", Path: f.Path, Body: `{"reference_id":"c2"}`, Session: f.Owner, Site: "same-origin",
	}, http.StatusForbidden, "reference_id")
	put := regiontest.AdminRequest{
		Method: "PUT", Path: f.Path + "/reference-ids",
		Body: fmt.Sprintf(`{"users":[{"id":%q,"reference_id":"7"}],"teams":[{"id":%q,"reference_id":"7"}]}`, ada, team),
	}
	for range 2 {
		if got := env.Do(put); got.Status != http.StatusNoContent {
			t.Fatalf("%d %s", got.Status, got.Body)
		}
	}
	put.Token = env.CreateAPIKeyAuthHeader(`"rights":["people:write"]`)
	env.WantProblem(put, http.StatusForbidden, "teams")

	for value, want := range map[string]int{"7": 1, "8": 0, "": 0} {
		query := "?reference_id=" + value
		users := regiontest.FetchJSON[api.Users](env, regiontest.AdminRequest{Method: "GET", Path: f.Path + "/users" + query})
		teams := regiontest.FetchJSON[api.Teams](env, regiontest.AdminRequest{Method: "GET", Path: f.Path + "/teams" + query})
		if len(users.Users) != want || len(teams.Teams) != want ||
			want == 1 && (users.Users[0].ID != ada || teams.Teams[0].ReferenceID != value) {
			t.Errorf("%s finds %+v and %+v", value, users, teams)
		}
	}
	if found := regiontest.FetchJSON[api.Organizations](env, regiontest.AdminRequest{
		Method: "GET", Path: "/api/v1/organizations?reference_id=c1",
	}).Organizations; len(found) != 1 || found[0].Slug != "acme" {
		t.Errorf("c1 finds %+v", found)
	}

	if found := regiontest.FetchJSON[api.Organizations](env, regiontest.AdminRequest{
		Method: "GET", Path: "/api/v1/organizations?reference_id=",
	}).Organizations; len(found) != 0 {
		t.Errorf("an empty reference ID finds %+v", found)
	}

	from := listEvents(env, "/api/v1/events?after=latest").Next
	env.MustDo(http.StatusOK, regiontest.AdminRequest{
		Method: "PUT", Path: f.Path + "/teams/" + team + "/members/" + ada, Body: `{}`,
	})
	if joined := listEvents(env, "/api/v1/events?after="+from).Events[0]; joined.ReferenceID != "c1" ||
		joined.User.ReferenceID != "7" || joined.Team.ReferenceID != "7" {
		t.Errorf("%+v, %+v, %+v", joined, joined.User, joined.Team)
	}
	env.Do(regiontest.AdminRequest{Method: "DELETE", Path: f.Path})
	if all := listEvents(env, "/api/v1/events?after="+from).Events; len(all) != 1 || all[0].ReferenceID != "c1" {
		t.Errorf("events after deleting the organization: %+v", all)
	}
}

func TestReferenceIDs_concurrentWritesKeepIDsUnique(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	statuses := make([]int, 8)
	var wg sync.WaitGroup
	for i := range statuses {
		body := fmt.Sprintf(`{"users":[{"id":%q,"reference_id":"7"}]}`, f.ProvisionUser(fmt.Sprint("user", i)))
		request := env.NewRequest("PUT", f.Path+"/reference-ids", body)
		request.Header = http.Header{"Authorization": {"Bearer " + regiontest.OperatorToken}, "Content-Type": {"application/json"}}
		wg.Go(func() {
			if resp, err := env.Server.Client().Do(request); err == nil {
				statuses[i] = resp.StatusCode
				resp.Body.Close()
			}
		})
	}
	wg.Wait()
	if all := fmt.Sprint(statuses); strings.Count(all, "204") != 1 || strings.Count(all, "409") != 7 {
		t.Errorf("statuses of 8 concurrent requests for the same reference ID = %s, want one 204 and seven 409", all)
	}
}
