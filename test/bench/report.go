package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"strings"
	"text/tabwriter"
)

// Names of the rows that ratioGoals refers to.
const (
	oidcSignIn = "sign-in OpenID Connect"
	samlSignIn = "sign-in SAML"
	bareGin    = "bare gin GET 1 KB"
	bareRaft   = "bare raft apply 1 KB"
	etcdPut    = "etcd put 1 KB"
	etcdGet    = "etcd get 1 KB"
)

// goal is a lower or upper limit for a measurement. The zero value means no goal.
type goal struct{ min, max float64 }

// evaluate returns a string that describes the goal and says whether the value meets it.
func (g goal) evaluate(value float64) string {
	text, met := fmt.Sprintf("≥ %g", g.min), value >= g.min
	if g.max > 0 {
		text, met = fmt.Sprintf("≤ %g", g.max), value <= g.max
	}
	switch {
	case value == 0:
		return "not measured"
	case g == goal{}:
		return ""
	case met:
		return text + ", met"
	}
	return text + ", MISSED"
}

// ratioGoal is a goal for the ratio of row a to row b. It applies to the median ratio over all rounds.
type ratioGoal struct {
	a, b    string
	clients int
	stat    func(sample) float64
	goal
}

func sampleRate(s sample) float64 { return s.rate }
func sampleP50(s sample) float64  { return float64(s.p50) }
func sampleP99(s sample) float64  { return float64(s.p99) }
func sampleCPU(s sample) float64  { return float64(s.cpu) }

var ratioGoals = []ratioGoal{
	{"create", etcdPut, 64, sampleRate, goal{min: 1}},
	{"create", etcdPut, 256, sampleRate, goal{min: 1}},
	{"PATCH active", "create", 64, sampleRate, goal{min: 0.9}},
	{"create", etcdPut, 1, sampleCPU, goal{max: 2}},
	{"get by id", etcdGet, 64, sampleRate, goal{min: 2}},
	{"page of 100", bareGin, 64, sampleRate, goal{min: 0.1}},
	{"introspect JWT", "get by id", 64, sampleRate, goal{min: 1}},
	{"introspect opaque", "get by id", 64, sampleRate, goal{min: 1}},
	{"refresh", "get by id", 64, sampleRate, goal{min: 0.5}},
	{"refresh for an API", "get by id", 64, sampleRate, goal{}},
	{samlSignIn, oidcSignIn, 64, sampleCPU, goal{max: 2}},
	{"member of 10,000", "member of 10", 64, sampleCPU, goal{max: 1.15}},
	{"neighbour get, limits", "neighbour get, no limits", noisyClients, sampleP99, goal{}},
	{"neighbour create, limits", "neighbour create, no limits", noisyClients, sampleP99, goal{}},
}

func printMachineInfo(w io.Writer) {
	model := "unknown processor"
	if raw, err := os.ReadFile("/proc/cpuinfo"); err == nil {
		for _, line := range strings.Split(string(raw), "\n") {
			if name, value, ok := strings.Cut(line, ":"); ok && strings.TrimSpace(name) == "model name" {
				model = strings.TrimSpace(value)
				break
			}
		}
	}
	fmt.Fprintf(w, "machine: %d × %s, %s; shared by the load generator, three nodes and the baselines\n\n",
		runtime.NumCPU(), model, runtime.Version())
}

// rowNames returns the names of all rows in report order.
func rowNames() []string {
	return slices.Concat(smallRowNames(), []string{distanceRow}, largeRowNames(), isolationRowNames(), operationRowNames(),
		previewRowNames(), []string{killedNodeRow},
		modelRowNames(), entryRowNames(), crowdRowNames(), []string{sweepRow}, agentRowNames, []string{shippingCostRow, shippingRestoreRow})
}

// smallRowNames returns the names of the rows that use a normal-sized directory.
func smallRowNames() []string {
	names := []string{idleRow}
	for _, work := range workloads {
		names = append(names, work.name)
	}
	for _, row := range tokenRows {
		names = append(names, row.name)
	}
	for _, row := range protocolRows {
		names = append(names, row.name)
	}
	for _, n := range neighborCases {
		names = append(names, n.name)
	}
	return append(names, bareGin, bareRaft, etcdPut, etcdGet)
}

// printReport prints the results of a target. It returns an error for each round in which a request failed.
func printReport(w io.Writer, s settings, p *benchmarkTarget) error {
	fmt.Fprintf(w, "\n%sRequests with %d users\n", p.label, len(p.users))
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprint(t, "operation\tclients\trequests/s\tp50 ms\tp99 ms\tCPU µs/op, all nodes\trounds\t\n")
	var failures []error
	for _, name := range rowNames() {
		for _, n := range s.clients {
			samples := p.results[resultKey{name, n}]
			if len(samples) == 0 {
				continue
			}
			for _, sample := range samples {
				if sample.err != nil {
					failures = append(failures, fmt.Errorf("%s%s at %d clients: %w", p.label, name, n, sample.err))
				}
			}
			cost := "–"
			if c := medianOfSamples(samples, sampleCPU); c > 0 {
				cost = fmt.Sprintf("%.1f", c/1e3)
			}
			fmt.Fprintf(t, "%s\t%d\t%.0f\t%.2f\t%.2f\t%s\t%d\t\n", name, n, medianOfSamples(samples, sampleRate),
				medianOfSamples(samples, sampleP50)/1e6, medianOfSamples(samples, sampleP99)/1e6, cost, len(samples))
		}
	}
	_ = t.Flush()
	for _, failure := range failures {
		fmt.Fprintln(w, "FAULT", failure)
	}
	if !s.skipBaselines {
		printRatios(w, p.results)
	}
	for _, node := range p.Nodes {
		fmt.Fprintf(w, "resident memory of %s after the rounds: %d MiB\n", node.Name, residentBytes(node.PID())>>20)
	}
	return errors.Join(failures...)
}

func printRatios(w io.Writer, all results) {
	fmt.Fprintln(w, "\nratios, medians over the rounds of this run")
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, g := range ratioGoals {
		value := medianRatio(all[resultKey{g.a, g.clients}], all[resultKey{g.b, g.clients}], g.stat)
		fmt.Fprintf(t, "  %s / %s, %d clients\t%.2f\t%s\n", g.a, g.b, g.clients, value, g.evaluate(value))
	}
	_ = t.Flush()
	fmt.Fprintln(w)
}
