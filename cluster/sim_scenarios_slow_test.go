//go:build slow

package cluster_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster"
	"domicile/cluster/clustertest"
)

// elect makes the given machine win an election, without a leadership transfer.
func (w *world) elect(m *machine) {
	w.t.Helper()
	w.waitUntil(m.name+" has all entries", time.Second, func() bool {
		leader := w.leader()
		return leader != nil && m.node().Raft().LastIndex() == leader.node().Raft().LastIndex()
	})
	m.node().StartElection()
	w.waitUntil(m.name+" leads", time.Second, func() bool { return w.leader() == m })
}

// A deposed leader must not store a forwarded write that arrives after its successor's heartbeat but before any other
// message (hashicorp/raft issue 695).
func TestSimulation_deposedLeaderDoesNotStoreLateWrite(t *testing.T) {
	simulate(t, 1, func(w *world) {
		old, successor, _ := w.startThreeNodes()
		releaseHeartbeats := w.holdMessages(func(m message) bool { return m.to == old.name && m.isHeartbeat() })
		releaseRest := w.holdMessages(func(m message) bool {
			return (m.from == old.name || m.to == old.name) && !m.isHeartbeat()
		})
		time.Sleep(10 * time.Millisecond)
		w.elect(successor)
		if !w.tryWrite(successor) {
			w.t.Fatal("the write on the new leader failed")
		}
		time.Sleep(100 * time.Millisecond)
		if old.node().Raft().State() != raft.Leader {
			w.t.Fatal("the old leader has stepped down too early for this test")
		}

		term := successor.node().Raft().CurrentTerm()
		releaseHeartbeats()
		for old.node().Raft().CurrentTerm() < term {
			time.Sleep(100 * time.Microsecond)
		}
		if err := old.node().HandleForwardedWrite(clustertest.CreateOrganizationCommand(-1)); err != nil {
			w.t.Fatal(err)
		}
		time.Sleep(50 * time.Millisecond)
		releaseRest()
		w.mustConverge()
	})
}

// Heartbeats are not delayed while Raft's main loop waits for the disk.
func TestSimulation_slowDisksCauseNoElection(t *testing.T) {
	simulate(t, 1, func(w *world) {
		leader, _, _ := w.startThreeNodes()
		term := leader.node().Raft().CurrentTerm()
		w.faults.add(newSlowDiskFault(300*time.Millisecond, w.allMachines()...))
		for range 5 {
			if !w.tryWrite(leader) {
				w.t.Fatal("a write failed")
			}
		}
		if w.leader() != leader || leader.node().Raft().CurrentTerm() != term {
			w.t.Errorf("there was an election:\n%s", w.describeNodes())
		}
	})
}

// If a leadership transfer to a lagging follower is interrupted, the region must keep serving when the original leader
// is elected again (hashicorp/raft issue 696).
func TestSimulation_survivesInterruptedTransfer(t *testing.T) {
	simulate(t, 1, func(w *world) {
		first, lagging, third := w.startThreeNodes()
		release := w.holdMessages(func(m message) bool {
			return m.from == first.name && m.to == lagging.name && !m.isHeartbeat()
		})
		w.mustServe(time.Second, first, third)
		if first.node().HandOver(context.Background(), lagging.name) == nil {
			w.t.Fatal("a follower that lacks an entry took over")
		}
		w.elect(third)
		release()
		w.mustConverge()

		w.elect(first)
		w.mustServe(10*time.Second, lagging, third)
		if first.exits.Load() != 1 {
			w.t.Error("the transfer was not stuck: either this test needs a different sequence of events, or raft has been fixed")
		}
		w.mustConverge()
	})
}

// Storing a vote takes two writes. checkDisk verifies the stored vote after each one, so the test also covers a crash
// between them (hashicorp/raft issue 746).
func TestSimulation_voteIsNeverPartiallyStored(t *testing.T) {
	simulate(t, 1, func(w *world) {
		_, second, third := w.startThreeNodes()
		for _, m := range []*machine{second, third} {
			w.elect(m)
			w.mustConverge()
		}
	})
}

