package oidc

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/oidc/oidctest"
)

// storedConnection returns the test connection from the ledger.
func (f *flow) storedConnection() *directory.Connection {
	f.t.Helper()
	conn, ok := f.FSM.View().Connection(connection)
	if !ok {
		f.t.Fatal("connection not found")
	}
	return conn
}

// setAlgorithms sets the IdP's signing algorithm and the algorithms that the IdP advertises. By default, only the
// signing algorithm is advertised.
func (f *flow) setAlgorithms(alg jose.SignatureAlgorithm, advertised ...jose.SignatureAlgorithm) {
	f.t.Helper()
	if err := f.provider.SetAlgorithm(alg); err != nil {
		f.t.Fatal(err)
	}
	f.provider.AdvertiseAlgorithms(advertised...)
	f.Advance(time.Minute) // wait until the rate limit allows the IdP's documents to be fetched again
}

// assertPinnedAlgorithm checks which algorithm the connection has pinned, and which new algorithm is awaiting an
// owner's approval.
func (f *flow) assertPinnedAlgorithm(algorithm, offered string) {
	f.t.Helper()
	if conn := f.storedConnection(); conn.Algorithm != algorithm || conn.AlgorithmOffered != offered {
		f.t.Errorf("pinned and offered algorithms = %q, %q; want %q, %q", conn.Algorithm, conn.AlgorithmOffered,
			algorithm, offered)
	}
}

// countNotifications returns the number of connection notifications in the outbox that have the given detail.
func (f *flow) countNotifications(detail string) (n int) {
	for message := range f.FSM.View().Messages() {
		if message.Kind == directory.MessageConnection && message.Detail == detail {
			n++
		}
	}
	return n
}

// The first sign-in pins the connection's algorithm. The pin remains for as long as the IdP advertises that algorithm.
func TestAlgorithm_isPinnedAtFirstSignIn(t *testing.T) {
	f := newFlow(t)
	f.addAlice(nil)
	f.setAlgorithms(jose.RS256, jose.RS256, jose.ES256, jose.PS256)
	f.mustSignIn("alice@acme.example")
	f.assertPinnedAlgorithm("RS256", "")

	f.setAlgorithms(jose.ES256, jose.RS256, jose.ES256, jose.PS256)
	before := f.storedConnection().Version
	f.assertSignInRefused("alice@acme.example", ReasonAlgorithmChanged)
	f.assertSignInRefused("alice@acme.example", ReasonAlgorithmChanged)
	f.assertPinnedAlgorithm("RS256", "ES256")
	if f.countNotifications(directory.DetailAlgorithmOffered) != 1 || f.storedConnection().Version != before {
		t.Errorf("%d emails and version %d, want 1 email and version %d",
			f.countNotifications(directory.DetailAlgorithmOffered), f.storedConnection().Version, before)
	}
	f.setAlgorithms(jose.RS256, jose.RS256, jose.ES256, jose.PS256)
	f.mustSignIn("alice@acme.example")
	f.assertPinnedAlgorithm("RS256", "ES256") // ES256 is still awaiting approval

	f.setAlgorithms(jose.ES256, jose.RS256, jose.ES256, jose.PS256)
	f.mustApply(&command.PinAlgorithm{Connection: connection, Algorithm: "ES256"})
	f.mustSignIn("alice@acme.example")
	f.assertPinnedAlgorithm("ES256", "")

	f.setAlgorithms(jose.PS256, jose.PS256, jose.RS256) // the IdP stops advertising the pinned algorithm
	f.mustSignIn("alice@acme.example")
	f.assertPinnedAlgorithm("PS256", "")
	if f.countNotifications(directory.DetailAlgorithmChanged) != 1 {
		t.Errorf("got %d emails, want 1", f.countNotifications(directory.DetailAlgorithmChanged))
	}
	f.putConnection(flowSecret, "")
	f.assertPinnedAlgorithm("PS256", "")
	var rows []string
	for row := range f.organization().AuditRows() {
		if row.Event == "connection.algorithm" {
			rows = append(rows, row.Detail)
		}
	}
	if want := []string{"PS256, before ES256", "ES256, before RS256", "RS256"}; !slices.Equal(rows, want) {
		t.Errorf("audit %q", rows)
	}
}

