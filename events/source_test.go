package events

import (
	"testing"

	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/api"
)

func TestGetFeedSource_namesRegionAndCluster(t *testing.T) {
	l := fsmtest.New(t, state.Identity{Region: "us", Cluster: "one"}, levels.Max)
	source, err := New(l).getFeedSource(t.Context(), api.Call{}, api.None{})
	if err != nil || source.Region != "us" || source.Cluster != "one" || source.Missing {
		t.Errorf("got %+v, %v", source, err)
	}
}
