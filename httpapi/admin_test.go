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
	env := NewAdminEnv(t)
	created := env.Do(AdminRequest{
		Method: "POST", Path: OrganizationsPath,
		Body: `{"slug":"acme","name":"Acme","domains":["Acme.example"],` +
			`"root":{"email":"Root@acme.example"}}`,
	})
	if created.Status != http.StatusCreated {
		t.Fatalf("%d: %s", created.Status, created.Body)
	}
	path := created.Header.Get("Location")
	got := env.MustDo(http.StatusOK, AdminRequest{Method: "GET", Path: path})
	want := map[string]any{
		"id": got["id"], "slug": "acme", "name": "Acme", "domains": []string{"acme.example"},
		"root": map[string]string{"email": "root@acme.example"}, "scim_profile": "interop",
		"scim": "off", "scim_paused": false, "scim_principal": "SCIM provisioning", "scim_token_mode": "many",
		"delete_policy": "delete", "plan": "", "suspended": false, "login_url": "https://us.example.com/login/acme",
		"sign_in":     map[string]any{"session_lifetime": 43200, "session_idle": 0, "require_sso": false},
		"break_glass": []string{}, "phone": map[string]any{"may_change": false, "must_confirm": false},
		"created_at": got["created_at"], "updated_at": got["created_at"],
	}
	if path != OrganizationsPath+"/"+got["id"].(string) || !EqualJSON(got, want) {
		t.Fatalf("at %s: %v", path, got)
	}
	if _, err := time.Parse(time.RFC3339, got["created_at"].(string)); err != nil {
		t.Fatal(err)
	}

	changed := env.MustDo(http.StatusOK, AdminRequest{Method: "PATCH", Path: path, Body: `{"scim_profile":"entra"}`})
	if changed["scim_profile"] != "entra" || changed["name"] != "Acme" ||
		!EqualJSON(changed["domains"], []string{"acme.example"}) {
		t.Fatalf("changed to %v", changed)
	}
	changed = env.MustDo(http.StatusOK, AdminRequest{
		Method: "PATCH", Path: path, Body: `{"name":"Acme 2","domains":[],"root":{"email":""}}`,
	})
	if changed["name"] != "Acme 2" || !EqualJSON(changed["domains"], []string{}) || changed["root"] != nil ||
		changed["scim_profile"] != "entra" {
		t.Fatalf("changed to %v", changed)
	}
	env.MustDo(http.StatusOK, AdminRequest{Method: "PATCH", Path: path, Body: `{}`})

	env.MustDo(http.StatusNoContent, AdminRequest{Method: "DELETE", Path: path})
	env.WantProblem(AdminRequest{Method: "DELETE", Path: path}, http.StatusNotFound, "")
	env.WantProblem(AdminRequest{Method: "GET", Path: path}, http.StatusNotFound, "")
	env.WantProblem(AdminRequest{Method: "PATCH", Path: path, Body: `{"name":"x"}`}, http.StatusNotFound, "")
}

func TestListOrganizations_paginates(t *testing.T) {
	env := NewAdminEnv(t)
	if got := env.Do(AdminRequest{Method: "GET", Path: OrganizationsPath}); got.Body != `{"organizations":[]}` {
		t.Fatalf("an empty list is %s", got.Body)
	}
	for i := range 5 {
		env.CreateOrganization(fmt.Sprintf("org-%d", i))
	}
	seen, token := make(map[string]bool), ""
	for range 3 {
		page := env.MustDo(http.StatusOK, AdminRequest{
			Method: "GET", Path: OrganizationsPath + "?page_size=2&page_token=" + token,
		})
		for _, org := range page["organizations"].([]any) {
			seen[org.(map[string]any)["slug"].(string)] = true
		}
		token, _ = page["next_page_token"].(string)
	}
	if len(seen) != 5 || token != "" {
		t.Fatalf("listed %v, final page token %q", seen, token)
	}
	bySlug := env.MustDo(http.StatusOK, AdminRequest{Method: "GET", Path: OrganizationsPath + "?slug=org-3"})
	if found := bySlug["organizations"].([]any); len(found) != 1 {
		t.Fatalf("found %v", found)
	}
	env.WantProblem(AdminRequest{Method: "GET", Path: OrganizationsPath + "?page_size=201"}, http.StatusBadRequest, "page_size")
	env.WantProblem(AdminRequest{Method: "GET", Path: OrganizationsPath + "?page_size=many"}, http.StatusBadRequest,
		"page_size")
	for _, token := range []string{"%25", "zz", "AAAA", "e30", "AA=="} {
		env.WantProblem(AdminRequest{Method: "GET", Path: OrganizationsPath + "?page_token=" + token},
			http.StatusBadRequest, "page_token")
	}
}

