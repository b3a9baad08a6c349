package cluster

import (
	"context"
	"fmt"
	"time"

	"domicile/cluster/peer"
	"domicile/fsm/command"
	"domicile/fsm/levels"
)

// levelInterval is the time between checks of the ledger's level.
const levelInterval = 100 * time.Millisecond

// raiseLevelLoop raises the ledger's level to the highest one that all nodes support. It acts only while this node is
// the leader. The level is not raised while a node is unreachable, because that node may come back with an old release.
func (n *Node) raiseLevelLoop(ctx context.Context) {
	ticker := time.NewTicker(levelInterval)
	defer ticker.Stop()
	blocked := ""
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		current := n.fsm.View().Level()
		if current >= levels.Max {
			return // The level never decreases.
		}
		if term, _ := n.leadership.establishedTerm(); term == 0 {
			continue
		}
		level, laggard := n.supportedLevel(ctx)
		if level <= current {
			if laggard != blocked {
				n.logger.Info("new features are disabled until every node supports them", "level", levels.Max,
					"waiting_for", laggard)
			}
			blocked = laggard
			continue
		}
		_, err := n.Propose(ctx, command.Command{Payload: &command.RaiseLevel{Level: level}})
		n.logger.Info("proposed raising the region's feature level", "level", level, "error", err)
	}
}

// supportedLevel returns the highest level that every node supports. If that is lower than this binary's highest level,
// it also returns the name of a node that is holding the level back.
func (n *Node) supportedLevel(ctx context.Context) (level uint64, laggard string) {
	level = levels.Max
	for _, server := range n.members.servers() {
		if server.ID == n.self.ID {
			continue
		}
		p, err := n.members.fetchProgress(ctx, peer.ParseAddress(server.Address))
		if err != nil {
			return 0, peer.NodeName(server.ID)
		}
		if p.level < level {
			level, laggard = p.level, peer.NodeName(server.ID)
		}
	}
	return level, laggard
}

// awaitLevel waits until the ledger reaches the level that a command requires. In a newly bootstrapped region, the wait
// is short. During an upgrade, it lasts until every node runs the new release.
func (n *Node) awaitLevel(ctx context.Context, level uint64) error {
	for n.fsm.View().Level() < level {
		select {
		case <-ctx.Done():
			return newUnavailableError(fmt.Errorf("level %d is not active", level),
				"this region is being upgraded; try again once every node runs the new release")
		case <-n.stopped:
			return newUnavailableError(errDraining, "this node is shutting down")
		case <-time.After(levelInterval / 4):
		}
	}
	return nil
}
