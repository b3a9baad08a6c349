package cluster_test

import (
	"bytes"
	"encoding/hex"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"domicile/cluster"
	"domicile/cluster/clustertest"
	"domicile/cluster/storage"
	"domicile/fsm/directory"
	"domicile/internal/seal"
)

// newClusterWithBackup starts a cluster of n nodes, creates a few organizations, and takes a backup.
func newClusterWithBackup(
	t *testing.T, n int, options clustertest.Options,
) (c *clustertest.Cluster, backup []byte, digest string) {
	t.Helper()
	c = clustertest.New(t, n, options)
	c.WaitIdle()
	for i := range 10 {
		propose(t, c.Node(i%n), clustertest.CreateOrganizationCommand(i))
	}
	var out bytes.Buffer
	if err := c.Node(n-1).WriteBackup(&out, confirmedView(t, c.Node(n-1))); err != nil {
		t.Fatal(err)
	}
	_, digest = c.Node(n - 1).Digest()
	return c, out.Bytes(), digest
}

func killAll(c *clustertest.Cluster) {
	for _, i := range c.Running() {
		c.Kill(i)
	}
}

// After all nodes are lost, one is restored from a backup. The others must wait for the restored node and join it, even
// though they are configured to bootstrap a cluster.
func TestRestore_recoversRegion(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c, backup, digest := newClusterWithBackup(t, 3, clustertest.Options{})
		killAll(c)
		for i := range 3 {
			c.Wipe(i)
		}
		c.Start(0)
		c.Start(2)
		summary, err := cluster.Restore(t.Context(), c.Config(1), bytes.NewReader(backup))
		if err != nil {
			t.Fatal(err)
		}
		if summary.Organizations != 10 || summary.Region != "test" {
			t.Errorf("restored %+v", summary)
		}
		for _, i := range []int{0, 2} {
			if members := c.Node(i).Members(); len(members) != 0 {
				t.Errorf("node %d bootstrapped a second cluster: %v", i, members)
			}
		}
		c.Start(1)
		c.WaitReady()
		clustertest.Eventually(t, "all three nodes are voters", func() bool {
			voters := 0
			for _, member := range c.Node(1).Members() {
				if member.Voter {
					voters++
				}
			}
			return voters == 3
		}, func() any { return c.Node(1).Members() })
		c.WaitForEqualDigests()
		for i := range 3 {
			if _, got := c.Node(i).Digest(); got != digest {
				t.Errorf("node %d has digest %s after the restore, want %s", i, got, digest)
			}
		}
		propose(t, c.Node(0), clustertest.CreateOrganizationCommand(10))
		c.Kill(1) // The other nodes continue without the restored one.
		propose(t, c.Node(2), clustertest.CreateOrganizationCommand(11))
		c.Start(1)
		c.WaitReady()
		if !hasOrganization(t, c.Node(1), 0) || !hasOrganization(t, c.Node(1), 11) {
			t.Error("the restored node lost writes")
		}
	})
}

func TestRestore_rejectsUnsafeOrInvalidInput(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c, backup, _ := newClusterWithBackup(t, 3, clustertest.Options{})
		wantError := func(t *testing.T, config cluster.Config, backup []byte, want string) {
			t.Helper()
			if _, err := cluster.Restore(t.Context(), config, bytes.NewReader(backup)); err == nil ||
				!strings.Contains(err.Error(), want) {
				t.Errorf("Restore() = %v, want %q", err, want)
			}
		}
		newDirConfig := func() cluster.Config {
			config := c.Config(1)
			config.DataDir = filepath.Join(t.TempDir(), "data")
			return config
		}
		wantError(t, newDirConfig(), backup, "address already in use") // The node is still running.
		c.Kill(1)
		wantError(t, newDirConfig(), backup, "is still running with this region's data")
		killAll(c)
		wantError(t, c.Config(1), backup, "is not empty")

		config := newDirConfig()
		config.Seeds = []string{"127.0.0.1:1", "127.0.0.1:2"}
		wantError(t, config, backup, "not in the seed list")
		config = newDirConfig()
		config.Keyring = seal.GenerateKeyring()
		wantError(t, config, backup, "Add the key "+c.Keyring.ActiveID())
		damaged := bytes.Clone(backup)
		damaged[len(damaged)/2] ^= 1
		wantError(t, newDirConfig(), damaged, "sealed data failed authentication")
		wantError(t, newDirConfig(), backup[:len(backup)-1], "")
		config = newDirConfig()
		wantError(t, config, nil, "truncated")
		if _, err := os.Stat(config.DataDir); !os.IsNotExist(err) {
			t.Error("a rejected restore left a directory behind")
		}

		other := clustertest.New(t, 1, clustertest.Options{Region: "eu"})
		killAll(other)
		other.Wipe(0)
		config = other.Config(0)
		config.Keyring = c.Keyring
		wantError(t, config, backup, `region "test"`)
		twin := clustertest.New(t, 1, clustertest.Options{}) // a different cluster of the same region
		killAll(twin)
		twin.Wipe(0)
		config = twin.Config(0)
		config.Keyring = c.Keyring
		wantError(t, config, backup, "only be restored into the cluster that created it")
	})
}

