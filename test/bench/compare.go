package main

import (
	"context"
	"fmt"
	"io"
	"net/netip"
	"path/filepath"
	"slices"
	"strconv"
	"text/tabwriter"

	"domicile/cmd/domicile/node/config"
	"domicile/test/region"
)

// benchmarkTargets holds the regions under test: one for the executable named by the -binary flag, and optionally a second for
// the one named by -beside. The regions take turns running each benchmark, because the machine's speed changes from
// minute to minute.
type benchmarkTargets []*benchmarkTarget

// binaries returns the binaries under test, and binaryLabels the prefixes of their lines in the report.
func (s settings) binaries() []string {
	return slices.DeleteFunc([]string{s.binary, s.beside}, func(path string) bool { return path == "" })
}

var binaryLabels = []string{"", "beside: "}

// startBenchmarkTargets starts a region for each binary. On error, it still returns the regions that were started, so that the
// caller can close them.
func startBenchmarkTargets(ctx context.Context, s settings, dir string, users int) (all benchmarkTargets, err error) {
	for i, binary := range s.binaries() {
		p, err := startBenchmarkTarget(ctx, region.Options{
			Binary: binary, Dir: filepath.Join(dir, strconv.Itoa(i)), Configure: func(_ int, c *config.Config) {
				c.TrustedProxies = []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")} // see forwardedFor
			},
		}, users)
		if p != nil {
			p.label = binaryLabels[i]
			all = append(all, p)
		}
		if err != nil {
			return all, err
		}
	}
	return all, nil
}

func (all benchmarkTargets) close() {
	for _, p := range all {
		_ = p.Close()
	}
}

// forEach calls measure for each target and stops at the first error.
func (all benchmarkTargets) forEach(measure func(*benchmarkTarget) error) error {
	for _, p := range all {
		if err := measure(p); err != nil {
			return fmt.Errorf("%s%w", p.label, err)
		}
	}
	return nil
}

// orderForRound returns the targets in the order in which they run in the given round. The order alternates between
// rounds, because the first target's garbage collection and snapshots slow down the second target.
func (all benchmarkTargets) orderForRound(round int) benchmarkTargets {
	first := round % len(all)
	return slices.Concat(all[first:], all[:first])
}

// costSamples records how much time or memory a region used for one report row, with one value per round.
type costSamples struct {
	row    string
	rounds []float64
}

func (p *benchmarkTarget) recordCost(row string, value float64) {
	i := slices.IndexFunc(p.costs, func(c costSamples) bool { return c.row == row })
	if i < 0 {
		i, p.costs = len(p.costs), append(p.costs, costSamples{row: row})
	}
	p.costs[i].rounds = append(p.costs[i].rounds, value)
}

// costsOf returns a copy of the values that were recorded for a row.
func (p *benchmarkTarget) costsOf(row string) []float64 {
	for _, c := range p.costs {
		if c.row == row {
			return slices.Clone(c.rounds)
		}
	}
	return nil
}

// comparisonGoal allows a benchmark to use up to 10% more time or memory than with the reference binary, which is set
// by the -beside flag.
var comparisonGoal = goal{max: 1.1}

// printComparison prints the first region's time and memory usage relative to the second region's. It omits rows that
// were not measured in both regions.
func (all benchmarkTargets) printComparison(w io.Writer) {
	if len(all) < 2 {
		return
	}
	fmt.Fprintf(w, "\ntime or memory of %s relative to %s, medians over the rounds\n", all[0].Binary, all[1].Binary)
	all.printCostRatios(w, func(string) goal { return comparisonGoal })
}

// printCostRatios prints the first region's costs relative to the second region's.
func (all benchmarkTargets) printCostRatios(w io.Writer, goalOf func(row string) goal) {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, ours := range all[0].costs {
		if theirs := all[1].costsOf(ours.row); theirs != nil {
			value := medianRatio(ours.rounds, theirs, func(cost float64) float64 { return cost })
			fmt.Fprintf(t, "  %s\t%.2f\t%s\n", ours.row, value, goalOf(ours.row).evaluate(value))
		}
	}
	_ = t.Flush()
}
