package dedup

import (
	"slices"

	"domicile/fsm/directory"
)

// Result is the result of an applied command. It is kept until its deadline has passed, so that a retried request gets
// the same result.
type Result struct {
	ID       [16]byte
	Deadline directory.Time
	Result   string // an encoded command.Result
}

// Results is a queue of results in the order in which their commands were applied. Old rows are removed from the head.
// Rows are never modified, so a view can share the underlying array.
type Results struct {
	rows  []Result
	first int // total number of rows removed from the head
	// maps each request ID to its row number, which survives the removal of older rows; used only by the writer
	index map[[16]byte]int
	peak  int // largest number of rows since index was allocated; the writer tracks this because maps never shrink
}

// Freeze returns a read-only copy of r for use in a view. Results that are added later do not appear in the copy.
func (r *Results) Freeze() Results {
	return Results{rows: r.rows[:len(r.rows):len(r.rows)], first: r.first}
}

// Find returns the result of the request with the given ID.
func (r *Results) Find(id [16]byte) (Result, bool) {
	index, ok := r.index[id]
	if !ok {
		return Result{}, false
	}
	return r.rows[index-r.first], true
}

// Add appends a result to the queue.
func (r *Results) Add(row Result) {
	if r.index == nil {
		r.index = make(map[[16]byte]int)
	}
	r.index[row.ID] = r.first + len(r.rows)
	r.rows = append(r.rows, row)
	r.peak = max(r.peak, len(r.rows))
}

// DropExpired removes up to limit rows from the head of the queue. It stops at the first row whose deadline has not
// passed.
func (r *Results) DropExpired(now directory.Time, limit int) {
	n := 0
	for n < len(r.rows) && n < limit && r.rows[n].Deadline < now {
		delete(r.index, r.rows[n].ID)
		n++
	}
	r.rows = r.rows[n:]
	r.first += n
	if r.peak > 1024 && len(r.rows) < r.peak/16 {
		r.shrink()
	}
}

// LimitDeadlines lowers every deadline that is later than the given one. A single such row would keep all later ones in the queue.
func (r *Results) LimitDeadlines(latest directory.Time) {
	r.rows = slices.Clone(r.rows)
	for i := range r.rows {
		r.rows[i].Deadline = min(r.rows[i].Deadline, latest)
	}
}

// Map returns a read-only copy of r in which f has replaced each encoded result.
func (r *Results) Map(f func(string) string) Results {
	rows := slices.Clone(r.rows)
	for i := range rows {
		rows[i].Result = f(rows[i].Result)
	}
	return Results{rows: rows, first: r.first}
}

// All returns the stored results in the order in which their commands were applied.
func (r *Results) All() []Result { return r.rows }

// shrink releases the memory that was allocated during a burst of commands.
func (r *Results) shrink() {
	r.rows = slices.Clone(r.rows)
	r.index = make(map[[16]byte]int, len(r.rows))
	for i := range r.rows {
		r.index[r.rows[i].ID] = r.first + i
	}
	r.peak = len(r.rows)
}
