package httpapi_test

import (
	"errors"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/test/product/regiontest"
)

// operatorRequests returns requests for the routes that require the operator token. Each request has a valid body if
// the route needs one.
func operatorRequests(organization string) []regiontest.AdminRequest {
	return []regiontest.AdminRequest{
		{Method: "POST", Path: regiontest.OrganizationsPath, Body: `{"slug":"other","name":"x"}`},
		{Method: "GET", Path: regiontest.OrganizationsPath},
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
	env := regiontest.NewAdminEnv(t)
	document := env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: "/api/v1/openapi.json", Token: "-"})
	checked := 0
	for path, item := range document["paths"].(map[string]any) {
		for method, op := range item.(map[string]any) {
			usesOperatorToken := func(scheme any) bool { return scheme.(map[string]any)["operatorToken"] != nil }
			if !slices.ContainsFunc(op.(map[string]any)["security"].([]any), usesOperatorToken) {
				continue
			}
			path := regexp.MustCompile(`\{[a-z]+\}`).ReplaceAllString(path, "urn:example:x")
			env.WantProblem(regiontest.AdminRequest{
				Method: strings.ToUpper(method), Path: path, Token: "-",
			}, http.StatusUnauthorized, "")
			checked++
		}
	}
	if checked < 40 {
		t.Fatalf("only %d routes accept the operator token", checked)
	}
}

func TestAdmin_rejectsInvalidOperatorTokens(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	for _, a := range operatorRequests(env.CreateOrganization("acme")) {
		for name, token := range map[string]string{
			"none": "-", "wrong": "Bearer dom_us_wrong", "basic": "Basic " + regiontest.OperatorToken,
			"bare":  regiontest.OperatorToken,
			"empty": "Bearer ", "two": "Bearer " + regiontest.OperatorToken + " x",
			"longer": "Bearer " + regiontest.OperatorToken + "x",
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
	env.MustDo(http.StatusOK, regiontest.AdminRequest{
		Method: "GET", Path: regiontest.OrganizationsPath, Token: "bearer " + regiontest.OperatorToken,
	})
}

func TestAdmin_validatesRequestBodies(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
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
				env.WantProblem(regiontest.AdminRequest{
					Method: a.Method, Path: a.Path, Body: test.body, ContentType: test.contentType,
				}, test.status, test.field)
			})
		}
	}
	env.WantProblem(regiontest.AdminRequest{
		Method: "POST", Path: regiontest.OrganizationsPath, Body: `{"name":"x"}`,
	}, http.StatusBadRequest, "slug")
	env.WantProblem(regiontest.AdminRequest{
		Method: "POST", Path: regiontest.OrganizationsPath, Body: `{"slug":"x","name":"x","root":{}}`,
	},
		http.StatusBadRequest, "root.email")
	env.WantProblem(regiontest.AdminRequest{
		Method: "POST", Path: regiontest.OrganizationsPath, Body: `{"slug":"x","name":"x","domains":["a.b",5]}`,
	}, http.StatusBadRequest, "domains[1]")
	env.WantProblem(regiontest.AdminRequest{
		Method: "POST", Path: regiontest.OrganizationsPath, Body: `{"slug":"x","name":"x","scim_profile":"lax"}`,
	}, http.StatusBadRequest, "scim_profile")
	env.WantProblem(regiontest.AdminRequest{Method: "POST", Path: regiontest.OrganizationsPath, Body: `{"slug":"up!","name":"x"}`},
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
		problem := env.WantProblem(regiontest.AdminRequest{Method: "POST", Path: regiontest.OrganizationsPath, Body: body},
			http.StatusBadRequest, field)
		if problem["detail"] != want {
			t.Errorf("%q was rejected with %q, want %q", body, problem["detail"], want)
		}
	}
}

// If an operation takes no body, a request with a body is rejected. Ignoring the body could have effects that the
// caller did not intend.
func TestAdmin_rejectsUnexpectedBody(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	requests := []regiontest.AdminRequest{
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
		env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "POST", Path: "/api/v1/leader/transfer", Body: body})
	}
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{
		Method: "DELETE", Path: "/api/v1/members/us-1", Body: "{}", ContentType: "text/plain",
	})
}

func TestAdmin_honorsIfNoneMatch(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	path := env.CreateOrganization("acme")
	for person, readPath := range map[string]string{"ada": path, "ben": path + "/users"} {
		first := env.Do(regiontest.AdminRequest{Method: "GET", Path: readPath})
		tag := first.Header.Get("ETag")
		for _, ifNoneMatch := range []string{tag, `"other", W/` + tag, "*"} {
			if same := env.Do(regiontest.AdminRequest{
				Method: "GET", Path: readPath, ETag: ifNoneMatch,
			}); same.Status != http.StatusNotModified || same.Body != "" || same.Header.Get("ETag") != tag {
				t.Errorf("%s with %s: %d, %q: %s", readPath, ifNoneMatch, same.Status, same.Header.Get("ETag"), same.Body)
			}
		}
		env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "PATCH", Path: path, Body: `{"name":"Acme of ` + person + `"}`})
		env.MustDo(http.StatusCreated, regiontest.AdminRequest{
			Method: "POST", Path: path + "/users", Body: `{"email":"` + person + `@acme.example"}`,
		})
		if changed := env.Do(regiontest.AdminRequest{Method: "GET", Path: readPath, ETag: tag}); changed.Status != http.StatusOK ||
			changed.Header.Get("ETag") == tag || changed.Body == first.Body {
			t.Errorf("%s after a change: %d, %s", readPath, changed.Status, changed.Body)
		}
	}
}

func TestAdmin_returnsNotFoundForMalformedIDs(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	path := env.CreateOrganization("acme")
	for _, id := range []string{
		"unknown", "..", ".", "%2e%2e", "..%2f..%2fetc", "%00", "a%0ab", "a%20b", "a+b", strings.Repeat("x", 5000),
		"%ff", "%5c", "'--", "{id}",
	} {
		for _, a := range []regiontest.AdminRequest{
			{Method: "GET", Path: regiontest.OrganizationsPath + "/" + id},
			{Method: "DELETE", Path: regiontest.OrganizationsPath + "/" + id},
			{Method: "GET", Path: regiontest.OrganizationsPath + "/" + id + "/scim-tokens"},
			{Method: "GET", Path: path + "/connections/" + id},
			{Method: "DELETE", Path: path + "/scim-tokens/" + id},
		} {
			t.Run(a.Method+" "+a.Path, func(*testing.T) { env.WantProblem(a, http.StatusNotFound, "") })
		}
	}
	env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: path}) // none of the requests above deleted the organization
}

func TestAdmin_reportsServerErrorsWithoutDetails(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	create := regiontest.AdminRequest{Method: "POST", Path: regiontest.OrganizationsPath, Body: `{"slug":"acme","name":"x"}`}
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
	env := regiontest.NewAdminEnv(t)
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
