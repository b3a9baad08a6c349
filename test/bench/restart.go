package main

import (
	"context"
	"fmt"
	"io"
	"time"

	"domicile/internal/pause"
	"domicile/test/region"
)

const (
	restartTimeout = 20 * time.Minute
	pollInterval   = 5 * time.Millisecond
	restartRounds  = 3
)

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
	return all.forEach(func(p *benchmarkTarget) error {
		alone, err := measureSingleNodeStartup(ctx, p.Nodes[0])
		if err == nil {
			fmt.Fprintf(w, "%sone node killed and restarted alone: data loaded after %.2f s\n", p.label, alone.Seconds())
		}
		return err
	})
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