func TestOrganizations_concurrentCreatesConflict(t *testing.T) {
	env := NewAdminEnv(t)
	body := `{"slug":"acme","name":"Acme"}`
	statuses := make([]int, 12)
	var group sync.WaitGroup
	for i := range statuses {
		group.Go(func() { statuses[i] = env.Do(AdminRequest{Method: "POST", Path: OrganizationsPath, Body: body}).Status })
	}
	group.Wait()
	count := make(map[int]int)
	for _, status := range statuses {
		count[status]++
	}
	if count[http.StatusCreated] != 1 || count[http.StatusConflict] != len(statuses)-1 {
		t.Fatalf("statuses %v", count)
	}
	env.WantProblem(AdminRequest{Method: "POST", Path: OrganizationsPath, Body: body}, http.StatusConflict, "slug")
}

func TestSCIMTokens_canBeCreatedAndRevoked(t *testing.T) {
	env := NewAdminEnv(t)
	path := env.CreateOrganization("acme") + "/scim-tokens"
	created := env.Do(AdminRequest{
		Method: "POST", Path: path, Body: `{"name":"Okta","expires_at":"2099-01-31T12:00:00+02:00"}`,
	})
	token := env.MustDo(http.StatusCreated, AdminRequest{
		Method: "POST", Path: path, Body: `{"name":"Entra","expires_at":null}`,
	})
	if created.Status != http.StatusCreated || !strings.HasPrefix(created.Header.Get("Location"), path+"/") {
		t.Fatalf("%d at %q: %s", created.Status, created.Header.Get("Location"), created.Body)
	}
	text := token["token"].(string)
	if !strings.HasPrefix(text, "dom_us_") ||
		!strings.HasPrefix(token["scim_base"].(string), "https://us.example.com/scim/v2") ||
		token["expires_at"] != nil || !strings.HasSuffix(text, token["hint"].(string)) {
		t.Fatalf("created token = %v", token)
	}
	view, err := env.Ledger.View(t.Context(), state.Local())
	if err != nil {
		t.Fatal(err)
	}
	if stored, ok := view.TokenByHash(seal.HashToken(text)); !ok || string(stored.ID) != token["id"] {
		t.Fatal("the token is not stored in the ledger")
	}
	list := env.Do(AdminRequest{Method: "GET", Path: path})
	if !strings.Contains(list.Body, `"2099-01-31T10:00:00Z"`) || !strings.Contains(list.Body, "Entra") {
		t.Fatalf("listed %s", list.Body)
	}
	if strings.Contains(list.Body, text) || strings.Contains(list.Body, `"token"`) ||
		strings.Contains(env.Logs.String(), text) {
		t.Fatal("the token appears in the list or in the logs")
	}
	tokenPath := path + "/" + token["id"].(string)
	env.MustDo(http.StatusNoContent, AdminRequest{Method: "DELETE", Path: tokenPath})
	env.WantProblem(AdminRequest{Method: "DELETE", Path: tokenPath}, http.StatusNotFound, "")
	env.WantProblem(AdminRequest{Method: "POST", Path: path, Body: `{"name":"x","expires_at":"2001-01-01T00:00:00Z"}`},
		http.StatusBadRequest, "expires_at")
	env.WantProblem(AdminRequest{Method: "POST", Path: path, Body: `{"name":"x","expires_at":"tomorrow"}`},
		http.StatusBadRequest, "expires_at")
}

