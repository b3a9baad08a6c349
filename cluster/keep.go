package cluster

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/agreement"
	"domicile/cluster/peer"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/wire"
	"domicile/internal/pause"
)

// catchUpTimeout is how long KeepDataOf waits for a running voter to catch up with the log. There is no limit if that
// voter is needed for a majority.
const catchUpTimeout = 3 * time.Second

// KeepDataOf selects the voter whose data is kept when nodes have diverged and no version of the data has a majority.
// The voter is specified by node name or Member.ID. It becomes the leader and demotes other voters until its version
// has a majority. Nodes with different data then take themselves out of service, and the other demoted nodes become
// voters again.
//
// KeepDataOf fails with KindNotFound if the node does not exist. It fails with KindConflict if there is no divergence
// to resolve or the node's data cannot be kept.
func (n *Node) KeepDataOf(ctx context.Context, id, actor string) error {
	members := n.fetchMemberHealth(ctx)
	i := slices.IndexFunc(members, func(m directory.Member) bool { return m.ID == id || m.Node == id })
	if i < 0 {
		return directory.Errorf(directory.KindNotFound, "", "cluster member %q not found", id)
	}
	switch member := members[i]; {
	case n.divergence.isExcluded():
		return newUnavailableError(nil, "%s; send the request to another node", errExcluded)
	case member.State != directory.MemberUp:
		return directory.Errorf(directory.KindConflict, "", "%s is not responding", member.Node)
	case member.Divergence == directory.DivergenceExcluded:
		return directory.Errorf(directory.KindConflict, "",
			"%s is excluded because a majority of the voters hold different data", member.Node)
	case member.Divergence == directory.DivergenceNone:
		return directory.Errorf(directory.KindConflict, "",
			"%s reports no conflict with the other nodes' data, so there is nothing to resolve", member.Node)
	}
	id = members[i].ID
	if err := n.HandOver(ctx, id); err != nil {
		return err
	}
	var w wire.Writer
	w.Text(id)
	w.Text(actor)
	_, err := n.runOnLeader(ctx, func(ctx context.Context) error { return n.resolveDivergence(ctx, id, actor) },
		callKeep, w.Bytes())
	return err
}

// handleKeepData serves callKeep.
func (s *peerSession) handleKeepData(ctx context.Context, r *wire.Reader, _ *wire.Writer) error {
	id, actor := r.Text(), r.Text()
	if err := r.Err(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, configChangeTimeout)
	defer cancel()
	return s.node.resolveDivergence(ctx, id, actor)
}

// resolveDivergence demotes voters until a majority has this node's data. This node must be the leader and have the
// given ID.
func (n *Node) resolveDivergence(ctx context.Context, id, actor string) error {
	if n.raft.State() != raft.Leader || id != string(n.self.ID) {
		return errNotLeader
	}
	select {
	case n.keeping <- struct{}{}: // Concurrent runs would demote voters based on stale polls.
		defer func() { <-n.keeping }()
	case <-ctx.Done():
		return newUnavailableError(ctx.Err(), "another request to keep this node's data is still running")
	}
	s := subjectState
	if n.divergence.isDisputed() {
		s = subjectEntries
	}
	if n.divergence.disagreementIndexField(s).Load() == 0 {
		return nil // An earlier request has already resolved the divergence.
	}
	// Log the operator's choice first, because it can take effect even if this request fails. From now on, other voters
	// may copy this node's log, which could give this node's data a majority.
	n.logger.Warn("an operator chose to keep this node's data", "actor", actor)
	for catchUpDeadline := time.Now().Add(catchUpTimeout); n.divergence.disagreementIndexField(s).Load() != 0; {
		if err := n.runResolutionStep(ctx, s, catchUpDeadline); err != nil {
			return err
		}
	}
	if _, err := n.Propose(ctx, command.Command{Actor: actor, Payload: &command.KeepNode{Name: n.identity.Node}}); err != nil {
		n.logger.Error("failed to record the operator's choice in the audit log", "error", err)
	}
	if s == subjectEntries {
		return nil
	}
	if err := n.snapshotAndTruncateLog(ctx); err != nil {
		n.logger.Error("failed to take a snapshot; replacement nodes may diverge from this node", "error", err)
	}
	return nil
}

