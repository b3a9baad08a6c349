package state

import (
	"iter"

	"domicile/fsm/directory"
	"domicile/fsm/packed"
	"domicile/fsm/tree"
)

// historyStats holds what the ledger must know about an organization's logs and feed without visiting it. Unlike a Summary, it
// changes with almost every write.
type historyStats struct {
	exists bool
	totals
	droppedUpTo directory.EventPosition // see Feed
	expiry      directory.Time          // when the first row of a log or of the feed expires; see sweepHistory
}

type totals struct{ everCreated, feedSize, sessionEvents int }

// historyIndex combines the stats of all organizations. It is derived, so snapshots do not contain it. Handlers need not maintain
// it: an organization remembers its stats when it becomes writable, and updateHistoryIndex applies the difference.
type historyIndex struct {
	totals
	byExpiry  tree.Of[statsRow[directory.Time]]
	byDropped tree.Of[statsRow[directory.EventPosition]]
	byHash    tree.Of[statsRow[uint32]] // see organizationHash
}

type statsRow[K any] struct {
	key K
	id  directory.OrganizationID
}

func newHistoryIndex() historyIndex {
	return historyIndex{
		byExpiry: tree.New(func(a, b statsRow[directory.Time]) bool { return a.key < b.key || a.key == b.key && a.id < b.id }),
		byDropped: tree.New(func(a, b statsRow[directory.EventPosition]) bool {
			return a.key.Before(b.key) || !b.key.Before(a.key) && a.id > b.id
		}),
		byHash: tree.New(func(a, b statsRow[uint32]) bool { return a.key < b.key || a.key == b.key && a.id < b.id }),
	}
}

func (t *tables) historyStatsOf(o *Organization) historyStats {
	return historyStats{
		exists: true, totals: totals{o.everCreated(), o.feed.size, o.feed.sessions.Len()},
		droppedUpTo: o.feed.droppedUpTo, expiry: t.historyExpiry(o),
	}
}

// replace changes the stats of an organization. The zero value stands for one that does not exist.
func (s *historyIndex) replace(id directory.OrganizationID, old, next historyStats) {
	s.everCreated += next.everCreated - old.everCreated
	s.feedSize += next.feedSize - old.feedSize
	s.sessionEvents += next.sessionEvents - old.sessionEvents
	if old.exists != next.exists || old.expiry != next.expiry {
		replaceRow(&s.byExpiry, id, old.expiry, next.expiry, old.exists, next.exists)
	}
	if none := (directory.EventPosition{}); old.droppedUpTo != next.droppedUpTo {
		replaceRow(&s.byDropped, id, old.droppedUpTo, next.droppedUpTo, old.droppedUpTo != none, next.droppedUpTo != none)
	}
	if old.exists != next.exists {
		replaceRow(&s.byHash, id, organizationHash(id), organizationHash(id), old.exists, next.exists)
	}
}

func replaceRow[K any](t *tree.Of[statsRow[K]], id directory.OrganizationID, old, next K, had, has bool) {
	if had {
		tree.Delete(t, statsRow[K]{old, id})
	}
	if has {
		tree.Set(t, statsRow[K]{next, id})
	}
}

// updateHistoryStats makes the index reflect a writable organization.
func (s *State) updateHistoryStats(o *Organization) {
	if next := s.historyStatsOf(o); next != o.stats {
		s.history.replace(o.record.ID, o.stats, next)
		o.stats = next
	}
}

// updateHistoryIndex must be called before the ledger reads the index. A published view is always up to date.
func (s *State) updateHistoryIndex() {
	for _, o := range s.recent {
		if s.touched[o.record.ID] == o { // It may have been deleted.
			s.updateHistoryStats(o)
		}
	}
}

// rebuildHistoryIndex is needed after a change of the settings that the stats depend on.
func (s *State) rebuildHistoryIndex() {
	s.history = newHistoryIndex()
	for o := range s.Organizations() {
		next := s.historyStatsOf(o)
		if s.history.replace(o.record.ID, historyStats{}, next); s.touched[o.record.ID] == o {
			o.stats = next
		}
	}
}

// organizationHash is how the region's packed indexes refer to an organization. It is stored, so it must not change.
func organizationHash(id directory.OrganizationID) uint32 { return uint32(packed.TextKey(string(id))) }

// organizationsWithHash iterates over the organizations with a hash. There is rarely more than one.
func (t *tables) organizationsWithHash(hash uint32) iter.Seq[*Organization] {
	return tree.MapWhile(tree.From(t.history.byHash, statsRow[uint32]{key: hash}), func(row statsRow[uint32]) (*Organization, bool) {
		if row.key != hash {
			return nil, false
		}
		return t.Organization(row.id)
	})
}

func (c *checker) checkHistoryIndex(v *View) {
	want := newHistoryIndex()
	for o := range v.Organizations() {
		want.replace(o.record.ID, historyStats{}, v.historyStatsOf(o))
	}
	got := &v.history
	c.assert(got.totals == want.totals && haveSameItems(got.byExpiry, want.byExpiry) && haveSameItems(got.byDropped, want.byDropped) &&
		haveSameItems(got.byHash, want.byHash), "the index of history is out of date")
}