func TestConnections_canBeCreatedUpdatedAndDeleted(t *testing.T) {
	env, issuer := NewAdminEnv(t), admintest.NewIssuer(t)
	path := env.CreateOrganization("acme") + "/connections"
	body := func(more string) string { return `{"issuer":"` + issuer.URL + `/","client_id":"domicile"` + more + `}` }
	created := env.MustDo(http.StatusCreated, AdminRequest{
		Method: "POST", Path: path, Body: body(`,"client_secret":"hush-hush","scopes":["groups"]`),
	})
	connPath := path + "/" + created["id"].(string)
	discovery := created["discovery"].(map[string]any)
	if created["issuer"] != issuer.URL || discovery["token_endpoint"] != issuer.URL+"/token" || created["enabled"] != true ||
		created["redirect_uri"] != "https://us.example.com/signin-oidc/"+created["id"].(string) ||
		created["auth_method"] != "client_secret_basic" {
		t.Fatalf("created connection = %v", created)
	}
	put := env.MustDo(http.StatusOK, AdminRequest{
		Method: "PUT", Path: connPath, Body: body(`,"auth_method":"client_secret_post","enabled":false`),
	})
	if put["enabled"] != false || put["auth_method"] != "client_secret_post" || !EqualJSON(put["scopes"], []string{}) {
		t.Fatalf("put %v", put)
	}
	got := env.Do(AdminRequest{Method: "GET", Path: connPath})
	list := env.Do(AdminRequest{Method: "GET", Path: path})
	for _, text := range []string{got.Body, list.Body, env.Logs.String()} {
		if strings.Contains(text, "hush") || strings.Contains(text, "client_secret\"") || strings.Contains(text, "sealed") {
			t.Fatalf("the client secret is exposed in plain or encrypted form: %s", text)
		}
	}
	if !strings.Contains(list.Body, created["id"].(string)) {
		t.Fatalf("listed %s", list.Body)
	}
	env.WantProblem(AdminRequest{Method: "PUT", Path: connPath, Body: strings.Replace(body(""), "domicile", "other", 1)},
		http.StatusBadRequest, "client_secret")
	env.WantProblem(AdminRequest{Method: "PUT", Path: connPath, Body: body(`,"client_secret":"[redacted]"`)},
		http.StatusBadRequest, "client_secret")
	env.WantProblem(AdminRequest{Method: "POST", Path: path, Body: body(`,"client_secret":"x"`)}, http.StatusConflict,
		"client_id")
	env.WantProblem(AdminRequest{
		Method: "POST", Path: path, Body: `{"issuer":"https://10.0.0.1","client_id":"x","client_secret":"x"}`,
	}, http.StatusBadRequest, "issuer")
	env.WantProblem(AdminRequest{Method: "PUT", Path: path + "/unknown", Body: body("")}, http.StatusNotFound, "")
	env.MustDo(http.StatusNoContent, AdminRequest{Method: "DELETE", Path: connPath})
	env.WantProblem(AdminRequest{Method: "DELETE", Path: connPath}, http.StatusNotFound, "")
	env.WantProblem(AdminRequest{Method: "GET", Path: connPath}, http.StatusNotFound, "")
}

