package httpapi_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"testing"

	"domicile/internal/api"
)

// provisionEmployee provisions a user with a title and a department, and returns the user's ID.
func (f *orgFixture) provisionEmployee() string {
	const enterprise = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"
	return f.mustSendSCIM("POST", "/Users",
		`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User","`+enterprise+`"],"userName":"ada@acme.example",
		"emails":[{"value":"ada@acme.example"}],"name":{"givenName":"Ada"},"title":"<Analyst>","`+enterprise+
			`":{"department":"Sums"}}`)["id"].(string)
}

// createAPIKeyAuthHeader creates a region-wide API key with the given JSON fields, and returns it as an Authorization
// header value.
func (env *adminEnv) createAPIKeyAuthHeader(jsonFields string) string {
	return "Bearer " + env.mustDo(http.StatusCreated, adminRequest{
		method: "POST", path: "/api/v1/keys", body: `{"name":"Mirror",` + jsonFields + `}`,
	})["key"].(string)
}

func fetchJSON[T any](env *adminEnv, a adminRequest) (result T) {
	env.t.Helper()
	if got := env.do(a); got.status != http.StatusOK || json.Unmarshal([]byte(got.body), &result) != nil {
		env.t.Fatalf("%s: %d %s", a.path, got.status, got.body)
	}
	return result
}

// lastUserEvent returns the most recent user.* event for the given user.
func (f *orgFixture) lastUserEvent(user, key string) (last api.Event) {
	for _, event := range fetchJSON[api.Events](f.env, adminRequest{
		method: "GET", path: f.path + "/events?after=oldest", token: key,
	}).Events {
		if strings.HasPrefix(event.Type, "user.") && event.User.ID == user {
			last = event
		}
	}
	return last
}

