package httpapi_test

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"

	"domicile/admin/admintest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
)

// Every operation that reads a request body must reject malformed and oversized bodies without changing anything.
func TestAPI_rejectsInvalidBodies(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	for _, r := range apiRoutes() {
		if r.Request == nil {
			continue
		}
		t.Run(r.ID, func(t *testing.T) {
			env.t = t
			defer env.newUnchangedStateCheck(f)()
			for name, test := range map[string]struct {
				adminRequest
				want int
			}{
				"truncated JSON": {adminRequest{body: `{"a":`}, http.StatusBadRequest},
				"empty body":     {adminRequest{contentType: "application/json"}, http.StatusBadRequest},
				"a list":         {adminRequest{body: `[]`}, http.StatusBadRequest},
				"unknown field":  {adminRequest{body: `{"colour":"blue"}`}, http.StatusBadRequest},
				"not UTF-8":      {adminRequest{body: "{\"\xff\":1}"}, http.StatusBadRequest},
				"two values":     {adminRequest{body: `{}{}`}, http.StatusBadRequest},
				"a form": {
					adminRequest{body: "a=b", contentType: "application/x-www-form-urlencoded"},
					http.StatusUnsupportedMediaType,
				},
				"too large": {
					adminRequest{body: `{"a":"` + strings.Repeat("x", 2<<20) + `"}`}, http.StatusRequestEntityTooLarge,
				},
			} {
				test.method, test.path = r.Method, f.expandPath(r.Path)
				if got := env.do(test.adminRequest); got.status != test.want {
					t.Errorf("%s: status %d, want %d: %s", name, got.status, test.want, got.body)
				}
			}
		})
	}
}

