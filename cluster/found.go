package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/peer"
	"domicile/cluster/storage"
	"domicile/fsm/directory"
	"domicile/fsm/wire"
	"domicile/internal/pause"
)

const (
	formPause   = 100 * time.Millisecond // between two looks at the seeds
	askPatience = 2 * time.Second
)

// introduction answers callHello: who this is and what it knows of a cluster.
type introduction struct {
	self     peer.Address
	members  int    // servers in the configuration; 0 for a node without data
	expect   int    // BootstrapExpect
	founders string // the founders' addresses, as this node's configuration has them
	leader   peer.Address
	places   []string // where it has met other nodes; the first releases do not say
}

// wantPlaces is what a node sends with callHello to be told where others are. Without it the answer is that of the first
// releases, which take nothing more.
const wantPlaces = 1

func (s *session) hello(_ context.Context, r *wire.Reader, w *wire.Writer) error {
	m := s.node.members
	i := m.introduce()
	if i.members == 0 {
		// No founder bootstraps while a seed fails this call, not even a founder of an earlier release.
		if err := m.config.BootstrapCheck.vote(); err != nil {
			return err
		}
	}
	w.Text(string(i.self.Server()))
	w.Uint(uint64(i.members)) //nolint:gosec // a count
	w.Uint(uint64(i.expect))  //nolint:gosec // not negative
	w.Text(i.founders)
	w.Text(string(i.leader.Server()))
	if r.Len() > 0 {
		wire.Texts(wire.Into(w), &i.places)
	}
	return nil
}

func (m *membership) introduce() introduction {
	return introduction{
		self:     m.self,
		members:  len(m.servers()),
		expect:   m.config.BootstrapExpect,
		founders: strings.Join(m.founders(), ","),
		leader:   m.leadership.current.Load().address,
		places:   m.link.Places(),
	}
}

func decodeIntroduction(r *wire.Reader) (introduction, error) {
	i := introduction{
		self:     peer.ParseAddress(raft.ServerAddress(r.Text())),
		members:  int(r.Uint()), //nolint:gosec // a count
		expect:   int(r.Uint()), //nolint:gosec // a count
		founders: r.Text(),
		leader:   peer.ParseAddress(raft.ServerAddress(r.Text())),
	}
	if r.Len() > 0 {
		wire.Texts(wire.From(r), &i.places)
	}
	return i, r.Done()
}

// founders returns the addresses that may found the cluster: they depend on the configuration alone, never on who happens
// to answer, so that no two sets of nodes can found two clusters.
func (m *membership) founders() []string {
	all := slices.Concat(m.config.Seeds, []string{m.self.Host})
	slices.Sort(all)
	all = slices.Compact(all)
	return all[:min(m.config.BootstrapExpect, len(all))]
}

// joiningKey marks, beside raft's own keys, a data directory whose node was never a member. Only that tells a node that
// joins, and reads in the log of times before it, from one that was removed.
var joiningKey = []byte("DomicileJoining")

// markJoining sets the mark in an empty data directory, and reports whether it is set.
func markJoining(disk *storage.Storage) (bool, error) {
	known, err := raft.HasExistingState(disk.Logs, disk.Stable, disk.Snapshots)
	if err != nil {
		return false, fmt.Errorf("read the log: %w", err)
	}
	if !known {
		return true, disk.Stable.SetUint64(joiningKey, 1)
	}
	mark, err := disk.Stable.GetUint64(joiningKey)
	return err == nil && mark == 1, nil // directories of the first releases have no mark
}

// removed reports that there is a cluster which this node was taken out of, or is on its way out of.
func (m *membership) removed() bool {
	_, member := m.entry()
	return !m.joining.Load() && len(m.servers()) > 0 && (!member || m.removals.since(m.self.ID) != 0)
}