// operatorRequests returns requests for the routes that require the operator token. Each request has a valid body if
// the route needs one.
func operatorRequests(organization string) []AdminRequest {
	return []AdminRequest{
		{Method: "POST", Path: OrganizationsPath, Body: `{"slug":"other","name":"x"}`},
		{Method: "GET", Path: OrganizationsPath},
		{Method: "GET", Path: organization},
		{Method: "PATCH", Path: organization, Body: `{"name":"x"}`},
		{Method: "DELETE", Path: organization},
		{Method: "POST", Path: organization + "/scim-tokens", Body: `{"name":"x"}`},
		{Method: "GET", Path: organization + "/scim-tokens"},
		{Method: "DELETE", Path: organization + "/scim-tokens/x"},
		{Method: "POST", Path: organization + "/connections", Body: `{"issuer":"https://x.example","client_id":"x"}`},
		{Method: "GET", Path: organization + "/connections"},
		{Method: "GET", Path: organization + "/connections/x"},
		{Method: "PUT", Path: organization + "/connections/x", Body: `{"issuer":"https://x.example","client_id":"x"}`},
		{Method: "DELETE", Path: organization + "/connections/x"},
		{Method: "PUT", Path: "/api/v1/settings", Body: `{"plans":[],"request_rate":5}`},
		{Method: "POST", Path: organization + "/scim-clients", Body: `{"name":"x"}`},
		{Method: "DELETE", Path: organization + "/scim-clients/x"},
		{Method: "DELETE", Path: organization + "/schemas/urn:example:x"},
		{Method: "POST", Path: organization + "/users", Body: `{"email":"a@b.example"}`},
		{Method: "DELETE", Path: organization + "/users/x"},
		{Method: "POST", Path: organization + "/users/convert", Body: `{"ids":["x"],"to":"scim"}`},
		{Method: "POST", Path: organization + "/users/rename", Body: `{"dry_run":true}`},
		{Method: "DELETE", Path: organization + "/deleted-users/x"},
		{Method: "POST", Path: organization + "/scim/dry-run", Body: `{"method":"GET","path":"/Users"}`},
	}
}

// Every route that accepts the operator token must reject unauthenticated requests. The routes come from the OpenAPI
// document, so new ones are covered automatically.
func TestAdmin_everyRouteRequiresAuthentication(t *testing.T) {
	env := NewAdminEnv(t)
	document := env.MustDo(http.StatusOK, AdminRequest{Method: "GET", Path: "/api/v1/openapi.json", Token: "-"})
	checked := 0
	for path, item := range document["paths"].(map[string]any) {
		for method, op := range item.(map[string]any) {
			usesOperatorToken := func(scheme any) bool { return scheme.(map[string]any)["operatorToken"] != nil }
			if !slices.ContainsFunc(op.(map[string]any)["security"].([]any), usesOperatorToken) {
				continue
			}
			path := regexp.MustCompile(`\{[a-z]+\}`).ReplaceAllString(path, "urn:example:x")
			env.WantProblem(AdminRequest{Method: strings.ToUpper(method), Path: path, Token: "-"}, http.StatusUnauthorized, "")
			checked++
		}
	}
	if checked < 40 {
		t.Fatalf("only %d routes accept the operator token", checked)
	}
}

func TestAdmin_rejectsInvalidOperatorTokens(t *testing.T) {
	env := NewAdminEnv(t)
	for _, a := range operatorRequests(env.CreateOrganization("acme")) {
		for name, token := range map[string]string{
			"none": "-", "wrong": "Bearer dom_us_wrong", "basic": "Basic " + OperatorToken, "bare": OperatorToken,
			"empty": "Bearer ", "two": "Bearer " + OperatorToken + " x", "longer": "Bearer " + OperatorToken + "x",
		} {
			t.Run(a.Method+" "+a.Path+" "+name, func(t *testing.T) {
				a.Token = token
				env.WantProblem(a, http.StatusUnauthorized, "")
				if got := env.Do(a).Header.Get("WWW-Authenticate"); !strings.HasPrefix(got, "Bearer realm=") {
					t.Fatalf("challenge %q", got)
				}
			})
		}
	}
	env.MustDo(http.StatusOK, AdminRequest{Method: "GET", Path: OrganizationsPath, Token: "bearer " + OperatorToken})
}

