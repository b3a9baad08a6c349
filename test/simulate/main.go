package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"domicile/internal/seal"
	"domicile/scim/simulate"
	"domicile/test/region"
)

// settings holds the command-line flags.
type settings struct {
	binary      string
	dialects    string
	users       int
	groups      int
	cycles      int
	kills       int
	seed        uint64
	concurrency int
	rate        float64
	dir         string
}

func main() {
	var s settings
	flag.StringVar(&s.binary, "binary", "bin/domicile", "path to the domicile binary")
	flag.StringVar(&s.dialects, "dialects", "", "comma-separated dialects to run (default all)")
	flag.IntVar(&s.users, "users", 10_000, "users in the initial cycle")
	flag.IntVar(&s.groups, "groups", 500, "number of groups in the initial cycle")
	flag.IntVar(&s.cycles, "cycles", 2, "number of incremental cycles after the initial one")
	flag.IntVar(&s.kills, "kills", 2, "number of times the leader is killed in each run")
	flag.Uint64Var(&s.seed, "seed", 1, "seed for the generated directories")
	flag.IntVar(&s.concurrency, "concurrency", 16, "number of concurrent requests; 0 uses the dialect's default")
	flag.Float64Var(&s.rate, "rate", 0, "maximum requests per second; 0 means no limit")
	flag.StringVar(&s.dir, "dir", "", "directory for the nodes' files, kept after the run (default a temporary directory)")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, s); err != nil {
		fmt.Fprintln(os.Stderr, "simulate:", err)
		os.Exit(1)
	}
}

// run simulates the selected dialects sequentially, each in its own organization.
func run(ctx context.Context, s settings) (err error) {
	dialects, err := s.selectedDialects()
	if err != nil {
		return err
	}
	if s.binary, err = filepath.Abs(s.binary); err != nil {
		return err
	}
	if s.dir == "" {
		if s.dir, err = os.MkdirTemp("", "domicile-simulate-"); err != nil {
			return err
		}
		defer os.RemoveAll(s.dir)
	}
	r, err := region.Start(ctx, region.Options{Binary: s.binary, Dir: s.dir})
	if err != nil {
		return err
	}
	defer r.Close()
	fmt.Printf("%d users, %d groups, %d incremental cycles, seed %d, %d concurrent requests, the leader is killed %d times\n",
		s.users, s.groups, s.cycles, s.seed, s.concurrency, s.kills)
	var rows []resultRow
	failed := 0
	for _, d := range dialects {
		result, err := s.runDialect(ctx, r, d)
		if err != nil {
			return fmt.Errorf("%s: %w", d.Name, err)
		}
		rows = append(rows, result)
		if !result.hasPassed(s.kills) {
			failed++
		}
		for i, difference := range result.report.Differences {
			if i == 20 {
				fmt.Printf("  … and %d more\n", len(result.report.Differences)-i)
				break
			}
			fmt.Printf("  %s %s: %s %s\n", d.Name, difference.Kind, difference.Object, difference.Detail)
		}
		fmt.Printf("%-16s %s\n", d.Name, result.formatVerdict(s.kills))
	}
	printTable(rows, s.kills)
	if failed > 0 {
		return fmt.Errorf("%d of %d dialects failed", failed, len(rows))
	}
	return nil
}

func (s *settings) selectedDialects() ([]simulate.Dialect, error) {
	if s.dialects == "" {
		return simulate.Dialects(), nil
	}
	var selected []simulate.Dialect
	for name := range strings.SplitSeq(s.dialects, ",") {
		d, ok := simulate.FindDialect(name)
		if !ok {
			return nil, fmt.Errorf("unknown dialect %q", name)
		}
		selected = append(selected, d)
	}
	return selected, nil
}

// A resultRow is one line of the result table.
type resultRow struct {
	report *simulate.Report
	kills  []leaderKillResult
	teams  int // number of teams that every node derives
}

func (o *resultRow) hasPassed(kills int) bool { return o.report.Equal && len(o.kills) == kills }

func (o *resultRow) formatVerdict(kills int) string {
	switch {
	case !o.report.Equal:
		return fmt.Sprintf("NOT EQUAL: %d differences", len(o.report.Differences))
	case len(o.kills) != kills:
		return fmt.Sprintf("only %d kills: the run was too short", len(o.kills))
	}
	return "equal"
}

// runDialect simulates one dialect against a node that is initially a follower.
func (s *settings) runDialect(ctx context.Context, r *region.Region, d simulate.Dialect) (resultRow, error) {
	followers, err := r.FindFollowers(ctx)
	if err != nil {
		return resultRow{}, err
	}
	o, err := r.NewOrganization(ctx, followers[0], d.Name, "interop")
	if err != nil {
		return resultRow{}, err
	}
	killer := newLeaderKiller(r, s.kills)
	report, err := simulate.Run(ctx, simulate.Config{
		Dialect:     d,
		Base:        o.SCIMBaseURL(followers[0]),
		Token:       seal.NewSecret(o.Token),
		Users:       s.users,
		Groups:      s.groups,
		Cycles:      s.cycles,
		Seed:        s.seed,
		Concurrency: s.concurrency,
		Rate:        s.rate,
		Progress:    killer.newProgressCallback(ctx),
	})
	if err != nil {
		return resultRow{}, err
	}
	kills, err := killer.wait()
	if err != nil {
		return resultRow{}, err
	}
	teams, err := r.CheckDerivedAccess(ctx, o)
	return resultRow{report, kills, teams}, err
}

// printTable prints the result table that appears in the documentation.
func printTable(rows []resultRow, kills int) {
	fmt.Println()
	w := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(w,
		"dialect\tusers\tgroups\tmemberships\tteams\trequests\tduration\treq/s\tp50\tp99\tmax\tretries\tkills\tlost\tdoubled\tother\tverdict\t")
	for _, o := range rows {
		r := o.report
		other := len(r.Differences) - r.CountDifferences(simulate.KindLost, simulate.KindDuplicate)
		fmt.Fprintf(w, "%s\t%d\t%d\t%d\t%d\t%d\t%s\t%.0f\t%s\t%s\t%s\t%d\t%d\t%d\t%d\t%d\t%s\t\n",
			r.Dialect, r.Users, r.Groups, r.Memberships, o.teams, r.Requests, r.Duration.Round(100*time.Millisecond),
			r.RequestsPerSecond,
			r.Latency.P50.Round(10*time.Microsecond), r.Latency.P99.Round(100*time.Microsecond),
			r.Latency.Max.Round(time.Millisecond), r.Retries, len(o.kills), r.CountDifferences(simulate.KindLost),
			r.CountDifferences(simulate.KindDuplicate), other,
			o.formatVerdict(kills))
	}
	_ = w.Flush()
	lines := slices.Collect(func(yield func(string) bool) {
		for _, o := range rows {
			for _, k := range o.kills {
				if !yield(fmt.Sprintf("%s: %s killed during %s, new leader after %s", o.report.Dialect, k.node, k.phase,
					k.gap.Round(time.Millisecond))) {
					return
				}
			}
		}
	})
	fmt.Println("\n" + strings.Join(lines, "\n"))
}
