package wire_test

import (
	"bytes"
	"errors"
	"math"
	"slices"
	"testing"

	"domicile/fsm/levels"
	"domicile/fsm/wire"
)

func TestWriter_roundTrip(t *testing.T) {
	fixed := [4]byte{1, 2, 3, 4}
	w := wire.NewWriter(nil)
	for _, v := range []uint64{0, 1, 127, 128, 300, math.MaxUint32, math.MaxUint64} {
		w.Uint(v)
	}
	for _, v := range []int64{0, -1, 1, -64, 64, math.MinInt64, math.MaxInt64} {
		w.Int(v)
	}
	w.Bool(true)
	w.Bool(false)
	w.Text("grüße")
	w.Blob([]byte{0, 255})
	w.Fixed(fixed[:])
	writeTexts(w, []string{"a", "", "b"})
	writeTexts(w, nil)

	r := wire.NewReader(string(w.Bytes()))
	for _, want := range []uint64{0, 1, 127, 128, 300, math.MaxUint32, math.MaxUint64} {
		if got := r.Uint(); got != want {
			t.Errorf("Uint is %d, want %d", got, want)
		}
	}
	for _, want := range []int64{0, -1, 1, -64, 64, math.MinInt64, math.MaxInt64} {
		if got := r.Int(); got != want {
			t.Errorf("Int is %d, want %d", got, want)
		}
	}
	if !r.Bool() || r.Bool() {
		t.Error("booleans did not round-trip")
	}
	if got := r.Text(); got != "grüße" {
		t.Errorf("Text is %q", got)
	}
	if got := r.Blob(); string(got) != "\x00\xff" {
		t.Errorf("Blob is %q", got)
	}
	var gotFixed [4]byte
	if r.Fixed(gotFixed[:]); gotFixed != fixed {
		t.Errorf("Fixed is %v", gotFixed)
	}
	if got := readTexts(r); !slices.Equal(got, []string{"a", "", "b"}) {
		t.Errorf("Texts are %q", got)
	}
	if got := readTexts(r); got != nil {
		t.Errorf("an empty list is %q, want nil", got)
	}
	if err := r.Finish(); err != nil {
		t.Error(err)
	}
}

// A record from an older release lacks the fields that were added later. They must be read as zero values.
func TestReader_readsMissingFieldsAsZero(t *testing.T) {
	w := wire.NewWriter(nil)
	w.Uint(7)
	r := wire.NewReader(string(w.Bytes()))
	fixed := [2]byte{8, 9}
	if r.Uint() != 7 || r.Uint() != 0 || r.Int() != 0 || r.Bool() || r.Text() != "" || r.ListLen() != 0 ||
		readTexts(r) != nil {
		t.Error("a missing field is not zero")
	}
	if r.Fixed(fixed[:]); fixed != [2]byte{8, 9} {
		t.Error("a missing fixed field was overwritten")
	}
	if err := r.Finish(); err != nil {
		t.Error(err)
	}
}

func TestReader_rejectsMalformedInput(t *testing.T) {
	long := bytes.Repeat([]byte{0x80}, 10)
	cases := map[string]struct {
		input string
		read  func(*wire.Reader)
	}{
		"truncated varint":          {"\x80", func(r *wire.Reader) { r.Uint() }},
		"varint of 11 bytes":        {string(long) + "\x01", func(r *wire.Reader) { r.Uint() }},
		"varint above 64 bits":      {string(long[:9]) + "\x02", func(r *wire.Reader) { r.Uint() }},
		"boolean 2":                 {"\x02", func(r *wire.Reader) { r.Bool() }},
		"text too long":             {"\x05abc", func(r *wire.Reader) { r.Text() }},
		"text of 2^64-1":            {string(bytes.Repeat([]byte{0xff}, 9)) + "\x01", func(r *wire.Reader) { r.Text() }},
		"truncated fixed field":     {"abc", func(r *wire.Reader) { r.Fixed(make([]byte, 4)) }},
		"count exceeds input":       {"\x7fabc", func(r *wire.Reader) { r.ListLen() }},
		"truncated list":            {"\x02\x05ab", func(r *wire.Reader) { readTexts(r) }},
		"trailing bytes":            {"\x01\x01", func(r *wire.Reader) { r.Uint() }},
		"truncated record":          {"\x01\x01\x80", func(r *wire.Reader) { readPoints(r) }},
		"trailing bytes in record":  {"\x01\x03\x01\x02\x03", func(r *wire.Reader) { readPoints(r) }},
		"truncated list of records": {"\x02\x02\x01\x02\x05", func(r *wire.Reader) { readPoints(r) }},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			r := wire.NewReader(c.input)
			c.read(r)
			if err := r.Finish(); !errors.Is(err, wire.ErrMalformed) {
				t.Errorf("error is %v, want ErrMalformed", err)
			}
			if r.Uint() != 0 || r.Text() != "" || r.Len() != 0 {
				t.Error("the reader returned data after an error")
			}
		})
	}
}