// apart reports that this node was removed from its cluster and has no leader to follow any more. One that is still on its way out waits for
// an election like the others: balancers may not have noticed yet.
func (m *membership) apart() bool {
	if m.leadership.current.Load().known() || !m.removed() {
		return false
	}
	_, member := m.entry()
	return !member || m.config.Now().Sub(m.removals.since(m.self.ID).UTC()) >= m.config.Timing.Leave
}

// wayBack says how a removed node becomes a member again.
func (m *membership) wayBack() string {
	return "to let it join again, run domicile member allow " + peer.NodeName(m.self.ID) + " and empty its data directory"
}

// noteJoined takes the mark away once this node is a member. It is called before the node says that it is ready, so that one which is
// removed right afterwards does not join again.
//
// The node's own log is no proof, because the next leader may lack the entry. A vote is proof: it follows a committed entry.
func (m *membership) noteJoined() {
	if !m.joining.Load() {
		return
	}
	entry, member := m.entry()
	if !member || entry.Suffrage != raft.Voter && !m.admitted.Load() || !m.joining.CompareAndSwap(true, false) {
		return
	}
	if err := m.stable.SetUint64(joiningKey, 0); err != nil {
		m.logger.Warn("note that this node is a member", "error", err)
	}
}

// form makes this node a member, by founding or by joining, and returns then. A node that was removed from the cluster
// stays aside: only an emptied data directory may join again.
func (m *membership) form(ctx context.Context) {
	// Another founder can make this node a member at any time, and a member must never advise a restore.
	defer m.config.BootstrapCheck.report(nil, m.logger)
	level := slog.LevelInfo
	for ctx.Err() == nil && !m.removed() {
		m.noteJoined()
		entry, member := m.entry()
		if member = member && !m.joining.Load(); member && peer.ParseAddress(entry.Address) == m.self {
			return
		}
		if err := m.formOnce(ctx); err != nil {
			text := "not a member yet"
			if member {
				text = "this node has another address, which the others have to learn"
			}
			m.logger.Log(ctx, level, text, "reason", err)
			level = slog.LevelDebug // once is enough for an operator who is not looking for trouble
		}
		_ = pause.For(ctx, formPause)
	}
}

// formOnce asks the seeds, and the members that this node knows, and acts on what they say. A member comes here when its
// address has changed.
func (m *membership) formOnce(ctx context.Context) error {
	met, objected, failed := m.meetAll(ctx)
	known := len(m.servers()) > 0
	for _, i := range met {
		known = known || i.members > 0
	}
	check := m.config.BootstrapCheck
	if known {
		check.report(nil, m.logger)
		for _, i := range met {
			if i.members > 0 && i.leader.ID != "" && i.leader.ID != m.self.ID {
				err := m.askToJoin(ctx, i.leader)
				m.admitted.Store(err == nil)
				return err
			}
		}
		return errors.Join(errors.New("the members that answer have no leader"), failed)
	}
	objected = cmp.Or(check.run(ctx), objected)
	if failed != nil {
		// The silent seed may hold the data, so the objection's advice to restore could lose writes.
		check.report(nil, m.logger)
		if m.config.BootstrapExpect > 0 {
			return fmt.Errorf("founding nothing while a seed is silent, because it may hold the region's data: %w", failed)
		}
		return errors.Join(m.found(ctx, met), failed)
	}
	if check.report(objected, m.logger); objected != nil {
		return objected
	}
	return m.found(ctx, met)
}

// meetAll asks everybody at once whose address this node knows, and returns what others than itself said, by address. objected is the
// reason of a node whose BootstrapCheck failed.
func (m *membership) meetAll(ctx context.Context) (met map[string]introduction, objected, failed error) {
	hosts := slices.Clone(m.config.Seeds)
	for _, server := range m.servers() {
		if server.ID != m.self.ID {
			hosts = append(hosts, peer.ParseAddress(server.Address).Host)
		}
	}
	slices.Sort(hosts)
	hosts = slices.DeleteFunc(slices.Compact(hosts), func(host string) bool { return host == m.self.Host })
	type meeting struct {
		host string
		introduction
		err error
	}
	meetings := make(chan meeting, len(hosts))
	for _, host := range hosts {
		go func() {
			i, err := m.meet(ctx, host)
			meetings <- meeting{host, i, err}
		}()
	}
	met = make(map[string]introduction)
	for range hosts {
		got := <-meetings
		if objection, ok := errors.AsType[*directory.Error](got.err); ok && objection.Kind == objectionKind {
			objected = errors.New(objection.Detail)
			continue
		}
		failed = errors.Join(failed, got.err)
		if got.err == nil && got.self.ID != m.self.ID {
			met[got.host] = got.introduction
		}
	}
	return met, objected, failed
}

