package state

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// searchLine is what a search looks through: folded names and addresses in their spellings; texts that stand in another one are left out. It is no part
// of the log or of snapshots: nodes whose Unicode tables differ may fold otherwise.
func searchLine(user *directory.User) string {
	line := directory.Spellings(user.UserNameKey)
	for _, text := range append([]string{directory.Fold(user.DisplayName)}, user.Emails...) {
		if text = directory.Spellings(text); !strings.Contains(line, text) {
			line += "\t" + text
		}
	}
	return strings.ReplaceAll(line, "\n", " ")
}

// hasSameNames reports whether two records of a user have the same names and addresses.
func hasSameNames(a, b *directory.User) bool {
	return a.UserNameKey == b.UserNameKey && a.DisplayName == b.DisplayName && slices.Equal(a.Emails, b.Emails)
}

// SearchUsers iterates over the users whom a folded text is part of, see directory.User.Mentions, in the order of their numbers, from
// the first above n.
func (o *Organization) SearchUsers(query string, n directory.Number) iter.Seq[*directory.User] {
	return func(yield func(*directory.User) bool) {
		for number := range o.names.Candidates(query, n) {
			if user, ok := o.UserByNumber(number); ok && user.MatchesSearch(query) && !yield(user) {
				return
			}
		}
	}
}

// candidateWindow is how many numbers CandidateUsers looks at for one that is near: among many, most have another one beside them.
const candidateWindow = 64

// CandidateUsers iterates over users of a source in creation order: all with a name or an address in which a folded text stands, and some others.
func (o *Organization) CandidateUsers(source directory.Source, query string) iter.Seq[*directory.User] {
	return func(yield func(*directory.User) bool) {
		next := directory.Number(0)
		for number := range o.names.Candidates(query, 0) {
			if number < next {
				continue
			}
			next = number + candidateWindow
			for user := range o.UsersAfter(source, number-1) {
				if user.Number >= next {
					break
				}
				if !yield(user) {
					return
				}
			}
		}
	}
}

// InAnyGroup reports whether somebody, or a group, is a member of any group. It is asked at each read, so it costs no more than the look.
func (o *Organization) InAnyGroup(member directory.Number) bool {
	row, ok := o.memberGroups.First(memberGroup{member: member})
	return ok && row.member == member
}

// sortedName is a user's place in the order of names. Like the lines of the search it is made anew by each node.
type sortedName struct {
	name   string
	number directory.Number
}

func lessSortedName(a, b sortedName) bool {
	return a.name < b.name || a.name == b.name && a.number < b.number
}

func sortedNameOf(user *directory.User) sortedName { return sortedName{SortName(user), user.Number} }

// SortName is what users are sorted by: the name that lists show, in any letter case and without marks.
func SortName(user *directory.User) string {
	return directory.StripDiacritics(directory.Fold(cmp.Or(user.DisplayName, user.UserName)))
}

// UsersSorted iterates over the users of every source by name, from the first after a place in that order; "" and 0 are the beginning.
func (o *Organization) UsersSorted(name string, number directory.Number) iter.Seq[*directory.User] {
	return func(yield func(*directory.User) bool) {
		for row := range tree.From(o.sorted, sortedName{name, number + 1}) {
			if user, ok := o.UserByNumber(row.number); ok && !yield(user) {
				return
			}
		}
	}
}

// checkNameIndexes checks the names that are searched and sorted.
func (c *checker) checkNameIndexes(o *Organization) {
	for row := range o.sorted.All() {
		user, ok := o.UserByNumber(row.number)
		c.assert(ok && row == sortedNameOf(user), "user number %d is sorted wrongly", row.number)
	}
	c.assertCount("users by name", o.sorted.Len(), o.users.Len())
	lines := 0
	for number, line := range o.names.Lines() {
		lines++
		user, ok := o.UserByNumber(number)
		c.assert(ok && line == searchLine(user), "the names of user number %d are searched wrongly", number)
	}
	c.assertCount("users by parts of their names", lines, countIf(o.AllUsers(), func(u *directory.User) bool { return searchLine(u) != "" }))
}
