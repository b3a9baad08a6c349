package apps

import (
	"testing"

	"domicile/fsm/directory"
)

// After a repair of its time, the ledger derives from an expiry when the value was issued.
func TestSingleUseExpiry_matchesTheLedger(t *testing.T) {
	if got := CodeLifetime; got.Microseconds() != int64(directory.AuthorizationCodeExpiry) {
		t.Errorf("the expiry is %s after the start, which differs from directory.AuthorizationCodeExpiry", got)
	}
}
