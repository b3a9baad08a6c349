package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"domicile/fsm/command"
	"domicile/test/region"
)

// release is a line of RELEASES.
type release struct{ version, commit string }

func releases() ([]release, error) {
	text, err := os.ReadFile("RELEASES")
	if err != nil {
		return nil, err
	}
	var list []release
	for line := range strings.Lines(string(text)) {
		if fields := strings.Fields(line); len(fields) > 1 && fields[0] != "#" {
			list = append(list, release{fields[0], fields[1]})
		}
	}
	if len(list) == 0 {
		return nil, errors.New("nothing was released yet")
	}
	return list, nil
}

// upgradeAll takes a region from each release to the present binary.
func upgradeAll(ctx context.Context, s settings) error {
	list, err := releases()
	if err != nil {
		return err
	}
	for _, from := range list {
		if s.from != "" && from.version != s.from {
			continue
		}
		if err := upgrade(ctx, s, from, filepath.Join(s.dir, from.version)); err != nil {
			return fmt.Errorf("from %s: %w (files in %s)", from.version, err, s.dir)
		}
	}
	return nil
}

// build makes the binary of a released commit.
func build(ctx context.Context, from release, dir string) (string, error) {
	source, binary := filepath.Join(dir, "source"), filepath.Join(dir, "domicile-"+from.version)
	if err := os.MkdirAll(source, 0o700); err != nil {
		return "", err
	}
	defer os.RemoveAll(source)
	script := fmt.Sprintf("git archive %s | tar -x -C %s && cd %s && go build -o %s ./cmd/domicile", from.commit, source, source, binary)
	if out, err := exec.CommandContext(ctx, "bash", "-o", "pipefail", "-c", script).CombinedOutput(); err != nil {
		return "", fmt.Errorf("build %s: %w: %s", from.version, err, out)
	}
	return binary, nil
}

// step is one thing that a run shows, in order.
type step struct {
	name string
	do   func(context.Context) error
	when when
}

// when says of which releases a step is shown.
type when int

const (
	always    when = iota
	ifOlder        // of a lower level than the present one
	ifOfLevel      // of the present level
)

// The clients of a region that is upgraded, and how long each writer rests.
const (
	upgradeWriters, upgradeReaders = 4, 4
	upgradeThink                   = 5 * time.Millisecond
)

// upgrade takes one region from a release to the present binary while clients write and read. They judge what a node says, not how long it
// took: that is for each release's own strikes.
func upgrade(ctx context.Context, s settings, from release, dir string) error {
	fmt.Printf("%s → present\n", from.version)
	old, err := build(ctx, from, dir)
	if err != nil {
		return err
	}
	people, err := openPeople()
	if err != nil {
		return err
	}
	defer people.close()
	r, err := region.Start(ctx, region.Options{Binary: old, Dir: filepath.Join(dir, "region"), Configure: people.configure, Launcher: withCPUs})
	if err != nil {
		return err
	}
	defer r.Close()
	organization, err := r.NewOrganization(ctx, r.Nodes[0], "acme", "", "acme.example")
	if err != nil {
		return err
	}
	if err := people.found(ctx, r, organization); err != nil {
		return err
	}
	clients, err := newSide(r, dir)
	if err != nil {
		return err
	}
	loading, stop := context.WithCancel(ctx)
	defer clients.running.Wait()
	defer stop()
	if err := clients.found(loading); err != nil {
		return err
	}
	if err := clients.load(loading, upgradeWriters, upgradeReaders, upgradeThink, s.seed); err != nil {
		return err
	}
	for _, p := range clients.places {
		p.strike(vanishes)
	}
	leader, err := clients.leader(ctx)
	if err != nil {
		return err
	}
	before, err := leader.node.Status(ctx)
	if err != nil {
		return err
	}
	writes := 0
	for _, step := range upgradeSteps(clients, people, leader, old, s.binary, before.Level) {
		if older := before.Level < command.MaxLevel; step.when == ifOlder && !older || step.when == ifOfLevel && older {
			continue
		}
		began := time.Now()
		err := errors.Join(people.regroup(ctx), step.do(ctx), people.look(ctx))
		seen := clients.score.turn()
		if writes += len(seen.acks); seen.faults > 0 {
			err = errors.Join(err, fmt.Errorf("%d broken promises: %s", seen.faults, strings.Join(seen.examples, "\n")))
		}
		if err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
		fmt.Printf("  ok  %-68s %6.1f s\n", step.name, time.Since(began).Seconds())
	}
	fmt.Printf("      %d writes; %d times an application heard what it did before\n", writes, people.heard)
	return nil
}

