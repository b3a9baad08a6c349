package state

import (
	"fmt"
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
	"domicile/fsm/wire"
)

// table declares a kind of record: in which orders the ledger finds it, and when it ends. Writing, deleting, checking, sweeping, snapshots, erasure and
// the end of an organization follow from that. A table of the region keeps all of its records in one place, a table of organizations those of
// each in its own; indexes may span these.
//
// P is a pointer to the record, so that the compiler makes all of this once and not for each of them.
type table[P any] struct {
	frame   byte // of its records in snapshots, and where it is among the records
	fields  func(wire.Fields, P)
	order   func(a, b P) bool
	indexes []*index[P]
	hashes  func(P) []directory.Hash   // each of which finds the record from the whole region
	secrets func(P) []directory.Secret // nil: records have none

	expiry   func(P) directory.Time // when a record's time is over; 0: never
	tieBreak func(a, b P) bool      // which of two goes first that end together; nil: by organization and the table's order
	byExpiry *index[P]              // made of both: the first record to end is the first here

	organization func(P) directory.OrganizationID // returns the organization that a record names; nil: records name none
	version      func(P) uint64                   // returns the place in the ledger of the command that wrote a record; nil: records have none
	maxRecords   int                              // records in one place; 0: no rule about a number

	outlivesOrganization bool // The records of an organization stay when it is deleted.

	// Every table sets one of these. forget is given the table, because a declaration cannot refer to its own variable.
	onErase        func(t *table[P], e *erasure) // removes the data of a person who is erased
	nothingToErase string                        // why there is nothing to remove

	newRecord func() P
	clone     func(P) P
	newSet    func() *recordSet[P] // It is not a method, so that packages that use a table do not compile its B-tree again.
	emptySet  *recordSet[P]        // what is there before the first record
}

// index is one more order of a table's records.
type index[P any] struct {
	less       func(a, b P) bool
	filter     func(P) bool // nil: all
	regionWide bool         // all organizations

	position int // among those of its table
}

func declareTable[T any](t table[*T]) *table[*T] {
	t.newRecord = func() *T { return new(T) }
	t.clone = func(record *T) *T { return new(*record) }
	if t.expiry != nil {
		t.byExpiry = t.newExpiryIndex()
		t.indexes = append(t.indexes, t.byExpiry)
	}
	for i, x := range t.indexes {
		x.position = i
	}
	t.newSet = func() *recordSet[*T] { return newRecordSet(&t) }
	t.emptySet = t.newSet()
	return &t
}

func (t *table[P]) newExpiryIndex() *index[P] {
	expiry, tieBreak, orgOf := t.expiry, t.tieBreak, t.organization
	if tieBreak == nil {
		tieBreak = func(a, b P) bool {
			if orgOf != nil && orgOf(a) != orgOf(b) {
				return orgOf(a) < orgOf(b)
			}
			return t.order(a, b)
		}
	}
	return &index[P]{regionWide: true, filter: func(r P) bool { return expiry(r) != 0 }, less: func(a, b P) bool {
		x, y := expiry(a), expiry(b)
		return x < y || x == y && tieBreak(a, b)
	}}
}

// recordSet has the records of a table that are in one place.
type recordSet[P any] struct {
	rows    tree.Of[P]
	indexes []tree.Of[P] // as in the table
	hashes  tree.Of[hashRow]
	written uint64 // see tree.Published
}

// hashRow carries its key, so that a search needs no record to compare with.
type hashRow struct {
	hash   directory.Hash
	record any
}

func lessHash(a, b directory.Hash) bool { return string(a[:]) < string(b[:]) }

// recordSets are the sets of one place, by frame. None is there before its first record. An assignment copies them all, as it does for trees.
type recordSets [numFrameTags]any

// store is an organization or the region.
type store interface{ ownSets() *recordSets }

// writableStore is a place that may be written to: a State or one of its organizations.
type writableStore interface {
	store
	regionSets() *recordSets // of which the place is a part
}

func (t *tables) ownSets() *recordSets       { return &t.sets }
func (o *Organization) ownSets() *recordSets { return &o.sets }

func (s *State) regionSets() *recordSets        { return &s.sets }
func (o *Organization) regionSets() *recordSets { return o.parentSets }

func newRecordSet[P any](t *table[P]) *recordSet[P] {
	s := &recordSet[P]{rows: tree.New(t.order), indexes: make([]tree.Of[P], len(t.indexes))}
	for i, x := range t.indexes {
		s.indexes[i] = tree.New(x.less)
	}
	if t.hashes != nil {
		s.hashes = tree.New(func(a, b hashRow) bool { return lessHash(a.hash, b.hash) })
	}
	return s
}

// readSet returns what is there for reading.
func (t *table[P]) readSet(r *recordSets) *recordSet[P] {
	if s, ok := r[t.frame].(*recordSet[P]); ok {
		return s
	}
	return t.emptySet
}