func TestAdmin_validatesRequestBodies(t *testing.T) {
	env := NewAdminEnv(t)
	for _, a := range operatorRequests(env.CreateOrganization("acme")) {
		if a.Body == "" {
			continue
		}
		first := strings.SplitN(a.Body, `"`, 3)[1] // name of the first JSON field
		for name, test := range map[string]struct {
			body, contentType string
			status            int
			field             string
		}{
			"no body":           {"", "application/json", http.StatusBadRequest, ""},
			"not JSON":          {"slug=acme", "", http.StatusBadRequest, ""},
			"truncated":         {a.Body[:len(a.Body)-1], "", http.StatusBadRequest, ""},
			"two values":        {a.Body + a.Body, "", http.StatusBadRequest, ""},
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
			"form":            {a.Body, "application/x-www-form-urlencoded", http.StatusUnsupportedMediaType, ""},
			"text":            {a.Body, "text/plain", http.StatusUnsupportedMediaType, ""},
			"no content type": {a.Body, " ", http.StatusUnsupportedMediaType, ""},
		} {
			t.Run(a.Method+" "+a.Path+" "+name, func(*testing.T) {
				env.WantProblem(AdminRequest{
					Method: a.Method, Path: a.Path, Body: test.body, ContentType: test.contentType,
				}, test.status, test.field)
			})
		}
	}
	env.WantProblem(AdminRequest{Method: "POST", Path: OrganizationsPath, Body: `{"name":"x"}`}, http.StatusBadRequest, "slug")
	env.WantProblem(AdminRequest{Method: "POST", Path: OrganizationsPath, Body: `{"slug":"x","name":"x","root":{}}`},
		http.StatusBadRequest, "root.email")
	env.WantProblem(AdminRequest{
		Method: "POST", Path: OrganizationsPath, Body: `{"slug":"x","name":"x","domains":["a.b",5]}`,
	}, http.StatusBadRequest, "domains[1]")
	env.WantProblem(AdminRequest{
		Method: "POST", Path: OrganizationsPath, Body: `{"slug":"x","name":"x","scim_profile":"lax"}`,
	}, http.StatusBadRequest, "scim_profile")
	env.WantProblem(AdminRequest{Method: "POST", Path: OrganizationsPath, Body: `{"slug":"up!","name":"x"}`},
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
		problem := env.WantProblem(AdminRequest{Method: "POST", Path: OrganizationsPath, Body: body},
			http.StatusBadRequest, field)
		if problem["detail"] != want {
			t.Errorf("%q was rejected with %q, want %q", body, problem["detail"], want)
		}
	}
}

// If an operation takes no body, a request with a body is rejected. Ignoring the body could have effects that the
// caller did not intend.
func TestAdmin_rejectsUnexpectedBody(t *testing.T) {
	env := NewAdminEnv(t)
	requests := []AdminRequest{
		{Method: "POST", Path: "/api/v1/leader/transfer"},
		{Method: "DELETE", Path: "/api/v1/members/us-1"},
	}
	for _, a := range operatorRequests(env.CreateOrganization("acme")) {
		if a.Method == "DELETE" {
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
			t.Run(a.Method+" "+a.Path+" "+name, func(t *testing.T) {
				a.Body = body
				if problem := env.WantProblem(a, http.StatusBadRequest,
					""); problem["detail"] != "this operation does not accept a request body" {
					t.Errorf("rejected with %v", problem["detail"])
				}
			})
		}
		a.Body = strings.Repeat(" ", 70<<10)
		env.WantProblem(a, http.StatusRequestEntityTooLarge, "")
	}
	if members := env.Cluster.FetchMemberStatus(t.Context()); len(members) != 3 || !members[0].Leader {
		t.Errorf("a request with an unexpected body was executed: %+v", members)
	}
	for _, body := range []string{"", "{}", " { }\n"} {
		env.MustDo(http.StatusNoContent, AdminRequest{Method: "POST", Path: "/api/v1/leader/transfer", Body: body})
	}
	env.MustDo(http.StatusNoContent, AdminRequest{
		Method: "DELETE", Path: "/api/v1/members/us-1", Body: "{}", ContentType: "text/plain",
	})
}

