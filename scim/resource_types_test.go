package scim_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/state"
	"domicile/scim"
	"domicile/scim/schema"
)

const (
	badgeURN = "urn:example:Badge"
	deskURN  = "urn:example:Badge:Desk" // has badgeURN as a prefix
	siteURN  = "urn:example:Site"
)

// defineSchema adds a custom extension schema to an organization.
func (env *testEnv) defineSchema(t testing.TB, org directory.OrganizationID, resource, urn, attributes string) {
	t.Helper()
	s, err := schema.ParseExtension(fmt.Appendf(nil, `{"id":%q,"name":"N","description":"D","attributes":[%s]}`, urn,
		attributes))
	if err != nil {
		t.Fatal(err)
	}
	env.ledger.MustApply(org, &command.PutSchema{
		URN: urn, Resource: resource, Document: string(schema.EncodeCanonicalSchema(s)),
	})
}

const (
	badgeAttributes = `{"name":"number","type":"integer","multiValued":false,"description":"d"},` +
		`{"name":"since","type":"dateTime","multiValued":false,"description":"d","mutability":"immutable"},` +
		`{"name":"pin","type":"string","multiValued":false,"description":"d","mutability":"writeOnly","returned":"never"},` +
		`{"name":"note","type":"string","multiValued":false,"description":"d","returned":"request"}`
	deskAttributes = `{"name":"floors","type":"string","multiValued":true,"description":"d"}`
	siteAttributes = `{"name":"city","type":"string","multiValued":false,"description":"d"}`
)

// Once all attributes of an extension are cleared, the extension disappears from the stored document and from the
// response. The test covers every way to clear an attribute.
func TestCustomSchemas_omitEmptyExtension(t *testing.T) {
	env := newTestEnv(t)
	env.defineSchema(t, env.org, "User", deskURN,
		deskAttributes+
			`,{"name":"seat","type":"complex","multiValued":true,"description":"d","subAttributes":[{"name":"value"},{"name":"type"}]}`)
	full := fmt.Sprintf(`{"schemas":[%q],"userName":"anna",%q:{"floors":["1"],"seat":[{"value":"A","type":"window"}]}}`,
		userURN, deskURN)
	put := func(extension string) string {
		return fmt.Sprintf(`{"schemas":[%q],"userName":"anna",%q:%s}`, userURN, deskURN, extension)
	}
	id := env.create(t, scim.Users, full)
	for _, c := range []struct{ method, body string }{
		{"PUT", put(`""`)},
		{"PUT", put(`[]`)},
		{"PUT", put(`null`)},
		{"PUT", put(`{"floors":[""],"seat":[{"type":"aisle","value":null}]}`)},
		{"PATCH", `{"op":"replace","value":{"` + deskURN + `":{"floors":"","seat":[{"type":"aisle"}]}}}`},
		{"PATCH", `{"op":"add","path":"` + deskURN + `","value":""}`},
		{
			"PATCH", `{"op":"add","path":"` + deskURN + `:floors","value":""},{"op":"remove","path":"` + deskURN +
				`seat","value":{"type":"window"}}`,
		},
		{
			"PATCH", `{"op":"remove","path":"` + deskURN +
				`.seat[type eq \"window\"].value"},{"op":"remove","path":"floors","value":"1"}`,
		},
	} {
		for _, profile := range []directory.SCIMProfile{
			directory.ProfileInterop, directory.ProfileEntra, directory.ProfileStrict,
		} {
			env.actor.Profile = profile
			if _, err := env.replace(scim.Users, id, full, scim.Conditions{}); err != nil {
				t.Fatal(err)
			}
			var r scim.Response
			var err error
			if c.method == "PUT" {
				r, err = env.replace(scim.Users, id, c.body, scim.Conditions{})
			} else {
				r, err = env.tryPatch(scim.Users, id, c.body, scim.Conditions{})
			}
			stored, _ := env.currentOrganization().User(directory.ResourceID(id))
			if err != nil || strings.Contains(string(r.Body), deskURN) || strings.Contains(stored.Attributes.Text(), deskURN) {
				t.Errorf("%s %s: %v\nresponse %s\nstored %s", c.method, c.body, err, r.Body, stored.Attributes)
			}
		}
	}
}