// Every supported algorithm can be pinned. A token that uses a different algorithm is refused, and that algorithm is
// recorded for an owner to approve.
func TestAlgorithmPin_supportsAllAlgorithms(t *testing.T) {
	f := newFlow(t)
	f.addAlice(nil)
	all := []jose.SignatureAlgorithm{
		jose.RS256, jose.RS384, jose.RS512, jose.PS256, jose.PS384, jose.PS512, jose.ES256, jose.ES384, jose.ES512, jose.EdDSA,
	}
	for i, algorithm := range all {
		other := all[(i+1)%len(all)]
		f.mustApply(&command.PinAlgorithm{Connection: connection})
		f.setAlgorithms(algorithm, all...)
		f.mustSignIn("alice@acme.example")
		f.assertPinnedAlgorithm(string(algorithm), "")
		f.setAlgorithms(other, all...)
		f.assertSignInRefused("alice@acme.example", ReasonAlgorithmChanged)
		f.assertPinnedAlgorithm(string(algorithm), string(other))
	}
}

// If an IdP switches algorithms abruptly, the new algorithm is accepted as soon as the IdP advertises it.
func TestAlgorithm_isAcceptedOnceAdvertised(t *testing.T) {
	f := newFlow(t)
	f.addAlice(nil)
	f.setAlgorithms(jose.RS256)
	f.mustSignIn("alice@acme.example")
	f.setAlgorithms(jose.ES256)
	f.provider.ResetRequests()
	f.mustSignIn("alice@acme.example")
	f.assertPinnedAlgorithm("ES256", "")
	if n := f.provider.CountRequests(oidctest.EndpointDiscovery); n != 1 {
		t.Errorf("the discovery document was fetched %d times, want 1", n)
	}
	// The IdP switches algorithms without advertising the new one.
	if err := f.provider.SetAlgorithm(jose.RS256); err != nil {
		t.Fatal(err)
	}
	f.provider.AdvertiseAlgorithms(jose.ES256)
	f.provider.ResetRequests()
	for range 3 {
		f.assertSignInRefused("alice@acme.example", ReasonTokenAlgorithm)
	}
	if n := f.provider.CountRequests(oidctest.EndpointDiscovery); n > 1 {
		t.Errorf("the discovery document was fetched %d times, want at most 1", n)
	}
	f.assertPinnedAlgorithm("ES256", "")
}

func TestAlgorithm_isNotRecordedFromInvalidToken(t *testing.T) {
	f := newFlow(t)
	f.addAlice(nil)
	f.setAlgorithms(jose.RS256, jose.RS256, jose.ES256)
	f.mustSignIn("alice@acme.example")
	f.setAlgorithms(jose.ES256, jose.RS256, jose.ES256)
	for fault, want := range map[oidctest.Fault]Reason{
		oidctest.SigBad: ReasonTokenSignature, oidctest.NonceOther: ReasonTokenNonce, oidctest.AudOther: ReasonTokenAudience,
		oidctest.AlgHS256Public: ReasonTokenAlgorithm, oidctest.AlgNone: ReasonTokenAlgorithm,
	} {
		f.provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{fault}})
		f.assertSignInRefused("alice@acme.example", want)
		f.assertPinnedAlgorithm("RS256", "")
	}
}

// A sign-in with an unapproved algorithm is refused even if that algorithm cannot be recorded in the ledger.
func TestAlgorithmPin_isEnforcedWhenLedgerWriteFails(t *testing.T) {
	f := newFlow(t)
	f.addAlice(nil)
	f.setAlgorithms(jose.RS256, jose.RS256, jose.ES256)
	f.mustSignIn("alice@acme.example")
	f.setAlgorithms(jose.ES256, jose.RS256, jose.ES256)
	f.SetBeforeApplyHook(func(c command.Command) error {
		if _, ok := c.Payload.(*command.OfferAlgorithm); ok {
			return directory.Unavailable(time.Second, nil, "out of reach")
		}
		return nil
	})
	f.assertSignInRefused("alice@acme.example", ReasonAlgorithmChanged)
	if !strings.Contains(f.logs.String(), "failed to record the signing algorithm offered by the identity provider") {
		t.Errorf("logs %s", f.logs)
	}
	f.SetBeforeApplyHook(nil)
	f.assertSignInRefused("alice@acme.example", ReasonAlgorithmChanged)
	f.assertPinnedAlgorithm("RS256", "ES256")
}

