package cluster

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// ClockTolerance is how far a node's clock may be from the median of the voters' clocks. Applications' codes last only a minute, so a
// ledger that is further ahead soon refuses sign-ins.
const ClockTolerance = 30 * time.Second

// Clock says how a node's clock compares with those of the voters.
type Clock struct {
	// Median is the median of the known clocks of the voters. Of two, it is the earlier.
	Median time.Time
	// LaterMedian differs from Median only for an even number of clocks. It is the one to use where a clock that is behind does harm.
	LaterMedian time.Time
	// Error is how far the node's clock is ahead of Median.
	Error time.Duration
	// IsContradicted reports that a majority of all voters agree on another time.
	IsContradicted bool
	// IsCompared is false until a majority of the voters has responded.
	IsCompared bool
}

// isDoubtful also holds where no majority can say which clock is wrong.
func (c Clock) isDoubtful() bool { return c.Error.Abs() > ClockTolerance }

// trustedTime returns the node's own time, unless that is in doubt.
func (c Clock) trustedTime() time.Time {
	if c.isDoubtful() {
		return c.Median
	}
	return c.Median.Add(c.Error)
}

// voterClocks is what a node knows about the clocks of the other voters.
type voterClocks struct {
	atStart     []time.Time // what each known clock showed when the clockBook was created
	quorum      int
	includeSelf bool
}

// compare judges a node's own time. The elapsed time is that since the clockBook was created.
func (v *voterClocks) compare(own time.Time, elapsed time.Duration) Clock {
	own = own.Round(0) // The comparisons must not use the monotonic reading, which no jump affects.
	clocks, responded := make([]time.Time, 0, MaxVoters), len(v.atStart)
	for _, at := range v.atStart {
		clocks = append(clocks, at.Add(elapsed))
	}
	if v.includeSelf {
		responded++
	}
	if v.includeSelf || len(clocks) == 0 {
		clocks = append(clocks, own)
	}
	slices.SortFunc(clocks, time.Time.Compare)
	median, against := clocks[(len(clocks)-1)/2], 0
	for _, at := range clocks {
		if at.Sub(median).Abs() <= ClockTolerance && at.Sub(own).Abs() > ClockTolerance {
			against++
		}
	}
	c := Clock{Median: median, LaterMedian: clocks[len(clocks)/2], Error: own.Sub(median), IsCompared: responded >= v.quorum}
	c.IsContradicted = c.isDoubtful() && against >= v.quorum
	return c
}

// clockBook remembers the other nodes' clocks against this node's monotonic clock. A new leader therefore needs no call before it
// stamps an entry, and notices a jump of its own clock at once.
type clockBook struct {
	self    raft.ServerID
	now     func() time.Time
	started time.Time
	voters  atomic.Pointer[voterClocks]

	mu      sync.Mutex
	atStart map[raft.ServerID]time.Time // guarded by mu
}

func newClockBook(self raft.ServerID, now func() time.Time) *clockBook {
	b := &clockBook{self: self, now: now, started: time.Now(), atStart: make(map[raft.ServerID]time.Time)}
	b.voters.Store(&voterClocks{quorum: 1})
	return b
}

func (b *clockBook) read() Clock { return b.voters.Load().compare(b.now(), time.Since(b.started)) }

// record stores the time that a node has just reported. The delay of the response makes that clock look earlier, which is the safe side.
func (b *clockBook) record(id raft.ServerID, at time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.atStart[id] = at.Add(-time.Since(b.started))
}

// publish makes the recorded clocks count, and forgets those of former members.
func (b *clockBook) publish(servers []raft.Server) {
	b.mu.Lock()
	defer b.mu.Unlock()
	kept, v, voters := make(map[raft.ServerID]time.Time), new(voterClocks), 0
	for _, server := range servers {
		at, hasResponded := b.atStart[server.ID]
		if hasResponded {
			kept[server.ID] = at
		}
		if server.Suffrage != raft.Voter {
			continue
		}
		voters++
		v.includeSelf = v.includeSelf || server.ID == b.self
		if hasResponded {
			v.atStart = append(v.atStart, at)
		}
	}
	v.quorum, b.atStart = voters/2+1, kept
	b.voters.Store(v)
}
