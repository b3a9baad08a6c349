package state

import (
	"domicile/fsm/directory"
	"domicile/fsm/record"
	"domicile/fsm/tree"
)

// Freezes marks the organizations that are about to be deleted.
var Freezes = declareTable(table[*directory.Freeze]{
	frame: frameFreeze, fields: record.Freeze,
	order:   func(a, b *directory.Freeze) bool { return a.Organization < b.Organization },
	version: func(f *directory.Freeze) uint64 { return f.Seq },
	expiry:  func(f *directory.Freeze) directory.Time { return f.Expires },

	nothingToErase: "The table contains only organization IDs.",
	lifeCycle:      lifeCycle{notMoved, notCopied, notRestored, deleted},
	onDelete: func(t *table[*directory.Freeze], s *State, id directory.OrganizationID) {
		t.Delete(s, &directory.Freeze{Organization: id})
	},
})

// ActiveFreeze returns the active freeze of an organization.
func (t *tables) ActiveFreeze(id directory.OrganizationID) (*directory.Freeze, bool) {
	if Freezes.Count(t) == 0 { // fast path, because every command checks for a freeze
		return nil, false
	}
	freeze, ok := Freezes.get(t, &directory.Freeze{Organization: id})
	return freeze, ok && t.at < freeze.Expires
}

// ExtractOrganization returns a view that contains only one organization, its API keys and webhooks, and the region's
// roles. The view has no sessions and no region-wide events. The organization's data is shared with v, not copied.
func (v *View) ExtractOrganization(o *Organization) *View {
	s := New(v.identity)
	s.seq = v.seq
	s.at = v.at
	s.level = v.level
	s.founded = v.founded
	tree.Set(&s.organizations, organizationRow{o.record.ID, o})
	s.rebuildHistoryIndex()
	for t := range tablesIn(regionParts) {
		if t.rules().isArchived(ForRestore) {
			t.addArrivingRecords(s, v, o.record.ID)
		}
	}
	for role := range Roles.all(v) {
		Roles.Put(s, role)
	}
	return s.Publish()
}
