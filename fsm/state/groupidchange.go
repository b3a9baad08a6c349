package state

import (
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/record"
)

// groupIDChanges keeps the record of a deleted group for as long as that group is remembered, because a new group can inherit
// its mappings.
var groupIDChanges = declareTable(table[*directory.GroupIDChange]{
	frame: frameGroupIDChange, fields: record.GroupIDChange,
	order:   func(a, b *directory.GroupIDChange) bool { return a.Origin < b.Origin },
	version: func(c *directory.GroupIDChange) uint64 { return c.Version },

	nothingToErase: "The table contains the IDs of groups, and refers to users only by number.",
	lifeCycle:      lifeCycle{moved, notCopied, restored, deleted},
})

// GroupIDChanges iterates over the changes of external IDs that no owner has confirmed.
func (o *Organization) GroupIDChanges() iter.Seq[*directory.GroupIDChange] {
	return groupIDChanges.all(o)
}

// GroupIDChange returns the unconfirmed change of the group with the given origin.
func (o *Organization) GroupIDChange(origin directory.ResourceID) (*directory.GroupIDChange, bool) {
	return groupIDChanges.get(o, &directory.GroupIDChange{Origin: origin})
}

// withholdingChange returns the change because of which a group grants nothing to new members, or nil.
func (o *Organization) withholdingChange(group *directory.Group) *directory.GroupIDChange {
	if groupIDChanges.Count(o) == 0 { // This runs for each membership of each user whose access is derived.
		return nil
	}
	if change, ok := o.GroupIDChange(group.Origin()); ok && change.Withholds {
		return change
	}
	return nil
}

// IsWithheld reports whether a group grants nothing to a direct member until an owner confirms its
// external ID. It does not apply to a restored member.
func (o *Organization) IsWithheld(group *directory.Group, member directory.Number) bool {
	return o.withholdingChange(group).WithholdsFrom(member)
}

// WithoutWithheld returns the given members of an existing or deleted group, except those for whom
// IsWithheld is true.
func (o *Organization) WithoutWithheld(group directory.Number, members []directory.Number) []directory.Number {
	found, ok := o.ResolveGroup(group)
	if !ok {
		return members
	}
	if change := o.withholdingChange(found); change != nil {
		return slices.DeleteFunc(slices.Clone(members), change.WithholdsFrom)
	}
	return members
}

// WithheldMembers returns the direct members of a group for whom IsWithheld is true.
func (o *Organization) WithheldMembers(group *directory.Group) []directory.Number {
	change := o.withholdingChange(group)
	if change == nil {
		return nil
	}
	return slices.DeleteFunc(o.CollectMembers(group.Number), func(member directory.Number) bool { return !change.WithholdsFrom(member) })
}

// NoteJoiningMembers makes earlier members who have left a changed group count as new ones, unless an
// owner has restored their membership. Call it before they are added again. The numbers must be sorted.
func (o *Organization) NoteJoiningMembers(group *directory.Group, joining []directory.Number) {
	change := o.withholdingChange(group)
	if change == nil {
		return
	}
	joining = slices.DeleteFunc(slices.Clone(joining), func(member directory.Number) bool { return o.IsMember(group.Number, member) })
	earlier := slices.DeleteFunc(slices.Clone(change.Earlier), func(member directory.Number) bool {
		_, joins := slices.BinarySearch(joining, member)
		return joins
	})
	restored := slices.DeleteFunc(joining, func(member directory.Number) bool { return !o.IsRestoredMember(group.Number, member) })
	if earlier = MergeNumbers(earlier, restored); !slices.Equal(earlier, change.Earlier) {
		next := *change
		next.Earlier = earlier
		o.PutGroupIDChange(&next)
	}
}

// ConfirmGroupID deletes a group's record, so that the group grants access to all of its members.
func (o *Organization) ConfirmGroupID(group *directory.Group) {
	for _, member := range o.WithheldMembers(group) {
		o.savePersonForFeed(member)
	}
	o.DeleteGroupIDChange(group.Origin())
}

// PutGroupIDChange adds or replaces the record of a group.
func (o *Organization) PutGroupIDChange(change *directory.GroupIDChange) {
	groupIDChanges.Put(o, change)
}

// DeleteGroupIDChange deletes the record of the group with the given origin, if there is one.
func (o *Organization) DeleteGroupIDChange(origin directory.ResourceID) {
	if change, ok := o.GroupIDChange(origin); ok {
		groupIDChanges.Delete(o, change)
	}
}
