//go:build slow

package cluster_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"domicile/cluster"
	"domicile/cluster/peer"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// recordLog makes the machine's next node write its log to the returned recorder.
func (w *world) recordLog(m *machine) *logRecorder {
	lines := new(logRecorder)
	w.configure = func(c *cluster.Config) {
		if c.Advertise == m.address {
			c.Logger = slog.New(recordingHandler{lines, m.name})
		}
	}
	return lines
}

func forEachHalfJoin(t *testing.T, test func(w *world, joiner *machine)) {
	for name, withSnapshot := range map[string]bool{"with the snapshot": true, "with the first entries": false} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(w *world) {
				w.bootstrap(3)
				test(w, w.joinHalfway(withSnapshot))
			})
		})
	}
}

func TestJoin_halfJoinedNodeStartsOverAfterRestore(t *testing.T) {
	for name, stopped := range map[string]bool{"stopped": true, "still running": false} {
		t.Run(name, func(t *testing.T) {
			forEachHalfJoin(t, func(w *world, joiner *machine) {
				oldID := joiner.node().Status().ID
				if stopped {
					w.kill(joiner)
				}
				if w.restoreRegion(joiner) {
					w.t.Error("the restore did not accept the running node")
				}
				w.revive(joiner)
				w.awaitVoters()
				aside, _ := filepath.Glob(filepath.Join(joiner.dir, "abandoned-*", "raft.db"))
				if id := joiner.node().Status().ID; id == oldID || len(aside) != 1 {
					w.t.Errorf("the node has the ID %s (was %s), and moved %v aside", id, oldID, aside)
				}
			})
		})
	}
}

func TestJoin_halfJoinedNodeContinuesInItsOwnRegion(t *testing.T) {
	forEachHalfJoin(t, func(w *world, joiner *machine) {
		w.faults.clear()
		w.restart(joiner)
		w.awaitVoters()
		if joiner.startedOver.Load() {
			w.t.Error("the node gave up its data")
		}
	})
}

// A leader of v0.19 added nodes without looking at their logs, and such a node may still be a non-voter.
func TestJoin_nodeOfAnotherHistoryIsNeverPromoted(t *testing.T) {
	forEachHalfJoin(t, func(w *world, joiner *machine) {
		self := peer.ParseAddress(joiner.node().RaftTransport().LocalAddr())
		w.kill(joiner)
		w.restoreRegion(joiner)
		others := w.machinesExcept(joiner)
		w.mustServe(recoveryLimit, others...)
		w.waitUntil("the others are voters", recoveryLimit, func() bool { return countVoters(others[0]) == 3 })
		w.expectDivergence.Store(true)
		must(w.leader().node().Raft().AddNonvoter(self.ID, self.ServerAddress(), 0, 0).Error())
		w.revive(joiner)
		w.waitUntil("the node is excluded", 15*time.Second, func() bool {
			if countVoters(others[0]) != 3 || w.tryRead(joiner) {
				w.t.Fatal("the node was promoted, or serves the lost region's data")
			}
			return joiner.node().Status().Divergence == directory.DivergenceExcluded
		})
		w.mustServe(recoveryLimit, others...)
	})
}

func TestJoin_nodeIsPromotedOnlyWithAMatchingChecksum(t *testing.T) {
	simulate(t, 1, func(w *world) {
		leader, _, _ := w.startThreeNodes()
		joiner := w.addMachine()
		release := w.holdMessages(func(m message) bool { return m.to == joiner.name && !m.isHeartbeat() })
		w.start(joiner)
		time.Sleep(5 * time.Second)
		if members := leader.node().Members(); len(members) != 4 || countVoters(leader) != 3 {
			w.t.Errorf("a node without any entries is not a learner: %v", members)
		}
		release()
		w.awaitVoters()
	})
}

func TestJoin_formerMemberIsToldAboutTheRestore(t *testing.T) {
	simulate(t, 1, func(w *world) {
		_, forgotten, _ := w.startThreeNodes()
		w.kill(forgotten)
		w.restoreRegion(forgotten)
		lines := w.recordLog(forgotten)
		w.revive(forgotten)
		w.mustStayOut(forgotten)
		const hint = "If the region was restored while this node was down"
		w.awaitReason(forgotten, hint)
		if n := len(lines.find(hint)); n != 1 {
			w.t.Errorf("the hint was logged %d times", n)
		}
	})
}

func TestBootstrap_formerSeedsJoinTheRegionThatReplacedThem(t *testing.T) {
	simulate(t, 1, func(w *world) {
		seeds := w.bootstrap(3)
		var addresses []string
		for _, seed := range seeds {
			addresses = append(addresses, seed.address)
		}
		w.configure = func(c *cluster.Config) { c.Seeds = addresses }
		for range seeds {
			w.start(w.addMachine())
		}
		w.awaitVoters()
		for _, seed := range seeds {
			removeNode(w.t.Context(), w, seed)
		}
		time.Sleep(20 * time.Second)
		for _, seed := range seeds {
			w.allow(seed)
			w.wipe(seed)
			seed.founders = addresses
		}
		for _, seed := range seeds {
			w.revive(seed)
		}
		w.awaitVoters()
	})
}

