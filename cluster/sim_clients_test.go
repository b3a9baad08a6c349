package cluster_test

import (
	"context"
	"slices"
	"sync"
	"time"

	"domicile/cluster/clustertest"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// clientHistory records the responses that the region has returned to its callers.
type clientHistory struct {
	requests sync.WaitGroup

	mu           sync.Mutex
	created      int
	acknowledged []directory.OrganizationID
	seen         uint64 // the highest seq in any response
}

func (c *clientHistory) nextNumber() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.created++
	return c.created
}

func (c *clientHistory) record(seq uint64, acknowledged ...directory.OrganizationID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.seen = max(c.seen, seq)
	c.acknowledged = append(c.acknowledged, acknowledged...)
}

// reset forgets all responses, because the region has lost some of its writes.
func (c *clientHistory) reset() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.seen, c.acknowledged = 0, nil
}

func (c *clientHistory) snapshot() (seen uint64, acknowledged []directory.OrganizationID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.seen, slices.Clip(c.acknowledged)
}

// tryWrite creates an organization through a machine, and reports whether the write was acknowledged.
func (w *world) tryWrite(m *machine) bool {
	n := m.node()
	if n == nil {
		return false
	}
	create := clustertest.CreateOrganizationCommand(w.clients.nextNumber())
	result, err := n.Propose(context.Background(), create)
	if err == nil {
		w.clients.record(result.Seq, create.Organization)
	} else if directory.KindOf(err) == directory.KindConflict {
		w.reportViolation("%s was applied twice", create.Organization)
	}
	return err == nil
}

// tryRead gets a confirmed view from a machine and checks the view against all earlier responses. It reports whether the
// read succeeded.
func (w *world) tryRead(m *machine) bool {
	n := m.node()
	if n == nil {
		return false
	}
	seen, acknowledged := w.clients.snapshot()
	view, err := n.View(context.Background(), state.Confirmed())
	if err != nil {
		return false
	}
	w.clients.record(view.Seq())
	if view.Seq() < seen {
		w.reportViolation("%s reads seq %d after a client saw %d", m.name, view.Seq(), seen)
	}
	for _, id := range acknowledged {
		if _, ok := view.Organization(id); !ok {
			w.reportViolation("the acknowledged write of %s is missing on %s", id, m.name)
		}
	}
	return true
}

// mustServe waits until each of the machines has served a write and a read.
func (w *world) mustServe(limit time.Duration, machines ...*machine) {
	w.t.Helper()
	waiting := slices.Clone(machines)
	w.waitUntil("the nodes serve writes and reads", limit, func() bool {
		for len(waiting) > 0 && w.tryWrite(waiting[0]) && w.tryRead(waiting[0]) {
			waiting = waiting[1:]
		}
		return len(waiting) == 0
	})
}

// mustConverge waits until all nodes have the same state, which must include every acknowledged write.
func (w *world) mustConverge() {
	w.t.Helper()
	w.waitUntil("all nodes have the same state", time.Minute, func() bool {
		digests := map[string]bool{}
		for _, m := range w.allMachines() {
			n, p := m.node(), m.process.Load()
			if n == nil || !w.tryRead(m) {
				return false
			}
			w.checkNode(p)
			_, digest := n.Digest()
			digests[digest] = true
		}
		return len(digests) == 1
	})
}

// mustPassFullComparison starts a comparison of the full state, and waits until every node has found that all digests match.
func (w *world) mustPassFullComparison() {
	w.t.Helper()
	start := time.Now()
	w.waitUntil("a comparison starts", 10*time.Second, func() bool {
		leader := w.leader()
		return leader != nil && leader.node().StartComparison() == nil
	})
	w.waitUntil("all nodes compare equal", time.Minute, func() bool {
		return !slices.ContainsFunc(w.allMachines(), func(m *machine) bool {
			return m.node() == nil || m.node().Status().Compared.Before(start)
		})
	})
}
