package admintest

import (
	"cmp"
	"context"
	"io"
	"slices"
	"sync"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// FakeCluster implements admin.Operator with a list of node names instead of a real cluster. Its backups are not
// encrypted.
type FakeCluster struct {
	mu      sync.Mutex
	members []directory.Member // guarded by mu
	err     error              // guarded by mu
}

// NewFakeCluster returns a cluster in which all nodes are voters. The first node is the leader and also the local node.
func NewFakeCluster(names ...string) *FakeCluster {
	c := new(FakeCluster)
	for i, name := range names {
		c.members = append(c.members, directory.Member{
			ID: name + "-1", Node: name, Address: name + ".internal:7946", Voter: true, Leader: i == 0, Self: i == 0,
		})
	}
	return c
}

// SetError makes leadership transfers, node removals and backups return err. Pass nil to make them succeed again.
func (c *FakeCluster) SetError(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.err = err
}

// FetchMemberStatus implements admin.Operator. It reports a node as up unless SetDown was called.
func (c *FakeCluster) FetchMemberStatus(context.Context) []directory.Member {
	c.mu.Lock()
	defer c.mu.Unlock()
	members := slices.Clone(c.members)
	for i := range members {
		members[i].State = cmp.Or(members[i].State, directory.MemberUp)
	}
	return members
}

// SetDown makes the named node unreachable.
func (c *FakeCluster) SetDown(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.members[slices.IndexFunc(c.members, func(m directory.Member) bool { return m.Node == name })].State = directory.MemberDown
}

// SetDivergence sets the divergence state that the named node reports.
func (c *FakeCluster) SetDivergence(name string, divergence directory.Divergence) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.members[slices.IndexFunc(c.members, func(m directory.Member) bool { return m.Node == name })].Divergence = divergence
}

// RepairTime implements admin.Operator. The fake's time is never ahead.
func (*FakeCluster) RepairTime(context.Context, string) error {
	return directory.Errorf(directory.KindConflict, "",
		"the region's time is not ahead of the voters' clocks; if the clocks are wrong, correct them first")
}

// KeepDataOf implements admin.Operator. It clears the given node's divergence state and marks all other diverged nodes
// as excluded.
func (c *FakeCluster) KeepDataOf(_ context.Context, id, _ string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	kept := slices.IndexFunc(c.members, func(m directory.Member) bool { return m.ID == id || m.Node == id })
	switch {
	case kept < 0:
		return directory.Errorf(directory.KindNotFound, "", "cluster member %q not found", id)
	case c.members[kept].Divergence == directory.DivergenceNone:
		return directory.Errorf(directory.KindConflict, "", "this node's data has not diverged")
	}
	c.members[kept].Divergence = directory.DivergenceNone
	for i, member := range c.members {
		if member.Divergence != directory.DivergenceNone {
			c.members[i].Divergence = directory.DivergenceExcluded
		}
	}
	return nil
}

// HandOver implements admin.Operator. If no target is given, the next node in the list becomes the leader.
func (c *FakeCluster) HandOver(_ context.Context, to string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err != nil {
		return c.err
	}
	if len(c.members) < 2 {
		return directory.Errorf(directory.KindConflict, "", "no other node is a voter")
	}
	i := slices.IndexFunc(c.members, func(m directory.Member) bool { return m.Leader })
	next := (i + 1) % len(c.members)
	if to != "" {
		next = slices.IndexFunc(c.members, func(m directory.Member) bool { return m.ID == to || m.Node == to })
	}
	if next < 0 {
		return directory.Errorf(directory.KindNotFound, "to", "cluster member %q not found", to)
	}
	c.members[i].Leader = false
	c.members[next].Leader = true
	return nil
}

// Remove implements admin.Operator.
func (c *FakeCluster) Remove(_ context.Context, id, _ string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err != nil {
		return c.err
	}
	i := slices.IndexFunc(c.members, func(m directory.Member) bool { return m.ID == id || m.Node == id })
	if i < 0 {
		return directory.Errorf(directory.KindNotFound, "", "cluster member %q not found", id)
	}
	if len(c.members) == 1 {
		return directory.Errorf(directory.KindConflict, "", "%s is the only voter", id)
	}
	c.members = slices.Delete(c.members, i, i+1)
	return nil
}

// WriteBackup implements admin.Operator. An error set with SetError is returned after the snapshot has been written.
func (c *FakeCluster) WriteBackup(w io.Writer, view *state.View) error {
	if err := view.WriteSnapshot(w); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.err
}

// Describe implements admin.Operator. It returns an empty JSON object.
func (c *FakeCluster) Describe(context.Context, directory.Member, int) ([]byte, error) {
	return []byte("{}"), nil
}

// WriteSigned implements admin.Operator. The fake cluster has no certificate, so it writes only the text.
func (c *FakeCluster) WriteSigned(w io.Writer, writeText func(io.Writer) error) error {
	return writeText(w)
}
