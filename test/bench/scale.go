package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"domicile/internal/pause"
	"domicile/test/region"
)

// largePrefix is the name prefix for all rows that use the large directory. Pass it to the -only flag to select these
// rows.
const largePrefix = "large: "

// Names of the large-directory benchmarks that are implemented separately from largeRows.
const (
	largeGroup   = "a group of everybody"
	largeWalk    = "everybody by cursor"
	largeMemory  = "memory"
	largeRestart = "restart"
	// largeBusyRestart must not start with largeRestart, or the -only flag could not select just one of them.
	largeBusyRestart = "busy restart"
)

const (
	largeDuration = 500 * time.Millisecond // how long each benchmark runs in each round
	largeRounds   = 6
	listingRounds = 6   // a single listing varies by a fifth from run to run
	cachedEntries = 200 // upper bound on the number of log entries that a node caches in memory
)

// millionRows lists the rows that the -million flag selects. They need no groups.
var millionRows = []string{largePrefix + largeMemory, largePrefix + largeRestart, largePrefix + largeBusyRestart}

func largeRowNames() []string {
	names := []string{largePrefix + largeMemory, largePrefix + largeGroup}
	for _, row := range largeRows {
		names = append(names, largePrefix+row.name)
	}
	return append(names, largePrefix+largeWalk, largePrefix+largeRestart, largePrefix+largeBusyRestart)
}

// measureLargeRegions populates new regions with a large directory and measures their memory use, request latency and
// restart time.
func measureLargeRegions(ctx context.Context, w io.Writer, s settings, dir string) error {
	all, err := startBenchmarkTargets(ctx, s, filepath.Join(dir, "scale"), 100)
	defer all.close()
	if err != nil {
		return err
	}
	defer all.printComparison(w)
	if err := all.forEach(func(p *benchmarkTarget) error { return populateLargeRegion(ctx, w, p, s) }); err != nil {
		return err
	}
	if slices.ContainsFunc(largeRowNames(), func(name string) bool {
		return s.isSelected(name) && !slices.Contains(millionRows, name)
	}) {
		if err := measureGroups(ctx, w, all, max(largeRounds, s.rounds)); err != nil {
			return err
		}
		if err := runLargeBenchmarks(ctx, w, all, s); err != nil {
			return err
		}
	}
	if s.isSelected(largePrefix + largeWalk) {
		for round := range listingRounds {
			err := all.orderForRound(round).forEach(func(p *benchmarkTarget) error { return measureFullListing(w, p) })
			if err != nil {
				return err
			}
		}
	}
	if s.isSelected(largePrefix + largeRestart) {
		if err := measureIdleRestarts(ctx, w, all, largePrefix+largeRestart); err != nil {
			return err
		}
	}
	return nil
}

// populateLargeRegion fills a region with the users of the large directory. It then measures a restart right after the last
// write, and the region's memory and disk use.
func populateLargeRegion(ctx context.Context, w io.Writer, p *benchmarkTarget, s settings) error {
	before, err := measureHeapSizes(ctx, p.Region)
	if err != nil {
		return err
	}
	began := time.Now()
	added, err := p.createUsers(s.large - len(p.users))
	if err != nil {
		return err
	}
	p.users = append(p.users, added...)
	fmt.Fprintf(w, "\n%s%d users of 1 KB, created at %.0f/s\n", p.label, s.large,
		float64(len(added))/time.Since(began).Seconds())
	if s.isSelected(largePrefix + largeBusyRestart) {
		if err := measureRestart(ctx, w, p, largePrefix+largeBusyRestart); err != nil {
			return err
		}
	}
	if !s.isSelected(largePrefix + largeMemory) {
		return awaitSnapshots(ctx, p.Region, snapshotQuietTime) // A snapshot would slow down the other region.
	}
	return errors.Join(measureMemory(ctx, w, p, before, len(added)), measureDiskUsage(ctx, w, p))
}

