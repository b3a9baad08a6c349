package simulate

import (
	"encoding/json"
	"maps"
	"testing"
)

// newPersonWithAllAttributes returns a person with all attributes set, including special characters that must be preserved.
func newPersonWithAllAttributes() *Person {
	return &Person{
		Key: 1, Given: "Žofie", Family: `O'Brien "Zoe"`, UserName: "zofie+o'brien1@x.example", ExternalID: "ext-1",
		Title:      "R&D",
		Department: "Finance", Phone: "+1", Mobile: "+2", EmployeeNumber: "E1", Locale: "cs-CZ", Active: true,
		managerID: "boss",
	}
}

// Every mapping must survive a JSON round trip, and a complete user resource must list its schemas.
func TestMapping_survivesJSONRoundTrip(t *testing.T) {
	for _, d := range Dialects() {
		for _, p := range []*Person{
			newPersonWithAllAttributes(), {Given: "A", Family: "B", UserName: "a@x.example", ExternalID: "e"},
		} {
			want := personValues(d.users.mapping, p)
			raw, err := json.Marshal(d.users.buildUserBody(want))
			if err != nil {
				t.Fatal(err)
			}
			var r resource
			if err := json.Unmarshal(raw, &r); err != nil {
				t.Fatal(err)
			}
			if got := resourceValues(d.users.mapping, r); !maps.Equal(got, want) {
				t.Errorf("%s: wrote %v, read %v from %s", d.Name, want, got, raw)
			}
			if list, _ := r["schemas"].([]any); len(list) == 0 {
				t.Errorf("%s: no schemas in %s", d.Name, raw)
			}
		}
	}
}

func formatRequest(t *testing.T, r request) string {
	t.Helper()
	raw, err := json.Marshal(r.body)
	if err != nil {
		t.Fatal(err)
	}
	return r.method + " " + r.requestURI(false) + " " + string(raw)
}

const patchPrefix = `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":`

func TestUpdateUser_matchesDialectFormat(t *testing.T) {
	before := Person{Given: "A", Family: "B", UserName: "a@x", ExternalID: "e", Active: true, Department: "D1"}
	after := before
	after.Active = false
	after.Title = "T"
	after.UserName = "b@x"
	after.Department = "D2"
	after.managerID = "boss"
	deactivated := before
	deactivated.Active = false
	for _, c := range []struct {
		dialect string
		after   Person
		want    []string
	}{
		{"entra", after, []string{`PATCH /Users/7 ` + patchPrefix + `[{"op":"Replace","path":"userName","value":"b@x"},` +
			`{"op":"Replace","path":"active","value":"False"},` +
			`{"op":"Replace","path":"emails[type eq \"work\"].value","value":"b@x"},{"op":"Add","path":"title","value":"T"},` +
			`{"op":"Replace","path":"urn:ietf:params:scim:schemas:extension:enterprise:2.0:User:department","value":"D2"},` +
			`{"op":"Add","path":"urn:ietf:params:scim:schemas:extension:enterprise:2.0:User:manager","value":"boss"}]}`}},
		{
			"entra-compliant", after,
			[]string{`PATCH /Users/7 ` + patchPrefix + `[{"op":"replace","path":"active","value":false},` +
				`{"op":"replace","path":"emails[type eq \"work\"].value","value":"b@x"},{"op":"add","path":"title","value":"T"},` +
				`{"op":"add","path":"urn:ietf:params:scim:schemas:extension:enterprise:2.0:User:manager","value":"boss"},` +
				`{"op":"replace","value":{"urn:ietf:params:scim:schemas:extension:enterprise:2.0:User:department":"D2","userName":"b@x"}}]}`},
		},
		{"okta", deactivated, []string{`PATCH /Users/7 ` + patchPrefix + `[{"op":"replace","value":{"active":false}}]}`}},
		{
			"jumpcloud", deactivated,
			[]string{`PATCH /Users/7 ` + patchPrefix + `[{"op":"replace","path":"active","value":false}]}`},
		},
		{
			"keycloak", deactivated,
			[]string{`PATCH /Users/7 ` + patchPrefix + `[{"op":"replace","path":"active","value":"false"}]}`},
		},
		{
			"pocket-id", deactivated,
			[]string{`PUT /Users/7 {"active":false,"displayName":"A B","emails":[{"primary":true,"type":"work","value":"a@x"}],` +
				`"externalId":"e","id":"7","name":{"familyName":"B","givenName":"A"},` +
				`"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"a@x"}`},
		},
		{"onelogin", deactivated, []string{`PUT /Users/7? {"active":"false","displayName":"A B",` +
			`"emails":[{"primary":true,"type":"work","value":"a@x"}],"externalId":"e","id":null,` +
			`"name":{"familyName":"B","givenName":"A"},"phoneNumbers":[{"type":"work","value":""},{"type":"mobile","value":""}],` +
			`"schemas":["urn:scim:schemas:core:2.0","urn:scim:schemas:extension:enterprise:2.0"],"title":"",` +
			`"urn:ietf:params:scim:schemas:extension:enterprise:2.0:User":{"department":"D1","employeeNumber":"","manager":{"value":""}},` +
			`"userName":"a@x"}`}},
	} {
		d, _ := FindDialect(c.dialect)
		m := d.users.mapping
		var got []string
		for _, r := range d.users.update(userChange{
			behavior: &d.users, id: "7", after: personValues(m, &c.after), before: personValues(m, &before),
		}) {
			got = append(got, formatRequest(t, r))
		}
		assertRequests(t, c.dialect, got, c.want)
	}
}

