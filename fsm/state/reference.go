package state

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/record"
)

// references stay while a user is deleted or a team is gone, because both may come back.
var (
	references = declare(table[*directory.Reference]{
		frame: frameReference, fields: record.Reference,
		order:   func(a, b *directory.Reference) bool { return a.Kind < b.Kind || a.Kind == b.Kind && a.ID < b.ID },
		indexes: []*index[*directory.Reference]{referencesByValue},
		forget:  forgetReference,
	})
	referencesByValue = &index[*directory.Reference]{less: func(a, b *directory.Reference) bool {
		return a.Kind < b.Kind || a.Kind == b.Kind && a.Value < b.Value
	}}
)

// OrganizationByReferenceID finds an organization by the SaaS's own id.
func (t *tables) OrganizationByReferenceID(id string) (*Organization, bool) {
	return t.named(t.referenceIDs, id)
}

// ReferenceID returns the SaaS's own id of a user or team; empty: it has none.
func (o *Organization) ReferenceID(kind directory.ReferenceKind, id string) string {
	if references.Count(o) == 0 {
		return ""
	}
	if found, ok := references.get(o, &directory.Reference{Kind: kind, ID: id}); ok {
		return found.Value
	}
	return ""
}

// ByReferenceID finds the id of a user or team by the SaaS's own. It may be that of a deleted user, or of a team that is gone.
func (o *Organization) ByReferenceID(kind directory.ReferenceKind, value string) (id string, ok bool) {
	found, ok := references.by(o, referencesByValue).Get(&directory.Reference{Kind: kind, Value: value})
	if !ok {
		return "", false
	}
	return found.ID, true
}

// Has reports whether a user or team is there now.
func (o *Organization) Has(kind directory.ReferenceKind, id string) bool {
	if kind == directory.OfTeam {
		return o.PlaceNow(directory.TeamID(id)).Exists
	}
	_, there := o.User(directory.ResourceID(id))
	return there && kind == directory.OfUser
}

// PutReference sets or removes a reference id. If another user or team has it, that one has none afterwards.
func (o *Organization) PutReference(r directory.Reference) {
	if holder, held := o.ByReferenceID(r.Kind, r.Value); held && holder != r.ID {
		o.PutReference(directory.Reference{Kind: r.Kind, ID: holder})
	}
	if r.Kind == directory.OfTeam {
		o.touchTeam(directory.TeamID(r.ID))
	} else if user, there := o.User(directory.ResourceID(r.ID)); there {
		o.touchPerson(user.Number)
	}
	if r.Value == "" {
		references.Delete(o, &r)
	} else {
		references.Put(o, &r)
	}
}

// TrimReferences forgets the reference ids of teams that are gone, once they are many.
func (o *Organization) TrimReferences() {
	if references.Count(o) <= o.users.Len()+DeletedUsers.Count(o)+o.groups.Len()+o.KeptTeamCount()+directory.MaxTeams {
		return
	}
	for _, r := range slices.Collect(references.from(o, &directory.Reference{Kind: directory.OfTeam})) {
		if !o.Has(r.Kind, r.ID) {
			references.Delete(o, r)
		}
	}
}

// forgetReference drops the reference id of an erased user. The events of this command still carry it.
func forgetReference(t *table[*directory.Reference], e *erasure) {
	o := e.organization
	if old, had := t.Delete(o, &directory.Reference{Kind: directory.OfUser, ID: string(e.user.ID)}); had && o.changes != nil {
		once(&o.changes.Forgotten, e.user.ID, func() string { return old.Value })
	}
}

func (c *checker) references(v *View, o *Organization) {
	found, _ := v.OrganizationByReferenceID(o.record.ReferenceID)
	c.holds(o.record.ReferenceID == "" || found != nil && found.record.ID == o.record.ID, "the reference id of organization %s leads elsewhere", o.record.ID)
	for r := range references.all(o) {
		_, deleted := o.DeletedUser(directory.ResourceID(r.ID))
		c.holds(r.Kind == directory.OfTeam || deleted || o.Has(r.Kind, r.ID), "user %s has a reference id and is not there", r.ID)
	}
}
