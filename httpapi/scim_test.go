package httpapi_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"testing"

	"domicile/fsm/fsmtest"
	"domicile/scim"
	"domicile/test/product/regiontest"
)

// This test covers the SCIM behavior that the HTTP layer implements, such as routing, media types, size limits and
// response headers.
func TestSCIMOverHTTP_validatesAndRoutesRequests(t *testing.T) {
	env := regiontest.NewSCIMEnv(t)
	const user = `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"%s"}`
	first := send(env, t, "POST", "/Users", fmt.Sprintf(user, "first"), nil)
	if first.StatusCode != http.StatusCreated {
		t.Fatal(first.Status)
	}
	location := first.Header.Get("Location")
	id := location[len(env.BaseURL(env.Org)):]
	large := strings.Repeat(" ", 1<<20)
	for name, c := range map[string]struct {
		method, path, body string
		headers            map[string]string
		status             int
		want               map[string]string // expected prefixes of response headers
	}{
		"GET": {"GET", id, "", nil, 200, map[string]string{
			"Content-Location": location, "Etag": `W/"`, "X-Content-Type-Options": "nosniff",
			"Content-Type": "application/scim+json"}},
		"HEAD":                 {"HEAD", id, "", nil, 200, map[string]string{"Etag": `W/"`}},
		"lower case":           {"GET", strings.ToLower(id), "", nil, 200, nil},
		"upper case list":      {"GET", "/USERS?count=1", "", nil, 200, nil},
		"lower case HEAD":      {"HEAD", "/users", "", nil, 200, nil},
		"lower case create":    {"POST", "/users", fmt.Sprintf(user, "second"), nil, 201, nil},
		"lower case search":    {"POST", "/users/.SEARCH", `{}`, nil, 200, nil},
		"trailing slash":       {"GET", id + "/", "", nil, 200, nil},
		"trailing slash list":  {"GET", "/Users/?count=1", "", nil, 200, nil},
		"double slash":         {"GET", "/" + id, "", nil, 200, nil},
		"dangling ?":           {"GET", id + "?", "", nil, 200, nil},
		"dangling &":           {"GET", "/Users?count=1&", "", nil, 200, nil},
		"root":                 {"GET", "?count=1", "", nil, 200, nil},
		"root with slash":      {"GET", "/?count=1", "", nil, 200, nil},
		"unknown endpoint":     {"GET", "/Printers", "", nil, 404, nil},
		"unknown endpoint, id": {"DELETE", "/Printers/1", "", nil, 404, nil},
		"deeper":               {"GET", id + "/emails", "", nil, 404, nil},
		"wrong method":         {"PUT", "/Users", "{}", nil, 405, map[string]string{"Allow": "GET, POST, HEAD"}},
		"wrong method, search": {"GET", "/Bulk", "", nil, 405, map[string]string{"Allow": "POST"}},
		"options":              {"OPTIONS", "/Users", "", nil, 405, map[string]string{"Allow": "GET, POST, HEAD"}},
		"options, one": {
			"OPTIONS", "/groups/x", "", nil, 405, map[string]string{"Allow": "GET, PUT, PATCH, DELETE, HEAD"},
		},
		"options, nothing":    {"OPTIONS", "/Things", "", nil, 404, map[string]string{"Allow": ""}},
		"discovery is fixed":  {"DELETE", "/Schemas/x", "", nil, 405, map[string]string{"Allow": "GET, HEAD"}},
		"discovery is public": {"GET", "/serviceproviderconfig", "", map[string]string{"Authorization": ""}, 200, nil},
		"discovery, bad token": {
			"GET", "/Schemas", "", map[string]string{"Authorization": "Bearer x"}, 401,
			map[string]string{"Www-Authenticate": "Bearer"},
		},
		"discovery filtered": {"GET", "/Schemas?filter=id+pr", "", nil, 403, nil},
		"no token": {
			"GET", id, "", map[string]string{"Authorization": ""}, 401, map[string]string{"Www-Authenticate": "Bearer"},
		},
		"xml": {"POST", "/Users", "<x/>", map[string]string{"Content-Type": "text/xml"}, 415, nil},
		"ASCII declared as latin-1": {
			"POST", "/Users", fmt.Sprintf(user, "sixth"),
			map[string]string{"Content-Type": "application/json; charset=ISO-8859-1"}, 201, nil,
		},
		"latin-1": {
			"POST", "/Users", fmt.Sprintf(user, "Ren\xe9"),
			map[string]string{"Content-Type": "application/json; charset=ISO-8859-1"}, 400, nil,
		},
		"no media type": {
			"POST", "/Users", fmt.Sprintf(user, "third"), map[string]string{"Content-Type": ""}, 201, nil,
		},
		"upper case media type": {
			"POST", "/Users", fmt.Sprintf(user, "fourth"),
			map[string]string{"Content-Type": "APPLICATION/JSON; Charset=UTF-8"}, 201, nil,
		},
		"a type on GET":    {"GET", id, "", map[string]string{"Content-Type": "text/xml"}, 200, nil},
		"a body on DELETE": {"DELETE", "/Users/nobody", "{}", nil, 404, nil},
		"JSON only": {
			"GET", id, "", map[string]string{"Accept": "application/json"}, 200,
			map[string]string{"Content-Type": "application/json"},
		},
		"anything": {
			"GET", id, "", map[string]string{"Accept": "application/json, text/plain, */*"}, 200,
			map[string]string{"Content-Type": "application/scim+json"},
		},
		"unsupported Accept": {
			"GET", id, "", map[string]string{"Accept": "image/png"}, 200,
			map[string]string{"Content-Type": "application/scim+json"},
		},
		"large user":             {"POST", "/Users", fmt.Sprintf(user, "fifth") + large, nil, 413, nil},
		"large user, upper case": {"POST", "/USERS", fmt.Sprintf(user, "fifth") + large, nil, 413, nil},
		"large group": {
			"POST", "/Groups", `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":"g"}` + large,
			nil, 201, nil,
		},
		"me":            {"PATCH", "/me", "{}", nil, 501, nil},
		"invalid count": {"GET", id + "?count=x", "", nil, 400, nil},
	} {
		t.Run(name, func(t *testing.T) {
			r := send(env, t, c.method, c.path, c.body, c.headers)
			if r.StatusCode != c.status {
				t.Fatalf("%d, want %d", r.StatusCode, c.status)
			}
			for header, want := range c.want {
				if got := r.Header.Get(header); !strings.HasPrefix(got, want) {
					t.Errorf("%s is %q, want %q", header, got, want)
				}
			}
			if c.status < 400 {
				return
			}
			var scimErr struct {
				Schemas        []string
				Status, Detail string
			}
			if err := json.NewDecoder(r.Body).Decode(&scimErr); err != nil {
				t.Fatal(err)
			}
			if scimErr.Status != strconv.Itoa(c.status) || scimErr.Detail == "" || len(scimErr.Schemas) != 1 ||
				scimErr.Schemas[0] != scim.ErrorURN {
				t.Errorf("the body is %+v", scimErr)
			}
			if got := r.Header.Get("Content-Type"); got != "application/scim+json" {
				t.Errorf("Content-Type of the error = %s", got)
			}
		})
	}
	env.Ledger.SetUnavailable(true)
	after := strconv.Itoa(int(fsmtest.RetryAfter.Seconds()))
	if r := send(env, t, "GET", id, "", nil); r.StatusCode != http.StatusServiceUnavailable ||
		r.Header.Get("Retry-After") != after {
		t.Errorf("cut off: %d, Retry-After %q", r.StatusCode, r.Header.Get("Retry-After"))
	}
}

