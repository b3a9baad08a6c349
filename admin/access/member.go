package access

import (
	"cmp"
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/collections"
)

// Members iterates over the people in a team in the order of their numbers, from the first above after.
func Members(o *state.Organization, id directory.TeamID, after directory.Number, now directory.Time) iter.Seq[*directory.User] {
	return mergeUsers(teamMemberSources(o, id, now), after)
}

// mergeUsers iterates over the users in sources, in the order of their numbers, from the first above after.
func mergeUsers(sources []userSource, after directory.Number) iter.Seq[*directory.User] {
	return func(yield func(*directory.User) bool) {
		for {
			users, more := mergeBatch(sources, after)
			for _, user := range users {
				if !yield(user) {
					return
				}
				after = user.Number
			}
			if !more {
				return
			}
		}
	}
}

// userSource iterates over people who are active, in the order of their numbers, from the first above n.
type userSource func(n directory.Number) iter.Seq[*directory.User]

// activeUsers finds the people with these numbers who are active. Groups as members are nobody.
func activeUsers(o *state.Organization, numbers iter.Seq[directory.Number]) iter.Seq[*directory.User] {
	return func(yield func(*directory.User) bool) {
		for number := range numbers {
			if user, ok := o.UserByNumber(number); ok && user.Active && !yield(user) {
				return
			}
		}
	}
}

// groupMemberIterators returns the provisioned and the restored members of a group.
func groupMemberIterators(o *state.Organization) []func(group, n directory.Number) iter.Seq[directory.Number] {
	return []func(group, n directory.Number) iter.Seq[directory.Number]{o.MembersAfter, o.RestoredMembers}
}

// teamMemberSources returns what puts people in a team: groups of the identity provider's, and grants.
func teamMemberSources(o *state.Organization, id directory.TeamID, now directory.Time) []userSource {
	var sources []userSource
	for _, group := range teamGroups(o, id) {
		for _, members := range groupMemberIterators(o) {
			sources = append(sources, func(n directory.Number) iter.Seq[*directory.User] {
				return collections.Filter(activeUsers(o, members(group.Number, n)), o.Rules().GroupsApplyTo)
			})
		}
	}
	return append(sources, func(n directory.Number) iter.Seq[*directory.User] {
		return activeUsers(o, func(yield func(directory.Number) bool) {
			for grant := range o.GrantsInAfter(id, n) {
				if !grant.Override && !grant.Expired(now) && !yield(grant.User) {
					return
				}
			}
		})
	})
}

// teamGroups lists the groups that lead to a team.
func teamGroups(o *state.Organization, id directory.TeamID) (groups []*directory.Group) {
	if g, ok := findSourceGroup(o, id); ok {
		groups = append(groups, g)
	}
	if o.Rules().Settings().Waiting {
		return groups
	}
	for _, mapping := range o.Rules().MappingsTo(id) {
		if g, ok := o.GroupByOrigin(mapping.Group); ok {
			groups = append(groups, g)
		}
	}
	return groups
}

// mergeBatch returns the next people of all sources, in order and each once, and whether there may be more.
func mergeBatch(sources []userSource, after directory.Number) (users []*directory.User, more bool) {
	const batchSize = 128 // of each source: a little more than a page
	end := ^directory.Number(0)
	for _, source := range sources {
		count := 0
		for user := range source(after) {
			users = append(users, user)
			if count++; count == batchSize { // what is beyond its last one, other sources may have before it
				end, more = min(end, user.Number), true
				break
			}
		}
	}
	slices.SortFunc(users, func(a, b *directory.User) int { return cmp.Compare(a.Number, b.Number) })
	users = slices.Compact(users)
	if i := slices.IndexFunc(users, func(u *directory.User) bool { return u.Number > end }); i >= 0 {
		users = users[:i]
	}
	return users, more
}
