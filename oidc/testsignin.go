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
	maxClaimLength   = 500 // in bytes
)

// testSignIn holds the state of a test sign-in.
type testSignIn struct {
	name   string
	claims []Claim
}

// Claim is a claim about the user, received from an identity provider during a test sign-in.
type Claim struct{ Name, Value string }

// ForTestSignIn returns a new Service that runs one test sign-in against a temporary ledger. All checks run as usual,
// but sessions and links are written only to the temporary ledger. No logs or metrics are recorded. The given name
// distinguishes the test's callback from real callbacks.
func (s *Service) ForTestSignIn(ledger interface {
	command.Proposer
	state.Viewer
}, name string) *Service {
	deps := s.deps
	deps.Proposer, deps.Viewer, deps.Logger, deps.Metrics = ledger, ledger, slog.New(slog.DiscardHandler), NewMetrics(
		prometheus.NewRegistry())
	sandbox := New(deps)
	sandbox.test = &testSignIn{name: name}
	return sandbox
}

// FindTestSignIn returns the name of the test sign-in that a callback belongs to, if this browser started one.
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

// Claims returns the claims received during a test sign-in, sorted by name. The result is empty unless the ID token was
// valid.
func (s *Service) Claims() []Claim {
	slices.SortFunc(s.test.claims, func(a, b Claim) int { return cmp.Compare(a.Name, b.Name) })
	return s.test.claims
}

// recordClaims records the claims received during a test sign-in. As in a real sign-in, the first value of each claim
// wins. If t is nil, recordClaims does nothing.
func (t *testSignIn) recordClaims(claims claimSet) {
	if t == nil {
		return
	}
	for name, raw := range claims {
		known := slices.ContainsFunc(t.claims, func(c Claim) bool { return c.Name == name })
		if known || len(t.claims) == maxClaims || slices.Contains([]string{"nonce", "at_hash", "c_hash", "jti"}, name) {
			continue // skip duplicates, claims beyond the limit, and claims that do not describe the user
		}
		value, ok := claims.stringClaim(name)
		if !ok {
			value = string(raw)
		}
		t.claims = append(t.claims, Claim{directory.Truncate(name, maxClaimLength), directory.Truncate(value, maxClaimLength)})
	}
}
