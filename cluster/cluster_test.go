// The simulations spend most of their time on TLS handshakes. These settings select X25519, which is the fastest key
// exchange. No test here depends on the choice.
//go:debug tlsmlkem=0
//go:debug tlsdemote256ecc=0

package cluster_test

import (
	"testing"

	"domicile/cluster"
	"domicile/cluster/clustertest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// propose proposes a command on a node, and fails the test on error.
func propose(t *testing.T, node *cluster.Node, c command.Command) command.Result {
	t.Helper()
	result, err := node.Propose(t.Context(), c)
	if err != nil {
		t.Fatalf("propose: %v", err)
	}
	return result
}

func confirmedView(t *testing.T, node *cluster.Node) *state.View {
	t.Helper()
	view, err := node.View(t.Context(), state.Confirmed())
	if err != nil {
		t.Fatalf("view: %v", err)
	}
	return view
}

// hasOrganization reports whether a confirmed view on node contains the organization with the given number.
func hasOrganization(t *testing.T, node *cluster.Node, number int) bool {
	t.Helper()
	_, ok := confirmedView(t, node).Organization(clustertest.CreateOrganizationCommand(number).Organization)
	return ok
}

func TestCluster_replicatesWritesFromAnyNode(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 3, clustertest.Options{})
		c.WaitReady()
		for writer := range 3 {
			propose(t, c.Node(writer), clustertest.CreateOrganizationCommand(writer))
			for reader := range 3 {
				if !hasOrganization(t, c.Node(reader), writer) {
					t.Errorf("node %d does not see what node %d wrote", reader, writer)
				}
			}
		}
		_, err := c.Node(1).Propose(t.Context(), clustertest.CreateOrganizationCommand(0))
		if directory.KindOf(err) != directory.KindConflict {
			t.Errorf("creating an organization with a duplicate name: %v, want a conflict", err)
		}
		c.WaitForEqualDigests()
	})
}

func TestCluster_worksWithSingleNode(t *testing.T) {
	c := clustertest.New(t, 1, clustertest.Options{Loopback: true})
	c.WaitReady()
	propose(t, c.Node(0), clustertest.CreateOrganizationCommand(1))
	if !hasOrganization(t, c.Node(0), 1) {
		t.Error("the only node does not see its own write")
	}
	if _, err := c.Node(0).View(t.Context(), state.Local()); err != nil {
		t.Errorf("local view: %v", err)
	}
}
