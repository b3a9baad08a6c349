package packed

import (
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// timeRange describes the times of a run of rows.
type timeRange struct {
	earliest, latest directory.Time
	lag              directory.Time // no row is older than an earlier row by more than this
}

// maxTime keeps differences between times from overflowing. Real times are far below it.
const maxTime = directory.Time(1) << 61

func timeRangeOf(at directory.Time) timeRange { return timeRange{earliest: at, latest: at} }

// extend adds the times of the rows that follow, or starts over with them.
func (t *timeRange) extend(next timeRange, isFirst bool) {
	if isFirst {
		*t = next
	}
	previous := t.latest
	t.earliest, t.latest, t.lag = min(t.earliest, next.earliest), max(t.latest, next.latest), max(t.lag, next.lag)
	if t.earliest < -maxTime || t.latest > maxTime {
		t.lag = maxTime + 1
	} else if !isFirst {
		t.lag = max(t.lag, previous-next.earliest)
	}
}

// summary has what a log must know of a segment, and would otherwise learn by visiting every row. It includes the hidden rows, so it
// depends only on the segment's bytes, and is the same on every node.
type summary struct {
	rows  uint64
	last  Position
	times timeRange
}

func (s *segment) summary() summary { return summary{uint64(s.hidden + s.rows), s.last, s.times} }

// walk derives the summary from the segment's bytes, and reports whether they hold only complete rows in ascending order.
func (s *segment) walk() (found summary, ok bool) {
	end := 0
	for row := range s.allSlots {
		if found.rows > 0 && !found.last.Before(row.Position) {
			return found, false
		}
		found.times.extend(timeRangeOf(row.At), found.rows == 0)
		found.rows, found.last, end = found.rows+1, row.Position, int(row.end)
	}
	return found, end == len(s.data)
}

func (s summary) write(w *wire.Writer) {
	w.Uint(s.rows)
	w.Uint(s.last.Seq)
	w.Uint(uint64(s.last.Ordinal))
	w.Int(int64(s.last.At))
	w.Int(int64(s.times.earliest - s.last.At))
	w.Int(int64(s.times.latest - s.last.At))
	w.Int(int64(s.times.lag))
}

func readSummary(r *wire.Reader) summary {
	rows, last := r.Uint(), Position{Seq: r.Uint(), Ordinal: uint32(r.Uint()), At: directory.Time(r.Int())}
	earliest, latest := last.At+directory.Time(r.Int()), last.At+directory.Time(r.Int())
	return summary{rows, last, timeRange{earliest, latest, directory.Time(r.Int())}}
}
