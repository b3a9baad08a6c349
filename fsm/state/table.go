package state

import (
	"fmt"
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
	"domicile/fsm/tree/instances"
	"domicile/fsm/wire"
)

// table declares a kind of record, including its indexes and its expiry. Generic code uses the declaration to write,
// delete, check, sweep, snapshot and erase records, and to delete organizations.
//
// A region table has one set of records for the whole region. An organization table has a separate set for each
// organization, but may also have region-wide indexes.
//
// P is a pointer to the record type, so that the compiler generates the code once instead of once per record type.
// Every method declares a tree.OnDemand parameter. See "Build time" in fsm/DESIGN.md.
type table[P any] struct {
	frame   byte // frame tag in snapshots, and index into recordSets
	fields  func(wire.Fields, P)
	order   func(a, b P) bool
	indexes []*index[P]
	hashes  func(P) []directory.Hash   // returns a record's hashes, which are used for region-wide lookups
	names   func(P) []string           // returns a record's names, which are used for lookups within its store
	secrets func(P) []directory.Secret // nil if records have no secrets

	expiry   func(P) directory.Time // returns when a record expires, or 0 if it never does
	tieBreak func(a, b P) bool      // orders records with equal expiry; if nil, they are sorted by organization and primary key
	byExpiry *index[P]              // built from expiry and tieBreak; sorted by expiry, earliest first
	// isRetention delays the deletion after a jump of the ledger's time. If a record grants access, its readers must check the expiry.
	isRetention bool

	// organization returns the organization of a record, and may be nil. A region table that sets it must be ordered by
	// organization first.
	organization func(P) directory.OrganizationID
	version      func(P) uint64 // returns the seq of the command that wrote a record; may be nil
	size         func(P) int    // returns a record's contribution to totalSize; may be nil
	maxRecords   int            // maximum number of records per store; 0 means no limit

	// Every table must declare its life cycle. A region table whose records are deleted with their organization needs
	// either the "organization" field or onDelete.
	lifeCycle lifeCycle
	onDelete  func(t *table[P], s *State, id directory.OrganizationID) // deletes an organization's records from a region table

	// Every table must set exactly one of onErase and nothingToErase. The table is passed to onErase because a
	// variable's initializer cannot refer to the variable itself.
	onErase        func(t *table[P], e *erasure) // removes the data of an erased person
	nothingToErase string                        // explains why the table has no personal data to remove

	// A table sets newTree to tree.New[P] only if package instances cannot list its record type.
	newTree func(less func(a, b P) bool) tree.Of[P]

	newRecord func() P
	clone     func(P) P
	newSet    func() *recordSet[P] // a field, so that importing packages do not compile the B-tree
	emptySet  *recordSet[P]        // used for reads in a store that has no records yet
	part      anyTable             // the table as a part of a snapshot
}

// index is a secondary index of a table.
type index[P any] struct {
	less       func(a, b P) bool
	filter     func(P) bool // selects the records to index; nil selects all
	regionWide bool         // whether the index covers all organizations

	position int // position in the table's indexes
}

func declareTable[T any](t table[*T]) *table[*T] {
	t.newRecord = func() *T { return new(T) }
	t.clone = func(record *T) *T { return new(*record) }
	t.complete()
	return &t
}

// complete fills in the fields that are derived from the declaration. Unlike declareTable, it is
// compiled once for all record types, unless it is inlined.
//
//go:noinline
func (t *table[P]) complete[_ tree.OnDemand]() {
	if t.newTree == nil {
		t.newTree = instances.Constructor[P]()
	}
	if t.expiry != nil {
		t.byExpiry = t.newExpiryIndex()
		t.indexes = append(t.indexes, t.byExpiry)
	}
	for i, idx := range t.indexes {
		idx.position = i
	}
	t.newSet = func() *recordSet[P] { return newRecordSet(t) }
	t.emptySet = t.newSet()
	t.part = &tablePart[P]{t}
}

