package e2e

import (
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"domicile/oidc/oidctest"
	"domicile/test/region"
	"domicile/test/wait"
)

// getWithCookies sends a GET request to a node and returns the response with its body closed. If the request fails, it
// reports a test error and returns nil.
func (f *fixture) getWithCookies(t *testing.T, node *region.Node, path string, cookies []*http.Cookie) *http.Response {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, node.URL+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, cookie := range cookies {
		request.AddCookie(cookie)
	}
	resp, err := f.Client.Do(request)
	if err != nil {
		t.Errorf("%s at %s: %v", request.URL.Path, node.Name, err)
		return nil
	}
	_ = resp.Body.Close()
	return resp
}

// cookiesOf returns the browser's cookies for the region. Only cookies with the given name prefix are included.
func (f *fixture) cookiesOf(t *testing.T, browser *oidctest.Browser, prefix string) []*http.Cookie {
	t.Helper()
	origin, err := url.Parse(f.Nodes[0].URL)
	if err != nil {
		t.Fatal(err)
	}
	var cookies []*http.Cookie
	for _, cookie := range browser.Cookies(origin) {
		if strings.HasPrefix(cookie.Name, prefix) {
			cookies = append(cookies, cookie)
		}
	}
	if len(cookies) == 0 {
		t.Fatalf("the browser has no cookie %s", prefix)
	}
	return cookies
}

// If the same callback is sent to two nodes several times concurrently, exactly one request must create a session. The
// identity provider in this test allows the authorization code to be reused, so only the ledger can prevent the replay.
func TestAttack20_callbackSucceedsOnceAcrossNodes(t *testing.T) {
	t.Parallel()
	r := startRegion(t, nil)
	ada := newIdPUser("ada", "Ada Byron")
	f := newFixture(t, r, ada)
	f.provisionUser(t, r.Nodes[0], ada)
	f.idp.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.CodeReusable}})
	const rounds = 5
	for range rounds {
		browser := oidctest.NewBrowser(nil)
		browser.StopAt = func(u *url.URL) bool { return strings.HasPrefix(u.Path, "/signin-oidc/") }
		resp, _, err := browser.SignIn(t.Context(), r.Nodes[0].URL+"/login", ada.Email, ada.Password)
		if err != nil {
			t.Fatal(err)
		}
		callback, err := url.Parse(resp.Header.Get("Location"))
		if err != nil || callback.Query().Get("code") == "" {
			t.Fatalf("the identity provider redirected to %s, %v", callback, err)
		}
		cookies := f.cookiesOf(t, browser, "domicile_tx_")
		responses := make([]*http.Response, 8)
		var group sync.WaitGroup
		for i := range responses {
			group.Go(func() { responses[i] = f.getWithCookies(t, r.Nodes[1+i%2], callback.RequestURI(), cookies) })
		}
		group.Wait()
		succeeded := 0
		for _, resp := range responses {
			switch {
			case resp == nil:
			case strings.Contains(strings.Join(resp.Header.Values("Set-Cookie"), "\n"), "domicile_session="):
				succeeded++
			case resp.StatusCode != http.StatusSeeOther && resp.StatusCode != http.StatusBadRequest:
				// A replayed callback must either restart the sign-in (303) or show an error (400).
				t.Errorf("a replay got status %d with cookies %q", resp.StatusCode, resp.Header.Values("Set-Cookie"))
			}
		}
		if succeeded != 1 {
			t.Errorf("%d of %d callbacks signed in", succeeded, len(responses))
		}
	}
	var list struct {
		Sessions []struct{} `json:"sessions"`
	}
	if err := r.CallAdmin(t.Context(), r.Nodes[2], http.MethodGet, "/organizations/"+f.org.ID+"/sessions", nil,
		&list); err != nil || len(list.Sessions) != rounds {
		t.Errorf("%d sessions after %d sign-ins, %v", len(list.Sessions), rounds, err)
	}
}