// Logout tokens must also use the pinned algorithm. Unlike an ID token, a logout token with a different algorithm does
// not prompt an owner to approve the change.
func TestAlgorithmPin_appliesToLogoutTokens(t *testing.T) {
	f := newFlow(t)
	f.addAlice(nil)
	f.setAlgorithms(jose.RS256, jose.RS256, jose.ES256)
	session := f.mustSignIn("alice@acme.example")
	logout := func() error {
		t.Helper()
		token, err := f.provider.LogoutToken("client", "", session.ProviderSID)
		if err != nil {
			t.Fatal(err)
		}
		return f.service.BackchannelLogout(t.Context(), connection, token)
	}
	f.setAlgorithms(jose.ES256, jose.RS256, jose.ES256)
	f.assertRefusal(logout(), ReasonAlgorithmChanged)
	f.assertPinnedAlgorithm("RS256", "")
	if n := len(slices.Collect(f.organization().Sessions())); n != 1 {
		t.Errorf("%d sessions", n)
	}
	f.setAlgorithms(jose.RS256, jose.RS256, jose.ES256)
	if err := logout(); err != nil {
		t.Error(err)
	}
	if n := len(slices.Collect(f.organization().Sessions())); n != 0 {
		t.Errorf("%d sessions", n)
	}
}

// If a connection's first two sign-ins finish concurrently, one of them pins the algorithm. The other sign-in is then
// checked against that pin.
func TestAlgorithmPin_isSetOnceByConcurrentSignIns(t *testing.T) {
	for name, second := range map[string]jose.SignatureAlgorithm{
		"same algorithm": jose.RS256, "different algorithms": jose.ES256,
	} {
		t.Run(name, func(t *testing.T) {
			f := newFlow(t)
			f.addAlice(nil)
			f.addAccount("sub-bob", "bob@acme.example", nil)
			f.addUser(directory.SourceSCIM, "bob@acme.example", "", true, "bob@acme.example")
			f.setAlgorithms(jose.RS256, jose.RS256, jose.ES256)
			_, alice := f.runUntilCallback(StartRequest{Connection: connection}, "alice@acme.example")
			_, bob := f.runUntilCallback(StartRequest{Connection: connection}, "bob@acme.example")

			// Block both commands until both tokens have been validated.
			arrived := make(chan directory.ResourceID, 2)
			both := make(chan struct{})
			var once sync.Map
			f.SetBeforeApplyHook(func(c command.Command) error {
				if open, ok := c.Payload.(*command.OpenSession); ok {
					if _, seen := once.LoadOrStore(open.User, true); !seen {
						arrived <- open.User
						<-both
					}
				}
				return nil
			})
			ended := make(chan error, 2)
			finish := func(callback Callback) {
				go func() {
					_, err := f.service.FinishSignIn(context.Background(), callback)
					ended <- err
				}()
				select {
				case <-arrived:
				case err := <-ended:
					close(both)
					t.Fatalf("refused before reaching the ledger: %v", err)
				}
			}
			finish(alice)
			if err := f.provider.SetAlgorithm(second); err != nil {
				t.Fatal(err)
			}
			finish(bob)
			close(both)
			errs := []error{<-ended, <-ended}
			refused := 0
			for _, err := range errs {
				if err != nil {
					refused++
					f.assertRefusal(err, ReasonAlgorithmChanged)
				}
			}
			if want := map[bool]int{true: 0, false: 1}[second == jose.RS256]; refused != want {
				t.Errorf("%d refused, want %d: %v", refused, want, errs)
			}
			if n := len(slices.Collect(f.organization().Sessions())); n != 2-refused {
				t.Errorf("%d sessions", n)
			}
			if conn := f.storedConnection(); conn.Algorithm == "" || (conn.AlgorithmOffered != "") != (refused > 0) {
				t.Errorf("pinned algorithm = %q, offered algorithm = %q", conn.Algorithm, conn.AlgorithmOffered)
			}
		})
	}
}
