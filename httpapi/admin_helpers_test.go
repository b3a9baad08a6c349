package httpapi_test

import (
	"bytes"
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"domicile/admin/admintest"
	"domicile/cmd/domicile/node/services/servicestest"
	"domicile/fsm/fsmtest"
)

const OperatorToken = servicestest.OperatorToken

// AdminEnv is a test region for calling the admin API. It has a single node and cannot send email. The node is
// configured with the region's public URL, as if it were behind a load balancer.
type AdminEnv struct{ *Env }

func NewAdminEnv(t testing.TB) *AdminEnv {
	t.Helper()
	return NewAdminEnvWithLedger(t, admintest.NewLedger(t))
}

func NewAdminEnvWithLedger(t testing.TB, ledger *fsmtest.Ledger) *AdminEnv {
	t.Helper()
	env := &AdminEnv{NewEnvWithLedger(t, ledger, true)}
	env.Parts.Dev = false
	env.Parts.Mail = nil
	env.Parts.Phone = nil
	env.setPublicURLs("https://us.example.com", "https://us.example.com")
	env.ReplaceNodes(1)
	return env
}

// AdminRequest describes a request to an AdminEnv. By default, it is sent as JSON with the operator token.
type AdminRequest struct {
	Method, Path, Body string
	ContentType        string // defaults to application/json if there is a body
	Token              string // Authorization header; defaults to the operator token, and "-" omits the header
	Session            string // session token, sent instead of the operator token
	LinkCookie         string // cookie set by opening a link, sent instead of the operator token
	Site               string // Sec-Fetch-Site header; omitted if empty
	Origin             string // Origin header; omitted if empty
	Host               string // Host header; defaults to the server's address
	Language           string // Accept-Language header; omitted if empty
	ETag               string // If-None-Match header; omitted if empty
	NoRedirect         bool   // return redirects instead of following them
}

func (env *AdminEnv) Do(a AdminRequest) Reply {
	env.T.Helper()
	if a.ContentType == "" && a.Body != "" {
		a.ContentType = "application/json"
	}
	if a.Token == "" && a.Session == "" && a.LinkCookie == "" {
		a.Token = "Bearer " + OperatorToken
	}
	req := env.NewRequest(a.Method, a.Path, a.Body)
	req.Host = a.Host
	for name, value := range map[string]string{
		"Content-Type": a.ContentType, "Authorization": strings.TrimPrefix(a.Token, "-"), "Sec-Fetch-Site": a.Site,
		"Origin":          a.Origin,
		"Accept-Language": a.Language, "If-None-Match": a.ETag,
	} {
		if value != "" {
			req.Header.Set(name, value)
		}
	}
	for name, value := range map[string]string{"__Host-domicile_session": a.Session, "__Host-domicile_visit": a.LinkCookie} {
		if value != "" {
			req.AddCookie(&http.Cookie{Name: name, Value: value})
		}
	}
	client := *env.Server.Client()
	if a.NoRedirect {
		client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	}
	return env.RoundTrip(client.Do, req)
}

// MustDo sends a request, fails the test unless the response has the given status, and returns the decoded JSON body.
func (env *AdminEnv) MustDo(status int, a AdminRequest) map[string]any {
	env.T.Helper()
	got := env.Do(a)
	if got.Status != status {
		env.T.Fatalf("%s %s: %d, want %d\n%s", a.Method, a.Path, got.Status, status, got.Body)
	}
	decoded := make(map[string]any)
	if got.Body != "" {
		if err := json.Unmarshal([]byte(got.Body), &decoded); err != nil {
			env.T.Fatalf("%s %s: %v\n%s", a.Method, a.Path, err, got.Body)
		}
	}
	return decoded
}

// WantProblem sends a request and checks that the response is a problem document with the given status and field. It
// returns the decoded document.
func (env *AdminEnv) WantProblem(a AdminRequest, status int, field string) map[string]any {
	env.T.Helper()
	got := env.Do(a)
	var problem map[string]any
	if err := json.Unmarshal([]byte(got.Body), &problem); err != nil {
		env.T.Fatalf("%s %s: response with status %d is not a problem document: %v\n%s", a.Method, a.Path, got.Status,
			err, got.Body)
	}
	if got.Status != status || problem["status"] != float64(status) ||
		got.Header.Get("Content-Type") != "application/problem+json" {
		env.T.Fatalf("%s %s: %d, want %d\n%s", a.Method, a.Path, got.Status, status, got.Body)
	}
	if f, _ := problem["field"].(string); f != field {
		env.T.Fatalf("%s %s: field = %q, want %q\n%s", a.Method, a.Path, f, field, got.Body)
	}
	if problem["type"] == "" || problem["title"] == "" || problem["request_id"] != got.Header.Get("X-Request-Id") {
		env.T.Fatalf("incomplete problem document: %s", got.Body)
	}
	return problem
}

// CreateOrganization creates an organization with SCIM enabled and returns its API path.
func (env *AdminEnv) CreateOrganization(slug string) string {
	env.T.Helper()
	created := env.MustDo(http.StatusCreated, AdminRequest{
		Method: "POST", Path: OrganizationsPath, Body: `{"slug":"` + slug + `","name":"Acme","scim":"active"}`,
	})
	return OrganizationsPath + "/" + created["id"].(string)
}

const OrganizationsPath = "/api/v1/organizations"

// EqualJSON reports whether a and b have the same JSON encoding.
func EqualJSON(a, b any) bool {
	x, errX := json.Marshal(a)
	y, errY := json.Marshal(b)
	return errX == nil && errY == nil && bytes.Equal(x, y)
}
