//go:build slow

package cluster_test

import (
	"testing"

	"domicile/cluster/clustertest"
)

// Once a revocation is acknowledged, every node rejects the token, no matter which node handled the request.
func TestPropose_revocationIsEffectiveOnAllNodes(t *testing.T) {
	onBothNetworks(t, func(t *testing.T, c *clustertest.Cluster) {
		organization := clustertest.CreateOrganizationCommand(0)
		propose(t, c.Node(0), organization)
		for n := range 100 {
			propose(t, c.Node(n%3), newCreateTokenCommand(organization.Organization, n))
			propose(t, c.Node((n+n/3)%3), newRevokeTokenCommand(organization.Organization, n))
			for node := range 3 {
				if acceptsToken(t, c.Node(node), organization.Organization, n) {
					t.Fatalf("node %d accepts token %d after its revocation was acknowledged", node, n)
				}
			}
		}
	})
}
