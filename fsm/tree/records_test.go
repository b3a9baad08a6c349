package tree

import (
	"fmt"
	"testing"

	"domicile/fsm/directory"
)

// Each case corrupts one index directly, bypassing the methods of Records. The consistency check must detect all of
// them.
func TestCheckRecords_detectsInconsistentIndexes(t *testing.T) {
	for name, corrupt := range map[string]func(*Records[directory.User]){
		"nothing": func(*Records[directory.User]) {},
		"another record by id": func(r *Records[directory.User]) {
			Set(&r.ids, idRow[directory.User]{hashID("ada"), &directory.User{ID: "ada"}})
		},
		"a stale id": func(r *Records[directory.User]) {
			Set(&r.ids, idRow[directory.User]{hashID("bob"), &directory.User{ID: "bob"}})
		},
		"active in order only": func(r *Records[directory.User]) {
			Set(&r.order, orderRow[directory.User]{
				source: directory.SourceSCIM, active: true, number: 1, record: &directory.User{ID: "ada"},
			})
		},
		"a wrong count": func(r *Records[directory.User]) { r.counts[directory.SourceSCIM]++ },
	} {
		users := NewRecords(func(u *directory.User) RecordKeys { return RecordKeys{u.ID, u.Number, u.Source, u.Active} })
		users.Set(&directory.User{ID: "ada", Number: 1, Source: directory.SourceSCIM}, nil)
		corrupt(&users)
		if err := CheckRecords(&users); (err == nil) != (name == "nothing") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// This test covers both strategies of FilterNumbersBySource: scanning all rows between the first and the last number, and
// looking up each number separately.
func TestRecords_filtersNumbersBySourceAndStatus(t *testing.T) {
	users := NewRecords(func(u *directory.User) RecordKeys { return RecordKeys{u.ID, u.Number, u.Source, u.Active} })
	for i := range directory.Number(1000) {
		users.Set(&directory.User{
			ID: directory.ResourceID(fmt.Sprint(i)), Number: 2*i + 1, Source: directory.SourceSCIM, Active: i%3 == 0,
		}, nil)
	}
	users.Set(&directory.User{ID: "root", Number: 4, Source: directory.SourceRoot, Active: true}, nil)
	for name, c := range map[string]struct {
		numbers     []directory.Number
		all, active string
	}{
		"none":                 {nil, "[]", "[]"},
		"close together":       {[]directory.Number{0, 1, 2, 3, 4, 5, 7}, "[1 3 5 7]", "[1 7]"},
		"far apart":            {[]directory.Number{3, 4, 1999, 2001}, "[3 1999]", "[1999]"},
		"past the last record": {[]directory.Number{3000, 3001}, "[]", "[]"},
		"another source":       {[]directory.Number{4}, "[]", "[]"},
	} {
		all := fmt.Sprint(FilterNumbersBySource(&users, directory.SourceSCIM, c.numbers, false))
		active := fmt.Sprint(FilterNumbersBySource(&users, directory.SourceSCIM, c.numbers, true))
		if all != c.all || active != c.active {
			t.Errorf("%s: %s, active %s", name, all, active)
		}
	}
}

func TestRecords_ByID_handlesHashCollisions(t *testing.T) {
	users := NewRecords(func(u *directory.User) RecordKeys { return RecordKeys{ID: u.ID} })
	for i := range 200 { // more items than fit in one B-tree node
		Set(&users.ids, idRow[directory.User]{hashID("ada"), &directory.User{ID: directory.ResourceID(fmt.Sprint("b", i))}})
	}
	if user, ok := users.ByID("ada"); ok {
		t.Errorf("found %s", user.ID)
	}
	users.Set(&directory.User{ID: "ada"}, nil)
	if user, ok := users.ByID("ada"); !ok || user.ID != "ada" {
		t.Errorf("found %v", user)
	}
}

func TestResolveSequentialIDs(t *testing.T) {
	users := NewRecords(func(u *directory.User) RecordKeys { return RecordKeys{u.ID, u.Number, u.Source, u.Active} })
	for i, id := range "abcdefghij" {
		users.Set(&directory.User{
			ID: directory.ResourceID(id), Number: directory.Number(i + 1), Source: directory.SourceSCIM,
		}, nil)
	}
	for ids, want := range map[string]string{
		"a": "[1]", "bcd": "[2 3 4]", "aei": "[1 5 9]", "af": "[1]", "cb": "[3]", "cc": "[3]", "ijx": "[9 10]",
		"axb": "[1]", "xa": "[]",
	} {
		var list []directory.ResourceID
		for _, id := range ids {
			list = append(list, directory.ResourceID(id))
		}
		if got := fmt.Sprint(ResolveSequentialIDs(&users, list)); got != want {
			t.Errorf("%s: %s, want %s", ids, got, want)
		}
	}
}
