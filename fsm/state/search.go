package state

import (
	"bytes"
	"cmp"
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// searchableText joins all spellings of a user's case-folded names and email addresses into one string for searching.
// It omits values that are substrings of earlier ones. The text is never written to the log or to snapshots, because
// nodes with different Unicode tables may fold it differently.
func searchableText(user *directory.User) string {
	var buf [256]byte
	return string(appendSearchableText(buf[:0], user))
}

// appendSearchableText appends a user's searchableText to an empty buffer.
func appendSearchableText(line []byte, user *directory.User) []byte {
	line = append(line, directory.ExpandSpellings(user.UserNameKey)...)
	line = appendSpellings(line, directory.Fold(user.DisplayName))
	for _, email := range user.Emails {
		line = appendSpellings(line, email)
	}
	for i := bytes.IndexByte(line, '\n'); i >= 0; i = bytes.IndexByte(line, '\n') {
		line[i] = ' '
	}
	return line
}

func appendSpellings(line []byte, folded string) []byte {
	if text := directory.ExpandSpellings(folded); !bytes.Contains(line, []byte(text)) {
		line = append(append(line, '\t'), text...)
	}
	return line
}

// haveSameNames reports whether two versions of a user have the same names and email addresses.
func haveSameNames(a, b *directory.User) bool {
	return a.UserNameKey == b.UserNameKey && a.DisplayName == b.DisplayName && slices.Equal(a.Emails, b.Emails)
}

// SearchUsers iterates over the users whose names or email addresses contain the words of the case-folded query (see
// directory.User.MatchesSearch). It yields them in number order, starting at the first number greater than n.
func (o *Organization) SearchUsers(query string, n directory.Number) iter.Seq[*directory.User] {
	return func(yield func(*directory.User) bool) {
		for number := range o.names.LinesWithWords(slices.Collect(directory.SearchWords(query)), n) {
			if user, ok := o.UserByNumber(number); ok && user.MatchesSearch(query) && !yield(user) {
				return
			}
		}
	}
}

// candidateWindow is the number of consecutive user numbers that CandidateUsersForQuery scans after each search hit. When a
// query has many hits, they tend to be close together, so scanning is efficient.
const candidateWindow = 64

// CandidateUsersForQuery iterates over possible matches for a case-folded query, in creation order. It considers only users
// with the given source. It yields every user whose name or email address contains the query, and may also yield users
// who do not match.
func (o *Organization) CandidateUsersForQuery(source directory.Source, query string) iter.Seq[*directory.User] {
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

// IsInAnyGroup reports whether a user or group is a member of any group. It uses only one lookup, because it is called
// on every read.
func (o *Organization) IsInAnyGroup(member directory.Number) bool {
	row, ok := o.memberGroups.FirstAtOrAfter(memberGroup{member: member})
	return ok && row.member == member
}

// sortedName is a user's entry in the sorted name index. Like the search index, this index is rebuilt by each node.
type sortedName struct {
	name   string
	number directory.Number
}

func lessSortedName(a, b sortedName) bool {
	return a.name < b.name || a.name == b.name && a.number < b.number
}

func sortedNameOf(user *directory.User) sortedName { return sortedName{UserSortKey(user), user.Number} }

// SortKey returns the key by which lists sort a name. It ignores case and diacritics.
func SortKey(name string) string { return directory.StripDiacritics(directory.Fold(name)) }

// UserSortKey returns the SortKey of the name that lists show for a user.
func UserSortKey(user *directory.User) string {
	return SortKey(cmp.Or(user.DisplayName, user.UserName))
}

// UserScan describes an iteration over the users in the order of UserSortKey, and then of their numbers.
type UserScan struct {
	Descending bool
	// The scan continues after this name and number. It starts with the first user in its direction if the number is 0.
	Name   string
	Number directory.Number
	// Include, unless it is nil, selects users before they are looked up, which is the slow part of a scan.
	Include func(directory.Number) bool
}

// SortedUsers iterates over the users from all sources.
func (o *Organization) SortedUsers(scan UserScan) iter.Seq[*directory.User] {
	var rows iter.Seq[sortedName]
	switch {
	case !scan.Descending:
		rows = tree.From(o.sorted, sortedName{scan.Name, scan.Number + 1})
	case scan.Number == 0:
		rows = o.sorted.Backwards()
	default:
		rows = o.sorted.BackwardsFrom(sortedName{scan.Name, scan.Number - 1})
	}
	return func(yield func(*directory.User) bool) {
		for row := range rows {
			if scan.Include != nil && !scan.Include(row.number) {
				continue
			}
			if user, ok := o.UserByNumber(row.number); ok && !yield(user) {
				return
			}
		}
	}
}

// UsersByDisplayName iterates over the users with the given case-folded display name, which must not be empty.
func (o *Organization) UsersByDisplayName(folded string) iter.Seq[*directory.User] {
	return func(yield func(*directory.User) bool) {
		key := directory.StripDiacritics(folded)
		for row := range tree.From(o.sorted, sortedName{name: key}) {
			if row.name != key {
				return
			}
			if user, ok := o.UserByNumber(row.number); ok && directory.Fold(user.DisplayName) == folded && !yield(user) {
				return
			}
		}
	}
}

// NewSearchFilter returns a test that is true for the number of every user that SearchUsers finds, and for few others.
func (o *Organization) NewSearchFilter(query string) func(directory.Number) bool {
	var bits []uint64
	for number := range o.names.LinesWithWords(slices.Collect(directory.SearchWords(query)), 0) {
		for len(bits) <= int(number/64) {
			bits = append(bits, 0)
		}
		bits[number/64] |= 1 << (number % 64)
	}
	return func(number directory.Number) bool {
		return int(number/64) < len(bits) && bits[number/64]&(1<<(number%64)) != 0
	}
}

// checkNameIndexes checks the indexes for searching and sorting users by name.
func (c *checker) checkNameIndexes(o *Organization) {
	for row := range o.sorted.All() {
		user, ok := o.UserByNumber(row.number)
		c.assert(ok && row == sortedNameOf(user), "user number %d has a stale entry in the sorted index", row.number)
	}
	c.assertCount("users by name", o.sorted.Len(), o.users.Len())
	lines := 0
	for number, line := range o.names.Lines() {
		lines++
		user, ok := o.UserByNumber(number)
		c.assert(ok && line == searchableText(user), "user number %d has a stale entry in the search index", number)
	}
	c.assertCount("users in the search index", lines, countIf(o.AllUsers(), func(u *directory.User) bool {
		return searchableText(u) != ""
	}))
}
