package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"domicile/fsm/levels"
	"domicile/test/region"
)

// fullStopPlans follow docs/upgrading-older.md.
var fullStopPlans = []upgradePlan{
	{name: "by a full stop", steps: (*upgradeTest).fullStopSteps, omitFullLogs: true},
	{name: "with a node left down", steps: (*upgradeTest).nodeDownSteps},
}

// fullStopSteps begins with the operator's likely mistake.
func (u *upgradeTest) fullStopSteps() []upgradeStep {
	return []upgradeStep{
		{"a node that is upgraded alone says why it is unready, and changes no data", u.upgradeLeaderAlone},
		{"that node works again with the old release", inOrder(u.clients.awaitHealthy, u.awaitWrites, u.withoutLoad(u.clients.compareDigests))},
		{"all nodes are stopped and upgraded, and everybody has the same access", inOrder(u.stopAndUpgrade(u.clients.nodes), u.clients.awaitHealthy)},
	}
}

// nodeDownSteps crashes a node early, so that it later applies commands of the old release that it has never seen.
func (u *upgradeTest) nodeDownSteps() []upgradeStep {
	majority, down := u.clients.nodes[:2], u.clients.nodes[2]
	waiting := inOrder(u.awaitWrites, checkLevel(levels.Previous, majority...))
	return slices.Concat(
		[]upgradeStep{{"a node crashes, and the others continue", inOrder(func(context.Context) error { return down.node.Kill() }, u.awaitWrites)}},
		stepsIf(u.from.hasFullLogs, upgradeStep{"that node misses evictions and an erasure", u.evictAndErase}),
		[]upgradeStep{
			{"two nodes are stopped and upgraded, and everybody has the same access", u.stopAndUpgrade(majority)},
			{fmt.Sprint("they serve at level ", levels.Previous), waiting},
			{"they refuse the third node's old release, and the leader says why", inOrder(u.startOldNode(down), waiting)},
			{"the third node is upgraded, and catches up", u.restart(u.current, down)},
		},
	)
}

// stopAndUpgrade returns an action that stops the region, and starts the given nodes with the current release. Each of them must
// then have the same users, sessions, roles and teams as the old release had.
func (u *upgradeTest) stopAndUpgrade(nodes []*testNode) func(context.Context) error {
	return u.withoutLoad(func(ctx context.Context) error {
		before, err := takeCensus(ctx, u.region.AdminAPI(nodes[0].node), u.from)
		if err != nil {
			return err
		}
		if err := errors.Join(u.backUp(ctx), u.region.Stop()); err != nil {
			return err
		}
		for _, tn := range nodes {
			if err := region.RunBinary(ctx, u.current, "serve", "--config", tn.node.ConfigFile(), "--check"); err != nil {
				return err
			}
		}
		if err := errors.Join(startWith(u.current, nodes[0]), u.checkUnavailable(ctx, nodes[0])); err != nil {
			return fmt.Errorf("without a majority: %w", err)
		}
		for _, tn := range nodes[1:] {
			if err := startWith(u.current, tn); err != nil {
				return err
			}
		}
		ctx, cancel := context.WithTimeout(ctx, 2*settleTimeout)
		defer cancel()
		for _, tn := range nodes {
			if err := tn.node.AwaitReady(ctx); err != nil {
				return err
			}
			after, err := takeCensus(ctx, u.region.AdminAPI(tn.node), u.from)
			if err != nil {
				return err
			}
			if err := before.compare(after); err != nil {
				return fmt.Errorf("%s: %w", tn.node.Name, err)
			}
		}
		return nil
	})
}

// upgradeLeaderAlone runs the current release on one node, and then the old one again. It takes the leader, whose log is recent
// enough to win an election.
func (u *upgradeTest) upgradeLeaderAlone(ctx context.Context) error {
	tn, err := u.clients.findLeader(ctx)
	if err != nil {
		return err
	}
	if err := tn.node.Stop(); err != nil {
		return err
	}
	before, err := describeRaftStore(u.region, tn.node)
	if err := errors.Join(err, u.awaitWrites(ctx), startWith(u.current, tn)); err != nil {
		return err
	}
	if err := tn.node.AwaitNotReady(ctx, u.refusal()); err != nil {
		return err
	}
	others := u.clients.nodesExcept(tn)
	err = errors.Join(u.checkStaysOut(ctx, tn), checkLogged(tn, u.refusal()), checkLevel(u.oldLevel, others...)(ctx), tn.node.Stop())
	if err != nil {
		return err
	}
	after, err := describeRaftStore(u.region, tn.node)
	if err == nil && after != before {
		err = fmt.Errorf("the Raft store of %s has changed from %s to %s", tn.node.Name, before, after)
	}
	return errors.Join(err, startWith(u.old, tn))
}

// startOldNode returns an action that starts a node of the old release beside an upgraded majority.
func (u *upgradeTest) startOldNode(tn *testNode) func(context.Context) error {
	return func(ctx context.Context) error {
		if err := startWith(u.old, tn); err != nil {
			return err
		}
		if err := u.checkStaysOut(ctx, tn); err != nil {
			return err
		}
		leader, err := u.clients.findLeader(ctx)
		if err != nil {
			return err
		}
		return checkLogged(leader, tn.node.Name+u.refusal())
	}
}

// refusal returns what the current release says about a peer of the old one, after the peer's name.
func (u *upgradeTest) refusal() string {
	return fmt.Sprintf(" runs another release, but only %s can run beside this release. Stop all nodes of the older release, upgrade them, and start them",
		u.previous.version)
}

// stayOutTime is how long a refused node is watched. It is enough for many elections.
const stayOutTime = 3 * time.Second

// checkStaysOut checks that a node stays unready, serves nothing and receives no log entries, while the others serve as healthy nodes must.
func (u *upgradeTest) checkStaysOut(ctx context.Context, tn *testNode) error {
	for _, other := range u.clients.nodesExcept(tn) {
		other.endFault()
		defer other.beginFault(faultCrash)
	}
	before, err := fetchStatus(ctx, tn)
	if err != nil {
		return err
	}
	for until := time.Now().Add(stayOutTime); time.Now().Before(until); {
		if err := errors.Join(u.checkUnavailable(ctx, tn), u.awaitWrites(ctx)); err != nil {
			return err
		}
	}
	after, err := fetchStatus(ctx, tn)
	if err == nil && after.Last != before.Last {
		return fmt.Errorf("the last log entry of %s has changed from %d to %d", tn.node.Name, before.Last, after.Last)
	}
	return err
}

// checkUnavailable checks that a running node is unready, and responds to a valid session with 503.
func (u *upgradeTest) checkUnavailable(ctx context.Context, tn *testNode) error {
	if err := tn.node.AwaitNotReady(ctx, ""); err != nil {
		return err
	}
	resp, err := u.users.getWithSession(ctx, tn.node, u.users.users[0], "/auth/verify")
	if err == nil && resp.StatusCode != http.StatusServiceUnavailable {
		return fmt.Errorf("%s responded to a session with status %d, want 503", tn.node.Name, resp.StatusCode)
	}
	return err
}
