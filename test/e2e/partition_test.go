package e2e

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"domicile/oidc/oidctest"
	"domicile/test/region"
	"domicile/test/wait"
)

// cutoff is how long a node may keep serving from its local state after its last contact with the other nodes.
const cutoff = 5 * time.Second

// A node that is partitioned from the others may serve requests from its local state only until the cutoff. It must
// never respond with 401, and it must catch up once the partition heals. The test isolates first a follower and then
// the leader. Meanwhile, the other nodes deactivate a user, sign in another user, and create a SCIM token.
func TestAttack37_isolatedNodeStopsServingAfterCutoff(t *testing.T) {
	t.Parallel()
	r := startRegion(t, func(o *region.Options) { o.Relays = true })
	activeUser := newIdPUser("bob", "Bob")
	leavers := []oidctest.User{newIdPUser("ada", "Ada Byron"), newIdPUser("eve", "Eve")}
	newcomers := []oidctest.User{newIdPUser("dan", "Dan"), newIdPUser("fay", "Fay")}
	f := newFixture(t, r, slices.Concat([]oidctest.User{activeUser}, leavers, newcomers)...)
	ids := make(map[string]string)
	for _, p := range f.idpUsers {
		ids[p.Email] = f.provisionUser(t, r.Nodes[0], p)
	}
	activeCookies := f.signInThroughNode(t, r.Nodes[0], activeUser)
	for i, role := range []string{"follower", "leader"} {
		leader, followers := findRoles(t, r)
		p := partitionScenario{
			fixture: f, activeSession: activeCookies, endedSession: f.signInThroughNode(t, leader, leavers[i]),
			isolated: followers[0], others: []*region.Node{leader, followers[1]},
		}
		if role == "leader" {
			p.isolated, p.others = leader, followers
		}
		t.Run(role, func(t *testing.T) { p.run(t, ids[leavers[i].Email], newcomers[i]) })
	}
}

// signInThroughNode signs a user in through a single node and returns the session cookie.
func (f *fixture) signInThroughNode(t *testing.T, node *region.Node, p oidctest.User) []*http.Cookie {
	t.Helper()
	browser := oidctest.NewBrowser(rerouteTransport{from: hostOf(f.Nodes[0]), to: hostOf(node), pathPrefix: "/"})
	resp, trail, err := browser.SignIn(t.Context(), node.URL+"/login", p.Email, p.Password)
	if err != nil || resp.StatusCode != http.StatusOK {
		t.Fatalf("sign in %s: %v, %v; visited %s", p.Email, resp, err, strings.Join(trail, " → "))
	}
	return f.cookiesOf(t, browser, "domicile_session")
}

// A partitionScenario is a test scenario in which one node is isolated from the others.
type partitionScenario struct {
	*fixture
	isolated                    *region.Node
	others                      []*region.Node
	activeSession, endedSession []*http.Cookie // session cookies
}

func (p *partitionScenario) run(t *testing.T, leaverID string, newcomer oidctest.User) {
	for _, cookies := range [][]*http.Cookie{p.endedSession, p.activeSession} {
		p.awaitSessionStatus(t, p.isolated, cookies, http.StatusOK)
	}
	p.Isolate(p.isolated)
	since := time.Now()
	p.setUserActive(t, p.others[0], leaverID, false)
	p.awaitSessionStatus(t, p.others[1], p.activeSession, http.StatusOK) // the election may have outlasted the cutoff
	fresh := p.signInThroughNode(t, p.others[1], newcomer)
	var created struct{ Token string }
	err := p.CallAdmin(t.Context(), p.others[0], http.MethodPost, "/organizations/"+p.org.ID+"/scim-tokens",
		map[string]any{"name": "newer"}, &created)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("the other nodes finished their changes %s after the partition began", time.Since(since))
	var group sync.WaitGroup
	for _, q := range p.newProbes(leaverID, fresh, created.Token) {
		group.Go(func() { p.repeatProbe(t, q, since) })
	}
	group.Wait()

	p.Reconnect(p.isolated)
	for _, node := range p.Nodes {
		p.awaitSessionStatus(t, node, p.activeSession, http.StatusOK)
		p.awaitSessionStatus(t, node, fresh, http.StatusOK)
		p.awaitSessionStatus(t, node, p.endedSession, http.StatusUnauthorized)
		wait.Until(t, node.Name+" accepts the new token", func() bool {
			status, _, err := region.SendJSONRequest(t.Context(), p.Client, http.MethodGet,
				p.org.SCIMBaseURL(node)+"/Users/"+leaverID,
				created.Token, "", nil)
			return err == nil && status == http.StatusOK
		})
	}
}

