package api_test

import (
	"encoding/json"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"domicile/httpapi/openapi"
	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

var pathParamPattern = regexp.MustCompile(`:(\w+)`)

// expandPath replaces the parameters in a route's path with the IDs of the fixture's resources.
func expandPath(f *regiontest.OrgFixture, pattern string) string {
	return pathParamPattern.ReplaceAllStringFunc(pattern, func(p string) string { return f.Params[p[1:]] })
}

// sampleBodies maps operation IDs to request bodies. Each body would change something if the request were accepted.
// Operations that are not listed get an empty JSON object.
var sampleBodies = map[string]string{
	"pinAlgorithm": `{"algorithm":""}`, "resolveHold": `{"answer":"refuse","version":1}`,
	"rotateSecret": `{"client_secret":"stolen"}`, "editConnectionRequest": `{"issuer":"https://evil.example","client_id":"x"}`,
	"createConnectionRequest": `{"issuer":"https://evil.example","client_id":"x"}`, "claimDomain": `{"name":"more.example"}`,
	"inviteUser": `{"email":"x@evil.example"}`, "createToken": `{"name":"x"}`, "createClient": `{"name":"x"}`,
	"updateOrganization": `{"break_glass":[]}`, "returnConnectionRequest": `{"note":"x"}`, "moveLeftoverMappings": `{"group":"x"}`,
	"createConnection":  `{"issuer":"https://evil.example","client_id":"x","client_secret":"y"}`,
	"updateConnection":  `{"just_in_time":true}`,
	"addSubdomains":     `{"names":["uk.theirs.example"]}`,
	"moveUsersToDomain": `{"to":"mine.example"}`,
	"replaceConnection": `{"issuer":"https://evil.example","client_id":"x","client_secret":"y"}`,
}

func sampleBodyFor(r *openapi.Route) string {
	if body, ok := sampleBodies[r.ID]; ok {
		return body
	}
	return `{}`
}

func isReadRoute(r *openapi.Route) bool { return r.Method == http.MethodGet }

// Every API route must reject unauthorized callers before the request reaches the ledger. The test tries every kind of
// caller except the organization's owners.
func TestAuthz_everyRouteRejectsUnauthorizedCallers(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	mine := env.NewOrgFixture("mine")
	theirs := env.NewOrgFixture("theirs")
	for _, r := range regiontest.APIRoutes() {
		t.Run(r.Method+" "+r.Path, func(t *testing.T) {
			env.T = t
			defer newUnchangedStateCheck(env, theirs)()
			orgScoped := strings.Contains(r.Path, "/organizations/:id")
			if api.Owner.AtLeast(r.MinAuthority) && !orgScoped {
				t.Fatal("the route is open to owners but is not scoped to an organization")
			}
			wantStatus := func(session string, f *regiontest.OrgFixture, want int) {
				t.Helper()
				got := env.Do(regiontest.AdminRequest{
					Method: r.Method, Path: expandPath(f, r.Path), Session: session, Body: sampleBodyFor(r),
				})
				if got.Status != want {
					t.Errorf("status %d, want %d: %s", got.Status, want, got.Body)
				}
			}
			if !api.Owner.AtLeast(r.MinAuthority) {
				for _, session := range []string{theirs.Owner, theirs.BreakGlass, theirs.Member, mine.Owner} {
					wantStatus(session, theirs, http.StatusUnauthorized)
				}
				return
			}
			wantStatus(mine.Owner, theirs, http.StatusNotFound)
			wantStatus(mine.BreakGlass, theirs, http.StatusNotFound)
			wantStatus(mine.Member, theirs, http.StatusNotFound)
			wantStatus(theirs.Member, theirs, http.StatusForbidden)
			wantStatus("dom_us_session_nobody", theirs, http.StatusUnauthorized)
			if !api.BreakGlass.AtLeast(r.MinAuthority) {
				wantStatus(theirs.BreakGlass, theirs, http.StatusForbidden)
			} else if isReadRoute(r) && r.ID != "checkConnectionRequest" {
				wantStatus(theirs.BreakGlass, theirs, http.StatusOK)
			}
			for name, a := range map[string]regiontest.AdminRequest{
				"wrong token with a valid session": {Token: "Bearer wrong", Session: theirs.Owner},
				"no credentials":                   {Token: "-"},
			} {
				a.Method, a.Path, a.Body = r.Method, expandPath(theirs, r.Path), sampleBodyFor(r)
				if got := env.Do(a); got.Status != http.StatusUnauthorized {
					t.Errorf("%s: status %d", name, got.Status)
				}
			}
		})
	}
}

// Every write route that owners may call must reject cross-site requests from a browser.
func TestAuthz_rejectsCrossSiteRequests(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	for _, r := range regiontest.APIRoutes() {
		if isReadRoute(r) || !api.Owner.AtLeast(r.MinAuthority) {
			continue
		}
		t.Run(r.Method+" "+r.Path, func(t *testing.T) {
			env.T = t
			defer newUnchangedStateCheck(env, f)()
			for name, test := range map[string]struct {
				regiontest.AdminRequest
				want int
			}{
				"another site":   {regiontest.AdminRequest{Site: "cross-site"}, http.StatusForbidden},
				"sibling site":   {regiontest.AdminRequest{Site: "same-site"}, http.StatusForbidden},
				"another origin": {regiontest.AdminRequest{Origin: "https://evil.example"}, http.StatusForbidden},
				"null origin":    {regiontest.AdminRequest{Origin: "null"}, http.StatusForbidden},
				"a form": {
					regiontest.AdminRequest{Site: "same-origin", ContentType: "application/x-www-form-urlencoded"},
					http.StatusUnsupportedMediaType,
				},
				"plain text": {
					regiontest.AdminRequest{Origin: "https://us.example.com", ContentType: "text/plain"},
					http.StatusUnsupportedMediaType,
				},
			} {
				test.Method, test.Path, test.Session, test.Body = r.Method, expandPath(f, r.Path), f.Owner, sampleBodyFor(r)
				if got := env.Do(test.AdminRequest); got.Status != test.want {
					t.Errorf("%s: status %d, want %d: %s", name, got.Status, test.want, got.Body)
				}
			}
		})
	}
}

// Every route must respond with 404 if an owner requests another organization's resource under their own organization's
// path.
func TestAuthz_hidesResourcesOfOtherOrganizations(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	mine := env.NewOrgFixture("mine")
	theirs := env.NewOrgFixture("theirs")
	skipped := []string{"putSchema", "getSignIn", "getSyncRow", "replaySyncRow"} // their IDs are only unique within an organization
	for _, r := range regiontest.APIRoutes() {
		if !api.Owner.AtLeast(r.MinAuthority) || strings.Count(r.Path, ":") < 2 || slices.Contains(skipped, r.ID) {
			continue
		}
		t.Run(r.Method+" "+r.Path, func(t *testing.T) {
			env.T = t
			before := snapshotOrg(env, theirs)
			path := strings.Replace(expandPath(theirs, r.Path), string(theirs.ID), string(mine.ID), 1)
			if r.ID == api.Do.ExplainUserAccess.Spec.ID {
				path += "?of=member"
			}
			want := http.StatusNotFound
			if strings.Contains(r.Path, ":leftover") { // Anything that is not a leftover gets this status, whether it exists or not.
				path = strings.Replace(path, "/leftovers/none", "/leftovers/"+theirs.Params["user"], 1)
				want = http.StatusConflict
			}
			if got := env.Do(regiontest.AdminRequest{
				Method: r.Method, Path: path, Session: mine.Owner, Body: sampleBodyFor(r),
			}); got.Status != want {
				t.Errorf("status %d: %s", got.Status, got.Body)
			}
			if after := snapshotOrg(env, theirs); !regiontest.EqualJSON(before, after) {
				t.Errorf("changed %v\nto %v", before, after)
			}
		})
	}
}

// newUnchangedStateCheck records the organization's state. The returned function fails the test if the state has since changed
// or any command has reached the ledger.
func newUnchangedStateCheck(env *regiontest.AdminEnv, f *regiontest.OrgFixture) func() {
	env.T.Helper()
	seq, before := f.ReadView().Seq(), snapshotOrg(env, f)
	return func() {
		env.T.Helper()
		if now := f.ReadView().Seq(); now != seq {
			env.T.Errorf("%d commands reached the ledger", now-seq)
		}
		if after := snapshotOrg(env, f); !regiontest.EqualJSON(before, after) {
			env.T.Errorf("changed %v\nto %v", before, after)
		}
	}
}

// snapshotOrg returns the organization and its resources as the API shows them to the operator.
func snapshotOrg(env *regiontest.AdminEnv, f *regiontest.OrgFixture) map[string]any {
	env.T.Helper()
	all := make(map[string]any)
	for _, list := range []string{
		"", "/scim-tokens", "/scim-clients", "/machine-clients", "/schemas", "/users", "/connections", "/connection-requests",
		"/domains",
		"/links", "/sessions",
	} {
		all[list] = env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: f.Path + list})
	}
	return all
}

