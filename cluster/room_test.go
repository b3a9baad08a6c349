package cluster

import (
	"fmt"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

func TestRoom_needsMajorityOfVotersUpAndNotFull(t *testing.T) {
	// A letter is a member: r has room, f is full, d had room before it went down, and l and L are learners with and without room.
	for members, want := range map[string]bool{
		"r": false, "f": true, "rrr": false, "frr": false, "ffr": true, "dfr": true, "drr": false, "ddr": false,
		"rf": true, "ffrrr": false, "dffrr": true, "ffrll": true, "LLr": false,
	} {
		var servers []raft.Server
		for i, letter := range members {
			servers = append(servers, raft.Server{ID: raft.ServerID(fmt.Sprint(i))})
			if letter == 'l' || letter == 'L' {
				servers[i].Suffrage = raft.Nonvoter
			}
		}
		var book roomBook
		for i, letter := range members {
			report := memoryReport{isFull: letter == 'f' || letter == 'L', at: time.Unix(100, 0)}
			if letter == 'd' {
				report.at = report.at.Add(-memoryReportLifetime - time.Second)
			}
			book.record(servers[i].ID, report, servers)
		}
		if got := book.lacksRoom.Load(); got != want {
			t.Errorf("%s: the region lacks room: %t, want %t", members, got, want)
		}
	}
}

func TestRoom_refusalsBeginAtLevel25(t *testing.T) {
	for level, want := range map[uint64]bool{levels.V0_41: false, levels.V0_42: true} {
		n := &Node{fsm: fsmtest.New(t, state.Identity{Region: "us", Cluster: "one"}, level).FSM}
		n.room.lacksRoom.Store(true)
		if got := n.RefusesGrowth(); got != want {
			t.Errorf("at level %d, a full region refuses growth: %t", level, got)
		}
	}
}
