package cluster

import (
	"context"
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
	// maxVoters bounds the electorate: every further vote makes writes slower and hardly safer. Members beyond it follow
	// without a vote.
	maxVoters = 7
	// promoteLag is how many entries a member may lag behind and still count as keeping up.
	promoteLag = 1_000

	reconcileInterval = 250 * time.Millisecond // between two looks at the members
	// configChangeTimeout bounds a change of the configuration, which needs a commit.
	configChangeTimeout = 10 * time.Second
)

// membership founds the cluster or joins it, lets others join, and gives members their vote.
type membership struct {
	config       Config
	identity     seal.Identity
	raft         *raft.Raft
	self         peer.Address
	link         *peer.Link
	callers      *peer.Client
	contacts     *contacts
	beginRemoval func(raft.ServerID) (done func())
	stable       raft.StableStore
	leadership   *leadership
	removals     *removals
	disputedAt   func() uint64 // Not 0 in a dispute, which new voters would decide by copying the leader.
	logger       *slog.Logger

	joining  atomic.Bool // this node was never a member
	admitted atomic.Bool // a leader has confirmed that it committed this node's entry

	// tend's own:
	caughtUpSince map[raft.ServerID]time.Time          // members without a vote that keep up, since when
	lastAddresses map[raft.ServerID]raft.ServerAddress // as the configuration had them last
	removalLogged bool                                 // this node is no member any more, and has said so
}

func (m *membership) servers() []raft.Server {
	return m.raft.GetConfiguration().Configuration().Servers
}

// ownEntry returns this node's entry in the configuration.
func (m *membership) ownEntry() (raft.Server, bool) {
	servers := m.servers()
	i := slices.IndexFunc(servers, func(s raft.Server) bool { return s.ID == m.self.ID })
	if i < 0 {
		return raft.Server{}, false
	}
	return servers[i], true
}

// handleJoin serves callJoin: region and cluster were checked in the handshake, the name against the certificate in the hello.
func (s *session) handleJoin(ctx context.Context, r *wire.Reader, _ *wire.Writer) error {
	joiner := peer.ParseAddress(raft.ServerAddress(r.Text()))
	if err := r.Done(); err != nil {
		return err
	}
	if joiner.ID != s.peer.From.ID || joiner.Host == "" {
		return fmt.Errorf("%s asks to join as %s", s.peer.From.ID, joiner.ID)
	}
	if err := s.node.members.checkNotRemoved(joiner); err != nil {
		return err
	}
	return s.node.members.admit(ctx, joiner)
}

// admit makes a node a member without a vote. A node that lost its data directory comes as another incarnation; its former
// self is removed first, unless that still answers: then two machines use one certificate.
func (m *membership) admit(ctx context.Context, joiner peer.Address) error {
	term, _ := m.leadership.establishedTerm()
	if term == 0 {
		return errNotLeader
	}
	if m.disputedAt() != 0 && !containsServer(m.servers(), joiner.ID) {
		return unavailableError(nil, "%s", errDisputed)
	}
	ctx, cancel := context.WithTimeout(ctx, configChangeTimeout)
	defer cancel()
	for _, server := range m.servers() {
		existing := peer.ParseAddress(server.Address)
		switch {
		case existing == joiner:
			return m.awaitCommit(ctx, term) // An earlier request may have timed out.
		case existing.ID == joiner.ID:
			m.logger.Info("a member has a new address", "member", peer.NodeName(joiner.ID), "address", joiner.Host)
			return m.addServer(ctx, server.Suffrage, joiner)
		case peer.NodeName(existing.ID) == peer.NodeName(joiner.ID):
			if _, err := m.call(ctx, existing, callTerm); err == nil {
				return fmt.Errorf("node name %q is in use by a member at %s: give each node its own certificate", peer.NodeName(joiner.ID), existing.Host)
			}
			m.logger.Info("a member came back without its data; removing its former self", "member", peer.NodeName(joiner.ID))
			if err := await(ctx, m.raft.RemoveServer(existing.ID, 0, 0)); err != nil {
				return fmt.Errorf("remove the former incarnation: %w", err)
			}
		}
	}
	m.logger.Info("a node joins", "member", peer.NodeName(joiner.ID), "address", joiner.Host)
	return m.addServer(ctx, raft.Nonvoter, joiner)
}

// awaitCommit waits until this node, as the leader of a term, has committed all entries that it has now.
func (m *membership) awaitCommit(ctx context.Context, term uint64) error {
	for last := m.raft.LastIndex(); m.raft.CommitIndex() < last; {
		if err := pause.For(ctx, startInterval); err != nil {
			return err
		}
	}
	if m.raft.CurrentTerm() != term { // A later leader may have replaced them.
		return errNotLeader
	}
	return nil
}

