package state

import (
	"domicile/fsm/directory"
	"domicile/fsm/record"
	"domicile/fsm/tree"
)

// Freezes has the organizations that are about to be deleted. The table declares no owner, so that a freeze is not part of the copy.
var Freezes = declareTable(table[*directory.Freeze]{
	frame: frameFreeze, fields: record.Freeze,
	order:   func(a, b *directory.Freeze) bool { return a.Organization < b.Organization },
	version: func(f *directory.Freeze) uint64 { return f.Seq },
	expiry:  func(f *directory.Freeze) directory.Time { return f.Expires },

	nothingToErase: "It has the ids of organizations.",
})

// Freeze returns the active freeze of an organization.
func (t *tables) Freeze(id directory.OrganizationID) (*directory.Freeze, bool) {
	if Freezes.Count(t) == 0 { // Every command checks this.
		return nil, false
	}
	freeze, ok := Freezes.get(t, &directory.Freeze{Organization: id})
	return freeze, ok && t.at < freeze.Expires
}

// Extract returns a view with one organization, its keys and webhooks, and the region's roles. It has no sessions and no events, and
// shares the organization's memory with v.
func (v *View) Extract(o *Organization) *View {
	s := New(v.identity)
	s.seq, s.at, s.level, s.founded = v.seq, v.at, v.level, v.founded
	tree.Set(&s.organizations, organizationRow{o.record.ID, o})
	for t := range tablesIn(regionParts) {
		t.adopt(s, v, o.record.ID)
	}
	for role := range Roles.all(v) {
		Roles.Put(s, role)
	}
	return s.Publish()
}
