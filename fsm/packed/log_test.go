package packed

import (
	"bufio"
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
	"domicile/fsm/wire"
	"domicile/test/tier"
)

// row has a field of every kind.
type row struct {
	Position
	Number         uint32
	Kind, Agent    string
	IsSet          bool
	ID, Name, Text string
	List           []string
	Hash           [4]byte
}

func (a *row) equal(b *row) bool {
	return a.Position == b.Position && a.Number == b.Number && a.Kind == b.Kind && a.Agent == b.Agent && a.IsSet == b.IsSet &&
		a.ID == b.ID && a.Name == b.Name && a.Text == b.Text && slices.Equal(a.List, b.List) && a.Hash == b.Hash
}

var format = &Format[row]{
	Position: func(r *row) (*uint64, *uint32, *directory.Time) { return &r.Seq, &r.Ordinal, &r.At },
	Fields: func(f *Fields, r *row) {
		Uint(f, &r.Number)
		f.Group(func() {
			Text(f, &r.Kind)
			Text(f, &r.Agent)
			f.Bool(&r.IsSet)
		})
		UniqueText(f, &r.ID)
		f.Name(&r.Name)
		Text(f, &r.Text)
		List(f, &r.List, Text)
		f.Fixed(r.Hash[:])
	},
	Keys: func(keys []Key, r *row) []Key { return append(keys, NumberKey(uint64(r.Number))) },
}

const hour = directory.Time(3600_000_000)

// generator makes rows whose times are slightly out of order, as those of refusals are.
type generator struct {
	*rand.Rand
	last Position
}

func newGenerator(seed uint64) *generator {
	return &generator{rand.New(rand.NewPCG(seed, 1)), Position{At: directory.StartOfDay(20_000)}}
}

func (g *generator) text() string {
	switch g.IntN(40) {
	case 0:
		return strings.Repeat("long ", g.IntN(300))
	case 1, 2, 3, 4:
		return fmt.Sprintf("token:%08x-7f76-453a-919d-%012x", g.IntN(4), g.IntN(4))
	case 5, 6, 7, 8:
		return fmt.Sprintf("192.0.%d.%d", g.IntN(300), g.IntN(3))
	case 9, 10, 11, 12:
		return fmt.Sprintf("user%d@acme.example", g.IntN(50))
	}
	return textSamples[g.IntN(len(textSamples))]
}

func (g *generator) next() *row {
	if g.IntN(4) == 0 && g.last.Seq > 0 {
		g.last.Ordinal += 1 + g.Uint32N(200)
	} else {
		g.last = Position{Seq: g.last.Seq + 1 + g.Uint64N(1000), At: g.last.At + directory.Time(g.Int64N(int64(hour)))}
	}
	r := &row{Position: g.last, Number: g.Uint32N(400), Kind: []string{"", "sign-in"}[g.IntN(2)], IsSet: g.IntN(9) == 0}
	if g.IntN(10) == 0 {
		r.At -= directory.Time(g.Int64N(int64(30 * hour)))
	}
	for _, text := range []*string{&r.Agent, &r.ID, &r.Name, &r.Text} {
		if g.IntN(3) > 0 {
			*text = g.text()
		}
	}
	for range max(0, g.IntN(6)-2) {
		r.List = append(r.List, g.text())
	}
	r.Hash[g.IntN(4)] = byte(g.IntN(2))
	return r
}

// writeLog returns the frames of a log's segments.
func writeLog(t testing.TB, l *Log) []byte {
	var frames bytes.Buffer
	w := wire.NewFrameWriter(&frames)
	if l.WriteSegments(w, 1, 0, false); w.Flush() != nil || frames.Len() > l.StoredSize() {
		t.Fatalf("the frames have %d bytes, and the stated size is %d", frames.Len(), l.StoredSize())
	}
	return frames.Bytes()
}

// writeSummarizedLog is like writeLog, but includes the summaries.
func writeSummarizedLog(t testing.TB, l *Log) []byte {
	var frames bytes.Buffer
	w := wire.NewFrameWriter(&frames)
	if l.WriteSegments(w, 1, 0, true); w.Flush() != nil {
		t.Fatal("cannot write the frames")
	}
	return frames.Bytes()
}

// readLog appends the segments in frames to a log.
func readLog(l Log, frames []byte, use SummaryUse) (Log, error) {
	for in := bufio.NewReader(bytes.NewReader(frames)); ; {
		if _, err := in.Peek(1); err != nil {
			return l, nil
		}
		_, body, err := wire.ReadFrame(in, new([]byte))
		if err != nil {
			return l, err
		}
		r := wire.NewReader(string(body))
		r.Uint()
		if err := format.ReadSegment(&l, r, use); err != nil {
			return l, err
		}
	}
}

