package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"domicile/oidc/oidctest"
	"domicile/test/region"
	"domicile/test/wait"
)

const invoicesAPI = "https://invoices.example"

// These are the results of an introspection. Any other result is a description of the unexpected response.
const (
	tokenActive     = "active"
	tokenInactive   = "inactive"
	nodeUnavailable = "unavailable"
)

// Once a revocation has been acknowledged, no node reports its tokens as active. The test accepts only the first answer,
// because the guarantee has no delay.
func TestIntrospection_reflectsAcknowledgedRevocationsOnEveryNode(t *testing.T) {
	t.Parallel()
	var users []oidctest.User
	for _, login := range []string{"ada", "bob", "cyd", "dan", "eve", "fay", "gus", "hal", "ivy"} {
		users = append(users, newIdPUser(login, login))
	}
	f := newAPIFixture(t, users...)
	bystander := f.newUserWithTokens(t, f.Nodes[0], users[0])
	t.Run("deactivated users", func(t *testing.T) {
		for i, user := range users[3:] {
			leaver := f.newUserWithTokens(t, f.Nodes[i/2], user)
			f.requireResult(t, f.Nodes, tokenActive, leaver.tokens...)
			f.setUserActive(t, f.Nodes[i%3], leaver.id, false)
			f.requireResult(t, f.Nodes, tokenInactive, leaver.tokens...)
		}
		f.requireResult(t, f.Nodes, tokenActive, bystander.tokens...)
	})
	t.Run("revoked machine clients", func(t *testing.T) {
		for _, node := range f.Nodes {
			machine := f.newMachineWithToken(t, node)
			f.requireResult(t, f.Nodes, tokenActive, machine.tokens...)
			if err := f.revokeMachine(t.Context(), node, machine.id); err != nil {
				t.Fatal(err)
			}
			f.requireResult(t, f.Nodes, tokenInactive, machine.tokens...)
		}
	})
	t.Run("isolated node", func(t *testing.T) { f.testIsolatedNode(t, bystander, users[1], users[2]) })
}

// testIsolatedNode isolates a follower, which then keeps serving its local state until the cutoff.
func (f *apiFixture) testIsolatedNode(t *testing.T, bystander tokenHolder, leaverUser, newcomerUser oidctest.User) {
	leader, followers := findRoles(t, f.Region)
	isolated, follower := followers[0], followers[1]
	leaver, machine := f.newUserWithTokens(t, leader, leaverUser), f.newMachineWithToken(t, leader)
	f.requireResult(t, f.Nodes, tokenActive, append(machine.tokens, leaver.tokens...)...)

	// This read confirms the node's state, so the node must serve that state until the cutoff has passed.
	confirmed := time.Now()
	mustSucceed(t, f.CallAdmin(t.Context(), isolated, http.MethodGet, "/organizations/"+f.org.ID, nil, nil))
	f.Isolate(isolated)
	since := time.Now()
	requireActiveUntilCutoff := func(tokens []string) {
		t.Helper()
		for _, token := range tokens {
			result := f.introspect(isolated, token)
			if age := time.Since(confirmed); result != tokenActive && (result != nodeUnavailable || age < cutoff) {
				t.Fatalf("a token is %s at the isolated node, %s after its state was confirmed", result, age)
			}
		}
	}
	var group sync.WaitGroup
	defer group.Wait()
	revoke := func(what string, holder tokenHolder, send func() error) {
		group.Go(func() {
			if err := send(); err != nil {
				t.Errorf("%s: %v", what, err)
			}
			t.Logf("%s was acknowledged %s after the partition began", what, time.Since(since))
			f.requireResult(t, []*region.Node{isolated}, nodeUnavailable, holder.tokens...)
			f.requireResult(t, []*region.Node{leader, follower}, tokenInactive, holder.tokens...)
		})
	}
	revoke("the machine client's revocation", machine, func() error { return f.revokeMachine(t.Context(), follower, machine.id) })
	revoke("the deactivation", leaver, func() error { return f.patchActive(t.Context(), leader, leaver.id, false) })
	wait.Until(t, "the deactivation is applied", func() bool { return f.introspect(follower, leaver.tokens[0]) == tokenInactive })
	// An identity provider retries a slow request. The retry changes nothing, but the isolated node still admits the user.
	requireActiveUntilCutoff(leaver.tokens)
	for _, node := range []*region.Node{leader, follower} {
		revoke("the retry at "+node.Name, leaver, func() error { return f.patchActive(t.Context(), node, leaver.id, false) })
	}

	// The isolated node does not know these two, so only an error is a correct response, even before the cutoff.
	newcomers := append(f.newUserWithTokens(t, follower, newcomerUser).tokens, f.newMachineWithToken(t, follower).tokens...)
	for _, token := range newcomers {
		group.Go(func() { f.requireResult(t, []*region.Node{isolated}, nodeUnavailable, token) })
	}
	for time.Since(since) <= cutoff {
		requireActiveUntilCutoff(bystander.tokens)
		time.Sleep(50 * time.Millisecond)
	}
	f.requireResult(t, []*region.Node{isolated}, nodeUnavailable, bystander.tokens...)
	group.Wait()

	f.Reconnect(isolated)
	// One answer does not prove that the node is back. Its first confirmation may have begun almost a cutoff ago.
	wait.Until(t, "the isolated node has caught up", func() bool { return isolated.IsReady(t.Context()) })
	f.requireResult(t, f.Nodes, tokenActive, append(newcomers, bystander.tokens...)...)
	f.requireResult(t, f.Nodes, tokenInactive, append(machine.tokens, leaver.tokens...)...)
}

