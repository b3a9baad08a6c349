package e2e

import (
	"os"
	"path/filepath"
	"testing"
)

// The chart's Job passes --yes, so nobody would read a warning in time.
func TestShippedLog_survivingDiskBehindTheBackupsNeedsConsent(t *testing.T) {
	t.Parallel()
	r := startShippingRegion(t, 3)
	r.requireNoError(r.Nodes[0].Stop())
	r.deactivateAnnAndEraseCy(r.Nodes[1])
	r.requireNoError(runCLI(t, r.Region, r.Nodes[1], "backup", "now"))
	r.loseDisks(r.Nodes[1:]...)
	r.requireNoError(os.RemoveAll(filepath.Join(r.location, "log"))) // The log has expired while the survivor was down.

	restore := []string{"restore", "--from-data", r.Nodes[0].DataDir(), "--yes"}
	_, err := r.offline(restore...)
	r.requireError(err, "--discard-later")
	r.requireOutput(append(restore, "--discard-later"), "erased again", "unknown until")
	r.requireNoError(r.StartNodes(t.Context(), r.Nodes...))
	r.checkUsers(true, false)
}
