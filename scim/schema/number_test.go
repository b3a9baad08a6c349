package schema

import (
	"encoding/json"
	"testing"
)

func TestToInt64(t *testing.T) {
	for text, want := range map[json.Number]int64{
		"12": 12, "12.0": 12, "12.000": 12, "1.2E1": 12, "1200e-2": 12, "0.12e+2": 12, "-12.0": -12, "120": 120,
		"1.2345678E7": 12345678,
		"0":           0, "-0.0": 0, "0e99999999999999999999": 0, "9007199254740993.0": 9007199254740993,
		"9223372036854775807": 1<<63 - 1, "-9223372036854775808.0": -1 << 63, "1e18": 1e18,
	} {
		if got, ok := ToInt64(text); !ok || got != want {
			t.Errorf("%s is %d, %t; want %d", text, got, ok, want)
		}
	}
	for _, text := range []json.Number{
		"12.5", "0.99999999999999999999", "9223372036854775808", "1e19", "1e99999999999999999999",
		"1e-99999999999999999999", "12e-1",
	} {
		if got, ok := ToInt64(text); ok {
			t.Errorf("%s is %d", text, got)
		}
	}
}

// Equal values have the same key, regardless of their notation.
func TestValueKey_ignoresNotation(t *testing.T) {
	for _, c := range []struct {
		typ         Type
		a, b, other any
	}{
		{TypeDecimal, json.Number("1.50"), json.Number("15e-1"), json.Number("1.5000000000000000001")},
		{TypeDateTime, "2026-01-31T12:00:00Z", "2026-01-31T14:00:00.0+0200", "2026-01-31T12:00:00.1Z"},
	} {
		a := &Attribute{Type: c.typ}
		if ValueKey(a, c.a) != ValueKey(a, c.b) || ValueKey(a, c.a) == ValueKey(a, c.other) {
			t.Errorf("want equal keys for %v and %v, and a different key for %v", c.a, c.b, c.other)
		}
	}
}
