package main

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"time"

	"domicile/internal/pause"
	"domicile/test/region"
)

const (
	restartTimeout = 20 * time.Minute
	pollInterval   = 5 * time.Millisecond
	restartRounds  = 3
	startRounds    = 7
)

const killedNodeRow = "start of a killed node"

// measureIdleRestarts restarts each region after it has finished its snapshots. Only one region runs at a time, and none is
// running afterward.
func measureIdleRestarts(ctx context.Context, w io.Writer, all benchmarkTargets, row string) error {
	if err := all.forEach(func(p *benchmarkTarget) error { return awaitSnapshots(ctx, p.Region, snapshotQuietTime) }); err != nil {
		return err
	}
	for round := range restartRounds {
		err := all.orderForRound(round).forEach(func(p *benchmarkTarget) error {
			all.close()
			return measureRestart(ctx, w, p, row)
		})
		if err != nil {
			return err
		}
	}
	all.close()
	return nil
}

// measureStarts kills all regions, and records how long one node of each takes to load and check its data. No region is running
// afterward.
func measureStarts(ctx context.Context, w io.Writer, all benchmarkTargets, row string) error {
	all.close()
	for round := range startRounds {
		if err := all.orderForRound(round).forEach(func(p *benchmarkTarget) error {
			took, err := measureSingleNodeStartup(ctx, p.Nodes[0])
			if err == nil {
				p.recordCost(row, took.Seconds())
				fmt.Fprintf(w, "%s%s: one node has loaded its data after %.2f s\n", p.label, row, took.Seconds())
			}
			return err
		}); err != nil {
			return err
		}
	}
	return nil
}

// measureKilledNodes creates the large directory in a new region for each binary, and kills the region once it has a snapshot of
// all users. Its log still has their entries.
func measureKilledNodes(ctx context.Context, w io.Writer, s settings, dir string) error {
	all, err := startBenchmarkTargets(ctx, s, filepath.Join(dir, "killed"), 100)
	defer all.close()
	if err != nil {
		return err
	}
	defer all.printComparison(w)
	fmt.Fprintf(w, "\nA node that was killed with %d users\n", s.large)
	if err := all.forEach(func(p *benchmarkTarget) error {
		// A busy node's last snapshot has a random age, and the entries after it are applied only once there is a leader.
		if _, err := p.createUsers(s.large - len(p.users)); err != nil {
			return err
		}
		return awaitSnapshots(ctx, p.Region, snapshotQuietTime)
	}); err != nil {
		return err
	}
	return measureStarts(ctx, w, all, killedNodeRow)
}

// measureRestart kills and restarts all nodes of a region, and records the time until the first acknowledged write.
func measureRestart(ctx context.Context, w io.Writer, p *benchmarkTarget, row string) error {
	_ = p.Close()
	began := time.Now()
	for _, node := range p.Nodes {
		if err := node.Start(); err != nil {
			return err
		}
	}
	c := &conn{address: p.nodeAddress(0)}
	for {
		_, err := p.createUser(c, fmt.Sprint("restart-", p.unique.Add(1)))
		if err == nil {
			break
		}
		if time.Since(began) > restartTimeout || pause.For(ctx, pollInterval) != nil {
			return fmt.Errorf("no write succeeded after the restart: %w", err)
		}
	}
	elapsed := time.Since(began).Seconds()
	p.recordCost(row, elapsed)
	fmt.Fprintf(w, "%s%s: first acknowledged write %.2f s after all nodes were killed\n", p.label, row, elapsed)
	return p.AwaitReady(ctx)
}

// measureSingleNodeStartup starts one node while no others are running, measures how long it takes to load its data, and then
// kills it.
func measureSingleNodeStartup(ctx context.Context, node *region.Node) (time.Duration, error) {
	began := time.Now()
	if err := node.Start(); err != nil {
		return 0, err
	}
	for {
		_, err := node.FetchStatus(ctx)
		if err == nil {
			return time.Since(began), node.Kill()
		}
		if time.Since(began) > restartTimeout || ctx.Err() != nil {
			return 0, fmt.Errorf("start a single node: %w", err)
		}
		_ = pause.For(ctx, pollInterval)
	}
}
