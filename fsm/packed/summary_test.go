package packed

import (
	"errors"
	"math"
	"reflect"
	"slices"
	"testing"

	"domicile/fsm/directory"
	"domicile/fsm/wire"
	"domicile/test/tier"
)

func assertSameLog(t *testing.T, got, want *Log) {
	t.Helper()
	if got.first != want.first || got.rows != want.rows || got.hidden != want.hidden || got.size != want.size || got.times != want.times {
		t.Fatalf("the log is %+v, want %+v", got, want)
	}
	if !reflect.DeepEqual(slices.Collect(got.segmentsFrom(Position{})), slices.Collect(want.segmentsFrom(Position{}))) {
		t.Fatal("the logs have different segments")
	}
}

func TestReadSegment_summaryGivesTheSameLogAsTheRows(t *testing.T) {
	for seed := range uint64(tier.Count(2, 6)) {
		g := newGenerator(seed)
		var running Log
		var list []*row
		for range 20 {
			g.change(&list, false)(&running)
			walked, walkErr := readLog(Log{}, writeLog(t, &running), LeaveSummary)
			trusted, trustErr := readLog(Log{}, writeSummarizedLog(t, &running), TrustSummary)
			verified, verifyErr := readLog(Log{}, writeSummarizedLog(t, &running), VerifySummary)
			if err := errors.Join(walkErr, trustErr, verifyErr); err != nil {
				t.Fatalf("seed %d: %v", seed, err)
			}
			assertSameLog(t, &trusted, &walked)
			assertSameLog(t, &verified, &walked)
			g.assertReads(t, &trusted, list)
		}
	}
}

func TestReadSegment_rejectsWrongSummaryUnlessItIsTrusted(t *testing.T) {
	for name, damage := range map[string]func(*segment){
		"rows":     func(s *segment) { s.rows-- },
		"last":     func(s *segment) { s.last.Seq-- },
		"earliest": func(s *segment) { s.times.earliest++ },
		"latest":   func(s *segment) { s.times.latest-- },
		"lag":      func(s *segment) { s.times.lag++ },
	} {
		l, _ := newSampleLog(maxSegmentRows + 2)
		damage(l.firstSegment())
		frames := writeSummarizedLog(t, &l)
		if _, err := readLog(Log{}, frames, VerifySummary); !errors.Is(err, wire.ErrMalformed) {
			t.Errorf("%s: got %v", name, err)
		}
		// That the summary is believed shows that the rows were not visited.
		if trusted, err := readLog(Log{}, frames, TrustSummary); err != nil || format.Check(&trusted, nil) == nil {
			t.Errorf("%s: the summary was rejected (%v), or Check found nothing", name, err)
		}
	}
}

func TestTimeRange_ofPartsEqualsThatOfAllRows(t *testing.T) {
	g := newGenerator(1)
	samples := []directory.Time{math.MinInt64, -maxTime, -5, 0, 1, 2, 30, 31, 500, 9000, maxTime, math.MaxInt64}
	for range 2000 {
		var times []directory.Time
		var all, part, want timeRange
		for parts := range 1 + g.IntN(3) {
			for rows := range 1 + g.IntN(2) {
				times = append(times, samples[g.IntN(len(samples))])
				part.extend(timeRangeOf(times[len(times)-1]), rows == 0)
			}
			all.extend(part, parts == 0)
		}
		want.earliest, want.latest = slices.Min(times), slices.Max(times)
		for i, at := range times {
			want.lag = max(want.lag, slices.Max(times[:i+1])-at)
		}
		if want.earliest < -maxTime || want.latest > maxTime {
			want.lag = maxTime + 1
		}
		if all != want {
			t.Fatalf("%v: got %+v, want %+v", times, all, want)
		}
	}
}
