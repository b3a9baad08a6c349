package state

import (
	"cmp"
	"iter"
	"slices"

	"domicile/fsm/directory"
)

// This file chooses whose access has to be derived. It may list too many users, but never too few.

// SelectUsers iterates over the users with the given numbers, in the order of AllUsers. The numbers may be repeated or unknown.
func (o *Organization) SelectUsers(numbers []directory.Number) iter.Seq[*directory.User] {
	var users []*directory.User
	for _, number := range slices.Compact(slices.Sorted(slices.Values(numbers))) {
		if user, ok := o.UserByNumber(number); ok {
			users = append(users, user)
		}
	}
	slices.SortStableFunc(users, func(a, b *directory.User) int { return cmp.Compare(a.Source, b.Source) })
	return slices.Values(users)
}

// appendMembers appends a group's direct members, including the restored ones.
func (o *Organization) appendMembers(numbers []directory.Number, group *directory.Group) []directory.Number {
	return slices.AppendSeq(append(numbers, o.CollectMembers(group.Number)...), o.RestoredMembers(group.Number, 0))
}

// minFullPass is the number of listed users below which selecting them is always cheap.
const minFullPass = 1000

// appendMembersIfFew is like appendMembers for several groups. It returns false once the list is so long that visiting everybody
// costs less than sorting it.
func (o *Organization) appendMembersIfFew(numbers []directory.Number, groups []*directory.Group) ([]directory.Number, bool) {
	limit := max(minFullPass, o.users.Len()/2)
	for _, group := range groups {
		if numbers = o.appendMembers(numbers, group); len(numbers) >= limit {
			break
		}
	}
	return numbers, len(numbers) < limit
}

// findRemappedGroups returns the groups that other mappings treat differently than the active ones.
func (o *Organization) findRemappedGroups(other *directory.Rules) (groups []*directory.Group) {
	if other == o.access.rules {
		return nil
	}
	for group := range o.EffectiveGroupsStartingAt("") {
		if !o.access.rules.MapsAlike(other, group) {
			groups = append(groups, group)
		}
	}
	return groups
}

// FindAffectedUsers returns the users whose roles or teams may differ from those in another published version of the organization,
// including the added and removed users. It returns false if the caller should visit everybody instead.
func (o *Organization) FindAffectedUsers(old *Organization) ([]directory.Number, bool) {
	if !o.access.rules.HasSameDefaults(old.access.rules) {
		return nil, false
	}
	return o.appendMembersIfFew(o.DiffAccess(old, old.access.rules).Users, o.findRemappedGroups(old.access.rules))
}

// saveAffectedForFeed saves the users and teams that new mappings, and the moves of teams that follow them, can change.
func (o *Organization) saveAffectedForFeed(next *directory.Rules, moves []directory.TeamMove) {
	groups := o.findRemappedGroups(next)
	for _, move := range moves {
		from, _ := o.Group(move.From)
		to, _ := o.Group(move.To)
		groups = append(groups, from, to)
	}
	numbers, areFew := o.appendMembersIfFew(nil, groups)
	if !areFew || !o.access.rules.HasSameDefaults(next) {
		o.saveAllUsersAndTeamsForFeed()
		return
	}
	for _, group := range groups {
		o.saveTeamForFeed(group.Team)
	}
	// The ledger drops the redundant restored grants of every saved user, so the result must not depend on who is saved.
	if o.HasRestoredGrants() {
		for grant := range o.AllGrants() {
			if grant.Loss != 0 {
				numbers = append(numbers, grant.User)
			}
		}
	}
	for user := range o.SelectUsers(numbers) {
		o.savePersonForFeed(user.Number)
	}
}

// Owners iterates over the users who have the owner role.
func (o *Organization) Owners(now directory.Time) iter.Seq[*directory.User] {
	return func(yield func(*directory.User) bool) {
		for user := range o.possibleOwners() {
			if o.DeriveAccess(user, now).Role == directory.RoleOwner && !yield(user) {
				return
			}
		}
	}
}

func (o *Organization) possibleOwners() iter.Seq[*directory.User] {
	rules := o.access.rules
	if rules.DefaultRole() == directory.RoleOwner {
		return o.AllUsers()
	}
	var numbers []directory.Number
	for root := range o.UsersBySource(directory.SourceRoot, 0) {
		numbers = append(numbers, root.Number)
	}
	for group := range o.EffectiveGroupsStartingAt("") {
		if slices.Contains(rules.TargetsOf(group).Roles, directory.RoleOwner) {
			numbers = o.appendMembers(numbers, group)
		}
	}
	for grant := range o.AllGrants() {
		if grant.Role == directory.RoleOwner {
			numbers = append(numbers, grant.User)
		}
	}
	return o.SelectUsers(numbers)
}

// HasActiveOwner reports whether somebody other than the given user, who may be empty, is an owner. It counts neither the root user
// nor a pending invitation.
func (o *Organization) HasActiveOwner(except directory.ResourceID, now directory.Time) bool {
	for user := range o.Owners(now) {
		if _, isInvited := o.Invitation(user.ID); user.ID != except && user.Source != directory.SourceRoot && !isInvited {
			return true
		}
	}
	return false
}
