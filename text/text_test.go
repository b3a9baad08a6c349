package text_test

import (
	"strings"
	"testing"
	"time"

	"domicile/test/tier"
	"domicile/text"
	"domicile/text/texttest"
)

const rejected = texttest.Rejected

func parseAs(t *testing.T, kind, given string) string {
	t.Helper()
	k, ok := text.LookupKind(kind)
	if !ok {
		t.Fatalf("unknown kind %q", kind)
	}
	all, err := k.ParseList(given)
	if err != nil {
		return rejected
	}
	return strings.Join(all, " | ")
}

// Typed, pasted and scripted input is either normalized or rejected.
func TestKinds_normalizeOrRejectInput(t *testing.T) {
	for kind, spellings := range texttest.Spellings {
		if len(spellings) < 30 && kind != "prose" && kind != "exact" { // these two kinds do almost no normalization
			t.Errorf("%s has only %d examples", kind, len(spellings))
		}
		for given, want := range spellings {
			if got := parseAs(t, kind, given); got != want {
				t.Errorf("%s: %q was parsed as %q, want %q", kind, given, got, want)
			}
		}
	}
}

func TestParsePatterns(t *testing.T) {
	for given, want := range map[string]string{
		"eng-*, it": "eng-* | it", "eng-*; it": "eng-* | it", "eng-*,it,": "eng-* | it", "eng-*\nit\n": "eng-* | it",
		"eng-*\r\nit": "eng-* | it", "Eng *": "Eng *",
		" eng-* ": "eng-*", `"eng-*"`: "eng-*", "“eng-*”, „it“": "eng-* | it", "Site\u00a0A": "Site A",
		`"eng-*, it"`: "eng-* | it", "*": "*", "*-admins": "*-admins", "a*b*c": "a*b*c",
		"R&D (Berlin)": "R&D (Berlin)", "100% remote": "100% remote", "C++": "C++", "it": "it", "": "", " ": "",
		",": "", "cost-$5 off": "cost-$5 off",
		"^eng-.*$": rejected, "eng%": rejected, "%eng": rejected, "eng-.*": rejected, "^eng": rejected,
		"eng$": rejected, "it, eng%": rejected, "%eng%": rejected, ".*": rejected, "'^eng-.*$'": rejected,
	} {
		got := rejected
		if all, err := text.ParsePatterns(given); err == nil {
			got = strings.Join(all, " | ")
		} else if !strings.Contains(err.Error(), "with * as a wildcard") {
			t.Errorf("%q: %v", given, err)
		}
		if got != want {
			t.Errorf("%q was parsed as %q, want %q", given, got, want)
		}
	}
	if _, err := text.ParsePatterns("^eng-.*$"); err == nil || !strings.Contains(err.Error(), `such as "eng-*"`) {
		t.Errorf("the error does not suggest a pattern: %v", err)
	}
}

func TestParseDuration(t *testing.T) {
	const day = 24 * time.Hour
	for given, want := range map[string]time.Duration{
		"0": 0, "90s": 90 * time.Second, "8760h": 365 * day, "365d": 365 * day, "2w": 14 * day, "1w2d12h": 9*day + 12*time.Hour,
		"1.5d": 36 * time.Hour, ".5d": 12 * time.Hour, "-1h": -time.Hour, "1d250ms": day + 250*time.Millisecond,
		"0d": 0, "106751d": 106751 * day,
		" 90m ": 90 * time.Minute, "1 d": day, "365days": 365 * day, "365 days": 365 * day, "1 day": day,
		"12 hours": 12 * time.Hour, `"7d"`: 7 * day,
		"30\u00a0days": 30 * day, "1 day and 12 hours": 36 * time.Hour, "1 day, 12 hours": 36 * time.Hour,
		"2 Weeks": 14 * day, "7D": 7 * day, "12H": 12 * time.Hour,
		"45 min": 45 * time.Minute, "1h 30m": 90 * time.Minute, "90 sec": 90 * time.Second, "1 hr": time.Hour, "“2w”": 14 * day,
	} {
		if got, err := text.ParseDuration(given); err != nil || got != want {
			t.Errorf("ParseDuration(%q) = %s, %v; want %s", given, got, err, want)
		}
	}
	for _, given := range []string{
		"", " ", "1", "30", "d", "1y", "1 year", "3 months", "5M", "-1d", "1d-1h", "106752d", "99999999999999999999d",
		"1e3d", "٣d", "1d1", strings.Repeat("1d", 1000),
	} {
		if got, err := text.ParseDuration(given); err == nil {
			t.Errorf("ParseDuration(%q) = %s, want an error", given, got)
		}
	}
}

