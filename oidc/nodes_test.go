package oidc

import (
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/oidc/oidctest"
)

// region is a flow with several nodes that share one ledger. The first node is the leader.
type region struct {
	*flow
	nodes []*Service
}

func newRegion(t *testing.T, nodes int) *region {
	t.Helper()
	r := &region{flow: newFlow(t)}
	r.addAlice(nil)
	r.Stop(time.Unix(2e9, 0))
	for range nodes {
		r.restart()
		r.nodes = append(r.nodes, r.service)
	}
	return r
}

// useNode directs subsequent calls to node n.
func (r *region) useNode(n int) *region {
	r.service = r.nodes[n]
	return r
}

// runRefreshJob runs the leader's job that refreshes IdP documents.
func (r *region) runRefreshJob() {
	r.t.Helper()
	if err := r.nodes[0].RefreshProviders(r.t.Context()); err != nil {
		r.t.Fatal(err)
	}
	r.flushAllNodes()
}

func (r *region) flushAllNodes() {
	for n := range r.nodes {
		r.useNode(n).flushProviderDocuments()
	}
}

// readAndResetFetchCounts returns how often the discovery document and the key set were fetched, and resets both counts.
func (r *region) readAndResetFetchCounts() (discovery, keys int) {
	discovery, keys = r.provider.CountRequests(oidctest.EndpointDiscovery), r.provider.CountRequests(oidctest.EndpointKeys)
	r.provider.ResetRequests()
	return discovery, keys
}

func (r *region) assertFetchCounts(step string, discovery, keys int) {
	r.t.Helper()
	if d, k := r.readAndResetFetchCounts(); d != discovery || k != keys {
		r.t.Errorf("%s: fetched the discovery document %d times and the keys %d times, want %d and %d", step, d, k,
			discovery, keys)
	}
}

// After one node has fetched a document, the other nodes read it from the ledger. This also holds after a key rotation.
func TestNodes_fetchEachDocumentOnce(t *testing.T) {
	r := newRegion(t, 3)
	for n := range r.nodes {
		r.useNode(n).mustSignIn("alice@acme.example")
		r.flushAllNodes()
	}
	r.assertFetchCounts("the first sign-ins of three nodes", 1, 1)

	if err := r.provider.RotateKey(); err != nil {
		t.Fatal(err)
	}
	r.Advance(time.Minute)
	for n := range r.nodes {
		r.useNode(n).mustSignIn("alice@acme.example")
		r.flushAllNodes()
	}
	r.assertFetchCounts("after a key rotation", 0, 1)

	r.Advance(keysFresh + time.Second)
	for n := range r.nodes {
		r.useNode(n).mustSignIn("alice@acme.example")
		r.flushAllNodes()
	}
	r.assertFetchCounts("keys that are no longer fresh", 0, 1)
}

// In steady state, only the leader fetches documents, and it writes to the ledger once per refresh.
func TestNodes_onlyLeaderRefreshesDocuments(t *testing.T) {
	r := newRegion(t, 2)
	r.runRefreshJob()
	commands := make(map[command.Kind]int)
	r.SetBeforeApplyHook(func(c command.Command) error {
		commands[c.Payload.Kind()]++
		return nil
	})
	for minute := 0; minute < 24*60; minute += 5 {
		r.Advance(5 * time.Minute)
		if minute%15 == 0 {
			r.runRefreshJob()
		}
		if minute%20 == 0 {
			r.useNode(minute / 20 % 2).mustSignIn("alice@acme.example")
			r.flushAllNodes()
		}
	}
	d, k := r.readAndResetFetchCounts()
	if k < 96 || k > 98 || d < 23 || d > 26 {
		t.Errorf("fetched the discovery document %d times and the keys %d times in one day", d, k)
	}
	if writes := commands[command.KindTouchProviders]; writes < 95 || writes > 96 || commands[command.KindOpenSession] != 72 || len(commands) != 2 {
		t.Errorf("the commands are %v, want one for each refresh and each sign-in", commands)
	}
}

// The region honors the IdP's Cache-Control max-age, regardless of which node handles a sign-in.
func TestNodes_honorCacheControl(t *testing.T) {
	r := newRegion(t, 2)
	r.provider.SetCacheControl(oidctest.EndpointKeys, "public, max-age=21600")
	r.provider.SetCacheControl(oidctest.EndpointDiscovery, "max-age=1") // treated as five minutes, which is the minimum
	r.runRefreshJob()
	r.useNode(1).mustSignIn("alice@acme.example")
	r.assertFetchCounts("initially", 1, 1)
	if p, _ := r.FSM.View().Provider(r.provider.Issuer()); p.Keys.TTL != 21600_000_000 || p.Metadata.TTL != 300_000_000 {
		t.Fatalf("the ledger has %+v, %+v", p.Metadata.TTL, p.Keys.TTL)
	}
	for range 3 {
		r.Advance(6 * time.Minute)
		r.useNode(1).mustSignIn("alice@acme.example")
		r.useNode(1).flushProviderDocuments()
		r.useNode(0).mustSignIn("alice@acme.example")
	}
	r.assertFetchCounts("discovery document cached for five minutes", 3, 0)
	for range 20 {
		r.Advance(15 * time.Minute)
		r.runRefreshJob()
	}
	r.assertFetchCounts("five hours into the six-hour key lifetime", 20, 0)
	r.Advance(45 * time.Minute)
	r.runRefreshJob()
	r.useNode(1).mustSignIn("alice@acme.example")
	r.assertFetchCounts("shortly before the keys expire", 1, 1)
}

func TestNodes_newLeaderReusesStoredDocuments(t *testing.T) {
	r := newRegion(t, 1)
	r.runRefreshJob()
	r.readAndResetFetchCounts()
	r.Advance(time.Minute)
	r.restart()
	r.nodes = []*Service{r.service}
	r.runRefreshJob()
	r.assertFetchCounts("a minute later", 0, 0)
}

// An endpoint change is recorded only once, even if several nodes observe it.
func TestNodes_recordEndpointChangeOnce(t *testing.T) {
	r := newRegion(t, 3)
	for n := range r.nodes {
		r.useNode(n).mustSignIn("alice@acme.example")
		r.flushAllNodes()
	}
	r.provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.DiscoveryForeign}})
	r.Advance(2 * time.Hour)
	for _, node := range r.nodes { // every node fetches before any of them writes
		if _, err := node.providers.Provider(r.provider.Issuer()).FetchNewerMetadata(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	r.flushAllNodes()
	p, _ := r.FSM.View().Provider(r.provider.Issuer())
	host := strings.TrimPrefix(r.provider.Issuer(), "http://")
	want := directory.EndpointMove{
		Endpoint: "authorization_endpoint", From: host, To: "foreign.example", At: directory.Time(r.Now().UnixMicro()),
	}
	if len(p.Moves) != 1 || p.Moves[0] != want {
		t.Fatalf("moves %+v", p.Moves)
	}
	r.provider.SetFaults(oidctest.Faults{})
	r.Advance(2 * time.Hour)
	r.runRefreshJob()
	if p, _ = r.FSM.View().Provider(r.provider.Issuer()); len(p.Moves) != 2 || p.Moves[1].To != host {
		t.Errorf("moves %+v", p.Moves)
	}
}
