package state

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"domicile/fsm/tree"
)

func copied[P any](record P) P {
	other := reflect.New(reflect.TypeOf(record).Elem())
	other.Elem().Set(reflect.ValueOf(record).Elem())
	return other.Interface().(P)
}

// fault breaks a table behind its methods' back.
type fault struct {
	what   string
	breaks func(s *State, o *Organization)
}

// faults are those that View.Check must find in any table.
func (t *table[P]) faults(local bool) (faults []fault) {
	at := func(s *State, o *Organization) writer {
		if local {
			return o
		}
		return s
	}
	trees := map[string]func(*State, *Organization) *tree.Of[P]{}
	for i, x := range t.indexes {
		trees[fmt.Sprintf("index %d", i)] = func(s *State, o *Organization) *tree.Of[P] {
			in := at(s, o)
			return &t.holder(in, x).indexes[i]
		}
	}
	for name, of := range trees {
		faults = append(faults,
			fault{name + " is empty", func(s *State, o *Organization) { empty(of(s, o)) }},
			fault{name + " has another record", func(s *State, o *Organization) {
				rows := of(s, o)
				first, ok := (*rows).Min()
				if !ok {
					panic("the sample has no such record")
				}
				tree.Set(rows, copied(first))
			}})
	}
	if t.hashes != nil {
		faults = append(faults, fault{"no hashes", func(s *State, o *Organization) { empty(&t.write(at(s, o).region()).hashes) }})
	}
	if len(faults) > 0 {
		faults = append(faults, fault{"a record is missing", func(s *State, o *Organization) {
			empty(&t.write(at(s, o).own()).rows)
		}})
	}
	return faults
}

func TestCheck_findsFaultsOfTables(t *testing.T) {
	tables := map[bool][]part{true: {Sessions}}
	for table := range tablesIn(organizationParts) {
		tables[true] = append(tables[true], table)
	}
	for table := range tablesIn(slices.Concat(regionParts, lastParts)) {
		tables[false] = append(tables[false], table)
	}
	found := 0
	for local, tables := range tables {
		for _, table := range tables {
			if outer, ok := table.(through); ok {
				table = outer.kept
			}
			for _, fault := range table.(interface{ faults(local bool) []fault }).faults(local) {
				s, _ := small(t)
				o, _ := s.Write("acme")
				fault.breaks(s, o)
				if s.Publish().Check() == nil {
					t.Errorf("frame %d: %s, and nobody finds it", table.tag(), fault.what)
				}
				found++
			}
		}
	}
	if found < 50 {
		t.Errorf("only %d faults were tried", found)
	}
}
