package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"testing"
	"time"

	"domicile/fsm/levels"
	"domicile/oidc/oidctest"
	"domicile/test/region"
	"domicile/test/wait"
)

// binary is built once for all tests.
var binary string

// Most tests run in parallel, because they mostly wait. Tests that keep a region busy and count its errors do not.
func TestMain(m *testing.M) { os.Exit(region.BuildAndRunTests(m, &binary)) }

// startRegion starts a region for one test and waits until the region's ledger has reached the current level.
func startRegion(t *testing.T, change func(*region.Options)) *region.Region {
	t.Helper()
	o := region.Options{Binary: binary}
	if change != nil {
		change(&o)
	}
	r := region.New(t, o)
	wait.Until(t, "the ledger is at the current level", func() bool { return r.AwaitLevel(t.Context(), levels.Max) == nil })
	return r
}

// A fixture is a region that has one organization with a SCIM token and an identity provider.
type fixture struct {
	*region.Region
	org      region.Organization
	idp      *oidctest.Provider
	idpUsers []oidctest.User
	elections
}

const (
	password     = "correct horse"
	clientSecret = "canary-client-secret-6b1f0c"
)

// newIdPUser returns a user for the identity provider. Call provisionUser to create the user in the region.
func newIdPUser(login, name string) oidctest.User {
	return oidctest.User{
		Subject: "sub-" + login, Email: login + "@acme.example", EmailVerified: true, Name: name, Password: password,
	}
}

func newFixture(t *testing.T, r *region.Region, users ...oidctest.User) *fixture {
	t.Helper()
	idp, err := oidctest.New(oidctest.Config{Users: users, Clients: []oidctest.Client{{ID: "acme", Secret: clientSecret}}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(idp.Close)
	f := &fixture{Region: r, idp: idp, idpUsers: users}
	f.expectNoElection(t, r.Nodes[0])
	if f.org, err = r.NewOrganization(t.Context(), r.Nodes[0], "acme", "", "acme.example"); err != nil {
		t.Fatal(err)
	}
	body := map[string]any{
		"issuer": idp.Issuer(), "client_id": "acme", "client_secret": clientSecret, "auth_method": "client_secret_basic",
	}
	if err := r.CallAdmin(t.Context(), r.Nodes[0], http.MethodPost, "/organizations/"+f.org.ID+"/connections", body,
		nil); err != nil {
		t.Fatal(err)
	}
	return f
}

// callSCIM sends a SCIM request to a node and returns the status and the decoded body. It repeats a read that fails because
// the node has lost its leader.
func (f *fixture) callSCIM(t *testing.T, node *region.Node, method, path string, body any) (int, map[string]any) {
	t.Helper()
	var status int
	var raw []byte
	var err error
	wait.Until(t, node.Name+" has a leader", func() bool {
		status, raw, err = region.SendJSONRequest(t.Context(), f.Client, method, f.org.SCIMBaseURL(node)+path, f.org.Token,
			"application/scim+json", body)
		return method != http.MethodGet || status != http.StatusServiceUnavailable || !f.hasLostLeader(t.Context(), node)
	})
	if err != nil {
		t.Fatalf("%s %s at %s: %v", method, path, node.Name, err)
	}
	resp := map[string]any{}
	if len(raw) > 0 {
		if err := json.Unmarshal(raw, &resp); err != nil {
			t.Fatalf("%s %s at %s: %v in %.200s", method, path, node.Name, err, raw)
		}
	}
	return status, resp
}

// provisionUser creates a user over SCIM at the given node and returns the user ID.
func (f *fixture) provisionUser(t *testing.T, node *region.Node, p oidctest.User) string {
	t.Helper()
	status, resp := f.callSCIM(t, node, http.MethodPost, "/Users", map[string]any{
		"schemas":  []string{"urn:ietf:params:scim:schemas:core:2.0:User"},
		"userName": p.Email, "displayName": p.Name, "externalId": "ext-" + p.Subject, "active": true,
		"emails": []map[string]any{{"value": p.Email, "type": "work", "primary": true}},
	})
	if status != http.StatusCreated {
		t.Fatalf("create %s at %s: status %d: %v", p.Email, node.Name, status, resp)
	}
	return resp["id"].(string)
}

func (f *fixture) setUserActive(t *testing.T, node *region.Node, id string, active bool) {
	t.Helper()
	mustSucceed(t, f.patchActive(t.Context(), node, id, active))
}

// patchActive activates or deactivates a user, and can be called from any goroutine.
// Like an identity provider, it retries after a 503, which the node returns if an election takes longer than a write may wait.
func (f *fixture) patchActive(ctx context.Context, node *region.Node, id string, active bool) error {
	for deadline := time.Now().Add(wait.Timeout); ; time.Sleep(time.Second) {
		status, body, err := region.SendJSONRequest(ctx, f.Client, http.MethodPatch, f.org.SCIMBaseURL(node)+"/Users/"+id,
			f.org.Token, "application/scim+json", map[string]any{
				"schemas":    []string{"urn:ietf:params:scim:api:messages:2.0:PatchOp"},
				"Operations": []map[string]any{{"op": "replace", "value": map[string]any{"active": active}}},
			})
		if err != nil || status == http.StatusOK {
			return err
		}
		if status != http.StatusServiceUnavailable || !f.hasLostLeader(ctx, node) || time.Now().After(deadline) {
			return fmt.Errorf("change %s at %s: status %d: %s", id, node.Name, status, body)
		}
	}
}

// signIn starts a sign-in at one node and sends the callback to another. The returned browser's cookies are valid for
// every node, because all nodes are on 127.0.0.1.
func (f *fixture) signIn(t *testing.T, start, finish *region.Node, p oidctest.User) (*oidctest.Browser, *http.Response) {
	t.Helper()
	browser := oidctest.NewBrowser(rerouteTransport{from: hostOf(f.Nodes[0]), to: hostOf(finish), pathPrefix: "/signin-oidc/"})
	resp, trail, err := browser.SignIn(t.Context(), start.URL+"/login", p.Email, p.Password)
	if err != nil {
		t.Fatalf("sign in %s: %v; visited %s", p.Email, err, strings.Join(trail, " → "))
	}
	if last := trail[len(trail)-1]; !strings.Contains(last, "/signin-oidc/") && !strings.HasSuffix(last, "/") {
		body, _ := io.ReadAll(resp.Body)
		t.Fatalf("the sign-in of %s did not finish; visited %s\n%s", p.Email, strings.Join(trail, " → "), body)
	}
	return browser, resp
}

// getSession requests the browser's session from a node, and returns the status and the decoded body.
func (f *fixture) getSession(t *testing.T, browser *oidctest.Browser, node *region.Node) (int, map[string]any) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, node.URL+"/api/v1/session", nil)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := browser.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	body := map[string]any{}
	if err := json.NewDecoder(resp.Body).Decode(&body); err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, body
}

func hostOf(node *region.Node) string { return strings.TrimPrefix(node.URL, "http://") }

// rerouteTransport simulates a load balancer. If a request's path starts with pathPrefix, the request is rerouted from
// one host to another.
type rerouteTransport struct{ from, to, pathPrefix string }

func (r rerouteTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	if request.URL.Host == r.from && strings.HasPrefix(request.URL.Path, r.pathPrefix) {
		request = request.Clone(request.Context())
		request.URL = &url.URL{Scheme: "http", Host: r.to, Path: request.URL.Path, RawQuery: request.URL.RawQuery}
	}
	return http.DefaultTransport.RoundTrip(request)
}
