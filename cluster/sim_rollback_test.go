package cluster_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster"
	"domicile/cluster/storage"
	"domicile/fsm/directory"
)

// A disk that returns to an earlier state breaks Raft's assumptions, so these scenarios cannot check the usual
// invariants. All other simulations check that no node is excluded without such a rollback.

// rollback describes how a write is lost: the survivor and a second node acknowledge it, and the second node is then
// started from an older image, together with a third node that never had the write.
type rollback struct {
	survivorLeads   bool
	survivorRuns    bool // the survivor is only partitioned, so it has applied the write when it meets the new leader
	electionsBefore int  // elections between the image and the write
	snapshot        bool // the survivor takes a snapshot that contains the write
	writesAfter     int  // writes before the survivor returns
	leaderHasNoLog  bool // the new leader has compacted its log, so it sends a snapshot
}

func TestRollback_survivorKeepsTheLostWriteAndIsExcluded(t *testing.T) {
	for seed := *firstSeed; seed < *firstSeed+*seedCount; seed++ {
		plan := newLockedRand(seed, 2)
		r := rollback{
			plan.trueWithProbability(0.5), plan.trueWithProbability(0.5), pick(plan, []int{0, 1, 2}),
			plan.trueWithProbability(0.3), pick(plan, []int{1, 1, 30}), plan.trueWithProbability(0.3),
		}
		t.Run(fmt.Sprintf("%d%+v", seed, r), func(t *testing.T) { simulate(t, seed, r.run) })
	}
}

func (r rollback) run(w *world) {
	survivor, imaged, stale := w.startThreeNodes()
	w.kill(imaged)
	image := w.copyDisk(imaged)
	w.revive(imaged)
	w.mustServe(recoveryLimit, imaged)
	w.kill(stale)
	leaders := []*machine{imaged, survivor}
	for i := range r.electionsBefore {
		w.mustServe(recoveryLimit, survivor)
		w.handOver(leaders[i%2])
	}
	if r.survivorLeads {
		w.handOver(survivor)
	}
	w.mustServe(recoveryLimit, survivor)
	_, acknowledged := w.clients.snapshot()
	lost, applied := acknowledged[len(acknowledged)-1], survivor.node().FSM().Index()
	if r.snapshot {
		must(survivor.node().Raft().Snapshot().Error())
	}
	time.Sleep(1100 * time.Millisecond)
	file, err := storage.ReadNodeFile(survivor.dir, survivor.credentials.Identity())
	must(err)
	if stored := storage.ReadCommitted(survivor.dir, file.Incarnation); stored.Index < applied {
		w.t.Fatalf("a second after entry %d, the survivor has stored %+v", applied, stored)
	}

	heal := w.isolate(survivor)
	if !r.survivorRuns {
		w.kill(survivor)
	}
	w.kill(imaged)
	w.rollBack(imaged, image)
	w.revive(imaged)
	w.revive(stale)
	for range r.writesAfter {
		w.mustServe(recoveryLimit, stale)
	}
	if r.leaderHasNoLog {
		time.Sleep(time.Second) // The survivor steps down.
		w.compactLeaderLog(w.leader(), 20)
	}
	heal()
	w.revive(survivor)

	// If the survivor has the higher term, it may win an election. The nodes that lack its write are then the ones to go.
	var excluded *machine
	w.waitUntil("a node is excluded", recoveryLimit, func() bool {
		for _, m := range w.allMachines() {
			if m.node().Status().Divergence == directory.DivergenceExcluded {
				excluded = m
			}
		}
		return excluded != nil
	})
	w.mustRejectAllRequests(excluded)
	w.restart(excluded)
	w.mustRejectAllRequests(excluded)
	if excluded.exits.Load() > 0 {
		w.t.Errorf("%s exited", excluded.name)
	}
	for _, m := range w.allMachines() {
		w.kill(m)
	}
	w.clients.reset()
	w.restoreFromDataDir(survivor)
	w.mustServe(recoveryLimit, survivor)
	if _, ok := survivor.node().FSM().View().Organization(lost); !ok {
		w.t.Errorf("the survivor no longer has the write of %s", lost)
	}
}

func TestRollback_survivorsDoNotVouchForEachOther(t *testing.T) {
	simulate(t, 1, func(w *world) {
		nodes := w.bootstrap(5)
		survivors, imaged, stale := nodes[:2], nodes[2], nodes[3:]
		w.kill(imaged)
		image := w.copyDisk(imaged)
		w.revive(imaged)
		w.kill(stale[0])
		w.kill(stale[1])
		w.mustServe(recoveryLimit, nodes[:3]...)
		time.Sleep(2 * time.Second)
		for _, m := range nodes[:3] {
			w.kill(m)
		}
		w.rollBack(imaged, image)
		for range 10 { // The new leader needs the higher term, or a survivor could win an election.
			w.restart(nodes[2:]...)
			w.mustServe(recoveryLimit, imaged)
		}
		w.compactLeaderLog(w.leader(), 20)
		release := w.holdMessages(func(m message) bool { return m.to == survivors[0].name || m.to == survivors[1].name })
		w.restart(survivors...)
		release()
		w.awaitDivergence(recoveryLimit, directory.DivergenceExcluded, survivors...)
	})
}

// copyDisk returns an image of a stopped machine's disk.
func (w *world) copyDisk(m *machine) (image string) {
	image = filepath.Join(w.dir, "image")
	must(os.CopyFS(image, os.DirFS(m.dir)))
	return image
}

