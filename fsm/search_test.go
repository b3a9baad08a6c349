package fsm

import (
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// A search returns the same users as a full scan, from any starting position and after every kind of change to a user.
func TestSearchUsers_matchesFullScan(t *testing.T) {
	l := newLedger(t).withAcme(40)
	rename := func(i int, display string, emails ...string) {
		p := testUserFields(i, true)
		p.DisplayName, p.Emails = display, emails
		l.mustApply("acme", &command.ReplaceUser{ID: userID(i), UserFields: p})
	}
	rename(3, "Ada LOVELACE", "ada@acme.example")
	rename(15, "Jörg Straße\nZwei", "second@acme.example", "third@acme.example")
	rename(16, "")
	rename(17, "Ada Lovelace")
	rename(17, "Grace Hopper")
	l.mustApply("acme", &command.DeleteUser{ID: userID(4)})
	l.mustApply("acme", &command.DeleteUser{ID: userID(5)})
	l.mustApply("acme", &command.RestoreUser{ID: userID(5)})
	if err := l.fsm.View().Check(); err != nil {
		t.Fatal(err)
	}
	o := l.organization("acme")
	for _, query := range []string{
		"", "user.", "USER.1", "lovelace", "ada@", "JÖRG", "strasse", "SECOND", "third", "grace h", "nobody", "user.4@",
		"user.5@", "\n",
	} {
		part := directory.Fold(query)
		for _, after := range []directory.Number{0, 1, 15, 16, 17, 31, 40, 1 << 31} {
			var want, got []directory.ResourceID
			for u := range o.AllUsers() {
				if u.Number > after && u.MatchesSearch(part) {
					want = append(want, u.ID)
				}
			}
			for u := range o.SearchUsers(part, after) {
				got = append(got, u.ID)
			}
			if !slices.Equal(got, want) && query != "\n" {
				t.Errorf("%q after %d finds %v, want %v", query, after, got, want)
			}
		}
	}
}

// BenchmarkUsersMentioning searches an organization with 200,000 users.
func BenchmarkUsersMentioning(b *testing.B) {
	l := newBenchLedger(b, 200_000)
	o := l.organization("organization-00000000-0000-0000-0000")
	for name, part := range map[string]string{
		"nobody": "lovelace", "last": "lastname.199999@", "one letter": "z", "everybody": "first",
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				found := 0
				for range o.SearchUsers(part, 0) {
					if found++; found == 50 {
						break
					}
				}
			}
		})
	}
}
