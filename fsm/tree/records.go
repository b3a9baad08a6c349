package tree

import (
	"fmt"
	"iter"
	"math"

	"domicile/fsm/directory"
)

// Records are the users or the groups of an organization, by id and in creation order within each source.
type Records[T any] struct {
	ids    Of[idRow[T]]
	order  Of[orderRow[T]]
	keysOf func(*T) RecordKeys
	counts [directory.SourceJIT + 1]int // by source
}

// RecordKeys is what places a record.
type RecordKeys struct {
	ID     directory.ResourceID
	Number directory.Number
	Source directory.Source
	Active bool // kept beside the record for Among
}

// idRow carries a hash of the id beside the record, so that a search touches hardly any record. The tree's order means
// nothing but to the search. A row without a record is equal to all rows with its hash.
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

// NewRecords makes an empty set; headOf tells what places a record.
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

// hashOf is FNV-1a; ids are ours, so nobody can choose them to collide. Hashes are odd, so that a search can begin just before one.
func hashOf(id directory.ResourceID) uint64 {
	hash := uint64(14695981039346656037)
	for i := range len(id) {
		hash = (hash ^ uint64(id[i])) * 1099511628211
	}
	return hash | 1
}

// Set adds a record, or replaces the one with its id; the two have the same number.
func (r *Records[T]) Set(record, old *T) {
	h := r.keysOf(record)
	if old != nil && r.keysOf(old).Source != h.Source {
		r.removeOrder(r.keysOf(old))
	}
	Set(&r.ids, idRow[T]{hashOf(h.ID), record})
	if _, had := Set(&r.order, orderRow[T]{h.Source, h.Active, h.Number, record}); !had {
		r.counts[h.Source]++
	}
}

// FillRecords adds many records at once. It is a function for the same reason as Fill.
func FillRecords[T any](r *Records[T], records []*T) {
	ids, order := make([]idRow[T], len(records)), make([]orderRow[T], len(records))
	for i, record := range records {
		h := r.keysOf(record)
		ids[i], order[i] = idRow[T]{hashOf(h.ID), record}, orderRow[T]{h.Source, h.Active, h.Number, record}
		r.counts[h.Source]++
	}
	Fill(&r.ids, ids, func(row idRow[T]) uint64 { return row.hash })
	Fill(&r.order, order, func(row orderRow[T]) uint64 { return uint64(row.source)<<32 | uint64(row.number) })
}

// Delete removes a record.
func (r *Records[T]) Delete(record *T) {
	h := r.keysOf(record)
	Delete(&r.ids, idRow[T]{hashOf(h.ID), record})
	r.removeOrder(h)
}

func (r *Records[T]) removeOrder(h RecordKeys) {
	if _, ok := Delete(&r.order, orderRow[T]{source: h.Source, number: h.Number}); ok {
		r.counts[h.Source]--
	}
}

// Len counts all records.
func (r *Records[T]) Len() int { return r.ids.Len() }

// ByID finds a record by its id.
func (r *Records[T]) ByID(id directory.ResourceID) (*T, bool) {
	row, ok := r.ids.Get(idRow[T]{hash: hashOf(id)})
	if ok && r.keysOf(row.record).ID != id {
		return r.findAmongCollisions(id)
	}
	return row.record, ok
}

// findAmongCollisions finds a record whose id has the same hash as another one.
func (r *Records[T]) findAmongCollisions(id directory.ResourceID) (*T, bool) {
	hash := hashOf(id)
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

// LookupRun returns the numbers of the first ids, as far as their records follow each other in creation order, with small gaps. The members of a
// large group do, and the next record is found much faster than any other.
func (r *Records[T]) LookupRun(ids []directory.ResourceID) (numbers []directory.Number) {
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

// ByNumber finds a record by its number.
func (r *Records[T]) ByNumber(n directory.Number) (*T, bool) {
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

// FilterNumbers returns those of many numbers, which ascend, that are of records of one source; of active ones, if only these are wanted. It touches
// no record.
func (r *Records[T]) FilterNumbers(source directory.Source, numbers []directory.Number, activeOnly bool) []directory.Number {
	if r.counts[source] == 0 || len(numbers) == 0 {
		return nil
	}
	found := make([]directory.Number, 0, min(len(numbers), r.counts[source]))
	const rowsPerLookup = 16 // to read this many rows takes as long as to find one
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

// Count counts the records of one source.
func (r *Records[T]) Count(source directory.Source) int { return r.counts[source] }

// Check reports whether the indexes agree with a scan.
func (r *Records[T]) Check() error {
	var counts [len(r.counts)]int
	for record := range r.All() {
		keys := r.keysOf(record)
		counts[keys.Source]++
		if row, ok := r.order.Get(orderRow[T]{source: keys.Source, number: keys.Number}); !ok || row.active != keys.Active {
			return fmt.Errorf("in order: %s is active or not, and somebody else knows better", keys.ID)
		}
		if found, ok := r.ByID(keys.ID); !ok || found != record {
			return fmt.Errorf("by id: %s is another record or none", keys.ID)
		}
	}
	if counts != r.counts || r.ids.Len() != r.order.Len() {
		return fmt.Errorf("by source: %v where a scan gives %v; %d by id, %d in order", r.counts, counts, r.ids.Len(), r.order.Len())
	}
	return nil
}

// All iterates by source, then in creation order.
func (r *Records[T]) All() iter.Seq[*T] { return recordsOf(r.order.All()) }

// At iterates over one source in creation order from a position, counted from 0.
func (r *Records[T]) At(source directory.Source, index int) iter.Seq[*T] {
	if index < 0 || index >= r.counts[source] {
		return func(func(*T) bool) {}
	}
	for before := directory.SourceSCIM; before < source; before++ {
		index += r.counts[before]
	}
	return recordsOf(While(r.order.At(index), func(row orderRow[T]) bool { return row.source == source }))
}

// After iterates over one source in creation order from the first number above n.
func (r *Records[T]) After(source directory.Source, n directory.Number) iter.Seq[*T] {
	if n == math.MaxUint32 {
		return func(func(*T) bool) {}
	}
	return recordsOf(While(From(r.order, orderRow[T]{source: source, number: n + 1}),
		func(row orderRow[T]) bool { return row.source == source }))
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
