package cluster

import (
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

func TestComparison_isDue(t *testing.T) {
	started := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	complete := comparison{started: started, lastMatch: started.Add(time.Second)}
	incomplete := comparison{started: started, lastMatch: started.Add(-24 * time.Hour)}
	tests := map[string]struct {
		latest  comparison
		elapsed time.Duration
		due     bool
	}{
		"none since the start":    {comparison{}, 0, true},
		"complete, hours ago":     {complete, 23 * time.Hour, false},
		"complete, a day ago":     {complete, 24 * time.Hour, true},
		"a member has no digest":  {comparison{started: started, incomplete: true, took: time.Second}, 10 * time.Second, true},
		"a member may be slower":  {comparison{started: started, incomplete: true, took: time.Minute}, 2 * time.Minute, false},
		"still running":           {incomplete, time.Minute, false},
		"incomplete, minutes ago": {incomplete, 10 * time.Minute, true},
	}
	for name, test := range tests {
		if got := test.latest.isDue(started.Add(test.elapsed)); got != test.due {
			t.Errorf("%s: due = %v", name, got)
		}
	}
}

// Nodes of one release can remember a refusal in different words, if one has loaded the snapshot of another release.
func TestComparison_hashesWhatTheDigestHashes(t *testing.T) {
	ledger := fsmtest.New(t, state.Identity{Region: "us", Cluster: "one"}, levels.Max)
	if _, err := ledger.Propose(t.Context(), command.Command{Organization: "missing", Payload: &command.DeleteOrganization{}}); err == nil {
		t.Fatal("the command was not refused")
	}
	view := ledger.FSM.View()
	if got, err := computeThrottledDigest(view, nil); err != nil || got != view.Digest() {
		t.Errorf("got %x, want %x: %v", got, view.Digest(), err)
	}
}
