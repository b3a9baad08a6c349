package schema

import (
	"testing"
	"time"
)

func TestParseTime(t *testing.T) {
	for text, want := range map[string]string{
		"2026-01-31T12:00:00Z": "2026-01-31T12:00:00Z", "2026-01-31T12:00:00": "2026-01-31T12:00:00Z",
		"2026-01-31":                          "2026-01-31T00:00:00Z",
		"2026-01-31T12:00:00.1234567891+0200": "2026-01-31T10:00:00.123456789Z",
		"2026-01-31T12:00:00-02:30":           "2026-01-31T14:30:00Z",
		"2026-01-31T12:00:00 02:00":           "2026-01-31T10:00:00Z", "2026-01-31 12:00": "2026-01-31T12:00:00Z",
		"2026-01-31+14:00":    "2026-01-30T10:00:00Z",
		"2026-01-31T24:00:00": "2026-02-01T00:00:00Z", " 2026-01-31t12:00:00z ": "2026-01-31T12:00:00Z",
		"2024-02-29T12:00:00+02": "2024-02-29T10:00:00Z",
	} {
		if at, ok := ParseTime(text); !ok || at.UTC().Format(time.RFC3339Nano) != want {
			t.Errorf("%s is %s, %t; want %s", text, at, ok, want)
		}
	}
	for _, text := range []string{
		"", "soon", "31.01.2026", "2026-02-30", "2026-13-01", "2026-01-31T25:00:00", "2026-01-31T24:00:01",
		"2026-01-31T12:60:00", "2026-01-31T12", "1769860800", "2026-01-31T12:00:00+1500",
	} {
		if at, ok := ParseTime(text); ok {
			t.Errorf("%q is %s", text, at)
		}
	}
}

// FuzzParseTime checks that every parsed time survives a round trip through RFC 3339 format.
func FuzzParseTime(f *testing.F) {
	for _, text := range []string{
		"2026-01-31", "2026-01-31T24:00:00.0+0200", "-0044-03-15T12:00:00", "2026-01-31 12:00 02:00",
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		at, ok := ParseTime(text)
		if !ok || at.UTC().Year() < 0 || at.UTC().Year() > 9999 {
			return
		}
		if reparsed, ok := ParseTime(at.UTC().Format(time.RFC3339Nano)); !ok || !reparsed.Equal(at) {
			t.Errorf("%q is %s, then %s", text, at, reparsed)
		}
	})
}
