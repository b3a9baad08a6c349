//go:build slow

package cluster_test

import (
	"context"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

func TestPropose_rejectsOversizedCommandWithoutContactingPeers(t *testing.T) {
	simulate(t, 1, func(w *world) {
		leader, _, _ := w.startThreeNodes()
		parts := make([]directory.PartID, 2*command.MaxCommandBytes/len(directory.PartID{}))
		began := time.Now()
		_, err := leader.node().Propose(context.Background(), command.Command{
			Organization: "acme", Payload: &command.Arrive{Parts: parts},
		})
		if took := time.Since(began); directory.KindOf(err) != directory.KindTooLarge || took > 0 {
			w.t.Errorf("the result after %s of simulated time is %v", took, err)
		}
	})
}