// awaitSessionStatus waits until a node responds to a session request with the expected status.
func (p *partitionScenario) awaitSessionStatus(t *testing.T, node *region.Node, cookies []*http.Cookie, want int) {
	t.Helper()
	wait.Until(t, node.Name+" returns the expected session status", func() bool {
		resp := p.getWithCookies(t, node, "/api/v1/session", cookies)
		if resp != nil && resp.StatusCode != want && resp.StatusCode != http.StatusServiceUnavailable {
			t.Fatalf("%s returned status %d for a session, want %d or 503", node.Name, resp.StatusCode, want)
		}
		return resp != nil && resp.StatusCode == want
	})
}

// A probe is an authenticated request that is sent to the isolated node.
type probe struct {
	name, method, path string
	local              bool // the node may respond from its local state until the cutoff time has elapsed
	cookies            []*http.Cookie
	token, body        string
}

// newProbes returns requests for each kind of service that requires authentication. Some use a session or token that
// was created after the partition began, and is therefore unknown to the isolated node.
func (p *partitionScenario) newProbes(leaverID string, fresh []*http.Cookie, newToken string) []probe {
	scim := strings.TrimPrefix(p.org.SCIMBaseURL(p.isolated), p.isolated.URL)
	patch := `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[{"op":"replace","path":"active","value":true}]}`
	const session, sessions, verify = "/api/v1/session", "/api/v1/session/sessions", "/auth/verify"
	return []probe{
		{name: "session", path: session, local: true, cookies: p.activeSession},
		{name: "session that has ended", path: session, local: true, cookies: p.endedSession},
		{name: "new session", path: session, cookies: fresh},
		{name: "own sessions", path: sessions, cookies: p.activeSession},
		{name: "own sessions, to end them", method: http.MethodDelete, path: sessions, cookies: p.activeSession},
		{name: "front page", path: "/", local: true, cookies: p.activeSession},
		{name: "proxy", path: verify, local: true, cookies: p.activeSession},
		{name: "proxy, session that has ended", path: verify, local: true, cookies: p.endedSession},
		{name: "proxy, new session", path: verify, cookies: fresh},
		{name: "SCIM read", path: scim + "/Users/" + leaverID, token: p.org.Token},
		{name: "SCIM list", path: scim + "/Users", token: p.org.Token},
		{name: "SCIM write", method: http.MethodPatch, path: scim + "/Users/" + leaverID, token: p.org.Token, body: patch},
		{name: "SCIM read with a new token", path: scim + "/Users", token: newToken},
		{name: "operator's read", path: "/api/v1/organizations/" + p.org.ID, token: p.Operator},
		{
			name: "operator's write", method: http.MethodDelete,
			path: "/api/v1/organizations/" + p.org.ID + "/scim-tokens/none", token: p.Operator,
		},
	}
}

// repeatProbe sends a probe repeatedly until the cutoff time has elapsed. A request that cannot be served from local
// state is slow, because the isolated node first tries to reach its peers.
func (p *partitionScenario) repeatProbe(t *testing.T, q probe, since time.Time) {
	late, enough := 0, 1
	if q.local {
		enough = 50
	}
	served, last := 0, time.Duration(0)
	for late < enough {
		after := time.Since(since)
		resp, err := p.sendProbe(t, q)
		switch {
		case err != nil:
			t.Errorf("%s: %v", q.name, err)
			return
		case resp.StatusCode == http.StatusServiceUnavailable:
			if resp.Header.Get("Retry-After") == "" {
				t.Errorf("%s: no Retry-After", q.name)
			}
		case resp.StatusCode == http.StatusOK && q.local && after <= cutoff:
			served, last = served+1, after
		default:
			t.Errorf("%s: status %d for a request sent %s after the partition began", q.name, resp.StatusCode, after)
			return
		}
		if after > cutoff {
			late++
		}
		time.Sleep(20 * time.Millisecond)
	}
	if q.local {
		t.Logf("%s: served %d times, most recently %s after the partition began", q.name, served, last)
	}
}

func (p *partitionScenario) sendProbe(t *testing.T, q probe) (*http.Response, error) {
	request, err := http.NewRequestWithContext(t.Context(), cmp.Or(q.method, http.MethodGet), p.isolated.URL+q.path,
		strings.NewReader(q.body))
	if err != nil {
		return nil, err
	}
	for _, cookie := range q.cookies {
		request.AddCookie(cookie)
	}
	if q.token != "" {
		request.Header.Set("Authorization", "Bearer "+q.token)
	}
	if q.body != "" {
		request.Header.Set("Content-Type", "application/scim+json")
	}
	request.Header.Set("Sec-Fetch-Site", "same-origin")
	resp, err := p.Client.Do(request)
	if err != nil {
		return nil, err
	}
	return resp, resp.Body.Close()
}
