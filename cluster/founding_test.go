package cluster_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"domicile/cluster"
	"domicile/cluster/clustertest"
)

// startUnfounded starts nodes that never found a region by themselves, and returns a Founder with their CA.
func startUnfounded(t *testing.T, n int, check func(context.Context) error) (*clustertest.Cluster, *cluster.Founder) {
	c := clustertest.New(t, n, clustertest.Options{Loopback: true, Configure: func(_ int, config *cluster.Config) {
		config.BootstrapExpect, config.BootstrapCheck = 0, &cluster.BootstrapCheck{Check: check}
	}})
	founder := cluster.NewFounder(c.Config(n - 1).Credentials)
	t.Cleanup(founder.Close)
	return c, founder
}

func inspectUntil(t *testing.T, c *clustertest.Cluster, f *cluster.Founder, i int, ok func(cluster.FoundingStatus) bool) cluster.FoundingStatus {
	t.Helper()
	var status cluster.FoundingStatus
	var err error
	clustertest.Eventually(t, "the node has the expected status", func() bool {
		status, err = f.Inspect(t.Context(), c.Name(i), c.Addresses()[i])
		return err == nil && ok(status)
	}, func() any { return []any{status, err} })
	return status
}

func TestFounder_isRejected(t *testing.T) {
	c, founder := startUnfounded(t, 1, func(context.Context) error { return errors.New("there are backups") })
	host := c.Addresses()[0]
	status := inspectUntil(t, c, founder, 0, func(s cluster.FoundingStatus) bool { return s.Objection == "there are backups" })
	_, stranger := startUnfounded(t, 1, func(context.Context) error { return nil })
	_, wrongName := founder.Inspect(t.Context(), "node-7", host)
	for want, err := range map[string]error{
		"there are backups":     founder.Found(t.Context(), status.ID, host),
		"connection failed":     founder.Found(t.Context(), c.Name(0)+"-earlier", host),
		"TLS handshake":         stranger.Found(t.Context(), status.ID, host),
		"is node-0, not node-7": wrongName,
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
	if members := c.Node(0).Members(); len(members) != 0 {
		t.Errorf("the node founded a region with %v", members)
	}
}
