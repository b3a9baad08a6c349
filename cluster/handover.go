package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/peer"
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

const (
	transferAttempts = 3
	// successorTimeout is how long voters have to confirm that they can take over.
	successorTimeout = time.Second
)

// HandOver transfers leadership to another voter. Unlike TransferLeadership, it can be called on any node. The next
// leader is specified by name or Member.ID. An empty string selects any voter.
//
// Any error is a *directory.Error. KindNotFound means that the node does not exist. KindConflict means that the node is
// not a voter, or that there is no other voter. KindUnavailable means that there is no leader, or that no node took
// over in time.
func (n *Node) HandOver(ctx context.Context, to string) error {
	var w wire.Writer
	w.Text(to)
	local := func(ctx context.Context) error { return n.members.handOver(ctx, to) }
	_, err := n.runOnLeader(ctx, local, callHandOver, w.Bytes())
	if err == nil && to != "" {
		return n.awaitLeader(ctx, to)
	}
	if _, ok := errors.AsType[*directory.Error](err); err == nil || ok {
		return err
	}
	return newUnavailableError(err, "failed to transfer leadership")
}

// awaitLeader waits until the named node is the leader. The wait can fail if another node wins the election.
func (n *Node) awaitLeader(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeout(ctx, successorTimeout)
	defer cancel()
	for {
		leader := n.leadership.current.Load()
		if leader.isKnown() && matchNameOrID(name)(raft.Server{ID: leader.address.ID}) {
			return nil
		}
		select {
		case <-leader.changed:
		case <-ctx.Done():
			return newUnavailableError(nil, "%s did not become the leader; check the current leader and try again", name)
		}
	}
}

// TransferLeadership transfers leadership to another voter if this node is the leader, and does nothing otherwise.
// Writes that arrive during the transfer wait for the new leader.
func (n *Node) TransferLeadership(ctx context.Context) error {
	if n.raft.State() != raft.Leader || n.countServers(raft.Voter) < 2 {
		return nil
	}
	if err := n.members.handOver(ctx, ""); err != nil && !errors.Is(err, errNotLeader) {
		return fmt.Errorf("transfer leadership: %w", err)
	}
	return nil
}

func (s *peerSession) handleHandOver(ctx context.Context, r *wire.Reader, _ *wire.Writer) error {
	to := r.Text()
	if err := r.Finish(); err != nil {
		return err
	}
	return s.node.members.handOver(ctx, to)
}

// handOver transfers leadership from this node to another voter. It retries, because Raft gives the successor only one
// election timeout to take over, which may be too short on a busy machine.
func (m *membership) handOver(ctx context.Context, to string) error {
	if m.raft.State() != raft.Leader {
		return errNotLeader
	}
	candidates, err := m.findSuccessorCandidates(to)
	if err != nil || len(candidates) == 0 {
		return err
	}
	for range transferAttempts {
		successor, chooseErr := m.chooseSuccessor(ctx, candidates)
		if chooseErr != nil {
			return chooseErr
		}
		err = await(ctx, m.raft.LeadershipTransferToServer(successor.ID, successor.Address))
		if err == nil || m.raft.State() != raft.Leader {
			return nil
		}
		if ctx.Err() != nil {
			break
		}
	}
	return err
}

// findSuccessorCandidates returns the voters that may take over. The result is empty if the requested node is already
// the leader.
func (m *membership) findSuccessorCandidates(to string) ([]raft.Server, error) {
	if to == "" {
		others := slices.DeleteFunc(m.voters(), func(s raft.Server) bool { return s.ID == m.self.ID })
		if len(others) == 0 {
			return nil, directory.Errorf(directory.KindConflict, "",
				"cannot transfer leadership because there is no other voter")
		}
		return others, nil
	}
	servers := m.servers()
	i := slices.IndexFunc(servers, matchNameOrID(to))
	switch {
	case i < 0:
		return nil, directory.Errorf(directory.KindNotFound, "to", "cluster member %q not found", to)
	case servers[i].ID == m.self.ID:
		return nil, nil
	case servers[i].Suffrage != raft.Voter:
		return nil, directory.Errorf(directory.KindConflict, "to",
			"%s is not a voter yet, so it cannot become the leader", peer.NodeName(servers[i].ID))
	}
	return servers[i : i+1], nil
}

// chooseSuccessor returns the first candidate that confirms it can take over. Raft's own choice may be based on stale
// information. If Raft chose an unresponsive node, writes would be rejected until the transfer timed out.
func (m *membership) chooseSuccessor(ctx context.Context, candidates []raft.Server) (raft.Server, error) {
	ctx, cancel := context.WithTimeout(ctx, successorTimeout)
	defer cancel()
	type result struct {
		candidate raft.Server
		problem   string
	}
	results := make(chan result, len(candidates))
	for _, candidate := range candidates {
		go func() { results <- result{candidate, m.findLeadershipBlocker(ctx, candidate)} }()
	}
	var reasons []string
	for range candidates {
		next := <-results
		if next.problem == "" {
			return next.candidate, nil
		}
		reasons = append(reasons, peer.NodeName(next.candidate.ID)+" "+next.problem)
	}
	slices.Sort(reasons)
	return raft.Server{}, newUnavailableError(nil, "cannot transfer leadership: %s", strings.Join(reasons, ", "))
}

// matchNameOrID returns a predicate that matches a server by its node name or server ID.
func matchNameOrID(name string) func(raft.Server) bool {
	return func(s raft.Server) bool { return string(s.ID) == name || peer.NodeName(s.ID) == name }
}