func (m *membership) addServer(ctx context.Context, suffrage raft.ServerSuffrage, member peer.Address) error {
	if suffrage == raft.Voter {
		return await(ctx, m.raft.AddVoter(member.ID, member.Server(), 0, 0))
	}
	return await(ctx, m.raft.AddNonvoter(member.ID, member.Server(), 0, 0))
}

func (m *membership) call(ctx context.Context, to peer.Address, kind peer.Kind) (*wire.Reader, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	body, err := m.callers.Call(ctx, to, nil, kind)
	if err != nil {
		return nil, err
	}
	return decodeResponse(body)
}

// reconcileLoop looks after the members while this node leads, until ctx ends: it says who is silent, writes new addresses into the
// configuration, and gives votes.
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
			m.promote(ctx)
		}
	}
}

// syncConfiguration notes addresses that were changed in the configuration, and says once that this node was taken out of it.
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

// updateAddress writes the address of a member that has moved into the configuration, and reports whether there was one: one
// change at a time. Until then only those that have met the member find it.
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
		m.logger.Info("a member has a new address", "member", peer.NodeName(server.ID), "address", host, "error", err)
		return true
	}
	return false
}

// promote gives a vote to a member that has kept up for Timing.Promote. raft itself would count a new voter at once, however
// far behind, and so endanger the quorum.
func (m *membership) promote(ctx context.Context) {
	if len(m.voters()) >= maxVoters || m.disputedAt() != 0 {
		return
	}
	for _, server := range m.servers() {
		if server.Suffrage == raft.Voter || m.removals.removedAt(server.ID) != 0 || !m.isPromotable(ctx, server) {
			continue
		}
		changeCtx, cancel := context.WithTimeout(ctx, configChangeTimeout)
		defer cancel()
		err := await(changeCtx, m.raft.AddVoter(server.ID, server.Address, 0, 0))
		m.logger.Info("a member gets a vote", "member", peer.NodeName(server.ID), "error", err)
		delete(m.caughtUpSince, server.ID)
		return // one change at a time
	}
}

// isPromotable reports whether a member without a vote has kept up for long enough.
func (m *membership) isPromotable(ctx context.Context, server raft.Server) bool {
	if p, problem := m.checkProgress(ctx, server); problem != "" || p.Divergence != directory.DivergenceNone {
		delete(m.caughtUpSince, server.ID)
		return false
	}
	since, ok := m.caughtUpSince[server.ID]
	if !ok {
		m.caughtUpSince[server.ID] = time.Now()
		return false
	}
	return time.Since(since) >= m.config.Timing.Promote
}

func (m *membership) voters() []raft.Server {
	return slices.DeleteFunc(slices.Clone(m.servers()), func(s raft.Server) bool { return s.Suffrage != raft.Voter })
}

// remove takes a member out of the region; id is a node's name or a server id.
func (m *membership) remove(ctx context.Context, id, actor string) error {
	if term, _ := m.leadership.establishedTerm(); term == 0 {
		return errNotLeader
	}
	servers := m.activeServers()
	i := slices.IndexFunc(servers, matchNameOrID(id))
	if i < 0 {
		return directory.Errorf(directory.KindNotFound, "", "there is no member %q", id)
	}
	if servers[i].Suffrage == raft.Voter {
		if err := m.checkQuorumWithout(ctx, servers[i]); err != nil {
			return err
		}
	}
	if servers[i].ID == m.self.ID {
		// The leader hands over first; its successor is asked again.
		if err := m.handOver(ctx, ""); err != nil {
			return fmt.Errorf("hand over before leaving: %w", err)
		}
		return errNotLeader
	}
	step := func() error { return m.removeServer(ctx, servers[i]) } // until the ledger remembers, that is all
	if m.removals.isSupported() {
		if err := m.removals.block(ctx, servers[i].ID, actor); err != nil {
			return err
		}
		step = func() error { m.advanceRemoval(ctx); return nil } // tend does what is left
	}
	if err := step(); err != nil {
		return fmt.Errorf("remove %q: %w", id, err)
	}
	m.logger.Info("a member was removed", "member", peer.NodeName(servers[i].ID))
	return nil
}

// checkQuorumWithout refuses the loss of a voter that the others need: of those that would remain, a majority must answer and
// keep up, or nothing could be committed any more, not even their return.
func (m *membership) checkQuorumWithout(ctx context.Context, leaving raft.Server) error {
	others := slices.DeleteFunc(m.voters(), func(s raft.Server) bool { return s.ID == leaving.ID })
	if len(others) == 0 {
		return directory.Errorf(directory.KindConflict, "", "%s has the only vote: the region would end with it", peer.NodeName(leaving.ID))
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
		return directory.Errorf(directory.KindConflict, "", "%d of the %d voters that would remain are healthy, and a majority "+
			"is %d: remove those that are down first, or bring them back", healthy.Load(), len(others), majority)
	}
	return nil
}