// reload returns the log that a node would load from a snapshot.
func reload(t *testing.T, l *Log) (loaded Log) {
	for r := range format.LocalRows(*l) {
		format.Append(&loaded, r, true)
	}
	loaded, err := readLog(loaded, writeSummarizedLog(t, l), TrustSummary)
	if err != nil {
		t.Fatal(err)
	}
	return loaded
}

func assertRows(t *testing.T, what string, got, want []*row) {
	t.Helper()
	if !slices.EqualFunc(got, want, (*row).equal) {
		t.Fatalf("%s: got %d rows, want %d other rows", what, len(got), len(want))
	}
}

// query returns a random query, and the rows of the list that it selects.
func (g *generator) query(list []*row) (q Query, want []*row) {
	pick := func() *row { return list[g.IntN(len(list))] }
	if g.IntN(2) == 0 {
		q.From = pick().Position
	}
	if g.IntN(2) == 0 {
		q.Before = pick().Position
	}
	if g.IntN(2) == 0 {
		q.Since = pick().At
	}
	if g.IntN(2) == 0 {
		q.Until = pick().At
	}
	wanted := pick()
	if g.IntN(3) == 0 {
		q.Keys = []Key{NumberKey(uint64(wanted.Number))}
		q.Match = func(f *Fields) bool {
			var n uint32
			Uint(f, &n)
			f.SkipValue()
			return n == wanted.Number && f.IsText(wanted.ID)
		}
	}
	return q, slices.DeleteFunc(slices.Clone(list), func(r *row) bool {
		return r.Before(q.From) || q.Before != (Position{}) && !r.Before(q.Before) || r.At < q.Since || q.Until != 0 && r.At >= q.Until ||
			q.Match != nil && (r.Number != wanted.Number || r.ID != wanted.ID)
	})
}

// assertReads compares every way to read a log with the same search in a plain list.
func (g *generator) assertReads(t *testing.T, l *Log, list []*row) {
	t.Helper()
	if err := format.Check(l, nil); err != nil || l.Len() != len(list) {
		t.Fatalf("the log has %d rows, want %d: %v", l.Len(), len(list), err)
	}
	if len(list) == 0 {
		return
	}
	first, _ := l.First()
	last, _ := l.Last()
	if first != list[0].Position || last != list[len(list)-1].Position {
		t.Fatalf("the log goes from %v to %v", first, last)
	}
	assertRows(t, "last row", []*row{format.LastRow(l)}, list[len(list)-1:])
	for i := range 4 {
		q, want := Query{}, slices.Clone(list)
		if i > 0 {
			q, want = g.query(list)
		}
		assertRows(t, fmt.Sprintf("%+v", q), slices.Collect(format.OldestFirst(q, *l)), want)
		slices.Reverse(want)
		assertRows(t, fmt.Sprintf("%+v backward", q), slices.Collect(format.NewestFirst(q, *l)), want)
	}
	some := list[g.IntN(len(list))]
	if got, _ := l.FirstFrom(some.Position); got != some.Position || !l.MayHaveRowsUpTo(some.At) {
		t.Fatalf("row %v was not found", some.Position)
	}
	for _, day := range []int64{math.MinInt64, some.At.DaysSinceEpoch()} {
		later := slices.DeleteFunc(slices.Clone(list), func(r *row) bool { return r.At.DaysSinceEpoch() < day })
		want := slices.MinFunc(later, func(a, b *row) int { return int(a.At.DaysSinceEpoch() - b.At.DaysSinceEpoch()) })
		if got, _ := l.FirstOfEarliestDay(day); got != want.Position {
			t.Fatalf("the first row from day %d is %v, want %v", day, got, want.Position)
		}
	}
}

// change returns a random change for logs, and applies it to the list.
func (g *generator) change(list *[]*row, isLocal bool) func(*Log) {
	switch n := g.IntN(10); {
	case n < 5 || len(*list) == 0:
		var rows []*row
		for range 1 + g.IntN(100) {
			rows = append(rows, g.next())
		}
		*list = append(*list, rows...)
		return func(l *Log) {
			for _, r := range rows {
				format.Append(l, r, isLocal)
			}
		}
	case n < 7:
		start := g.IntN(2) * g.IntN(len(*list))
		dropped := slices.Clone((*list)[start:min(len(*list), start+g.IntN(60))])
		*list = slices.Delete(*list, start, start+len(dropped))
		return func(l *Log) {
			for _, r := range dropped {
				if start == 0 {
					l.DropFirst()
				} else {
					format.Drop(l, r.Position)
				}
			}
		}
	case n < 9:
		number := (*list)[g.IntN(len(*list))].Number
		edit := func(r *row) Action {
			if r.Text = "[erased]"; r.Number != number {
				return Keep
			}
			return Replace + Action(r.Seq%2)
		}
		var edited []*row
		for _, r := range *list {
			if next := *r; edit(&next) == Replace {
				edited = append(edited, &next)
			} else if r.Number != number {
				edited = append(edited, r)
			}
		}
		*list = edited
		return func(l *Log) { format.Edit(l, Query{Keys: []Key{NumberKey(uint64(number))}}, edit) }
	}
	return format.Compact
}

