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
	"domicile/internal/pause"
)

// When an operator removes a node, the ledger blocks the node's name, so that the removal survives disk replacements,
// restarts and restores. The node is demoted and immediately reports that it is not ready. It keeps following the log
// for Timing.Leave, because load balancers may still send requests to it. After that time, or as soon as the node
// stops, it is removed from the Raft configuration. From then on, its certificate is rejected.

// removalRecords reads and writes the ledger's records of removed nodes.
type removalRecords struct {
	view    func() *state.View
	propose func(context.Context, command.Command) (command.Result, error)

	mu     sync.Mutex
	logged map[string]directory.Time // nodes whose rejection has been logged, with their removal times; guarded by mu
}

// removedAt returns when an operator removed the server, or 0 if it was not removed.
func (r *removalRecords) removedAt(id raft.ServerID) directory.Time {
	if node, known := r.view().KnownNode(peer.NodeName(id)); known {
		return node.Removed
	}
	return 0
}

// recordRemoval records the server's removal in the ledger, which blocks its node name in this region.
func (r *removalRecords) recordRemoval(ctx context.Context, id raft.ServerID, actor string) error {
	_, err := r.propose(ctx, command.Command{Actor: actor, Payload: &command.RemoveNode{Name: peer.NodeName(id)}})
	return err
}

// checkNotRemoved returns an error if the calling node was removed and may no longer call this node. It logs the
// rejection once per removal.
func (m *membership) checkNotRemoved(from peer.Address) error {
	removedAt := m.removals.removedAt(from.ID)
	if removedAt == 0 || containsServer(m.servers(), from.ID) {
		return nil
	}
	name := peer.NodeName(from.ID)
	at := time.UnixMicro(int64(removedAt)).UTC()
	r := m.removals
	r.mu.Lock()
	logged := r.logged[name] == removedAt
	r.logged[name] = removedAt
	r.mu.Unlock()
	if !logged {
		m.logger.Warn("rejected a node that was removed from the region. To let the node rejoin, run domicile member allow "+name,
			"member", name, "address", from.Host, "removed", at)
	}
	return newUnavailableError(nil,
		"%s was removed from the region at %s. Run 'domicile member allow %s' to let the node rejoin",
		name, at.Format(time.RFC3339), name)
}

// activeServers returns the servers to show to operators. It omits servers that are being removed.
func (m *membership) activeServers() []raft.Server {
	return slices.DeleteFunc(slices.Clone(m.servers()), func(s raft.Server) bool { return m.removals.removedAt(s.ID) != 0 })
}

// recordNewNodes records the names of new nodes in the ledger.
func (m *membership) recordNewNodes(ctx context.Context) {
	var names []string
	for _, server := range m.servers() {
		if _, known := m.removals.view().KnownNode(peer.NodeName(server.ID)); !known {
			names = append(names, peer.NodeName(server.ID))
		}
	}
	if len(names) > 0 {
		// Ignore errors, because the next call retries.
		_, _ = m.removals.propose(ctx, command.Command{
			Actor: "cluster", Payload: &command.NoteNodes{Names: names[:min(len(names), command.MaxNodes)]},
		})
	}
}

// advanceRemoval performs the next step of removing a node from the Raft configuration, and reports whether there was a
// step to perform. If the leader changes, the new leader continues the removal.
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
		if _, err := callPeer(ctx, m.callers, peer.ParseAddress(server.Address), callTerm); err == nil &&
			m.config.Now().Sub(at) < m.config.Timing.Leave {
			continue
		}
		if err := m.removeServer(ctx, server); err != nil {
			m.logger.Warn("failed to delete a removed node from the Raft configuration; will retry", "member",
				peer.NodeName(server.ID), "error", err)
		} else {
			m.logger.Info("a removed node has left the cluster", "member", peer.NodeName(server.ID))
		}
		return true
	}
	return false
}

// removeServer removes a server from the Raft configuration. Revocations wait only for members, so it first waits until
// the server can no longer serve local views.
func (m *membership) removeServer(ctx context.Context, server raft.Server) error {
	defer m.confirmed.suspend(server.ID)()
	for {
		term, _ := m.leadership.establishedTerm()
		if term == 0 {
			return errNotLeader
		}
		if m.confirmed.age(term, server.ID) > m.config.Timing.Cutoff {
			break
		}
		if err := pause.For(ctx, startInterval); err != nil {
			return err
		}
	}
	defer m.beginRemoval(server.ID)()
	return await(ctx, m.raft.RemoveServer(server.ID, 0, 0))
}
