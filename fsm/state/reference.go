package state

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/record"
)

// references holds the reference IDs of users and teams. A reference ID is kept after its user or team is deleted,
// because the user or team may be restored.
var (
	references = declareTable(table[*directory.Reference]{
		frame: frameReference, fields: record.Reference,
		order:     func(a, b *directory.Reference) bool { return a.Kind < b.Kind || a.Kind == b.Kind && a.ID < b.ID },
		indexes:   []*index[*directory.Reference]{referencesByValue},
		onErase:   eraseReference,
		lifeCycle: lifeCycle{moved, notCopied, restored, deleted},
	})
	referencesByValue = &index[*directory.Reference]{less: func(a, b *directory.Reference) bool {
		return a.Kind < b.Kind || a.Kind == b.Kind && a.Value < b.Value
	}}
)

// OrganizationByReferenceID looks up an organization by its reference ID, which is its ID in the SaaS product's own
// database.
func (t *tables) OrganizationByReferenceID(id string) (*Organization, bool) {
	return t.lookupOrganization(t.referenceIDs, id)
}

// ReferenceID returns a user's or team's ID in the SaaS product's own database, or "" if none is set.
func (o *Organization) ReferenceID(kind directory.ReferenceKind, id string) string {
	if references.Count(o) == 0 {
		return ""
	}
	if found, ok := references.get(o, &directory.Reference{Kind: kind, ID: id}); ok {
		return found.Value
	}
	return ""
}

// ResolveReferenceID returns the ID of the user or team with the given reference ID. The user or team may have been deleted.
func (o *Organization) ResolveReferenceID(kind directory.ReferenceKind, value string) (id string, ok bool) {
	found, ok := references.indexTree(o, referencesByValue).Get(&directory.Reference{Kind: kind, Value: value})
	if !ok {
		return "", false
	}
	return found.ID, true
}

// HasUserOrTeam reports whether the user or team with the given ID currently exists.
func (o *Organization) HasUserOrTeam(kind directory.ReferenceKind, id string) bool {
	if kind == directory.ReferenceTeam {
		return o.CurrentTeam(directory.TeamID(id)).Exists
	}
	_, exists := o.User(directory.ResourceID(id))
	return exists && kind == directory.ReferenceUser
}

// PutReference sets a reference ID, or removes it if r.Value is empty. If the reference ID is already assigned to
// another user or team, it is reassigned.
func (o *Organization) PutReference(r directory.Reference) {
	if holder, held := o.ResolveReferenceID(r.Kind, r.Value); held && holder != r.ID {
		o.PutReference(directory.Reference{Kind: r.Kind, ID: holder})
	}
	if r.Kind == directory.ReferenceTeam {
		o.saveTeamForFeed(directory.TeamID(r.ID))
	} else if user, ok := o.User(directory.ResourceID(r.ID)); ok {
		o.savePersonForFeed(user.Number)
	}
	if r.Value == "" {
		references.Delete(o, &r)
	} else {
		references.Put(o, &r)
	}
}

// TrimReferences deletes the reference IDs of deleted teams, but only when too many of them have accumulated.
func (o *Organization) TrimReferences() {
	if references.Count(o) <= o.users.Len()+DeletedUsers.Count(o)+o.groups.Len()+o.StoredTeamCount()+directory.MaxTeams {
		return
	}
	for _, r := range slices.Collect(references.from(o, &directory.Reference{Kind: directory.ReferenceTeam})) {
		if !o.HasUserOrTeam(r.Kind, r.ID) {
			references.Delete(o, r)
		}
	}
}

// eraseReference deletes the reference ID of an erased user. The current command's events still include the ID.
func eraseReference(t *table[*directory.Reference], e *erasure) {
	o := e.organization
	if old, had := t.Delete(o, &directory.Reference{Kind: directory.ReferenceUser, ID: string(e.user.ID)}); had &&
		o.changes != nil {
		storeIfAbsent(&o.changes.ErasedReferences, e.user.ID, func() string { return old.Value })
	}
}

func (c *checker) checkReferences(v *View, o *Organization) {
	found, _ := v.OrganizationByReferenceID(o.record.ReferenceID)
	c.assert(o.record.ReferenceID == "" || found != nil && found.record.ID == o.record.ID,
		"organization %s cannot be found by its reference ID", o.record.ID)
	for r := range references.all(o) {
		_, deleted := o.DeletedUser(directory.ResourceID(r.ID))
		c.assert(r.Kind == directory.ReferenceTeam || deleted || o.HasUserOrTeam(r.Kind, r.ID),
			"user %s has a reference ID but does not exist", r.ID)
	}
}
