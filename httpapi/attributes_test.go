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

// employee provisions somebody with attributes, and returns the id.
func (e *estate) employee() string {
	const enterprise = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"
	return e.scim("POST", "/Users", `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User","`+enterprise+`"],"userName":"ada@acme.example",
		"emails":[{"value":"ada@acme.example"}],"name":{"givenName":"Ada"},"title":"<Analyst>","`+enterprise+`":{"department":"Sums"}}`)["id"].(string)
}

// keyWith makes a key of the region from its JSON members, and returns it as a header.
func (o *office) keyWith(members string) string {
	return "Bearer " + o.must(http.StatusCreated, ask{method: "POST", path: "/api/v1/keys", body: `{"name":"Mirror",` + members + `}`})["key"].(string)
}

func answerOf[T any](o *office, a ask) (answer T) {
	o.t.Helper()
	if got := o.do(a); got.status != http.StatusOK || json.Unmarshal([]byte(got.body), &answer) != nil {
		o.t.Fatalf("%s: %d %s", a.path, got.status, got.body)
	}
	return answer
}

// lastAbout returns the last event that has somebody's record.
func (e *estate) lastAbout(user, key string) (last api.Event) {
	for _, event := range answerOf[api.Events](e.office, ask{method: "GET", path: e.path + "/events?after=oldest", token: key}).Events {
		if strings.HasPrefix(event.Type, "user.") && event.User.ID == user {
			last = event
		}
	}
	return last
}

func TestAttributes_goToThoseWhoListThem(t *testing.T) {
	o := newOffice(t)
	e := o.estate("acme")
	ada := e.employee()
	listing, plain := o.keyWith(`"rights":["events:write","people:read","keys:write"],"attributes":["title","department"]`), o.keyWith(`"rights":["events:read","people:read"]`)
	gets := func(key, want string) {
		t.Helper()
		for what, got := range map[string]map[string]json.RawMessage{
			"event": e.lastAbout(ada, key).User.Attributes,
			"user":  answerOf[api.User](o, ask{method: "GET", path: e.path + "/users/" + ada, token: key}).Attributes,
			"list":  answerOf[api.Users](o, ask{method: "GET", path: e.path + "/users?named=ada@acme.example", token: key}).Users[0].Attributes,
		} {
			if text, _ := json.Marshal(got); string(text) != want {
				t.Errorf("the %s has %s, want %s", what, text, want)
			}
		}
	}
	gets(listing, `{"department":"Sums","title":"\u003cAnalyst\u003e"}`)
	gets(plain, "null")
	gets("", "null")
	if page := e.open("/attributes").body; strings.Count(page, "<bdi>Mirror</bdi>") != 2 {
		t.Errorf("owners do not see who gets the two attributes:\n%s", page)
	}

	before := e.lastAbout(ada, listing).ID
	e.send("/attributes", url.Values{"do": {"withhold"}, "name": {"cost_center"}})
	if e.lastAbout(ada, listing).ID != before {
		t.Error("an attribute that nobody has or gets was withheld, and everybody is told again")
	}
	e.send("/attributes", url.Values{"do": {"withhold"}, "name": {"given_name"}})
	if e.lastAbout(ada, listing).ID == before {
		t.Error("no event takes the name from a copy whose key was revoked")
	}
	before = e.lastAbout(ada, listing).ID
	e.send("/attributes", url.Values{"do": {"withhold"}, "name": {"title"}})
	if gets(listing, `{"department":"Sums"}`); e.lastAbout(ada, listing).Type != "user.updated" || e.lastAbout(ada, listing).ID == before {
		t.Error("no event takes the title from those who keep a copy")
	}
	for who, a := range map[string]ask{"3": {session: e.owner}, "1": {}, "0": {token: plain}} {
		a.method, a.path = "GET", e.path+"/users/"+ada+"/attributes"
		if got := answerOf[api.UserAttributes](o, a).Attributes; fmt.Sprint(len(got)) != who {
			t.Errorf("%d are shown, want %s", len(got), who)
		}
	}
	if page := e.open("/people/" + ada).body; !strings.Contains(page, `<bdi>&lt;Analyst&gt;</bdi> <span class="chip warn">Withheld`) {
		t.Errorf("the person's page:\n%s", page)
	}
	e.send("/attributes", url.Values{"do": {"release"}, "name": {"title"}})
	gets(listing, `{"department":"Sums","title":"\u003cAnalyst\u003e"}`)

	// A key hands on only what it gets itself, also by moving a webhook.
	hook := o.must(http.StatusCreated, ask{method: "POST", path: "/api/v1/webhooks", body: `{"name":"x","url":"https://127.0.0.1:1/","paused":true,"attributes":["manager"]}`})
	for _, a := range []ask{
		{method: "POST", path: "/api/v1/keys", body: `{"name":"x","rights":["people:read"],"attributes":["manager"]}`},
		{method: "POST", path: "/api/v1/webhooks", body: `{"name":"x","url":"https://127.0.0.1:1/","paused":true,"attributes":["custom"]}`},
		{method: "PATCH", path: "/api/v1/webhooks/" + hook["id"].(string), body: `{"url":"https://127.0.0.1:2/"}`},
	} {
		a.token = listing
		o.refused(a, http.StatusForbidden, "attributes")
	}
	o.refused(ask{method: "POST", path: "/api/v1/keys", body: `{"name":"x","rights":["people:read"],"attributes":["shoe_size"]}`}, http.StatusBadRequest, "attributes")
	for _, slip := range []string{"shoe_size", "urn:acme:hr:levl"} {
		o.refused(ask{method: "PATCH", path: e.path, body: `{"withheld_attributes":["` + slip + `"]}`}, http.StatusBadRequest, "withheld_attributes")
	}
}