// An owner and the operator can move a connection request through every step, from draft to active connection.
func TestConnectionRequests_progressFromDraftToActive(t *testing.T) {
	env := newAdminEnv(t)
	f, issuer := env.newOrgFixture("acme"), admintest.NewIssuer(t)
	const canary = "canary-3f9a"
	withSession := func(session string, a adminRequest) adminRequest {
		a.session, a.site = session, "same-origin"
		return a
	}
	created := env.mustDo(http.StatusCreated, withSession(f.owner, adminRequest{
		method: "POST",
		path:   f.path + "/connection-requests", body: `{` +
			`"issuer":"` + issuer.URL + `/.well-known/openid-configuration","client_id":"second","client_secret":"` +
			canary + `",` +
			`"client_secret_expires_at":"2099-01-31T12:00:00Z","auth_method":"client_secret_post","response_mode":"form_post","prompt":"login",` +
			`"max_age":600,"acr_values":["phr"],"scopes":["groups"],"shared_redirect":true,"just_in_time":true,` +
			`"domains":["corp.example"],"break_glass":["it@corp.example"],"phone":{"may_change":true,"must_confirm":true}}`,
	}))
	path := f.path + "/connection-requests/" + created["id"].(string)
	if created["state"] != "draft" || created["issuer"] != issuer.URL || created["client_secret_state"] != "given" ||
		created["response_mode"] != "form_post" ||
		created["redirect_uri"] != "https://us.example.com/signin-oidc" || created["note"] != "" {
		t.Fatalf("created request = %v", created)
	}
	discovery := created["discovery"].(map[string]any)
	if discovery["token_endpoint"] != issuer.URL+"/token" || len(discovery["warnings"].([]any)) != 4 {
		t.Fatalf("discovered %v", discovery)
	}
	if domains := created["domains"]; !equalJSON(domains, []map[string]any{
		{"name": "corp.example", "state": "pending", "belongs": false},
	}) {
		t.Fatalf("domains %v", domains)
	}
	step := func(session, step, body string, status int) map[string]any {
		t.Helper()
		a := adminRequest{method: "POST", path: path + "/" + step, body: body}
		if session != "" {
			a = withSession(session, a)
		}
		return env.mustDo(status, a)
	}
	step(f.owner, "activate", `{}`, http.StatusConflict)
	submitted := step(f.owner, "submit", `{}`, http.StatusOK)
	step(f.owner, "submit", `{}`, http.StatusConflict) // repeating the step fails
	queue := env.mustDo(http.StatusOK,
		adminRequest{method: "GET", path: "/api/v1/connection-requests?state=submitted"})["connection_requests"].([]any)
	if !slices.ContainsFunc(queue, func(r any) bool { return r.(map[string]any)["id"] == created["id"] }) {
		t.Fatalf("the new request is missing from the submitted requests: %v", queue)
	}
	var fields []string
	for _, change := range submitted["changes"].([]any) {
		fields = append(fields, change.(map[string]any)["field"].(string))
	}
	want := []string{
		"issuer", "client_id", "client_secret", "client_secret_expires_at", "auth_method", "scopes", "response_mode",
		"prompt", "max_age",
		"acr_values", "shared_redirect", "just_in_time", "domains", "enabled", "organization.domains", "break_glass",
		"phone.may_change", "phone.must_confirm",
	}
	if !slices.Equal(fields, want) {
		t.Fatalf("changed fields = %v", fields)
	}
	env.wantProblem(adminRequest{method: "POST", path: path + "/approve", body: `{}`}, http.StatusBadRequest, "version")
	env.wantProblem(adminRequest{method: "POST", path: path + "/approve", body: `{"version":1}`},
		http.StatusPreconditionFailed, "version")
	env.wantProblem(adminRequest{method: "POST", path: path + "/return", body: `{}`}, http.StatusBadRequest, "note")
	step("", "approve", fmt.Sprintf(`{"version":%.0f,"trust_shared_callback":true}`, submitted["version"]), http.StatusOK)
	active := step(f.breakGlass, "activate", `{}`, http.StatusOK)
	if active["state"] != "active" || len(active["changes"].([]any)) != 0 || active["client_secret_state"] != "kept" {
		t.Fatalf("activated request = %v", active)
	}
	conn := env.mustDo(http.StatusOK, withSession(f.owner, adminRequest{
		method: "GET", path: f.path + "/connections/" + active["connection"].(string),
	}))
	if conn["enabled"] != true || conn["rotating"] != false ||
		conn["client_secret_expires_at"] != "2099-01-31T12:00:00Z" || conn["just_in_time"] != true ||
		!equalJSON(conn["domains"], []string{"corp.example"}) {
		t.Fatalf("connection %v", conn)
	}
	org := env.mustDo(http.StatusOK, withSession(f.owner, adminRequest{method: "GET", path: f.path}))
	if !equalJSON(org["break_glass"], []string{"it@corp.example"}) || !equalJSON(org["domains"], []string{"acme.example"}) {
		t.Fatalf("the organization is %v", org)
	}
	for _, text := range []string{
		env.logs.String(), env.do(adminRequest{method: "GET", path: path}).body, fmt.Sprint(conn), fmt.Sprint(active),
		env.do(adminRequest{method: "GET", path: f.path + "/audit"}).body,
	} {
		if strings.Contains(text, canary) {
			t.Fatal("the client secret appears in a response or in the logs")
		}
	}
	step("", "disable", `{}`, http.StatusOK)
	step("", "enable", `{}`, http.StatusOK)
	env.wantProblem(adminRequest{method: "DELETE", path: path}, http.StatusConflict, "state")
}

func TestConnectionRequests_concurrentEditsConflict(t *testing.T) {
	env := newAdminEnv(t)
	f, issuer := env.newOrgFixture("acme"), admintest.NewIssuer(t)
	path := f.path + "/connection-requests/" + f.params["request"]
	version := env.mustDo(http.StatusOK, adminRequest{method: "GET", path: path})["version"].(float64)
	edit := func(client, method string, version float64) adminRequest {
		return adminRequest{
			method: "PUT", path: path,
			body: fmt.Sprintf(`{"issuer":%q,"client_id":%q,"auth_method":%q,"version":%.0f}`, issuer.URL, client,
				method, version),
		}
	}
	env.wantProblem(edit("c", "client_secret_basic", version), http.StatusBadRequest, "client_secret")
	statuses := make([]int, 6)
	var group sync.WaitGroup
	for i := range statuses {
		group.Go(func() {
			statuses[i] = env.do(edit(fmt.Sprint("c", i), "private_key_jwt", version)).status
		})
	}
	group.Wait()
	slices.Sort(statuses)
	if statuses[0] != http.StatusOK || statuses[1] != http.StatusPreconditionFailed {
		t.Fatalf("statuses %v", statuses)
	}
	edited := env.mustDo(http.StatusOK, adminRequest{method: "GET", path: path})
	if edited["state"] != "draft" || edited["client_secret_state"] != "not_needed" {
		t.Fatalf("edited %v", edited)
	}
	if edited = env.mustDo(http.StatusOK, edit("c", "client_secret_basic", 0)); edited["client_secret_state"] != "missing" {
		t.Fatalf("edited %v", edited)
	}
	env.wantProblem(adminRequest{method: "POST", path: path + "/submit", body: `{}`}, http.StatusBadRequest, "client_secret")
	env.mustDo(http.StatusNoContent, adminRequest{method: "DELETE", path: path})
	env.wantProblem(adminRequest{method: "DELETE", path: path}, http.StatusNotFound, "")
	env.wantProblem(adminRequest{method: "GET", path: "/api/v1/connection-requests?state=lost"}, http.StatusBadRequest, "state")
	env.wantProblem(adminRequest{method: "GET", path: "/api/v1/connection-requests?page_token=AAAA"},
		http.StatusBadRequest, "page_token")
}

