package state

import (
	"iter"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// lessSpelling orders the index of organizations' names. Unlike a slug, a name can belong to several organizations.
func lessSpelling(a, b nameRow) bool {
	return a.name < b.name || a.name == b.name && a.organization < b.organization
}

// OrganizationsByName iterates in ID order over the organizations whose name has the given key (see directory.NameKeys).
//
// The keys depend on the toolchain's Unicode tables, so no command may base a decision on the result.
func (t *tables) OrganizationsByName(key string) iter.Seq[*Organization] {
	return tree.MapWhile(tree.From(t.spellings, nameRow{name: key}), func(row nameRow) (*Organization, bool) {
		if row.name != key {
			return nil, false
		}
		return t.Organization(row.organization)
	})
}

func (s *State) indexSpellings(org *directory.Organization) {
	for _, key := range directory.NameKeys(org.Name) {
		tree.Set(&s.spellings, nameRow{key, org.ID})
	}
}

func (s *State) unindexSpellings(org *directory.Organization) {
	for _, key := range directory.NameKeys(org.Name) {
		tree.Delete(&s.spellings, nameRow{key, org.ID})
	}
}

func (c *checker) checkSpellings(v *View) {
	count := 0
	for o := range v.Organizations() {
		for _, key := range directory.NameKeys(o.record.Name) {
			assertIndexed(c, "organizations by name", v.spellings, nameRow{key, o.record.ID})
			count++
		}
	}
	c.assertCount("organizations by name", v.spellings.Len(), count)
}
