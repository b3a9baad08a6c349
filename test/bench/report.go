package main

import (
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"strings"
	"text/tabwriter"
)

// Names of cells that the floors speak of.
const (
	loneCreate = "create, alone at the leader"
	bareGin    = "bare gin GET 1 KB"
	bareRaft   = "bare raft apply 1 KB"
	etcdPut    = "etcd put 1 KB"
)

// bound is what a figure should keep; the zero bound judges nothing.
type bound struct{ least, most float64 }

// verdict says what is wanted of a figure, and whether it is so.
func (b bound) verdict(value float64) string {
	text, kept := fmt.Sprintf("≥ %g", b.least), value >= b.least
	if b.most > 0 {
		text, kept = fmt.Sprintf("≤ %g", b.most), value <= b.most
	}
	switch {
	case value == 0:
		return "not measured"
	case b == bound{}:
		return ""
	case kept:
		return text + ", met"
	}
	return text + ", MISSED"
}

// floor is a promise as the median over rounds of a ratio of two cells.
type floor struct {
	a, b    string
	clients int
	figure  func(sample) float64
	bound
}

func rate(s sample) float64 { return s.rate }
func p50(s sample) float64  { return float64(s.p50) }
func p99(s sample) float64  { return float64(s.p99) }
func cpu(s sample) float64  { return float64(s.cpu) }

var floors = []floor{
	{"create", etcdPut, 64, rate, bound{least: 1}},
	{"create", etcdPut, 256, rate, bound{least: 1}},
	{"PATCH active", "create", 64, rate, bound{least: 0.9}},
	{loneCreate, bareRaft, 1, p50, bound{most: 1.3}},
	{"get by id", bareGin, 64, rate, bound{least: 0.55}},
	{"userName eq", bareGin, 64, rate, bound{least: 0.55}},
	{"page of 100", bareGin, 64, rate, bound{least: 0.1}},
	{"member of 10,000", "member of 10", 64, cpu, bound{most: 1.15}},
	{"neighbour get, limits", "neighbour get, no limits", noisyClients, p99, bound{}},
	{"neighbour create, limits", "neighbour create, no limits", noisyClients, p99, bound{}},
}

func describeMachine(w io.Writer) {
	model := "unknown processor"
	if raw, err := os.ReadFile("/proc/cpuinfo"); err == nil {
		for _, line := range strings.Split(string(raw), "\n") {
			if name, value, ok := strings.Cut(line, ":"); ok && strings.TrimSpace(name) == "model name" {
				model = strings.TrimSpace(value)
				break
			}
		}
	}
	fmt.Fprintf(w, "machine: %d × %s, %s; load generator, three nodes and yardsticks share it\n\n",
		runtime.NumCPU(), model, runtime.Version())
}

// rowNames lists everything that is measured, in the order of the report.
func rowNames() []string { return slices.Concat(smallRows(), largeNames()) }

// smallRows are those about a directory of the usual size.
func smallRows() []string {
	names := []string{idle}
	for _, work := range workloads {
		names = append(names, work.name)
	}
	names = append(names, loneCreate)
	for _, n := range neighbourCells {
		names = append(names, n.name)
	}
	return append(names, bareGin, bareRaft, etcdPut)
}

func report(w io.Writer, s settings, p *product) {
	fmt.Fprintf(w, "\n%sRequests about %d users\n", p.label, len(p.users))
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprint(t, "operation\tclients\trequests/s\tp50 ms\tp99 ms\tCPU µs/op, all nodes\trounds\t\n")
	var faults []string
	for _, name := range rowNames() {
		for _, n := range s.clients {
			samples := p.results[at{name, n}]
			if len(samples) == 0 {
				continue
			}
			for _, sample := range samples {
				if sample.err != nil {
					faults = append(faults, fmt.Sprintf("%s at %d clients: %v", name, n, sample.err))
				}
			}
			cost := "–"
			if c := median(samples, cpu); c > 0 {
				cost = fmt.Sprintf("%.1f", c/1e3)
			}
			fmt.Fprintf(t, "%s\t%d\t%.0f\t%.2f\t%.2f\t%s\t%d\t\n", name, n, median(samples, rate),
				median(samples, p50)/1e6, median(samples, p99)/1e6, cost, len(samples))
		}
	}
	_ = t.Flush()
	for _, fault := range faults {
		fmt.Fprintln(w, "FAULT", fault)
	}
	if !s.onlyOurs {
		reportFloors(w, p.results)
	}
	for _, node := range p.Nodes {
		fmt.Fprintf(w, "resident memory of %s after the rounds: %d MiB\n", node.Name, residentOf(node.PID())>>20)
	}
}

func reportFloors(w io.Writer, all results) {
	fmt.Fprintln(w, "\nratios, medians over the rounds of this run")
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, f := range floors {
		value := ratio(all[at{f.a, f.clients}], all[at{f.b, f.clients}], f.figure)
		fmt.Fprintf(t, "  %s / %s, %d clients\t%.2f\t%s\n", f.a, f.b, f.clients, value, f.verdict(value))
	}
	_ = t.Flush()
	fmt.Fprintln(w)
}