// snapshotAndTruncateLog takes a snapshot and deletes the log entries that precede it. This makes new nodes copy this
// node's state instead of replaying the log, which might produce a different state.
func (n *Node) snapshotAndTruncateLog(ctx context.Context) error {
	// Wait until diverged nodes are excluded. Otherwise the snapshot could overwrite the data that they must preserve.
	for slices.ContainsFunc(n.listNonExcludedNodes(ctx), func(m directory.Member) bool {
		return m.Divergence != directory.DivergenceNone
	}) {
		if err := pause.For(ctx, disputeInterval); err != nil {
			return err
		}
	}
	setTrailing := func(entries uint64) error {
		config := n.raft.ReloadableConfig()
		config.TrailingLogs = entries
		return n.raft.ReloadConfig(config)
	}
	if err := setTrailing(1); err != nil {
		return err
	}
	done := make(chan error, 1)
	go func() { done <- errors.Join(n.raft.Snapshot().Error(), setTrailing(n.config.TrailingLogs)) }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return nil // A large snapshot continues in the background after the request ends.
	}
}

// runResolutionStep performs one step of resolveDivergence. If a majority has this node's data, it marks the divergence
// as resolved. Otherwise it waits for a node to catch up or demotes a voter.
func (n *Node) runResolutionStep(ctx context.Context, s pollSubject, catchUpDeadline time.Time) error {
	own, ok := n.checkpointForPoll(s)
	if term, _ := n.leadership.establishedTerm(); term == 0 || !ok {
		return waitForCatchUp(ctx, n.identity.Node)
	}
	poll := n.pollMembers(ctx, s, own, n.members.voters(), nil)
	switch poll.Verdict() {
	case agreement.Confirmed:
		n.setDisagreementIndex(s, 0)
		return nil
	case agreement.Outvoted:
		return directory.Errorf(directory.KindConflict, "",
			"cannot keep the data on %s because a majority of the voters now hold different data",
			n.identity.Node)
	}
	members := n.listNonExcludedNodes(ctx)
	if ctx.Err() != nil { // The voters did not respond because the request has ended.
		return newUnavailableError(ctx.Err(), "timed out while changing the voters; try again")
	}
	var down []string
	for _, member := range members {
		switch {
		case !slices.Contains(poll.UnresponsiveVoters(), member.ID):
		case s == subjectState:
			// Do not demote this voter. It would be promoted again before its data was compared, and could later
			// outvote this node.
			return directory.Errorf(directory.KindConflict, "",
				"the data on %s has not been compared with the other nodes' data yet; try again in a minute. If the node is down, start it or remove it first", member.Node)
		case member.State != directory.MemberUp:
			down = append(down, member.ID)
		case !poll.CanDemote() || time.Now().Before(catchUpDeadline):
			return waitForCatchUp(ctx, member.Node) // The node is copying the log, and may be needed for a majority.
		}
	}
	demoted := raft.ServerID(poll.NextVoterToDemote(down))
	if err := await(ctx, n.raft.DemoteVoter(demoted, 0, 0)); err != nil {
		return newUnavailableError(err, "cannot demote %s; try again", peer.NodeName(demoted))
	}
	n.logger.Warn("demoted a voter whose data may differ from this node's", "member", peer.NodeName(demoted))
	return nil
}

// waitForCatchUp sleeps briefly to let a node catch up. It returns an error if ctx is done first.
func waitForCatchUp(ctx context.Context, node string) error {
	if err := pause.For(ctx, disputeInterval); err != nil {
		return newUnavailableError(err, "%s has not caught up yet; try again", node)
	}
	return nil
}
