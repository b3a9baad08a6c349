package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// settings of one run.
type settings struct {
	binary   string
	beside   string
	rounds   int
	cell     time.Duration
	clients  []int
	people   int
	large    int
	onlyOurs bool
	only     string
	million  bool
	signIn   bool
	feed     bool
}

// usualLarge is how many people the large directory has, if nobody says otherwise.
const usualLarge = 100_000

func main() {
	if err := dispatch(); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

func dispatch() error {
	if len(os.Args) > 2 {
		switch os.Args[1] {
		case ginYardstick:
			return serveGin(os.Args[2])
		case raftYardstick:
			return serveRaft(os.Args[2], os.Args[3], os.Args[4], os.Args[5:])
		}
	}
	var s settings
	var counts string
	flag.StringVar(&s.binary, "binary", "bin/domicile", "the domicile binary")
	flag.StringVar(&s.beside, "beside", "", "the binary of another release, to compare each row with; takes twice as long")
	flag.IntVar(&s.rounds, "rounds", 5, "interleaved rounds at 64 clients, and of the group of everybody; other client counts take half as many")
	flag.DurationVar(&s.cell, "cell", time.Second, "how long each cell runs")
	flag.StringVar(&counts, "clients", "1,16,64,256", "client counts")
	flag.IntVar(&s.people, "people", 20_000, "users in the directory")
	flag.IntVar(&s.large, "large", usualLarge, "users of the large directory; 0 leaves it out")
	flag.BoolVar(&s.million, "million", false, "measure memory and restart of a directory of a million people instead")
	flag.BoolVar(&s.onlyOurs, "only-product", false, "leave the yardsticks out (for profiling; no floors are judged)")
	flag.StringVar(&s.only, "only", "", "measure just the row of this name, or those whose names begin with this word")
	flag.BoolVar(&s.signIn, "signin", false, "measure sign-ins and deactivation instead")
	flag.BoolVar(&s.feed, "feed", false, "measure the change feed and webhooks instead")
	flag.Usage = usage
	flag.Parse()
	for _, text := range strings.Split(counts, ",") {
		n, err := strconv.Atoi(text)
		if err != nil || n < 1 {
			return fmt.Errorf("-clients %q: whole numbers from 1", counts)
		}
		s.clients = append(s.clients, n)
	}
	if s.million {
		s.large = 1_000_000
	}
	if s.people < 1 || s.large != 0 && s.large < 1000 {
		return errors.New("-people is at least 1, -large 0 or at least 1000")
	}
	if !slices.ContainsFunc(rowNames(), s.wants) {
		return fmt.Errorf("-only %q names no row; there are: %s", s.only, strings.Join(rowNames(), "; "))
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	return bench(ctx, s)
}

func usage() {
	fmt.Fprint(flag.CommandLine.Output(), `bench measures a region of three nodes beside gin, raft and etcd, and says what is wanted of each figure.

To compare a release with this tree, build its commit, which RELEASES names:

  git worktree add /tmp/old COMMIT && make -C /tmp/old build
  make bench ARGS="-beside /tmp/old/bin/domicile"

`)
	flag.PrintDefaults()
}

// wants reports whether a row is to be measured.
func (s settings) wants(name string) bool {
	if s.million && s.only == "" {
		return name == large+largeMemory || name == large+largeRestart
	}
	return s.only == "" || name == s.only || strings.HasPrefix(name, s.only+" ")
}

// bench starts everything, runs the rounds and prints the report.
func bench(ctx context.Context, s settings) error {
	dir, err := os.MkdirTemp("", "domicile-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	describeMachine(os.Stdout)
	if s.signIn || s.feed || slices.ContainsFunc(smallRows(), s.wants) {
		if err := measureSmall(ctx, s, dir); err != nil {
			return err
		}
	}
	if s.large > 0 && !s.signIn && !s.feed && slices.ContainsFunc(largeNames(), s.wants) {
		return measureScale(ctx, os.Stdout, s, dir)
	}
	return nil
}

// measureSmall measures a region of the usual size, beside the yardsticks.
func measureSmall(ctx context.Context, s settings, dir string) error {
	if s.signIn {
		s.people = signInPeople
	}
	if s.feed {
		s.people = feedPeople
	}
	all, err := startProducts(ctx, s, filepath.Join(dir, "small"), s.people)
	defer all.close()
	if err != nil {
		return err
	}
	if s.signIn {
		return all.each(func(p *product) error { return measureSignIn(ctx, p) })
	}
	if s.feed {
		return all.each(func(p *product) error { return measureFeed(ctx, os.Stdout, p) })
	}
	defer all.compare(os.Stdout)
	if s.wants(idle) {
		if err := measureIdle(ctx, os.Stdout, all, dir, s.onlyOurs); err != nil || s.only == idle {
			return err
		}
	}
	var cells []cell
	for _, p := range all {
		own, err := p.cells(ctx)
		if err != nil {
			return err
		}
		cells = append(cells, own...)
	}
	if !s.onlyOurs {
		yardsticks, stop, err := startYardsticks(ctx, dir)
		defer stop()
		if err != nil {
			return err
		}
		cells = append(cells, yardsticks...)
	}
	measure(ctx, s, all, cells)
	for _, p := range all {
		report(os.Stdout, s, p)
	}
	return nil
}

// cell is one thing that is measured at some number of clients.
type cell struct {
	name    string
	of      *product // nil: a yardstick, which counts for all
	measure func(clients int, d time.Duration) sample
}

func (p *product) cells(ctx context.Context) ([]cell, error) {
	cells, err := p.neighbours(ctx)
	for _, w := range workloads {
		cells = append(cells, cell{w.name, p, func(clients int, d time.Duration) sample {
			return run(w.start(p, clients), d, cpuOf(p.pids))
		}})
	}
	return append(cells, cell{loneCreate, p, func(_ int, d time.Duration) sample { return p.lone(ctx, d) }}), err
}

// startYardsticks starts gin, raft and etcd. Call stop also after an error.
func startYardsticks(ctx context.Context, dir string) (cells []cell, stop func(), err error) {
	ctx, cancel := context.WithCancel(ctx)
	stop = cancel
	ports, err := freePorts(13)
	if err != nil {
		return nil, stop, err
	}
	ginProcess, err := startYardstick(ctx, ginYardstick, ports[0])
	if err != nil {
		return nil, stop, err
	}
	raftNodes, err := startRaftNodes(ctx, dir, ports[1:7])
	if err != nil {
		return nil, stop, err
	}
	e, err := startEtcd(ctx, dir, ports[7:])
	if err != nil {
		return nil, stop, err
	}
	stop = func() { e.stop(); cancel() }
	return []cell{
		{bareGin, nil, func(n int, d time.Duration) sample {
			return run(ginClients(ports[0], n), d, cpuOf(func() []int { return []int{ginProcess.Process.Pid} }))
		}},
		{bareRaft, nil, func(n int, d time.Duration) sample { return runRaft(raftNodes, n, d) }},
		{etcdPut, nil, func(n int, d time.Duration) sample { return run(e.puts(ctx, n), d, cpuOf(e.pids)) }},
	}, stop, nil
}

// lone is one client that creates through the leader.
func (p *product) lone(ctx context.Context, d time.Duration) sample {
	leader, err := p.Leader(ctx)
	if err != nil {
		return sample{err: err}
	}
	c := &conn{address: strings.TrimPrefix(leader.URL, "http://")}
	return run([]client{func() error {
		_, err := p.create(c, fmt.Sprintf("n%09d", p.unique.Add(1)))
		return err
	}}, d, noCPU)
}

// countOf returns the one client count of a cell that has one.
func countOf(name string) (count int, fixed bool) {
	if name == loneCreate {
		return 1, true
	}
	for _, n := range neighbourCells {
		if n.name == name {
			return noisyClients, true
		}
	}
	return 0, false
}

// results are the samples of each cell at each number of clients, one per round.
type results map[at][]sample

type at struct {
	name    string
	clients int
}

// measure runs the rounds: in each, every cell at every client count that still takes part.
func measure(ctx context.Context, s settings, all products, cells []cell) {
	for round := range s.rounds {
		for _, n := range s.clients {
			if n != 64 && round >= max(1, (s.rounds+1)/2) {
				continue
			}
			for _, name := range smallRows() {
				if only, fixed := countOf(name); fixed && n != only || !s.wants(name) || ctx.Err() != nil {
					continue
				}
				for _, owner := range append(all.inTurn(round), nil) {
					if i := slices.IndexFunc(cells, func(c cell) bool { return c.name == name && c.of == owner }); i >= 0 {
						all.keep(owner, at{name, n}, cells[i].measure(n, s.cell))
					}
				}
			}
			fmt.Fprintf(os.Stderr, "round %d of %d, %d clients done\n", round+1, s.rounds, n)
		}
	}
}

// keep files a sample with the product that it is of; that of a yardstick with all.
func (all products) keep(owner *product, where at, got sample) {
	for _, p := range all {
		if owner == nil || owner == p {
			p.results[where] = append(p.results[where], got)
		}
	}
	if owner != nil && got.err == nil {
		owner.note(fmt.Sprintf("%s, %d clients", where.name, where.clients), 1/got.rate)
	}
}

func freePorts(count int) ([]string, error) {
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
