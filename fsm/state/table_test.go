package state

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

func cloneRecord[P any](record P) P {
	other := reflect.New(reflect.TypeOf(record).Elem())
	other.Elem().Set(reflect.ValueOf(record).Elem())
	return other.Interface().(P)
}

// corruption describes one way to make a table inconsistent by bypassing its methods.
type corruption struct {
	name  string
	apply func(s *State, o *Organization)
}

// listCorruptions returns the ways to corrupt the table. View.Check must detect each of them. Pass true for an organization
// table, and false for a region table.
func (t *tablePart[P]) listCorruptions(local bool) (all []corruption) {
	storeOf := func(s *State, o *Organization) writableStore {
		if local {
			return o
		}
		return s
	}
	trees := map[string]func(*State, *Organization) *tree.Of[P]{}
	for i, idx := range t.indexes {
		trees[fmt.Sprintf("index %d", i)] = func(s *State, o *Organization) *tree.Of[P] {
			st := storeOf(s, o)
			return &t.writableSetForIndex(st, idx).indexes[i]
		}
	}
	for name, treeOf := range trees {
		all = append(all,
			corruption{name + " is empty", func(s *State, o *Organization) { clearTree(treeOf(s, o)) }},
			corruption{name + " has another record", func(s *State, o *Organization) {
				rows := treeOf(s, o)
				first, ok := (*rows).Min()
				if !ok {
					panic("the sample has no such record")
				}
				tree.Set(rows, cloneRecord(first))
			}})
	}
	if t.hashes != nil {
		all = append(all, corruption{
			"the hash index is empty",
			func(s *State, o *Organization) { clearTree(&t.writableSet(storeOf(s, o).regionRecordSets()).hashes) },
		})
	}
	if len(all) > 0 {
		all = append(all, corruption{"a record is missing", func(s *State, o *Organization) {
			clearTree(&t.writableSet(storeOf(s, o).ownRecordSets()).rows)
		}})
	}
	return all
}

func TestCheck_detectsCorruptTables(t *testing.T) {
	tables := map[bool][]snapshotPart{true: {Sessions.part}}
	for table := range tablesIn(organizationParts) {
		tables[true] = append(tables[true], table)
	}
	for table := range tablesIn(slices.Concat(regionParts, lastParts)) {
		tables[false] = append(tables[false], table)
	}
	tried := 0
	for local, tables := range tables {
		for _, table := range tables {
			if outer, ok := table.(customTable); ok {
				table = outer.anyTable
			}
			for _, c := range table.(interface{ listCorruptions(local bool) []corruption }).listCorruptions(local) {
				s, _ := newSampleState(t)
				o, _ := s.WritableOrganization("acme")
				s.PutConnection(o, &directory.Connection{
					ID: "legacy", Organization: "acme", Issuer: "https://idp", ClientID: "legacy", Legacy: directory.Legacy{RedirectURI: "https://old"},
					IdentityAssertions: true,
				})
				GoogleSyncs.Put(o, &directory.GoogleSync{Organization: "acme"})
				futureUsers.Put(s, &futureUser{ID: "ada", At: 9999, Seq: 1})
				o.BindGoogleAccount("1001", slices.Collect(o.AllUsers())[0].ID)
				o.PutTwin("twin", "erased", 0)
				o.PutLoss(&directory.Loss{Seq: 1})
				o.RestoreMembership(1, 900, 901, 0)
				o.PutRestoredTerm(directory.RestoredTerm{User: 900, Group: 901, Expires: directory.Never})
				link := *slices.Collect(o.Links())[0]
				link.Account.Other = directory.AccountID{Source: directory.SourceNameID, Subject: "name:other"}
				Links.Put(o, &link)
				blockedPersons.Put(o, &directory.BlockedPerson{Organization: "acme", User: "erased", Hashes: []string{"hash"}, Erased: 1})
				c.apply(s, o)
				if s.Publish().Check() == nil {
					t.Errorf("frame %d: Check did not detect that %s", table.tag(), c.name)
				}
				tried++
			}
		}
	}
	if tried < 50 {
		t.Errorf("only %d corruptions were tested", tried)
	}
}
