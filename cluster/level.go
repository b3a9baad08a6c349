package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/peer"
	"domicile/fsm/command"
	"domicile/fsm/levels"
)

// levelInterval is the time between checks of the ledger's level.
const levelInterval = 100 * time.Millisecond

var errNotMigrated = errors.New("the region's data is being upgraded; try again")

// raiseLevelLoop raises the ledger's level to the highest one that all nodes support. It acts only while this node is the leader. An
// unreachable node holds the level at that of the previous release, which it may still run. Any older release would be refused.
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
		if level = max(level, levels.Previous); level <= current {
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
		p, err := fetchProgress(ctx, n.callers, peer.ParseAddress(server.Address))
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

// checkLoggedLevels returns an error if replaying the log from the given level would reach one that lies between two releases. The
// state machine would halt there, but only after an election has changed the log.
func checkLoggedLevels(logs raft.LogStore, level uint64) error {
	first, firstErr := logs.FirstIndex()
	last, lastErr := logs.LastIndex()
	for index := max(first, 1); index <= last && level < levels.V0_42; index++ {
		var log raft.Log
		if logs.GetLog(index, &log) != nil || log.Type != raft.LogCommand {
			continue
		}
		entry, _ := command.DecodeEntry(log.Data) // The state machine reports an entry that it cannot read.
		for _, c := range entry.Commands {
			if raise, ok := c.Payload.(*command.RaiseLevel); ok {
				level = max(level, raise.Level)
			}
		}
		if err := levels.CheckReleased(level); err != nil {
			return err
		}
	}
	return errors.Join(firstErr, lastErr)
}
