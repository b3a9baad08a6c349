package httpapi_test

import (
	"bytes"
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"domicile/cmd/domicile/node/services/servicestest"
)

const operatorToken = servicestest.OperatorToken

// adminEnv is a test region for calling the admin API. It has a single node that is configured with the region's public
// URL, as if behind a load balancer, and it cannot send email.
type adminEnv struct{ *testEnv }

func newAdminEnv(t testing.TB) *adminEnv {
	t.Helper()
	o := &adminEnv{newTestEnv(t, true)}
	o.parts.Dev = false
	o.parts.Mail = nil
	o.parts.Phone = nil
	o.setPublicURLs("https://us.example.com", "https://us.example.com")
	o.replaceNodes(1)
	return o
}

// adminRequest describes a request to an adminEnv. By default, it is sent as JSON with the operator token.
type adminRequest struct {
	method, path, body string
	contentType        string // defaults to application/json if there is a body
	token              string // Authorization header; defaults to the operator token, and "-" omits the header
	session            string // session token, sent instead of the operator token
	linkCookie         string // cookie set by opening a link, sent instead of the operator token
	site               string // Sec-Fetch-Site header; omitted if empty
	origin             string // Origin header; omitted if empty
	host               string // Host header; defaults to the server's address
	language           string // Accept-Language header; omitted if empty
	etag               string // If-None-Match header; omitted if empty
	noRedirect         bool   // return redirects instead of following them
}

func (o *adminEnv) do(a adminRequest) reply {
	o.t.Helper()
	if a.contentType == "" && a.body != "" {
		a.contentType = "application/json"
	}
	if a.token == "" && a.session == "" && a.linkCookie == "" {
		a.token = "Bearer " + operatorToken
	}
	req := o.newRequest(a.method, a.path, a.body)
	req.Host = a.host
	for name, value := range map[string]string{
		"Content-Type": a.contentType, "Authorization": strings.TrimPrefix(a.token, "-"), "Sec-Fetch-Site": a.site,
		"Origin":          a.origin,
		"Accept-Language": a.language, "If-None-Match": a.etag,
	} {
		if value != "" {
			req.Header.Set(name, value)
		}
	}
	for name, value := range map[string]string{"__Host-domicile_session": a.session, "__Host-domicile_visit": a.linkCookie} {
		if value != "" {
			req.AddCookie(&http.Cookie{Name: name, Value: value})
		}
	}
	client := *o.server.Client()
	if a.noRedirect {
		client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	}
	return o.roundTrip(client.Do, req)
}

// mustDo sends a request, fails the test unless the response has the given status, and returns the decoded JSON body.
func (o *adminEnv) mustDo(status int, a adminRequest) map[string]any {
	o.t.Helper()
	got := o.do(a)
	if got.status != status {
		o.t.Fatalf("%s %s: %d, want %d\n%s", a.method, a.path, got.status, status, got.body)
	}
	decoded := make(map[string]any)
	if got.body != "" {
		if err := json.Unmarshal([]byte(got.body), &decoded); err != nil {
			o.t.Fatalf("%s %s: %v\n%s", a.method, a.path, err, got.body)
		}
	}
	return decoded
}

// wantProblem sends a request and checks that the response is a problem document with the given status and field. It
// returns the decoded document.
func (o *adminEnv) wantProblem(a adminRequest, status int, field string) map[string]any {
	o.t.Helper()
	got := o.do(a)
	var problem map[string]any
	if err := json.Unmarshal([]byte(got.body), &problem); err != nil {
		o.t.Fatalf("%s %s: response with status %d is not a problem document: %v\n%s", a.method, a.path, got.status,
			err, got.body)
	}
	if got.status != status || problem["status"] != float64(status) ||
		got.header.Get("Content-Type") != "application/problem+json" {
		o.t.Fatalf("%s %s: %d, want %d\n%s", a.method, a.path, got.status, status, got.body)
	}
	if f, _ := problem["field"].(string); f != field {
		o.t.Fatalf("%s %s: field = %q, want %q\n%s", a.method, a.path, f, field, got.body)
	}
	if problem["type"] == "" || problem["title"] == "" || problem["request_id"] != got.header.Get("X-Request-Id") {
		o.t.Fatalf("incomplete problem document: %s", got.body)
	}
	return problem
}

// createOrganization creates an organization with SCIM enabled and returns its API path.
func (o *adminEnv) createOrganization(slug string) string {
	o.t.Helper()
	created := o.mustDo(http.StatusCreated, adminRequest{
		method: "POST", path: organizationsPath, body: `{"slug":"` + slug + `","name":"Acme","scim":"active"}`,
	})
	return organizationsPath + "/" + created["id"].(string)
}

const organizationsPath = "/api/v1/organizations"

// sameJSON reports whether a and b have the same JSON encoding.
func sameJSON(a, b any) bool {
	x, errX := json.Marshal(a)
	y, errY := json.Marshal(b)
	return errX == nil && errY == nil && bytes.Equal(x, y)
}
