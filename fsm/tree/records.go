package tree

import (
	"fmt"
	"iter"
	"math"

	"domicile/fsm/directory"
)

// Records holds either the users or the groups of an organization. It has two indexes: one by ID, and one by source and
// creation order.
type Records[T any] struct {
	ids    Of[idRow[T]]
	order  Of[orderRow[T]]
	keysOf func(*T) RecordKeys
	counts [directory.SourceJIT + 1]int // number of records from each source
	active int                          // number of active records
}

// RecordKeys holds the fields by which Records indexes a record.
type RecordKeys struct {
	ID     directory.ResourceID
	Number directory.Number
	Source directory.Source
	Active bool // stored in the index so that FilterNumbersBySource can use it
}

// idRow is an entry in the ID index. It stores a hash of the ID next to the record pointer, so that a lookup rarely has
// to dereference a record. The index is sorted by hash, so its order is useful only for lookups. A row with a nil
// record compares equal to all rows with the same hash.
type idRow[T any] struct {
	hash   uint64
	record *T
}

type orderRow[T any] struct {
	source directory.Source
	active bool
	number directory.Number
	record *T
}

// NewRecords returns an empty set. keysOf extracts the indexed fields from a record.
func NewRecords[T any](keysOf func(*T) RecordKeys) Records[T] {
	return Records[T]{
		keysOf: keysOf,
		ids: New(func(a, b idRow[T]) bool {
			switch {
			case a.hash != b.hash:
				return a.hash < b.hash
			case a.record == nil || b.record == nil:
				return false
			}
			return keysOf(a.record).ID < keysOf(b.record).ID
		}),
		order: New(func(a, b orderRow[T]) bool {
			return a.source < b.source || a.source == b.source && a.number < b.number
		}),
	}
}

// hashID returns the FNV-1a hash of an ID. The server generates all IDs except imported ones, so only an import can
// choose IDs that collide. The lowest bit is always set, so hash-1 is never a valid hash and can be used as the
// starting point of a scan.
func hashID(id directory.ResourceID) uint64 {
	hash := uint64(14695981039346656037)
	for i := range len(id) {
		hash = (hash ^ uint64(id[i])) * 1099511628211
	}
	return hash | 1
}

// Set adds or replaces a record. Pass the record being replaced as old, or nil if there is none. Both records must have
// the same ID and number.
func (r *Records[T]) Set[_ OnDemand](record, old *T) {
	h := r.keysOf(record)
	if old != nil && r.keysOf(old).Source != h.Source {
		r.removeFromOrderIndex(r.keysOf(old))
	}
	Set(&r.ids, idRow[T]{hashID(h.ID), record})
	replaced, had := Set(&r.order, orderRow[T]{h.Source, h.Active, h.Number, record})
	if !had {
		r.counts[h.Source]++
	} else if replaced.active {
		r.active--
	}
	if h.Active {
		r.active++
	}
}

// FillRecords adds many records at once.
func FillRecords[T any](r *Records[T], records []*T) {
	ids := make([]idRow[T], len(records))
	order := make([]orderRow[T], len(records))
	for i, record := range records {
		h := r.keysOf(record)
		ids[i], order[i] = idRow[T]{hashID(h.ID), record}, orderRow[T]{h.Source, h.Active, h.Number, record}
		r.counts[h.Source]++
		if h.Active {
			r.active++
		}
	}
	Fill(&r.ids, ids, func(row idRow[T]) uint64 { return row.hash })
	Fill(&r.order, order, func(row orderRow[T]) uint64 { return uint64(row.source)<<32 | uint64(row.number) })
}

// Delete removes a record.
func (r *Records[T]) Delete[_ OnDemand](record *T) {
	h := r.keysOf(record)
	Delete(&r.ids, idRow[T]{hashID(h.ID), record})
	r.removeFromOrderIndex(h)
}

func (r *Records[T]) removeFromOrderIndex[_ OnDemand](h RecordKeys) {
	if row, ok := Delete(&r.order, orderRow[T]{source: h.Source, number: h.Number}); ok {
		r.counts[h.Source]--
		if row.active {
			r.active--
		}
	}
}

// IsSameAs reports whether other is an unmodified copy of r, which must be part of a published view.
func (r *Records[T]) IsSameAs[_ OnDemand](other *Records[T]) bool { return r.order == other.order }

// Len returns the number of records.
func (r *Records[T]) Len[_ OnDemand]() int { return r.ids.Len() }

// ByID returns the record with the given ID.
func (r *Records[T]) ByID[_ OnDemand](id directory.ResourceID) (*T, bool) {
	row, ok := r.ids.Get(idRow[T]{hash: hashID(id)})
	if ok && r.keysOf(row.record).ID != id {
		return r.findAmongHashCollisions(id)
	}
	return row.record, ok
}

// findAmongHashCollisions looks up an ID that has the same hash as another ID.
func (r *Records[T]) findAmongHashCollisions[_ OnDemand](id directory.ResourceID) (*T, bool) {
	hash := hashID(id)
	for row := range From(r.ids, idRow[T]{hash: hash - 1}) {
		if row.hash != hash {
			break
		}
		if r.keysOf(row.record).ID == id {
			return row.record, true
		}
	}
	return nil, false
}