func TestParseTime(t *testing.T) {
	for given, want := range map[string]string{
		"2030-01-31T12:00:00Z": "2030-01-31T12:00:00Z", "2030-01-31T12:00:00+02:00": "2030-01-31T10:00:00Z",
		" 2030-01-31T12:00:00Z ": "2030-01-31T12:00:00Z",
		"2030-01-31T12:00":       "2030-01-31T12:00:00Z", "2030-01-31T12:00:30": "2030-01-31T12:00:30Z",
		"2030-01-31 12:00":    "2030-01-31T12:00:00Z",
		"2030-01-31 12:00:30": "2030-01-31T12:00:30Z", "2030-01-31 12:00 UTC": "2030-01-31T12:00:00Z",
		"2030-01-31 12:00Z": "2030-01-31T12:00:00Z", "2030-01-31 12:00:00+02:00": "2030-01-31T10:00:00Z",
		"2030-01-31": "2030-02-01T00:00:00Z", "2030-1-31": "2030-02-01T00:00:00Z", "2030/01/31": "2030-02-01T00:00:00Z",
		"31.01.2030": "2030-02-01T00:00:00Z",
		"31.1.2030":  "2030-02-01T00:00:00Z", "31 Jan 2030": "2030-02-01T00:00:00Z",
		"31 January 2030": "2030-02-01T00:00:00Z", "Jan 31, 2030": "2030-02-01T00:00:00Z",
		"January 31, 2030": "2030-02-01T00:00:00Z", "20300131": "2030-02-01T00:00:00Z",
		`"2030-01-31"`: "2030-02-01T00:00:00Z", "2030-12-31": "2031-01-01T00:00:00Z",
		"2028-02-29": "2028-03-01T00:00:00Z",
		"":           rejected, "soon": rejected, "01/02/2030": rejected, "2030": rejected, "2029-02-29": rejected,
		"31.01.30": rejected, "12:00": rejected, "2030-01-31T25:00:00Z": rejected,
		"2030-01-31, 2030-02-01": rejected,
	} {
		got := rejected
		if at, err := text.ParseTime(given); err == nil {
			got = at.UTC().Format(time.RFC3339)
		}
		if got != want {
			t.Errorf("ParseTime(%q) = %s, want %s", given, got, want)
		}
	}
	if begin, err := text.ParseDate("2030-01-31"); err != nil || begin.Format(time.RFC3339) != "2030-01-31T00:00:00Z" {
		t.Errorf("ParseDate returned %s, %v", begin, err)
	}
}

func TestParseChoices(t *testing.T) {
	allowed := []string{"sign-in", "domains", "changes_requested", "DELETE"}
	for given, want := range map[string]string{
		"sign-in": "sign-in", "Sign-In": "sign-in", "sign_in": "sign-in", "sign in": "sign-in", " sign-in ": "sign-in",
		`"sign-in"`:        "sign-in",
		"sign-in, domains": "sign-in | domains", "sign-in;domains": "sign-in | domains",
		"domains sign-in": "domains | sign-in", "“domains”": "domains", `"sign-in, domains"`: "sign-in | domains",
		"changes requested": "changes_requested", "Changes-Requested": "changes_requested", "delete": "DELETE",
		"": rejected, "signin": rejected, "sign-in, teams": rejected, ",": rejected,
	} {
		got := rejected
		if all, err := text.ParseChoices(given, allowed); err == nil {
			got = strings.Join(all, " | ")
		}
		if got != want {
			t.Errorf("ParseChoices(%q) = %s, want %s", given, got, want)
		}
	}
}

// FuzzKindParse checks that every parser is idempotent, and that it stays fast when the input is repeated ten times.
func FuzzKindParse(f *testing.F) {
	for kind, spellings := range texttest.Spellings {
		for given := range spellings {
			f.Add(kind, given)
		}
	}
	f.Fuzz(func(t *testing.T, kind, given string) {
		k, ok := text.LookupKind(kind)
		if !ok {
			return
		}
		start := tier.CPUTime(t)
		one, err := k.Parse(strings.Repeat(given, 10))
		if all, listErr := k.ParseList(given); listErr == nil && err == nil {
			for _, part := range append(all, one) {
				if reparsed, err := k.Parse(part); err != nil || reparsed != part {
					t.Errorf("%s: %q parses as %q, which parses as %q, %v", kind, given, part, reparsed, err)
				}
			}
		}
		if took := tier.CPUTime(t) - start; took > time.Second && len(given) < 10_000 {
			t.Errorf("%s: %d bytes took %s", kind, len(given), took)
		}
	})
}

func FuzzParseDuration(f *testing.F) {
	for _, seed := range []string{
		"365d", "2w", "1w2d3h4m5s6ms7us8ns", "9223372036854775807ns", ".d", "1.d", "-2w", "1 day, 2 hours",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, given string) {
		d, err := text.ParseDuration(given)
		if err != nil {
			return
		}
		if reparsed, err := text.ParseDuration(d.String()); err != nil || reparsed != d {
			t.Fatalf("%q parses as %s, which parses as %s, %v", given, d, reparsed, err)
		}
		if std, err := time.ParseDuration(given); err == nil && std != d {
			t.Fatalf("%q: the standard library returns %s, but got %s", given, std, d)
		}
	})
}
