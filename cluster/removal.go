package cluster

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/peer"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// A node that an operator removes is shut out by its name in the ledger, so that this outlasts disks, restarts and restores. It loses
// its vote at once, and is not ready any more, but follows the log for a while yet: what balancers still send to it is answered. When it
// has stopped, or that while is over, it is taken out of raft's configuration, and its certificate opens nothing any more.

// removals is what the ledger says about nodes that were removed.
type removals struct {
	view    func() *state.View
	propose func(context.Context, command.Command) (command.Result, error)

	mu     sync.Mutex
	logged map[string]directory.Time // names whose refusal the log has, with the time of their removal; guarded by mu
}

// isSupported reports whether the ledger remembers removals: it does from the sixth level on.
func (r *removals) isSupported() bool { return r.view().Level() >= command.SixthLevel }

// removedAt is when a server was removed by an operator; 0: it was not.
func (r *removals) removedAt(id raft.ServerID) directory.Time {
	if node, known := r.view().KnownNode(peer.NodeName(id)); known {
		return node.Removed
	}
	return 0
}

// block takes a member's name out of the region for good.
func (r *removals) block(ctx context.Context, id raft.ServerID, actor string) error {
	_, err := r.propose(ctx, command.Command{Actor: actor, Payload: &command.RemoveNode{Name: peer.NodeName(id)}})
	return err
}

// checkNotRemoved returns why a node may not call this one; nil: it may. The log has the refusal once.
func (m *membership) checkNotRemoved(from peer.Address) error {
	removedAt := m.removals.removedAt(from.ID)
	if removedAt == 0 || containsServer(m.servers(), from.ID) {
		return nil
	}
	name, at := peer.NodeName(from.ID), time.UnixMicro(int64(removedAt)).UTC()
	r := m.removals
	r.mu.Lock()
	logged := r.logged[name] == removedAt
	r.logged[name] = removedAt
	r.mu.Unlock()
	if !logged {
		m.logger.Warn("refused a node that was removed from the region; to let it join again: domicile member allow "+name,
			"member", name, "address", from.Host, "removed", at)
	}
	return unavailableError(nil, "%s was removed from the region at %s; an operator can let it join again: domicile member allow %s",
		name, at.Format(time.RFC3339), name)
}

// activeServers lists the members as operators see them: without those that have been removed and are on their way out.
func (m *membership) activeServers() []raft.Server {
	return slices.DeleteFunc(slices.Clone(m.servers()), func(s raft.Server) bool { return m.removals.removedAt(s.ID) != 0 })
}

// recordNewNodes writes the names of new members into the ledger.
func (m *membership) recordNewNodes(ctx context.Context) {
	if !m.removals.isSupported() {
		return
	}
	var names []string
	for _, server := range m.servers() {
		if _, known := m.removals.view().KnownNode(peer.NodeName(server.ID)); !known {
			names = append(names, peer.NodeName(server.ID))
		}
	}
	if len(names) > 0 {
		_, _ = m.removals.propose(ctx, command.Command{Actor: "cluster", Payload: &command.NoteNodes{Names: names[:min(len(names), command.MaxNodes)]}}) // or at the next look
	}
}

// advanceRemoval takes the next step to remove a member from raft's configuration, and reports whether there was one to take. If the
// leader changes, the new one continues.
func (m *membership) advanceRemoval(ctx context.Context) bool {
	for _, server := range m.servers() {
		removedAt := m.removals.removedAt(server.ID)
		if removedAt == 0 {
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, configChangeTimeout)
		defer cancel()
		if server.ID == m.self.ID {
			return m.handOver(ctx, "") == nil
		}
		if server.Suffrage == raft.Voter {
			return await(ctx, m.raft.DemoteVoter(server.ID, 0, 0)) == nil
		}
		at := time.UnixMicro(int64(removedAt))
		if _, err := m.call(ctx, peer.ParseAddress(server.Address), callTerm); err == nil && m.config.Now().Sub(at) < m.config.Timing.Leave {
			continue
		}
		if err := m.removeServer(ctx, server); err != nil {
			m.logger.Warn("a removed member could not be taken out yet", "member", peer.NodeName(server.ID), "error", err)
		} else {
			m.logger.Info("a removed member has left", "member", peer.NodeName(server.ID))
		}
		return true
	}
	return false
}

// removeServer removes a server from raft's configuration.
func (m *membership) removeServer(ctx context.Context, server raft.Server) error {
	defer m.beginRemoval(server.ID)()
	return await(ctx, m.raft.RemoveServer(server.ID, 0, 0))
}
