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
	// successorTimeout is how long voters have for answering that they can take over.
	successorTimeout = time.Second
)

// HandOver transfers leadership to another voter. Unlike TransferLeadership it works on every node, not only on the leader. to
// is the name or Member.ID of the next leader, "" for any. The error is a *directory.Error: KindNotFound if there is no such
// member, KindConflict if it has no vote or no other member has one, KindUnavailable if there is no leader or nobody took over
// in time.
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
	return unavailableError(err, "the leadership could not be handed over")
}

// awaitLeader waits until a certain node leads. Another one may have won the election, or have been chosen by a leader of the
// first releases, which hears no names.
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
			return unavailableError(nil, "%s did not take over; see who leads, and try again", name)
		}
	}
}

// TransferLeadership makes another voter the leader if this node leads, and does nothing otherwise. Writes that arrive
// meanwhile wait for the new leader.
func (n *Node) TransferLeadership(ctx context.Context) error {
	if n.raft.State() != raft.Leader || n.countServers(raft.Voter) < 2 {
		return nil
	}
	if err := n.members.handOver(ctx, ""); err != nil && !errors.Is(err, errNotLeader) {
		return fmt.Errorf("transfer leadership: %w", err)
	}
	return nil
}

func (s *session) handleHandOver(ctx context.Context, r *wire.Reader, _ *wire.Writer) error {
	to := ""
	if r.Len() > 0 { // the first releases name nobody
		to = r.Text()
	}
	if err := r.Done(); err != nil {
		return err
	}
	return s.node.members.handOver(ctx, to)
}

// handOver makes another voter the leader, if this node is it. raft gives its successor one election timeout, which a busy machine may miss.
func (m *membership) handOver(ctx context.Context, to string) error {
	if m.raft.State() != raft.Leader {
		return errNotLeader
	}
	candidates, err := m.candidates(to)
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

// candidates lists the voters that may take over; none if the one that is wanted leads already.
func (m *membership) candidates(to string) ([]raft.Server, error) {
	if to == "" {
		others := slices.DeleteFunc(m.voters(), func(s raft.Server) bool { return s.ID == m.self.ID })
		if len(others) == 0 {
			return nil, directory.Errorf(directory.KindConflict, "", "no other member has a vote, so none can take the leadership over")
		}
		return others, nil
	}
	servers := m.servers()
	i := slices.IndexFunc(servers, matchNameOrID(to))
	switch {
	case i < 0:
		return nil, directory.Errorf(directory.KindNotFound, "to", "there is no member %q", to)
	case servers[i].ID == m.self.ID:
		return nil, nil
	case servers[i].Suffrage != raft.Voter:
		return nil, directory.Errorf(directory.KindConflict, "to", "%s has no vote yet, so it cannot lead", peer.NodeName(servers[i].ID))
	}
	return servers[i : i+1], nil
}

// chooseSuccessor returns the first of the candidates that says it can lead. raft would pick by what it last heard of them, and
// take no writes while it waits for one that hangs.
func (m *membership) chooseSuccessor(ctx context.Context, candidates []raft.Server) (raft.Server, error) {
	ctx, cancel := context.WithTimeout(ctx, successorTimeout)
	defer cancel()
	type result struct {
		candidate raft.Server
		problem   string
	}
	results := make(chan result, len(candidates))
	for _, candidate := range candidates {
		go func() { results <- result{candidate, m.checkCanLead(ctx, candidate)} }()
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
	return raft.Server{}, unavailableError(nil, "the leadership cannot be handed over: %s", strings.Join(reasons, ", "))
}

// matchNameOrID matches a member by its node's name or its id.
func matchNameOrID(name string) func(raft.Server) bool {
	return func(s raft.Server) bool { return string(s.ID) == name || peer.NodeName(s.ID) == name }
}