// ResolveSequentialIDs converts a prefix of ids to record numbers by stepping through the records in creation order. It
// stops at the first ID whose record does not closely follow the previous one. Stepping is much faster than looking up
// each ID, and the members of a large group are usually listed in creation order.
func ResolveSequentialIDs[T any](r *Records[T], ids []directory.ResourceID) (numbers []directory.Number) {
	const maxGap = 3
	first, ok := r.ByID(ids[0])
	if !ok {
		return nil
	}
	h, gap := r.keysOf(first), 0
	for row := range From(r.order, orderRow[T]{source: h.Source, number: h.Number}) {
		if gap++; r.keysOf(row.record).ID == ids[len(numbers)] {
			numbers, gap = append(numbers, row.number), 0
		}
		if gap > maxGap || len(numbers) == len(ids) {
			break
		}
	}
	return numbers
}

// ByNumber returns the record with the given number.
func (r *Records[T]) ByNumber[_ OnDemand](n directory.Number) (*T, bool) {
	for source := directory.SourceSCIM; source <= directory.SourceJIT; source++ {
		if r.counts[source] == 0 {
			continue
		}
		if row, ok := r.order.Get(orderRow[T]{source: source, number: n}); ok {
			return row.record, true
		}
	}
	return nil, false
}

// FilterNumbersBySource keeps only the numbers of records from the given source. If activeOnly is true, it also omits inactive
// records. The input must be sorted in ascending order. FilterNumbersBySource reads only the index and does not dereference any
// record.
func FilterNumbersBySource[T any](
	r *Records[T], source directory.Source, numbers []directory.Number, activeOnly bool,
) []directory.Number {
	if r.counts[source] == 0 || len(numbers) == 0 {
		return nil
	}
	found := make([]directory.Number, 0, min(len(numbers), r.counts[source]))
	const rowsPerLookup = 16 // scanning this many rows takes as long as one lookup
	if first, last := numbers[0], numbers[len(numbers)-1]; int(last-first)/rowsPerLookup > len(numbers) {
		for _, n := range numbers {
			if row, ok := r.order.Get(orderRow[T]{source: source, number: n}); ok && (row.active || !activeOnly) {
				found = append(found, n)
			}
		}
		return found
	}
	for row := range From(r.order, orderRow[T]{source: source, number: numbers[0]}) {
		for len(numbers) > 0 && numbers[0] < row.number {
			numbers = numbers[1:]
		}
		if len(numbers) == 0 || row.source != source {
			break
		}
		if numbers[0] == row.number && (row.active || !activeOnly) {
			found = append(found, row.number)
		}
	}
	return found
}

// Count returns the number of records from one source.
func (r *Records[T]) Count[_ OnDemand](source directory.Source) int { return r.counts[source] }

// ActiveCount returns the number of active records.
func (r *Records[T]) ActiveCount[_ OnDemand]() int { return r.active }

// CheckRecords returns an error if the indexes do not match a scan of the records.
func CheckRecords[T any](r *Records[T]) error {
	var counts [len(r.counts)]int
	active := 0
	for record := range r.All() {
		keys := r.keysOf(record)
		counts[keys.Source]++
		if keys.Active {
			active++
		}
		if row, ok := r.order.Get(orderRow[T]{source: keys.Source, number: keys.Number}); !ok || row.active != keys.Active {
			return fmt.Errorf("the order index entry for %s is missing or has a stale active flag", keys.ID)
		}
		if found, ok := r.ByID(keys.ID); !ok || found != record {
			return fmt.Errorf("the ID index has a missing or stale record for %s", keys.ID)
		}
	}
	if active != r.active {
		return fmt.Errorf("inconsistent count of active records: %d stored, %d scanned", r.active, active)
	}
	if counts != r.counts || r.ids.Len() != r.order.Len() {
		return fmt.Errorf("inconsistent record counts: %v stored, %v scanned, %d in the ID index, %d in the order index",
			r.counts, counts, r.ids.Len(), r.order.Len())
	}
	return nil
}

// All iterates over all records, ordered by source and then by creation.
func (r *Records[T]) All[_ OnDemand]() iter.Seq[*T] { return recordsOf(r.order.All()) }

// FromIndex iterates over the records from one source in creation order, starting at the given zero-based index.
func (r *Records[T]) FromIndex[_ OnDemand](source directory.Source, index int) iter.Seq[*T] {
	if index < 0 || index >= r.counts[source] {
		return func(func(*T) bool) {}
	}
	for before := directory.SourceSCIM; before < source; before++ {
		index += r.counts[before]
	}
	return recordsOf(TakeWhile(r.order.FromIndex(index), func(row orderRow[T]) bool { return row.source == source }))
}

// After iterates over the records from one source in creation order, starting at the first number greater than n.
func (r *Records[T]) After[_ OnDemand](source directory.Source, n directory.Number) iter.Seq[*T] {
	if n == math.MaxUint32 {
		return func(func(*T) bool) {}
	}
	return recordsOf(TakeWhile(From(r.order, orderRow[T]{source: source, number: n + 1}),
		func(row orderRow[T]) bool { return row.source == source }))
}

// RecordsWithStatus is like Records.After, but yields only the active or only the inactive records. It does not dereference the others.
func RecordsWithStatus[T any](r *Records[T], source directory.Source, n directory.Number, active bool) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		for row := range From(r.order, orderRow[T]{source: source, number: n}) {
			if row.source != source || row.active == active && row.number > n && !yield(row.record) {
				return
			}
		}
	}
}

func recordsOf[T any](rows iter.Seq[orderRow[T]]) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		for row := range rows {
			if !yield(row.record) {
				return
			}
		}
	}
}
