package state

import (
	"iter"

	"domicile/fsm/directory"
	"domicile/fsm/packed"
)

// From v0.41 on, two packed indexes tell the region's feed which organization has rows at which seq. The feed therefore need
// not visit every organization.
const (
	logIndex     = iota // a row for each command that wrote to an audit log or a sign-in log
	sessionIndex        // a row for each command and organization with ends of sessions, at the position of the last one
	numRegionIndexes
)

type indexRow struct {
	packed.Position
	organization uint32 // see organizationHash
}

var indexFormat = &packed.Format[indexRow]{
	Position: func(row *indexRow) (*uint64, *uint32, *directory.Time) { return &row.Seq, &row.Ordinal, &row.At },
	Fields:   func(f *packed.Fields, row *indexRow) { packed.Uint(f, &row.organization) },
}

func (s *State) addToIndex(index int, o *Organization, p packed.Position) {
	indexFormat.Append(&s.indexes[index], &indexRow{p, organizationHash(o.record.ID)}, false)
}

// indexLogRow records that a command wrote to an organization's logs. No command writes to those of two organizations.
func (s *State) indexLogRow(o *Organization, seq uint64) {
	if p := (packed.Position{Seq: seq}); s.indexes[logIndex].CanAppend(p, false) {
		s.addToIndex(logIndex, o, p)
	}
}

// OrganizationsWithLogRows iterates over the commands from the given seq on that may have written to an audit log or a sign-in log,
// each with its organization. It returns false if the index does not go back that far.
func (t *tables) OrganizationsWithLogRows(seq uint64) (iter.Seq2[uint64, *Organization], bool) {
	first, ok := t.indexes[logIndex].First()
	return func(yield func(uint64, *Organization) bool) {
		for row := range indexFormat.OldestFirst(RowsFrom(seq), t.indexes[logIndex]) {
			for o := range t.organizationsWithHash(row.organization) {
				if !yield(row.Seq, o) {
					return
				}
			}
		}
	}, ok && first.Seq <= seq
}

// trimRegionIndexes drops a limited number of rows from the indexes, and enforces the region's limit on the ends of sessions.
func (s *State) trimRegionIndexes() {
	limits, sessions, logs := s.settings.RegionFeedLimits(s.history.everCreated), &s.indexes[sessionIndex], &s.indexes[logIndex]
	for range maxSweep * 4 {
		first, ok := sessions.First()
		isFull := s.history.sessionEvents > limits.Sessions
		if !ok || !isFull && sessions.Len() <= limits.Sessions && s.retentionTime(s.at) < first.At+limits.Age+directory.ExpiryDelay {
			break
		}
		if isFull {
			s.dropIndexedSessionEvents(first)
		}
		sessions.DropFirst()
		s.sessionsDroppedUpTo = laterOf(s.sessionsDroppedUpTo, first)
	}
	// No reader can resume before the dropped events. The last row stays, to show that no later one is missing.
	dropped := s.eventsDroppedUpTo()
	for range maxSweep * 4 {
		if first, _ := logs.First(); logs.Len() <= 1 || logs.Len() <= limits.Sessions && first.Seq >= dropped.Seq {
			break
		}
		logs.DropFirst()
	}
}

func (c *checker) checkRegionIndexes(v *View) {
	for i := range v.indexes {
		c.checkLog(v, "index of the region's feed", &v.indexes[i], func() error { return indexFormat.Check(&v.indexes[i], nil) })
	}
}
