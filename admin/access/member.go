package access

import (
	"cmp"
	"iter"
	"slices"
	"sync"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/collections"
)

// TeamMembers returns an iterator over a team's members, sorted by user number. It starts after the given number.
func TeamMembers(
	o *state.Organization, id directory.TeamID, after directory.Number, now directory.Time,
) iter.Seq[*directory.User] {
	return mergeUsers(teamMemberSources(o, id, now, func(directory.Number) bool { return true }), after)
}

// searchTeamMembers is like TeamMembers, but yields only the users whose names contain the words of a case-folded search text. Email
// addresses are not searched, because a team's administrator may not read them.
func searchTeamMembers(
	o *state.Organization, id directory.TeamID, search string, after directory.Number, now directory.Time,
) iter.Seq[*directory.User] {
	if search == "" {
		return TeamMembers(o, id, after, now)
	}
	return collections.Filter(mergeUsers(teamMemberSources(o, id, now, newLazySearchFilter(o, search)), after), func(u *directory.User) bool {
		return directory.ContainsWords(search, u.UserNameKey, directory.Fold(u.DisplayName))
	})
}

// newLazySearchFilter is like state.Organization.NewSearchFilter, which scans the names of all users. That costs more than reading the
// members of a small team, so this filter lets the first users pass.
func newLazySearchFilter(o *state.Organization, search string) func(directory.Number) bool {
	const usersPerLookup = 32 // The index scans this many users in the time that it takes to read one.
	active, deactivated := o.UserCountsByStatus()
	unfiltered := (active + deactivated) / usersPerLookup
	filter := sync.OnceValue(func() func(directory.Number) bool { return o.NewSearchFilter(search) })
	return func(number directory.Number) bool {
		unfiltered--
		return unfiltered >= 0 || filter()(number)
	}
}

// mergeUsers merges the given sources into one iterator, sorted by user number. It starts after the given number.
func mergeUsers(sources []userSource, after directory.Number) iter.Seq[*directory.User] {
	return func(yield func(*directory.User) bool) {
		const firstBatchSize = 64 // slightly more than a page
		// Each batch seeks in every source, so a long list needs larger ones.
		for size := firstBatchSize; ; size *= 2 {
			users, more := mergeNextBatch(sources, after, size)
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

// A userSource returns an iterator over active users, sorted by user number and starting after n.
type userSource func(n directory.Number) iter.Seq[*directory.User]

// iterateActiveUsers returns an iterator over the active users with the given numbers. It skips numbers that belong to nested
// groups.
func iterateActiveUsers(o *state.Organization, numbers iter.Seq[directory.Number]) iter.Seq[*directory.User] {
	return func(yield func(*directory.User) bool) {
		for number := range numbers {
			if user, ok := o.UserByNumber(number); ok && user.Active && !yield(user) {
				return
			}
		}
	}
}

// groupMemberIterators returns two functions that iterate over a group's members. One yields the provisioned members,
// and the other yields the members whose lost membership was restored.
func groupMemberIterators(o *state.Organization) []func(group, n directory.Number) iter.Seq[directory.Number] {
	return []func(group, n directory.Number) iter.Seq[directory.Number]{o.MembersAfter, o.RestoredMembers}
}

// teamMemberSources returns the sources of a team's members: the identity provider's groups and manual grants. They read only the users
// whose numbers pass include.
func teamMemberSources(o *state.Organization, id directory.TeamID, now directory.Time, include func(directory.Number) bool) []userSource {
	var sources []userSource
	for _, group := range findTeamGroups(o, id) {
		for _, members := range groupMemberIterators(o) {
			sources = append(sources, func(n directory.Number) iter.Seq[*directory.User] {
				users := iterateActiveUsers(o, collections.Filter(members(group.Number, n), include))
				return collections.Filter(users, func(user *directory.User) bool {
					isWithheld := o.IsWithheld(group, user.Number) && !o.IsRestoredMember(group.Number, user.Number)
					return !isWithheld && o.Rules().GroupAppliesTo(group, user)
				})
			})
		}
	}
	return append(sources, func(n directory.Number) iter.Seq[*directory.User] {
		return iterateActiveUsers(o, func(yield func(directory.Number) bool) {
			for grant := range o.TeamGrantsAfter(id, n) {
				if !grant.Override && !grant.Expired(now) && include(grant.User) && !yield(grant.User) {
					return
				}
			}
		})
	})
}

// findTeamGroups returns the groups whose members belong to a team.
func findTeamGroups(o *state.Organization, id directory.TeamID) (groups []*directory.Group) {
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

// mergeNextBatch returns the next users from all sources, sorted and without duplicates, and reports whether more may follow. It reads
// the sources in the order of their first users, and each only as far as the batch can reach.
func mergeNextBatch(sources []userSource, after directory.Number, size int) (users []*directory.User, more bool) {
	type start struct {
		number directory.Number
		source userSource
	}
	var starts []start
	for _, source := range sources {
		for user := range source(after) {
			starts = append(starts, start{user.Number, source})
			break
		}
	}
	slices.SortFunc(starts, func(a, b start) int { return cmp.Compare(a.number, b.number) })
	end := ^directory.Number(0)
	trim := func() {
		slices.SortFunc(users, func(a, b *directory.User) int { return cmp.Compare(a.Number, b.Number) })
		if users = slices.Compact(users); len(users) > size {
			users, end, more = users[:size], users[size-1].Number, true
		}
	}
	for _, start := range starts {
		if start.number > end {
			break
		}
		for user := range start.source(start.number - 1) {
			if user.Number > end {
				break
			}
			if users = append(users, user); len(users) == 2*size {
				trim()
			}
		}
	}
	trim()
	return users, more
}
