package cluster_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"domicile/cluster/clustertest"
	"domicile/cluster/peer"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// The level is raised only when every node reports support for it, because a node that is down may come back with an
// old release.
func TestLevel_waitsForEveryMember(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 3, clustertest.Options{})
		c.WaitReady()
		risen := func() bool {
			for _, n := range c.Running() {
				if c.Node(n).Status().Level != levels.Max {
					return false
				}
			}
			return true
		}
		clustertest.Eventually(t, "the level rises", risen, nil)

		// The level must not be raised while a node is down. The ledger is already at this binary's highest level, so call
		// SupportedLevel directly to see whether a later release would raise it.
		leader, down := c.WaitForLeader(), c.Followers()[0]
		c.Kill(down)
		if level, laggard := c.Node(leader).SupportedLevel(t.Context()); level >= levels.Max || laggard != c.Name(down) {
			t.Errorf("with %s down, SupportedLevel() = %d, %q", c.Name(down), level, laggard)
		}
		c.Start(down)
		clustertest.Eventually(t, "the restarted node supports the level", func() bool {
			level, _ := c.Node(c.WaitForLeader()).SupportedLevel(t.Context())
			return level == levels.Max
		}, nil)
	})
}

// A later release can refuse this one by the name alone.
func TestLevel_isInTheNameOfTheRaftProtocol(t *testing.T) {
	if want := fmt.Sprint("domicile-raft/", levels.Max); peer.ProtocolRaft != want {
		t.Errorf("the protocol is %s, want %s", peer.ProtocolRaft, want)
	}
}

// A command that needs a higher level waits for the level to be raised, and is rejected after a timeout.
func TestLevel_commandsWaitForRequiredLevel(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 1, clustertest.Options{})
		c.WaitReady()
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()
		if err := c.Node(0).AwaitLevel(ctx, levels.Max+1); directory.KindOf(err) != directory.KindUnavailable {
			t.Errorf("waiting for a future level: %v", err)
		}
		// The level is raised shortly after the cluster is bootstrapped. The write waits until then.
		if _, err := c.Node(0).Propose(t.Context(), command.Command{Payload: &command.AckMessages{}}); err != nil {
			t.Errorf("a command of the newest level: %v", err)
		}
	})
}