// writableSet returns what is there for writing; what published views have stays as it is. Use it before the next call: a dry run in another
// goroutine may publish at any time, and the next call then replaces it with a copy.
func (t *table[P]) writableSet(r *recordSets) *recordSet[P] {
	s, ok := r[t.frame].(*recordSet[P])
	switch now := tree.Published(); {
	case !ok:
		s = t.newSet()
		s.written = now
	case s.written != now:
		s = &recordSet[P]{rows: s.rows, indexes: slices.Clone(s.indexes), hashes: s.hashes, written: now}
	default:
		return s
	}
	r[t.frame] = s
	return s
}

// Put adds a record, or replaces the one that has its place in the table's order.
func (t *table[P]) Put(st writableStore, record P) {
	old, had := tree.Set(&t.writableSet(st.ownSets()).rows, record)
	if had {
		t.removeFromIndexes(st, old, func(x *index[P]) bool { return x.includes(record) && !x.less(old, record) && !x.less(record, old) })
	}
	for i, x := range t.indexes {
		if x.includes(record) {
			tree.Set(&t.setForIndex(st, x).indexes[i], record)
		}
	}
	if t.hashes != nil {
		region := t.writableSet(st.regionSets())
		for _, hash := range t.hashes(record) {
			tree.Set(&region.hashes, hashRow{hash, record})
		}
	}
}

// Delete removes a record and reports whether it was there. Of key only what orders the table counts.
func (t *table[P]) Delete(st writableStore, key P) (old P, had bool) {
	if old, had = t.get(st, key); had {
		tree.Delete(&t.writableSet(st.ownSets()).rows, key)
		t.removeFromIndexes(st, old, nil)
	}
	return old, had
}

// removeFromIndexes takes a record out of the indexes, but for those in which another one has taken its place; nil: there is no other one.
func (t *table[P]) removeFromIndexes(st writableStore, old P, willOverwrite func(*index[P]) bool) {
	for i, x := range t.indexes {
		if x.includes(old) && (willOverwrite == nil || !willOverwrite(x)) {
			tree.Delete(&t.setForIndex(st, x).indexes[i], old)
		}
	}
	if t.hashes != nil {
		region := t.writableSet(st.regionSets())
		for _, hash := range t.hashes(old) {
			tree.Delete(&region.hashes, hashRow{hash: hash})
		}
	}
}

func (x *index[P]) includes(record P) bool { return x.filter == nil || x.filter(record) }

// setForIndex returns the set that has an index of records at a place.
func (t *table[P]) setForIndex(st writableStore, x *index[P]) *recordSet[P] {
	if x.regionWide {
		return t.writableSet(st.regionSets())
	}
	return t.writableSet(st.ownSets())
}

// hasRegionWideIndex reports whether the region finds records of the table, whichever organization has them.
func (t *table[P]) hasRegionWideIndex() bool {
	return t.hashes != nil || slices.ContainsFunc(t.indexes, func(x *index[P]) bool { return x.regionWide })
}

// clear removes all records of an organization. Its own trees are begun anew, because that is much cheaper than to empty them.
func (t *table[P]) clear(o *Organization) {
	rows := t.readSet(&o.sets).rows
	o.sets[t.frame] = nil
	if !t.hasRegionWideIndex() {
		return
	}
	for record := range rows.All() {
		t.removeFromIndexes(o, record, nil)
	}
}

// deleteOrganization removes from a table of the region what belongs to an organization.
func (t *table[P]) deleteOrganization(s *State, id directory.OrganizationID) {
	if !t.outlivesOrganization {
		t.deleteAll(s, t.ofOrganization(s, id))
	}
}

// deleteAll removes records. They may come from the table itself.
func (t *table[P]) deleteAll(st writableStore, records iter.Seq[P]) {
	for _, record := range slices.Collect(records) {
		t.Delete(st, record)
	}
}

// deleteFunc removes the records for which gone is true.
func (t *table[P]) deleteFunc(st writableStore, match func(P) bool) {
	for _, record := range slices.Collect(t.all(st)) {
		if match(record) {
			t.Delete(st, record)
		}
	}
}

func (t *table[P]) get(st store, key P) (P, bool) { return t.readSet(st.ownSets()).rows.Get(key) }

// first and last are those of the table's order.
func (t *table[P]) first(st store) (P, bool) { return t.readSet(st.ownSets()).rows.Min() }
func (t *table[P]) last(st store) (P, bool)  { return t.readSet(st.ownSets()).rows.Max() }

// Count counts the records at a place.
func (t *table[P]) Count(st store) int { return t.readSet(st.ownSets()).rows.Len() }

// getByHash returns the record of the region that a hash leads to.
func (t *table[P]) getByHash(st store, hash directory.Hash) (P, bool) {
	row, _ := t.readSet(st.ownSets()).hashes.Get(hashRow{hash: hash})
	record, ok := row.record.(P)
	return record, ok
}

// all iterates in the table's order, and from begins with the first record that is not before key.
func (t *table[P]) all(st store) iter.Seq[P] { return t.readSet(st.ownSets()).rows.All() }
func (t *table[P]) from(st store, key P) iter.Seq[P] {
	return tree.From(t.readSet(st.ownSets()).rows, key)
}

