package main

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"domicile/scim/simulate"
	"domicile/test/region"
)

// A leaderKillResult records the result of killing the leader once.
type leaderKillResult struct {
	node, phase string
	gap         time.Duration // time until a new leader was elected
}

// A leaderKiller kills the region's leader during a simulation.
type leaderKiller struct {
	region  *region.Region
	planned int
	wg      sync.WaitGroup

	mu    sync.Mutex
	kills []leaderKillResult // guarded by mu
	err   error              // guarded by mu
}

func newLeaderKiller(r *region.Region, planned int) *leaderKiller {
	return &leaderKiller{region: r, planned: planned}
}

// newProgressCallback returns a progress callback that kills the leader until the planned number of kills is reached. Each
// kill happens a third of the way through a phase that writes users or memberships.
func (k *leaderKiller) newProgressCallback(ctx context.Context) func(simulate.Progress) {
	killedIn := make(map[string]bool)
	return func(p simulate.Progress) {
		if !strings.HasSuffix(p.Phase, ": users") && !strings.HasSuffix(p.Phase, ": memberships") ||
			strings.HasPrefix(p.Phase, "verify") || killedIn[p.Phase] || p.Done < p.Total/3 || len(killedIn) == k.planned {
			return
		}
		// Hold up the simulation until the previous leader is back. Otherwise the run could end before this kill.
		if _, err := k.wait(); err != nil {
			return
		}
		killedIn[p.Phase] = true
		k.wg.Go(func() { k.killAndRecord(ctx, p.Phase) })
	}
}

// killAndRecord calls killLeader and records the result.
func (k *leaderKiller) killAndRecord(ctx context.Context, phase string) {
	done, err := k.killLeader(ctx, phase)
	k.mu.Lock()
	defer k.mu.Unlock()
	if err != nil {
		k.err = errors.Join(k.err, err)
		return
	}
	k.kills = append(k.kills, done)
}

func (k *leaderKiller) killLeader(ctx context.Context, phase string) (leaderKillResult, error) {
	leader, err := k.region.AwaitLeader(ctx)
	if err != nil {
		return leaderKillResult{}, err
	}
	start := time.Now()
	if err := leader.Kill(); err != nil {
		return leaderKillResult{}, err
	}
	if _, err := k.region.AwaitLeader(ctx); err != nil {
		return leaderKillResult{}, err
	}
	gap := time.Since(start)
	if err := leader.Start(); err != nil {
		return leaderKillResult{}, err
	}
	return leaderKillResult{leader.Name, phase, gap}, leader.AwaitReady(ctx)
}

// wait waits for any kill in progress and returns all kills.
func (k *leaderKiller) wait() ([]leaderKillResult, error) {
	k.wg.Wait()
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.kills, k.err
}
