package oidc

import (
	"cmp"
	"log/slog"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

const (
	testCookiePrefix = "domicile_trial_"
	maxClaims        = 100
	maxClaimLength   = 500 // bytes
)

// testSignIn is what a Service keeps of a sign-in that is only a test.
type testSignIn struct {
	name   string
	claims []Claim
}

// Claim is a provider's claim about the person who signed in.
type Claim struct{ Name, Value string }

// ForTestSignIn returns the service on a temporary ledger, for one test sign-in. All checks run as usual, and sessions and links are written only
// to that ledger. Nothing is logged or counted. The name distinguishes its callbacks from those of real sign-ins.
func (s *Service) ForTestSignIn(ledger interface {
	command.Proposer
	state.Viewer
}, name string) *Service {
	deps := s.deps
	deps.Proposer, deps.Viewer, deps.Logger, deps.Metrics = ledger, ledger, slog.New(slog.DiscardHandler), NewMetrics(prometheus.NewRegistry())
	sandbox := New(deps)
	sandbox.test = &testSignIn{name: name}
	return sandbox
}

// FindTestSignIn returns the name of the test that a callback ends, if this browser began one.
func (s *Service) FindTestSignIn(callback Callback) (string, bool) {
	for _, cookie := range callback.Cookies {
		name, ok := strings.CutPrefix(cookie.Name, s.cookieName(testCookiePrefix))
		if !ok {
			continue
		}
		if t, err := s.openTransaction(cookie.Name, cookie.Value); err == nil && t.State == callback.Values.Get("state") {
			return name, true
		}
	}
	return "", false
}

// Claims returns the provider's claims in a test, by name; none unless its tokens were valid.
func (s *Service) Claims() []Claim {
	slices.SortFunc(s.test.claims, func(a, b Claim) int { return cmp.Compare(a.Name, b.Name) })
	return s.test.claims
}

// recordClaims records the claims of a test. The first value of a claim wins, as in a sign-in.
func (t *testSignIn) recordClaims(claims claimSet) {
	if t == nil {
		return
	}
	for name, raw := range claims {
		known := slices.ContainsFunc(t.claims, func(c Claim) bool { return c.Name == name })
		if known || len(t.claims) == maxClaims || slices.Contains([]string{"nonce", "at_hash", "c_hash", "jti"}, name) {
			continue // those say nothing about the person
		}
		value, ok := claims.stringClaim(name)
		if !ok {
			value = string(raw)
		}
		t.claims = append(t.claims, Claim{directory.Truncate(name, maxClaimLength), directory.Truncate(value, maxClaimLength)})
	}
}
