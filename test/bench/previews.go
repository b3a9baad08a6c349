package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"domicile/internal/collections"
	"domicile/internal/pause"
)

// previewRow is a request that concerns few users of the large directory.
type previewRow struct {
	name string
	run  func(p *benchmarkTarget, ctx context.Context, round int) error
}

var previewRows = []previewRow{
	{"preview: change a mapping that affects 60 users", (*benchmarkTarget).changeSmallMapping},
	{"preview: require SSO", (*benchmarkTarget).previewRequiringSSO},
}

const (
	usersPerGroup      = 20 // The directory has one group for this many users.
	mappedGroupSize    = 60
	usersPerSignIn     = 10
	previewInvitations = 20
	// followerDelay lets every node finish a request's work before its CPU time is read.
	followerDelay = 300 * time.Millisecond
)

func previewRowNames() []string {
	return collections.Map(previewRows, func(row previewRow) string { return row.name })
}

// measurePreviews prints the nodes' CPU time for each selected previewRow.
func measurePreviews(ctx context.Context, w io.Writer, s settings, dir string) error {
	all, err := startBenchmarkTargets(ctx, s, filepath.Join(dir, "previews"), s.large)
	defer all.close()
	if err != nil {
		return err
	}
	if err := all.forEach(func(p *benchmarkTarget) error { return p.populateForPreviews(ctx) }); err != nil {
		return err
	}
	fmt.Fprintf(w, "\nCPU time of all nodes with %d users and %d groups, medians of %d rounds\n", s.large, s.large/usersPerGroup, s.rounds)
	for _, row := range slices.DeleteFunc(slices.Clone(previewRows), func(row previewRow) bool { return !s.isSelected(row.name) }) {
		for round := range s.rounds {
			if err := all.orderForRound(round).forEach(func(p *benchmarkTarget) error { return row.measure(ctx, p, round) }); err != nil {
				return fmt.Errorf("%s: %w", row.name, err)
			}
		}
		for _, p := range all {
			fmt.Fprintf(w, "%s%s: %.1f ms\n", p.label, row.name, medianOf(p.costsOf(row.name)))
		}
	}
	if len(all) > 1 {
		fmt.Fprintf(w, "\nCPU time of %s relative to %s\n", all[0].Binary, all[1].Binary)
		all.printCostRatios(w, func(string) goal { return comparisonGoal })
	}
	return nil
}

func (row previewRow) measure(ctx context.Context, p *benchmarkTarget, round int) error {
	cpu := newCPUTimer(p.pids)
	before := cpu()
	err := errors.Join(row.run(p, ctx, round), pause.For(ctx, followerDelay))
	p.recordCost(row.name, toMillis(cpu()-before))
	return err
}

// populateForPreviews adds the groups, a connection, some sessions and some invited users.
func (p *benchmarkTarget) populateForPreviews(ctx context.Context) error {
	b, err := newSignInBench(ctx, p)
	if err != nil {
		return err
	}
	err = errors.Join(
		runInParallel(len(p.users)/usersPerGroup, func(n int) error {
			first := n * usersPerGroup % (len(p.users) - mappedGroupSize)
			_, err := p.createGroup(p.nodeAddress(n), fmt.Sprint("group ", n), p.users[first:first+mappedGroupSize])
			return err
		}),
		runInParallel(len(p.users)/usersPerSignIn, func(n int) error {
			br, err := b.newBrowser(n)
			if err == nil {
				_, err = br.signIn(ctx, userEmail(n*usersPerSignIn))
			}
			return err
		}),
		runInParallel(previewInvitations, func(n int) error {
			return p.callOrganization(ctx, http.MethodPost, "/users", map[string]any{"email": fmt.Sprintf("invited%d@bench.example", n)}, nil)
		}),
	)
	return errors.Join(err, awaitSnapshots(ctx, p.Region, snapshotQuietTime))
}

// runInParallel calls do for the numbers below count. Each of its clients stops at its first error.
func runInParallel(count int, do func(n int) error) error {
	errs := make([]error, largeClients)
	var wg sync.WaitGroup
	for i := range errs {
		wg.Go(func() {
			for n := i; n < count && errs[i] == nil; n += len(errs) {
				errs[i] = do(n)
			}
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

// changeSmallMapping previews and applies the mapping of one group to a role, or its removal.
func (p *benchmarkTarget) changeSmallMapping(ctx context.Context, round int) error {
	roles := []map[string]any{{"group": "group 0", "role": "administrator"}}
	return p.putMappings(ctx, map[string]any{"mode": "auto", "auto": map[string]any{"roles": roles[round%2:]}})
}

func (p *benchmarkTarget) previewRequiringSSO(ctx context.Context, _ int) error {
	return p.callOrganization(ctx, http.MethodPost, "/sign-in-preview", map[string]any{"require_sso": true}, nil)
}
