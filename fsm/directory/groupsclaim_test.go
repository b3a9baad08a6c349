package directory_test

import (
	"net/url"
	"regexp"
	"testing"

	"domicile/fsm/directory"
)

// No team name can add a separator to an entry, and different names give different entries.
func FuzzGroupsClaimForTeam(f *testing.F) {
	for _, name := range []string{
		"Engineering", "Ops:administrator", "a,other:role:owner", "a b;c|d", "a+b", "a%20b", "\"\r\n", "Zürich", "\xff",
	} {
		f.Add(name)
	}
	entry := regexp.MustCompile(`^acme:team:([A-Za-z0-9._~%-]*)$`)
	f.Fuzz(func(t *testing.T, name string) {
		_, got := directory.GroupsClaimForTeam("acme", "team-1", name, directory.RoleMember)
		match := entry.FindStringSubmatch(got)
		if match == nil {
			t.Fatalf("%q has the entry %q", name, got)
		}
		if decoded, err := url.PathUnescape(match[1]); err != nil || decoded != name {
			t.Errorf("%q has the entry %q, which decodes to %q: %v", name, got, decoded, err)
		}
	})
}