// After an interrupted restore, the directory cannot be used to start a node or to run another restore.
func TestRestore_rejectsPartiallyRestoredDirectory(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c, backup, _ := newClusterWithBackup(t, 1, clustertest.Options{})
		killAll(c)
		c.Wipe(0)
		config := c.Config(0)
		if _, err := cluster.Restore(t.Context(), config, bytes.NewReader(backup)); err != nil {
			t.Fatal(err)
		}
		if err := os.Remove(filepath.Join(config.DataDir, "node.json")); err != nil {
			t.Fatal(err)
		}
		if _, err := cluster.Start(t.Context(), config); err == nil || !strings.Contains(err.Error(), "from an unknown node") {
			t.Errorf("start: %v", err)
		}
		if _, err := cluster.Restore(t.Context(), config, bytes.NewReader(backup)); err == nil {
			t.Error("the restore overwrote existing data")
		}
	})
}

// A voter cannot be removed if the remaining voters need it for a majority.
func TestRemove_failsIfQuorumWouldBeLost(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 3, clustertest.Options{})
		c.WaitReady()
		leader := c.WaitForLeader()
		dead, healthy := (leader+1)%3, (leader+2)%3
		c.Kill(dead)
		for _, via := range []int{leader, healthy} {
			for _, leaving := range []int{leader, healthy} {
				if err := c.Node(via).Remove(t.Context(), c.Name(leaving),
					"operator"); directory.KindOf(err) != directory.KindConflict {
					t.Errorf("request on %s to remove %s while %s is down: %v", c.Name(via), c.Name(leaving), c.Name(dead), err)
				}
			}
		}
		if err := c.Node(healthy).Remove(t.Context(), "nobody", "operator"); directory.KindOf(err) != directory.KindNotFound {
			t.Errorf("removing an unknown node: %v", err)
		}
		if err := c.Node(healthy).Remove(t.Context(), c.Name(dead), "operator"); err != nil {
			t.Fatalf("remove the dead node: %v", err)
		}
		if err := c.Node(leader).Remove(t.Context(), c.Name(healthy), "operator"); err != nil {
			t.Fatalf("remove one of two: %v", err)
		}
		if err := c.Node(leader).Remove(t.Context(), c.Name(leader), "operator"); directory.KindOf(err) != directory.KindConflict {
			t.Errorf("removing the only voter: %v", err)
		}
		if err := c.Node(leader).HandOver(t.Context(), ""); directory.KindOf(err) != directory.KindConflict {
			t.Errorf("transferring leadership without another voter: %v", err)
		}
		propose(t, c.Node(leader), clustertest.CreateOrganizationCommand(1))
	})
}

func TestHandOver_worksOnAnyNode(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 3, clustertest.Options{})
		c.WaitReady()
		for i := range 3 {
			before := c.WaitForLeader()
			if err := c.Node(i).HandOver(t.Context(), ""); err != nil {
				t.Fatalf("through node %d: %v", i, err)
			}
			clustertest.Eventually(t, "another node leads", func() bool { return c.WaitForLeader() != before }, nil)
			propose(t, c.Node(i), clustertest.CreateOrganizationCommand(i))
		}
	})
}

func TestVerifyBackup_returnsSummary(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c, backup, digest := newClusterWithBackup(t, 1, clustertest.Options{})
		summary, err := storage.VerifyBackup(bytes.NewReader(backup), c.Keyring)
		if err != nil {
			t.Fatal(err)
		}
		status := c.Node(0).Status()
		if summary.Region != "test" || summary.Cluster != status.Cluster || summary.Seq != status.Seq ||
			summary.Organizations != 10 ||
			hex.EncodeToString(summary.Digest[:]) != digest || time.Since(summary.Time).Abs() > time.Minute {
			t.Errorf("summary %+v", summary)
		}
		if _, err := storage.VerifyBackup(bytes.NewReader(backup), seal.GenerateKeyring()); err == nil {
			t.Error("the backup was decrypted with the wrong keyring")
		}
	})
}

func TestBackup_verifiesWhileARefusalIsRemembered(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c, _, _ := newClusterWithBackup(t, 1, clustertest.Options{})
		if result, _ := c.Node(0).Propose(t.Context(), clustertest.CreateOrganizationCommand(0)); result.Error == nil {
			t.Fatal("the organization was created twice")
		}
		var backup bytes.Buffer
		if err := c.Node(0).WriteBackup(&backup, confirmedView(t, c.Node(0))); err != nil {
			t.Fatal(err)
		}
		if _, err := storage.VerifyBackup(&backup, c.Keyring); err != nil {
			t.Error(err)
		}
	})
}
