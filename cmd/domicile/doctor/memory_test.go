package doctor

import (
	"slices"
	"testing"

	"domicile/internal/api"
)

func TestExamine_showsMemoryHeadroom(t *testing.T) {
	withLive := func(mib int64) func(*Report) {
		return func(r *Report) {
			r.forEachNode(func(n *api.NodeDiagnostics) { n.MemoryLive, n.MemoryBudget = 100<<20, 1000<<20 })
			r.node(2).MemoryLive = mib << 20
		}
	}
	runRuleCases(t, []ruleCase{
		{"half full", 3, withLive(510), ""},
		{"nearly full", 3, withLive(650), "warning memory [us-2] live data takes 65% of 1000 MiB, with room for 50 MiB more"},
		{"full", 3, withLive(700), "failed memory [us-2] live data takes 70% of 1000 MiB, so the memory is full"},
		{"refusing", 3, func(r *Report) { r.node(1).RefusesGrowth = true }, "failed memory [] the region refuses new data"},
	})
	r := newReport(3)
	withLive(500)(r)
	if findings := Examine(r); !slices.ContainsFunc(findings, func(f Finding) bool { return f.Message == "room for at least 200 MiB more data" }) {
		t.Errorf("no finding has the headroom: %+v", findings)
	}
}
