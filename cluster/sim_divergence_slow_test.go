//go:build slow

package cluster_test

import (
	"context"
	"fmt"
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
)

func (w *world) checkResolutionAudited(reader, kept *machine) {
	w.t.Helper()
	if !slices.ContainsFunc(slices.Collect(reader.node().FSM().View().RegionAuditRows()), func(row *directory.AuditRow) bool {
		return row.Event == "member.kept" && row.Subject == kept.name && row.Actor == "operator"
	}) {
		w.t.Error("the audit log does not record which node was kept")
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
		t.Run(fmt.Sprintf("%+v", test), func(t *testing.T) {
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
					w.t.Fatal(err)
				}
				w.mustServe(time.Second, leader, behind)
			})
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

		// Another node may still be calculating its checksum for the same comparison.
		w.waitUntil("the operator's choice is accepted", 10*time.Second, func() bool {
			return leader.node().KeepDataOf(context.Background(), kept.name, "operator") == nil
		})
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