// An owner cannot use the issuer URL to reach internal hosts or to learn anything about them (attacks 26, 38 and 39).
func TestConnectionRequests_rejectUnsafeIssuers(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	internalIssuer := admintest.NewIssuer(t)
	redirectingIssuer := admintest.NewIssuer(t)
	redirectingIssuer.RedirectAllRequests(internalIssuer.URL + "/.well-known/openid-configuration")
	for _, authority := range []string{
		"http://169.254.169.254/latest", "http://10.0.0.1", "http://[64:ff9b::a9fe:a9fe]", "http://0.0.0.0",
		"file:///etc/passwd",
		"gopher://x.example", "https://user:password@idp.example", "https://idp.example?x=1", "https://idp.example#x",
		"http://[fe80::1%25eth0]",
		"https://login.microsoftonline.com/common/v2.0", "https://login.microsoftonline.com/organizations/v2.0",
		"nonsense", "//idp.example",
		redirectingIssuer.URL,
	} {
		problem := env.wantProblem(adminRequest{method: "POST", path: f.path + "/connection-requests", session: f.owner,
			body: fmt.Sprintf(`{"issuer":%q,"client_id":"x"}`, authority)}, http.StatusBadRequest, "issuer")
		for _, word := range []string{"refused", "169.254", "dial", "connect:"} {
			if strings.Contains(problem["detail"].(string), word) {
				t.Errorf("%s: the error reveals network details: %q", authority, problem["detail"])
			}
		}
	}
	if internalIssuer.RequestCount() != 0 {
		t.Fatal("a redirect was followed")
	}
}

func TestDomains_canBeClaimedAndVerified(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	created := env.mustDo(http.StatusCreated, adminRequest{
		method: "POST", path: f.path + "/domains", body: `{"name":"Corp.Example"}`, session: f.owner,
	})
	record := created["record"].(map[string]any)
	path := f.path + "/domains/corp.example"
	if created["state"] != "pending" || record["name"] != "_domicile-challenge.corp.example" || record["type"] != "TXT" {
		t.Fatalf("created domain = %v", created)
	}
	verify := func() map[string]any {
		t.Helper()
		return env.mustDo(http.StatusOK, adminRequest{
			method: "POST", path: path + "/verify", session: f.breakGlass, contentType: "application/json",
		})
	}
	env.dns.SetTXT(record["name"].(string), "something <else>")
	if got := verify(); !equalJSON(got["look"], map[string]any{
		"outcome": "missing", "resolvers": []any{map[string]any{"records": []string{"something <else>"}}},
	}) || got["checked_at"] == nil {
		t.Fatalf("verified %v", got)
	}
	env.dns.SetTXT(record["name"].(string), record["value"].(string))
	if got := verify(); got["state"] != "verified" || got["belongs"] != true {
		t.Fatalf("verified %v", got)
	}
	list := env.mustDo(http.StatusOK, adminRequest{method: "GET", path: f.path + "/domains"})["domains"].([]any)
	states := make(map[string]any)
	for _, domain := range list {
		states[domain.(map[string]any)["name"].(string)] = domain.(map[string]any)["state"]
	}
	if !equalJSON(states, map[string]any{
		"acme.example": "accepted", "claimed.acme.example": "pending", "corp.example": "verified",
	}) {
		t.Fatalf("listed %v", states)
	}
	env.wantProblem(adminRequest{
		method: "DELETE", path: f.path + "/domains/acme.example", session: f.owner, contentType: "application/json",
	}, http.StatusConflict, "")
	env.wantProblem(adminRequest{method: "POST", path: f.path + "/domains", body: `{"name":"gmail.com"}`},
		http.StatusBadRequest, "name")
	for _, name := range []string{"nothing.example", "..", "a%2Fb", strings.Repeat("x", 300)} {
		env.wantProblem(adminRequest{method: "GET", path: f.path + "/domains/" + name}, http.StatusNotFound, "")
		env.wantProblem(adminRequest{method: "POST", path: f.path + "/domains/" + name + "/verify"}, http.StatusNotFound, "")
	}
	// domain names are case-insensitive
	env.mustDo(http.StatusOK, adminRequest{method: "GET", path: f.path + "/domains/Corp.example"})
	other := env.newOrgFixture("other")
	env.wantProblem(adminRequest{
		method: "POST", path: other.path + "/domains", body: `{"name":"corp.example"}`, session: other.owner,
	}, http.StatusConflict, "name")
	env.mustDo(http.StatusNoContent, adminRequest{method: "DELETE", path: path})
	env.mustDo(http.StatusCreated, adminRequest{
		method: "POST", path: other.path + "/domains", body: `{"name":"corp.example"}`, session: other.owner,
	})
}