func TestBootstrap_emptiedOnlySeedJoinsThroughItsCallers(t *testing.T) {
	simulate(t, 1, func(w *world) {
		seed, _, _ := w.startThreeNodes()
		check := &cluster.BootstrapCheck{Check: func(context.Context) error { return errors.New("restore the earlier region") }}
		w.configure = func(c *cluster.Config) { c.BootstrapCheck = check }
		w.emptySeed(seed)
		w.waitUntil("the seed has joined", recoveryLimit, func() bool {
			if err := check.Err(); err != nil {
				w.t.Fatalf("the node suggests a restore: %v", err)
			}
			return w.tryRead(seed)
		})
		w.awaitVoters()
	})
}

func TestBootstrap_waitsWhileMembersCallThatItCannotReach(t *testing.T) {
	simulate(t, 1, func(w *world) {
		_, seed, _ := w.startThreeNodes()
		w.configure = func(c *cluster.Config) { c.Dial = refuseDial }
		w.emptySeed(seed)
		time.Sleep(20 * time.Second)
		w.awaitReason(seed, "the region already exists")
		if members := seed.node().Members(); len(members) != 0 {
			w.t.Errorf("the node founded a region with %v", members)
		}
	})
}

func TestJoin_nodeWhoseOnlySeedIsGoneAsksItsCaller(t *testing.T) {
	simulate(t, 1, func(w *world) {
		_, orphan, _ := w.startThreeNodes()
		lines := w.recordLog(orphan)
		recordLog := w.configure
		w.configure = func(c *cluster.Config) {
			recordLog(c)
			c.Seeds = []string{"127.0.0.1:7199"}
		}
		w.wipeAndRejoin(orphan)
		time.Sleep(5 * time.Second)
		if missing := orphan.node().Status().MissingSeeds; len(missing) != 2 || len(lines.find("missing from peer.seeds")) != 1 {
			w.t.Errorf("the node reports the missing seeds %v, and warned %d times", missing, len(lines.find("missing from peer.seeds")))
		}
	})
}

func TestRestore_refusesWhileMembersCall(t *testing.T) {
	for name, removed := range map[string]bool{"as a member": false, "as a seed": true} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(w *world) {
				leader, lost, _ := w.startThreeNodes()
				view, err := leader.node().View(w.t.Context(), state.Confirmed())
				must(err)
				var backup bytes.Buffer
				must(leader.node().WriteBackup(&backup, view))
				w.kill(lost)
				if removed {
					removeNode(w.t.Context(), w, lost)
					time.Sleep(10 * time.Second)
				}
				w.wipe(lost)
				config := w.nodeConfig(lost)
				config.Seeds = []string{lost.address}
				_, err = cluster.Restore(w.t.Context(), config, bytes.NewReader(backup.Bytes()))
				if _, statErr := os.Stat(lost.dir); err == nil || !strings.Contains(err.Error(), "is calling this node") || statErr == nil {
					w.t.Errorf("the restore returned %v, and the directory's error is %v", err, statErr)
				}
			})
		})
	}
}

func TestBootstrap_createsAtMostSevenVoters(t *testing.T) {
	simulate(t, 1, func(w *world) {
		nodes := w.bootstrap(9)
		time.Sleep(5 * time.Second)
		if members := nodes[0].node().Members(); len(members) != 9 || countVoters(nodes[0]) != 7 {
			w.t.Errorf("the region has %d members, of which %d vote", len(members), countVoters(nodes[0]))
		}
	})
}

func TestBootstrap_reportsEachNewReason(t *testing.T) {
	simulate(t, 1, func(w *world) {
		first, second, last := w.addMachine(), w.addMachine(), w.addMachine()
		for _, m := range w.allMachines() {
			m.founders = []string{first.address, second.address, last.address}
		}
		lines := w.recordLog(first)
		w.start(first)
		w.start(second)
		w.awaitReason(first, "seed "+last.address)
		time.Sleep(5 * time.Second)
		w.configure = func(c *cluster.Config) { c.BootstrapExpect = 2 }
		w.start(last)
		mismatch := fmt.Sprintf("node %s expects 2 bootstrap nodes", last.address)
		w.awaitReason(first, mismatch)
		time.Sleep(time.Minute)
		if len(lines.find(mismatch)) != 1 || len(lines.find("has not joined")) > 6 {
			w.t.Errorf("the mismatch was logged %d times, among %d reasons", len(lines.find(mismatch)), len(lines.find("has not joined")))
		}
	})
}

func TestRemove_revocationIsEffectiveOnARemovedNodeThatStillRuns(t *testing.T) {
	simulate(t, 1, func(w *world) {
		leader, removed, third := w.startThreeNodes()
		must(leader.node().Remove(w.t.Context(), removed.name, "operator"))
		w.waitUntil("the node leaves the configuration", time.Minute, func() bool {
			return len(leader.node().Raft().GetConfiguration().Configuration().Servers) == 2
		})
		for range 20 {
			w.mustServe(time.Second, third)
			seen, _ := w.clients.snapshot()
			if _, err := third.node().View(w.t.Context(), state.Everywhere(seen)); err != nil {
				w.t.Fatal(err)
			}
			if view, err := removed.node().View(w.t.Context(), state.Local()); err == nil && view.Seq() < seen {
				w.t.Fatalf("the removed node serves seq %d after a revocation at %d", view.Seq(), seen)
			}
		}
	})
}
