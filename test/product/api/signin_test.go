package api_test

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
	"domicile/test/product/regiontest"
)

// An owner and the operator can move a connection request through every step, from draft to active connection.
func TestConnectionRequests_progressFromDraftToActive(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f, issuer := env.NewOrgFixture("acme"), admintest.NewIssuer(t)
	const canary = "canary-3f9a"
	withSession := func(session string, a regiontest.AdminRequest) regiontest.AdminRequest {
		a.Session, a.Site = session, "same-origin"
		return a
	}
	created := env.MustDo(http.StatusCreated, withSession(f.Owner, regiontest.AdminRequest{
		Method: "POST",
		Path:   f.Path + "/connection-requests", Body: `{` +
			`"issuer":"` + issuer.URL + `/.well-known/openid-configuration","client_id":"second","client_secret":"` +
			canary + `",` +
			`"client_secret_expires_at":"2099-01-31T12:00:00Z","auth_method":"client_secret_post","response_mode":"form_post","prompt":"login",` +
			`"max_age":600,"acr_values":["phr"],"scopes":["groups"],"shared_redirect":true,"just_in_time":true,` +
			`"domains":["corp.example"],"break_glass":["it@corp.example"],"phone":{"may_change":true,"must_confirm":true}}`,
	}))
	path := f.Path + "/connection-requests/" + created["id"].(string)
	if created["state"] != "draft" || created["issuer"] != issuer.URL || created["client_secret_state"] != "given" ||
		created["response_mode"] != "form_post" ||
		created["redirect_uri"] != "https://us.example.com/signin-oidc" || created["note"] != "" {
		t.Fatalf("created request = %v", created)
	}
	discovery := created["discovery"].(map[string]any)
	if discovery["token_endpoint"] != issuer.URL+"/token" || len(discovery["warnings"].([]any)) != 4 {
		t.Fatalf("discovered %v", discovery)
	}
	if domains := created["domains"]; !regiontest.EqualJSON(domains, []map[string]any{
		{"name": "corp.example", "state": "pending", "belongs": false},
	}) {
		t.Fatalf("domains %v", domains)
	}
	step := func(session, step, body string, status int) map[string]any {
		t.Helper()
		a := regiontest.AdminRequest{Method: "POST", Path: path + "/" + step, Body: body}
		if session != "" {
			a = withSession(session, a)
		}
		return env.MustDo(status, a)
	}
	step(f.Owner, "activate", `{}`, http.StatusConflict)
	submitted := step(f.Owner, "submit", `{}`, http.StatusOK)
	step(f.Owner, "submit", `{}`, http.StatusConflict) // repeating the step fails
	queue := env.MustDo(http.StatusOK,
		regiontest.AdminRequest{Method: "GET", Path: "/api/v1/connection-requests?state=submitted"})["connection_requests"].([]any)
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
	env.WantProblem(regiontest.AdminRequest{Method: "POST", Path: path + "/approve", Body: `{}`}, http.StatusBadRequest, "version")
	env.WantProblem(regiontest.AdminRequest{Method: "POST", Path: path + "/approve", Body: `{"version":1}`},
		http.StatusPreconditionFailed, "version")
	env.WantProblem(regiontest.AdminRequest{Method: "POST", Path: path + "/return", Body: `{}`}, http.StatusBadRequest, "note")
	step("", "approve", fmt.Sprintf(`{"version":%.0f,"trust_shared_callback":true}`, submitted["version"]), http.StatusOK)
	active := step(f.BreakGlass, "activate", `{}`, http.StatusOK)
	if active["state"] != "active" || len(active["changes"].([]any)) != 0 || active["client_secret_state"] != "kept" {
		t.Fatalf("activated request = %v", active)
	}
	conn := env.MustDo(http.StatusOK, withSession(f.Owner, regiontest.AdminRequest{
		Method: "GET", Path: f.Path + "/connections/" + active["connection"].(string),
	}))
	if conn["enabled"] != true || conn["rotating"] != false ||
		conn["client_secret_expires_at"] != "2099-01-31T12:00:00Z" || conn["just_in_time"] != true ||
		!regiontest.EqualJSON(conn["domains"], []string{"corp.example"}) {
		t.Fatalf("connection %v", conn)
	}
	org := env.MustDo(http.StatusOK, withSession(f.Owner, regiontest.AdminRequest{Method: "GET", Path: f.Path}))
	if !regiontest.EqualJSON(org["break_glass"], []string{"it@corp.example"}) ||
		!regiontest.EqualJSON(org["domains"], []string{"acme.example"}) {
		t.Fatalf("the organization is %v", org)
	}
	for _, text := range []string{
		env.Logs.String(), env.Do(regiontest.AdminRequest{Method: "GET", Path: path}).Body, fmt.Sprint(conn), fmt.Sprint(active),
		env.Do(regiontest.AdminRequest{Method: "GET", Path: f.Path + "/audit"}).Body,
	} {
		if strings.Contains(text, canary) {
			t.Fatal("the client secret appears in a response or in the logs")
		}
	}
	step("", "disable", `{}`, http.StatusOK)
	step("", "enable", `{}`, http.StatusOK)
	env.WantProblem(regiontest.AdminRequest{Method: "DELETE", Path: path}, http.StatusConflict, "state")
}