// An apiFixture is a fixture with an API and an application that may call it.
type apiFixture struct {
	*fixture
	app, api    clientCredentials
	redirectURI string
}

type clientCredentials struct {
	ID     string `json:"id"`
	Secret string `json:"client_secret"`
}

// A tokenHolder is a user or a machine client, with its access tokens.
type tokenHolder struct {
	id     string
	tokens []string
}

func newAPIFixture(t *testing.T, users ...oidctest.User) *apiFixture {
	t.Helper()
	callback := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(callback.Close)
	r := startRegion(t, func(o *region.Options) { o.Relays = true })
	f := &apiFixture{fixture: newFixture(t, r, users...), redirectURI: callback.URL + "/callback"}
	f.app = f.createClient(t, r.Nodes[0], "/applications", map[string]any{
		"name": "Billing", "redirect_uris": []string{f.redirectURI}, "pkce_optional": true,
		"bind_apis": false, // so that the API accepts opaque tokens too
	})
	f.api = f.createClient(t, r.Nodes[0], "/apis", map[string]any{
		"name": "Invoices", "identifier": invoicesAPI, "applications": []string{f.app.ID},
		"scopes": []string{"read"}, "machine_scopes": []string{"read"},
	})
	if err := r.AwaitSigningKeys(t.Context()); err != nil {
		t.Fatal(err)
	}
	return f
}

func (f *apiFixture) createClient(t *testing.T, node *region.Node, path string, body map[string]any) (c clientCredentials) {
	t.Helper()
	if err := f.CallAdmin(t.Context(), node, http.MethodPost, path, body, &c); err != nil {
		t.Fatal(err)
	}
	return c
}

// newUserWithTokens provisions a user, signs them in through one node, and obtains a JWT and an opaque access token.
func (f *apiFixture) newUserWithTokens(t *testing.T, node *region.Node, user oidctest.User) tokenHolder {
	t.Helper()
	holder := tokenHolder{id: f.provisionUser(t, node, user)}
	browser := oidctest.NewBrowser(rerouteTransport{from: hostOf(f.Nodes[0]), to: hostOf(node), pathPrefix: "/"})
	for _, resource := range []string{invoicesAPI, ""} {
		query := url.Values{
			"response_type": {"code"}, "client_id": {f.app.ID}, "redirect_uri": {f.redirectURI}, "scope": {"openid read"},
			"resource": {resource}, "login_hint": {user.Email},
		}
		resp, trail, err := browser.SignIn(t.Context(), f.Nodes[0].URL+"/oidc/authorize?"+query.Encode(), user.Email, password)
		if err != nil || !resp.Request.URL.Query().Has("code") {
			t.Fatalf("sign in %s: %v; visited %s", user.Email, err, strings.Join(trail, " → "))
		}
		token := f.requestAccessToken(t, node, f.app, url.Values{
			"grant_type": {"authorization_code"}, "code": resp.Request.URL.Query()["code"], "redirect_uri": {f.redirectURI},
		})
		if isJWT := strings.Contains(token, "."); isJWT != (resource != "") {
			t.Fatalf("the token for the resource %q has the wrong format", resource)
		}
		holder.tokens = append(holder.tokens, token)
	}
	return holder
}