// Deactivating a user must end the user's session on all nodes within a second, even while 100 clients keep using that
// session.
func TestAttack36_deactivationEndsSessionUnderLoad(t *testing.T) {
	r := startRegion(t, nil)
	ada := newIdPUser("ada", "Ada Byron")
	f := newFixture(t, r, ada)
	id := f.provisionUser(t, r.Nodes[1], ada)
	browser, resp := f.signIn(t, r.Nodes[0], r.Nodes[2], ada)
	if resp.StatusCode != http.StatusOK {
		t.Fatalf("the sign-in ended with status %d", resp.StatusCode)
	}
	cookies := f.cookiesOf(t, browser, "domicile_session")
	const maxDelay = time.Second
	var (
		clients sync.WaitGroup
		stop    atomic.Bool
		// These are Unix times in nanoseconds: when the deactivation was acknowledged, and when the last successful
		// request started.
		acknowledged, last atomic.Int64
		served, rejected   atomic.Int64
	)
	stopClients := func() {
		stop.Store(true)
		clients.Wait()
	}
	defer stopClients()
	for i := range 100 {
		clients.Go(func() {
			for n := i; !stop.Load(); n++ {
				node := r.Nodes[n%len(r.Nodes)]
				start, deactivated := time.Now().UnixNano(), acknowledged.Load()
				resp := f.getWithCookies(t, node, "/api/v1/session", cookies)
				switch {
				case resp == nil:
					return
				case resp.StatusCode == http.StatusUnauthorized:
					rejected.Add(1)
				case resp.StatusCode == http.StatusServiceUnavailable && f.hasLostLeader(t.Context(), node):
					time.Sleep(time.Second) // as Retry-After asks
				case resp.StatusCode != http.StatusOK:
					t.Errorf("%s returned status %d", node.Name, resp.StatusCode)
					return
				case deactivated != 0 && start-deactivated > maxDelay.Nanoseconds():
					t.Errorf("%s accepted the session %s after the deactivation", node.Name, time.Duration(start-deactivated))
				default:
					served.Add(1)
					for before := last.Load(); start > before && !last.CompareAndSwap(before, start); before = last.Load() {
					}
				}
			}
		})
	}
	wait.Until(t, "all clients are served", func() bool { return served.Load() > 1000 })
	if rejected.Load() != 0 {
		t.Errorf("%d requests were rejected before the deactivation", rejected.Load())
	}
	f.setUserActive(t, r.Nodes[1], id, false)
	acknowledged.Store(time.Now().UnixNano())
	wait.Until(t, "the maximum delay has passed and requests are rejected", func() bool {
		return time.Since(time.Unix(0, acknowledged.Load())) > 2*maxDelay && rejected.Load() > 1000
	})
	stopClients()
	t.Logf("%d served, %d rejected; the last served request started %s after the SCIM response",
		served.Load(), rejected.Load(), time.Duration(last.Load()-acknowledged.Load()))
}

// A user is deactivated while a node is paused. When the node resumes, it cannot reach the rest of the region, so it
// does not know that the session has ended. The node may accept that session only briefly (see the cutoff constant). It
// must never return 401 for other users who are still signed in.
func TestAttack37_resumedNodeRejectsRevokedSession(t *testing.T) {
	t.Parallel()
	r := startRegion(t, nil)
	ada, bob := newIdPUser("ada", "Ada Byron"), newIdPUser("bob", "Bob")
	f := newFixture(t, r, ada, bob)
	id := f.provisionUser(t, r.Nodes[0], ada)
	f.provisionUser(t, r.Nodes[1], bob)
	deactivatedBrowser, _ := f.signIn(t, r.Nodes[0], r.Nodes[1], ada)
	activeBrowser, _ := f.signIn(t, r.Nodes[0], r.Nodes[2], bob)
	signal := func(s syscall.Signal, nodes ...*region.Node) {
		t.Helper()
		for _, node := range nodes {
			if err := node.Signal(s); err != nil {
				t.Fatal(err)
			}
		}
	}
	leader, followers := findRoles(t, r)
	paused, others := followers[0], []*region.Node{leader, followers[1]}
	for _, browser := range []*oidctest.Browser{deactivatedBrowser, activeBrowser} {
		if status, _ := f.getSession(t, browser, paused); status != http.StatusOK {
			t.Fatalf("%s returned status %d before it was paused", paused.Name, status)
		}
	}
	signal(syscall.SIGSTOP, paused)
	f.setUserActive(t, leader, id, false)
	signal(syscall.SIGSTOP, others...)
	signal(syscall.SIGCONT, paused)
	resumed := time.Now()
	const cutoff, slack = 5 * time.Second, 2 * time.Second
	for unavailable := 0; unavailable < 50; {
		late := time.Since(resumed) > cutoff+slack
		deactivatedStatus, _ := f.getSession(t, deactivatedBrowser, paused)
		activeResp := f.getWithCookies(t, paused, "/api/v1/session", f.cookiesOf(t, activeBrowser, "domicile_session"))
		if activeResp == nil {
			break
		}
		switch activeResp.StatusCode {
		case http.StatusServiceUnavailable:
			unavailable++
			if activeResp.Header.Get("Retry-After") == "" {
				t.Error("no Retry-After")
			}
		case http.StatusOK:
			if late {
				t.Fatalf("the node accepted a session after being isolated for %s", time.Since(resumed))
			}
		default:
			t.Fatalf("got status %d for a user who is signed in", activeResp.StatusCode)
		}
		if late && deactivatedStatus != http.StatusServiceUnavailable {
			t.Fatalf("got status %d for a user who was deactivated %s ago", deactivatedStatus, time.Since(resumed))
		}
		time.Sleep(20 * time.Millisecond)
	}
	signal(syscall.SIGCONT, others...)
	for _, node := range r.Nodes {
		wait.Until(t, node.Name+" responds again", func() bool {
			status, _ := f.getSession(t, activeBrowser, node)
			return status == http.StatusOK
		})
		wait.Until(t, node.Name+" rejects the deactivated user", func() bool {
			status, _ := f.getSession(t, deactivatedBrowser, node)
			return status == http.StatusUnauthorized
		})
	}
}
