package cluster_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"domicile/cluster/clustertest"
)

// When a node loses the quorum, it logs one line that names the unreachable voters. It logs another line when the
// quorum is restored.
func TestQuorum_lossIsLoggedOnce(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		var lines logRecorder
		c := clustertest.New(t, 3, clustertest.Options{Configure: lines.configure})
		c.WaitReady()
		const lost, back = "a majority of the voters is unreachable", "a majority of the voters is reachable again"
		c.Kill(0)
		time.Sleep(3 * time.Second)
		if logged := lines.find(lost); len(logged) != 0 {
			t.Fatalf("quorum loss was logged with two of three nodes up: %q", logged)
		}
		c.Kill(1)
		clustertest.Eventually(t, "the quorum loss is logged", func() bool { return len(lines.find(lost)) > 0 }, nil)
		time.Sleep(2 * time.Second) // The line must not be repeated during this time.
		logged := lines.find(lost)
		if want := fmt.Sprintf("silent=[%s %s] voters=3", c.Name(0), c.Name(1)); len(logged) != 1 ||
			!strings.Contains(logged[0], want) {
			t.Errorf("%q, want one line with %s", logged, want)
		}
		c.Start(0)
		clustertest.Eventually(t, "the quorum's return is logged", func() bool {
			return len(lines.find(back, "lost_for=")) == 1
		}, func() any { return lines.find(back) })
	})
}
