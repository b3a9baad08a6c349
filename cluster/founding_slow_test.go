//go:build slow

package cluster_test

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"

	"domicile/cluster"
)

func TestFounder_concurrentAndRepeatedCallsFoundOneRegion(t *testing.T) {
	c, founder := startUnfounded(t, 3, func(context.Context) error { return nil })
	first := inspectUntil(t, c, founder, 0, func(s cluster.FoundingStatus) bool { return s.Objection == "" })
	var founded atomic.Int64
	var calls sync.WaitGroup
	for range 8 {
		calls.Go(func() {
			if founder.Found(t.Context(), first.ID, c.Addresses()[0]) == nil {
				founded.Add(1)
			}
		})
	}
	calls.Wait()
	if founded.Load() != 1 {
		t.Errorf("%d calls succeeded", founded.Load())
	}
	isVoter := func(s cluster.FoundingStatus) bool { return s.Voter && s.Founded != 0 && s.NotReady == "" }
	first = inspectUntil(t, c, founder, 0, isVoter)
	for i := range 3 {
		status := inspectUntil(t, c, founder, i, isVoter)
		if err := founder.Found(t.Context(), status.ID, c.Addresses()[i]); err == nil || status.Founded != first.Founded {
			t.Errorf("node %d was founded at %d, not %d, and another founding returned %v", i, status.Founded, first.Founded, err)
		}
	}
}
