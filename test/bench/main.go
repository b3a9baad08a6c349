package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"domicile/test/bench/model"
)

// settings holds the command-line flags.
type settings struct {
	binary        string
	beside        string
	rounds        int
	isolationRuns int
	cell          time.Duration
	clients       []int
	users         int
	large         int
	skipBaselines bool
	only          string
	million       bool
	fullLogs      bool
	signIn        bool
	feed          bool
	polis         bool
	model         float64
	modelCache    string
	modelPort     int
	sweepUsers    int
}

// defaultLargeUsers is the default number of users in the large directory.
const defaultLargeUsers = 100_000

func main() {
	if err := runCommand(); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

func runCommand() error {
	if len(os.Args) > 2 {
		switch os.Args[1] {
		case ginBaseline:
			return serveGinBaseline(os.Args[2])
		case raftBaseline:
			return serveRaft(os.Args[2], os.Args[3], os.Args[4], os.Args[5:])
		}
	}
	var s settings
	var counts string
	flag.StringVar(&s.binary, "binary", "bin/domicile", "path to the domicile binary")
	flag.StringVar(&s.beside, "beside", "",
		"path to the binary of another release to compare each row with; doubles the run time")
	flag.IntVar(&s.rounds, "rounds", 5,
		"number of interleaved rounds with 64 clients and for the all-users group; other client counts run half as many")
	flag.IntVar(&s.isolationRuns, "isolation-runs", 1, "number of runs of the isolation rows, each in a new region; their goal is for the median of 5")
	flag.DurationVar(&s.cell, "cell", 0, "duration of each measurement (default 1s, or 2s with -polis)")
	flag.StringVar(&counts, "clients", "1,16,64,256", "comma-separated list of client counts")
	flag.IntVar(&s.users, "people", 20_000, "number of users in the directory")
	flag.IntVar(&s.large, "large", defaultLargeUsers, "number of users in the large directory; 0 skips those benchmarks")
	flag.BoolVar(&s.million, "million", false, "instead, measure memory use and restart time with a million users")
	flag.BoolVar(&s.fullLogs, "full-logs", false, "instead, delete, restore and move the large directory with a year of history")
	flag.BoolVar(&s.skipBaselines, "only-product", false, "skip the baselines and the ratio goals (for profiling)")
	flag.StringVar(&s.only, "only", "",
		"measure only the row with this name, or the rows whose names start with this word; separate several with |")
	flag.BoolVar(&s.signIn, "signin", false, "measure sign-ins and deactivation instead")
	flag.BoolVar(&s.feed, "feed", false, "measure the change feed and webhooks instead")
	flag.BoolVar(&s.polis, "polis", false,
		"instead, compare the CPU time of five operations with Ory Polis, with 2,000 users and 64 clients")
	flag.Float64Var(&s.model, "model", 0,
		"instead, measure this fraction of a SaaS with 24,000 organizations and a million users, on one node with GOMEMLIMIT")
	flag.StringVar(&s.modelCache, "model-cache", defaultModelCache(), "directory that keeps the models that were built")
	flag.IntVar(&s.modelPort, "model-port", 9652, "loopback port of the models' identity providers and webhook receivers")
	flag.IntVar(&s.sweepUsers, "sweep-users", 2000,
		"number of users of the main organization in the sweep's small region; all other data and the large region grow with it")
	flag.Usage = usage
	flag.Parse()
	for _, text := range strings.Split(counts, ",") {
		n, err := strconv.Atoi(text)
		if err != nil || n < 1 {
			return fmt.Errorf("-clients %q must be a list of positive integers", counts)
		}
		s.clients = append(s.clients, n)
	}
	if s.million {
		s.large = 1_000_000
	}
	if s.users < 1 || s.large != 0 && s.large < 1000 {
		return errors.New("-people must be at least 1, and -large must be 0 or at least 1000")
	}
	if s.rounds < 1 || s.cell < 0 {
		return errors.New("-rounds and -cell must be positive")
	}
	if s.model != 0 && s.model < minModelFraction {
		return fmt.Errorf("-model must be at least %g", minModelFraction)
	}
	if s.sweepUsers < model.MinBusyUsers {
		return fmt.Errorf("-sweep-users must be at least %d", model.MinBusyUsers)
	}
	rows, cell := rowNames(), time.Second
	if s.polis {
		if other := findFlagOutside(polisFlags); other != "" {
			return fmt.Errorf("-%s cannot be combined with -polis", other)
		}
		rows, cell = polisRowNames(), polisCell
	}
	s.cell = cmp.Or(s.cell, cell)
	if !slices.ContainsFunc(rows, s.isSelected) {
		return fmt.Errorf("-only %q does not match any row; the rows are: %s", s.only, strings.Join(rows, "; "))
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	err := runBenchmarks(ctx, s)
	if ctx.Err() != nil {
		return errors.New("interrupted") // other errors only follow from that
	}
	return err
}

// polisFlags lists the flags that apply to the comparison with Polis.
var polisFlags = []string{"polis", "binary", "beside", "rounds", "cell", "only"}

// findFlagOutside returns the name of a flag that was given and is not in the list, or "" if there is none.
func findFlagOutside(list []string) (name string) {
	flag.Visit(func(f *flag.Flag) {
		if !slices.Contains(list, f.Name) {
			name = f.Name
		}
	})
	return name
}

func usage() {
	fmt.Fprint(flag.CommandLine.Output(),
		`bench measures a region of three nodes against gin, raft and etcd, and compares each result with its goal.

To compare the last release with this tree, build its commit, which RELEASES names:

  git worktree add /tmp/old COMMIT && make -C /tmp/old build
  make bench ARGS="-beside /tmp/old/bin/domicile"

`)
	flag.PrintDefaults()
}

// isSelected reports whether the flags select the named row.
func (s settings) isSelected(name string) bool {
	if s.model != 0 && !slices.Contains(modelRowNames(), name) {
		return false
	}
	if s.fullLogs && !slices.Contains(fullLogsRows, name) {
		return false
	}
	if s.million && s.only == "" {
		return slices.Contains(millionRows, name)
	}
	return s.only == "" || slices.ContainsFunc(strings.Split(s.only, "|"), func(only string) bool {
		return name == only || strings.HasPrefix(name, only+" ")
	})
}

// runBenchmarks runs the selected benchmarks and prints the report.
func runBenchmarks(ctx context.Context, s settings) error {
	dir, err := os.MkdirTemp("", "domicile-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	printMachineInfo(os.Stdout)
	if s.polis {
		return measureBesidePolis(ctx, os.Stdout, s, dir)
	}
	if s.signIn || s.feed || slices.ContainsFunc(smallRowNames(), s.isSelected) {
		if err := measureSmallRegion(ctx, s, dir); err != nil {
			return err
		}
	}
	if s.signIn || s.feed {
		return nil
	}
	for _, part := range []struct {
		rows    []string
		enabled bool
		measure func(context.Context, io.Writer, settings, string) error
	}{
		{[]string{distanceRow}, !s.skipBaselines, measureDistances},
		{largeRowNames(), s.large > 0, measureLargeRegions},
		{[]string{killedNodeRow}, s.large > 0, measureKilledNodes},
		{isolationRowNames(), s.large > 0, measureIsolation},
		{operationRowNames(), s.large > 0, measureOperations},
		{previewRowNames(), s.large > 0, measurePreviews},
		{modelRowNames(), true, measureModel},
		{entryRowNames(), true, measureEntrySizes},
		{crowdRowNames(), true, measureCrowds},
		{[]string{sweepRow}, true, measureSweep},
		{agentRowNames, true, measureAgents},
		{[]string{shippingCostRow}, true, measureShippingCost},
		{[]string{shippingRestoreRow}, s.large > 0, measureShippingRestore},
	} {
		if part.enabled && slices.ContainsFunc(part.rows, s.isSelected) {
			if err := part.measure(ctx, os.Stdout, s, dir); err != nil {
				return err
			}
		}
	}
	return nil
}

// measureSmallRegion measures a region with a normal-sized directory and compares it with the baselines.
func measureSmallRegion(ctx context.Context, s settings, dir string) error {
	if s.signIn {
		s.users = signInUsers
	}
	if s.feed {
		s.users = feedUsers
	}
	all, err := startBenchmarkTargets(ctx, s, filepath.Join(dir, "small"), s.users)
	defer all.close()
	if err != nil {
		return err
	}
	if s.signIn {
		return all.forEach(func(p *benchmarkTarget) error { return measureSignIn(ctx, p) })
	}
	if s.feed {
		return all.forEach(func(p *benchmarkTarget) error { return measureFeed(ctx, os.Stdout, p) })
	}
	defer all.printComparison(os.Stdout)
	if s.isSelected(idleRow) {
		if err := measureIdleCPU(ctx, os.Stdout, all, dir, s.skipBaselines); err != nil || s.only == idleRow {
			return err
		}
	}
	var cases []benchCase
	for _, p := range all {
		productCases, err := p.newBenchCases(ctx)
		if err != nil {
			return err
		}
		cases = append(cases, productCases...)
	}
	if !s.skipBaselines {
		baselines, stop, err := startBaselines(ctx, dir)
		defer stop()
		if err != nil {
			return err
		}
		cases = append(cases, baselines...)
	}
	runRounds(ctx, s, all, cases)
	for _, p := range all {
		err = errors.Join(err, printReport(os.Stdout, s, p))
	}
	return err
}

// benchCase is an operation that can be measured with different numbers of clients.
type benchCase struct {
	name    string
	owner   *benchmarkTarget // nil for a baseline; baseline results are shared by all targets
	measure func(clients int, d time.Duration) sample
}

func (p *benchmarkTarget) newBenchCases(ctx context.Context) ([]benchCase, error) {
	cases, err := p.newNoisyNeighborCases(ctx)
	cases = slices.Concat(cases, p.newTokenCases(ctx), p.newProtocolCases(ctx))
	for _, w := range workloads {
		cases = append(cases, benchCase{w.name, p, func(clients int, d time.Duration) sample {
			return runClients(w.start(p, clients), d, newCPUTimer(p.pids))
		}})
	}
	return cases, err
}

// startBaselines starts the gin, raft and etcd baselines. The caller must call the returned stop function even if there
// is an error.
func startBaselines(ctx context.Context, dir string) (cases []benchCase, stop func(), err error) {
	ctx, cancel := context.WithCancel(ctx)
	stop = cancel
	ports, err := findFreePorts(7)
	if err != nil {
		return nil, stop, err
	}
	ginProcess, err := startBaseline(ctx, ginBaseline, ports[0])
	if err != nil {
		return nil, stop, err
	}
	raftNodes, err := startRaftNodes(ctx, dir, ports[1:])
	if err != nil {
		return nil, stop, err
	}
	e, err := startEtcd(ctx, dir, withoutRelay)
	stop = func() {
		e.stop()
		cancel()
	}
	if err != nil {
		return nil, stop, err
	}
	return []benchCase{
		{bareGin, nil, func(n int, d time.Duration) sample {
			return runClients(newGinClients(ports[0], n), d, newCPUTimer(func() []int { return []int{ginProcess.Process.Pid} }))
		}},
		{bareRaft, nil, func(n int, d time.Duration) sample { return measureRaft(raftNodes, n, d) }},
		{etcdPut, nil, func(n int, d time.Duration) sample {
			return runClients(e.newPutClients(ctx, n), d, newCPUTimer(e.pids))
		}},
		{etcdGet, nil, func(n int, d time.Duration) sample {
			return runClients(e.newGetClients(ctx, n), d, newCPUTimer(e.pids))
		}},
	}, stop, nil
}

// supportsClientCount reports whether the named case can be measured with the given number of clients.
func supportsClientCount(name string, count int) bool {
	if isProtocolRow(name) {
		return count <= maxSignInClients
	}
	for _, n := range neighborCases {
		if n.name == name {
			return count == noisyClients
		}
	}
	return true
}

// results holds the samples for each case and client count, one per round.
type results map[resultKey][]sample

type resultKey struct {
	name    string
	clients int
}

// runRounds runs every selected case with each client count, once per round. In the second half of the rounds, it skips
// all client counts except 64.
func runRounds(ctx context.Context, s settings, all benchmarkTargets, cases []benchCase) {
	for round := range s.rounds {
		for _, n := range s.clients {
			if n != 64 && round >= max(1, (s.rounds+1)/2) {
				continue
			}
			for _, name := range smallRowNames() {
				if !supportsClientCount(name, n) || !s.isSelected(name) || ctx.Err() != nil {
					continue
				}
				for _, owner := range append(all.orderForRound(round), nil) {
					if i := slices.IndexFunc(cases, func(c benchCase) bool {
						return c.name == name && c.owner == owner
					}); i >= 0 {
						all.addSample(owner, resultKey{name, n}, cases[i].measure(n, s.cell))
					}
				}
			}
			fmt.Fprintf(os.Stderr, "round %d of %d, %d clients done\n", round+1, s.rounds, n)
		}
	}
}

// addSample adds a sample to the results of the target that owns it. Baseline samples have no owner and are added to
// all targets.
func (all benchmarkTargets) addSample(owner *benchmarkTarget, key resultKey, got sample) {
	for _, p := range all {
		if owner == nil || owner == p {
			p.results[key] = append(p.results[key], got)
		}
	}
	if owner != nil && got.err == nil {
		owner.recordCost(fmt.Sprintf("%s, %d clients", key.name, key.clients), 1/got.rate)
		if isProtocolRow(key.name) {
			owner.recordCost(cpuCostRow(key), sampleCPU(got))
		}
	}
}

func findFreePorts(count int) ([]string, error) {
	addresses := make([]string, count)
	for i := range addresses {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer listener.Close()
		addresses[i] = listener.Addr().String()
	}
	return addresses, nil
}
