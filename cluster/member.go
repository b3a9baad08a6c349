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

	tendPause = 250 * time.Millisecond // between two looks at the members
	// changePatience bounds a change of the configuration, which needs a commit.
	changePatience = 10 * time.Second
)

// membership founds the cluster or joins it, lets others join, and gives members their vote.
type membership struct {
	config     Config
	identity   seal.Identity
	raft       *raft.Raft
	self       peer.Address
	link       *peer.Link
	callers    *peer.Callers
	contacts   *contacts
	farewell   func(raft.ServerID) (over func())
	stable     raft.StableStore
	leadership *leadership
	removals   *removals
	disputedAt func() uint64 // Not 0 in a dispute, which new voters would decide by copying the leader.
	logger     *slog.Logger

	joining  atomic.Bool // this node was never a member
	admitted atomic.Bool // a leader has confirmed that it committed this node's entry

	// tend's own:
	steady map[raft.ServerID]time.Time          // members without a vote that keep up, since when
	listed map[raft.ServerID]raft.ServerAddress // as the configuration had them last
	aside  bool                                 // this node is no member any more, and has said so
}

func (m *membership) servers() []raft.Server {
	return m.raft.GetConfiguration().Configuration().Servers
}

// entry returns this node's entry in the configuration.
func (m *membership) entry() (raft.Server, bool) {
	servers := m.servers()
	i := slices.IndexFunc(servers, func(s raft.Server) bool { return s.ID == m.self.ID })
	if i < 0 {
		return raft.Server{}, false
	}
	return servers[i], true
}

// join serves callJoin: region and cluster were checked in the handshake, the name against the certificate in the hello.
func (s *session) join(ctx context.Context, r *wire.Reader, _ *wire.Writer) error {
	joiner := peer.ParseAddress(raft.ServerAddress(r.Text()))
	if err := r.Done(); err != nil {
		return err
	}
	if joiner.ID != s.peer.From.ID || joiner.Host == "" {
		return fmt.Errorf("%s asks to join as %s", s.peer.From.ID, joiner.ID)
	}
	if err := s.node.members.bars(joiner); err != nil {
		return err
	}
	return s.node.members.admit(ctx, joiner)
}

// admit makes a node a member without a vote. A node that lost its data directory comes as another incarnation; its former
// self is removed first, unless that still answers: then two machines use one certificate.
func (m *membership) admit(ctx context.Context, joiner peer.Address) error {
	term, _ := m.leadership.term()
	if term == 0 {
		return errNotLeader
	}
	if m.disputedAt() != 0 && !listed(m.servers(), joiner.ID) {
		return unavailable(nil, "%s", errDisputed)
	}
	ctx, cancel := context.WithTimeout(ctx, changePatience)
	defer cancel()
	for _, server := range m.servers() {
		present := peer.ParseAddress(server.Address)
		switch {
		case present == joiner:
			return m.awaitCommit(ctx, term) // An earlier request may have timed out.
		case present.ID == joiner.ID:
			m.logger.Info("a member has a new address", "member", peer.NodeName(joiner.ID), "address", joiner.Host)
			return m.put(ctx, server.Suffrage, joiner)
		case peer.NodeName(present.ID) == peer.NodeName(joiner.ID):
			if _, err := m.ask(ctx, present, callTerm); err == nil {
				return fmt.Errorf("node name %q is in use by a member at %s: give each node its own certificate", peer.NodeName(joiner.ID), present.Host)
			}
			m.logger.Info("a member came back without its data; removing its former self", "member", peer.NodeName(joiner.ID))
			if err := await(ctx, m.raft.RemoveServer(present.ID, 0, 0)); err != nil {
				return fmt.Errorf("remove the former incarnation: %w", err)
			}
		}
	}
	m.logger.Info("a node joins", "member", peer.NodeName(joiner.ID), "address", joiner.Host)
	return m.put(ctx, raft.Nonvoter, joiner)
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

func (m *membership) put(ctx context.Context, suffrage raft.ServerSuffrage, member peer.Address) error {
	if suffrage == raft.Voter {
		return await(ctx, m.raft.AddVoter(member.ID, member.Server(), 0, 0))
	}
	return await(ctx, m.raft.AddNonvoter(member.ID, member.Server(), 0, 0))
}

func (m *membership) ask(ctx context.Context, to peer.Address, kind peer.Kind) (*wire.Reader, error) {
	ctx, cancel := context.WithTimeout(ctx, askPatience)
	defer cancel()
	body, err := m.callers.Call(ctx, to, nil, kind)
	if err != nil {
		return nil, err
	}
	return openAnswer(body)
}

// tend looks after the members while this node leads, until ctx ends: it says who is silent, writes new addresses into the
// configuration, and gives votes.
func (m *membership) tend(ctx context.Context) {
	ticker := time.NewTicker(tendPause)
	defer ticker.Stop()
	lives := newLives()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		m.follow()
		if term, _ := m.leadership.term(); term == 0 {
			clear(m.steady)
			lives = newLives()
			continue
		}
		lives.report(m)
		m.noteNodes(ctx)
		if !m.seeOff(ctx) && !m.relocate(ctx) {
			m.promote(ctx)
		}
	}
}

