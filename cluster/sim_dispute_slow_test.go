//go:build slow

package cluster_test

import (
	"context"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster"
	"domicile/fsm/directory"
)

func TestDivergence_resolvesAfterLostResponses(t *testing.T) {
	simulate(t, 1, func(w *world) {
		leader, kept, witness := w.startThreeNodes()
		deliver := w.faults.add(newDropEntriesFault(func(m message) bool { return m.to == kept.name }))
		w.forkLog([]*machine{kept})
		w.kill(witness)
		heal := w.faults.add(newDropResponsesFault(kept, func() bool { return true }))
		deliver()
		w.awaitDivergence(3*time.Second, directory.DivergenceDisputed, leader, kept)
		time.Sleep(time.Second)
		heal()
		time.Sleep(15 * time.Second)
		if err := leader.node().KeepDataOf(context.Background(), kept.name, "operator"); err != nil {
			w.t.Fatal(err)
		}
		w.awaitDivergence(time.Second, directory.DivergenceExcluded, leader)
	})
}

func TestDivergence_resolvesWithoutWaitingForSnapshot(t *testing.T) {
	simulate(t, 1, func(w *world) {
		w.configure = func(c *cluster.Config) { c.TrailingLogs = 1 }
		leader, diverged, behind := w.startThreeNodes()
		w.kill(behind)
		for range 5 {
			w.mustServe(time.Second, leader)
		}
		w.forkLog([]*machine{diverged})
		w.awaitDivergence(time.Second, directory.DivergenceDisputed, leader, diverged)
		must(leader.node().Raft().Snapshot().Error())
		time.Sleep(time.Second)
		w.faults.add(fault{request: func(m message, send func() error) error {
			if _, ok := m.args.(*raft.InstallSnapshotRequest); ok {
				time.Sleep(25 * time.Second)
			}
			return send()
		}})
		w.revive(behind)
		time.Sleep(15 * time.Second)
		if err := diverged.node().KeepDataOf(context.Background(), leader.name, "operator"); err != nil {
			w.t.Fatal(err)
		}
		w.checkResolutionAudited(leader, leader)
		w.mustServe(time.Minute, behind)
	})
}

// If demoting a lagging voter would leave no majority, KeepDataOf must wait for that voter to catch up.
func TestDivergence_resolutionWaitsForRequiredVoter(t *testing.T) {
	simulate(t, 1, func(w *world) {
		w.bootstrap(5)
		leader := w.leader()
		others := w.machinesExcept(leader)
		slow, diverged, down := others[0], others[1], others[2:]
		w.kill(slow)
		w.mustServe(time.Second, leader)
		w.forkLog([]*machine{diverged, down[0]})
		w.awaitDivergence(5*time.Second, directory.DivergenceDisputed, leader, diverged)
		time.Sleep(time.Second)
		w.revive(slow)
		time.Sleep(15 * time.Second)
		for _, m := range down {
			w.kill(m)
		}
		time.AfterFunc(6*time.Second, w.holdMessages(func(m message) bool { return m.to == slow.name && !m.isHeartbeat() }))
		if err := leader.node().KeepDataOf(context.Background(), leader.name, "operator"); err != nil {
			w.t.Fatal(err)
		}
		w.awaitDivergence(time.Second, directory.DivergenceExcluded, diverged)
		w.mustServe(time.Second, leader, slow)
	})
}