func writeTexts(w *wire.Writer, texts []string) { wire.TextList(wire.ForWriter(w), &texts) }

func readTexts(r *wire.Reader) []string {
	texts := wire.Read(r, wire.TextList[string])
	return *texts
}

type point struct{ x, y uint64 }

func readOrWritePoint(f wire.Fields, p *point) {
	wire.Uint(f, &p.x)
	wire.Uint(f, &p.y)
}

func readOrWritePoints(f wire.Fields, points *[]point) { wire.List(f, points, readOrWritePoint) }
func writePoints(w *wire.Writer, points []point)       { readOrWritePoints(wire.ForWriter(w), &points) }
func readPoints(r *wire.Reader) []point                { return *wire.Read(r, readOrWritePoints) }

func TestList(t *testing.T) {
	points := []point{{1, 300}, {0, 0}, {7, 8}}
	w := wire.NewWriter(nil)
	writePoints(w, points)
	writePoints(w, nil)
	// Simulate an older release that does not write the y field.
	wire.List(wire.ForWriter(w), &points, func(f wire.Fields, p *point) { wire.Uint(f, &p.x) })
	r := wire.NewReader(string(w.Bytes()))
	if got := readPoints(r); !slices.Equal(got, points) {
		t.Errorf("list %v", got)
	}
	if got := readPoints(r); got != nil {
		t.Errorf("an empty list is %v, want nil", got)
	}
	if got := readPoints(r); !slices.Equal(got, []point{{1, 0}, {0, 0}, {7, 0}}) {
		t.Errorf("a list of older records is %v", got)
	}
	if err := r.Finish(); err != nil {
		t.Error(err)
	}
}

// FuzzFieldRoundTrip decodes random input as a random sequence of field types. Decoding must not panic, and the decoded values
// must survive a round trip.
func FuzzFieldRoundTrip(f *testing.F) {
	f.Add([]byte{0, 1, 2, 3, 4, 5}, []byte("\x01\x02\x01\x03abc\x04wxyz\x01\x01a"))
	f.Add([]byte{6, 0}, []byte("\x02\x02\x01\x02\x01\x03\x09"))
	f.Add([]byte{5, 5, 5}, bytes.Repeat([]byte{0xff}, 40))
	f.Fuzz(func(t *testing.T, plan, input []byte) {
		first, w := reencodeFields(plan, wire.NewReader(string(input)))
		if first == nil {
			return
		}
		second, _ := reencodeFields(plan, wire.NewReader(string(w.Bytes())))
		if !slices.Equal(first, second) {
			t.Errorf("read %q, but got %q after a round trip", first, second)
		}
	})
}

// reencodeFields reads one field from r for each byte of plan, which selects the field type, and writes the fields to a
// new Writer. It returns each field's encoding and the Writer, or nil for both if the input is malformed.
func reencodeFields(plan []byte, r *wire.Reader) ([]string, *wire.Writer) {
	w := wire.NewWriter(nil)
	fields := []string{}
	for _, step := range plan {
		start := len(w.Bytes())
		switch step % 7 {
		case 0:
			w.Uint(r.Uint())
		case 1:
			w.Int(r.Int())
		case 2:
			w.Bool(r.Bool())
		case 3:
			w.Text(r.Text())
		case 4:
			var b [4]byte
			r.Fixed(b[:])
			w.Fixed(b[:])
		case 5:
			writeTexts(w, readTexts(r))
		case 6:
			writePoints(w, readPoints(r))
		}
		fields = append(fields, string(w.Bytes()[start:]))
	}
	if r.Err() != nil {
		return nil, nil
	}
	return fields, w
}

// The level that a record requires is the highest level of any nonzero field. This includes fields in lists and nested
// records.
func TestWriter_tracksRequiredLevel(t *testing.T) {
	record := func(second, third uint64) func(wire.Fields) {
		return func(f wire.Fields) {
			f.Later(levels.V0_2, func(f wire.Fields) {
				wire.Uint(f, &second)
				f.Later(levels.V0_5, func(f wire.Fields) { wire.Uint(f, &third) })
			})
		}
	}
	for _, c := range []struct{ second, third, level uint64 }{{0, 0, 0}, {1, 0, 2}, {0, 1, 5}, {1, 1, 5}} {
		fields := record(c.second, c.third)
		for name, write := range map[string]func(wire.Fields){
			"alone":   fields,
			"nested":  func(f wire.Fields) { f.Nested(fields) },
			"in list": func(f wire.Fields) { wire.List(f, &[]bool{true}, func(f wire.Fields, _ *bool) { fields(f) }) },
		} {
			w := wire.NewWriter(nil)
			if write(wire.ForWriter(w)); w.Level() != c.level {
				t.Errorf("%s, fields %d and %d: level is %d, want %d", name, c.second, c.third, w.Level(), c.level)
			}
			if w.Reset(); w.Level() != 0 {
				t.Error("Reset did not clear the level")
			}
		}
	}
}