// Whoever matches rows by address needs to know whether the organization speaks for it.
func TestEvents_emailVerified(t *testing.T) {
	o := newOffice(t)
	e := o.estate("acme")
	ada := e.employee()
	for _, domains := range []string{`[]`, `["acme.example"]`} {
		before := e.lastAbout(ada, "").ID
		o.must(http.StatusOK, ask{method: "PATCH", path: e.path, body: `{"domains":` + domains + `}`})
		if last := e.lastAbout(ada, ""); last.ID == before || *last.User.Verified != (domains != `[]`) {
			t.Errorf("with the domains %s: %+v, %+v", domains, last, last.User)
		}
	}
	if first := o.events(e.path + "/events?after=oldest").Events[0]; first.Slug != "acme" || len(first.Domains) != 1 {
		t.Errorf("the organization: %+v", first)
	}
}

func TestReferenceIDs(t *testing.T) {
	o := newOffice(t)
	e, other := o.estate("acme"), o.estate("globex")
	ada, team := e.employee(), e.names["team"]
	o.must(http.StatusOK, ask{method: "PATCH", path: e.path, body: `{"reference_id":" c1 "}`})
	o.refused(ask{method: "PATCH", path: other.path, body: `{"reference_id":"c1"}`}, http.StatusConflict, "reference_id")
	o.refused(ask{method: "PATCH", path: e.path, body: `{"reference_id":"c2"}`, session: e.owner, site: "same-origin"}, http.StatusForbidden, "reference_id")
	put := ask{method: "PUT", path: e.path + "/reference-ids", body: fmt.Sprintf(`{"users":[{"id":%q,"reference_id":"7"}],"teams":[{"id":%q,"reference_id":"7"}]}`, ada, team)}
	for range 2 {
		if got := o.do(put); got.status != http.StatusNoContent {
			t.Fatalf("%d %s", got.status, got.body)
		}
	}
	put.token = o.keyWith(`"rights":["people:write"]`)
	o.refused(put, http.StatusForbidden, "teams")

	for value, want := range map[string]int{"7": 1, "8": 0, "": 0} {
		query := "?reference_id=" + value
		users, teams := answerOf[api.Users](o, ask{method: "GET", path: e.path + "/users" + query}), answerOf[api.Teams](o, ask{method: "GET", path: e.path + "/teams" + query})
		if len(users.Users) != want || len(teams.Teams) != want || want == 1 && (users.Users[0].ID != ada || teams.Teams[0].ReferenceID != value) {
			t.Errorf("%s finds %+v and %+v", value, users, teams)
		}
	}
	if found := answerOf[api.Organizations](o, ask{method: "GET", path: "/api/v1/organizations?reference_id=c1"}).Organizations; len(found) != 1 || found[0].Slug != "acme" {
		t.Errorf("c1 finds %+v", found)
	}

	if found := answerOf[api.Organizations](o, ask{method: "GET", path: "/api/v1/organizations?reference_id="}).Organizations; len(found) != 0 {
		t.Errorf("an empty id finds %+v", found)
	}

	from := o.events("/api/v1/events?after=latest").Next
	o.must(http.StatusOK, ask{method: "PUT", path: e.path + "/teams/" + team + "/members/" + ada, body: `{}`})
	if joined := o.events("/api/v1/events?after=" + from).Events[0]; joined.ReferenceID != "c1" || joined.User.ReferenceID != "7" || joined.Team.ReferenceID != "7" {
		t.Errorf("%+v, %+v, %+v", joined, joined.User, joined.Team)
	}
	o.do(ask{method: "DELETE", path: e.path})
	if all := o.events("/api/v1/events?after=" + from).Events; len(all) != 1 || all[0].ReferenceID != "c1" {
		t.Errorf("the organization's end: %+v", all)
	}
}

func TestReferenceIDs_concurrent(t *testing.T) {
	o := newOffice(t)
	e := o.estate("acme")
	statuses := make([]int, 8)
	var asking sync.WaitGroup
	for i := range statuses {
		body := fmt.Sprintf(`{"users":[{"id":%q,"reference_id":"7"}]}`, e.provisioned(fmt.Sprint("user", i)))
		request := o.request("PUT", e.path+"/reference-ids", body)
		request.Header = http.Header{"Authorization": {"Bearer " + operatorToken}, "Content-Type": {"application/json"}}
		asking.Go(func() {
			if answer, err := o.server.Client().Do(request); err == nil {
				statuses[i] = answer.StatusCode
				answer.Body.Close()
			}
		})
	}
	asking.Wait()
	if all := fmt.Sprint(statuses); strings.Count(all, "204") != 1 || strings.Count(all, "409") != 7 {
		t.Errorf("eight want one id: %s", all)
	}
}
