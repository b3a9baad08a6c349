package packed

import (
	"bytes"
	"encoding/hex"
	"flag"
	"os"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "rewrite the golden files; allowed only for an encoding that no release has")

// shortTexts maps strings to their size in a segment.
var shortTexts = map[string]int{
	"":                                     1,
	"2819c223-7f76-453a-919d-413861904646": 17,
	"token:2819c223-7f76-453a-919d-413861904646": 23,
	"8a2fe5cd91e00a834e0cd29b7d1ff36a":           17,
	"192.0.2.7":                                  5,
	"2001:db8::8:800":                            10,
	"2001:db8:1:2:3:4:5:6":                       18,
	"::ffff:1":                                   6,
	"2001:db8::":                                 6,
}

// textSamples has a string of each kind, and strings that only look like one.
var textSamples = []string{
	"", "a", "Firefox on Linux", "Zoë Müller", "\x00", "\xff\xfe", "@", "a@", "a@b@c",
	"2819c223-7f76-453a-919d-413861904646", "2819C223-7F76-453A-919D-413861904646", "2819c223-7f76-453a-919d_413861904646",
	"2819c223-7f76-453a-919d-413861904600", "a-much-too-long-prefix:2819c223-7f76-453a-919d-413861904646",
	"8a2fe5cd91e00a834e0cd29b7d1ff36a", "00000000", "0000000", "4F2A9C01", "12345678",
	"192.0.2.7", "192.0.2.07", "256.0.0.1", "1.2.3", "1.2.3.", "...", "0.0.0.0",
	"2001:db8::8:800", "2001:0db8::1", "2001:db8:1:2:3:4:5:6", "::1", "::", "1::2::3", "1:2", "12345::1", "::ffff:192.0.2.7", ":1:2",
}

func TestText_storesCommonValuesInFewBytes(t *testing.T) {
	for text, want := range shortTexts {
		f := &Fields{isWriting: true}
		if UniqueText(f, &text); len(f.out) != want {
			t.Errorf("%q takes %d bytes, want %d", text, len(f.out), want)
		}
	}
}

func FuzzText(f *testing.F) {
	for _, text := range textSamples {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var l Log
		var want []*row
		for seq := range uint64(2) { // The second row has references.
			want = append(want, &row{Position: Position{Seq: seq + 1}, Kind: text, ID: text, Name: text, Text: text, List: []string{text, ""}})
			format.Append(&l, want[seq], false)
		}
		assertRows(t, text, slices.Collect(format.OldestFirst(Query{}, l)), want)
	})
}

func newSampleLog(rows int) (l Log, list []*row) {
	g := newGenerator(2026)
	for range rows {
		list = append(list, g.next())
		format.Append(&l, list[len(list)-1], false)
	}
	l.DropFirst()
	return l, list[1:]
}

// Nodes compare digests of these bytes, and backups contain them.
func TestSegments_golden(t *testing.T) {
	const path = "testdata/segments.hex"
	l, list := newSampleLog(maxSegmentRows + 10)
	got := writeLog(t, &l)
	if *update {
		var lines strings.Builder
		for line := range slices.Chunk(got, 64) {
			lines.WriteString(hex.EncodeToString(line) + "\n")
		}
		if err := os.WriteFile(path, []byte(lines.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	want, err := hex.DecodeString(strings.Join(strings.Fields(string(text)), ""))
	if err != nil || !bytes.Equal(got, want) {
		t.Fatalf("the encoding has changed (%v)", err)
	}
	loaded, err := readLog(Log{}, want, LeaveSummary)
	if err != nil {
		t.Fatal(err)
	}
	assertRows(t, "golden file", slices.Collect(format.OldestFirst(Query{}, loaded)), list)
}

// Archives come from other clusters, so their segments are untrusted.
func FuzzReadSegment(f *testing.F) {
	for _, rows := range []int{2, 10, maxSegmentRows + 2} {
		l, _ := newSampleLog(rows)
		f.Add(writeLog(f, &l))
		f.Add(writeSummarizedLog(f, &l))
	}
	f.Fuzz(func(t *testing.T, frames []byte) {
		trusted, trustErr := readLog(Log{}, frames, TrustSummary)
		l, err := readLog(Log{}, frames, VerifySummary)
		if err != nil {
			return
		}
		if trustErr != nil {
			t.Fatalf("valid segments are rejected when they are trusted: %v", trustErr)
		}
		assertSameLog(t, &trusted, &l)
		rows, isValid := slices.Collect(format.OldestFirst(Query{}, l)), format.Check(&l, nil) == nil
		if len(rows) > l.Len() {
			t.Fatalf("read %d of %d rows", len(rows), l.Len())
		}
		if format.Compact(&l); isValid {
			assertRows(t, "compacted log", slices.Collect(format.OldestFirst(Query{}, l)), rows)
		}
	})
}

func TestCheck_detectsDamagedSegments(t *testing.T) {
	for name, damage := range map[string]func(*segment){
		"filter without a key": func(s *segment) { s.filter = filter(make([]byte, len(s.filter))) },
		"reference out of range": func(s *segment) {
			var last slot
			for last = range s.allSlots {
			}
			s.data[last.fields], s.data[last.fields+1], s.data[last.fields+2], s.data[last.fields+3] = 1, 0xff, 0xff, 0x7f
		},
		"wrong count": func(s *segment) { s.rows++ },
	} {
		l, _ := newSampleLog(2 * maxSegmentRows)
		if damage(l.firstSegment()); format.Check(&l, nil) == nil {
			t.Errorf("%s: Check found nothing", name)
		}
	}
}
