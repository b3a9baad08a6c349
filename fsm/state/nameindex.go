package state

import (
	"fmt"
	"iter"
	"slices"

	"domicile/fsm/tree"
)

// nameEntry is an entry in the name index of a table. Unlike an ordinary index, a name index has several entries for a record.
type nameEntry struct {
	name   string
	record any // nil in a search key, which sorts before all entries with its name
}

// newNameIndex returns an empty name index. Entries with the same name are in descending order of their primary keys.
func newNameIndex[P any](t *table[P]) tree.Of[nameEntry] {
	return tree.New(func(a, b nameEntry) bool {
		if a.name != b.name {
			return a.name < b.name
		}
		return b.record != nil && (a.record == nil || t.order(b.record.(P), a.record.(P)))
	})
}

// nameEntries returns the entries of a record in the table's name index.
func (t *table[P]) nameEntries[_ tree.OnDemand](record P) (entries []nameEntry) {
	if t.names == nil {
		return nil
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(t.names(record)))) {
		if name != "" {
			entries = append(entries, nameEntry{name, record})
		}
	}
	return entries
}

// allByName iterates over the records that have the given name, in descending order of their primary keys.
func (t *table[P]) allByName[_ tree.OnDemand](st store, name string) iter.Seq[P] {
	return tree.MapWhile(tree.From(t.readOnlySet(st.ownRecordSets()).names, nameEntry{name: name}),
		func(entry nameEntry) (P, bool) { return entry.record.(P), entry.name == name })
}

// checkNameIndex compares the name index with a scan of the records in st.
func (t *table[P]) checkNameIndex[_ tree.OnDemand](c *checker, st store) {
	if t.names == nil {
		return
	}
	index, count := t.readOnlySet(st.ownRecordSets()).names, 0
	for row := range t.all(st) {
		for _, entry := range t.nameEntries(row) {
			found, _ := index.Get(entry)
			c.assert(found == entry, "the name index of frame %d has a missing or stale record", t.frame)
			count++
		}
	}
	c.assertCount(fmt.Sprintf("names of frame %d", t.frame), index.Len(), count)
}
