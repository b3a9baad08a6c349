package scimtest

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
)

// ResultCounts summarizes the conversation results for one identity provider or one RFC section. A conversation that
// had only expected failures counts as Refused, not as Passed or Failed.
type ResultCounts struct {
	Name    string
	Passed  int
	Refused int
	Failed  int
	Skipped int

	Steps        int // number of steps run
	StepsRefused int
	StepsFailed  int
}

func (c *ResultCounts) add(r Result) {
	c.Steps += r.Steps
	c.StepsFailed += countFailedSteps(r.Failures)
	c.StepsRefused += countFailedSteps(r.Refusals)
	switch {
	case r.Skipped != "":
		c.Skipped++
	case !r.Passed():
		c.Failed++
	case len(r.Refusals) > 0:
		c.Refused++
	default:
		c.Passed++
	}
}

// Tally is a list of counts, sorted by name.
type Tally []ResultCounts

// Tally counts the results by identity provider.
func (r Report) Tally() Tally {
	return r.TallyBy(func(result Result) []string { return []string{result.IdP} })
}

// TallyBy counts the results by group. The given function returns the names of the groups that a result belongs to.
func (r Report) TallyBy(names func(Result) []string) Tally {
	counts := make(map[string]*ResultCounts)
	for _, result := range r {
		for _, name := range names(result) {
			if counts[name] == nil {
				counts[name] = &ResultCounts{Name: name}
			}
			counts[name].add(result)
		}
	}
	var tally Tally
	for _, name := range slices.SortedFunc(maps.Keys(counts), compareNatural) {
		tally = append(tally, *counts[name])
	}
	return tally
}

// compareNatural compares two strings, treating sequences of digits as numbers, so that 3.4.2 sorts before 3.12.
func compareNatural(a, b string) int {
	for a != "" && b != "" {
		x, restA := cutSortKey(a)
		y, restB := cutSortKey(b)
		if order := strings.Compare(x, y); order != 0 {
			return order
		}
		a, b = restA, restB
	}
	return strings.Compare(a, b)
}

// cutSortKey splits off the number at the start of s. If s does not start with a digit, it splits off the first byte
// instead. A number is padded with zeros so that it sorts correctly as a string.
func cutSortKey(s string) (part, rest string) {
	n := 0
	for n < len(s) && '0' <= s[n] && s[n] <= '9' {
		n++
	}
	if n == 0 {
		return s[:1], s[1:]
	}
	return fmt.Sprintf("%09s", s[:n]), s[n:]
}

// Print writes the tally as a table.
func (t Tally) Print(w io.Writer) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(table, "idp\tpassed\tfailed\tskipped\tsteps\t")
	for _, c := range t {
		fmt.Fprintf(table, "%s\t%d\t%d\t%d\t%d\t\n", c.Name, c.Passed, c.Failed, c.Skipped, c.Steps)
	}
	return table.Flush()
}

// Column is the tally of one run, for use with PrintTable.
type Column struct {
	Run   string // name of the run
	Tally Tally
}

// PrintTable writes the tallies of several runs side by side. There is one row per name, in order of first appearance.
// For each run, the table shows the number of passed, refused and failed conversations and steps.
func PrintTable(w io.Writer, title string, columns ...Column) error {
	var names []string
	rows := make(map[string][]string)
	for i, column := range columns {
		for _, c := range column.Tally {
			if rows[c.Name] == nil {
				names = append(names, c.Name)
				rows[c.Name] = slices.Repeat([]string{"-\t-"}, len(columns))
			}
			rows[c.Name][i] = c.formatCells()
		}
	}
	table := tabwriter.NewWriter(w, 0, 0, 3, ' ', 0)
	fmt.Fprint(table, title)
	for _, column := range columns {
		fmt.Fprintf(table, "\t%s: conversations\tsteps", column.Run)
	}
	fmt.Fprintln(table)
	for _, name := range names {
		fmt.Fprintf(table, "%s\t%s\n", name, strings.Join(rows[name], "\t"))
	}
	return table.Flush()
}

func (c ResultCounts) formatCells() string {
	return formatCounts(c.Passed, c.Refused, c.Failed, c.Skipped) + "\t" +
		formatCounts(c.Steps-c.StepsRefused-c.StepsFailed, c.StepsRefused, c.StepsFailed, 0)
}

// formatCounts formats the nonzero counts, as in "7 passed, 1 refused".
func formatCounts(passed, refused, failed, skipped int) string {
	var parts []string
	for _, count := range []struct {
		n    int
		word string
	}{{passed, "passed"}, {refused, "refused"}, {failed, "FAILED"}, {skipped, "skipped"}} {
		if count.n != 0 {
			parts = append(parts, fmt.Sprint(count.n, " ", count.word))
		}
	}
	if parts == nil {
		return "none"
	}
	return strings.Join(parts, ", ")
}
