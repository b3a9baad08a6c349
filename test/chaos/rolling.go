package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"domicile/internal/api"
)

// rollingPlan follows docs/upgrading.md. It rolls the upgrade back before it finishes it.
var rollingPlan = upgradePlan{name: "node by node", steps: (*upgradeTest).rollingSteps}

func (u *upgradeTest) rollingSteps() []upgradeStep {
	nodes := u.clients.nodes
	first, second, last := nodes[0], nodes[1], nodes[2]
	agree := inOrder(u.awaitWrites, u.audit, checkLevel(u.oldLevel, nodes...))
	if u.from.hasFullLogs {
		agree = inOrder(u.evictAndErase, agree)
	}
	return []upgradeStep{
		{"a follower is upgraded", inOrder(u.transferLeadership(last), u.restart(u.current, first))},
		{"an old node leads an old and a new one, and they agree", inOrder(u.transferLeadership(last), agree)},
		{"a new node leads two old ones, and they agree", inOrder(u.transferLeadership(first), agree)},
		{"the second node is upgraded", u.restart(u.current, second)},
		{"an old node leads two new ones, and they agree", inOrder(u.transferLeadership(last), agree)},
		{"a new node leads an old and a new one, and they agree", inOrder(u.transferLeadership(first), agree)},
		{"both new nodes write a snapshot, which the old release will have to read", func(ctx context.Context) error {
			status, err := fetchStatus(ctx, first)
			return errors.Join(err, awaitSnapshot(ctx, first, status.Last), awaitSnapshot(ctx, second, status.Last))
		}},
		{"both nodes are rolled back, beginning with the leader", u.restart(u.old, first, second)},
		{"a node that was rolled back leads, and all agree", inOrder(u.transferLeadership(first), agree)},
		{"both nodes are upgraded again", inOrder(u.restart(u.current, first, second), checkLevel(u.oldLevel, nodes...))},
		{"the old command line takes a backup", u.backUp},
		{"the last node is upgraded while it leads", inOrder(u.transferLeadership(last), u.restart(u.current, last))},
	}
}

// transferLeadership returns an action that makes the given node the leader.
func (u *upgradeTest) transferLeadership(to *testNode) func(context.Context) error {
	return func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, settleTimeout)
		defer cancel()
		return retry(ctx, func(int) error {
			leader, err := u.clients.findLeader(ctx)
			if err != nil {
				return err
			}
			if leader == to {
				return u.clients.awaitHealthy(ctx)
			}
			err = u.region.CallAdmin(ctx, leader.node, http.MethodPost, api.Do.TransferLeader.Spec.Path[len(api.Base):]+"?to="+to.node.Name, nil, nil)
			return fmt.Errorf("%s leads instead of %s; the transfer returned %v", leader.node.Name, to.node.Name, err)
		})
	}
}