func TestConnectionRequests_concurrentEditsConflict(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f, issuer := env.NewOrgFixture("acme"), admintest.NewIssuer(t)
	path := f.Path + "/connection-requests/" + f.Params["request"]
	version := env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: path})["version"].(float64)
	edit := func(client, method string, version float64) regiontest.AdminRequest {
		return regiontest.AdminRequest{
			Method: "PUT", Path: path,
			Body: fmt.Sprintf(`{"issuer":%q,"client_id":%q,"auth_method":%q,"version":%.0f}`, issuer.URL, client,
				method, version),
		}
	}
	env.WantProblem(edit("c", "client_secret_basic", version), http.StatusBadRequest, "client_secret")
	statuses := make([]int, 6)
	var group sync.WaitGroup
	for i := range statuses {
		group.Go(func() {
			statuses[i] = env.Do(edit(fmt.Sprint("c", i), "private_key_jwt", version)).Status
		})
	}
	group.Wait()
	slices.Sort(statuses)
	if statuses[0] != http.StatusOK || statuses[1] != http.StatusPreconditionFailed {
		t.Fatalf("statuses %v", statuses)
	}
	edited := env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: path})
	if edited["state"] != "draft" || edited["client_secret_state"] != "not_needed" {
		t.Fatalf("edited %v", edited)
	}
	if edited = env.MustDo(http.StatusOK, edit("c", "client_secret_basic", 0)); edited["client_secret_state"] != "missing" {
		t.Fatalf("edited %v", edited)
	}
	env.WantProblem(regiontest.AdminRequest{
		Method: "POST", Path: path + "/submit", Body: `{}`,
	}, http.StatusBadRequest, "client_secret")
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: path})
	env.WantProblem(regiontest.AdminRequest{Method: "DELETE", Path: path}, http.StatusNotFound, "")
	env.WantProblem(regiontest.AdminRequest{
		Method: "GET", Path: "/api/v1/connection-requests?state=lost",
	}, http.StatusBadRequest, "state")
	env.WantProblem(regiontest.AdminRequest{Method: "GET", Path: "/api/v1/connection-requests?page_token=AAAA"},
		http.StatusBadRequest, "page_token")
}

// An owner cannot use the issuer URL to reach internal hosts or to learn anything about them (attacks 26, 38 and 39).
func TestConnectionRequests_rejectUnsafeIssuers(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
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
		problem := env.WantProblem(regiontest.AdminRequest{Method: "POST", Path: f.Path + "/connection-requests", Session: f.Owner,
			Body: fmt.Sprintf(`{"issuer":%q,"client_id":"x"}`, authority)}, http.StatusBadRequest, "issuer")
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
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	created := env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: f.Path + "/domains", Body: `{"name":"Corp.Example"}`, Session: f.Owner,
	})
	record := created["record"].(map[string]any)
	path := f.Path + "/domains/corp.example"
	if created["state"] != "pending" || record["name"] != "_domicile-challenge.corp.example" || record["type"] != "TXT" {
		t.Fatalf("created domain = %v", created)
	}
	verify := func() map[string]any {
		t.Helper()
		return env.MustDo(http.StatusOK, regiontest.AdminRequest{
			Method: "POST", Path: path + "/verify", Session: f.BreakGlass, ContentType: "application/json",
		})
	}
	env.DNS.SetTXT(record["name"].(string), "something <else>")
	if got := verify(); !regiontest.EqualJSON(got["look"], map[string]any{
		"outcome": "missing", "resolvers": []any{map[string]any{"records": []string{"something <else>"}}},
	}) || got["checked_at"] == nil {
		t.Fatalf("verified %v", got)
	}
	env.DNS.SetTXT(record["name"].(string), record["value"].(string))
	if got := verify(); got["state"] != "verified" || got["belongs"] != true {
		t.Fatalf("verified %v", got)
	}
	list := env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: f.Path + "/domains"})["domains"].([]any)
	states := make(map[string]any)
	for _, domain := range list {
		states[domain.(map[string]any)["name"].(string)] = domain.(map[string]any)["state"]
	}
	if !regiontest.EqualJSON(states, map[string]any{
		"acme.example": "accepted", "claimed.acme.example": "pending", "corp.example": "verified",
	}) {
		t.Fatalf("listed %v", states)
	}
	env.WantProblem(regiontest.AdminRequest{
		Method: "DELETE", Path: f.Path + "/domains/acme.example", Session: f.Owner, ContentType: "application/json",
	}, http.StatusConflict, "")
	env.WantProblem(regiontest.AdminRequest{Method: "POST", Path: f.Path + "/domains", Body: `{"name":"gmail.com"}`},
		http.StatusBadRequest, "name")
	for _, name := range []string{"nothing.example", "..", "a%2Fb", strings.Repeat("x", 300)} {
		env.WantProblem(regiontest.AdminRequest{Method: "GET", Path: f.Path + "/domains/" + name}, http.StatusNotFound, "")
		env.WantProblem(regiontest.AdminRequest{
			Method: "POST", Path: f.Path + "/domains/" + name + "/verify",
		}, http.StatusNotFound, "")
	}
	// domain names are case-insensitive
	env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: f.Path + "/domains/Corp.example"})
	other := env.NewOrgFixture("other")
	env.WantProblem(regiontest.AdminRequest{
		Method: "POST", Path: other.Path + "/domains", Body: `{"name":"corp.example"}`, Session: other.Owner,
	}, http.StatusConflict, "name")
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: path})
	env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: other.Path + "/domains", Body: `{"name":"corp.example"}`, Session: other.Owner,
	})
}

