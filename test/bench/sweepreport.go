package main

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"text/tabwriter"
)

// A request grows if the large region needs more than maxGrowth times the CPU time of the small one, and more than negligibleMillis.
const (
	maxGrowth        = 3
	negligibleMillis = 5
)

// mayStayLinear lists the requests that may grow, by their names. The first match gives the reason.
var mayStayLinear = []struct {
	reason string
	names  *regexp.Regexp
}{
	{"export", regexp.MustCompile(`^GET [^?]*(\.csv|\.jsonl|/backup|/events/snapshot)(\?|$)`)},
	{"report", regexp.MustCompile(`^GET [^?]*/access-report\.zip$`)},
	{"substring search", regexp.MustCompile(`[?&](search=|user=(garcia|zzyzxqua))|filter=\S+ co `)},
	{"sort without an index", regexp.MustCompile(`order=-?last_sign_in|sortBy=(name|meta)\.`)},
	{"filter without an index", regexp.MustCompile(`/Users\?filter=(active|displayName|meta\.lastModified|\S+:employeeNumber) `)},
	{"filter without an index", regexp.MustCompile(`/(users|people)\?.*\b(source|active|blocked|invitation_pending|role|status)=|/audit\?event=`)},
	{"write that affects everybody", regexp.MustCompile(`for everybody|/recovery\?backup=`)},
	{"the overview's checks for twins and derived addresses", regexp.MustCompile(`^GET /console/\{slug\}$|/derived-emails$`)},
}

// findReasonToGrow returns why a request may stay linear, or "" if it may not.
func findReasonToGrow(name string) string {
	for _, row := range mayStayLinear {
		if row.names.MatchString(name) {
			return row.reason
		}
	}
	return ""
}

// sweepResults holds the costs in the two regions of a release, by the name of the request.
type sweepResults struct{ small, large map[string]*sweepCost }

// growth compares a request's cost in the two regions.
type growth struct {
	small, large float64 // in milliseconds
	problem      string  // why the request is not measured, if it is not
}

func (r sweepResults) growthOf(name string) growth {
	small, large := r.small[name], r.large[name]
	switch {
	case small == nil && large == nil:
		return growth{problem: "this release does not offer it"}
	case small == nil || large == nil:
		return growth{problem: "only one region offers it"}
	case small.problem != "" || large.problem != "":
		return growth{problem: cmp.Or(large.problem, small.problem)}
	}
	// Background work, such as a snapshot or a garbage collection, only ever adds time.
	return growth{small: slices.Min(small.millis), large: slices.Min(large.millis)}
}

func (g growth) factor() float64 {
	if g.small == 0 {
		return 0
	}
	return g.large / g.small
}

func (g growth) isOverLimit() bool { return g.factor() > maxGrowth && g.large > negligibleMillis }

// couldCount reports whether a request counts against the goal, or would with a little less noise.
func (r sweepResults) couldCount(request sweepRequest) bool {
	const margin = 1.5
	g := r.growthOf(request.name)
	return g.factor() > maxGrowth/margin && g.large > negligibleMillis && findReasonToGrow(request.name) == ""
}

// failsOnlyWhenLarge reports whether a request may have grown so much that it cannot be measured, for example because it times out.
func (r sweepResults) failsOnlyWhenLarge(name string) bool {
	small, large := r.small[name], r.large[name]
	return small != nil && large != nil && small.problem == "" && large.problem != ""
}

// names returns the names of the requests that either region offers.
func (r sweepResults) names() []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(slices.Collect(maps.Keys(r.small)), maps.Keys(r.large)))))
}

// printSweep prints the requests of all releases in the order of their growth in the first, and then each release's verdict.
func printSweep(w io.Writer, releases []sweepResults) error {
	var names []string
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	for i, r := range releases {
		names = append(names, r.names()...)
		fmt.Fprintf(t, "%sgrowth\tsmall\tlarge\t", binaryLabels[i])
	}
	fmt.Fprint(t, "KiB\t  request\n")
	slices.SortFunc(names, func(a, b string) int {
		return cmp.Or(cmp.Compare(releases[0].growthOf(b).factor(), releases[0].growthOf(a).factor()), cmp.Compare(a, b))
	})
	for _, name := range slices.Compact(names) {
		if slices.ContainsFunc(releases, func(r sweepResults) bool { return r.growthOf(name).problem == "" }) {
			fmt.Fprintln(t, formatSweepRow(name, releases))
		}
	}
	if err := t.Flush(); err != nil {
		return err
	}
	for i, r := range releases {
		r.printVerdict(w, binaryLabels[i])
	}
	return nil
}

func formatSweepRow(name string, releases []sweepResults) string {
	var row strings.Builder
	for _, r := range releases {
		if g := r.growthOf(name); g.problem != "" {
			row.WriteString("–\t–\t–\t")
		} else {
			fmt.Fprintf(&row, "%.1f\t%.2f\t%.2f\t", g.factor(), g.small, g.large)
		}
	}
	ours := releases[0]
	if ours.growthOf(name).problem == "" {
		fmt.Fprintf(&row, "%d; %d", ours.small[name].bytes>>10, ours.large[name].bytes>>10)
	}
	row.WriteString("\t  " + name)
	if ours.growthOf(name).isOverLimit() {
		row.WriteString("  [" + cmp.Or(findReasonToGrow(name), "GROWS") + "]")
	}
	return row.String()
}

func (r sweepResults) printVerdict(w io.Writer, label string) {
	fmt.Fprintln(w)
	var measured, allowed, growing, failing int
	for _, name := range r.names() {
		g := r.growthOf(name)
		if g.problem != "" {
			fmt.Fprintf(w, "%snot measured: %s: %s\n", label, name, g.problem)
			if r.failsOnlyWhenLarge(name) {
				failing++
			}
			continue
		}
		if measured++; g.isOverLimit() && findReasonToGrow(name) != "" {
			allowed++
		} else if g.isOverLimit() {
			growing++
		}
	}
	verdict := "met"
	if failing > 0 {
		verdict = fmt.Sprintf("MISSED; %d more failed only in the large region", failing)
	} else if growing > 0 {
		verdict = "MISSED"
	}
	fmt.Fprintf(w, "%s%d of %d measured requests cost over %d times as much and more than %d ms, apart from %d that may stay linear; "+
		"wanted none, %s\n", label, growing, measured, maxGrowth, negligibleMillis, allowed, verdict)
}