// One node runs without a pause, and the other is often loaded from a snapshot. Both begin with local rows, as after an upgrade.
func TestLog_behavesLikePlainList(t *testing.T) {
	for seed := range uint64(tier.Count(2, 6)) {
		g := newGenerator(seed)
		var running, reloaded, published Log
		var list, publishedList []*row
		for step := range 60 {
			change := g.change(&list, uint64(step) < 10*((seed+1)%3))
			change(&running)
			change(&reloaded)
			if g.IntN(3) == 0 {
				reloaded = reload(t, &reloaded)
			}
			if !bytes.Equal(writeSummarizedLog(t, &running), writeSummarizedLog(t, &reloaded)) || running.StoredSize() != reloaded.StoredSize() {
				t.Fatalf("seed %d, step %d: the nodes have different segments", seed, step)
			}
			g.assertReads(t, []*Log{&running, &reloaded}[step%2], list)
			if g.IntN(4) == 0 {
				g.assertReads(t, &published, publishedList)
				published, publishedList = running, slices.Clone(list)
				tree.IncrementPublishCount()
			}
		}
	}
}

func TestAppend_leavesOtherCopiesOfPublishedLogUnchanged(t *testing.T) {
	g := newGenerator(1)
	var published Log
	var list []*row
	for range 2*maxSegmentRows + 3 {
		r := g.next()
		format.Append(&published, r, false)
		list = append(list, r)
		tree.IncrementPublishCount()
		var copies [2]Log
		var added [2][]*row
		for i := range copies {
			copies[i] = published
			if published.Len() > 1 {
				copies[i].DropFirst()
			}
			added[i] = []*row{g.next(), g.next()}
			format.Append(&copies[i], added[i][0], false)
			format.Append(&copies[i], added[i][1], false)
		}
		for i := range copies {
			assertRows(t, "copy", slices.Collect(format.OldestFirst(Query{From: added[i][0].Position}, copies[i])), added[i])
		}
	}
	assertRows(t, "published log", slices.Collect(format.OldestFirst(Query{}, published)), list)
}

func TestRead_mergesSeveralLogs(t *testing.T) {
	g := newGenerator(2)
	logs, list := make([]Log, 3), []*row(nil)
	for range 1000 {
		list = append(list, g.next())
		format.Append(&logs[g.IntN(2)], list[len(list)-1], false)
	}
	assertRows(t, "oldest first", slices.Collect(format.OldestFirst(Query{}, logs...)), list)
	slices.Reverse(list)
	assertRows(t, "newest first", slices.Collect(format.NewestFirst(Query{}, logs...)), list)
}

func TestRead_decodesOnlySegmentsThatMayMatch(t *testing.T) {
	var l Log
	const rows = 200 * maxSegmentRows
	for i := range uint32(rows) {
		format.Append(&l, &row{Position: Position{Seq: uint64(i + 1), At: directory.Time(i + 1)}, Number: i}, false)
	}
	for name, q := range map[string]Query{
		"position": At(Position{Seq: rows / 2}),
		"time":     {Since: rows / 2, Until: rows/2 + 1},
		"key":      {Keys: []Key{NumberKey(rows / 2)}},
	} {
		for _, isNewestFirst := range []bool{false, true} {
			r, segments := newReader(&l, &q, isNewestFirst), 0
			for s := range l.segmentsFrom(r.from) {
				if s.first.Before(r.before) && (q.Keys == nil || s.filter.mayContain(q.Keys[0])) {
					segments++
				}
			}
			if found := len(slices.Collect(format.Read(q, isNewestFirst, l))); segments > 3 || found == 0 || found > 3*maxSegmentRows {
				t.Errorf("a search by %s reads %d segments and finds %d rows", name, segments, found)
			}
		}
	}
}

func TestCompact_removesBytesOfDroppedRows(t *testing.T) {
	var l Log
	for i := range uint64(3 * maxSegmentRows) {
		format.Append(&l, &row{Position: Position{Seq: i + 1}, Text: fmt.Sprintf("<%d>", i+1)}, false)
	}
	l.DropFirst()
	format.Drop(&l, Position{Seq: maxSegmentRows + 1})
	has := func(seq int) bool { return bytes.Contains(writeLog(t, &l), fmt.Appendf(nil, "<%d>", seq)) }
	if !has(1) || !has(maxSegmentRows+1) {
		t.Fatal("the test needs hidden rows")
	}
	if format.Compact(&l); has(1) || has(maxSegmentRows+1) || !has(2) {
		t.Error("the dropped rows are still stored, or another row is lost")
	}
}