func TestUpdateGroup_matchesDialectFormat(t *testing.T) {
	a := memberRef{"a", "Ann"}
	b := memberRef{"b", "Bob"}
	x := memberRef{"x", "Xan"}
	change := groupChange{
		groupState: groupState{"Eng", "g-1", []memberRef{a, b}}, id: "9", renamed: true, added: []memberRef{b},
		removed: []memberRef{x}, batchSize: 100,
	}
	for _, c := range []struct {
		dialect string
		want    []string
	}{
		{"entra", []string{
			`PATCH /Groups/9 ` + patchPrefix + `[{"op":"Replace","path":"displayName","value":"Eng"}]}`,
			`PATCH /Groups/9 ` + patchPrefix + `[{"op":"Add","path":"members","value":[{"$ref":null,"value":"b"}]}]}`,
			`PATCH /Groups/9 ` + patchPrefix + `[{"op":"Remove","path":"members","value":[{"$ref":null,"value":"x"}]}]}`,
		}},
		{"entra-compliant", []string{
			`PATCH /Groups/9 ` + patchPrefix + `[{"op":"replace","value":{"displayName":"Eng"}}]}`,
			`PATCH /Groups/9 ` + patchPrefix + `[{"op":"add","path":"members","value":[{"$ref":null,"value":"b"}]}]}`,
			`PATCH /Groups/9 ` + patchPrefix + `[{"op":"remove","path":"members[value eq \"x\"]"}]}`,
		}},
		{"okta", []string{
			`PATCH /Groups/9 ` + patchPrefix +
				`[{"op":"replace","value":{"displayName":"Eng","id":"9"}},{"op":"remove","path":"members[value eq \"x\"]"}]}`,
			`PATCH /Groups/9 ` + patchPrefix + `[{"op":"add","path":"members","value":[{"value":"b","display":"Bob"}]}]}`,
		}},
		{"okta-wizard", []string{`PUT /Groups/9 {"displayName":"Eng","externalId":"g-1","id":"9",` +
			`"members":[{"value":"a","display":"Ann"},{"value":"b","display":"Bob"}],"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"]}`}},
		{"jumpcloud", []string{
			`PATCH /Groups/9 ` + patchPrefix + `[{"op":"replace","path":"displayName","value":"Eng"}]}`,
			`PATCH /Groups/9 ` + patchPrefix + `[{"op":"add","path":"members","value":[{"value":"a"},{"value":"b"}]}]}`,
			`PATCH /Groups/9 ` + patchPrefix + `[{"op":"remove","path":"members","value":[{"value":"x"}]}]}`,
		}},
		{"authentik", []string{
			`PATCH /Groups/9 ` + patchPrefix +
				`[{"op":"replace","value":{"displayName":"Eng","externalId":"g-1","id":"9","schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"]}}]}`,
			`PATCH /Groups/9 ` + patchPrefix +
				`[{"op":"add","path":"members","value":[{"value":"b"}]},{"op":"remove","path":"members","value":[{"value":"x"}]}]}`,
		}},
		{"keycloak", []string{
			`PATCH /Groups/9 ` + patchPrefix + `[{"op":"replace","path":"displayName","value":"Eng"}]}`,
			`PATCH /Groups/9 ` + patchPrefix +
				`[{"op":"replace","path":"members","value":[{"value":"a","$ref":"Users/a"},{"value":"b","$ref":"Users/b"}]}]}`,
		}},
	} {
		d, _ := FindDialect(c.dialect)
		var got []string
		for _, r := range d.groups.update(change) {
			got = append(got, formatRequest(t, r))
		}
		assertRequests(t, c.dialect, got, c.want)
	}
	d, _ := FindDialect("keycloak")
	empty := groupChange{groupState: groupState{name: "Eng"}, id: "9", removed: []memberRef{x}}
	assertRequests(t, "keycloak, emptied", []string{formatRequest(t, d.groups.update(empty)[0])},
		[]string{`PATCH /Groups/9 ` + patchPrefix + `[{"op":"remove","path":"members","value":null}]}`})
}