// TestCustomAttributes_behaveLikeStandardOnes checks that an organization's custom attributes work like standard
// ones, and that other organizations cannot use them.
func TestCustomAttributes_behaveLikeStandardOnes(t *testing.T) {
	env := newTestEnvWithRecorder(t)
	env.defineSchema(t, env.org, "User", badgeURN, badgeAttributes)
	env.defineSchema(t, env.org, "User", deskURN, deskAttributes)
	env.defineSchema(t, env.org, "Group", siteURN, siteAttributes)
	body := fmt.Sprintf(`{"schemas":[%q,%q,%q],"userName":"anna",%[2]q:{"number":7,"since":"2020-01-01T00:00:00Z","pin":"secret-pin","note":"hush"},%[3]q:{"floors":["1","2"]}}`,
		userURN, badgeURN, deskURN)
	id := env.create(t, scim.Users, body)
	g := env.create(t, scim.Groups,
		fmt.Sprintf(`{"schemas":[%q,%q],"displayName":"g",%[2]q:{"city":"Bern"}}`, groupURN, siteURN))

	r, err := env.Get(t.Context(), env.actor, scim.Users, id, scim.Query{}, scim.Conditions{})
	if err != nil {
		t.Fatal(err)
	}
	if text := string(r.Body); !strings.Contains(text, `"number":7`) || !strings.Contains(text, `"floors":["1","2"]`) ||
		strings.Contains(text, "hush") || strings.Contains(text, "secret-pin") {
		t.Errorf("the user is %s", text)
	}
	r, err = env.Get(t.Context(), env.actor, scim.Users, id, scim.Query{Attributes: []string{badgeURN + ":note"}},
		scim.Conditions{})
	if err != nil || !strings.Contains(string(r.Body), "hush") || strings.Contains(string(r.Body), "floors") {
		t.Errorf("response with a requested attribute: %s, %v", r.Body, err)
	}
	for filter, want := range map[string]int{
		badgeURN + `:number gt 6`:                               1,
		strings.ToUpper(deskURN) + `:floors eq "2"`:             1,
		deskURN + `:floors eq "3"`:                              0,
		`userName eq "anna" and ` + badgeURN + `:number eq 7`:   1,
		`userName eq "anna" and not (` + badgeURN + `:note pr)`: 0,
	} {
		if page := env.list(t, scim.Users, filterQuery(filter)); page.TotalResults != want {
			t.Errorf("%s finds %d, want %d", filter, page.TotalResults, want)
		}
	}
	if page := env.list(t, scim.Groups, filterQuery(siteURN+`:city sw "be"`)); page.TotalResults != 1 {
		t.Error("the group is not found")
	}
	env.patch(t, scim.Users, id,
		`{"op":"add","path":"`+deskURN+`:floors","value":["3"]},{"op":"replace","value":{"`+badgeURN+
			`":{"number":8,"pin":"secret-pin"}}}`)
	if page := env.list(t, scim.Users,
		filterQuery(deskURN+`:floors eq "3" and `+badgeURN+`:number eq 8`)); page.TotalResults != 1 {
		t.Error("the PATCH had no effect")
	}
	env.patch(t, scim.Groups, g, `{"op":"remove","path":"`+siteURN+`"}`)
	if page := env.list(t, scim.Groups, filterQuery(siteURN+`:city pr`)); page.TotalResults != 0 {
		t.Error("the removal had no effect")
	}

	// A PUT that omits the extension removes its values, except for the immutable ones.
	if _, err := env.replace(scim.Users, id, userJSON("anna"), scim.Conditions{}); err != nil {
		t.Fatal(err)
	}
	if page := env.list(t, scim.Users,
		filterQuery(badgeURN+`:since pr and not (`+badgeURN+`:number pr)`)); page.TotalResults != 1 {
		t.Error("the PUT must keep the immutable value and remove the others")
	}
	_, err = env.replace(scim.Users, id,
		fmt.Sprintf(`{"schemas":[%q],"userName":"anna",%q:{"since":"2021-01-01T00:00:00Z","pin":"secret-pin"}}`,
			userURN, badgeURN), scim.Conditions{})
	requireSCIMError(t, err, 400, "mutability")
	_, err = env.Create(t.Context(), env.actor, scim.Users, []byte(strings.Replace(body, `7`, `"seven"`, 1)), scim.Query{})
	requireSCIMError(t, err, 400, "invalidValue")

	for _, row := range env.readSyncLog(t) {
		if text := fmt.Sprintf("%+v", row); strings.Contains(text, "secret-pin") {
			t.Errorf("the sync log has a secret: %s", text)
		}
		if row.Method == directory.SyncPut && !row.Failed() &&
			!slices.Equal(row.Changes, []string{badgeURN + ":note", badgeURN + ":number", deskURN + ":floors"}) {
			t.Errorf("the PUT changed %q", row.Changes)
		}
	}

	// Another organization cannot use the schema.
	other, token := env.createOrganization(t, directory.ProfileStrict)
	actor, err := env.Authenticate(t.Context(), other, bearerCaller(token))
	if err != nil {
		t.Fatal(err)
	}
	_, err = env.List(t.Context(), actor, scim.Users, scim.Query{Filter: badgeURN + ":number eq 7", HasFilter: true})
	requireSCIMError(t, err, 400, "invalidFilter")
}

