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

// adminEnv is a world as its operator sees it: behind a balancer that has the region's name, and without anybody who sends mails.
type adminEnv struct{ *testEnv }

func newAdminEnv(t testing.TB) *adminEnv {
	t.Helper()
	o := &adminEnv{newTestEnv(t, true)}
	o.parts.Dev, o.parts.Mail, o.parts.Phone = false, nil, nil
	o.setPublicURLs("https://us.example.com", "https://us.example.com")
	o.replaceNodes(1)
	return o
}

// adminRequest is one request to the office; zero values are an operator's JSON request.
type adminRequest struct {
	method, path, body string
	contentType        string // "" is application/json where there is a body
	token              string // "" is the operator's, "-" is none
	session            string // a session's token, in place of the operator's
	linkCookie         string // the cookie of a browser that a link opened, in place of the operator's token
	site               string // Sec-Fetch-Site; "" is not sent
	origin             string // Origin; "" is not sent
	host               string // Host; "" is the server's address
	language           string // Accept-Language; "" is not sent
	etag               string // If-None-Match; "" is not sent
	noRedirect         bool   // and shows where it is sent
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
		"Content-Type": a.contentType, "Authorization": strings.TrimPrefix(a.token, "-"), "Sec-Fetch-Site": a.site, "Origin": a.origin,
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

// mustDo asks for something that succeeds and returns the answer's members.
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

// wantProblem checks that an answer is a problem of this status about this field.
func (o *adminEnv) wantProblem(a adminRequest, status int, field string) map[string]any {
	o.t.Helper()
	got := o.do(a)
	var problem map[string]any
	if err := json.Unmarshal([]byte(got.body), &problem); err != nil {
		o.t.Fatalf("%s %s: %d is no problem: %v\n%s", a.method, a.path, got.status, err, got.body)
	}
	if got.status != status || problem["status"] != float64(status) || got.header.Get("Content-Type") != "application/problem+json" {
		o.t.Fatalf("%s %s: %d, want %d\n%s", a.method, a.path, got.status, status, got.body)
	}
	if f, _ := problem["field"].(string); f != field {
		o.t.Fatalf("%s %s: about field %q, want %q\n%s", a.method, a.path, f, field, got.body)
	}
	if problem["type"] == "" || problem["title"] == "" || problem["request_id"] != got.header.Get("X-Request-Id") {
		o.t.Fatalf("half a problem: %s", got.body)
	}
	return problem
}

// createOrganization makes one with SCIM and returns its path.
func (o *adminEnv) createOrganization(slug string) string {
	o.t.Helper()
	created := o.mustDo(http.StatusCreated, adminRequest{method: "POST", path: organizationsPath, body: `{"slug":"` + slug + `","name":"Acme","scim":"active"}`})
	return organizationsPath + "/" + created["id"].(string)
}

const organizationsPath = "/api/v1/organizations"

// sameJSON reports whether two values are the same JSON.
func sameJSON(a, b any) bool {
	x, errX := json.Marshal(a)
	y, errY := json.Marshal(b)
	return errX == nil && errY == nil && bytes.Equal(x, y)
}
