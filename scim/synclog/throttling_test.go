package synclog

import (
	"slices"
	"testing"
)

func TestThrottling_isWrittenAtOnceAndThenOnceACycle(t *testing.T) {
	r := newManualRecorder(t, "acme", "globex")
	r.takeCommands()
	for second := range 2 * ticksPerCycle {
		for range 100 {
			r.RecordThrottling("acme")
		}
		r.flush(t.Context(), second%ticksPerCycle == ticksPerCycle-1)
	}
	r.Flush(t.Context())
	var counts []int
	for _, row := range r.syncLogRows("acme") {
		counts = append(counts, row.ThrottledRequests())
	}
	if want := []int{6000, 5900, 100}; !slices.Equal(counts, want) || len(r.takeCommands()) != len(want) {
		t.Errorf("the rows count %v requests, want %v, each in one command", counts, want)
	}
	if len(r.throttlings) > 0 || r.buffered != 0 || len(r.syncLogRows("globex")) > 0 {
		t.Errorf("%d organizations and %d rows are still buffered, or another organization has rows", len(r.throttlings), r.buffered)
	}
}
