package oidc

import (
	"sync"
	"time"
)

// maxUsedCodes limits the size of each of the two maps in a usedCodeSet.
const maxUsedCodes = 100_000

// usedCodeSet remembers the transactions (sign-ins in progress) for which this node has attempted a code exchange. Each
// entry is kept for as long as the transaction could be replayed.
//
// The ledger records only successful sign-ins, because anonymous callers must not be able to write to it. This set
// covers failed sign-ins. Even if a browser keeps its transaction cookie after a failure, the cookie can trigger at
// most one code exchange per node. PKCE and the nonce ensure that only codes issued for that sign-in are accepted.
type usedCodeSet struct {
	mu       sync.Mutex
	current  map[string]struct{} // transaction IDs; mu guards this and the following fields
	previous map[string]struct{} // older transaction IDs, moved here from current
	rotated  time.Time
}

func newUsedCodeSet() *usedCodeSet { return &usedCodeSet{current: make(map[string]struct{})} }

// add marks a transaction as used. It returns false if the transaction was already marked.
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

// contains reports whether a transaction is marked as used.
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
