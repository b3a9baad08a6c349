package admin

import (
	"cmp"
	"slices"
	"strings"

	"domicile/admin/paging"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
)

// maxSorted bounds the users that are looked up and sorted for a page. Where more pass, they are found by going through all in their order:
// among so many a page is full soon.
const maxSorted = 2000

// sortedUsers returns a page of users by name.
func (s *Service) sortedUsers(at api.At, o *state.Organization, q *userQuery, size int, after string) (api.Users, error) {
	name, number, _ := strings.Cut(after, "\x00")
	_, last, ok := directory.ParsePair(number)
	if after != "" && !ok {
		return api.Users{}, paging.InvalidToken()
	}
	now := directory.Time(s.deps.Now().UnixMicro())
	passes := func(u *directory.User) bool { return q.passes(o, u, now) }
	rows, total := collections.Filter(o.UsersSorted(name, directory.Number(last)), passes), -1
	if all := (userQuery{source: q.source}); *q == all {
		total = 0
		for source := directory.SourceSCIM; source.Valid(); source++ {
			if q.source == 0 || q.source == source {
				total += o.UserCount(source)
			}
		}
	} else if few, err := s.fewUsers(o, q, passes); err != nil {
		return api.Users{}, err
	} else if len(few) <= maxSorted {
		total = len(few)
		rows = collections.Filter(slices.Values(few), func(u *directory.User) bool {
			return cmp.Or(strings.Compare(state.SortName(u), name), cmp.Compare(u.Number, directory.Number(last))) > 0
		})
	}
	users, next := paging.Take(rows, size, func(u *directory.User) string {
		return state.SortName(u) + "\x00" + paging.FormatNumber(uint32(u.Number))
	})
	found := api.Users{NextPage: next, Users: usersWithRoles(at, o, users, now)}
	if total >= 0 {
		found.Total = &total
	}
	return found, nil
}

// fewUsers returns those that pass by name, or some of them where there are more than maxSorted.
func (s *Service) fewUsers(o *state.Organization, q *userQuery, passes func(*directory.User) bool) ([]*directory.User, error) {
	rows, _, err := s.usersAfter(o, q, "")
	if err != nil {
		return nil, err
	}
	few, _ := paging.Take(collections.Filter(rows, passes), maxSorted+1, func(*directory.User) string { return "" })
	if len(few) <= maxSorted {
		slices.SortFunc(few, func(a, b *directory.User) int {
			return cmp.Or(strings.Compare(state.SortName(a), state.SortName(b)), cmp.Compare(a.Number, b.Number))
		})
	}
	return few, nil
}