func TestAdmin_managesSessionsAndLinks(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	list := func(query string) []any {
		t.Helper()
		return env.mustDo(http.StatusOK, adminRequest{method: "GET", path: f.path + "/sessions" + query})["sessions"].([]any)
	}
	if all := list(""); len(all) != 4 {
		t.Fatalf("sessions %v", all)
	}
	if userSessions := list("?user=" + url.QueryEscape(f.params["user"])); len(userSessions) != 2 ||
		userSessions[0].(map[string]any)["kind"] != "local" || userSessions[1].(map[string]any)["kind"] != "sso" {
		t.Fatalf("sessions of the user = %v", userSessions)
	}
	env.wantProblem(adminRequest{method: "GET", path: f.path + "/sessions?user=nobody"}, http.StatusNotFound, "")
	env.wantProblem(adminRequest{method: "GET", path: f.path + "/sessions?page_token=AAAA"}, http.StatusBadRequest,
		"page_token")
	env.wantProblem(adminRequest{method: "GET", path: f.path + "/links?page_size=0x"}, http.StatusBadRequest, "page_size")

	links := env.mustDo(http.StatusOK, adminRequest{
		method: "GET", path: f.path + "/users/" + f.params["user"] + "/links",
	})["links"].([]any)
	if len(links) != 1 || links[0].(map[string]any)["subject"] != "subject of ann" ||
		links[0].(map[string]any)["user_name"] != "ann@acme.example" {
		t.Fatalf("links %v", links)
	}
	link := f.path + "/users/" + f.params["user"] + "/links/" + f.params["link"]
	env.mustDo(http.StatusNoContent, adminRequest{
		method: "DELETE", path: link, session: f.owner, contentType: "application/json",
	})
	env.wantProblem(adminRequest{method: "DELETE", path: link}, http.StatusNotFound, "")
	env.mustDo(http.StatusNoContent, adminRequest{method: "DELETE", path: f.path + "/users/" + f.params["user"] + "/links"})
	env.wantProblem(adminRequest{method: "DELETE", path: f.path + "/users/nobody/links"}, http.StatusNotFound, "")
	if userSessions := list("?user=" + f.params["user"]); len(userSessions) != 1 {
		t.Fatalf("the session opened through the deleted link still exists: %v", userSessions)
	}
	env.mustDo(http.StatusNoContent, adminRequest{method: "DELETE", path: f.path + "/users/" + f.params["user"] + "/sessions"})
	env.mustDo(http.StatusNoContent, adminRequest{method: "DELETE", path: f.path + "/users/" + f.params["user"] + "/sessions"})
	if got := env.do(adminRequest{
		method: "GET", path: "/api/v1/session", session: f.member,
	}); got.status != http.StatusUnauthorized {
		t.Fatalf("request with a revoked session: status %d, want 401", got.status)
	}
	env.mustDo(http.StatusNoContent, adminRequest{method: "DELETE", path: f.path + "/sessions/" + f.params["session"]})
	env.wantProblem(adminRequest{method: "DELETE", path: f.path + "/sessions/" + f.params["session"]}, http.StatusNotFound, "")
	rootSession, _ := f.openLocalSession("root@acme.example", "")
	env.mustDo(http.StatusNoContent, adminRequest{
		method: "DELETE", path: f.path + "/sessions", session: rootSession, contentType: "application/json",
	})
	if all := list(""); len(all) != 0 {
		t.Fatalf("sessions %v", all)
	}
}

