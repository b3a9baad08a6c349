package cluster

import (
	"testing"

	"github.com/hashicorp/raft"

	"domicile/cluster/storage"
)

func TestCommitGuard_vouchesOnlyForALogThatLeadsToItsSnapshot(t *testing.T) {
	logs := raft.NewInmemStore()
	if err := logs.StoreLogs([]*raft.Log{{Index: 1, Term: 1}, {Index: 2, Term: 1}, {Index: 3, Term: 1}}); err != nil {
		t.Fatal(err)
	}
	for snapshot, want := range map[storage.Position]bool{{Index: 3, Term: 1}: true, {Index: 3, Term: 2}: false, {Index: 4, Term: 2}: false} {
		g := newCommitGuard(logs, storage.Position{})
		g.loadSnapshot(snapshot)
		if got := g.digest(2) != (entryDigest{}); got != want {
			t.Errorf("after snapshot %+v, the node vouches for entry 2: %t", snapshot, got)
		}
	}
}
