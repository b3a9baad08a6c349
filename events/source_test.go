package events

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// Older nodes omit some fields from events, so a client must not start copying the feed during an upgrade.
func TestGetFeedSource_isUnavailableDuringUpgrade(t *testing.T) {
	l := fsmtest.New(t, state.Identity{Region: "us", Cluster: "one"}, command.Level7)
	if _, err := New(l).getFeedSource(t.Context(), api.Call{}, api.None{}); directory.KindOf(err) != directory.KindUnavailable {
		t.Errorf("during the upgrade: %v", err)
	}
	l.MustApply("", &command.RaiseLevel{Level: levels.V0_11})
	if source, err := New(l).getFeedSource(t.Context(), api.Call{}, api.None{}); err != nil || source.Region != "us" ||
		source.Cluster != "one" || source.Missing {
		t.Errorf("afterwards: %+v, %v", source, err)
	}
}
