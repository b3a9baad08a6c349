package state

import (
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/internal/collections"
)

// JustInTimeUsersNamed returns the just-in-time users whom a SCIM user with the given case-folded user name and addresses would
// duplicate: the active ones who have the user name or the primary address, and whose address is in the organization's domains.
// A blocked user counts as active, so that a new user cannot escape the block.
func (o *Organization) JustInTimeUsersNamed(userName string, addresses []string) (found []*directory.User) {
	if o.users.Count(directory.SourceJIT) == 0 {
		return nil
	}
	for _, name := range append([]string{userName}, addresses[:min(len(addresses), 1)]...) {
		holders := slices.Collect(o.UsersByEmail(name))
		if user, ok := o.UserByName(name); ok {
			holders = append(holders, user)
		}
		for _, user := range holders {
			isJustInTime := user.Source == directory.SourceJIT && user.IsActiveAtSource()
			isOwnDomain := slices.Contains(o.record.Domains, directory.EmailDomain(user.Email()))
			if isJustInTime && isOwnDomain && user.HasEmailAddress(name) && !slices.Contains(found, user) {
				found = append(found, user)
			}
		}
	}
	return found
}

// GroupsFromSignIns returns the groups that a user is in because a sign-in has named them.
func (o *Organization) GroupsFromSignIns(user *directory.User) (groups []*directory.Group) {
	for number := range o.GroupsOf(user.Number) {
		if group, ok := o.GroupByNumber(number); ok && group.IsFromSignIn() {
			groups = append(groups, group)
		}
	}
	return groups
}

// UsersLosingGroupsInTakeover iterates over the active just-in-time users who have groups from sign-ins.
func (o *Organization) UsersLosingGroupsInTakeover() iter.Seq[*directory.User] {
	return collections.Filter(o.users.FromIndex(directory.SourceJIT, 0), func(user *directory.User) bool {
		return user.Source == directory.SourceJIT && user.IsActiveAtSource() && len(o.GroupsFromSignIns(user)) > 0
	})
}
