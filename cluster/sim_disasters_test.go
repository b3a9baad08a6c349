package cluster_test

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster"
	"domicile/cluster/storage"
	"domicile/fsm/state"
)

// A disaster is something that happens to a region rarely, and only while its operator is watching. It starts and ends
// with a region in which all nodes are voters.
type disaster struct {
	name string
	run  func(w *world, plan *lockedRand)
}

var disasters = []disaster{
	{"emptied seed", func(w *world, plan *lockedRand) {
		w.emptySeed(pick(plan, w.allMachines()))
	}},
	{"restore with a forgotten node that was joining", func(w *world, plan *lockedRand) {
		forgotten := w.joinHalfway(plan.trueWithProbability(0.5))
		if plan.trueWithProbability(0.5) {
			w.kill(forgotten)
		}
		w.restoreRegion(forgotten)
		w.revive(forgotten)
	}},
	{"restore with a forgotten member", func(w *world, plan *lockedRand) {
		forgotten := pick(plan, w.allMachines())
		w.kill(forgotten)
		w.restoreRegion(forgotten)
		w.revive(forgotten)
		w.mustStayOut(forgotten)
		w.kill(forgotten)
		w.wipe(forgotten)
		w.revive(forgotten)
	}},
}

// emptySeed restarts a node without its data, and with the configuration of a region's first and only node.
func (w *world) emptySeed(m *machine) {
	w.kill(m)
	w.wipe(m)
	w.mu.Lock()
	m.founders = []string{m.address}
	w.mu.Unlock()
	w.revive(m)
}

// joinHalfway adds a node that receives the leader's snapshot or its first entries, but never the entry that added it.
func (w *world) joinHalfway(withSnapshot bool) *machine {
	w.t.Helper()
	for w.leader().node().Raft().LastIndex() <= uint64(raft.DefaultConfig().MaxAppendEntries) {
		w.mustServe(time.Second, w.leader())
	}
	leader := w.leader().node()
	if withSnapshot {
		w.compactLeaderLog(w.leader(), 1)
	}
	last, joiner := leader.Raft().LastIndex(), w.addMachine()
	w.faults.add(newDropEntriesFault(func(m message) bool {
		args, ok := m.args.(*raft.AppendEntriesRequest)
		return ok && m.to == joiner.name && len(args.Entries) > 0 && args.Entries[len(args.Entries)-1].Index > last
	}))
	w.start(joiner)
	w.waitUntil("the new node has a log", 20*time.Second, func() bool { return joiner.node().Raft().LastIndex() > 0 })
	time.Sleep(time.Second)
	return joiner
}

// compactLeaderLog writes some entries, and deletes nearly all of the leader's log.
func (w *world) compactLeaderLog(leader *machine, entries int) {
	w.t.Helper()
	config := leader.node().Raft().ReloadableConfig()
	config.TrailingLogs = 2
	must(leader.node().Raft().ReloadConfig(config))
	w.writeAndSnapshot(leader, entries)
}

// restoreRegion takes a backup, empties all nodes except the forgotten one, and restores the region. It stops the
// forgotten node only if the restore asks for that, and reports whether it did. A joining node calls the old voters, for
// example, after it has replayed a comparison.
func (w *world) restoreRegion(forgotten *machine) (stopped bool) {
	w.t.Helper()
	w.logger.Info("SIM restore", "forgotten", forgotten.name)
	emptied := w.machinesExcept(forgotten)
	w.mustServe(recoveryLimit, emptied[0])
	view, err := emptied[0].node().View(context.Background(), state.Confirmed())
	must(err)
	var backup bytes.Buffer
	must(emptied[0].node().WriteBackup(&backup, view))
	for _, m := range emptied {
		w.kill(m)
	}
	if p := forgotten.process.Load(); p != nil {
		w.checkNode(p) // Later checks must not compare this node's entries with those of the restored region.
	}
	for _, m := range emptied {
		w.wipe(m)
	}
	time.Sleep(time.Second) // The forgotten node notices that its leader is gone.
	w.faults.clear()
	w.resetRegion()
	config := w.nodeConfig(emptied[0])
	config.Seeds = slices.DeleteFunc(config.Seeds, func(seed string) bool { return seed == forgotten.address })
	_, err = cluster.Restore(context.Background(), config, bytes.NewReader(backup.Bytes()))
	if stopped = err != nil && strings.Contains(err.Error(), forgotten.address+" is still running"); stopped {
		w.kill(forgotten)
		_, err = cluster.Restore(context.Background(), config, bytes.NewReader(backup.Bytes()))
	}
	if err != nil {
		w.t.Fatal(err)
	}
	for _, m := range emptied {
		w.revive(m)
	}
	return stopped
}

// restoreFromDataDir restores a stopped region from one node's disk, and starts all nodes.
func (w *world) restoreFromDataDir(kept *machine) {
	w.t.Helper()
	for _, m := range w.machinesExcept(kept) {
		w.wipe(m)
	}
	_, err := cluster.RestoreData(context.Background(), w.nodeConfig(kept), kept.dir, func(storage.BackupSummary) error { return nil })
	if err != nil {
		w.t.Fatal(err)
	}
	w.resetRegion()
	w.faults.clear()
	for _, m := range w.allMachines() {
		w.revive(m)
	}
}

// mustStayOut checks that a node with the data of a lost region keeps that data, and serves nothing.
func (w *world) mustStayOut(m *machine) {
	w.t.Helper()
	others := w.machinesExcept(m)
	w.mustServe(recoveryLimit, others...)
	time.Sleep(5 * time.Second)
	if members := others[0].node().Members(); len(members) != len(others) {
		w.t.Errorf("the restored region has the members %v", members)
	}
	if m.startedOver.Load() || m.node().Raft().LastIndex() == 0 || w.tryRead(m) || w.tryWrite(m) {
		w.t.Errorf("%s gave up its data, or serves requests", m.name)
	}
}

// interruptJoin kills a new node, and perhaps the leader, at a random point of the join.
func (w *world) interruptJoin(ctx context.Context) {
	joiner := w.addMachine()
	w.start(joiner)
	eventually(2*time.Second, func() bool {
		n := joiner.node()
		return ctx.Err() != nil || n != nil && n.Raft().CurrentTerm() > 0
	})
	time.Sleep(w.durationBetween(time.Millisecond, 200*time.Millisecond))
	if leader := w.leader(); leader != nil && w.trueWithProbability(0.5) {
		if p := leader.process.Load(); p != nil {
			w.crash(p)
		}
	}
	w.kill(joiner)
	time.Sleep(w.durationBetween(10*time.Millisecond, 2*time.Second))
	w.revive(joiner)
}