// withCPUs gives each node another number of CPUs, which must not change its digest.
func withCPUs(node int) []string {
	return []string{"env", fmt.Sprint("GOMAXPROCS=", []int{1, 2, 8}[node])}
}

// upgradeSteps are what an upgrade shows, in order. The leader comes last.
func upgradeSteps(clients *side, people *people, leader *place, old, present string, level uint64) []step {
	r, followers := clients.region, clients.others(leader)
	roll := func(p *place, binary string) func(context.Context) error {
		return func(ctx context.Context) error {
			if err := p.node.Stop(); err != nil {
				return err
			}
			p.node.Use(binary)
			return errors.Join(p.start(), clients.settle(ctx))
		}
	}
	audit := func(ctx context.Context) error { clients.audit(ctx); return ctx.Err() }
	early := http.StatusNoContent // of what came with level 6; level 7 brought nothing that can be asked for
	if level < command.SixthLevel {
		early = http.StatusServiceUnavailable
	}
	return []step{
		{"clients are at work", func(ctx context.Context) error { return rest(ctx, 2*time.Second) }, always},
		{"the first follower comes to the new release", roll(followers[0], present), always},
		{"what a newer level brings waits for it", func(ctx context.Context) error {
			return endQuiet(ctx, r, followers[0].node, early)
		}, ifOlder},
		{"it goes back to the old one, and comes again", func(ctx context.Context) error {
			return errors.Join(roll(followers[0], old)(ctx), roll(followers[0], present)(ctx))
		}, always},
		{"the second follower comes", roll(followers[1], present), always},
		{"the region is still of the old level", func(ctx context.Context) error { return r.AwaitLevel(ctx, level) }, ifOlder},
		{"the leader comes", roll(leader, present), always},
		{"the region has the present level", func(ctx context.Context) error { return r.AwaitLevel(ctx, command.MaxLevel) }, always},
		{"what its level can do is done", func(ctx context.Context) error {
			return errors.Join(endQuiet(ctx, r, r.Nodes[0], http.StatusNoContent), people.enter(ctx))
		}, always},
		{"the nodes compare their full state, and find it equal", r.AwaitComparison, always},
		{"every acknowledged write is on every node, once, and the nodes agree", audit, always},
		{"a restart of all nodes keeps it so", func(ctx context.Context) error {
			err := killAll(ctx, &trial{side: clients})
			for _, p := range clients.places {
				err = errors.Join(err, p.start())
			}
			return errors.Join(err, clients.settle(ctx), audit(ctx))
		}, always},
		{"the old release refuses the new data", func(ctx context.Context) error { return refusesData(ctx, r.Nodes[0], old) }, ifOlder},
		{"the old release runs on the new data", func(ctx context.Context) error {
			return errors.Join(roll(clients.places[0], old)(ctx), audit(ctx))
		}, ifOfLevel},
	}
}

// endQuiet says that the region is the real one, the first thing of level 6, and wants an answer of this status.
func endQuiet(ctx context.Context, r *region.Region, node *region.Node, want int) error {
	status, raw, err := region.Call(ctx, r.Client, http.MethodPost, node.URL+"/api/v1/quiet/end", r.Operator, "application/json", map[string]any{})
	if err != nil {
		return err
	}
	if status != want {
		return fmt.Errorf("status %d where %d is due: %s", status, want, raw)
	}
	return nil
}

// refusesData wants a binary that will not run on a node's data, and says why.
func refusesData(ctx context.Context, node *region.Node, old string) error {
	if err := node.Stop(); err != nil {
		return err
	}
	node.Use(old)
	if err := node.Start(); err != nil {
		return err
	}
	exit, err := node.Wait(20 * time.Second)
	if err != nil || exit == nil {
		return fmt.Errorf("it runs, or ended in order: %v", errors.Join(exit, err))
	}
	log, err := os.ReadFile(node.Log())
	if err != nil {
		return err
	}
	if !strings.Contains(string(log), "run a newer release") && !strings.Contains(string(log), "run the release that wrote it") {
		return errors.New("its log does not say that a newer release is needed")
	}
	return nil
}