// follow notes addresses that were changed in the configuration, and says once that this node was taken out of it.
func (m *membership) follow() {
	servers := m.servers()
	for _, server := range servers {
		if known, ok := m.listed[server.ID]; ok && known != server.Address {
			m.link.Met(peer.ParseAddress(server.Address))
		}
		m.listed[server.ID] = server.Address
	}
	maps.DeleteFunc(m.listed, func(id raft.ServerID, _ raft.ServerAddress) bool {
		gone := !listed(servers, id)
		if gone {
			m.link.Cut(id)
		}
		return gone
	})
	removed := m.removed()
	if removed && !m.aside {
		m.logger.Warn("this node was removed from the region; " + m.wayBack())
	}
	m.aside = removed
}

// relocate writes the address of a member that has moved into the configuration, and reports whether there was one: one
// change at a time. Until then only those that have met the member find it.
func (m *membership) relocate(ctx context.Context) bool {
	for _, server := range m.servers() {
		place := m.link.Where(server.ID)
		if server.ID == m.self.ID {
			place = m.self.Host
		}
		if place == "" || place == peer.ParseAddress(server.Address).Host {
			continue
		}
		change, cancel := context.WithTimeout(ctx, changePatience)
		defer cancel()
		err := m.put(change, server.Suffrage, peer.Address{ID: server.ID, Host: place})
		m.logger.Info("a member has a new address", "member", peer.NodeName(server.ID), "address", place, "error", err)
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
		if server.Suffrage == raft.Voter || m.removals.since(server.ID) != 0 || !m.keepsUp(ctx, server) {
			continue
		}
		change, cancel := context.WithTimeout(ctx, changePatience)
		defer cancel()
		err := await(change, m.raft.AddVoter(server.ID, server.Address, 0, 0))
		m.logger.Info("a member gets a vote", "member", peer.NodeName(server.ID), "error", err)
		delete(m.steady, server.ID)
		return // one change at a time
	}
}

// keepsUp reports whether a member without a vote has kept up for long enough.
func (m *membership) keepsUp(ctx context.Context, server raft.Server) bool {
	if p, obstacle := m.inspect(ctx, server); obstacle != "" || p.Divergence != directory.DivergenceNone {
		delete(m.steady, server.ID)
		return false
	}
	since, ok := m.steady[server.ID]
	if !ok {
		m.steady[server.ID] = time.Now()
		return false
	}
	return time.Since(since) >= m.config.Timing.Promote
}

func (m *membership) voters() []raft.Server {
	return slices.DeleteFunc(slices.Clone(m.servers()), func(s raft.Server) bool { return s.Suffrage != raft.Voter })
}

// remove takes a member out of the region; id is a node's name or a server id.
func (m *membership) remove(ctx context.Context, id, actor string) error {
	if term, _ := m.leadership.term(); term == 0 {
		return errNotLeader
	}
	servers := m.present()
	i := slices.IndexFunc(servers, named(id))
	if i < 0 {
		return directory.Errorf(directory.KindNotFound, "", "there is no member %q", id)
	}
	if servers[i].Suffrage == raft.Voter {
		if err := m.goesOnWithout(ctx, servers[i]); err != nil {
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
	step := func() error { return m.takeOut(ctx, servers[i]) } // until the ledger remembers, that is all
	if m.removals.level() {
		if err := m.removals.shutOut(ctx, servers[i].ID, actor); err != nil {
			return err
		}
		step = func() error { m.seeOff(ctx); return nil } // tend does what is left
	}
	if err := step(); err != nil {
		return fmt.Errorf("remove %q: %w", id, err)
	}
	m.logger.Info("a member was removed", "member", peer.NodeName(servers[i].ID))
	return nil
}

// goesOnWithout refuses the loss of a voter that the others need: of those that would remain, a majority must answer and
// keep up, or nothing could be committed any more, not even their return.
func (m *membership) goesOnWithout(ctx context.Context, leaving raft.Server) error {
	others := slices.DeleteFunc(m.voters(), func(s raft.Server) bool { return s.ID == leaving.ID })
	if len(others) == 0 {
		return directory.Errorf(directory.KindConflict, "", "%s has the only vote: the region would end with it", peer.NodeName(leaving.ID))
	}
	var healthy atomic.Int64
	var asked sync.WaitGroup
	for _, voter := range others {
		asked.Go(func() {
			if voter.ID == m.self.ID || m.isCurrent(ctx, voter) {
				healthy.Add(1)
			}
		})
	}
	asked.Wait()
	if majority := len(others)/2 + 1; int(healthy.Load()) < majority {
		return directory.Errorf(directory.KindConflict, "", "%d of the %d voters that would remain are healthy, and a majority "+
			"is %d: remove those that are down first, or bring them back", healthy.Load(), len(others), majority)
	}
	return nil
}
