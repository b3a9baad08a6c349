package alerts

import (
	"net/http"
	"path/filepath"
	"syscall"
	"testing"

	"domicile/cmd/domicile/node/config"
	"domicile/test/region"
)

// fillMemory adds users until the alert's threshold is reached on a region's only node, which must accept every one of them.
func fillMemory(t *testing.T) []timeline {
	const budget = 96 << 20
	r := startRegion(t, region.Options{
		Size:     1,
		Launcher: func(int) []string { return []string{"env", "GOMEMLIMIT=96MiB"} },
		Configure: func(_ int, c *config.Config) {
			check(t, syscall.Mount("", filepath.Dir(c.DataDir), "", syscall.MS_REMOUNT, "size=1g"))
		},
	})
	node := r.Nodes[0]
	healthy := r.scrapeHealthy()
	org, err := r.NewOrganization(t.Context(), node, "acme", "")
	check(t, err)
	for n := range budget / region.LargeUserBytes {
		check(t, org.SCIMClient(node).Do(t.Context(), http.MethodPost, "/Users", region.LargeUser(n), nil))
		if n%5 != 0 {
			continue
		}
		if s := r.scrapeNow(); s[node.Name]["domicile_memory_live_bytes"] > 0.6*budget {
			return []timeline{{healthy.lasting(longEnough), s.lasting(longEnough, "DomicileMemoryNearlyFull us-1")}}
		}
	}
	t.Fatal("the live data never reached the threshold")
	return nil
}
