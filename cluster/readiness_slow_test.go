//go:build slow

package cluster_test

import (
	"testing"

	"domicile/cluster/clustertest"
	"domicile/fsm/levels"
)

func TestReady_newRegionStartsAtMaxLevel(t *testing.T) {
	for _, size := range []int{1, 3} {
		c := clustertest.New(t, size, clustertest.Options{Loopback: true})
		clustertest.Eventually(t, "all nodes are ready", func() bool {
			ready := 0
			for node := range size {
				if c.Node(node).CheckReady() != nil {
					continue
				}
				if level := c.Node(node).Status().Level; level != levels.Max {
					t.Fatalf("node %d of %d is ready at level %d", node, size, level)
				}
				ready++
			}
			return ready == size
		}, nil)
	}
}
