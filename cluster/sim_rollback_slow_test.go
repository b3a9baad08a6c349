//go:build slow

package cluster_test

import (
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
