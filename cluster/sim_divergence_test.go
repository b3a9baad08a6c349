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

	"domicile/cluster"
	"domicile/cluster/clustertest"
	"domicile/cluster/storage"
	"domicile/fsm/command"
	"domicile/fsm/directory"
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
	changed, err := state.Restore(&before, stateMachine.View().Identity(), command.MaxLevel)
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

func (w *world) checkResolutionAudited(reader, kept *machine) {
	w.t.Helper()
	if !slices.ContainsFunc(slices.Collect(reader.node().FSM().View().RegionAuditRows()), func(row *directory.AuditRow) bool {
		return row.Event == "member.kept" && row.Subject == kept.name && row.Actor == "operator"
	}) {
		w.t.Error("the audit log does not record which node was kept")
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

func TestDivergence_divergedFollowerIsExcludedWithinOneSecond(t *testing.T) {
	simulate(t, 1, func(w *world) {
		leader, diverged, third := w.startThreeNodes()
		w.forkLog([]*machine{diverged})
		w.awaitDivergence(time.Second, directory.DivergenceExcluded, diverged)
		w.mustRejectAllRequests(diverged)
		w.mustServe(time.Second, leader, third)
		for _, member := range third.node().FetchMemberStatus(context.Background()) {
			if excluded := member.Divergence == directory.DivergenceExcluded; excluded != (member.Node == diverged.name) {
				w.t.Errorf("member %s has the divergence %q", member.Node, member.Divergence)
			}
		}
		if err := leader.node().HandOver(context.Background(), diverged.name); err == nil ||
			!strings.Contains(err.Error(), "is excluded") {
			w.t.Errorf("transfer to the excluded node: %v", err)
		}

		last := diverged.node().Raft().LastIndex()
		w.restart(diverged)
		w.mustServe(time.Second, leader)
		time.Sleep(3 * time.Second)
		w.mustRejectAllRequests(diverged)
		if now := diverged.node().Raft().LastIndex(); now != last {
			w.t.Errorf("the log of the excluded node changed from %d to %d entries", last, now)
		}

		w.wipeAndRejoin(diverged)
		w.mustConverge()
	})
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

// If one node has a command where the others have the no-op entry that starts a Raft term, that node must be excluded,
// even if nothing is written afterward.
func TestDivergence_detectsExtraCommandInIdleRegion(t *testing.T) {
	simulate(t, 1, func(w *world) {
		w.expectDivergence.Store(true)
		_, successor, odd := w.startThreeNodes()
		view := odd.node().FSM().View()
		extra := command.Entry{Region: view.Identity().Region, Cluster: view.Identity().Cluster, At: view.Timestamp() + 1}
		w.faults.add(fault{request: func(m message, send func() error) error {
			if args, ok := m.args.(*raft.AppendEntriesRequest); ok && m.to == odd.name {
				args.Entries = slices.Clone(args.Entries)
				for i, entry := range args.Entries {
					if entry.Type == raft.LogNoop {
						args.Entries[i] = &raft.Log{
							Index: entry.Index, Term: entry.Term, Type: raft.LogCommand, Data: extra.Encode(),
						}
					}
				}
			}
			return send()
		}})
		w.elect(successor)
		w.awaitDivergence(time.Second, directory.DivergenceExcluded, odd)
	})
}

// A divergence must be detected even if the node restarts from a snapshot with no later entries, so that its checksum
// comes from the snapshot alone.
func TestDivergence_isDetectedAfterRestartFromSnapshot(t *testing.T) {
	simulate(t, 1, func(w *world) {
		_, diverged, _ := w.startThreeNodes()
		w.forkLog([]*machine{diverged})
		n := diverged.node()
		for n.FSM().Index() < n.Raft().LastIndex() || n.FSM().Index() < w.leader().node().FSM().Index() {
			time.Sleep(100 * time.Microsecond)
		}
		if err := n.Raft().Snapshot().Error(); err != nil {
			w.t.Log(err) // The node excluded itself before the snapshot, so the entry is still in its log.
		}
		w.kill(diverged)
		must(storage.Exclusion{Incarnation: "another"}.Write(diverged.dir))
		w.revive(diverged)
		w.awaitDivergence(time.Second, directory.DivergenceExcluded, diverged)
	})
}

func TestDivergence_installedSnapshotHasCheckpoint(t *testing.T) {
	simulate(t, 1, func(w *world) {
		w.configure = func(c *cluster.Config) { c.TrailingLogs = 1 }
		leader, lagging, _ := w.startThreeNodes()
		w.kill(lagging)
		for range 3 {
			w.mustServe(time.Second, leader)
		}
		must(leader.node().Raft().Snapshot().Error())
		w.revive(lagging)
		w.waitUntil("the lagging node serves a read", 15*time.Second, func() bool { return w.tryRead(lagging) })
		if n := lagging.node(); n.FSM().RestoreCount() != 1 || n.Checkpoint() != leader.node().Checkpoint() {
			w.t.Errorf("%d snapshots installed; checkpoint %v, want %v", n.FSM().RestoreCount(), n.Checkpoint(),
				leader.node().Checkpoint())
		}
	})
}

func TestDivergence_tieBlocksWritesUntilResolved(t *testing.T) {
	simulate(t, 1, func(w *world) {
		leader, diverged, absent := w.startThreeNodes()
		w.kill(absent)
		w.forkLog([]*machine{diverged})
		w.awaitDivergence(time.Second, directory.DivergenceDisputed, leader, diverged)
		_, err := leader.node().Propose(context.Background(), clustertest.CreateOrganizationCommand(-9))
		if directory.KindOf(err) != directory.KindUnavailable || !strings.Contains(err.Error(), "different data") {
			w.t.Errorf("a write during the dispute: %v", err)
		}
		if !w.tryRead(leader) || w.tryRead(diverged) {
			w.t.Error("only the leader should still serve reads")
		}

		joiner := w.addMachine()
		w.start(joiner)
		time.Sleep(5 * time.Second)
		if len(leader.node().Members()) != 3 {
			w.t.Error("a node joined during the dispute")
		}
		w.retire(joiner)

		// The absent voter never received the entry on which the others disagree. When it returns, it must not simply
		// side with the current leader.
		w.faults.clear()
		if err := leader.node().HandOver(context.Background(), diverged.name); err != nil {
			w.t.Fatal(err)
		}
		w.revive(absent)
		time.Sleep(15 * time.Second)
		w.awaitDivergence(time.Millisecond, directory.DivergenceDisputed, leader, diverged)
		if w.tryRead(absent) {
			w.t.Error("the voter that is behind serves a read")
		}

		if err := diverged.node().KeepDataOf(context.Background(), leader.name, "operator"); err != nil {
			w.t.Fatal(err)
		}
		w.awaitDivergence(time.Second, directory.DivergenceExcluded, diverged)
		w.mustServe(15*time.Second, leader, absent)
		w.checkResolutionAudited(absent, leader)
	})
}

func TestDivergence_restartedVoterBreaksTie(t *testing.T) {
	simulate(t, 1, func(w *world) {
		leader, diverged, witness := w.startThreeNodes()
		heal := w.faults.add(newDropEntriesFault(func(m message) bool { return m.to == diverged.name }))
		w.forkLog([]*machine{diverged})
		w.kill(witness)
		heal()
		w.awaitDivergence(2*time.Second, directory.DivergenceDisputed, leader, diverged)
		w.revive(witness)
		w.awaitDivergence(15*time.Second, directory.DivergenceExcluded, diverged)
		w.mustServe(time.Second, leader, witness)
	})
}

func TestDivergence_slowVoterBreaksTie(t *testing.T) {
	simulate(t, 1, func(w *world) {
		leader, diverged, witness := w.startThreeNodes()
		heal := w.faults.add(newDropEntriesFault(func(m message) bool { return m.to == diverged.name }))
		w.forkLog([]*machine{diverged})
		w.faults.addTemporarily(2*time.Second, newDropEntriesFault(func(m message) bool { return m.to == witness.name }))
		w.clients.requests.Go(func() { w.tryWrite(leader) }) // Only the two nodes that disagree receive this later entry.
		time.Sleep(20 * time.Millisecond)
		heal()
		w.awaitDivergence(2*time.Second, directory.DivergenceDisputed, leader, diverged)
		w.awaitDivergence(15*time.Second, directory.DivergenceExcluded, diverged)
		w.mustServe(time.Second, leader, witness)
	})
}

// A divergence can be resolved while the diverged node is down. The node that the operator chooses forms a majority
// with a node that never received the conflicting entry.
func TestDivergence_resolvesWhileDivergedNodeIsDown(t *testing.T) {
	for _, test := range []struct{ restart, swap bool }{{false, false}, {false, true}, {true, false}, {true, true}} {
		simulate(t, 1, func(w *world) {
			leader, diverged, behind := w.startThreeNodes()
			if test.swap {
				diverged, behind = behind, diverged
			}
			w.kill(behind)
			w.forkLog([]*machine{diverged})
			w.awaitDivergence(time.Second, directory.DivergenceDisputed, leader, diverged)
			w.faults.clear()
			time.Sleep(time.Second) // A request sent before the divergence may still be in flight.
			w.revive(behind)
			time.Sleep(15 * time.Second)
			w.kill(diverged)
			if test.restart {
				w.restart(leader)
			}
			time.Sleep(2 * time.Second)
			if err := leader.node().KeepDataOf(context.Background(), leader.name, "operator"); err != nil {
				w.t.Fatalf("%+v: %v", test, err)
			}
			w.mustServe(time.Second, leader, behind)
		})
	}
}

func TestDivergence_resolvesWhenVoterIsExcluded(t *testing.T) {
	simulate(t, 1, func(w *world) {
		leader, diverged, kept := w.startThreeNodes()
		w.forkLog([]*machine{diverged})
		w.awaitDivergence(time.Second, directory.DivergenceExcluded, diverged)
		w.forkState(kept, 1)
		w.awaitDivergence(30*time.Second, directory.DivergenceMismatched, leader, kept)
		if err := leader.node().KeepDataOf(context.Background(), kept.name, "operator"); err != nil {
			w.t.Fatal(err)
		}
		w.awaitDivergence(2*time.Second, directory.DivergenceExcluded, leader)
		w.mustServe(time.Second, kept)
	})
}

func TestDivergence_blocksNonvoterPromotion(t *testing.T) {
	simulate(t, 1, func(w *world) {
		w.bootstrap(2)
		leader := w.leader()
		diverged, learner := w.machinesExcept(leader)[0], w.addMachine()
		w.start(learner)
		w.mustServe(time.Second, learner)
		w.forkLog([]*machine{diverged})
		time.Sleep(5 * time.Second)
		w.awaitDivergence(time.Millisecond, directory.DivergenceDisputed, leader, diverged)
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

// The operator can keep a version of the data that only one voter has, even while two of the five voters are down.
func TestDivergence_operatorCanKeepMinorityData(t *testing.T) {
	simulate(t, 1, func(w *world) {
		w.bootstrap(5)
		leader := w.leader()
		others := w.machinesExcept(leader)
		kept, ally, down := others[0], others[1], others[2:]
		for _, m := range down {
			w.kill(m)
		}
		w.forkLog([]*machine{kept})
		w.awaitDivergence(time.Second, directory.DivergenceDisputed, leader, kept, ally)
		if err := leader.node().KeepDataOf(context.Background(), kept.name, "operator"); err != nil {
			w.t.Fatal(err)
		}
		w.awaitDivergence(time.Second, directory.DivergenceExcluded, leader, ally)
		w.mustServe(time.Second, kept)

		w.faults.clear()
		for _, m := range down {
			w.revive(m)
		}
		w.waitUntil("the voters that were down vote again", 30*time.Second, func() bool { return countVoters(kept) == 3 })
		w.mustServe(time.Second, down...)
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

func TestDivergence_nodesKeepServingDuringStateMismatch(t *testing.T) {
	simulate(t, 1, func(w *world) {
		leader, kept, third := w.startThreeNodes()
		w.forkState(kept, 1)
		w.forkState(third, 2)
		w.awaitDivergence(15*time.Second, directory.DivergenceMismatched, w.allMachines()...)
		w.mustServe(time.Second, w.allMachines()...)
		if err := third.node().CheckReady(); err != nil || !leader.node().Status().Compared.IsZero() {
			w.t.Errorf("Ready() = %v; compared at %s", err, leader.node().Status().Compared)
		}

		w.kill(third)
		if err := leader.node().KeepDataOf(context.Background(), kept.name,
			"operator"); directory.KindOf(err) != directory.KindConflict {
			w.t.Errorf("Keep while a voter cannot be compared: %v", err)
		}
		w.revive(third)
		w.waitUntil("the restarted node has caught up", 5*time.Second, func() bool { return w.tryRead(third) })
		w.forkState(third, 2)
		w.awaitDivergence(30*time.Second, directory.DivergenceMismatched, third)

		if err := leader.node().KeepDataOf(context.Background(), kept.name, "operator"); err != nil {
			w.t.Fatal(err)
		}
		w.awaitDivergence(2*time.Second, directory.DivergenceExcluded, leader, third)
		w.mustServe(time.Second, kept)
		// Replaying the log would not reproduce the state that was kept, so the replacement nodes need the snapshot.
		w.wipeAndRejoin(leader, third)
		w.mustConverge()
		w.mustPassFullComparison()
	})
}

func TestDivergence_fullComparisonRequiresSameRelease(t *testing.T) {
	simulate(t, 1, func(w *world) {
		leader, other, _ := w.startThreeNodes()
		w.kill(other)
		other.release = "v99"
		w.revive(other)
		w.waitUntil("the restarted node has caught up", 5*time.Second, func() bool { return w.tryRead(other) })
		w.forkState(other, 1)
		last := leader.node().Raft().LastIndex()
		time.Sleep(25 * time.Second)
		if leader.node().Raft().LastIndex() != last {
			w.t.Error("the leader started a comparison")
		}

		// Force a comparison, as if the node had been upgraded just after the leader checked that all nodes run the
		// same release.
		must(leader.node().StartComparison())
		time.Sleep(3 * time.Second)
		w.awaitDivergence(time.Millisecond, directory.DivergenceNone, w.allMachines()...)
	})
}

func TestDivergence_isNotReportedAfterRestore(t *testing.T) {
	simulate(t, 1, func(w *world) {
		_, diverged, _ := w.startThreeNodes()
		w.forkLog([]*machine{diverged})
		w.awaitDivergence(time.Second, directory.DivergenceExcluded, diverged)
		for _, m := range w.allMachines() {
			w.kill(m)
		}
		w.restoreFromDataDir(diverged) // The operator overrules the majority.
		w.mustServe(10*time.Second, w.allMachines()...)
		w.mustConverge()
		w.mustPassFullComparison()
	})
}
