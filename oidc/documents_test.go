package oidc

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/oidc/oidctest"
)

// Cache lifetimes and timeouts, copied from package provider.
const (
	keysFresh     = 20 * time.Minute
	keysStale     = 72 * time.Hour
	metadataStale = 7 * 24 * time.Hour
	renewTimeout  = 3 * time.Second
)

var providerDown = oidctest.Faults{Lasting: []oidctest.Fault{oidctest.DiscoveryFails, oidctest.KeysFail}}

// A node that has just started can sign users in while the IdP's discovery and JWKS endpoints are down. It uses the
// documents that another node stored in the ledger, as long as they are recent enough.
func TestAttack43_restartedNodeUsesStoredMetadata(t *testing.T) {
	f := newFlow(t)
	f.addAlice(nil)
	f.mustSignIn("alice@acme.example")
	f.flushProviderDocuments()
	f.provider.SetFaults(providerDown)
	f.restart()
	f.mustSignIn("alice@acme.example")

	f.Advance(keysStale - time.Minute)
	f.restart()
	f.mustSignIn("alice@acme.example")
	f.Advance(2 * time.Minute)
	f.restart()
	f.assertSignInRefused("alice@acme.example", ReasonProviderDown) // the keys are too old
	f.Advance(metadataStale - keysStale)
	f.restart()
	_, err := f.service.StartSignIn(t.Context(), StartRequest{Connection: connection})
	f.assertRefusal(err, ReasonProviderDown)

	f.provider.SetFaults(oidctest.Faults{})
	f.restart()
	f.mustSignIn("alice@acme.example")
}

// timeoutRecorder records how much time each request was given.
type timeoutRecorder struct {
	http.RoundTripper
	timeouts []time.Duration
}

func (r *timeoutRecorder) RoundTrip(request *http.Request) (*http.Response, error) {
	deadline, ok := request.Context().Deadline()
	if !ok {
		return nil, errors.New("the request has no deadline")
	}
	r.timeouts = append(r.timeouts, time.Until(deadline))
	return r.RoundTripper.RoundTrip(request)
}

// An unresponsive IdP delays the sign-in only briefly.
func TestAttack43_restartedNodeToleratesUnresponsiveIdP(t *testing.T) {
	f := newFlow(t)
	f.addAlice(nil)
	f.mustSignIn("alice@acme.example")
	f.flushProviderDocuments()
	f.provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.DiscoveryHang}})
	f.Advance(25 * time.Hour) // The stored discovery document is due for renewal.
	recorder := &timeoutRecorder{RoundTripper: f.server.Client().Transport}
	f.server.Client().Transport = recorder
	f.restart()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if _, err := f.service.StartSignIn(ctx, StartRequest{Connection: connection}); err != nil {
		t.Fatal(err)
	}
	if len(recorder.timeouts) != 1 || recorder.timeouts[0] > renewTimeout {
		t.Errorf("the requests could take %v, want one request of at most %s", recorder.timeouts, renewTimeout)
	}
}

// A node can use rotated keys that another node fetched, even while the IdP's JWKS endpoint is down.
func TestFlow_usesKeysFetchedByAnotherNode(t *testing.T) {
	f := newFlow(t)
	f.addAlice(nil)
	f.mustSignIn("alice@acme.example")
	firstNode := f.service
	if err := f.provider.RotateKey(); err != nil {
		t.Fatal(err)
	}
	f.Advance(time.Minute)
	f.restart()
	f.mustSignIn("alice@acme.example")
	f.flushProviderDocuments()
	f.provider.SetFaults(providerDown)
	f.service = firstNode
	f.mustSignIn("alice@acme.example")
}

func TestRefreshProviders_skipsRedundantWrites(t *testing.T) {
	f := newFlow(t)
	f.addAlice(nil)
	issuer := f.provider.Issuer()
	seq := func() uint64 {
		t.Helper()
		f.flushProviderDocuments()
		return f.FSM.View().Seq()
	}
	refresh := func() {
		t.Helper()
		if err := f.service.RefreshProviders(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	refresh()
	start := seq()
	stored, ok := f.FSM.View().Provider(issuer)
	if !ok || !strings.Contains(stored.Metadata.Text, issuer) || !strings.Contains(stored.Keys.Text, `"keys"`) ||
		stored.Metadata.Fetched == 0 ||
		stored.Keys.Fetched == 0 {
		t.Fatalf("stored provider = %+v", stored)
	}
	f.restart()
	refresh() // another node refreshes a moment later
	if got := seq(); got != start {
		t.Errorf("the same documents were written again: %d after %d", got, start)
	}
	f.Advance(61 * time.Minute)
	refresh()
	if got := seq(); got != start+1 { // One command has both fetch times.
		t.Errorf("an hour later: %d after %d", got, start)
	}
	if err := f.provider.RotateKey(); err != nil {
		t.Fatal(err)
	}
	f.Advance(15 * time.Minute)
	refresh()
	if got := seq(); got != start+2 {
		t.Errorf("after a rotation: %d after %d", got, start)
	}
	if f.counterValue("domicile_oidc_endpoints_moved_total") != 0 {
		t.Error("an endpoint change was counted unexpectedly")
	}
	f.provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.DiscoveryForeign}})
	f.Advance(2 * time.Hour)
	f.restart() // after a restart, the node has only the ledger's copy
	refresh()
	if f.counterValue("domicile_oidc_endpoints_moved_total") != 1 ||
		!strings.Contains(f.logs.String(), "authorization_endpoint") ||
		strings.Contains(f.logs.String(), "foreign.example") || strings.Contains(f.logs.String(), issuer) {
		t.Errorf("logs %s", f.logs)
	}
}

func TestRefreshProviders(t *testing.T) {
	f := newFlow(t)
	f.mustApply(&command.PutConnection{
		ID: "off", Issuer: "https://off.example", ClientID: "x", ClientSecret: f.sealSecret("x"),
		ConnectionSettings: f.settings,
	})
	if err := f.service.RefreshProviders(t.Context()); err != nil {
		t.Fatal(err)
	}
	if n := len(f.provider.Requests()); n != 2 {
		t.Errorf("%d requests", n)
	}
	f.Advance(15 * time.Minute)
	f.provider.SetFaults(providerDown)
	if err := f.service.RefreshProviders(t.Context()); err == nil || !strings.Contains(err.Error(), "1 of 1") {
		t.Errorf("%v", err)
	}
	if f.counterValue("domicile_oidc_provider_refreshes_total") != 2 {
		t.Error("the refreshes were not counted")
	}
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	if err := f.service.RefreshProviders(canceled); !errors.Is(err, context.Canceled) && err == nil {
		t.Errorf("%v", err)
	}
	f.SetUnavailable(true)
	if err := f.service.RefreshProviders(t.Context()); directory.KindOf(err) != directory.KindUnavailable {
		t.Errorf("%v", err)
	}
}

// Run stores fetched documents in the ledger in the background. It returns when its context is canceled.
func TestRun(t *testing.T) {
	f := newFlow(t)
	f.addAlice(nil)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		f.service.Run(ctx)
	}()
	if err := f.service.RefreshProviders(t.Context()); err != nil {
		t.Fatal(err)
	}
	deadline := time.Now().Add(time.Minute)
	for {
		if stored, ok := f.FSM.View().Provider(f.provider.Issuer()); ok && stored.Keys.Text != "" &&
			stored.Metadata.Text != "" {
			break
		}
		if time.Now().After(deadline) {
			t.Fatal("timed out waiting for the documents to be stored")
		}
		time.Sleep(time.Millisecond)
	}
	cancel()
	<-ended
}