func TestAdmin_honorsIfNoneMatch(t *testing.T) {
	env := NewAdminEnv(t)
	path := env.CreateOrganization("acme")
	for person, readPath := range map[string]string{"ada": path, "ben": path + "/users"} {
		first := env.Do(AdminRequest{Method: "GET", Path: readPath})
		tag := first.Header.Get("ETag")
		for _, ifNoneMatch := range []string{tag, `"other", W/` + tag, "*"} {
			if same := env.Do(AdminRequest{
				Method: "GET", Path: readPath, ETag: ifNoneMatch,
			}); same.Status != http.StatusNotModified || same.Body != "" || same.Header.Get("ETag") != tag {
				t.Errorf("%s with %s: %d, %q: %s", readPath, ifNoneMatch, same.Status, same.Header.Get("ETag"), same.Body)
			}
		}
		env.MustDo(http.StatusOK, AdminRequest{Method: "PATCH", Path: path, Body: `{"name":"Acme of ` + person + `"}`})
		env.MustDo(http.StatusCreated, AdminRequest{
			Method: "POST", Path: path + "/users", Body: `{"email":"` + person + `@acme.example"}`,
		})
		if changed := env.Do(AdminRequest{Method: "GET", Path: readPath, ETag: tag}); changed.Status != http.StatusOK ||
			changed.Header.Get("ETag") == tag || changed.Body == first.Body {
			t.Errorf("%s after a change: %d, %s", readPath, changed.Status, changed.Body)
		}
	}
}

func TestAdmin_returnsNotFoundForMalformedIDs(t *testing.T) {
	env := NewAdminEnv(t)
	path := env.CreateOrganization("acme")
	for _, id := range []string{
		"unknown", "..", ".", "%2e%2e", "..%2f..%2fetc", "%00", "a%0ab", "a%20b", "a+b", strings.Repeat("x", 5000),
		"%ff", "%5c", "'--", "{id}",
	} {
		for _, a := range []AdminRequest{
			{Method: "GET", Path: OrganizationsPath + "/" + id},
			{Method: "DELETE", Path: OrganizationsPath + "/" + id},
			{Method: "GET", Path: OrganizationsPath + "/" + id + "/scim-tokens"},
			{Method: "GET", Path: path + "/connections/" + id},
			{Method: "DELETE", Path: path + "/scim-tokens/" + id},
		} {
			t.Run(a.Method+" "+a.Path, func(*testing.T) { env.WantProblem(a, http.StatusNotFound, "") })
		}
	}
	env.MustDo(http.StatusOK, AdminRequest{Method: "GET", Path: path}) // none of the requests above deleted the organization
}

func TestAdmin_reportsServerErrorsWithoutDetails(t *testing.T) {
	env := NewAdminEnv(t)
	create := AdminRequest{Method: "POST", Path: OrganizationsPath, Body: `{"slug":"acme","name":"x"}`}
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
			env.Ledger.SetBeforeApplyHook(func(command.Command) error { return test.err })
			env.WantProblem(create, test.status, "")
			got := env.Do(create)
			if got.Header.Get("Retry-After") != test.retry || strings.Contains(got.Body, "secret-detail") {
				t.Fatalf("retry after %q: %s", got.Header.Get("Retry-After"), got.Body)
			}
		})
	}
	if !strings.Contains(env.Logs.String(), "secret-detail") {
		t.Fatal("the cause of the internal error was not logged")
	}
	t.Run("panic", func(t *testing.T) {
		env.Ledger.SetBeforeApplyHook(func(command.Command) error { panic("someone@acme.example") })
		problem := env.WantProblem(create, http.StatusInternalServerError, "")
		if logs := env.Logs.String(); strings.Contains(logs, "someone@") || !strings.Contains(logs, "handler panicked") {
			t.Fatalf("%v logged as %s", problem, logs)
		}
	})
	env.Ledger.SetBeforeApplyHook(nil)
	env.MustDo(http.StatusCreated, create)
}

// When the operator makes a request, the resulting command records the operator as its actor.
func TestAdmin_recordsOperatorAsActor(t *testing.T) {
	env := NewAdminEnv(t)
	var actors []string
	env.Ledger.SetBeforeApplyHook(func(c command.Command) error {
		actors = append(actors, c.Actor)
		return nil
	})
	env.CreateOrganization("acme")
	if len(actors) == 0 || slices.ContainsFunc(actors, func(actor string) bool { return actor != "operator" }) {
		t.Errorf("actors = %q, want only the operator", actors)
	}
}
