package httpapi_test

import (
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"domicile/admin/admintest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

func TestOrganizations_canBeCreatedUpdatedAndDeleted(t *testing.T) {
	env := newAdminEnv(t)
	created := env.do(adminRequest{
		method: "POST", path: organizationsPath,
		body: `{"slug":"acme","name":"Acme","domains":["Acme.example"],` +
			`"root":{"email":"Root@acme.example"}}`,
	})
	if created.status != http.StatusCreated {
		t.Fatalf("%d: %s", created.status, created.body)
	}
	path := created.header.Get("Location")
	got := env.mustDo(http.StatusOK, adminRequest{method: "GET", path: path})
	want := map[string]any{
		"id": got["id"], "slug": "acme", "name": "Acme", "domains": []string{"acme.example"},
		"root": map[string]string{"email": "root@acme.example"}, "scim_profile": "interop",
		"scim": "off", "scim_paused": false, "scim_principal": "SCIM provisioning", "scim_token_mode": "many",
		"delete_policy": "delete", "plan": "", "suspended": false, "login_url": "https://us.example.com/login/acme",
		"sign_in":     map[string]any{"session_lifetime": 43200, "session_idle": 0, "require_sso": false},
		"break_glass": []string{}, "phone": map[string]any{"may_change": false, "must_confirm": false},
		"created_at": got["created_at"], "updated_at": got["created_at"],
	}
	if path != organizationsPath+"/"+got["id"].(string) || !equalJSON(got, want) {
		t.Fatalf("at %s: %v", path, got)
	}
	if _, err := time.Parse(time.RFC3339, got["created_at"].(string)); err != nil {
		t.Fatal(err)
	}

	changed := env.mustDo(http.StatusOK, adminRequest{method: "PATCH", path: path, body: `{"scim_profile":"entra"}`})
	if changed["scim_profile"] != "entra" || changed["name"] != "Acme" ||
		!equalJSON(changed["domains"], []string{"acme.example"}) {
		t.Fatalf("changed to %v", changed)
	}
	changed = env.mustDo(http.StatusOK, adminRequest{
		method: "PATCH", path: path, body: `{"name":"Acme 2","domains":[],"root":{"email":""}}`,
	})
	if changed["name"] != "Acme 2" || !equalJSON(changed["domains"], []string{}) || changed["root"] != nil ||
		changed["scim_profile"] != "entra" {
		t.Fatalf("changed to %v", changed)
	}
	env.mustDo(http.StatusOK, adminRequest{method: "PATCH", path: path, body: `{}`})

	env.mustDo(http.StatusNoContent, adminRequest{method: "DELETE", path: path})
	env.wantProblem(adminRequest{method: "DELETE", path: path}, http.StatusNotFound, "")
	env.wantProblem(adminRequest{method: "GET", path: path}, http.StatusNotFound, "")
	env.wantProblem(adminRequest{method: "PATCH", path: path, body: `{"name":"x"}`}, http.StatusNotFound, "")
}

func TestListOrganizations_paginates(t *testing.T) {
	env := newAdminEnv(t)
	if got := env.do(adminRequest{method: "GET", path: organizationsPath}); got.body != `{"organizations":[]}` {
		t.Fatalf("an empty list is %s", got.body)
	}
	for i := range 5 {
		env.createOrganization(fmt.Sprintf("org-%d", i))
	}
	seen, token := make(map[string]bool), ""
	for range 3 {
		page := env.mustDo(http.StatusOK, adminRequest{
			method: "GET", path: organizationsPath + "?page_size=2&page_token=" + token,
		})
		for _, org := range page["organizations"].([]any) {
			seen[org.(map[string]any)["slug"].(string)] = true
		}
		token, _ = page["next_page_token"].(string)
	}
	if len(seen) != 5 || token != "" {
		t.Fatalf("listed %v, final page token %q", seen, token)
	}
	bySlug := env.mustDo(http.StatusOK, adminRequest{method: "GET", path: organizationsPath + "?slug=org-3"})
	if found := bySlug["organizations"].([]any); len(found) != 1 {
		t.Fatalf("found %v", found)
	}
	env.wantProblem(adminRequest{method: "GET", path: organizationsPath + "?page_size=201"}, http.StatusBadRequest, "page_size")
	env.wantProblem(adminRequest{method: "GET", path: organizationsPath + "?page_size=many"}, http.StatusBadRequest,
		"page_size")
	for _, token := range []string{"%25", "zz", "AAAA", "e30", "AA=="} {
		env.wantProblem(adminRequest{method: "GET", path: organizationsPath + "?page_token=" + token},
			http.StatusBadRequest, "page_token")
	}
}

func TestOrganizations_concurrentCreatesConflict(t *testing.T) {
	env := newAdminEnv(t)
	body := `{"slug":"acme","name":"Acme"}`
	statuses := make([]int, 12)
	var group sync.WaitGroup
	for i := range statuses {
		group.Go(func() { statuses[i] = env.do(adminRequest{method: "POST", path: organizationsPath, body: body}).status })
	}
	group.Wait()
	count := make(map[int]int)
	for _, status := range statuses {
		count[status]++
	}
	if count[http.StatusCreated] != 1 || count[http.StatusConflict] != len(statuses)-1 {
		t.Fatalf("statuses %v", count)
	}
	env.wantProblem(adminRequest{method: "POST", path: organizationsPath, body: body}, http.StatusConflict, "slug")
}

func TestSCIMTokens_canBeCreatedAndRevoked(t *testing.T) {
	env := newAdminEnv(t)
	path := env.createOrganization("acme") + "/scim-tokens"
	created := env.do(adminRequest{
		method: "POST", path: path, body: `{"name":"Okta","expires_at":"2099-01-31T12:00:00+02:00"}`,
	})
	token := env.mustDo(http.StatusCreated, adminRequest{
		method: "POST", path: path, body: `{"name":"Entra","expires_at":null}`,
	})
	if created.status != http.StatusCreated || !strings.HasPrefix(created.header.Get("Location"), path+"/") {
		t.Fatalf("%d at %q: %s", created.status, created.header.Get("Location"), created.body)
	}
	text := token["token"].(string)
	if !strings.HasPrefix(text, "dom_us_") ||
		!strings.HasPrefix(token["scim_base"].(string), "https://us.example.com/scim/v2") ||
		token["expires_at"] != nil || !strings.HasSuffix(text, token["hint"].(string)) {
		t.Fatalf("created token = %v", token)
	}
	view, err := env.ledger.View(t.Context(), state.Local())
	if err != nil {
		t.Fatal(err)
	}
	if stored, ok := view.TokenByHash(seal.HashToken(text)); !ok || string(stored.ID) != token["id"] {
		t.Fatal("the token is not stored in the ledger")
	}
	list := env.do(adminRequest{method: "GET", path: path})
	if !strings.Contains(list.body, `"2099-01-31T10:00:00Z"`) || !strings.Contains(list.body, "Entra") {
		t.Fatalf("listed %s", list.body)
	}
	if strings.Contains(list.body, text) || strings.Contains(list.body, `"token"`) ||
		strings.Contains(env.logs.String(), text) {
		t.Fatal("the token appears in the list or in the logs")
	}
	tokenPath := path + "/" + token["id"].(string)
	env.mustDo(http.StatusNoContent, adminRequest{method: "DELETE", path: tokenPath})
	env.wantProblem(adminRequest{method: "DELETE", path: tokenPath}, http.StatusNotFound, "")
	env.wantProblem(adminRequest{method: "POST", path: path, body: `{"name":"x","expires_at":"2001-01-01T00:00:00Z"}`},
		http.StatusBadRequest, "expires_at")
	env.wantProblem(adminRequest{method: "POST", path: path, body: `{"name":"x","expires_at":"tomorrow"}`},
		http.StatusBadRequest, "expires_at")
}

func TestConnections_canBeCreatedUpdatedAndDeleted(t *testing.T) {
	env, issuer := newAdminEnv(t), admintest.NewIssuer(t)
	path := env.createOrganization("acme") + "/connections"
	body := func(more string) string { return `{"issuer":"` + issuer.URL + `/","client_id":"domicile"` + more + `}` }
	created := env.mustDo(http.StatusCreated, adminRequest{
		method: "POST", path: path, body: body(`,"client_secret":"hush-hush","scopes":["groups"]`),
	})
	connPath := path + "/" + created["id"].(string)
	discovery := created["discovery"].(map[string]any)
	if created["issuer"] != issuer.URL || discovery["token_endpoint"] != issuer.URL+"/token" || created["enabled"] != true ||
		created["redirect_uri"] != "https://us.example.com/signin-oidc/"+created["id"].(string) ||
		created["auth_method"] != "client_secret_basic" {
		t.Fatalf("created connection = %v", created)
	}
	put := env.mustDo(http.StatusOK, adminRequest{
		method: "PUT", path: connPath, body: body(`,"auth_method":"client_secret_post","enabled":false`),
	})
	if put["enabled"] != false || put["auth_method"] != "client_secret_post" || !equalJSON(put["scopes"], []string{}) {
		t.Fatalf("put %v", put)
	}
	got := env.do(adminRequest{method: "GET", path: connPath})
	list := env.do(adminRequest{method: "GET", path: path})
	for _, text := range []string{got.body, list.body, env.logs.String()} {
		if strings.Contains(text, "hush") || strings.Contains(text, "client_secret\"") || strings.Contains(text, "sealed") {
			t.Fatalf("the client secret is exposed in plain or encrypted form: %s", text)
		}
	}
	if !strings.Contains(list.body, created["id"].(string)) {
		t.Fatalf("listed %s", list.body)
	}
	env.wantProblem(adminRequest{method: "PUT", path: connPath, body: strings.Replace(body(""), "domicile", "other", 1)},
		http.StatusBadRequest, "client_secret")
	env.wantProblem(adminRequest{method: "PUT", path: connPath, body: body(`,"client_secret":"[redacted]"`)},
		http.StatusBadRequest, "client_secret")
	env.wantProblem(adminRequest{method: "POST", path: path, body: body(`,"client_secret":"x"`)}, http.StatusConflict,
		"client_id")
	env.wantProblem(adminRequest{
		method: "POST", path: path, body: `{"issuer":"https://10.0.0.1","client_id":"x","client_secret":"x"}`,
	}, http.StatusBadRequest, "issuer")
	env.wantProblem(adminRequest{method: "PUT", path: path + "/unknown", body: body("")}, http.StatusNotFound, "")
	env.mustDo(http.StatusNoContent, adminRequest{method: "DELETE", path: connPath})
	env.wantProblem(adminRequest{method: "DELETE", path: connPath}, http.StatusNotFound, "")
	env.wantProblem(adminRequest{method: "GET", path: connPath}, http.StatusNotFound, "")
}

// operatorRequests returns requests for the routes that require the operator token. Each request has a valid body if
// the route needs one.
func operatorRequests(organization string) []adminRequest {
	return []adminRequest{
		{method: "POST", path: organizationsPath, body: `{"slug":"other","name":"x"}`},
		{method: "GET", path: organizationsPath},
		{method: "GET", path: organization},
		{method: "PATCH", path: organization, body: `{"name":"x"}`},
		{method: "DELETE", path: organization},
		{method: "POST", path: organization + "/scim-tokens", body: `{"name":"x"}`},
		{method: "GET", path: organization + "/scim-tokens"},
		{method: "DELETE", path: organization + "/scim-tokens/x"},
		{method: "POST", path: organization + "/connections", body: `{"issuer":"https://x.example","client_id":"x"}`},
		{method: "GET", path: organization + "/connections"},
		{method: "GET", path: organization + "/connections/x"},
		{method: "PUT", path: organization + "/connections/x", body: `{"issuer":"https://x.example","client_id":"x"}`},
		{method: "DELETE", path: organization + "/connections/x"},
		{method: "PUT", path: "/api/v1/settings", body: `{"plans":[],"request_rate":5}`},
		{method: "POST", path: organization + "/scim-clients", body: `{"name":"x"}`},
		{method: "DELETE", path: organization + "/scim-clients/x"},
		{method: "DELETE", path: organization + "/schemas/urn:example:x"},
		{method: "POST", path: organization + "/users", body: `{"email":"a@b.example"}`},
		{method: "DELETE", path: organization + "/users/x"},
		{method: "POST", path: organization + "/users/convert", body: `{"ids":["x"],"to":"scim"}`},
		{method: "POST", path: organization + "/users/rename", body: `{"dry_run":true}`},
		{method: "DELETE", path: organization + "/deleted-users/x"},
		{method: "POST", path: organization + "/scim/dry-run", body: `{"method":"GET","path":"/Users"}`},
	}
}

// Every route that accepts the operator token must reject unauthenticated requests. The routes come from the OpenAPI
// document, so new ones are covered automatically.
func TestAdmin_everyRouteRequiresAuthentication(t *testing.T) {
	env := newAdminEnv(t)
	document := env.mustDo(http.StatusOK, adminRequest{method: "GET", path: "/api/v1/openapi.json", token: "-"})
	checked := 0
	for path, item := range document["paths"].(map[string]any) {
		for method, op := range item.(map[string]any) {
			usesOperatorToken := func(scheme any) bool { return scheme.(map[string]any)["operatorToken"] != nil }
			if !slices.ContainsFunc(op.(map[string]any)["security"].([]any), usesOperatorToken) {
				continue
			}
			path := regexp.MustCompile(`\{[a-z]+\}`).ReplaceAllString(path, "urn:example:x")
			env.wantProblem(adminRequest{method: strings.ToUpper(method), path: path, token: "-"}, http.StatusUnauthorized, "")
			checked++
		}
	}
	if checked < 40 {
		t.Fatalf("only %d routes accept the operator token", checked)
	}
}

func TestAdmin_rejectsInvalidOperatorTokens(t *testing.T) {
	env := newAdminEnv(t)
	for _, a := range operatorRequests(env.createOrganization("acme")) {
		for name, token := range map[string]string{
			"none": "-", "wrong": "Bearer dom_us_wrong", "basic": "Basic " + operatorToken, "bare": operatorToken,
			"empty": "Bearer ", "two": "Bearer " + operatorToken + " x", "longer": "Bearer " + operatorToken + "x",
		} {
			t.Run(a.method+" "+a.path+" "+name, func(t *testing.T) {
				a.token = token
				env.wantProblem(a, http.StatusUnauthorized, "")
				if got := env.do(a).header.Get("WWW-Authenticate"); !strings.HasPrefix(got, "Bearer realm=") {
					t.Fatalf("challenge %q", got)
				}
			})
		}
	}
	env.mustDo(http.StatusOK, adminRequest{method: "GET", path: organizationsPath, token: "bearer " + operatorToken})
}

func TestAdmin_validatesRequestBodies(t *testing.T) {
	env := newAdminEnv(t)
	for _, a := range operatorRequests(env.createOrganization("acme")) {
		if a.body == "" {
			continue
		}
		first := strings.SplitN(a.body, `"`, 3)[1] // name of the first JSON field
		for name, test := range map[string]struct {
			body, contentType string
			status            int
			field             string
		}{
			"no body":           {"", "application/json", http.StatusBadRequest, ""},
			"not JSON":          {"slug=acme", "", http.StatusBadRequest, ""},
			"truncated":         {a.body[:len(a.body)-1], "", http.StatusBadRequest, ""},
			"two values":        {a.body + a.body, "", http.StatusBadRequest, ""},
			"array":             {"[]", "", http.StatusBadRequest, ""},
			"null":              {"null", "", http.StatusBadRequest, ""},
			"unknown key":       {`{"color":"red"}`, "", http.StatusBadRequest, "color"},
			"key in upper case": {`{"` + strings.ToUpper(first) + `":"x"}`, "", http.StatusBadRequest, strings.ToUpper(first)},
			"wrong type":        {`{"` + first + `":5}`, "", http.StatusBadRequest, first},
			"nested":            {`{"` + first + `":{"a":[[[]]]}}`, "", http.StatusBadRequest, first},
			"duplicate key":     {`{"` + first + `":"x","` + first + `":"y"}`, "", http.StatusBadRequest, first},
			"oversized": {
				`{"` + first + `":"` + strings.Repeat("x", 2<<20) + `"}`, "", http.StatusRequestEntityTooLarge, "",
			},
			"form":            {a.body, "application/x-www-form-urlencoded", http.StatusUnsupportedMediaType, ""},
			"text":            {a.body, "text/plain", http.StatusUnsupportedMediaType, ""},
			"no content type": {a.body, " ", http.StatusUnsupportedMediaType, ""},
		} {
			t.Run(a.method+" "+a.path+" "+name, func(*testing.T) {
				env.wantProblem(adminRequest{
					method: a.method, path: a.path, body: test.body, contentType: test.contentType,
				}, test.status, test.field)
			})
		}
	}
	env.wantProblem(adminRequest{method: "POST", path: organizationsPath, body: `{"name":"x"}`}, http.StatusBadRequest, "slug")
	env.wantProblem(adminRequest{method: "POST", path: organizationsPath, body: `{"slug":"x","name":"x","root":{}}`},
		http.StatusBadRequest, "root.email")
	env.wantProblem(adminRequest{
		method: "POST", path: organizationsPath, body: `{"slug":"x","name":"x","domains":["a.b",5]}`,
	}, http.StatusBadRequest, "domains[1]")
	env.wantProblem(adminRequest{
		method: "POST", path: organizationsPath, body: `{"slug":"x","name":"x","scim_profile":"lax"}`,
	}, http.StatusBadRequest, "scim_profile")
	env.wantProblem(adminRequest{method: "POST", path: organizationsPath, body: `{"slug":"up!","name":"x"}`},
		http.StatusBadRequest, "slug")
	for body, want := range map[string]string{
		"{\"slug\":\"x\",\"name\":\"\xff\"}":     "the request body must be valid UTF-8",
		`{"slug":"x","name":"\ud800"}`:           "name contains a corrupted character (U+FFFD); enter the value again",
		`{"slug":"x","name":"a\u0007b"}`:         "name must not contain control characters",
		"{\"slug\":\"x\",\"name\":\"a\u2028b\"}": "name must not contain control characters",
	} {
		field := "name"
		if strings.HasPrefix(want, "the request body") {
			field = ""
		}
		problem := env.wantProblem(adminRequest{method: "POST", path: organizationsPath, body: body},
			http.StatusBadRequest, field)
		if problem["detail"] != want {
			t.Errorf("%q was rejected with %q, want %q", body, problem["detail"], want)
		}
	}
}

// If an operation takes no body, a request with a body is rejected. Ignoring the body could have effects that the
// caller did not intend.
func TestAdmin_rejectsUnexpectedBody(t *testing.T) {
	env := newAdminEnv(t)
	requests := []adminRequest{
		{method: "POST", path: "/api/v1/leader/transfer"},
		{method: "DELETE", path: "/api/v1/members/us-1"},
	}
	for _, a := range operatorRequests(env.createOrganization("acme")) {
		if a.method == "DELETE" {
			requests = append(requests, a)
		}
	}
	if len(requests) != 9 {
		t.Fatalf("got %d routes without a body, want 9", len(requests))
	}
	for _, a := range requests {
		for name, body := range map[string]string{
			"members": `{"to":"us-2"}`, "array": "[]", "null": "null", "no JSON": "us-2", "two": "{}{}", "control": "{}\x00",
		} {
			t.Run(a.method+" "+a.path+" "+name, func(t *testing.T) {
				a.body = body
				if problem := env.wantProblem(a, http.StatusBadRequest,
					""); problem["detail"] != "this operation does not accept a request body" {
					t.Errorf("rejected with %v", problem["detail"])
				}
			})
		}
		a.body = strings.Repeat(" ", 70<<10)
		env.wantProblem(a, http.StatusRequestEntityTooLarge, "")
	}
	if members := env.cluster.FetchMemberStatus(t.Context()); len(members) != 3 || !members[0].Leader {
		t.Errorf("a request with an unexpected body was executed: %+v", members)
	}
	for _, body := range []string{"", "{}", " { }\n"} {
		env.mustDo(http.StatusNoContent, adminRequest{method: "POST", path: "/api/v1/leader/transfer", body: body})
	}
	env.mustDo(http.StatusNoContent, adminRequest{
		method: "DELETE", path: "/api/v1/members/us-1", body: "{}", contentType: "text/plain",
	})
}

func TestAdmin_honorsIfNoneMatch(t *testing.T) {
	env := newAdminEnv(t)
	path := env.createOrganization("acme")
	for person, readPath := range map[string]string{"ada": path, "ben": path + "/users"} {
		first := env.do(adminRequest{method: "GET", path: readPath})
		tag := first.header.Get("ETag")
		for _, ifNoneMatch := range []string{tag, `"other", W/` + tag, "*"} {
			if same := env.do(adminRequest{
				method: "GET", path: readPath, etag: ifNoneMatch,
			}); same.status != http.StatusNotModified || same.body != "" || same.header.Get("ETag") != tag {
				t.Errorf("%s with %s: %d, %q: %s", readPath, ifNoneMatch, same.status, same.header.Get("ETag"), same.body)
			}
		}
		env.mustDo(http.StatusOK, adminRequest{method: "PATCH", path: path, body: `{"name":"Acme of ` + person + `"}`})
		env.mustDo(http.StatusCreated, adminRequest{
			method: "POST", path: path + "/users", body: `{"email":"` + person + `@acme.example"}`,
		})
		if changed := env.do(adminRequest{method: "GET", path: readPath, etag: tag}); changed.status != http.StatusOK ||
			changed.header.Get("ETag") == tag || changed.body == first.body {
			t.Errorf("%s after a change: %d, %s", readPath, changed.status, changed.body)
		}
	}
}

func TestAdmin_returnsNotFoundForMalformedIDs(t *testing.T) {
	env := newAdminEnv(t)
	path := env.createOrganization("acme")
	for _, id := range []string{
		"unknown", "..", ".", "%2e%2e", "..%2f..%2fetc", "%00", "a%0ab", "a%20b", "a+b", strings.Repeat("x", 5000),
		"%ff", "%5c", "'--", "{id}",
	} {
		for _, a := range []adminRequest{
			{method: "GET", path: organizationsPath + "/" + id},
			{method: "DELETE", path: organizationsPath + "/" + id},
			{method: "GET", path: organizationsPath + "/" + id + "/scim-tokens"},
			{method: "GET", path: path + "/connections/" + id},
			{method: "DELETE", path: path + "/scim-tokens/" + id},
		} {
			t.Run(a.method+" "+a.path, func(*testing.T) { env.wantProblem(a, http.StatusNotFound, "") })
		}
	}
	env.mustDo(http.StatusOK, adminRequest{method: "GET", path: path}) // none of the requests above deleted the organization
}

func TestAdmin_reportsServerErrorsWithoutDetails(t *testing.T) {
	env := newAdminEnv(t)
	create := adminRequest{method: "POST", path: organizationsPath, body: `{"slug":"acme","name":"x"}`}
	for name, test := range map[string]struct {
		err    error
		status int
		retry  string
	}{
		"no leader": {
			directory.Unavailable(1500*time.Millisecond, nil, "no leader"), http.StatusServiceUnavailable, "2",
		},
		"expired":          {directory.Errorf(directory.KindExpired, "", "late"), http.StatusServiceUnavailable, "1"},
		"unexpected error": {errors.New("disk secret-detail"), http.StatusInternalServerError, ""},
		"internal": {
			directory.Errorf(directory.KindInternal, "x", "secret-detail"), http.StatusInternalServerError, "",
		},
	} {
		t.Run(name, func(t *testing.T) {
			env.ledger.SetBeforeApplyHook(func(command.Command) error { return test.err })
			env.wantProblem(create, test.status, "")
			got := env.do(create)
			if got.header.Get("Retry-After") != test.retry || strings.Contains(got.body, "secret-detail") {
				t.Fatalf("retry after %q: %s", got.header.Get("Retry-After"), got.body)
			}
		})
	}
	if !strings.Contains(env.logs.String(), "secret-detail") {
		t.Fatal("the cause of the internal error was not logged")
	}
	t.Run("panic", func(t *testing.T) {
		env.ledger.SetBeforeApplyHook(func(command.Command) error { panic("someone@acme.example") })
		problem := env.wantProblem(create, http.StatusInternalServerError, "")
		if logs := env.logs.String(); strings.Contains(logs, "someone@") || !strings.Contains(logs, "handler panicked") {
			t.Fatalf("%v logged as %s", problem, logs)
		}
	})
	env.ledger.SetBeforeApplyHook(nil)
	env.mustDo(http.StatusCreated, create)
}

// When the operator makes a request, the resulting command records the operator as its actor.
func TestAdmin_recordsOperatorAsActor(t *testing.T) {
	env := newAdminEnv(t)
	var actors []string
	env.ledger.SetBeforeApplyHook(func(c command.Command) error {
		actors = append(actors, c.Actor)
		return nil
	})
	env.createOrganization("acme")
	if len(actors) == 0 || slices.ContainsFunc(actors, func(actor string) bool { return actor != "operator" }) {
		t.Errorf("actors = %q, want only the operator", actors)
	}
}