// The sync log records each request's ID and user agent, even if the HTTP layer rejects the request.
func TestSCIMOverHTTP_recordsRequestsInSyncLog(t *testing.T) {
	env := regiontest.NewSCIMEnv(t)
	agent := map[string]string{"User-Agent": "Okta SCIM Client 1.0.0 (Linux)"}
	created := send(env, t, "POST", "/Users", `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"a"}`, agent)
	agent["Content-Type"] = "text/xml"
	xml := send(env, t, "PUT", "/Users/someone", "<x/>", agent)
	query := send(env, t, "GET", "/Groups?count=x", "", agent)
	large := send(env, t, "POST", "/Users", strings.Repeat(" ", 1<<20+1), nil)
	env.Nodes[0].Services().Recorder.Flush(t.Context())
	o, _ := env.Ledger.FSM.View().Organization(env.Org)
	var got []string
	for row := range o.SyncLog() {
		got = append(got,
			fmt.Sprintf("%s %s %s %d %s %s", row.Method, row.Resource, row.ID, row.Status, row.Request, row.Client))
	}
	slices.Reverse(got)
	id := func(r *http.Response) string { return r.Header.Get("X-Request-Id") }
	location := created.Header.Get("Location")
	want := []string{
		"POST User " + location[len(location)-36:] + " 0 " + id(created) + " Okta SCIM Client 1.0.0",
		"PUT User someone 415 " + id(xml) + " Okta SCIM Client 1.0.0",
		"GET Group  400 " + id(query) + " Okta SCIM Client 1.0.0",
		"POST User  413 " + id(large) + " Go-http-client/1.1",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
	for token := range o.Tokens() {
		if token.LastIP != "127.0.0.1" {
			t.Errorf("the token was used from %q", token.LastIP)
		}
	}
}

// send sends a request to a path under the organization's SCIM base URL. Headers with an empty value are omitted.
func send(env *regiontest.SCIMEnv, t testing.TB, method, path, body string, headers map[string]string) *http.Response {
	t.Helper()
	r := env.NewRequest(method, env.BaseURL(env.Org)+path, body, "Authorization", "Bearer "+env.Token)
	if body != "" {
		r.Header.Set("Content-Type", "application/scim+json")
	}
	for name, value := range headers {
		if value == "" {
			r.Header.Del(name)
		} else {
			r.Header.Set(name, value)
		}
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = response.Body.Close() })
	return response
}

// BenchmarkSCIMGet measures fetching a user by ID, without network I/O. The user is in two groups.
func BenchmarkSCIMGet(b *testing.B) {
	env := regiontest.NewSCIMEnv(b)
	_, id, _ := strings.Cut(send(env, b, "POST", "/Users",
		`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"u"}`, nil).Header.Get("Location"), "/Users/")
	for _, name := range []string{"a", "b"} {
		send(env, b, "POST", "/Groups",
			fmt.Sprintf(`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":%q,"members":[{"value":%q}]}`,
				name, id), nil)
	}
	r := httptest.NewRequest("GET", env.BaseURL(env.Org)+"/Users/"+id, nil)
	r.Header.Set("Authorization", "Bearer "+env.Token)
	out := &discardWriter{header: make(http.Header)}
	b.ReportAllocs()
	for b.Loop() {
		clear(out.header)
		env.Server.Config.Handler.ServeHTTP(out, r)
	}
	if len(out.header["Etag"]) == 0 {
		b.Fatal(out.header)
	}
}
