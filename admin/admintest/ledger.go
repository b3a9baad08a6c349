package admintest

import (
	"testing"

	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

// Identity identifies the test ledger's region and cluster.
var Identity = seal.Identity{Region: "us", Cluster: "cluster-1", Node: "us-1"}

// NewLedger returns an empty ledger at the newest level.
func NewLedger(t testing.TB) *fsmtest.Ledger {
	t.Helper()
	return fsmtest.New(t, state.Identity{Region: Identity.Region, Cluster: Identity.Cluster}, levels.Max)
}
