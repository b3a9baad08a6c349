package cluster_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"domicile/cluster"
	"domicile/cluster/clustertest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

func newCreateTokenCommand(organization directory.OrganizationID, n int) command.Command {
	return command.Command{Organization: organization, Payload: &command.CreateToken{Tokens: []command.NewToken{{
		ID: directory.TokenID(fmt.Sprintf("token-%d", n)), Hash: directory.Hash{1, byte(n), byte(n >> 8)}, Name: "IdP",
	}}}}
}

func newRevokeTokenCommand(organization directory.OrganizationID, n int) command.Command {
	return command.Command{
		Organization: organization, Payload: &command.RevokeToken{ID: directory.TokenID(fmt.Sprintf("token-%d", n))},
	}
}

// acceptsToken reports whether a node would accept the token, based on its local view.
func acceptsToken(t *testing.T, node *cluster.Node, organization directory.OrganizationID, n int) bool {
	t.Helper()
	view, err := node.View(t.Context(), state.Local())
	if err != nil {
		return false
	}
	o, ok := view.Organization(organization)
	if !ok {
		return false
	}
	_, ok = o.Token(directory.TokenID(fmt.Sprintf("token-%d", n)))
	return ok
}

// A partitioned node delays revocations only until it starts to reject local views. Writes that revoke nothing are not
// delayed.
func TestPropose_limitsRevocationDelayDuringPartition(t *testing.T) {
	const cutoff = 1500 * time.Millisecond
	simulate(t, 1, func(w *world) {
		t := w.t
		w.configure = func(config *cluster.Config) { config.Timing.Cutoff = cutoff }
		leader, isolated, via := w.startThreeNodes()
		organization := clustertest.CreateOrganizationCommand(1000)
		propose(t, leader.node(), organization)
		for n := range 2 {
			propose(t, leader.node(), newCreateTokenCommand(organization.Organization, n))
		}
		clustertest.Eventually(t, "the follower accepts the token", func() bool {
			return acceptsToken(t, isolated.node(), organization.Organization, 0)
		}, nil)
		w.faults.add(fault{latency: func(from, to string) time.Duration {
			if from == isolated.address || to == isolated.address {
				return time.Minute
			}
			return 0
		}})

		timePropose := func(command command.Command) time.Duration {
			start := time.Now()
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
			defer cancel()
			if _, err := via.node().Propose(ctx, command); err != nil {
				t.Fatal(err)
			}
			return time.Since(start)
		}
		if d := timePropose(clustertest.CreateOrganizationCommand(1001)); d > cutoff/2 {
			t.Errorf("a write that revokes nothing waited %s for an unreachable node", d)
		}
		first := timePropose(newRevokeTokenCommand(organization.Organization, 0))
		if acceptsToken(t, isolated.node(), organization.Organization, 0) {
			t.Errorf("the unreachable node accepts a token whose revocation was acknowledged after %s", first)
		}
		if first > 2*cutoff {
			t.Errorf("the revocation took %s, which is longer than the cutoff", first)
		}
		// Revoke another token first, because a new leader may not start the isolated node's cutoff timer until the first
		// revocation.
		timePropose(newRevokeTokenCommand(organization.Organization, 1))
		time.Sleep(cutoff)
		propose(t, via.node(), newCreateTokenCommand(organization.Organization, 2))
		if d := timePropose(newRevokeTokenCommand(organization.Organization, 2)); d > cutoff/2 {
			t.Errorf("the revocation waited %s for a node that is already past its cutoff", d)
		}
	})
}

// The first request for a revocation may never finish, for example because its node crashes. A retry finds nothing left to
// revoke, but must still wait for a node that has not applied the first request.
func TestRevocation_retryAlsoWaitsForPartitionedNode(t *testing.T) {
	for name, retry := range map[string]func(context.Context, *cluster.Node, command.Command, uint64){
		"write": func(ctx context.Context, node *cluster.Node, revoke command.Command, _ uint64) {
			_, _ = node.Propose(ctx, revoke)
		},
		"read": func(ctx context.Context, node *cluster.Node, _ command.Command, seq uint64) {
			_, _ = node.View(ctx, state.Everywhere(seq))
		},
	} {
		t.Run(name, func(t *testing.T) {
			clustertest.OnFakeClock(t, func(t *testing.T) {
				c := clustertest.New(t, 3, clustertest.Options{
					Configure: func(_ int, config *cluster.Config) { config.Timing.Cutoff = 1500 * time.Millisecond },
				})
				c.WaitReady()
				organization := clustertest.CreateOrganizationCommand(0)
				id := organization.Organization
				propose(t, c.Node(0), organization)
				propose(t, c.Node(0), newCreateTokenCommand(id, 0))
				isolated, via := c.Node(c.Followers()[0]), c.Node(c.Followers()[1])
				clustertest.Eventually(t, "both followers accept the token", func() bool {
					return acceptsToken(t, isolated, id, 0) && acceptsToken(t, via, id, 0)
				}, nil)
				c.Network.Isolate(c.Followers()[0])

				var first sync.WaitGroup
				defer first.Wait()
				first.Go(func() { _, _ = via.Propose(t.Context(), newRevokeTokenCommand(id, 0)) })
				clustertest.Eventually(t, "the revocation is applied", func() bool { return !acceptsToken(t, via, id, 0) }, nil)
				view, err := via.View(t.Context(), state.Confirmed())
				if err != nil {
					t.Fatal(err)
				}
				if retry(t.Context(), via, newRevokeTokenCommand(id, 0), view.Seq()); acceptsToken(t, isolated, id, 0) {
					t.Error("the partitioned node accepts the token after the retry has returned")
				}
			})
		})
	}
}

// A node that returns after an outage may serve local views at the seq of its first read index. A revocation that is
// committed after the leader has read that seq must therefore wait for the node.
func TestRevocation_waitsForNodeWhoseReadIndexIsBeingPrepared(t *testing.T) {
	simulate(t, 1, func(w *world) {
		if age, ok := w.bootstrap(1)[0].node().ConfirmationAgeDuringReadIndex(); !ok || age != 0 {
			w.t.Errorf("the node's confirmation age is %s (served: %t), want 0", age, ok)
		}
	})
}