func TestConnections_secretCanBeRotated(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	path := f.path + "/connections/" + f.params["connection"]
	got := env.mustDo(http.StatusOK, adminRequest{
		method: "POST", path: path + "/secret", session: f.owner,
		body: `{"client_secret":"newer","expires_at":"2099-01-31T12:00:00Z"}`,
	})
	if got["rotating"] != true || got["client_secret_expires_at"] != "2099-01-31T12:00:00Z" ||
		strings.Contains(fmt.Sprint(got), "newer") {
		t.Fatalf("rotated %v", got)
	}
	env.wantProblem(adminRequest{method: "POST", path: path + "/secret", body: `{"client_secret":""}`},
		http.StatusBadRequest, "client_secret")
	env.wantProblem(adminRequest{
		method: "POST", path: path + "/secret", body: `{"client_secret":"x","expires_at":"2001-01-31T12:00:00Z"}`,
	}, http.StatusBadRequest, "expires_at")
	env.mustDo(http.StatusNoContent, adminRequest{
		method: "DELETE", path: path + "/previous-secret", session: f.breakGlass, contentType: "application/json",
	})
	env.wantProblem(adminRequest{method: "DELETE", path: path + "/previous-secret"}, http.StatusNotFound, "")
	put := env.mustDo(http.StatusOK, adminRequest{
		method: "PUT", path: path,
		body: fmt.Sprintf(`{"issuer":%q,"client_id":"acme","auth_method":"private_key_jwt"}`, got["issuer"]),
	})
	if !strings.HasPrefix(put["jwks_uri"].(string), "https://us.example.com/") || put["response_mode"] != "query" {
		t.Fatalf("put %v", put)
	}
	env.wantProblem(adminRequest{method: "POST", path: path + "/secret", body: `{"client_secret":"x"}`},
		http.StatusConflict, "")
}

// A connection lists the URLs to register with the identity provider. Each of them must match one of our routes.
func TestConnections_advertisedURLsMatchRoutes(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	path := f.path + "/connections/" + f.params["connection"]
	issuer := env.mustDo(http.StatusOK, adminRequest{method: "GET", path: path})["issuer"]
	for _, shared := range []bool{false, true} {
		conn := env.mustDo(http.StatusOK, adminRequest{method: "PUT", path: path, body: fmt.Sprintf(
			`{"issuer":%q,"client_id":"acme","auth_method":"private_key_jwt","shared_redirect":%t,"trust_shared_callback":true}`, issuer, shared)})
		for field, method := range map[string]string{
			"redirect_uri": "GET", "post_logout_redirect_uri": "GET", "initiate_login_uri": "GET",
			"backchannel_logout_uri":  "POST",
			"frontchannel_logout_uri": "GET", "revocation_uri": "POST", "jwks_uri": "GET",
		} {
			urlPath, ok := strings.CutPrefix(conn[field].(string), "https://us.example.com")
			if !ok {
				t.Fatalf("%s is %v", field, conn[field])
			}
			if got := env.do(adminRequest{
				method: method, path: urlPath, token: "-", host: "us.example.com",
			}); strings.Contains(strings.ToLower(got.body), "this page does not exist") ||
				got.status == http.StatusMethodNotAllowed {
				t.Errorf("%s %s: %d %s", field, urlPath, got.status, got.body)
			}
		}
	}
}

// If the identity provider requires an uploaded certificate, the response contains the certificate's URL instead of a
// JWKS URL.
func TestConnections_includeCertificateURL(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	f.propose(&command.PutConnection{
		ID: "entra", Issuer: entraIssuer(tenantA), ClientID: "acme", Enabled: true,
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthPrivateKey},
	})
	conn := env.mustDo(http.StatusOK, adminRequest{method: "GET", path: f.path + "/connections/entra"})
	if conn["certificate_uri"] != "https://us.example.com"+pathCertificate || conn["jwks_uri"] != nil {
		t.Errorf("%v", conn)
	}
}

// A user created by just-in-time provisioning is listed like any other user.
func TestListUsers_includesJustInTimeUsers(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	f.propose(&command.CreateUser{
		ID: directory.ResourceID(seal.NewID()), Source: directory.SourceJIT,
		UserFields: newUserFields("jo@acme.example", true, "jo@acme.example"),
	})
	users := env.mustDo(http.StatusOK, adminRequest{method: "GET", path: f.path + "/users?source=jit"})["users"].([]any)
	if len(users) != 1 || users[0].(map[string]any)["source"] != "jit" {
		t.Fatalf("users %v", users)
	}
}
