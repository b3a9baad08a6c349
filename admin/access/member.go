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
	return people(sourcesOf(o, id, now), after)
}

// people iterates over the users in sources, in the order of their numbers, from the first above after.
func people(sources []source, after directory.Number) iter.Seq[*directory.User] {
	return func(yield func(*directory.User) bool) {
		for {
			users, more := merge(sources, after)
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

// source iterates over people who are active, in the order of their numbers, from the first above n.
type source func(n directory.Number) iter.Seq[*directory.User]

// active finds the people with these numbers who are active. Groups as members are nobody.
func active(o *state.Organization, numbers iter.Seq[directory.Number]) iter.Seq[*directory.User] {
	return func(yield func(*directory.User) bool) {
		for number := range numbers {
			if user, ok := o.UserByNumber(number); ok && user.Active && !yield(user) {
				return
			}
		}
	}
}

// inGroup returns the provisioned and the restored members of a group.
func inGroup(o *state.Organization) []func(group, n directory.Number) iter.Seq[directory.Number] {
	return []func(group, n directory.Number) iter.Seq[directory.Number]{o.MembersAfter, o.RestoredIn}
}

// sourcesOf returns what puts people in a team: groups of the identity provider's, and grants.
func sourcesOf(o *state.Organization, id directory.TeamID, now directory.Time) []source {
	var sources []source
	for _, group := range groupsOf(o, id) {
		for _, members := range inGroup(o) {
			sources = append(sources, func(n directory.Number) iter.Seq[*directory.User] {
				return collections.Filter(active(o, members(group.Number, n)), o.Rules().Provisions)
			})
		}
	}
	return append(sources, func(n directory.Number) iter.Seq[*directory.User] {
		return active(o, func(yield func(directory.Number) bool) {
			for grant := range o.GrantsInAfter(id, n) {
				if !grant.Override && !grant.Expired(now) && !yield(grant.User) {
					return
				}
			}
		})
	})
}

// groupsOf lists the groups that lead to a team.
func groupsOf(o *state.Organization, id directory.TeamID) (groups []*directory.Group) {
	if g, made := makerOf(o, id); made {
		groups = append(groups, g)
	}
	if o.Rules().Settings().Waiting {
		return groups
	}
	for _, mapping := range o.Rules().Feeding(id) {
		if g, ok := o.GroupByOrigin(mapping.Group); ok {
			groups = append(groups, g)
		}
	}
	return groups
}

// merge returns the next people of all sources, in order and each once, and whether there may be more.
func merge(sources []source, after directory.Number) (users []*directory.User, more bool) {
	const most = 128 // of each source: a little more than a page
	end := ^directory.Number(0)
	for _, source := range sources {
		taken := 0
		for user := range source(after) {
			users = append(users, user)
			if taken++; taken == most { // what is beyond its last one, other sources may have before it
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
