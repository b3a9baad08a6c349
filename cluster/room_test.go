package cluster

import (
	"fmt"
	"testing"
	"time"

	"github.com/hashicorp/raft"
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