func measureFullListing(w io.Writer, p *benchmarkTarget) error {
	began := time.Now()
	users, pages, err := p.listAllUsers()
	if err != nil {
		return fmt.Errorf("cursor walk: %w", err)
	}
	elapsed := time.Since(began)
	p.recordCost(largePrefix+largeWalk, elapsed.Seconds()/float64(pages))
	_, err = fmt.Fprintf(w, "%s%s: %d users on %d pages of 1,000 in %s\n", p.label, largeWalk, users, pages,
		elapsed.Round(time.Millisecond))
	return err
}

// measureMemory prints how much heap memory a node uses per user. The caller passes each node's initial heap size,
// measured before the users were added.
func measureMemory(ctx context.Context, w io.Writer, p *benchmarkTarget, before []float64, users int) error {
	// Free memory that does not hold user data. First wait for the cached command results to expire. The small writes
	// below then evict those results, and push the large Bulk entries out of the log cache.
	time.Sleep(20 * time.Second)
	// A snapshot in progress keeps an older view in memory.
	if err := awaitSnapshots(ctx, p.Region, snapshotQuietTime); err != nil {
		return err
	}
	c := &conn{address: p.nodeAddress(0)}
	for i := range cachedEntries {
		if _, err := p.createUser(c, "after"+strconv.Itoa(i)); err != nil {
			return err
		}
	}
	after, err := measureHeapSizes(ctx, p.Region)
	if err != nil {
		return err
	}
	heap, resident := 0.0, int64(0)
	for i, node := range p.Nodes {
		heap = max(heap, (after[i]-before[i])/float64(users))
		resident = max(resident, residentBytes(node.PID()))
	}
	p.recordCost(largePrefix+largeMemory, heap)
	_, err = fmt.Fprintf(w, "memory: %.0f B of live heap per user, wanted %s; at most %d MiB resident\n", heap,
		goal{max: 1300}.evaluate(heap), resident>>20)
	return err
}

// snapshotQuietTime is how long a node may take to start a snapshot after it has become idle.
const snapshotQuietTime = 7 * time.Second

// awaitSnapshots waits until no node has written a snapshot for the given time.
func awaitSnapshots(ctx context.Context, r *region.Region, quiet time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, restartTimeout)
	defer cancel()
	for seen := time.Now(); ; {
		if isWritingSnapshot(r) {
			seen = time.Now()
		} else if time.Since(seen) >= quiet {
			return nil
		}
		if err := pause.For(ctx, 10*pollInterval); err != nil {
			return fmt.Errorf("wait for snapshots to finish: %w", err)
		}
	}
}

func isWritingSnapshot(r *region.Region) bool {
	return slices.ContainsFunc(r.Nodes, func(node *region.Node) bool {
		unfinished, _ := filepath.Glob(filepath.Join(node.DataDir(), "snapshots", "*.tmp"))
		return len(unfinished) > 0
	})
}

// measureHeapSizes triggers a garbage collection on every node and returns each node's live heap size in bytes.
func measureHeapSizes(ctx context.Context, r *region.Region) ([]float64, error) {
	// The profile reads the size right after the collection. Pools are empty only after the second one.
	const path, name = "/debug/pprof/heap?gc=1&debug=1", "# HeapAlloc ="
	if _, err := scrapeMetric(ctx, r, path, name); err != nil {
		return nil, err
	}
	return scrapeMetric(ctx, r, path, name)
}

// scrapeMetric requests the given path from each node's operations listener, and returns each node's value for the
// named metric.
func scrapeMetric(ctx context.Context, r *region.Region, path, name string) ([]float64, error) {
	var values []float64
	for _, node := range r.Nodes {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, node.Ops+path, nil)
		if err != nil {
			return nil, err
		}
		resp, err := r.Client.Do(request)
		if err != nil {
			return nil, err
		}
		body, err := io.ReadAll(resp.Body)
		_ = resp.Body.Close()
		if err != nil {
			return nil, err
		}
		for line := range strings.Lines(string(body)) {
			if text, ok := strings.CutPrefix(line, name+" "); ok {
				value, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
				if err != nil {
					return nil, err
				}
				values = append(values, value)
			}
		}
	}
	if len(values) != len(r.Nodes) {
		return nil, fmt.Errorf("only %d of %d nodes reported %s", len(values), len(r.Nodes), name)
	}
	return values, nil
}