// meet asks who is at an address, and notes where it and the nodes that it has met are.
func (m *membership) meet(ctx context.Context, host string) (introduction, error) {
	ctx, cancel := context.WithTimeout(ctx, askPatience)
	defer cancel()
	var w wire.Writer
	w.Uint(wantPlaces)
	body, err := m.callers.Call(ctx, peer.Address{Host: host}, nil, callHello, w.Bytes())
	if err != nil {
		return introduction{}, fmt.Errorf("seed %s: %w", host, err)
	}
	r, err := openAnswer(body)
	if err != nil {
		return introduction{}, fmt.Errorf("seed %s: %w", host, err)
	}
	i, err := decodeIntroduction(r)
	if err != nil {
		return introduction{}, fmt.Errorf("seed %s: %w", host, err)
	}
	m.link.Met(i.self)
	for _, place := range i.places {
		m.link.Heard(peer.ParseAddress(raft.ServerAddress(place)))
	}
	return i, nil
}

// found bootstraps raft once every seed has answered, and so every founder, and none holds data: no set of emptied nodes
// founds a second cluster beside one that is down, or that was restored from a backup. Every founder writes the same
// configuration, so it does not matter who is first.
func (m *membership) found(ctx context.Context, met map[string]introduction) error {
	founders := m.founders()
	if !slices.Contains(founders, m.self.Host) {
		return errors.New("waiting for a cluster to join")
	}
	if len(founders) < m.config.BootstrapExpect {
		return fmt.Errorf("%d founders are expected, but only %d addresses are configured", m.config.BootstrapExpect, len(founders))
	}
	var configuration raft.Configuration
	for _, host := range founders {
		self := m.self
		if host != m.self.Host {
			i, ok := met[host]
			switch {
			case !ok:
				return fmt.Errorf("waiting for founder %s", host)
			case i.expect != m.config.BootstrapExpect || i.founders != strings.Join(founders, ","):
				return fmt.Errorf("founder %s expects %d founders (%s), this node %d (%s): configure them alike",
					host, i.expect, i.founders, m.config.BootstrapExpect, strings.Join(founders, ","))
			}
			self = i.self
		}
		configuration.Servers = append(configuration.Servers, raft.Server{Suffrage: raft.Voter, ID: self.ID, Address: self.Server()})
	}
	for _, i := range met {
		if i.members > 0 {
			return fmt.Errorf("%s is already a member of a cluster", i.self.Host)
		}
	}
	err := await(ctx, m.raft.BootstrapCluster(configuration))
	if err != nil && !errors.Is(err, raft.ErrCantBootstrap) {
		return fmt.Errorf("found the cluster: %w", err)
	}
	m.logger.Info("founded the cluster", "members", len(configuration.Servers))
	return nil
}

// askToJoin asks the leader to make this node a member, or to note its new address.
func (m *membership) askToJoin(ctx context.Context, leader peer.Address) error {
	ctx, cancel := context.WithTimeout(ctx, changePatience)
	defer cancel()
	var w wire.Writer
	w.Text(string(m.self.Server()))
	body, err := m.callers.Call(ctx, leader, nil, callJoin, w.Bytes())
	if err == nil {
		_, err = openAnswer(body)
	}
	if err != nil {
		return fmt.Errorf("join through %s: %w", leader.Host, err)
	}
	return nil
}