func TestAttributes_areDisclosedOnlyIfListed(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	ada := f.provisionEmployee()
	listing := env.createAPIKeyAuthHeader(
		`"rights":["events:write","people:read","keys:write"],"attributes":["title","department"]`)
	plain := env.createAPIKeyAuthHeader(`"rights":["events:read","people:read"]`)
	checkAttributes := func(key, want string) {
		t.Helper()
		for what, got := range map[string]map[string]json.RawMessage{
			"event": f.lastUserEvent(ada, key).User.Attributes,
			"user": fetchJSON[api.User](env,
				adminRequest{method: "GET", path: f.path + "/users/" + ada, token: key}).Attributes,
			"list": fetchJSON[api.Users](env, adminRequest{
				method: "GET", path: f.path + "/users?named=ada@acme.example", token: key,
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
	if page := f.openPage("/attributes").body; strings.Count(page, "<bdi>Mirror</bdi>") != 2 {
		t.Errorf("the page does not show owners who receives the two attributes:\n%s", page)
	}

	before := f.lastUserEvent(ada, listing).ID
	f.submitAsOwner("/attributes", url.Values{"do": {"withhold"}, "name": {"cost_center"}})
	if f.lastUserEvent(ada, listing).ID != before {
		t.Error("withholding an unused attribute emitted a user event")
	}
	f.submitAsOwner("/attributes", url.Values{"do": {"withhold"}, "name": {"given_name"}})
	if f.lastUserEvent(ada, listing).ID == before {
		t.Error("no event removes the withheld name from copies made with a key that has since been revoked")
	}
	before = f.lastUserEvent(ada, listing).ID
	f.submitAsOwner("/attributes", url.Values{"do": {"withhold"}, "name": {"title"}})
	if checkAttributes(listing, `{"department":"Sums"}`); f.lastUserEvent(ada, listing).Type != "user.updated" ||
		f.lastUserEvent(ada, listing).ID == before {
		t.Error("no event removes the withheld title from existing copies")
	}
	for wantCount, a := range map[string]adminRequest{"3": {session: f.owner}, "1": {}, "0": {token: plain}} {
		a.method, a.path = "GET", f.path+"/users/"+ada+"/attributes"
		if got := fetchJSON[api.UserAttributes](env, a).Attributes; fmt.Sprint(len(got)) != wantCount {
			t.Errorf("got %d attributes, want %s", len(got), wantCount)
		}
	}
	if page := f.openPage("/people/" + ada).body; !strings.Contains(page,
		`<bdi>&lt;Analyst&gt;</bdi> <span class="chip warn">Withheld`) {
		t.Errorf("the user's page does not mark the title as withheld:\n%s", page)
	}
	f.submitAsOwner("/attributes", url.Values{"do": {"release"}, "name": {"title"}})
	checkAttributes(listing, `{"department":"Sums","title":"\u003cAnalyst\u003e"}`)

	// An API key cannot disclose attributes that it is not allowed to read. Changing a webhook's URL counts as
	// disclosing the attributes that the webhook receives.
	hook := env.mustDo(http.StatusCreated, adminRequest{
		method: "POST", path: "/api/v1/webhooks",
		body: `{"name":"x","url":"https://127.0.0.1:1/","paused":true,"attributes":["manager"]}`,
	})
	for _, a := range []adminRequest{
		{method: "POST", path: "/api/v1/keys", body: `{"name":"x","rights":["people:read"],"attributes":["manager"]}`},
		{
			method: "POST", path: "/api/v1/webhooks",
			body: `{"name":"x","url":"https://127.0.0.1:1/","paused":true,"attributes":["custom"]}`,
		},
		{method: "PATCH", path: "/api/v1/webhooks/" + hook["id"].(string), body: `{"url":"https://127.0.0.1:2/"}`},
	} {
		a.token = listing
		env.wantProblem(a, http.StatusForbidden, "attributes")
	}
	env.wantProblem(adminRequest{
		method: "POST", path: "/api/v1/keys", body: `{"name":"x","rights":["people:read"],"attributes":["shoe_size"]}`,
	}, http.StatusBadRequest, "attributes")
	for _, unknown := range []string{"shoe_size", "urn:acme:hr:levl"} {
		env.wantProblem(adminRequest{method: "PATCH", path: f.path, body: `{"withheld_attributes":["` + unknown + `"]}`},
			http.StatusBadRequest, "withheld_attributes")
	}
}

// Events mark an email address as verified only if the organization owns its domain. Applications that match users by
// email address depend on this.
func TestEvents_emailVerificationDependsOnDomainOwnership(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	ada := f.provisionEmployee()
	for _, domains := range []string{`[]`, `["acme.example"]`} {
		before := f.lastUserEvent(ada, "").ID
		env.mustDo(http.StatusOK, adminRequest{method: "PATCH", path: f.path, body: `{"domains":` + domains + `}`})
		if last := f.lastUserEvent(ada, ""); last.ID == before || *last.User.Verified != (domains != `[]`) {
			t.Errorf("with the domains %s: %+v, %+v", domains, last, last.User)
		}
	}
	if first := env.listEvents(f.path + "/events?after=oldest").Events[0]; first.Slug != "acme" || len(first.Domains) != 1 {
		t.Errorf("the organization: %+v", first)
	}
}

func TestReferenceIDs_canBeSetAndQueried(t *testing.T) {
	env := newAdminEnv(t)
	f, other := env.newOrgFixture("acme"), env.newOrgFixture("globex")
	ada, team := f.provisionEmployee(), f.params["team"]
	env.mustDo(http.StatusOK, adminRequest{method: "PATCH", path: f.path, body: `{"reference_id":" c1 "}`})
	env.wantProblem(adminRequest{method: "PATCH", path: other.path, body: `{"reference_id":"c1"}`}, http.StatusConflict,
		"reference_id")
	env.wantProblem(adminRequest{
		method: "PATCH", path: f.path, body: `{"reference_id":"c2"}`, session: f.owner, site: "same-origin",
	}, http.StatusForbidden, "reference_id")
	put := adminRequest{
		method: "PUT", path: f.path + "/reference-ids",
		body: fmt.Sprintf(`{"users":[{"id":%q,"reference_id":"7"}],"teams":[{"id":%q,"reference_id":"7"}]}`, ada, team),
	}
	for range 2 {
		if got := env.do(put); got.status != http.StatusNoContent {
			t.Fatalf("%d %s", got.status, got.body)
		}
	}
	put.token = env.createAPIKeyAuthHeader(`"rights":["people:write"]`)
	env.wantProblem(put, http.StatusForbidden, "teams")

	for value, want := range map[string]int{"7": 1, "8": 0, "": 0} {
		query := "?reference_id=" + value
		users := fetchJSON[api.Users](env, adminRequest{method: "GET", path: f.path + "/users" + query})
		teams := fetchJSON[api.Teams](env, adminRequest{method: "GET", path: f.path + "/teams" + query})
		if len(users.Users) != want || len(teams.Teams) != want ||
			want == 1 && (users.Users[0].ID != ada || teams.Teams[0].ReferenceID != value) {
			t.Errorf("%s finds %+v and %+v", value, users, teams)
		}
	}
	if found := fetchJSON[api.Organizations](env, adminRequest{
		method: "GET", path: "/api/v1/organizations?reference_id=c1",
	}).Organizations; len(found) != 1 || found[0].Slug != "acme" {
		t.Errorf("c1 finds %+v", found)
	}

	if found := fetchJSON[api.Organizations](env, adminRequest{
		method: "GET", path: "/api/v1/organizations?reference_id=",
	}).Organizations; len(found) != 0 {
		t.Errorf("an empty reference ID finds %+v", found)
	}

	from := env.listEvents("/api/v1/events?after=latest").Next
	env.mustDo(http.StatusOK, adminRequest{method: "PUT", path: f.path + "/teams/" + team + "/members/" + ada, body: `{}`})
	if joined := env.listEvents("/api/v1/events?after=" + from).Events[0]; joined.ReferenceID != "c1" ||
		joined.User.ReferenceID != "7" || joined.Team.ReferenceID != "7" {
		t.Errorf("%+v, %+v, %+v", joined, joined.User, joined.Team)
	}
	env.do(adminRequest{method: "DELETE", path: f.path})
	if all := env.listEvents("/api/v1/events?after=" + from).Events; len(all) != 1 || all[0].ReferenceID != "c1" {
		t.Errorf("events after deleting the organization: %+v", all)
	}
}

func TestReferenceIDs_concurrentWritesKeepIDsUnique(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	statuses := make([]int, 8)
	var wg sync.WaitGroup
	for i := range statuses {
		body := fmt.Sprintf(`{"users":[{"id":%q,"reference_id":"7"}]}`, f.provisionUser(fmt.Sprint("user", i)))
		request := env.newRequest("PUT", f.path+"/reference-ids", body)
		request.Header = http.Header{"Authorization": {"Bearer " + operatorToken}, "Content-Type": {"application/json"}}
		wg.Go(func() {
			if resp, err := env.server.Client().Do(request); err == nil {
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
