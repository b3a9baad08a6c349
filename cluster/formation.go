package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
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
	formInterval = 100 * time.Millisecond // time between polls of the seeds
	callTimeout  = 2 * time.Second
)

// bootstrapAddresses returns the addresses of the nodes that may bootstrap the cluster. The result depends only on the
// configuration, never on which nodes respond, so two sets of nodes cannot bootstrap separate clusters.
func (m *membership) bootstrapAddresses() []string {
	all := slices.Concat(m.config.Seeds, []string{m.self.Host})
	slices.Sort(all)
	all = slices.Compact(all)
	return all[:min(m.config.BootstrapExpect, MaxVoters, len(all))]
}

// joiningKey is set in Raft's stable store if this node has never been a member. A joining node replays old
// configurations that do not include it, so without this key it would look like a removed node.
var joiningKey = []byte("DomicileJoining")

// markJoiningIfEmpty sets joiningKey if the data directory is empty, and reports whether the key is set.
func markJoiningIfEmpty(disk *storage.Storage) (bool, error) {
	hasState, err := raft.HasExistingState(disk.Logs, disk.Stable, disk.Snapshots)
	if err != nil {
		return false, fmt.Errorf("cannot read the log: %w", err)
	}
	if !hasState {
		return true, disk.Stable.SetUint64(joiningKey, 1)
	}
	mark, err := disk.Stable.GetUint64(joiningKey)
	return err == nil && mark == 1, nil // Data directories from early releases do not have the key.
}

// isRemoved reports whether this node has been removed from its cluster or is being removed.
func (m *membership) isRemoved() bool {
	_, member := m.localServer()
	return !m.joining.Load() && len(m.servers()) > 0 && (!member || m.removals.removedAt(m.self.ID) != 0)
}

// isRemovedAndLeaderless reports whether this node was removed from its cluster and no longer has a leader. If the
// removed node is still in the Raft configuration, the result is false until Timing.Leave has passed. Until then, load
// balancers may still send it requests, and those requests must wait for an election as they would on any other node.
func (m *membership) isRemovedAndLeaderless() bool {
	if m.leadership.current.Load().isKnown() || !m.isRemoved() {
		return false
	}
	_, member := m.localServer()
	return !member || m.config.Now().Sub(m.removals.removedAt(m.self.ID).UTC()) >= m.config.Timing.Leave
}

// rejoinHint returns instructions on how a removed node can rejoin the cluster.
func (m *membership) rejoinHint() string {
	return "run domicile member allow " + peer.NodeName(m.self.ID) + " and empty the node's data directory to rejoin"
}

// clearJoining clears joiningKey once this node is a member. The key must be cleared before the node reports that it is
// ready. Otherwise a node that is removed right after becoming ready could rejoin.
//
// A configuration entry in the node's own log does not prove membership, because the next leader may lack that entry.
// Voter status is proof, because a node is promoted only after the entry that added it is committed.
func (m *membership) clearJoining() {
	if !m.joining.Load() {
		return
	}
	entry, member := m.localServer()
	if !member || entry.Suffrage != raft.Voter && !m.admitted.Load() || !m.joining.CompareAndSwap(true, false) {
		return
	}
	if err := m.stable.SetUint64(joiningKey, 0); err != nil {
		m.logger.Warn("failed to record that this node has joined the cluster", "error", err)
	}
}

// bootstrapOrJoin bootstraps a cluster or joins one, and returns when this node is a member. It does nothing on a
// removed node, which can rejoin only with an empty data directory.
func (m *membership) bootstrapOrJoin(ctx context.Context) {
	// On return, stop reporting the bootstrap as blocked, because that tells the operator to restore the region.
	// Another node may have bootstrapped the cluster in the meantime, which makes a restore unnecessary.
	defer m.config.BootstrapCheck.setBlocked(nil, m.logger)
	defer m.waiting.set(nil, "")
	for ctx.Err() == nil && !m.isRemoved() {
		m.clearJoining()
		entry, member := m.localServer()
		if member = member && !m.joining.Load(); member && peer.ParseAddress(entry.Address) == m.self {
			return
		}
		message := "this node has not joined the cluster yet"
		if member {
			message = "the other nodes have not learned this node's new network address yet"
		}
		m.waiting.set(m.tryBootstrapOrJoin(ctx), message)
		_ = pause.For(ctx, formInterval)
	}
}

// tryBootstrapOrJoin contacts the seeds, the known members and the members that call this node. Depending on their
// responses, it bootstraps a cluster or joins one. It also runs on an existing member whose peer address has changed.
func (m *membership) tryBootstrapOrJoin(ctx context.Context) error {
	responses, objection, callErr := m.broadcastHello(ctx, slices.Concat(m.config.Seeds, hostsOf(m.servers()), m.calls.hosts()))
	clusterExists := len(m.servers()) > 0
	for _, hello := range responses {
		clusterExists = clusterExists || hello.members > 0
	}
	check := m.config.BootstrapCheck
	if clusterExists {
		check.setBlocked(nil, m.logger)
		for _, hello := range responses {
			if hello.members > 0 && hello.leader.ID != "" && hello.leader.ID != m.self.ID {
				if !m.joining.Load() && !containsServer(m.servers(), hello.leader.ID) {
					return m.announceAddress(ctx, hello.leader)
				}
				return m.join(ctx, hello.leader)
			}
		}
		return errors.Join(errors.New("no reachable node knows of a leader"), callErr)
	}
	objection = cmp.Or(check.run(ctx), objection)
	if err := m.checkNoMemberCalls(); err != nil {
		check.setBlocked(nil, m.logger) // The backups may be those of a region that is still running.
		return errors.Join(err, callErr)
	}
	if callErr != nil {
		// Do not report the bootstrap as blocked, because that status tells the operator to restore the region. The
		// unreachable seed may have the data, so a restore could lose writes.
		check.setBlocked(nil, m.logger)
		if m.config.BootstrapExpect > 0 {
			return fmt.Errorf("cannot bootstrap until every seed node has confirmed that it does not hold the region's data: %w",
				callErr)
		}
		return errors.Join(m.bootstrap(ctx, responses), callErr)
	}
	if check.setBlocked(objection, m.logger); objection != nil {
		return objection
	}
	return m.bootstrap(ctx, responses)
}