func TestAdmin_managesSessionsAndLinks(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	list := func(query string) []any {
		t.Helper()
		return env.MustDo(http.StatusOK, regiontest.AdminRequest{
			Method: "GET", Path: f.Path + "/sessions" + query,
		})["sessions"].([]any)
	}
	if all := list(""); len(all) != 4 {
		t.Fatalf("sessions %v", all)
	}
	if userSessions := list("?user=" + url.QueryEscape(f.Params["user"])); len(userSessions) != 2 ||
		userSessions[0].(map[string]any)["kind"] != "local" || userSessions[1].(map[string]any)["kind"] != "sso" {
		t.Fatalf("sessions of the user = %v", userSessions)
	}
	env.WantProblem(regiontest.AdminRequest{Method: "GET", Path: f.Path + "/sessions?user=nobody"}, http.StatusNotFound, "")
	env.WantProblem(regiontest.AdminRequest{Method: "GET", Path: f.Path + "/sessions?page_token=AAAA"}, http.StatusBadRequest,
		"page_token")
	env.WantProblem(regiontest.AdminRequest{
		Method: "GET", Path: f.Path + "/links?page_size=0x",
	}, http.StatusBadRequest, "page_size")

	links := env.MustDo(http.StatusOK, regiontest.AdminRequest{
		Method: "GET", Path: f.Path + "/users/" + f.Params["user"] + "/links",
	})["links"].([]any)
	if len(links) != 1 || links[0].(map[string]any)["subject"] != "subject of ann" ||
		links[0].(map[string]any)["user_name"] != "ann@acme.example" {
		t.Fatalf("links %v", links)
	}
	link := f.Path + "/users/" + f.Params["user"] + "/links/" + f.Params["link"]
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{
		Method: "DELETE", Path: link, Session: f.Owner, ContentType: "application/json",
	})
	env.WantProblem(regiontest.AdminRequest{Method: "DELETE", Path: link}, http.StatusNotFound, "")
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{
		Method: "DELETE", Path: f.Path + "/users/" + f.Params["user"] + "/links",
	})
	env.WantProblem(regiontest.AdminRequest{Method: "DELETE", Path: f.Path + "/users/nobody/links"}, http.StatusNotFound, "")
	if userSessions := list("?user=" + f.Params["user"]); len(userSessions) != 1 {
		t.Fatalf("the session opened through the deleted link still exists: %v", userSessions)
	}
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{
		Method: "DELETE", Path: f.Path + "/users/" + f.Params["user"] + "/sessions",
	})
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{
		Method: "DELETE", Path: f.Path + "/users/" + f.Params["user"] + "/sessions",
	})
	if got := env.Do(regiontest.AdminRequest{
		Method: "GET", Path: "/api/v1/session", Session: f.Member,
	}); got.Status != http.StatusUnauthorized {
		t.Fatalf("request with a revoked session: status %d, want 401", got.Status)
	}
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: f.Path + "/sessions/" + f.Params["session"]})
	env.WantProblem(regiontest.AdminRequest{
		Method: "DELETE", Path: f.Path + "/sessions/" + f.Params["session"],
	}, http.StatusNotFound, "")
	rootSession, _ := f.OpenLocalSession("root@acme.example", "")
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{
		Method: "DELETE", Path: f.Path + "/sessions", Session: rootSession, ContentType: "application/json",
	})
	if all := list(""); len(all) != 0 {
		t.Fatalf("sessions %v", all)
	}
}

