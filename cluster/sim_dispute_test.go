package cluster_test

import (
	"context"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"domicile/fsm/directory"
)

// newDropResponsesFault drops a machine's responses to all requests that contain entries. The requests themselves reach the
// machine only while the deliver function returns true.
func newDropResponsesFault(to *machine, deliver func() bool) fault {
	return fault{request: func(m message, send func() error) error {
		if args, ok := m.args.(*raft.AppendEntriesRequest); !ok || m.to != to.name || len(args.Entries) == 0 {
			return send()
		}
		if deliver() {
			_ = send()
		}
		return errDropped
	}}
}

func TestDivergence_voterBreaksTieAfterLostResponse(t *testing.T) {
	simulate(t, 1, func(w *world) {
		leader, diverged, witness := w.startThreeNodes()
		log := witness.node().Raft()
		fork := leader.node().Raft().LastIndex() + 1
		heal := w.faults.add(newDropResponsesFault(witness, func() bool { return log.LastIndex() < fork }))
		w.forkLog([]*machine{diverged})
		w.waitUntil("the witness has stored the entry", time.Second, func() bool { return log.LastIndex() >= fork })
		w.kill(witness)
		w.awaitDivergence(3*time.Second, directory.DivergenceDisputed, leader, diverged)
		time.Sleep(time.Second)
		heal()
		w.revive(witness)
		w.awaitDivergence(15*time.Second, directory.DivergenceExcluded, diverged)
		w.mustServe(time.Second, leader, witness)
	})
}

func TestDivergence_resolvesWhenVoterDiskIsFull(t *testing.T) {
	simulate(t, 1, func(w *world) {
		leader, diverged, full := w.startThreeNodes()
		w.faults.add(newFullDiskFault(full))
		w.forkLog([]*machine{diverged})
		w.awaitDivergence(3*time.Second, directory.DivergenceDisputed, leader, diverged)
		if err := leader.node().KeepDataOf(context.Background(), leader.name, "operator"); err != nil {
			w.t.Fatal(err)
		}
		w.awaitDivergence(time.Second, directory.DivergenceExcluded, diverged)
		w.mustServe(time.Second, leader)
	})
}
