package cluster_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"domicile/cluster"
	"domicile/cluster/clustertest"
	"domicile/cluster/storage"
	"domicile/internal/seal"
)

func confirmRestore(storage.BackupSummary) error { return nil }

// recoverRegion restores a node from dir and starts it. The other nodes then join it with empty directories.
func recoverRegion(t *testing.T, c *clustertest.Cluster, founder int, dir string, organizations int) {
	t.Helper()
	summary, err := cluster.RestoreData(t.Context(), c.Config(founder), dir, confirmRestore)
	if err != nil {
		t.Fatal(err)
	}
	if summary.Organizations != organizations || summary.Region != "test" || time.Since(summary.Time).Abs() > time.Minute {
		t.Errorf("restored %+v, want %d organizations", summary, organizations)
	}
	c.Start(founder)
	c.WaitReady()
	propose(t, c.Node(founder), clustertest.CreateOrganizationCommand(1000))
	for i := range 3 {
		if i != founder {
			c.Wipe(i)
			c.Start(i)
		}
	}
	c.WaitReady()
	clustertest.Eventually(t, "all nodes are voters", func() bool {
		voters := 0
		for _, member := range c.Node(founder).Members() {
			if member.Voter {
				voters++
			}
		}
		return voters == 3
	}, func() any { return c.Node(founder).Members() })
	c.WaitForEqualDigests()
}

func TestRestoreData_rejectsUnsafeOrInvalidInput(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 3, clustertest.Options{})
		c.WaitReady()
		propose(t, c.Node(0), clustertest.CreateOrganizationCommand(1))
		c.WaitForEqualDigests() // Wait until the surviving node has the write.
		dir := c.DataDir(0)
		wantError := func(config cluster.Config, dir, want string) {
			t.Helper()
			if _, err := cluster.RestoreData(t.Context(), config, dir, confirmRestore); err == nil ||
				!strings.Contains(err.Error(), want) {
				t.Errorf("RestoreData() = %v, want %q", err, want)
			}
		}
		wantError(c.Config(0), dir, "address already in use") // The node is still running.
		c.Kill(0)
		wantError(c.Config(0), dir, "is still running with this region's data")
		c.Kill(1)
		config := c.Config(1)
		config.DataDir = filepath.Join(t.TempDir(), "data")
		config.Seeds = nil
		// The directory belongs to a node that is running at another address.
		wantError(config, c.DataDir(2), "is in use by another process")
		killAll(c)
		wantError(c.Config(0), t.TempDir(), "not a node's data directory")
		wantError(c.Config(0), filepath.Join(dir, "nowhere"), "not a node's data directory")
		config = c.Config(0)
		config.Keyring = seal.GenerateKeyring()
		wantError(config, dir, "unknown key")
		config = c.Config(0)
		config.Seeds = []string{"127.0.0.1:1"}
		wantError(config, dir, "not in the seed list")
		other := clustertest.New(t, 1, clustertest.Options{Region: "eu"})
		killAll(other)
		wantError(other.Config(0), dir, `belongs to region "test"`)

		errDeclined := errors.New("no")
		if _, err := cluster.RestoreData(t.Context(), c.Config(0), dir,
			func(storage.BackupSummary) error { return errDeclined }); !errors.Is(err, errDeclined) {
			t.Errorf("RestoreData() = %v", err)
		}
		for i := range 3 { // Nothing was modified, so the region starts as before.
			c.Start(i)
		}
		c.WaitReady()
		if !hasOrganization(t, c.Node(1), 1) {
			t.Error("an acknowledged write is lost")
		}
	})
}

// A node cannot start after an interrupted restore, no matter which step was interrupted. Repeating the restore
// completes it.
func TestRestoreData_canBeRepeatedAfterInterruption(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 3, clustertest.Options{})
		c.WaitReady()
		for i := range 5 {
			propose(t, c.Node(i%3), clustertest.CreateOrganizationCommand(i))
		}
		c.WaitForEqualDigests() // Wait until the surviving node has all writes.
		killAll(c)
		dir := c.DataDir(0)
		suspend := func() {
			t.Helper()
			if err := os.Rename(filepath.Join(dir, "node.json"), filepath.Join(dir, "node.json.restoring")); err != nil {
				t.Fatal(err)
			}
			if _, err := cluster.Start(t.Context(), c.Config(0)); err == nil ||
				!strings.Contains(err.Error(), "repeat the restore") {
				t.Errorf("start: %v", err)
			}
		}
		suspend() // Simulate an interruption before the first write.
		if _, err := cluster.RestoreData(t.Context(), c.Config(0), dir, confirmRestore); err != nil {
			t.Fatal(err)
		}
		suspend() // Simulate an interruption before the last write.
		recoverRegion(t, c, 0, dir, 5)
	})
}
