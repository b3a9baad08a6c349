package dedup

import (
	"slices"

	"domicile/fsm/directory"
)

// Result is the result of an applied command. It is kept until its deadline has passed, so that a retry of the same
// request finds it.
type Result struct {
	ID       [16]byte
	Deadline directory.Time
	Result   string // an encoded command.Result
}

// Results is a queue of results in the order in which their commands were applied. Old rows are removed from the head.
// Rows are never modified, so a view can share the underlying array.
type Results struct {
	rows  []Result
	first int              // total number of rows removed from the head
	index map[[16]byte]int // position by request ID, including removed rows; used only by the writer
	peak  int              // peak row count since index was allocated (maps never shrink); used only by the writer
}

// Freeze returns a read-only copy for a view. The rows of the copy do not change when the writer appends.
func (l *Results) Freeze() Results {
	return Results{rows: l.rows[:len(l.rows):len(l.rows)], first: l.first}
}

// Find returns the result of the request with the given ID.
func (l *Results) Find(id [16]byte) (Result, bool) {
	index, ok := l.index[id]
	if !ok {
		return Result{}, false
	}
	return l.rows[index-l.first], true
}

// Add appends a result to the queue.
func (l *Results) Add(row Result) {
	if l.index == nil {
		l.index = make(map[[16]byte]int)
	}
	l.index[row.ID] = l.first + len(l.rows)
	l.rows = append(l.rows, row)
	l.peak = max(l.peak, len(l.rows))
}

// DropExpired removes up to limit rows from the head of the queue. It stops at the first row whose deadline has not
// passed.
func (l *Results) DropExpired(now directory.Time, limit int) {
	n := 0
	for n < len(l.rows) && n < limit && l.rows[n].Deadline < now {
		delete(l.index, l.rows[n].ID)
		n++
	}
	l.rows = l.rows[n:]
	l.first += n
	if l.peak > 1024 && len(l.rows) < l.peak/16 {
		l.shrink()
	}
}

// All returns the stored results in the order in which their commands were applied.
func (l *Results) All() []Result { return l.rows }

// shrink releases the memory that was allocated during a burst of commands.
func (l *Results) shrink() {
	l.rows = slices.Clone(l.rows)
	l.index = make(map[[16]byte]int, len(l.rows))
	for i := range l.rows {
		l.index[l.rows[i].ID] = l.first + i
	}
	l.peak = len(l.rows)
}