// The audit log attributes each change to the caller who made it.
func TestAuthz_auditLogRecordsCaller(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	root := env.MustDo(http.StatusOK,
		regiontest.AdminRequest{
			Method: "GET", Path: f.Path + "/users?source=root",
		})["users"].([]any)[0].(map[string]any)["id"].(string)
	env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: f.Path + "/domains", Body: `{"name":"one.example"}`, Session: f.Owner, Site: "same-origin",
	})
	env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: f.Path + "/domains", Body: `{"name":"two.example"}`, Session: f.BreakGlass,
		Origin: "https://us.example.com",
	})
	env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: f.Path + "/domains", Body: `{"name":"three.example"}`,
	})
	rows := env.MustDo(http.StatusOK,
		regiontest.AdminRequest{Method: "GET", Path: f.Path + "/audit?page_size=3", Session: f.Owner})["audit"].([]any)
	var breakGlassID string // ID of the break-glass session
	for _, session := range env.MustDo(http.StatusOK,
		regiontest.AdminRequest{Method: "GET", Path: f.Path + "/sessions"})["sessions"].([]any) {
		if session := session.(map[string]any); session["kind"] == "break_glass" {
			breakGlassID = session["id"].(string)
		}
	}
	var actors []string
	for _, row := range rows {
		actors = append(actors, row.(map[string]any)["actor"].(string))
	}
	if want := []string{"operator", "break-glass:" + breakGlassID, "user:" + root}; !slices.Equal(actors, want) {
		t.Fatalf("actors %v, want %v", actors, want)
	}
}