// rollBack replaces a stopped machine's disk with an image.
func (w *world) rollBack(m *machine, image string) {
	w.expectDivergence.Store(true)
	w.expectRollback.Store(true)
	w.wipe(m)
	must(os.CopyFS(m.dir, os.DirFS(image)))
	w.clients.reset()
}

func (w *world) handOver(to *machine) {
	w.t.Helper()
	w.waitUntil(to.name+" leads", recoveryLimit, func() bool {
		return w.leader() == to || to.node().HandOver(w.t.Context(), to.name) == nil && w.leader() == to
	})
}

// isolate drops all Raft requests from and to a node until heal is called.
func (w *world) isolate(m *machine) (heal func()) {
	return w.faults.add(fault{request: func(request message, send func() error) error {
		if request.from == m.name || request.to == m.name {
			return errDropped
		}
		return send()
	}})
}

func TestRollback_isNotSuspectedWhenTheLogShrinks(t *testing.T) {
	for name, shrink := range map[string]func(w *world, leader, follower *machine){
		"compaction": func(w *world, leader, follower *machine) {
			w.writeAndSnapshot(leader, 10)
			w.writeAndSnapshot(follower, 10)
		},
		"an installed snapshot": func(w *world, leader, follower *machine) {
			w.kill(follower)
			w.writeAndSnapshot(leader, 10)
			w.revive(follower)
		},
		"an uncommitted entry is replaced": func(w *world, leader, follower *machine) {
			w.leaveStaleEntries(leader)
			w.mustServe(recoveryLimit, follower)
			w.revive(leader)
		},
		"the repair of a log that a snapshot contradicts": func(w *world, leader, follower *machine) {
			w.leaveStaleEntries(leader)
			w.mustServe(recoveryLimit, follower)
			w.writeAndSnapshot(w.leader(), 5)
			w.revive(leader)
		},
		"a restore in place": func(w *world, leader, _ *machine) {
			for _, m := range w.allMachines() {
				w.kill(m)
			}
			w.restoreFromDataDir(leader)
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(w *world) {
				w.configure = func(c *cluster.Config) { c.TrailingLogs = 2 }
				leader, follower, _ := w.startThreeNodes()
				time.Sleep(2 * time.Second)
				shrink(w, leader, follower)
				w.awaitVoters()
				time.Sleep(2 * time.Second)
				w.restart(w.allMachines()...)
				w.mustServe(recoveryLimit, w.allMachines()...)
				w.mustConverge()
			})
		})
	}
}

// leaveStaleEntries kills a leader that has stored entries that no other node has.
func (w *world) leaveStaleEntries(leader *machine) {
	heal := w.faults.add(newDropEntriesFault(func(m message) bool { return m.from == leader.name }))
	defer heal()
	for range 20 {
		leader.node().Raft().ApplyLog(raft.Log{}, 0)
	}
	time.Sleep(200 * time.Millisecond)
	w.kill(leader)
}

// A node that later leads must not send entries that were replaced while it was down (hashicorp/raft issue 697).
func TestSimulation_deletesEntriesBelowAnInstalledSnapshot(t *testing.T) {
	simulate(t, 1, func(w *world) {
		w.configure = func(c *cluster.Config) { c.TrailingLogs = 8 }
		old, follower, _ := w.startThreeNodes()
		w.leaveStaleEntries(old)
		w.mustServe(recoveryLimit, follower)
		w.writeAndSnapshot(w.leader(), 40)
		w.revive(old)
		w.mustServe(recoveryLimit, old)
		snapshots, _ := old.node().Storage().Snapshots.List()
		if first, _ := old.node().Storage().Logs.FirstIndex(); first != snapshots[0].Index+1 {
			w.t.Errorf("the log begins at %d, but the snapshot ends at %d", first, snapshots[0].Index)
		}
	})
}

func TestRollback_nodeStoresItsCommitIndexWhenItStops(t *testing.T) {
	simulate(t, 1, func(w *world) {
		leader, _, _ := w.startThreeNodes()
		w.mustServe(time.Second, leader)
		applied := leader.node().FSM().Index()
		w.kill(leader) // Unlike a real crash, this ends the node's goroutines in order.
		file, err := storage.ReadNodeFile(leader.dir, leader.credentials.Identity())
		must(err)
		if stored := storage.ReadCommitted(leader.dir, file.Incarnation); stored.Index < applied {
			w.t.Errorf("the node stored %+v after it had applied entry %d", stored, applied)
		}
	})
}

func TestRollback_nodeKeepsServingIfItCannotStoreItsCommitIndex(t *testing.T) {
	simulate(t, 1, func(w *world) {
		_, m, _ := w.startThreeNodes()
		w.kill(m)
		file := filepath.Join(m.dir, "committed")
		must(os.Remove(file))
		must(os.Mkdir(file, 0o700))
		lines := w.recordLog(m)
		w.revive(m)
		for range 5 {
			w.mustServe(recoveryLimit, m)
			time.Sleep(time.Second)
		}
		must(os.Remove(file))
		time.Sleep(2 * time.Second)
		if _, err := os.Stat(file); err != nil || m.exits.Load() > 0 || len(lines.find("failed to store the commit index")) != 1 {
			w.t.Errorf("the file's error is %v after %d exits. The log is:\n%s", err, m.exits.Load(), strings.Join(lines.find(), "\n"))
		}
	})
}