func (f *apiFixture) newMachineWithToken(t *testing.T, node *region.Node) tokenHolder {
	t.Helper()
	client := f.createClient(t, node, "/organizations/"+f.org.ID+"/machine-clients",
		map[string]any{"name": "Accounting", "api": invoicesAPI, "scopes": []string{"read"}})
	token := f.requestAccessToken(t, node, client, url.Values{"grant_type": {"client_credentials"}})
	return tokenHolder{client.ID, []string{token}}
}

func (f *apiFixture) revokeMachine(ctx context.Context, node *region.Node, id string) error {
	return f.CallAdmin(ctx, node, http.MethodDelete, "/organizations/"+f.org.ID+"/machine-clients/"+id, nil, nil)
}

// postAsClient posts a form with a client's credentials, and returns the response with its decoded body.
func (f *apiFixture) postAsClient(address string, c clientCredentials, form url.Values) (*http.Response, map[string]any, error) {
	form.Set("client_id", c.ID)
	form.Set("client_secret", c.Secret)
	resp, err := f.Client.PostForm(address, form)
	if err != nil {
		return nil, nil, err
	}
	defer resp.Body.Close()
	var body map[string]any
	err = json.NewDecoder(resp.Body).Decode(&body)
	return resp, body, err
}

func (f *apiFixture) requestAccessToken(t *testing.T, node *region.Node, c clientCredentials, form url.Values) string {
	t.Helper()
	_, body, err := f.postAsClient(node.URL+"/oidc/token", c, form)
	token, ok := body["access_token"].(string)
	if !ok {
		t.Fatalf("token request at %s: %v, %v", node.Name, body, err)
	}
	return token
}

func (f *apiFixture) introspect(node *region.Node, token string) string {
	resp, body, err := f.postAsClient(node.URL+"/oidc/introspect", f.api, url.Values{"token": {token}})
	switch {
	case err != nil:
		return err.Error()
	case resp.StatusCode == http.StatusOK && body["active"] == true:
		return tokenActive
	case resp.StatusCode == http.StatusOK && body["active"] == false:
		return tokenInactive
	case resp.StatusCode == http.StatusServiceUnavailable && resp.Header.Get("Retry-After") != "" && body["active"] == nil:
		return nodeUnavailable
	}
	return fmt.Sprintf("status %d: %v", resp.StatusCode, body)
}

// requireResult introspects every token at every node at the same time, so that no node gets extra time to catch up.
// If an answer is expected, a node that has lost its leader may first respond with 503.
func (f *apiFixture) requireResult(t *testing.T, nodes []*region.Node, want string, tokens ...string) {
	t.Helper()
	results := make([]string, len(nodes)*len(tokens))
	var group sync.WaitGroup
	for i := range results {
		node, token := nodes[i/len(tokens)], tokens[i%len(tokens)]
		group.Go(func() {
			for deadline := time.Now().Add(wait.Timeout); ; time.Sleep(100 * time.Millisecond) {
				results[i] = f.introspect(node, token)
				if results[i] == want || results[i] != nodeUnavailable || !f.hasLostLeader(t.Context(), node) ||
					time.Now().After(deadline) {
					return
				}
			}
		})
	}
	group.Wait()
	for i, got := range results {
		if got != want {
			t.Errorf("token %d at %s: %s, want %s", i%len(tokens), nodes[i/len(tokens)].Name, got, want)
		}
	}
}
