package admin

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"domicile/admin/access"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/service/paging"
)

const (
	// maxSortedUsers limits how many matching users are counted, or collected and sorted, for one page. If more users match,
	// it is cheaper to scan all users in name order and stop when the page is full.
	maxSortedUsers = 2000
	// maxComparedUsers limits how many users' names are compared with a search text. That is slow for names with accents, so a
	// search with more results relies on the search index alone.
	maxComparedUsers = 100
)

// listUsersByName returns a page of users sorted by name, in the direction that order says.
func (s *Service) listUsersByName(
	call api.Call, o *state.Organization, q *userQuery, order string, size int, after string,
) (api.Users, error) {
	_, descending := paging.ParseOrder(order)
	direction := uint64(0) // keeps the page tokens of the two directions apart
	if descending {
		direction = 1
	}
	name, number, _ := strings.Cut(after, "\x00")
	tokenDirection, last, ok := directory.ParsePair(number)
	if after != "" && (!ok || tokenDirection != direction) {
		return api.Users{}, paging.InvalidTokenError()
	}
	now := directory.Time(s.deps.Now().UnixMicro())
	rows, total, err := s.findSortedUsers(o, q, state.UserScan{Descending: descending, Name: name, Number: directory.Number(last)}, now)
	if err != nil {
		return api.Users{}, err
	}
	users, next := paging.TakePage(rows, size, func(u *directory.User) string {
		return state.UserSortKey(u) + "\x00" + directory.FormatPair(direction, uint32(u.Number))
	})
	return api.Users{NextPage: next, Total: total, Users: s.toAPIUsersWithRoles(call, o, q, users, now)}, nil
}

func isOrderedByLastSignIn(order string) bool {
	field, _ := paging.ParseOrder(order)
	return field == "last_sign_in"
}

// listUsersByLastSignIn returns a page of users sorted by their last sign-in. An index would slow down every sign-in, so each page
// scans the matching users.
func (s *Service) listUsersByLastSignIn(
	call api.Call, o *state.Organization, q *userQuery, order string, size int, after string,
) (api.Users, error) {
	now := directory.Time(s.deps.Now().UnixMicro())
	users, err := s.findMatchingUsers(o, q, now)
	if err != nil {
		return api.Users{}, err
	}
	page, err := q.newLastSignInSort(order).TakePage(users, size, after)
	return api.Users{NextPage: page.Next, Total: &page.Total, Users: s.toAPIUsersWithRoles(call, o, q, page.Rows, now)}, err
}

func (q *userQuery) newLastSignInSort(order string) paging.Sort[*directory.User] {
	return paging.Sort[*directory.User]{Order: order, Key: func(u *directory.User) paging.SortKey {
		return paging.SortKey{Number: int64(q.lastSignIns.OfUser(u)), Name: u.UserNameKey, ID: string(u.ID)}
	}}
}

// findMatchingUsers returns all users that match a query, in the query's default order.
func (s *Service) findMatchingUsers(o *state.Organization, q *userQuery, now directory.Time) (iter.Seq[*directory.User], error) {
	candidates, _, err := s.findCandidateUsers(o, q, "")
	return collections.Filter(candidates, func(u *directory.User) bool { return q.matches(o, u, now) }), err
}

// findSortedUsers returns the matching users that the scan would reach. The total covers all pages, and is nil if there are too many.
func (s *Service) findSortedUsers(
	o *state.Organization, q *userQuery, scan state.UserScan, now directory.Time,
) (rows iter.Seq[*directory.User], total *int, err error) {
	withoutSearch := *q
	withoutSearch.search = ""
	matches := func(u *directory.User) bool {
		return (scan.Include == nil || scan.Include(u.Number)) && strings.HasPrefix(u.UserNameKey, q.prefix) &&
			withoutSearch.matches(o, u, now)
	}
	if all := (userQuery{source: q.source, lastSignIns: q.lastSignIns}); *q == all && !isRareSource(o, q.source) {
		return collections.Filter(o.SortedUsers(scan), matches), new(countUsers(o, q.source)), nil
	}
	candidates, _, err := s.findCandidateUsers(o, q, "")
	if err != nil {
		return nil, nil, err
	}
	isBroadSearch := false
	if q.search != "" && q.hasIndexedFilter() {
		scan.Include = q.newSearchFilter(o)
	} else if q.search != "" {
		found, isComplete := collectUsers(candidates, maxComparedUsers)
		if candidates, isBroadSearch = slices.Values(found), !isComplete; isBroadSearch {
			scan.Include = q.newSearchFilter(o)
			candidates = o.SortedUsers(state.UserScan{Descending: true, Include: scan.Include}) // the faster direction
		}
	}
	matched, isComplete := collectUsers(collections.Filter(candidates, matches), maxSortedUsers)
	if isComplete {
		total = new(len(matched))
	}
	if isComplete && !isBroadSearch {
		return sortUsers(matched, scan), total, nil
	}
	return collections.Filter(o.SortedUsers(scan), matches), total, nil
}

// isRareSource reports whether sorting the users with a source is cheaper than finding them in the order of all users.
func isRareSource(o *state.Organization, source directory.Source) bool {
	count := countUsers(o, source)
	return count <= maxSortedUsers && count < countUsers(o, 0)/10
}

// countUsers returns the number of users with a source, or of all users if the source is 0.
func countUsers(o *state.Organization, source directory.Source) int {
	if source != 0 {
		return o.UserCount(source)
	}
	active, deactivated := o.UserCountsByStatus()
	return active + deactivated
}

// collectUsers returns up to limit users, and reports whether there are no others.
func collectUsers(rows iter.Seq[*directory.User], limit int) (users []*directory.User, isComplete bool) {
	for u := range rows {
		if len(users) == limit {
			return users, false
		}
		users = append(users, u)
	}
	return users, true
}

// sortUsers iterates over some users as the scan would. It computes each key once, because that is slow for names with accents.
func sortUsers(users []*directory.User, scan state.UserScan) iter.Seq[*directory.User] {
	type keyedUser struct {
		name   string
		number directory.Number
		user   *directory.User
	}
	compare := func(a, b keyedUser) int {
		if scan.Descending {
			a, b = b, a
		}
		return cmp.Or(strings.Compare(a.name, b.name), cmp.Compare(a.number, b.number))
	}
	var rest []keyedUser
	for _, u := range users {
		keyed := keyedUser{state.UserSortKey(u), u.Number, u}
		if scan.Number == 0 || compare(keyed, keyedUser{name: scan.Name, number: scan.Number}) > 0 {
			rest = append(rest, keyed)
		}
	}
	slices.SortFunc(rest, compare)
	return collections.MapSeq(slices.Values(rest), func(keyed keyedUser) *directory.User { return keyed.user })
}

// hasIndexedFilter reports whether findCandidateUsers can narrow the users by something other than the search text.
func (q *userQuery) hasIndexedFilter() bool {
	return q.prefix != "" || q.exactName != "" || q.reference != nil || q.group != 0 || q.Filter != access.Filter{}
}

// newSearchFilter returns a quick test for the users who match the search text.
func (q *userQuery) newSearchFilter(o *state.Organization) func(directory.Number) bool {
	isFound := o.NewSearchFilter(q.search)
	return func(number directory.Number) bool {
		return isFound(number) || q.referenced != nil && q.referenced.Number == number
	}
}
