package regiontest

import (
	"encoding/json"
	"net/http"
	"strings"
	"sync"
	"testing"

	"domicile/admin/admintest"
	"domicile/cmd/domicile/node/services/servicestest"
	"domicile/fsm/fsmtest"
	"domicile/httpapi/openapi"
	"domicile/internal/api"
)

// OperatorToken is the operator token that every test region accepts.
const OperatorToken = servicestest.OperatorToken

// AdminEnv is a test region for calling the admin API. It has a single node and cannot send email. The node is
// configured with the region's public URL, as if it were behind a load balancer.
type AdminEnv struct{ *Env }

// NewAdminEnv returns an AdminEnv with an empty ledger.
func NewAdminEnv(t testing.TB) *AdminEnv {
	t.Helper()
	return NewAdminEnvWithLedger(t, admintest.NewLedger(t))
}

// NewAdminEnvWithLedger returns an AdminEnv that uses the given ledger.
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

// Do sends a request and returns the response, whatever its status.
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

// OrganizationsPath is the API's path for the list of organizations.
const OrganizationsPath = "/api/v1/organizations"

// APIRoutes returns the API routes that require a permission. Callers share the result, and must not change it.
var APIRoutes = sync.OnceValue(func() []*openapi.Route {
	var routes []*openapi.Route
	for _, operation := range api.Specs() {
		if operation.Scope != "" {
			routes = append(routes, openapi.NewRoute(operation))
		}
	}
	return routes
})

// CreateAPIKeyAuthHeader creates a region-wide API key with the given JSON fields, and returns it as an Authorization
// header value.
func (env *AdminEnv) CreateAPIKeyAuthHeader(jsonFields string) string {
	return "Bearer " + env.MustDo(http.StatusCreated, AdminRequest{
		Method: "POST", Path: "/api/v1/keys", Body: `{"name":"Mirror",` + jsonFields + `}`,
	})["key"].(string)
}

// FetchJSON sends a request, which must return status 200, and decodes the response.
func FetchJSON[T any](env *AdminEnv, a AdminRequest) (result T) {
	env.T.Helper()
	if got := env.Do(a); got.Status != http.StatusOK || json.Unmarshal([]byte(got.Body), &result) != nil {
		env.T.Fatalf("%s: %d %s", a.Path, got.Status, got.Body)
	}
	return result
}
