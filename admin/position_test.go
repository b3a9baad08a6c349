package admin

import "testing"

func FuzzParseSessionPosition(f *testing.F) {
	for _, seed := range []string{"1.2.a", "", "1.2", "-1.2.a", "1.2.a.b", "4294967296.1.a", "01.2.a"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if p, ok := parseSessionPosition(text); ok && p.String() != text {
			t.Errorf("%q was parsed as %q", text, p)
		}
	})
}