func TestSimulation_deposedLeaderSendsNoStaleRequests(t *testing.T) {
	simulate(t, 1, func(w *world) {
		old, successor, third := w.startThreeNodes()
		term := old.node().Raft().CurrentTerm()
		w.elect(successor)
		w.mustConverge()
		w.faults.add(fault{request: func(m message, send func() error) error {
			if m.from == old.name {
				w.t.Errorf("the replaced leader sends a %T", m.args)
			}
			return send()
		}})
		// Simulate the calls that a replication goroutine makes when it wakes up from its backoff.
		transport := old.node().RaftTransport()
		to := third.node().RaftTransport().LocalAddr()
		appendErr := transport.AppendEntries("", to, &raft.AppendEntriesRequest{Term: term, PrevLogEntry: 1},
			new(raft.AppendEntriesResponse))
		installErr := transport.InstallSnapshot("", to, &raft.InstallSnapshotRequest{Term: term},
			new(raft.InstallSnapshotResponse), strings.NewReader(""))
		if appendErr == nil || installErr == nil {
			w.t.Errorf("errors: %v and %v; want two", appendErr, installErr)
		}
	})
}

func TestSimulation_nonvoterIsNeverElected(t *testing.T) {
	simulate(t, 1, func(w *world) {
		w.configure = func(c *cluster.Config) { c.Timing.Promote = time.Hour }
		w.startThreeNodes()
		learner := w.addMachine()
		w.start(learner)
		w.mustServe(10*time.Second, learner)
		time.Sleep(time.Second)
		learner.node().StartElection()
		if eventually(3*time.Second, func() bool { return w.leader() == learner }) {
			w.t.Error("a non-voter became the leader")
		}
		w.mustServe(5*time.Second, w.allMachines()...)
	})
}

func TestSimulation_followerWithFullDiskSurvivesMembershipChange(t *testing.T) {
	simulate(t, 1, func(w *world) {
		_, full, _ := w.startThreeNodes()
		w.faults.add(newFullDiskFault(full))
		w.start(w.addMachine())
		time.Sleep(5 * time.Second)
		if full.exits.Load() != 0 {
			w.t.Error("the follower exited")
		}
	})
}

// A voter that was down while a new voter was added must still vote for the new one. In this test, the leader is lost
// and only the new voter has all entries.
func TestSimulation_grantsVoteToUnknownCandidate(t *testing.T) {
	simulate(t, 1, func(w *world) {
		leader, second, absent := w.startThreeNodes()
		w.kill(absent)
		added := w.addMachine()
		w.start(added)
		w.waitUntil("the new node is a voter", 10*time.Second, func() bool {
			return countVoters(second) == 4 && countVoters(added) == 4
		})
		w.mustServe(time.Second, second, added)

		w.faults.add(newDropEntriesFault(func(m message) bool { return m.from == leader.name && m.to == second.name }))
		w.clients.requests.Go(func() { w.tryWrite(leader) })
		w.waitUntil("the new node is ahead", time.Second, func() bool {
			return added.node().Raft().LastIndex() > second.node().Raft().LastIndex()
		})
		w.kill(leader)
		w.revive(absent)
		w.mustServe(10*time.Second, second, absent, added)
	})
}

// A new node must join again if the entry that added it was never committed because the leader crashed.
func TestSimulation_nodeRejoinsAfterUncommittedJoin(t *testing.T) {
	for _, restart := range []bool{false, true} {
		t.Run(fmt.Sprint("restart=", restart), func(t *testing.T) {
			simulate(t, 1, func(w *world) {
				leader, second, third := w.startThreeNodes()
				added := w.addMachine()
				heal := w.faults.add(newDropEntriesFault(func(m message) bool {
					return m.from == leader.name && m.to != added.name
				}))
				w.start(added)
				w.waitUntil("the new node has the entry", time.Second, func() bool {
					return added.node() != nil && len(added.node().Members()) == 4
				})
				time.Sleep(300 * time.Millisecond)
				w.kill(leader)
				heal()
				if restart {
					w.restart(added)
				}
				w.mustServe(20*time.Second, second, third, added)
			})
		})
	}
}
