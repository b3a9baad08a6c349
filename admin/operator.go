package admin

import (
	"context"
	"io"

	"domicile/admin/residency"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
)

// Operator is what the operator's commands and screens ask of the cluster. cluster.Node satisfies it; cmd hands it over.
// Errors are *directory.Error where the caller can do something about them.
type Operator interface {
	residency.Nodes
	// HandOver makes another voter the leader, whichever node leads: a certain one, by id or by node name, or any for "".
	HandOver(ctx context.Context, to string) error
	// Remove takes a member, by id or by node name, out of the region; the actor is who wants it.
	Remove(ctx context.Context, id, actor string) error
	// Keep decides for the data of one member, by id or by node name, when nodes differ and no version has a majority.
	Keep(ctx context.Context, id, actor string) error
	// Backup writes an encrypted copy of the ledger, as the view shows it.
	Backup(w io.Writer, view *state.View) error
}

// listMembers returns the nodes of the region as this node knows them and finds them, also while there is no leader.
func (s *Service) listMembers(ctx context.Context, _ api.Call, _ api.None) (api.Members, error) {
	out := api.Members{Members: collections.Map(s.deps.Operator.Survey(ctx), toAPIMember)}
	view, err := s.deps.Viewer.View(ctx, state.Local())
	if err != nil {
		return out, nil //nolint:nilerr // who looks for the fault needs the nodes most
	}
	for node := range view.KnownNodes() {
		if node.Removed != 0 {
			out.Removed = append(out.Removed, api.RemovedMember{Node: node.Name, Removed: node.Removed.UTC(), By: node.Actor})
		}
	}
	return out, nil
}

// allowMember lets a node join again that was removed. The error is KindNotFound where none of this name was.
func (s *Service) allowMember(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	_, err := s.Propose(ctx, call, &command.AllowNode{Name: call.ID})
	return api.None{}, err
}

// removeMember takes a node out of the region, by its id or its node name, until allowMember. The error is KindNotFound, or
// KindConflict where those that remain could not go on.
func (s *Service) removeMember(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	return api.None{}, s.deps.Operator.Remove(ctx, call.ID, call.Caller.Actor)
}

func (s *Service) keepMember(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	return api.None{}, s.deps.Operator.Keep(ctx, call.ID, call.Caller.Actor)
}

// transferLeader makes another node the leader: a certain one, by its id or its node name, or any. The error is KindNotFound, or
// KindConflict where no such node may lead.
func (s *Service) transferLeader(ctx context.Context, _ api.Call, in api.LeaderTransfer) (api.None, error) {
	if in.To == nil {
		return api.None{}, s.deps.Operator.HandOver(ctx, "")
	}
	if *in.To == "" {
		return api.None{}, directory.Errorf(directory.KindInvalid, "to", "to must name a node")
	}
	return api.None{}, s.deps.Operator.HandOver(ctx, *in.To)
}

func toAPIMember(m directory.Member) api.Member {
	out := api.Member{
		ID: m.ID, Node: m.Node, Address: m.Address, Voter: m.Voter, Leader: m.Leader, Self: m.Self, State: m.State, Version: m.Version,
		Seq: m.Seq, DiskFree: m.DiskFree, DiskSize: m.DiskSize, DiskFull: m.DiskFull, Issuer: m.Issuer, Divergence: string(m.Divergence),
	}
	if !m.Certificate.IsZero() {
		out.Certificate = &m.Certificate
	}
	return out
}
