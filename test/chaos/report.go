package main

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"
)

// printProgress prints the result for one kind of fault as soon as its trials finish, with examples of any violations.
func printProgress(r *reportRow) {
	fmt.Printf("%-20s %2d trials, median %s, worst %s, whole %s: %s\n", r.name, r.trials,
		formatMillis(r.medianGap()), formatMillis(r.worstGap()), formatMillis(r.overallGap), formatVerdict(r))
	for _, example := range r.stats.examples {
		fmt.Println("   ", example)
	}
}

// printReport prints the table and returns the number of rows that failed.
func printReport(out io.Writer, rows []reportRow, elapsed time.Duration) (failed int) {
	fmt.Fprintln(out)
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(w, strings.Join([]string{
		"strike", "trials", "gap median", "goal", "gap worst", "goal", "with restarts", "limit", "writes", "reads",
		"slowest", "503", "503 struck", "lost struck", "errors", "verdict", "",
	}, "\t"))
	for i := range rows {
		r := &rows[i]
		fmt.Fprintf(w, "%s\t%d\t%s\t%s\t%s\t%s\t%s\t%s\t%d\t%d\t%s\t%d\t%d\t%d\t%d\t%s\t\n", r.name, r.trials,
			formatMillis(r.medianGap()), formatGoal(r.goal.median), formatMillis(r.worstGap()), formatGoal(r.goal.worst),
			formatMillis(r.overallGap), formatMillis(r.limit), len(r.stats.acks), r.stats.reads, formatMillis(r.stats.slowest),
			r.stats.healthy503s, r.stats.faulted503s, r.stats.lost, r.stats.violations, formatVerdict(r))
		if len(r.failures()) > 0 {
			failed++
		}
	}
	_ = w.Flush() // ignore the error, because the output goes to the terminal
	fmt.Fprintf(out, "\ntimes are in milliseconds; 503, slowest and errors refer to nodes without a fault; took %s\n",
		elapsed.Round(time.Second))
	for i := range rows {
		for _, reason := range rows[i].failures() {
			fmt.Fprintf(out, "FAIL %s: %s\n", rows[i].name, reason)
		}
		if i == len(rows)-1 {
			for _, example := range rows[i].stats.examples { // printProgress already printed the examples for the fault rows
				fmt.Fprintln(out, "   ", example)
			}
		}
	}
	return failed
}

// formatVerdict summarizes a row. Failures take precedence over missed time goals.
func formatVerdict(r *reportRow) string {
	switch {
	case len(r.failures()) > 0:
		return "FAIL"
	case exceedsGoal(r.medianGap(), r.goal.median) || exceedsGoal(r.worstGap(), r.goal.worst):
		return "ok, slow"
	}
	return "ok"
}

func exceedsGoal(measured, goal time.Duration) bool { return goal > 0 && measured > goal }

func formatGoal(d time.Duration) string {
	if d == 0 {
		return "-"
	}
	return "≤ " + formatMillis(d)
}

func formatMillis(d time.Duration) string {
	ms := float64(d) / float64(time.Millisecond)
	if ms < 100 {
		return fmt.Sprintf("%.1f", ms)
	}
	return fmt.Sprintf("%.0f", ms)
}