func TestConnections_secretCanBeRotated(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	path := f.Path + "/connections/" + f.Params["connection"]
	got := env.MustDo(http.StatusOK, regiontest.AdminRequest{
		Method: "POST", Path: path + "/secret", Session: f.Owner,
		Body: `{"client_secret":"newer","expires_at":"2099-01-31T12:00:00Z"}`,
	})
	if got["rotating"] != true || got["client_secret_expires_at"] != "2099-01-31T12:00:00Z" ||
		strings.Contains(fmt.Sprint(got), "newer") {
		t.Fatalf("rotated %v", got)
	}
	env.WantProblem(regiontest.AdminRequest{Method: "POST", Path: path + "/secret", Body: `{"client_secret":""}`},
		http.StatusBadRequest, "client_secret")
	env.WantProblem(regiontest.AdminRequest{
		Method: "POST", Path: path + "/secret", Body: `{"client_secret":"x","expires_at":"2001-01-31T12:00:00Z"}`,
	}, http.StatusBadRequest, "expires_at")
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{
		Method: "DELETE", Path: path + "/previous-secret", Session: f.BreakGlass, ContentType: "application/json",
	})
	env.WantProblem(regiontest.AdminRequest{Method: "DELETE", Path: path + "/previous-secret"}, http.StatusNotFound, "")
	put := env.MustDo(http.StatusOK, regiontest.AdminRequest{
		Method: "PUT", Path: path,
		Body: fmt.Sprintf(`{"issuer":%q,"client_id":"acme","auth_method":"private_key_jwt"}`, got["issuer"]),
	})
	if !strings.HasPrefix(put["jwks_uri"].(string), "https://us.example.com/") || put["response_mode"] != "query" {
		t.Fatalf("put %v", put)
	}
	env.WantProblem(regiontest.AdminRequest{Method: "POST", Path: path + "/secret", Body: `{"client_secret":"x"}`},
		http.StatusConflict, "")
}

// A connection lists the URLs to register with the identity provider. Each of them must match one of our routes.
func TestConnections_advertisedURLsMatchRoutes(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	path := f.Path + "/connections/" + f.Params["connection"]
	issuer := env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: path})["issuer"]
	for _, shared := range []bool{false, true} {
		conn := env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "PUT", Path: path, Body: fmt.Sprintf(
			`{"issuer":%q,"client_id":"acme","auth_method":"private_key_jwt","shared_redirect":%t,"trust_shared_callback":true}`,
			issuer, shared)})
		for field, method := range map[string]string{
			"redirect_uri": "GET", "post_logout_redirect_uri": "GET", "initiate_login_uri": "GET",
			"backchannel_logout_uri":  "POST",
			"frontchannel_logout_uri": "GET", "revocation_uri": "POST", "jwks_uri": "GET",
		} {
			urlPath, ok := strings.CutPrefix(conn[field].(string), "https://us.example.com")
			if !ok {
				t.Fatalf("%s is %v", field, conn[field])
			}
			if got := env.Do(regiontest.AdminRequest{
				Method: method, Path: urlPath, Token: "-", Host: "us.example.com",
			}); strings.Contains(strings.ToLower(got.Body), "this page does not exist") ||
				got.Status == http.StatusMethodNotAllowed {
				t.Errorf("%s %s: %d %s", field, urlPath, got.Status, got.Body)
			}
		}
	}
}

// If the identity provider requires an uploaded certificate, the response contains the certificate's URL instead of a
// JWKS URL.
func TestConnections_includeCertificateURL(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	f.Propose(&command.PutConnection{
		ID: "entra", Issuer: regiontest.EntraIssuer(regiontest.TenantA), ClientID: "acme", Enabled: true,
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthPrivateKey},
	})
	conn := env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: f.Path + "/connections/entra"})
	if conn["certificate_uri"] != "https://us.example.com"+regiontest.PathCertificate || conn["jwks_uri"] != nil {
		t.Errorf("%v", conn)
	}
}

// A user created by just-in-time provisioning is listed like any other user.
func TestListUsers_includesJustInTimeUsers(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	f.Propose(&command.CreateUser{
		ID: directory.ResourceID(seal.NewID()), Source: directory.SourceJIT,
		UserFields: regiontest.NewUserFields("jo@acme.example", true, "jo@acme.example"),
	})
	users := env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: f.Path + "/users?source=jit"})["users"].([]any)
	if len(users) != 1 || users[0].(map[string]any)["source"] != "jit" {
		t.Fatalf("users %v", users)
	}
}
