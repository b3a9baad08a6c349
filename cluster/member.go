package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/peer"
	"domicile/fsm/directory"
	"domicile/fsm/wire"
	"domicile/internal/pause"
	"domicile/internal/seal"
)

const (
	// MaxVoters limits the number of voters, because more voters slow down writes and add little safety. Additional
	// nodes remain non-voters.
	MaxVoters = 7
	// promoteLag is how many entries a node may lag behind and still count as caught up.
	promoteLag = 1_000

	reconcileInterval = 250 * time.Millisecond // time between checks of the members
	// configChangeTimeout is the timeout for a configuration change, which requires a commit.
	configChangeTimeout = 10 * time.Second
)

// membership bootstraps or joins the cluster, admits new nodes, and promotes them to voters.
type membership struct {
	config       Config
	identity     seal.Identity
	raft         *raft.Raft
	self         peer.Address
	link         *peer.Link
	callers      *peer.Client
	contacts     *contactTracker
	beginRemoval func(raft.ServerID) (done func())
	stable       raft.StableStore
	leadership   *leadership
	removals     *removalRecords
	// disputedAt returns the log index at which no majority of voters agrees on the running checksum, or 0 if there is
	// none. No node is promoted during such a dispute, because a new voter would always side with the leader.
	disputedAt func() uint64
	// compareVoters starts a comparison of the voters' running checksums.
	compareVoters   func()
	hasSameChecksum func(context.Context, raft.Server) bool
	clock           func() Clock
	startOver       func() error
	confirmed       *confirmationTracker
	calls           *memberCalls
	started         time.Time
	logger          *slog.Logger

	joining  atomic.Bool // this node has never been a member
	admitted atomic.Bool // a leader has confirmed that the entry adding this node is committed
	waiting  waitReason

	// These fields are used only by reconcileLoop.
	caughtUpSince map[raft.ServerID]time.Time          // when each non-voter caught up
	lastAddresses map[raft.ServerID]raft.ServerAddress // peer addresses from the previous Raft configuration
	removalLogged bool                                 // this node's removal has been logged
}

func (m *membership) servers() []raft.Server {
	return m.raft.GetConfiguration().Configuration().Servers
}

// localServer returns this node's entry in the Raft configuration.
func (m *membership) localServer() (raft.Server, bool) {
	servers := m.servers()
	i := slices.IndexFunc(servers, func(s raft.Server) bool { return s.ID == m.self.ID })
	if i < 0 {
		return raft.Server{}, false
	}
	return servers[i], true
}

// handleJoin serves callJoin. The caller's region and cluster were already verified in the TLS handshake, and the
// caller's name was checked against its certificate.
func (s *peerSession) handleJoin(ctx context.Context, r *wire.Reader, _ *wire.Writer) error {
	joiner := peer.ParseAddress(raft.ServerAddress(r.Text()))
	if err := r.Finish(); err != nil {
		return err
	}
	if joiner.ID != s.peer.From.ID || joiner.Host == "" {
		return fmt.Errorf("node %s cannot join the cluster under the ID %s", s.peer.From.ID, joiner.ID)
	}
	if err := s.node.members.checkNotRemoved(joiner); err != nil {
		return err
	}
	return s.node.members.admit(ctx, joiner)
}

// admit adds a node as a non-voter. A node that has lost its data directory joins as a new incarnation, that is, with a
// new server ID. Its previous incarnation is removed first. If the previous incarnation still responds, two machines
// must be sharing a certificate, and admit returns an error.
func (m *membership) admit(ctx context.Context, joiner peer.Address) error {
	term, _ := m.leadership.establishedTerm()
	if term == 0 {
		return errNotLeader
	}
	ctx, cancel := context.WithTimeout(ctx, configChangeTimeout)
	defer cancel()
	if !containsServer(m.servers(), joiner.ID) {
		if err := m.checkMayAdd(ctx, joiner); err != nil {
			return err
		}
	}
	for _, server := range m.servers() {
		existing := peer.ParseAddress(server.Address)
		switch {
		case existing == joiner:
			return m.awaitCommit(ctx, term) // An earlier request added the node, but may have timed out before the commit.
		case existing.ID == joiner.ID:
			m.logger.Info("a node has a new network address", "member", peer.NodeName(joiner.ID), "address", joiner.Host)
			return m.addServer(ctx, server.Suffrage, joiner)
		case peer.NodeName(existing.ID) == peer.NodeName(joiner.ID):
			if _, err := callPeer(ctx, m.callers, existing, callTerm); err == nil {
				return fmt.Errorf("node name %q is already used by the node at %s; give each node its own certificate",
					peer.NodeName(joiner.ID), existing.Host)
			}
			m.logger.Info("a node restarted without its data; removing its old cluster membership", "member",
				peer.NodeName(joiner.ID))
			if err := m.removeServer(ctx, server); err != nil {
				return fmt.Errorf("cannot remove the node's old cluster membership: %w", err)
			}
		}
	}
	m.logger.Info("a node is joining", "member", peer.NodeName(joiner.ID), "address", joiner.Host)
	return m.addServer(ctx, raft.Nonvoter, joiner)
}

