package cluster_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster"
	"domicile/cluster/storage"
)

func (w *world) awaitVoters() {
	w.t.Helper()
	w.waitUntil("all nodes are voters", recoveryLimit, func() bool { return allNodesAreVoters(w) })
	w.mustConverge()
}

func (w *world) awaitReason(m *machine, want string) {
	w.t.Helper()
	if !eventually(10*time.Second, func() bool { return strings.Contains(m.node().Status().Ready, want) }) {
		w.t.Fatalf("%s is not ready because of %q, want %q", m.name, m.node().Status().Ready, want)
	}
}

func TestRestore_refusesWhileMembersCallAnEmptySeed(t *testing.T) {
	simulate(t, 1, func(w *world) {
		leader, seed, _ := w.startThreeNodes()
		var backup bytes.Buffer
		must(leader.node().WriteBackup(&backup, leader.node().FSM().View()))
		stranger := w.addMachine()
		config := w.nodeConfig(stranger)
		config.Seeds = []string{stranger.address, seed.address}
		w.configure = func(c *cluster.Config) { c.Dial = refuseDial }
		w.emptySeed(seed)
		w.awaitReason(seed, "the region already exists")
		if _, err := cluster.Restore(w.t.Context(), config, bytes.NewReader(backup.Bytes())); err == nil ||
			!strings.Contains(err.Error(), "the region already exists") {
			w.t.Errorf("the restore returned %v", err)
		}
	})
}

// The entry that added a node can be lost with its leader, after the node has received earlier entries.
func TestJoin_startsOverIfItsAdmissionWasNeverCommitted(t *testing.T) {
	simulate(t, 1, func(w *world) {
		leader, second, third := w.startThreeNodes()
		joiner := w.addMachine()
		w.faults.add(newDropEntriesFault(func(m message) bool {
			args, ok := m.args.(*raft.AppendEntriesRequest)
			return ok && m.from == leader.name && m.to != joiner.name && len(args.Entries) > 0
		}))
		w.start(joiner)
		w.waitUntil("the new node has a log", 5*time.Second, func() bool { return joiner.node().Raft().LastIndex() > 0 })
		w.kill(leader)
		w.mustServe(recoveryLimit, second, third, joiner)
		if !joiner.startedOver.Load() || storage.IsDataDirUnused(joiner.dir, joiner.credentials.Identity()) {
			w.t.Error("the node did not start over")
		}
	})
}
