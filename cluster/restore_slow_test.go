//go:build slow

package cluster_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"domicile/cluster"
	"domicile/cluster/clustertest"
	"domicile/internal/seal"
)

// Two empty nodes must not bootstrap a cluster while a seed is unreachable, even if BootstrapExpect is 2.
func TestRestore_emptyNodesWaitForAllSeeds(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c, backup, _ := newClusterWithBackup(t, 3, clustertest.Options{
			Configure: func(_ int, config *cluster.Config) { config.BootstrapExpect = 2 },
		})
		killAll(c)
		for i := range 3 {
			c.Wipe(i)
		}
		for i := range 3 { // Try each node, because the sort order of the peer addresses determines which nodes may bootstrap.
			if _, err := cluster.Restore(t.Context(), c.Config(i), bytes.NewReader(backup)); err != nil {
				t.Fatal(err)
			}
			others := []int{(i + 1) % 3, (i + 2) % 3}
			for _, other := range others {
				c.Start(other)
			}
			c.Start(i)
			c.WaitReady()
			for _, other := range others {
				if !hasOrganization(t, c.Node(other), 9) {
					t.Errorf("node %d does not hold what was restored on node %d", other, i)
				}
			}
			killAll(c)
			for n := range 3 {
				c.Wipe(n)
			}
		}
	})
}

// A seed that rejects this node is still running, so it must not be mistaken for a lost one.
func TestRestore_failsIfSeedRejectsThisNode(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c, backup, _ := newClusterWithBackup(t, 3, clustertest.Options{})
		c.Kill(2)
		c.Wipe(2)
		if err := c.Node(0).Remove(t.Context(), c.Name(2), "operator"); err != nil {
			t.Fatal(err)
		}
		for _, i := range c.Running() {
			clustertest.Eventually(t, "the removal is complete", func() bool {
				return len(c.Node(i).Raft().GetConfiguration().Configuration().Servers) == 2
			}, nil)
		}
		c.WaitForEqualDigests()
		if _, err := cluster.Restore(t.Context(), c.Config(2), bytes.NewReader(backup)); err == nil ||
			!strings.Contains(err.Error(), "is still running") {
			t.Errorf("restore on a node that was removed after the backup: %v", err)
		}

		// Replace the cluster's CA on this node only.
		config, dir := c.Config(2), t.TempDir()
		config.DataDir = t.TempDir()
		ca, caKey, err := seal.RenewAuthority(config.Credentials.Authorities().Encode(), time.Now())
		must(err)
		authorities, err := seal.ParseAuthorities(ca)
		must(err)
		authorities.RemoveOldCAs()
		cert, key, err := seal.IssueNodeCertificate(ca, caKey, "new", nil, time.Now(), time.Hour)
		must(err)
		for name, content := range map[string][]byte{"crt": cert, "key": []byte(key.Reveal()), "ca": authorities.Encode()} {
			must(os.WriteFile(filepath.Join(dir, name), content, 0o600))
		}
		config.Credentials, err = seal.LoadPeerCredentials(dir+"/crt", dir+"/key", dir+"/ca")
		must(err)
		if _, err := cluster.Restore(t.Context(), config, bytes.NewReader(backup)); err == nil ||
			!strings.Contains(err.Error(), "is still running") {
			t.Errorf("restore with a seed whose certificate is not trusted: %v", err)
		}
	})
}