// foreignLogKind is the error kind with which a leader rejects a new server ID that already has a log.
const foreignLogKind = directory.KindConflict

// checkMayAdd returns an error unless a new server ID may join. Raft would trust any entries that the node has, but they
// may come from a region that has since been restored.
func (m *membership) checkMayAdd(ctx context.Context, joiner peer.Address) error {
	if m.disputedAt() != 0 {
		return newUnavailableError(nil, "%s", errDisputed)
	}
	p, err := fetchProgress(ctx, m.callers, joiner)
	if errors.Is(err, peer.ErrOldRelease) {
		return newUnavailableError(nil, "%s", err)
	}
	if err != nil {
		return newUnavailableError(err, "the leader cannot reach this node at %s; check peer.advertise and the firewall", joiner.Host)
	}
	if p.last > 0 {
		return directory.Errorf(foreignLogKind, "",
			"this node is not a member, but has log entries from an earlier attempt to join. Stop the node and move its data directory aside")
	}
	return nil
}

// awaitCommit waits until this node has committed all entries that are currently in its log. The node must remain the
// leader of the given term.
func (m *membership) awaitCommit(ctx context.Context, term uint64) error {
	for last := m.raft.LastIndex(); m.raft.CommitIndex() < last; {
		if err := pause.For(ctx, startInterval); err != nil {
			return err
		}
	}
	if m.raft.CurrentTerm() != term { // A later leader may have replaced the entries.
		return errNotLeader
	}
	return nil
}

func (m *membership) addServer(ctx context.Context, suffrage raft.ServerSuffrage, member peer.Address) error {
	if suffrage == raft.Voter {
		return await(ctx, m.raft.AddVoter(member.ID, member.ServerAddress(), 0, 0))
	}
	return await(ctx, m.raft.AddNonvoter(member.ID, member.ServerAddress(), 0, 0))
}

func callPeer(ctx context.Context, callers *peer.Client, to peer.Address, kind peer.Kind) (*wire.Reader, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	body, err := callers.Call(ctx, to, nil, kind)
	if err != nil {
		return nil, err
	}
	return decodeResponse(body)
}

// reconcileLoop maintains the membership until ctx is done. While this node is the leader, it logs unreachable nodes,
// completes removals, updates changed addresses in the configuration, and promotes non-voters.
func (m *membership) reconcileLoop(ctx context.Context) {
	ticker := time.NewTicker(reconcileInterval)
	defer ticker.Stop()
	liveness := newLivenessTracker()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		m.syncConfiguration()
		if term, _ := m.leadership.establishedTerm(); term == 0 {
			clear(m.caughtUpSince)
			liveness = newLivenessTracker()
			continue
		}
		liveness.logChanges(m)
		m.recordNewNodes(ctx)
		if !m.advanceRemoval(ctx) && !m.updateAddress(ctx) {
			m.promoteNonvoter(ctx)
		}
	}
}

// syncConfiguration informs the peer link of changes to the Raft configuration. If this node was removed, it also logs
// a one-time warning.
func (m *membership) syncConfiguration() {
	servers := m.servers()
	for _, server := range servers {
		if known, ok := m.lastAddresses[server.ID]; ok && known != server.Address {
			m.link.RecordAddress(peer.ParseAddress(server.Address))
		}
		m.lastAddresses[server.ID] = server.Address
	}
	maps.DeleteFunc(m.lastAddresses, func(id raft.ServerID, _ raft.ServerAddress) bool {
		removed := !containsServer(servers, id)
		if removed {
			m.link.Disconnect(id)
		}
		return removed
	})
	removed := m.isRemoved()
	if removed && !m.removalLogged {
		m.logger.Warn("this node was removed from the region; " + m.rejoinHint())
	}
	m.removalLogged = removed
}

// updateAddress finds one node whose peer address has changed, and writes the new address to the Raft configuration. It
// reports whether it found such a node. Until the configuration is updated, only peers that have been in contact with
// the node can reach it.
func (m *membership) updateAddress(ctx context.Context) bool {
	for _, server := range m.servers() {
		host := m.link.LastAddress(server.ID)
		if server.ID == m.self.ID {
			host = m.self.Host
		}
		if host == "" || host == peer.ParseAddress(server.Address).Host {
			continue
		}
		changeCtx, cancel := context.WithTimeout(ctx, configChangeTimeout)
		defer cancel()
		err := m.addServer(changeCtx, server.Suffrage, peer.Address{ID: server.ID, Host: host})
		m.logger.Info("a node has a new network address", "member", peer.NodeName(server.ID), "address", host, "error", err)
		return true
	}
	return false
}

