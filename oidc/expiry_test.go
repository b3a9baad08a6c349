package oidc

import (
	"testing"

	"domicile/fsm/directory"
)

// After a repair of its time, the ledger derives from an expiry when the value was issued.
func TestSingleUseExpiry_matchesTheLedger(t *testing.T) {
	if got := transactionLifetime + replayMargin; got.Microseconds() != int64(directory.SignInExpiry) {
		t.Errorf("the expiry is %s after the start, which differs from directory.SignInExpiry", got)
	}
}
