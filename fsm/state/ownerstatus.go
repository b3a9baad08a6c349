package state

import (
	"iter"

	"domicile/fsm/directory"
)

// OwnerStatus holds a user's record and whether the user is an owner. The zero value represents an unknown user.
type OwnerStatus struct {
	User    *directory.User
	Deleted bool
	Owner   bool // also true if the user would be an owner after being activated or restored
}

// OwnerStatus returns a user's owner status. It also works for deactivated and deleted users.
func (o *Organization) OwnerStatus(id directory.ResourceID, now directory.Time) OwnerStatus {
	var s OwnerStatus
	var facts directory.Facts = o
	if user, ok := o.User(id); ok {
		s.User = user
	} else if deleted, ok := o.DeletedUser(id); ok {
		s.User = deleted.User
		s.Deleted = true
		facts = restoredUserFacts{o, o, deleted.Groups}
	} else {
		return s
	}
	active := *s.User
	active.Active = true
	s.Owner = directory.Derive(o.access.rules, facts, &active, now).Role == directory.RoleOwner
	return s
}

// restoredUserFacts wraps an organization and adds the group memberships that a deleted user would regain if restored.
type restoredUserFacts struct {
	directory.Facts
	organization *Organization
	groups       []directory.Number
}

func (f restoredUserFacts) MembershipsOf(user directory.Number) iter.Seq[directory.Membership] {
	return func(yield func(directory.Membership) bool) {
		for _, number := range f.groups {
			if group, ok := f.organization.GroupByNumber(number); ok && f.organization.CanRejoin(group, user) &&
				!yield(directory.Membership{Group: group}) {
				return
			}
		}
		f.organization.MembershipsOf(user)(yield)
	}
}
