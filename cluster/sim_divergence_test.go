package cluster_test

import (
	"bytes"
	"context"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/clustertest"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// forkLog performs one write through the leader, but gives each group of followers a different entry at that log index.
// All nodes still have the same seq, as in hashicorp/raft issue 695.
func (w *world) forkLog(groups ...[]*machine) {
	w.t.Helper()
	w.expectDivergence.Store(true)
	leader := w.leader().node()
	w.faults.add(fault{request: func(m message, send func() error) error {
		args, ok := m.args.(*raft.AppendEntriesRequest)
		group := slices.IndexFunc(groups, func(g []*machine) bool {
			return slices.ContainsFunc(g, func(member *machine) bool { return member.name == m.to })
		})
		if ok && group >= 0 && args.PrevLogEntry > 0 { // A wiped node replays the log from the start, and gets the real entry.
			// The entry is found by its content, because a background write of the leader may take the next index.
			args.Entries = slices.Clone(args.Entries)
			for i, entry := range args.Entries {
				forged := *entry
				forged.Data = bytes.ReplaceAll(entry.Data, []byte("Organization -1"), []byte("Organization -"+string(rune('2'+group))))
				args.Entries[i] = &forged
			}
		}
		return send()
	}})
	if _, err := leader.Propose(context.Background(), clustertest.CreateOrganizationCommand(-1)); err != nil {
		w.t.Fatal(err)
	}
}

// forkState changes the state of an idle node without changing its running checksum. This simulates a divergence that
// predates the checksum.
func (w *world) forkState(m *machine, variant uint64) {
	w.t.Helper()
	w.expectDivergence.Store(true)
	stateMachine := m.node().FSM()
	var before, after bytes.Buffer
	must(stateMachine.View().WriteSnapshot(&before))
	changed, err := state.Restore(&before, stateMachine.View().Identity(), levels.Max)
	must(err)
	changed.PutLatestBackup(&directory.Backup{At: 1, Seq: variant})
	must(changed.Publish().WriteSnapshot(&after))
	must(stateMachine.Restore(io.NopCloser(&after)))
}

func (w *world) awaitDivergence(limit time.Duration, want directory.Divergence, machines ...*machine) {
	w.t.Helper()
	w.waitUntil("the divergence is "+string(want), limit, func() bool {
		return !slices.ContainsFunc(machines, func(m *machine) bool {
			return m.node() == nil || m.node().Status().Divergence != want
		})
	})
}

func (w *world) mustRejectAllRequests(m *machine) {
	w.t.Helper()
	n := m.node()
	for _, freshness := range []state.Freshness{state.Local(), state.Confirmed()} {
		if _, err := n.View(context.Background(), freshness); directory.KindOf(err) != directory.KindUnavailable {
			w.t.Errorf("%s returns a view: %v", m.name, err)
		}
	}
	if w.tryWrite(m) || n.WriteBackup(io.Discard, n.FSM().View()) == nil || n.Raft().State() != raft.Shutdown {
		w.t.Errorf("%s still writes, takes backups or runs raft", m.name)
	}
	if err := n.CheckReady(); err == nil || !strings.Contains(err.Error(), "move its data directory aside") ||
		n.CheckLive() != nil {
		w.t.Errorf("%s: Ready() = %v, Live() = %v", m.name, err, n.CheckLive())
	}
}

func (w *world) wipeAndRejoin(machines ...*machine) {
	w.t.Helper()
	for _, m := range machines {
		w.kill(m)
		w.wipe(m)
		w.revive(m)
	}
	w.waitUntil("all nodes are voters", 30*time.Second, func() bool { return allNodesAreVoters(w) })
}

func (w *world) restart(machines ...*machine) {
	for _, m := range machines {
		w.kill(m)
	}
	for _, m := range machines {
		w.revive(m)
	}
}

func TestDivergence_divergedNodeRejectsConfirmedReads(t *testing.T) {
	simulate(t, 1, func(w *world) {
		_, diverged, _ := w.startThreeNodes()
		w.forkLog([]*machine{diverged})
		if w.tryRead(diverged) {
			w.t.Error("the diverged node served a confirmed read")
		}
		if _, err := diverged.node().View(context.Background(), state.Local()); err == nil {
			w.t.Error("the node served a local view after it detected the divergence")
		}
	})
}

func TestDivergence_divergedLeaderIsExcludedWithinOneSecond(t *testing.T) {
	simulate(t, 1, func(w *world) {
		diverged, second, third := w.startThreeNodes()
		w.forkLog([]*machine{second, third})
		w.awaitDivergence(time.Second, directory.DivergenceExcluded, diverged)
		w.mustRejectAllRequests(diverged)
		w.mustServe(3*time.Second, second, third)
	})
}

func TestDivergence_operatorResolvesThreeWaySplit(t *testing.T) {
	simulate(t, 1, func(w *world) {
		leader, kept, third := w.startThreeNodes()
		if err := leader.node().KeepDataOf(context.Background(), kept.name,
			"operator"); directory.KindOf(err) != directory.KindConflict {
			w.t.Errorf("Keep in a healthy region: %v", err)
		}
		for _, m := range w.allMachines() { // Take snapshots, so that the nodes restart from a state on which they still agree.
			must(m.node().Raft().Snapshot().Error())
		}
		w.forkLog([]*machine{kept}, []*machine{third})
		w.awaitDivergence(time.Second, directory.DivergenceDisputed, w.allMachines()...)
		time.Sleep(100 * time.Millisecond) // Give the nodes time to record the divergence on disk.

		w.restart(w.allMachines()...)
		for range 1000 {
			w.awaitDivergence(time.Millisecond, directory.DivergenceDisputed, w.allMachines()...)
			time.Sleep(time.Millisecond)
		}
		if w.tryWrite(leader) || w.tryWrite(kept) {
			w.t.Error("a restart ended the dispute")
		}
		if err := third.node().KeepDataOf(context.Background(), "nobody",
			"operator"); directory.KindOf(err) != directory.KindNotFound {
			w.t.Errorf("Keep of an unknown node: %v", err)
		}

		results := make(chan error)
		for _, via := range w.allMachines() {
			go func() { results <- via.node().KeepDataOf(context.Background(), kept.name, "operator") }()
		}
		if errs := []error{<-results, <-results, <-results}; !slices.Contains(errs, nil) {
			w.t.Fatalf("Keep: %v", errs)
		}
		w.awaitDivergence(time.Second, directory.DivergenceExcluded, leader, third)
		w.mustServe(time.Second, kept)
		w.wipeAndRejoin(leader, third)
		w.mustConverge()
		if o, _ := leader.node().FSM().View().Organization(clustertest.CreateOrganizationCommand(-1).Organization); o.Record().Name != "Organization -2" {
			w.t.Errorf("the region has %q, which is not the kept version", o.Record().Name)
		}
	})
}

func TestDivergence_fullComparisonExcludesMinority(t *testing.T) {
	simulate(t, 1, func(w *world) {
		diverged, second, third := w.startThreeNodes()
		w.forkState(diverged, 1)
		w.awaitDivergence(15*time.Second, directory.DivergenceExcluded, diverged)
		w.mustRejectAllRequests(diverged)
		w.mustServe(3*time.Second, second, third)
		w.waitUntil("the others agree", 5*time.Second, func() bool { return !second.node().Status().Compared.IsZero() })
	})
}
