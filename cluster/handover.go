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
	transferTries = 3
	// successorPatience is how long voters have for answering that they can take over.
	successorPatience = time.Second
)

// HandOver transfers leadership to another voter. Unlike TransferLeadership it works on every node, not only on the leader. to
// is the name or Member.ID of the next leader, "" for any. The error is a *directory.Error: KindNotFound if there is no such
// member, KindConflict if it has no vote or no other member has one, KindUnavailable if there is no leader or nobody took over
// in time.
func (n *Node) HandOver(ctx context.Context, to string) error {
	var w wire.Writer
	w.Text(to)
	here := func(ctx context.Context) error { return n.members.handOver(ctx, to) }
	_, err := n.onLeader(ctx, here, callHandOver, w.Bytes())
	if err == nil && to != "" {
		return n.awaitLeader(ctx, to)
	}
	if _, ours := errors.AsType[*directory.Error](err); err == nil || ours {
		return err
	}
	return unavailable(err, "the leadership could not be handed over")
}

// awaitLeader waits until a certain node leads. Another one may have won the election, or have been chosen by a leader of the
// first releases, which hears no names.
func (n *Node) awaitLeader(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeout(ctx, successorPatience)
	defer cancel()
	for {
		leader := n.leadership.current.Load()
		if leader.known() && named(name)(raft.Server{ID: leader.address.ID}) {
			return nil
		}
		select {
		case <-leader.changed:
		case <-ctx.Done():
			return unavailable(nil, "%s did not take over; see who leads, and try again", name)
		}
	}
}

// TransferLeadership makes another voter the leader if this node leads, and does nothing otherwise. Writes that arrive
// meanwhile wait for the new leader.
func (n *Node) TransferLeadership(ctx context.Context) error {
	if n.raft.State() != raft.Leader || n.count(raft.Voter) < 2 {
		return nil
	}
	if err := n.members.handOver(ctx, ""); err != nil && !errors.Is(err, errNotLeader) {
		return fmt.Errorf("transfer leadership: %w", err)
	}
	return nil
}

func (s *session) handOver(ctx context.Context, r *wire.Reader, _ *wire.Writer) error {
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
	for range transferTries {
		successor, missing := m.successor(ctx, candidates)
		if missing != nil {
			return missing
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
	i := slices.IndexFunc(servers, named(to))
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

// successor returns the first of the candidates that says it can lead. raft would pick by what it last heard of them, and
// take no writes while it waits for one that hangs.
func (m *membership) successor(ctx context.Context, candidates []raft.Server) (raft.Server, error) {
	ctx, cancel := context.WithTimeout(ctx, successorPatience)
	defer cancel()
	type answer struct {
		candidate raft.Server
		obstacle  string
	}
	answers := make(chan answer, len(candidates))
	for _, candidate := range candidates {
		go func() { answers <- answer{candidate, m.obstacle(ctx, candidate)} }()
	}
	var reasons []string
	for range candidates {
		next := <-answers
		if next.obstacle == "" {
			return next.candidate, nil
		}
		reasons = append(reasons, peer.NodeName(next.candidate.ID)+" "+next.obstacle)
	}
	slices.Sort(reasons)
	return raft.Server{}, unavailable(nil, "the leadership cannot be handed over: %s", strings.Join(reasons, ", "))
}

// named matches a member by its node's name or its id.
func named(name string) func(raft.Server) bool {
	return func(s raft.Server) bool { return string(s.ID) == name || peer.NodeName(s.ID) == name }
}