func (t *table[P]) newExpiryIndex[_ tree.OnDemand]() *index[P] {
	expiry := t.expiry
	tieBreak := t.tieBreak
	orgOf := t.organization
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

// recordSet holds the records of one table in one store.
type recordSet[P any] struct {
	rows    tree.Of[P]
	indexes []tree.Of[P] // one tree for each entry in table.indexes, in the same order
	hashes  tree.Of[hashRow]
	names   tree.Of[nameEntry]
	size    int    // sum of table.size over the rows
	written uint64 // value of tree.PublishCount when this copy was created
}

// hashRow is an entry in a hash index. It stores the hash next to the record, so that a lookup needs only the hash.
type hashRow struct {
	hash   directory.Hash
	record any
}

func lessHash(a, b directory.Hash) bool { return string(a[:]) < string(b[:]) }

// recordSets holds the record sets of one store, indexed by frame tag. An element is nil until its first record is
// written. Like a tree, a recordSets value can be copied by assignment, because its sets are copy-on-write.
type recordSets [numFrameTags]any

// store is a container of records: either an organization or the region.
type store interface{ ownRecordSets() *recordSets }

// writableStore is a store that can be modified: a State or one of its organizations.
type writableStore interface {
	store
	regionRecordSets() *recordSets // the sets of the region that contains the store
}

func (t *tables) ownRecordSets() *recordSets       { return &t.sets }
func (o *Organization) ownRecordSets() *recordSets { return &o.sets }

func (s *State) regionRecordSets() *recordSets        { return &s.sets }
func (o *Organization) regionRecordSets() *recordSets { return o.parentSets }

func newRecordSet[P any](t *table[P]) *recordSet[P] {
	s := &recordSet[P]{rows: t.newTree(t.order), indexes: make([]tree.Of[P], len(t.indexes))}
	for i, idx := range t.indexes {
		s.indexes[i] = t.newTree(idx.less)
	}
	if t.hashes != nil {
		s.hashes = tree.New(func(a, b hashRow) bool { return lessHash(a.hash, b.hash) })
	}
	if t.names != nil {
		s.names = newNameIndex(t)
	}
	return s
}

// readOnlySet returns the table's record set in r. The caller must not modify the set.
func (t *table[P]) readOnlySet[_ tree.OnDemand](r *recordSets) *recordSet[P] {
	if s, ok := r[t.frame].(*recordSet[P]); ok {
		return s
	}
	return t.emptySet
}

// writableSet returns the table's record set in r for writing. If a published view may share the set, the set is copied
// first.
//
// Do not use the result after calling writableSet again. A dry run in another goroutine can publish a view at any time,
// in which case the next call replaces the set with a copy.
func (t *table[P]) writableSet[_ tree.OnDemand](r *recordSets) *recordSet[P] {
	s, ok := r[t.frame].(*recordSet[P])
	switch now := tree.PublishCount(); {
	case !ok:
		s = t.newSet()
		s.written = now
	case s.written != now:
		s = &recordSet[P]{rows: s.rows, indexes: slices.Clone(s.indexes), hashes: s.hashes, names: s.names, size: s.size, written: now}
	default:
		return s
	}
	r[t.frame] = s
	return s
}

// Put adds a record, replacing any record with the same primary key.
func (t *table[P]) Put[_ tree.OnDemand](st writableStore, record P) {
	old, had := tree.Set(&t.writableSet(st.ownRecordSets()).rows, record)
	t.addSize(st, record, 1)
	if had {
		t.addSize(st, old, -1)
		t.removeFromIndexes(st, old, func(idx *index[P]) bool {
			return idx.includes(record) && !idx.less(old, record) && !idx.less(record, old)
		})
	}
	t.addToIndexes(st, record, false)
	for _, entry := range t.nameEntries(record) {
		tree.Set(&t.writableSet(st.ownRecordSets()).names, entry)
	}
}

func (t *table[P]) addToIndexes[_ tree.OnDemand](st writableStore, record P, onlyRegionWide bool) {
	for i, idx := range t.indexes {
		if (idx.regionWide || !onlyRegionWide) && idx.includes(record) {
			tree.Set(&t.writableSetForIndex(st, idx).indexes[i], record)
		}
	}
	if t.hashes != nil {
		region := t.writableSet(st.regionRecordSets())
		for _, hash := range t.hashes(record) {
			tree.Set(&region.hashes, hashRow{hash, record})
		}
	}
}

// Delete removes the record that has the same primary key as the given one. It returns the removed record and reports
// whether it existed. Only the primary key fields need to be set.
func (t *table[P]) Delete[_ tree.OnDemand](st writableStore, key P) (old P, had bool) {
	if old, had = t.get(st, key); had {
		tree.Delete(&t.writableSet(st.ownRecordSets()).rows, key)
		t.addSize(st, old, -1)
		t.removeFromIndexes(st, old, nil)
	}
	return old, had
}

func (t *table[P]) addSize[_ tree.OnDemand](st writableStore, record P, sign int) {
	if t.size != nil {
		t.writableSet(st.ownRecordSets()).size += sign * t.size(record)
	}
}

// totalSize returns the sum of the sizes of the records in st.
func (t *table[P]) totalSize[_ tree.OnDemand](st store) int {
	return t.readOnlySet(st.ownRecordSets()).size
}

// removeFromIndexes removes the old record from the table's indexes. It skips any index for which skip returns true, for
// example because a new record will replace that entry. skip may be nil.
func (t *table[P]) removeFromIndexes[_ tree.OnDemand](st writableStore, old P, skip func(*index[P]) bool) {
	for i, idx := range t.indexes {
		if idx.includes(old) && (skip == nil || !skip(idx)) {
			tree.Delete(&t.writableSetForIndex(st, idx).indexes[i], old)
		}
	}
	if t.hashes != nil {
		region := t.writableSet(st.regionRecordSets())
		for _, hash := range t.hashes(old) {
			tree.Delete(&region.hashes, hashRow{hash: hash})
		}
	}
	for _, entry := range t.nameEntries(old) {
		tree.Delete(&t.writableSet(st.ownRecordSets()).names, entry)
	}
}

func (idx *index[P]) includes[_ tree.OnDemand](record P) bool {
	return idx.filter == nil || idx.filter(record)
}

// writableSetForIndex returns the writable record set that holds the given index. This is the region's set for a region-wide
// index, and st's own set otherwise.
func (t *table[P]) writableSetForIndex[_ tree.OnDemand](st writableStore, idx *index[P]) *recordSet[P] {
	if idx.regionWide {
		return t.writableSet(st.regionRecordSets())
	}
	return t.writableSet(st.ownRecordSets())
}

// hasRegionWideIndex reports whether the table has a hash index or another index that covers all organizations.
func (t *table[P]) hasRegionWideIndex[_ tree.OnDemand]() bool {
	return t.hashes != nil || slices.ContainsFunc(t.indexes, func(idx *index[P]) bool { return idx.regionWide })
}

// addToRegionWideIndexes indexes the records of an organization that was loaded outside the region.
func (t *table[P]) addToRegionWideIndexes[_ tree.OnDemand](o *Organization) {
	if t.hasRegionWideIndex() {
		for record := range t.all(o) {
			t.addToIndexes(o, record, true)
		}
	}
}

// clearOrganization removes all records of an organization. It discards the organization's trees, which is much cheaper than
// emptying them.
func (t *table[P]) clearOrganization[_ tree.OnDemand](o *Organization) {
	rows := t.readOnlySet(&o.sets).rows
	o.sets[t.frame] = nil
	if !t.hasRegionWideIndex() {
		return
	}
	for record := range rows.All() {
		t.removeFromIndexes(o, record, func(idx *index[P]) bool { return !idx.regionWide })
	}
}

// clearOrganizationAndReindex has the same result as clearOrganization, but its cost depends on the records that remain.
func (t *table[P]) clearOrganizationAndReindex[_ tree.OnDemand](s *State, o *Organization) {
	o.sets[t.frame], s.sets[t.frame] = nil, nil
	for other := range s.Organizations() {
		for record := range t.all(other) {
			t.addToIndexes(s, record, true)
		}
	}
}

// deleteOrganizationRecords removes an organization's records from a region table, unless they are declared as kept.
func (t *tablePart[P]) deleteOrganizationRecords(s *State, id directory.OrganizationID) {
	switch {
	case t.lifeCycle.deletion == kept:
	case t.onDelete != nil:
		t.onDelete(t.table, s, id)
	default:
		t.deleteAll(s, t.organizationRecords(s, id))
	}
}

// deleteAll removes the given records. It is safe to pass an iterator over the table itself.
func (t *table[P]) deleteAll[_ tree.OnDemand](st writableStore, records iter.Seq[P]) {
	for _, record := range slices.Collect(records) {
		t.Delete(st, record)
	}
}

// deleteFunc removes the records for which match returns true.
func (t *table[P]) deleteFunc[_ tree.OnDemand](st writableStore, match func(P) bool) {
	for _, record := range slices.Collect(t.all(st)) {
		if match(record) {
			t.Delete(st, record)
		}
	}
}

func (t *table[P]) get[_ tree.OnDemand](st store, key P) (P, bool) {
	return t.readOnlySet(st.ownRecordSets()).rows.Get(key)
}

// first returns the record with the smallest primary key. Its counterpart, table.last, returns the record with the
// largest.
func (t *table[P]) first[_ tree.OnDemand](st store) (P, bool) {
	return t.readOnlySet(st.ownRecordSets()).rows.Min()
}
func (t *table[P]) last[_ tree.OnDemand](st store) (P, bool) {
	return t.readOnlySet(st.ownRecordSets()).rows.Max()
}

// Count returns the number of records in st.
func (t *table[P]) Count[_ tree.OnDemand](st store) int {
	return t.readOnlySet(st.ownRecordSets()).rows.Len()
}

// getByHash returns the record with the given hash. st must be the region.
func (t *table[P]) getByHash[_ tree.OnDemand](st store, hash directory.Hash) (P, bool) {
	row, _ := t.readOnlySet(st.ownRecordSets()).hashes.Get(hashRow{hash: hash})
	record, ok := row.record.(P)
	return record, ok
}

// all iterates over the records in primary key order. To start at a given key, use table.from.
func (t *table[P]) all[_ tree.OnDemand](st store) iter.Seq[P] {
	return t.readOnlySet(st.ownRecordSets()).rows.All()
}
func (t *table[P]) from[_ tree.OnDemand](st store, key P) iter.Seq[P] {
	return tree.From(t.readOnlySet(st.ownRecordSets()).rows, key)
}

// organizationRecords iterates over the records in st that belong to the given organization.
func (t *table[P]) organizationRecords[_ tree.OnDemand](st store, id directory.OrganizationID) iter.Seq[P] {
	if _, isOrganization := st.(*Organization); isOrganization {
		return t.all(st)
	}
	if t.organization == nil {
		return t.emptySet.rows.All()
	}
	rest := tree.FromFirst(t.readOnlySet(st.ownRecordSets()).rows, func(record P) bool { return t.organization(record) >= id })
	return tree.TakeWhile(rest, func(record P) bool { return t.organization(record) == id })
}

// indexTree returns the tree for the given index. If the index is region-wide, st must be the region.
func (t *table[P]) indexTree[_ tree.OnDemand](st store, idx *index[P]) tree.Of[P] {
	return t.readOnlySet(st.ownRecordSets()).indexes[idx.position]
}

// firstExpiredRecord returns the record with the earliest expiry and reports whether it has expired at the given time.
func (t *table[P]) firstExpiredRecord[_ tree.OnDemand](region *tables, now directory.Time) (P, bool) {
	if t.isRetention {
		now = region.retentionTime(now)
	}
	first, ok := t.indexTree(region, t.byExpiry).Min()
	return first, ok && now >= t.expiry(first)
}

// maxSweep is the maximum number of expired records that one log entry removes from a table.
const maxSweep = 256

// sweepExpired removes expired records from a table, in order of expiry. If the expire callback is not nil, it is
// called with each expired record and that record's organization, and must delete the record. Otherwise, sweepExpired
// deletes the records itself.
func sweepExpired[P any](s *State, t *table[P], expire func(o *Organization, record P)) {
	for range maxSweep {
		record, ok := t.firstExpiredRecord(&s.tables, s.at)
		if !ok {
			return
		}
		var o *Organization
		st := writableStore(s)
		if t.organization != nil && t.lifeCycle.deletion == deleted {
			o, _ = s.WritableOrganization(t.organization(record))
			st = o
		}
		if expire == nil {
			t.Delete(st, record)
		} else {
			expire(o, record)
		}
	}
}

// anyTable is the non-generic interface of a table, for code that iterates over all tables.
type anyTable interface {
	snapshotPart
	clearOrganization(o *Organization)
	writeArchive(f frameWriter, st store, id directory.OrganizationID)
	hasConflict(s *State, st store, id directory.OrganizationID) bool
	addArrivingRecords(s *State, from store, id directory.OrganizationID)
	hasSecrets() bool
	appendSecretKeyIDs(ids []string, st store) []string
	listSecrets(st store, owner directory.OrganizationID) []directory.Secret
	reseal(st writableStore, owner directory.OrganizationID, replacements []directory.ResealedSecret)
	check(c *checker, v *View, st store)
	checkRegionWide(c *checker, v *View)
}

// tablePart implements anyTable. Generic methods cannot implement an interface, and ordinary methods
// of table would be compiled again in every package that uses a table.
type tablePart[P any] struct{ *table[P] }

func (t *tablePart[P]) tag() byte        { return t.frame }
func (t *tablePart[P]) rules() lifeCycle { return t.lifeCycle }

func (t *tablePart[P]) clearOrganization(o *Organization) { t.table.clearOrganization(o) }

func (t *tablePart[P]) erase(e *erasure) {
	if t.onErase != nil {
		t.onErase(t.table, e)
	}
}

func (t *tablePart[P]) snapshot(f frameWriter, st store) { t.writeFrames(f, t.all(st)) }

func (t *table[P]) writeFrames[_ tree.OnDemand](f frameWriter, rows iter.Seq[P]) {
	for row := range rows {
		f.Put(t.frame, func(w *wire.Writer) { t.fields(wire.ForWriter(w), row) })
	}
}

func (t *tablePart[P]) restore(_ *loader, st writableStore, r *wire.Reader) error {
	record := t.newRecord()
	t.fields(wire.ForReader(r), record)
	if o, ok := st.(*Organization); ok && t.organization != nil && t.organization(record) != o.record.ID {
		return fmt.Errorf("%w: record is stored under the wrong organization", wire.ErrMalformed)
	}
	t.Put(st, record)
	return nil
}

// check compares the indexes with a scan of the records in st. For region-wide indexes, it also counts the records, so
// that checkRegionWide can verify the totals.
func (t *tablePart[P]) check(c *checker, v *View, st store) {
	own := t.readOnlySet(st.ownRecordSets())
	region := t.readOnlySet(&v.sets)
	counts := make([]int, len(t.indexes))
	var lastOwner directory.OrganizationID
	for row := range own.rows.All() {
		if t.organization != nil {
			c.assert(lastOwner <= t.organization(row), "frame %d is not ordered by organization", t.frame)
			lastOwner = t.organization(row)
		}
		for i, idx := range t.indexes {
			if !idx.includes(row) {
				continue
			}
			counts[i]++
			if idx.regionWide {
				assertIndexed(c, t.frame, region.indexes[i], row)
			} else {
				assertIndexed(c, t.frame, own.indexes[i], row)
			}
		}
		if t.hashes != nil {
			for _, hash := range t.hashes(row) {
				found, _ := t.getByHash(v, hash)
				c.assert(any(found) == any(row), "the hash index of frame %d has a missing or stale record", t.frame)
				c.regionWideCounts[t]++
			}
		}
		if o, ok := st.(*Organization); ok && t.organization != nil {
			c.assert(t.organization(row) == o.record.ID, "a record of frame %d is stored under the wrong organization", t.frame)
		}
		c.assert(t.version == nil || t.version(row) <= v.seq,
			"a record of frame %d has a version that is ahead of the ledger's seq", t.frame)
	}
	for i, idx := range t.indexes {
		if idx.regionWide {
			c.regionWideCounts[idx] += counts[i]
		} else {
			c.assertCount(fmt.Sprintf("index %d of frame %d", i, t.frame), own.indexes[i].Len(), counts[i])
		}
	}
	t.checkNameIndex(c, st)
	c.assert(t.maxRecords == 0 || own.rows.Len() <= t.maxRecords, "frame %d has too many records",
		t.frame)
}

// checkRegionWide compares the size of each region-wide index with the total that the check method counted.
func (t *tablePart[P]) checkRegionWide(c *checker, v *View) {
	region := t.readOnlySet(&v.sets)
	for i, idx := range t.indexes {
		if idx.regionWide {
			c.assertCount(fmt.Sprintf("index %d of frame %d", i, t.frame), region.indexes[i].Len(), c.regionWideCounts[idx])
		}
	}
	if t.hashes != nil {
		c.assertCount(fmt.Sprintf("hashes of frame %d", t.frame), region.hashes.Len(), c.regionWideCounts[t])
	}
}