// The discovery endpoints show an organization's schemas only to callers that have a SCIM token for that organization.
func TestCustomSchemas_requireTokenForDiscovery(t *testing.T) {
	env := newTestEnv(t)
	env.defineSchema(t, env.org, "User", badgeURN, badgeAttributes)
	for _, c := range []struct {
		actor scim.Actor
		want  bool
	}{{env.actor, true}, {scim.Actor{}, false}} {
		all, err := env.Schemas(t.Context(), env.org, c.actor, scim.Query{})
		if err != nil || strings.Contains(string(all.Body), badgeURN) != c.want ||
			!strings.Contains(string(all.Body), userURN) {
			t.Errorf("Schemas: %v, %.300s", err, all.Body)
		}
		if _, err := env.Schema(t.Context(), env.org, c.actor, strings.ToUpper(badgeURN),
			scim.Query{}); (err == nil) != c.want {
			t.Errorf("Schema: %v", err)
		}
		kind, err := env.ResourceType(t.Context(), env.org, c.actor, "User", scim.Query{})
		if err != nil || strings.Contains(string(kind.Body), badgeURN) != c.want {
			t.Errorf("ResourceType: %v, %s", err, kind.Body)
		}
		kinds, err := env.ResourceTypes(t.Context(), env.org, c.actor, scim.Query{})
		if err != nil || strings.Contains(string(kinds.Body), badgeURN) != c.want || !json.Valid(kinds.Body) {
			t.Errorf("ResourceTypes: %v, %s", err, kinds.Body)
		}
	}
}

// laggingViewer simulates a node that is behind. Its local view is stale, but its confirmed views are current.
type laggingViewer struct {
	*fsmtest.Ledger
	old *state.View
}

func (l *laggingViewer) View(ctx context.Context, f state.Freshness) (*state.View, error) {
	if !f.IsConfirmed() && f.Seq() == 0 {
		return l.old, nil
	}
	return l.Ledger.View(ctx, f)
}

