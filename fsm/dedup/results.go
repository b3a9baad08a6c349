package dedup

import (
	"slices"

	"domicile/fsm/directory"
)

// Result is the result of a command that was applied, kept until its deadline has passed so that a retry of the same
// request finds it.
type Result struct {
	ID       [16]byte
	Deadline directory.Time
	Result   string // as command.Result encodes itself
}

// Results remembers results in the order of application. Old rows leave at the head; rows are never changed, so a view
// may share the array.
type Results struct {
	rows  []Result
	first int              // how many rows have left since the beginning
	index map[[16]byte]int // id → position counted from the beginning; the writer's only
	peak  int              // the most rows since index was made, which is as large ever since; the writer's only
}

// Freeze returns a copy for a view: its rows stay as they are while the writer appends.
func (l *Results) Freeze() Results {
	return Results{rows: l.rows[:len(l.rows):len(l.rows)], first: l.first}
}

// Find finds the result of a request.
func (l *Results) Find(id [16]byte) (Result, bool) {
	index, ok := l.index[id]
	if !ok {
		return Result{}, false
	}
	return l.rows[index-l.first], true
}

// Add remembers a result.
func (l *Results) Add(row Result) {
	if l.index == nil {
		l.index = make(map[[16]byte]int)
	}
	l.index[row.ID] = l.first + len(l.rows)
	l.rows = append(l.rows, row)
	l.peak = max(l.peak, len(l.rows))
}

// DropExpired drops rows from the head while their deadline is before now, at most limit of them.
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

// All returns what is remembered, in the order of application.
func (l *Results) All() []Result { return l.rows }

// shrink gives back the memory of a burst that has passed.
func (l *Results) shrink() {
	l.rows = slices.Clone(l.rows)
	l.index = make(map[[16]byte]int, len(l.rows))
	for i := range l.rows {
		l.index[l.rows[i].ID] = l.first + i
	}
	l.peak = len(l.rows)
}
