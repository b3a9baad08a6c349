package cluster_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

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
	for _, seed := range chooseSeeds() {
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