// TestCustomSchemas_workOnLaggingNode checks that a request can use a schema that another node has just added.
func TestCustomSchemas_workOnLaggingNode(t *testing.T) {
	env := newTestEnv(t)
	env.Engine.Viewer = &laggingViewer{env.ledger, env.ledger.FSM.View()}
	env.defineSchema(t, env.org, "User", badgeURN, badgeAttributes)
	actor, err := env.Authenticate(t.Context(), env.org, bearerCaller(env.token))
	if err != nil {
		t.Fatal(err)
	}
	for _, profile := range []directory.SCIMProfile{directory.ProfileInterop, directory.ProfileStrict} {
		env.actor, env.actor.Profile = actor, profile
		id := env.create(t, scim.Users,
			fmt.Sprintf(`{"schemas":[%q,%q],"userName":%q,%[2]q:{"number":1}}`, userURN, badgeURN, profile))
		if page := env.list(t, scim.Users, filterQuery(badgeURN+`:number eq 1`)); page.TotalResults != 1 {
			t.Errorf("%s: the POST dropped the custom attribute", profile)
		}
		env.patch(t, scim.Users, id, `{"op":"replace","path":"`+badgeURN+`:number","value":2}`)
		if page := env.list(t, scim.Users, filterQuery(badgeURN+`:number eq 2`)); page.TotalResults != 1 {
			t.Errorf("%s: the PATCH dropped the custom attribute", profile)
		}
		if _, err := env.Delete(t.Context(), env.actor, scim.Users, id, scim.Conditions{}); err != nil {
			t.Error(err)
		}
	}
}

// TestWrite_reparsesBodyAfterSchemaChange changes the schemas during a write, and checks that the retry parses the
// body with the new schemas.
func TestWrite_reparsesBodyAfterSchemaChange(t *testing.T) {
	env := newTestEnv(t)
	env.defineSchema(t, env.org, "User", badgeURN, badgeAttributes)
	id := env.create(t, scim.Users, userJSON("anna"))
	env.injectConcurrentWrite(func() {
		env.defineSchema(t, env.org, "User", deskURN, deskAttributes)
		env.patch(t, scim.Users, id, `{"op":"add","path":"title","value":"T"}`)
	})
	if _, err := env.replace(scim.Users, id,
		fmt.Sprintf(`{"schemas":[%q],"userName":"anna",%q:{"number":1},%q:{"floors":["1"]}}`, userURN, badgeURN,
			deskURN), scim.Conditions{}); err != nil {
		t.Fatal(err)
	}
	if page := env.list(t, scim.Users,
		filterQuery(badgeURN+`:number eq 1 and `+deskURN+`:floors eq "1"`)); page.TotalResults != 1 {
		t.Error("the new schema's values are lost")
	}
}

// Each organization gets its own resource types, even if many organizations send requests concurrently.
func TestCustomSchemas_stayIsolatedUnderConcurrentLoad(t *testing.T) {
	env := newTestEnv(t)
	var wg sync.WaitGroup
	for i := range 20 {
		org, token := env.createOrganization(t, directory.ProfileInterop)
		wg.Go(func() {
			for j := range 5 {
				urn := fmt.Sprintf("urn:example:S%d:%d", i, j)
				env.defineSchema(t, org, "User", urn, siteAttributes)
				actor, err := env.Authenticate(context.Background(), org, bearerCaller(token))
				if err != nil {
					t.Error(err)
					return
				}
				if _, err := env.Create(context.Background(), actor, scim.Users,
					fmt.Appendf(nil, `{"schemas":[%q],"userName":"%d",%q:{"city":"c"}}`, userURN, j, urn),
					scim.Query{}); err != nil {
					t.Error(err)
				}
				r, err := env.List(context.Background(), actor, scim.Users, scim.Query{Filter: urn + ` pr`, HasFilter: true})
				if err == nil {
					r.Release()
				}
				r, err = env.List(context.Background(), actor, scim.Users,
					scim.Query{Filter: urn + `:city eq "C"`, HasFilter: true})
				if err != nil || !strings.Contains(string(r.Body), `"totalResults":1`) {
					t.Errorf("%s: %v", urn, err)
				}
			}
		})
	}
	wg.Wait()
}