// promoteNonvoter turns a non-voter into a voter once it has kept up for Timing.Promote. Nodes are not added as voters right
// away, because Raft counts a new voter immediately, no matter how far behind it is. That would endanger the quorum.
func (m *membership) promoteNonvoter(ctx context.Context) {
	if len(m.voters()) >= MaxVoters || m.disputedAt() != 0 {
		return
	}
	for _, server := range m.servers() {
		if server.Suffrage == raft.Voter || m.removals.removedAt(server.ID) != 0 || !m.isPromotable(ctx, server) {
			continue
		}
		changeCtx, cancel := context.WithTimeout(ctx, configChangeTimeout)
		defer cancel()
		err := await(changeCtx, m.raft.AddVoter(server.ID, server.Address, 0, 0))
		m.logger.Info("promoting a node to voter", "member", peer.NodeName(server.ID), "error", err)
		delete(m.caughtUpSince, server.ID)
		return // Promote only one node at a time.
	}
}

// isPromotable reports whether a non-voter has kept up for long enough to be promoted, and has the leader's data.
func (m *membership) isPromotable(ctx context.Context, server raft.Server) bool {
	if p, problem := m.checkProgress(ctx, server); problem != "" || p.Divergence != directory.DivergenceNone {
		delete(m.caughtUpSince, server.ID)
		return false
	}
	// The non-voter has the leader's data, so its vote would decide any dispute that has not been noticed yet.
	m.compareVoters()
	since, ok := m.caughtUpSince[server.ID]
	if !ok {
		m.caughtUpSince[server.ID] = time.Now()
		return false
	}
	return time.Since(since) >= m.config.Timing.Promote && m.hasSameChecksum(ctx, server)
}

func (m *membership) voters() []raft.Server {
	return slices.DeleteFunc(slices.Clone(m.servers()), func(s raft.Server) bool { return s.Suffrage != raft.Voter })
}

// remove removes the node with the given name or server ID from the region.
func (m *membership) remove(ctx context.Context, id, actor string) error {
	if term, _ := m.leadership.establishedTerm(); term == 0 {
		return errNotLeader
	}
	servers := m.activeServers()
	i := slices.IndexFunc(servers, matchNameOrID(id))
	if i < 0 {
		return directory.Errorf(directory.KindNotFound, "", "cluster member %q not found", id)
	}
	if servers[i].Suffrage == raft.Voter {
		if err := m.checkQuorumWithout(ctx, servers[i]); err != nil {
			return err
		}
	}
	if servers[i].ID == m.self.ID {
		// The leader cannot remove itself. Transfer leadership, so that the caller retries with the new leader.
		if err := m.handOver(ctx, ""); err != nil {
			return fmt.Errorf("cannot transfer leadership before removing the node: %w", err)
		}
		return errNotLeader
	}
	if err := m.removals.recordRemoval(ctx, servers[i].ID, actor); err != nil {
		return err
	}
	m.advanceRemoval(ctx) // reconcileLoop completes the removal.
	m.logger.Info("removed a node from the cluster", "member", peer.NodeName(servers[i].ID))
	return nil
}

// checkQuorumWithout returns an error if the cluster cannot afford to lose the given voter. A majority of the remaining
// voters must be reachable and caught up. Otherwise the cluster could no longer commit anything, not even a
// configuration change to repair itself.
func (m *membership) checkQuorumWithout(ctx context.Context, leaving raft.Server) error {
	others := slices.DeleteFunc(m.voters(), func(s raft.Server) bool { return s.ID == leaving.ID })
	if len(others) == 0 {
		return directory.Errorf(directory.KindConflict, "", "cannot remove %s because it is the only voter",
			peer.NodeName(leaving.ID))
	}
	var healthy atomic.Int64
	var wg sync.WaitGroup
	for _, voter := range others {
		wg.Go(func() {
			if voter.ID == m.self.ID || m.isCaughtUp(ctx, voter) {
				healthy.Add(1)
			}
		})
	}
	wg.Wait()
	if majority := len(others)/2 + 1; int(healthy.Load()) < majority {
		return directory.Errorf(directory.KindConflict, "",
			"only %d of the %d remaining voters are healthy, but a majority requires %d. Restart or remove the unhealthy voters first", healthy.Load(), len(others), majority)
	}
	return nil
}
