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

	end  func(P) directory.Time // when a record's time is over; 0: never
	tie  func(a, b P) bool      // which of two goes first that end together; nil: by organization and the table's order
	ends *index[P]              // made of both: the first record to end is the first here

	organization func(P) directory.OrganizationID // returns the organization that a record names; nil: records name none
	version      func(P) uint64                   // returns the place in the ledger of the command that wrote a record; nil: records have none
	most         int                              // records in one place; 0: no rule about a number

	outlives bool // The records of an organization stay when it is deleted.

	// Every table sets one of these. forget is given the table, because a declaration cannot refer to its own variable.
	forget     func(t *table[P], e *erasure) // removes the data of a person who is erased
	impersonal string                        // why there is nothing to remove

	blank func() P
	clone func(P) P
	fresh func() *set[P] // It is not a method, so that packages that use a table do not compile its B-tree again.
	none  *set[P]        // what is there before the first record
}

// index is one more order of a table's records.
type index[P any] struct {
	less  func(a, b P) bool
	only  func(P) bool // nil: all
	spans bool         // all organizations

	at int // among those of its table
}

func declare[T any](t table[*T]) *table[*T] {
	t.blank = func() *T { return new(T) }
	t.clone = func(record *T) *T { return new(*record) }
	if t.end != nil {
		t.ends = t.byEnd()
		t.indexes = append(t.indexes, t.ends)
	}
	for i, x := range t.indexes {
		x.at = i
	}
	t.fresh = func() *set[*T] { return newSet(&t) }
	t.none = t.fresh()
	return &t
}

func (t *table[P]) byEnd() *index[P] {
	end, tie, of := t.end, t.tie, t.organization
	if tie == nil {
		tie = func(a, b P) bool {
			if of != nil && of(a) != of(b) {
				return of(a) < of(b)
			}
			return t.order(a, b)
		}
	}
	return &index[P]{spans: true, only: func(r P) bool { return end(r) != 0 }, less: func(a, b P) bool {
		x, y := end(a), end(b)
		return x < y || x == y && tie(a, b)
	}}
}