// bootstrap bootstraps Raft once every seed has confirmed that it has no data. This keeps wiped nodes from creating a
// second cluster when the original cluster is down or has been restored from a backup. Only the founders (see
// Config.BootstrapExpect) may bootstrap, and they all write the same configuration, so it does not matter which one
// goes first.
func (m *membership) bootstrap(ctx context.Context, responses map[string]helloResponse) error {
	founders := m.bootstrapAddresses()
	if !slices.Contains(founders, m.self.Host) {
		return errors.New("waiting to join an existing cluster")
	}
	if len(founders) < min(m.config.BootstrapExpect, MaxVoters) {
		return fmt.Errorf("bootstrapping requires %d nodes, but only %d seed addresses are configured",
			m.config.BootstrapExpect,
			len(founders))
	}
	var configuration raft.Configuration
	for _, host := range founders {
		self := m.self
		if host != m.self.Host {
			hello, ok := responses[host]
			switch {
			case !ok:
				return fmt.Errorf("waiting for bootstrap node %s", host)
			case hello.expect != m.config.BootstrapExpect || hello.founders != strings.Join(founders, ","):
				return fmt.Errorf("node %s expects %d bootstrap nodes (%s), but this node expects %d (%s); use the same configuration on both",
					host, hello.expect, hello.founders, m.config.BootstrapExpect, strings.Join(founders, ","))
			}
			self = hello.self
		}
		configuration.Servers = append(configuration.Servers, raft.Server{
			Suffrage: raft.Voter, ID: self.ID, Address: self.ServerAddress(),
		})
	}
	for _, hello := range responses {
		if hello.members > 0 {
			return fmt.Errorf("%s is already a member of a cluster", hello.self.Host)
		}
	}
	err := await(ctx, m.raft.BootstrapCluster(configuration))
	if err != nil && !errors.Is(err, raft.ErrCantBootstrap) {
		return fmt.Errorf("cannot bootstrap the cluster: %w", err)
	}
	m.logger.Info("bootstrapped the cluster", "members", len(configuration.Servers))
	return nil
}

// announceAddress tells a leader that this member does not know about the member's new address. Such a leader either
// joined while this node was down, or leads a restored region, which must not admit a node with the lost region's log.
// Connecting is enough in the first case (see updateAddress), and has no effect in the second. The returned error says
// why this node is still waiting.
func (m *membership) announceAddress(ctx context.Context, leader peer.Address) error {
	if _, err := callPeer(ctx, m.callers, leader, callTerm); err != nil {
		return fmt.Errorf("contact the leader at %s: %w", leader.Host, err)
	}
	return newUnknownLeaderError(leader)
}

// join asks the leader for admission. If the leader rejects the log of a node that has never been a member, the node
// starts over. A former member keeps its data, which may be the only copy of acknowledged writes.
func (m *membership) join(ctx context.Context, leader peer.Address) error {
	err := m.requestJoin(ctx, leader)
	m.admitted.Store(err == nil)
	if m.clearJoining(); directory.KindOf(err) == foreignLogKind && m.joining.Load() {
		return errors.Join(err, m.startOver())
	}
	return err
}

// startOver restarts this node with an empty data directory, and thus with a new server ID.
func (n *Node) startOver() error {
	aside, err := storage.Abandon(n.config.DataDir, n.incarnation)
	if err != nil {
		return fmt.Errorf("cannot move the data aside: %w", err)
	}
	n.link.Fence()
	n.logger.Warn("this node never finished joining, and its log may come from before a restore; it moves its data aside and restarts",
		"directory", aside)
	n.config.Restart()
	return nil
}

// requestJoin asks the leader to add this node to the cluster or to update its address.
func (m *membership) requestJoin(ctx context.Context, leader peer.Address) error {
	ctx, cancel := context.WithTimeout(ctx, configChangeTimeout)
	defer cancel()
	if _, err := fetchProgress(ctx, m.callers, leader); err != nil { // An old leader would admit this node, and never reach it.
		return fmt.Errorf("join through %s: %w", leader.Host, err)
	}
	var w wire.Writer
	w.Text(string(m.self.ServerAddress()))
	body, err := m.callers.Call(ctx, leader, nil, callJoin, w.Bytes())
	if err == nil {
		_, err = decodeResponse(body)
	}
	if err != nil {
		return fmt.Errorf("join through %s: %w", leader.Host, err)
	}
	return nil
}
