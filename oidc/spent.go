package oidc

import (
	"sync"
	"time"
)

// maxUsedCodes bounds the sign-ins that one generation of spent remembers.
const maxUsedCodes = 100_000

// usedCodeSet remembers the sign-ins whose code this node has sent to the provider, for as long as they could be replayed. The ledger knows
// only successful ones, because anonymous callers must not write to it. So a browser that keeps the cookie that it was told to delete
// gets one exchange from each node, and only with codes that the provider issued for this sign-in (PKCE, nonce).
type usedCodeSet struct {
	mu       sync.Mutex
	current  map[string]struct{} // by the transaction's id; guarded by mu, as the rest
	previous map[string]struct{} // those of the generation before
	rotated  time.Time
}

func newUsedCodeSet() *usedCodeSet { return &usedCodeSet{current: make(map[string]struct{})} }

// add notes a transaction; false when it was noted before.
func (s *usedCodeSet) add(transaction string, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if now.Sub(s.rotated) >= transactionLifetime || len(s.current) >= maxUsedCodes {
		s.current, s.previous, s.rotated = make(map[string]struct{}), s.current, now
	}
	if s.containsLocked(transaction) {
		return false
	}
	s.current[transaction] = struct{}{}
	return true
}

// contains reports whether a transaction was noted.
func (s *usedCodeSet) contains(transaction string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.containsLocked(transaction)
}

func (s *usedCodeSet) containsLocked(transaction string) bool {
	_, inCurrent := s.current[transaction]
	_, inPrevious := s.previous[transaction]
	return inCurrent || inPrevious
}