// set has the records of a table that are in one place.
type set[P any] struct {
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

func less(a, b directory.Hash) bool { return string(a[:]) < string(b[:]) }

// records are the sets of one place, by frame. None is there before its first record. An assignment copies them all, as it does for trees.
type records [frameTags]any

// place is an organization or the region.
type place interface{ own() *records }

// writer is a place that may be written to: a State or one of its organizations.
type writer interface {
	place
	region() *records // of which the place is a part
}

func (t *tables) own() *records       { return &t.records }
func (o *Organization) own() *records { return &o.records }

func (s *State) region() *records        { return &s.records }
func (o *Organization) region() *records { return o.spanning }

func newSet[P any](t *table[P]) *set[P] {
	s := &set[P]{rows: tree.New(t.order), indexes: make([]tree.Of[P], len(t.indexes))}
	for i, x := range t.indexes {
		s.indexes[i] = tree.New(x.less)
	}
	if t.hashes != nil {
		s.hashes = tree.New(func(a, b hashRow) bool { return less(a.hash, b.hash) })
	}
	return s
}

// in returns what is there for reading.
func (t *table[P]) in(r *records) *set[P] {
	if s, ok := r[t.frame].(*set[P]); ok {
		return s
	}
	return t.none
}

// write returns what is there for writing; what published views have stays as it is. Use it before the next call: a dry run in another
// goroutine may publish at any time, and the next call then replaces it with a copy.
func (t *table[P]) write(r *records) *set[P] {
	s, ok := r[t.frame].(*set[P])
	switch now := tree.Published(); {
	case !ok:
		s = t.fresh()
		s.written = now
	case s.written != now:
		s = &set[P]{rows: s.rows, indexes: slices.Clone(s.indexes), hashes: s.hashes, written: now}
	default:
		return s
	}
	r[t.frame] = s
	return s
}

// Put adds a record, or replaces the one that has its place in the table's order.
func (t *table[P]) Put(at writer, record P) {
	old, had := tree.Set(&t.write(at.own()).rows, record)
	if had {
		t.unlink(at, old, func(x *index[P]) bool { return x.has(record) && !x.less(old, record) && !x.less(record, old) })
	}
	for i, x := range t.indexes {
		if x.has(record) {
			tree.Set(&t.holder(at, x).indexes[i], record)
		}
	}
	if t.hashes != nil {
		region := t.write(at.region())
		for _, hash := range t.hashes(record) {
			tree.Set(&region.hashes, hashRow{hash, record})
		}
	}
}

// Delete removes a record and reports whether it was there. Of key only what orders the table counts.
func (t *table[P]) Delete(at writer, key P) (old P, had bool) {
	if old, had = t.get(at, key); had {
		tree.Delete(&t.write(at.own()).rows, key)
		t.unlink(at, old, nil)
	}
	return old, had
}

// unlink takes a record out of the indexes, but for those in which another one has taken its place; nil: there is no other one.
func (t *table[P]) unlink(at writer, old P, taken func(*index[P]) bool) {
	for i, x := range t.indexes {
		if x.has(old) && (taken == nil || !taken(x)) {
			tree.Delete(&t.holder(at, x).indexes[i], old)
		}
	}
	if t.hashes != nil {
		region := t.write(at.region())
		for _, hash := range t.hashes(old) {
			tree.Delete(&region.hashes, hashRow{hash: hash})
		}
	}
}

func (x *index[P]) has(record P) bool { return x.only == nil || x.only(record) }

// holder returns the set that has an index of records at a place.
func (t *table[P]) holder(at writer, x *index[P]) *set[P] {
	if x.spans {
		return t.write(at.region())
	}
	return t.write(at.own())
}

// spans reports whether the region finds records of the table, whichever organization has them.
func (t *table[P]) spans() bool {
	return t.hashes != nil || slices.ContainsFunc(t.indexes, func(x *index[P]) bool { return x.spans })
}

// clear removes all records of an organization. Its own trees are begun anew, because that is much cheaper than to empty them.
func (t *table[P]) clear(o *Organization) {
	rows := t.in(&o.records).rows
	o.records[t.frame] = nil
	if !t.spans() {
		return
	}
	for record := range rows.All() {
		t.unlink(o, record, nil)
	}
}

// abandon removes from a table of the region what belongs to an organization.
func (t *table[P]) abandon(s *State, id directory.OrganizationID) {
	if !t.outlives {
		t.deleteAll(s, t.of(s, id))
	}
}

// deleteAll removes records. They may come from the table itself.
func (t *table[P]) deleteAll(at writer, records iter.Seq[P]) {
	for _, record := range slices.Collect(records) {
		t.Delete(at, record)
	}
}

// deleteFunc removes the records for which gone is true.
func (t *table[P]) deleteFunc(at writer, gone func(P) bool) {
	for _, record := range slices.Collect(t.all(at)) {
		if gone(record) {
			t.Delete(at, record)
		}
	}
}

func (t *table[P]) get(at place, key P) (P, bool) { return t.in(at.own()).rows.Get(key) }

// first and last are those of the table's order.
func (t *table[P]) first(at place) (P, bool) { return t.in(at.own()).rows.Min() }
func (t *table[P]) last(at place) (P, bool)  { return t.in(at.own()).rows.Max() }

// Count counts the records at a place.
func (t *table[P]) Count(at place) int { return t.in(at.own()).rows.Len() }

// find returns the record of the region that a hash leads to.
func (t *table[P]) find(at place, hash directory.Hash) (P, bool) {
	row, _ := t.in(at.own()).hashes.Get(hashRow{hash: hash})
	record, ok := row.record.(P)
	return record, ok
}

// all iterates in the table's order, and from begins with the first record that is not before key.
func (t *table[P]) all(at place) iter.Seq[P]         { return t.in(at.own()).rows.All() }
func (t *table[P]) from(at place, key P) iter.Seq[P] { return tree.From(t.in(at.own()).rows, key) }

// by returns the records in the order of an index, which is that of the place or spans it.
func (t *table[P]) by(at place, x *index[P]) tree.Of[P] {
	return t.in(at.own()).indexes[x.at]
}

// due returns the first record whose time is over.
func (t *table[P]) due(in *tables, now directory.Time) (P, bool) {
	first, ok := t.by(in, t.ends).Min()
	return first, ok && now >= t.end(first)
}

// sweepMost is how much of a table an entry of the log ends at most.
const sweepMost = 256

// sweep ends records whose time is over, the first first: each is given to end with its organization; nil: it is deleted, and that is all.
func sweep[P any](s *State, t *table[P], end func(o *Organization, record P)) {
	for range sweepMost {
		record, ok := t.due(&s.tables, s.at)
		if !ok {
			return
		}
		var o *Organization
		at := writer(s)
		if t.organization != nil && !t.outlives {
			o, _ = s.Write(t.organization(record))
			at = o
		}
		if end == nil {
			t.Delete(at, record)
		} else {
			end(o, record)
		}
	}
}

// kept is a table, whatever its records are, to those who walk over all of them.
type kept interface {
	part
	clear(o *Organization)
	abandon(s *State, id directory.OrganizationID)
	archive(f frameWriter, at place, id directory.OrganizationID)
	clashes(s *State, at place, id directory.OrganizationID) bool
	adopt(s *State, from place, id directory.OrganizationID)
	secretsAt(at place, owner directory.OrganizationID) []directory.Secret
	reseal(at writer, owner directory.OrganizationID, by []directory.Resealed)
	check(c *checker, v *View, at place)
	checkSpanning(c *checker, v *View)
}

func (t *table[P]) tag() byte { return t.frame }

func (t *table[P]) erase(e *erasure) {
	if t.forget != nil {
		t.forget(t, e)
	}
}

func (t *table[P]) snapshot(f frameWriter, at place) { t.frames(f, t.all(at)) }

func (t *table[P]) frames(f frameWriter, rows iter.Seq[P]) {
	for row := range rows {
		f.Put(t.frame, func(w *wire.Writer) { t.fields(wire.Into(w), row) })
	}
}

func (t *table[P]) restore(_ *loader, at writer, r *wire.Reader) error {
	record := t.blank()
	t.fields(wire.From(r), record)
	if o, ok := at.(*Organization); ok && t.organization != nil && t.organization(record) != o.record.ID {
		return fmt.Errorf("%w: a record is filed under another organization", wire.ErrMalformed)
	}
	t.Put(at, record)
	return nil
}

// check compares the indexes with a scan of the records at a place. What spans organizations is counted, for checkSpanning.
func (t *table[P]) check(c *checker, v *View, at place) {
	own, region := t.in(at.own()), t.in(&v.records)
	counts := make([]int, len(t.indexes))
	for row := range own.rows.All() {
		for i, x := range t.indexes {
			if !x.has(row) {
				continue
			}
			counts[i]++
			if x.spans {
				same(c, t.frame, region.indexes[i], row)
			} else {
				same(c, t.frame, own.indexes[i], row)
			}
		}
		if t.hashes != nil {
			for _, hash := range t.hashes(row) {
				found, _ := t.find(v, hash)
				c.holds(any(found) == any(row), "a hash of a record of frame %d leads to another one or none", t.frame)
				c.spanning[t]++
			}
		}
		if o, ok := at.(*Organization); ok && t.organization != nil {
			c.holds(t.organization(row) == o.record.ID, "a record of frame %d is filed under another organization", t.frame)
		}
		c.holds(t.version == nil || t.version(row) <= v.seq, "a record of frame %d is of the future", t.frame)
	}
	for i, x := range t.indexes {
		if x.spans {
			c.spanning[x] += counts[i]
		} else {
			c.equal(fmt.Sprintf("index %d of frame %d", i, t.frame), own.indexes[i].Len(), counts[i])
		}
	}
	c.holds(t.most == 0 || own.rows.Len() <= t.most, "there are too many records of frame %d in one place", t.frame)
}

// checkSpanning compares how much spans all organizations with how much they have.
func (t *table[P]) checkSpanning(c *checker, v *View) {
	region := t.in(&v.records)
	for i, x := range t.indexes {
		if x.spans {
			c.equal(fmt.Sprintf("index %d of frame %d", i, t.frame), region.indexes[i].Len(), c.spanning[x])
		}
	}
	if t.hashes != nil {
		c.equal(fmt.Sprintf("hashes of frame %d", t.frame), region.hashes.Len(), c.spanning[t])
	}
}