// byIndex returns the records in the order of an index, which is that of the place or spans it.
func (t *table[P]) byIndex(st store, x *index[P]) tree.Of[P] {
	return t.readSet(st.ownSets()).indexes[x.position]
}

// firstExpired returns the first record whose time is over.
func (t *table[P]) firstExpired(region *tables, now directory.Time) (P, bool) {
	first, ok := t.byIndex(region, t.byExpiry).Min()
	return first, ok && now >= t.expiry(first)
}

// maxSweep is how much of a table an entry of the log ends at most.
const maxSweep = 256

// sweep ends records whose time is over, the first first: each is given to end with its organization; nil: it is deleted, and that is all.
func sweep[P any](s *State, t *table[P], expire func(o *Organization, record P)) {
	for range maxSweep {
		record, ok := t.firstExpired(&s.tables, s.at)
		if !ok {
			return
		}
		var o *Organization
		st := writableStore(s)
		if t.organization != nil && !t.outlivesOrganization {
			o, _ = s.Write(t.organization(record))
			st = o
		}
		if expire == nil {
			t.Delete(st, record)
		} else {
			expire(o, record)
		}
	}
}

// anyTable is a table, whatever its records are, to those who walk over all of them.
type anyTable interface {
	snapshotPart
	clear(o *Organization)
	deleteOrganization(s *State, id directory.OrganizationID)
	archive(f frameWriter, st store, id directory.OrganizationID)
	hasConflict(s *State, st store, id directory.OrganizationID) bool
	adopt(s *State, from store, id directory.OrganizationID)
	listSecrets(st store, owner directory.OrganizationID) []directory.Secret
	reseal(st writableStore, owner directory.OrganizationID, replacements []directory.Resealed)
	check(c *checker, v *View, st store)
	checkRegionWide(c *checker, v *View)
}

func (t *table[P]) tag() byte { return t.frame }

func (t *table[P]) erase(e *erasure) {
	if t.onErase != nil {
		t.onErase(t, e)
	}
}

func (t *table[P]) snapshot(f frameWriter, st store) { t.writeFrames(f, t.all(st)) }

func (t *table[P]) writeFrames(f frameWriter, rows iter.Seq[P]) {
	for row := range rows {
		f.Put(t.frame, func(w *wire.Writer) { t.fields(wire.ForWriter(w), row) })
	}
}

func (t *table[P]) restore(_ *loader, st writableStore, r *wire.Reader) error {
	record := t.newRecord()
	t.fields(wire.ForReader(r), record)
	if o, ok := st.(*Organization); ok && t.organization != nil && t.organization(record) != o.record.ID {
		return fmt.Errorf("%w: a record is filed under another organization", wire.ErrMalformed)
	}
	t.Put(st, record)
	return nil
}

// check compares the indexes with a scan of the records at a place. What spans organizations is counted, for checkRegionWide.
func (t *table[P]) check(c *checker, v *View, st store) {
	own, region := t.readSet(st.ownSets()), t.readSet(&v.sets)
	counts := make([]int, len(t.indexes))
	for row := range own.rows.All() {
		for i, x := range t.indexes {
			if !x.includes(row) {
				continue
			}
			counts[i]++
			if x.regionWide {
				assertIndexed(c, t.frame, region.indexes[i], row)
			} else {
				assertIndexed(c, t.frame, own.indexes[i], row)
			}
		}
		if t.hashes != nil {
			for _, hash := range t.hashes(row) {
				found, _ := t.getByHash(v, hash)
				c.assert(any(found) == any(row), "a hash of a record of frame %d leads to another one or none", t.frame)
				c.regionWideCounts[t]++
			}
		}
		if o, ok := st.(*Organization); ok && t.organization != nil {
			c.assert(t.organization(row) == o.record.ID, "a record of frame %d is filed under another organization", t.frame)
		}
		c.assert(t.version == nil || t.version(row) <= v.seq, "a record of frame %d is of the future", t.frame)
	}
	for i, x := range t.indexes {
		if x.regionWide {
			c.regionWideCounts[x] += counts[i]
		} else {
			c.assertCount(fmt.Sprintf("index %d of frame %d", i, t.frame), own.indexes[i].Len(), counts[i])
		}
	}
	c.assert(t.maxRecords == 0 || own.rows.Len() <= t.maxRecords, "there are too many records of frame %d in one place", t.frame)
}

// checkRegionWide compares how much spans all organizations with how much they have.
func (t *table[P]) checkRegionWide(c *checker, v *View) {
	region := t.readSet(&v.sets)
	for i, x := range t.indexes {
		if x.regionWide {
			c.assertCount(fmt.Sprintf("index %d of frame %d", i, t.frame), region.indexes[i].Len(), c.regionWideCounts[x])
		}
	}
	if t.hashes != nil {
		c.assertCount(fmt.Sprintf("hashes of frame %d", t.frame), region.hashes.Len(), c.regionWideCounts[t])
	}
}
