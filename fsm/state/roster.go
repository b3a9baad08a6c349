package state

import (
	"slices"

	"domicile/fsm/directory"
)

// Roster is the part of a tombstone that grows with the number of users.
type Roster struct {
	source           *Organization
	links            []directory.Hash
	users            []directory.Hash // those whom no identity provider manages
	active, inactive []directory.Number
}

// NewRoster lists an organization's users and links.
func NewRoster(o *Organization) *Roster {
	r := &Roster{source: o}
	for link := range o.Links() {
		r.links = append(r.links, o.linkHash(link))
	}
	for retired := range RetiredLinks.all(o) {
		if !retired.IsContradicted() {
			r.links = append(r.links, o.retiredLinkHash(&retired.Link))
		}
	}
	for user := range o.AllUsers() {
		if user.IsActiveAtSource() && !user.Is(directory.Unconfirmed) { // A restore applies the blocks again, but cannot ask again.
			r.active = append(r.active, user.Number)
		} else {
			r.inactive = append(r.inactive, user.Number)
		}
		if user.Source == directory.SourceInvited || user.Source == directory.SourceJIT {
			r.users = append(r.users, o.UserFingerprint(user))
		}
		if o.HasReturned(user.ID) {
			hasReturned, underThisID := o.ReturnFingerprints(user.ID)
			r.users = append(r.users, hasReturned, underThisID)
		}
	}
	slices.Sort(r.active)
	slices.Sort(r.inactive)
	return r
}

// Describes reports whether a roster of a published organization is still that of o. The first write after a view is published
// replaces the pointers that it compares.
func (r *Roster) Describes(o *Organization) bool {
	old := r.source
	return old.sets[frameLink] == o.sets[frameLink] && old.sets[frameRetiredLink] == o.sets[frameRetiredLink] && old.users.IsSameAs(&o.users)
}
