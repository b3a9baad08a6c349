package cluster

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// memoryReportLifetime is how long a voter counts as up after its last report.
const memoryReportLifetime = 5 * surveyInterval

type memoryReport struct {
	isFull bool
	at     time.Time
}

// roomBook remembers which members have memory to spare. Its zero value is ready to use.
type roomBook struct {
	isOwnFull atomic.Bool
	lacksRoom atomic.Bool

	mu      sync.Mutex
	reports map[raft.ServerID]memoryReport // guarded by mu
}

// record stores a member's report, and judges the region again.
func (b *roomBook) record(id raft.ServerID, report memoryReport, servers []raft.Server) {
	b.mu.Lock()
	defer b.mu.Unlock()
	current := map[raft.ServerID]memoryReport{id: report}
	for other, earlier := range b.reports {
		if other != id && report.at.Sub(earlier.at) <= memoryReportLifetime {
			current[other] = earlier
		}
	}
	b.reports = current
	var voters, full, withRoom int
	for _, server := range servers {
		if server.Suffrage != raft.Voter {
			continue
		}
		voters++
		switch r, isUp := current[server.ID]; {
		case r.isFull:
			full++
		case isUp:
			withRoom++
		}
	}
	// If no voter is full, a missing majority stops writes by itself, and memory would be the wrong reason to give.
	b.lacksRoom.Store(full > 0 && withRoom <= voters/2)
}

func (n *Node) surveyOwnMemory(servers []raft.Server) {
	isFull := n.config.IsMemoryFull != nil && n.config.IsMemoryFull()
	switch wasFull := n.room.isOwnFull.Swap(isFull); {
	case isFull && !wasFull:
		n.logger.Warn("this node's memory is full; the region refuses new data unless a majority of the voters has room")
	case wasFull && !isFull:
		n.logger.Info("this node has memory to spare again")
	}
	n.room.record(n.self.ID, memoryReport{isFull, time.Now()}, servers)
}

// RefusesGrowth reports whether requests that add much data must be refused, because no majority of the voters is up and has memory
// to spare. It never blocks. Propose does not check it, because a request must not fail between two of its commands.
func (n *Node) RefusesGrowth() bool { return n.room.lacksRoom.Load() }
