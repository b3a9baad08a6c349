//go:build slow

package cluster_test

import (
	"strings"
	"testing"
	"time"

	"domicile/cluster/clustertest"
)

// If a new node becomes unreachable, the reported outage does not include any time before the node joined.
func TestLiveness_downtimeExcludesTimeBeforeJoining(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		var lines logRecorder
		c := clustertest.New(t, 3, clustertest.Options{Configure: lines.configure})
		c.WaitReady()
		time.Sleep(time.Second)
		joined := time.Now()
		fourth := c.Add()
		c.WaitReady()
		c.Kill(fourth)
		clustertest.Eventually(t, "the node is logged as unreachable", func() bool {
			return len(lines.find("a node is unreachable", c.Name(fourth))) > 0
		}, nil)
		line := lines.find("a node is unreachable", c.Name(fourth))[0]
		_, text, _ := strings.Cut(line, "since=")
		since, err := time.Parse("2006-01-02 15:04:05.999999999 -0700 MST", text)
		if err != nil {
			since, err = time.Parse(time.RFC3339Nano, text)
		}
		if err != nil || since.Before(joined) {
			t.Errorf("%s: it joined at %s (%v)", line, joined.UTC(), err)
		}
	})
}
