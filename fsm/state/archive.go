package state

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/wire"
)

// An archive is a snapshot of a single organization. The life cycle of each snapshot part decides whether it is included.

// WriteArchive writes an archive of the given organization to w.
func (v *View) WriteArchive(w io.Writer, o *Organization, purpose ArchivePurpose) error {
	return v.writeFrames(w, func(f frameWriter) {
		for _, p := range organizationParts {
			if p.rules().isArchived(purpose) {
				p.snapshot(f, o)
			}
		}
		for t := range tablesIn(regionParts) {
			if t.rules().isArchived(purpose) {
				t.writeArchive(f, v, o.record.ID)
			}
		}
	})
}

// ArrivingOrganization is an organization that has been read from an archive but not yet added to a ledger.
type ArrivingOrganization struct {
	Organization *Organization
	archiveState *State
}

// Level returns the level of the ledger that wrote the archive.
func (a *ArrivingOrganization) Level() uint64 { return a.archiveState.level }

// maxArchiveSeq is the highest seq that an archive may have. The limit prevents an archive from exhausting the ledger's
// sequence numbers, which must stay small enough to be represented exactly in JSON.
const maxArchiveSeq = 1 << 52

// maxParsedArchiveBytes has some slack, because the exact limit subtracts an upper bound of the history.
const maxParsedArchiveBytes = directory.MaxArchiveBytes * 9 / 8

// ErrArchiveTooLarge is returned for an archive whose data, without packed history, far exceeds directory.MaxArchiveBytes.
var ErrArchiveTooLarge = errors.New("archive is too large")

// ReadArchive reads an archive that was written by WriteArchive, possibly in another cluster. It returns an error if the
// archive is invalid.
func ReadArchive(in io.Reader, id directory.OrganizationID, maxLevel uint64) (*ArrivingOrganization, error) {
	l := loader{state: New(Identity{}), maxLevel: maxLevel, run: RunInOrder, archive: true}
	if err := l.load(in); err != nil {
		return nil, err
	}
	o, ok := l.state.Organization(id)
	if !ok || id == "" || l.state.OrganizationCount() != 1 || l.state.seq > maxArchiveSeq || l.state.level <= levels.V0_5 {
		return nil, fmt.Errorf("%w: not an archive of organization %s", wire.ErrMalformed, id)
	}
	for _, kind := range historyLogs {
		if last, _ := kind.of(o).Last(); last.Seq > l.state.seq { // The next row could not be appended.
			return nil, fmt.Errorf("%w: the %s is ahead of the archive's seq", wire.ErrMalformed, kind.name)
		}
	}
	return &ArrivingOrganization{o, l.state}, nil
}

// HasConflict reports whether a token, API key, passkey, OAuth client or connection of the arriving organization already
// belongs to another organization.
func (s *State) HasConflict(a *ArrivingOrganization) bool {
	for t, st := range a.yieldTables {
		if t.hasConflict(s, st, a.Organization.record.ID) {
			return true
		}
	}
	return slices.ContainsFunc(slices.Collect(a.Organization.Connections()), s.IsLegacyClaimTaken)
}

// yieldTables yields each table together with the store that holds the arriving organization's records for that table.
func (a *ArrivingOrganization) yieldTables(yield func(anyTable, store) bool) {
	for t := range tablesIn(organizationParts) {
		if !yield(t, a.Organization) {
			return
		}
	}
	for t := range tablesIn(regionParts) {
		if t.rules().canArrive() && !yield(t, a.archiveState) {
			return
		}
	}
}

// AddArrivingOrganization adds an organization from an archive to the ledger and returns the seq that the current
// command must use. The organization keeps its versions and log positions, so the ledger's seq skips past the archive's
// seq if necessary.
func (s *State) AddArrivingOrganization(a *ArrivingOrganization) (seq uint64) {
	o, id := a.Organization, a.Organization.record.ID
	s.seq = max(s.seq, a.archiveState.seq+1)
	s.deleteFromRegionTables(id)
	s.DropArchiveParts(id)
	o.parentSets, o.feed, o.stats = &s.sets, newFeed(), historyStats{}
	o.neverConnected = false
	for t, st := range a.yieldTables {
		t.addArrivingRecords(s, st, id)
	}
	s.indexArrivingAddresses(o)
	s.touched[id] = o
	s.PutOrganization(o.record)
	o.changes = s.changesOf(id)
	return s.seq
}

// CheckOrganization is like CheckToDepth but checks only one organization.
func (v *View) CheckOrganization(o *Organization, depth CheckDepth) error {
	c := checker{depth: depth, regionWideCounts: make(map[any]int)}
	c.checkOrganization(v, o)
	return c.err
}

func (t *tablePart[P]) writeArchive(f frameWriter, st store, id directory.OrganizationID) {
	t.writeFrames(f, t.organizationRecords(st, id))
}

// hasConflict reports whether any of the organization's records in st conflicts with a record of another organization.
// Records conflict if they have the same hash or the same key in a region-wide index.
func (t *tablePart[P]) hasConflict(s *State, st store, id directory.OrganizationID) bool {
	if !t.hasRegionWideIndex() {
		return false
	}
	isForeign := func(found P, ok bool) bool { return ok && t.organization(found) != id }
	for record := range t.organizationRecords(st, id) {
		if slices.ContainsFunc(t.indexes, func(idx *index[P]) bool {
			return idx.regionWide && isForeign(t.indexTree(s, idx).Get(record))
		}) ||
			t.hashes != nil &&
				slices.ContainsFunc(t.hashes(record), func(hash directory.Hash) bool {
					return isForeign(t.getByHash(s, hash))
				}) {
			return true
		}
	}
	return false
}

// addArrivingRecords adds an organization's records to the region's tables and region-wide indexes. It ignores any
// other records in the archive.
func (t *tablePart[P]) addArrivingRecords(s *State, from store, id directory.OrganizationID) {
	if o, isOrganization := from.(*Organization); isOrganization {
		t.addToRegionWideIndexes(o)
		return
	}
	for _, record := range slices.Collect(t.organizationRecords(from, id)) {
		t.Put(s, record)
	}
}
