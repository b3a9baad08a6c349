package cluster_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"domicile/cluster/clustertest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

func TestPropose_preparesLargeCommandOnReachableNodes(t *testing.T) {
	simulate(t, 1, func(w *world) {
		leader, follower, down := w.startThreeNodes()
		organization := clustertest.CreateOrganizationCommand(1000)
		propose(w.t, leader.node(), organization)
		results := make(chan error)
		const users = 1000
		for i := range users {
			name := fmt.Sprint("user-", i)
			go func() {
				_, err := leader.node().Propose(context.Background(), command.Command{
					Organization: organization.Organization, Payload: &command.CreateUser{
						ID: directory.ResourceID(name), Source: directory.SourceSCIM,
						UserFields: command.UserFields{Active: true, UserName: name, UserNameKey: name, Attributes: "{}"},
					},
				})
				results <- err
			}()
		}
		for range users {
			must(<-results)
		}
		w.kill(down)
		time.Sleep(10 * time.Second) // From now on, revocations do not wait for that node.
		mappings := command.Command{Organization: organization.Organization, Payload: &command.PutAccess{
			Settings: directory.AccessSettings{Mode: directory.AccessManual},
		}}
		canceled, cancel := context.WithCancel(context.Background())
		cancel()
		if _, err := follower.node().Propose(canceled, mappings); directory.KindOf(err) != directory.KindUnavailable {
			w.t.Errorf("a request that ended during the preparation returned %v", err)
		}
		began := time.Now()
		propose(w.t, follower.node(), mappings)
		if took := time.Since(began); took > 2*time.Second {
			w.t.Errorf("the write took %s of simulated time", took)
		}
		w.revive(down)
		w.mustServe(5*time.Second, leader, follower, down)
		for m, want := range map[*machine]uint64{leader: 1, follower: 1, down: 0} {
			if got := m.node().FSM().PreparedCount(); got != want {
				w.t.Errorf("%s applied %d prepared commands, want %d", m.name, got, want)
			}
		}
	})
}