// An owner may change some of the organization's fields, and a break-glass session may change none. Every field must be
// listed in this test.
func TestAuthz_restrictsOrganizationFields(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	ownerFields := map[string]string{
		"name": `"Acme 2"`, "sign_in": `{"session_idle":600}`, "break_glass": `["a@it.acme.example"]`,
		"phone":        `{"may_change":true}`,
		"scim_profile": `"strict"`, "scim_paused": `true`, "scim_principal": `"x"`, "scim_token_mode": `"single"`,
		"delete_policy":       `"deactivate"`,
		"withheld_attributes": `["manager"]`,
		"derive_emails":       `false`,
		"agent_idle":          `600`, "agent_lifetime": `900`, "long_grants_without_sync": `true`, "forbidden_applications": `[]`,
	}
	operatorFields := map[string]string{
		"domains": `["evil.example"]`, "root": `{"email":"x@evil.example"}`, "scim": `"off"`, "plan": `""`,
		"suspended": `true`, "reference_id": `"7"`,
	}
	change := func(session, field, value string) regiontest.Reply {
		return env.Do(regiontest.AdminRequest{
			Method: "PATCH", Path: f.Path, Session: session, Body: `{"` + field + `":` + value + `}`,
		})
	}
	var doc struct {
		Components struct {
			Schemas map[string]struct{ Properties map[string]json.RawMessage }
		}
	}
	if err := json.Unmarshal([]byte(env.Do(regiontest.AdminRequest{Method: "GET", Path: "/api/v1/openapi.json"}).Body),
		&doc); err != nil {
		t.Fatal(err)
	}
	for field := range doc.Components.Schemas["OrganizationChange"].Properties {
		if ownerFields[field] == "" && operatorFields[field] == "" {
			t.Errorf("field %s is not covered; add it to ownerFields or operatorFields", field)
		}
	}
	for field, value := range operatorFields {
		for _, session := range []string{f.Owner, f.BreakGlass} {
			if got := change(session, field, value); got.Status != http.StatusForbidden {
				t.Errorf("%s: status %d: %s", field, got.Status, got.Body)
			}
		}
	}
	for field := range ownerFields {
		// A break-glass session must not change any field, including the list of break-glass addresses. Otherwise it
		// could turn one hour of access into permanent access.
		if got := change(f.BreakGlass, field, ownerFields[field]); got.Status != http.StatusForbidden {
			t.Errorf("break-glass, %s: status %d: %s", field, got.Status, got.Body)
		}
	}
	for field, value := range ownerFields {
		if got := change(f.Owner, field, value); got.Status != http.StatusOK {
			t.Errorf("owner, %s: status %d: %s", field, got.Status, got.Body)
		}
	}
	if got := env.Do(regiontest.AdminRequest{
		Method: "GET", Path: f.Path, Session: f.BreakGlass,
	}); got.Status != http.StatusUnauthorized {
		t.Errorf("session of a removed break-glass address: status %d, want 401", got.Status)
	}
	got := env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: f.Path, Session: f.Owner})
	if got["name"] != "Acme 2" ||
		!regiontest.EqualJSON(got["sign_in"], map[string]any{
			"session_lifetime": 43200, "session_idle": 600, "require_sso": false,
		}) {
		t.Fatalf("changed to %v", got)
	}
	env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "PATCH", Path: f.Path, Body: `{"root":{"email":"new@acme.example"}}`})
	if got := env.Do(regiontest.AdminRequest{
		Method: "GET", Path: f.Path, Session: f.Owner,
	}); got.Status != http.StatusUnauthorized {
		t.Fatalf("session of the former root user: status %d, want 401", got.Status)
	}
}
