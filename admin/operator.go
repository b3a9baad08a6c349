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

// Operator provides cluster management for the operator's commands and pages. It is implemented by cluster.Node. Errors
// that the caller can act on have the type *directory.Error.
type Operator interface {
	residency.Nodes
	// HandOver transfers leadership to the voter with the given ID or node name. If the argument is empty, it picks any
	// other voter. It can be called on any node.
	HandOver(ctx context.Context, to string) error
	// Remove removes the node with the given ID or name from the region, on behalf of the given actor.
	Remove(ctx context.Context, id, actor string) error
	// KeepDataOf resolves a divergence between nodes by keeping one node's data. The node is identified by ID or name.
	// Use it when no majority of nodes agrees on the data.
	KeepDataOf(ctx context.Context, id, actor string) error
	// RepairTime sets the ledger's time back to the voters' clocks.
	RepairTime(ctx context.Context, actor string) error
	// WriteBackup writes an encrypted copy of view to w.
	WriteBackup(w io.Writer, view *state.View) error
}

// listNodes returns the region's nodes and their state as seen from this node. It works even if there is no leader.
func (s *Service) listNodes(ctx context.Context, _ api.Call, _ api.None) (api.Members, error) {
	out := api.Members{Members: collections.Map(s.deps.Operator.FetchMemberStatus(ctx), toAPIMember)}
	view, err := s.deps.Viewer.View(ctx, state.Local())
	if err != nil {
		return out, nil // ignore the error, because the operator needs this list to diagnose an unhealthy cluster
	}
	for node := range view.KnownNodes() {
		if node.Removed != 0 {
			out.Removed = append(out.Removed, api.RemovedMember{Node: node.Name, Removed: node.Removed.UTC(), By: node.Actor})
		}
	}
	return out, nil
}

// allowNodeToRejoin allows a removed node to rejoin. The error is KindNotFound if no node with this name was removed.
func (s *Service) allowNodeToRejoin(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	_, err := s.Propose(ctx, call, &command.AllowNode{Name: call.ID})
	return api.None{}, err
}

// removeNode removes a node, identified by ID or name, from the region. The node cannot rejoin until allowNodeToRejoin is
// called. The error is KindConflict if the remaining nodes could not keep the cluster running.
func (s *Service) removeNode(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	return api.None{}, s.deps.Operator.Remove(ctx, call.ID, call.Caller.Actor)
}

func (s *Service) resolveDivergence(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	return api.None{}, s.deps.Operator.KeepDataOf(ctx, call.ID, call.Caller.Actor)
}

func (s *Service) repairTime(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	return api.None{}, s.deps.Operator.RepairTime(ctx, call.Caller.Actor)
}

// transferLeadership transfers leadership to the node with the given ID or name. If neither is given, it picks any other
// node. The error is KindNotFound if the node is unknown, and KindConflict if the node is not a voter or there is no
// other voter.
func (s *Service) transferLeadership(ctx context.Context, _ api.Call, in api.LeaderTransfer) (api.None, error) {
	if in.To == nil {
		return api.None{}, s.deps.Operator.HandOver(ctx, "")
	}
	if *in.To == "" {
		return api.None{}, directory.Errorf(directory.KindInvalid, "to", "the \"to\" field must be the ID or name of a node")
	}
	return api.None{}, s.deps.Operator.HandOver(ctx, *in.To)
}

func toAPIMember(m directory.Member) api.Member {
	out := api.Member{
		ID:         m.ID,
		Node:       m.Node,
		Address:    m.Address,
		Voter:      m.Voter,
		Leader:     m.Leader,
		Self:       m.Self,
		State:      m.State,
		Version:    m.Version,
		Seq:        m.Seq,
		DiskFree:   m.DiskFree,
		DiskSize:   m.DiskSize,
		DiskFull:   m.DiskFull,
		Issuer:     m.Issuer,
		Divergence: string(m.Divergence),
	}
	if !m.Certificate.IsZero() {
		out.Certificate = &m.Certificate
	}
	return out
}