// Membership changes are split into the expected number of requests.
func TestUpdateGroup_splitsIntoBatches(t *testing.T) {
	var many []memberRef
	for i := range 7 {
		many = append(many, memberRef{id: string(rune('a' + i))})
	}
	for name, want := range map[string]int{"entra": 8, "entra-compliant": 8, "okta": 8, "onelogin": 8, "authentik": 7} {
		d, _ := FindDialect(name)
		requests := d.groups.update(groupChange{id: "9", added: many, removed: many, batchSize: 2})
		if len(requests) != want {
			t.Errorf("%s: %d requests to add 7 and remove 7 members in batches of 2, want %d", name, len(requests), want)
		}
	}
}

func TestRequestURI_escapesQuery(t *testing.T) {
	r := newGet(usersPath, eqFilter("userName", `o'b+"x\ 1`))
	r.suffix = "&"
	if got, want := r.requestURI(true), `/Users?filter=userName+eq+%22o%27b%2B%5C%22x%5C%5C+1%22&`; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	if got, want := r.requestURI(false), `/Users?filter=userName%20eq%20%22o%27b%2B%5C%22x%5C%5C%201%22&`; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

func assertRequests(t *testing.T, name string, got, want []string) {
	t.Helper()
	if len(got) != len(want) {
		t.Errorf("%s: %d requests %q, want %d", name, len(got), got, len(want))
		return
	}
	for i := range got {
		if got[i] != want[i] {
			t.Errorf("%s:\n got %s\nwant %s", name, got[i], want[i])
		}
	}
}

func TestDialects_areComplete(t *testing.T) {
	seen := make(map[string]bool)
	for _, d := range Dialects() {
		if d.Name == "" || d.Title == "" || d.Quirks == "" || d.Concurrency < 1 || seen[d.Name] {
			t.Errorf("%q is incomplete or a duplicate", d.Name)
		}
		seen[d.Name] = true
		if m := d.httpBehavior; m.maxAttempts < 2 || m.timeout == 0 || m.retryDelay == 0 || m.accept == "" ||
			m.contentType == "" {
			t.Errorf("%s: HTTP behavior %+v is incomplete", d.Name, m)
		}
		lookups := []lookupStrategy{d.users.find}
		if d.SupportsGroups() {
			lookups = append(lookups, d.groups.find)
		}
		for _, l := range lookups {
			if l.attr == "" || l.operator == "" && l.pageSize == 0 {
				t.Errorf("%s: lookup %+v is incomplete", d.Name, l)
			}
		}
	}
}
