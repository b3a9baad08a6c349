package admin

import (
	"context"
	"iter"
	"slices"
	"strings"
	"time"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/message"
	"domicile/service/paging"
	"domicile/text"
)

// userMatcher finds the log rows that refer to one user. The query can be a user ID, or all or part of a username or
// email address. Deleted users are also found if their name is still stored in the row or in the directory.
type userMatcher struct {
	o     *state.Organization
	query string
	key   string                        // case-folded query
	cache map[directory.ResourceID]bool // cached results, keyed by user ID
}

func newUserMatcher(o *state.Organization, query string) *userMatcher {
	query = strings.TrimSpace(query)
	if address, err := text.ParseEmail(query); err == nil && address != "" {
		// normalize email addresses such as kim@bücher.example
		query = address
	}
	return &userMatcher{o, query, directory.Fold(query), make(map[directory.ResourceID]bool)}
}

// matchesExactly reports whether the query equals the user's ID, name or email address, or any of the given names,
// which come from the log row.
func (m *userMatcher) matchesExactly(id directory.ResourceID, names ...string) bool {
	if id != "" && string(id) == m.query {
		return true
	}
	for _, name := range names {
		if name != "" && directory.Fold(name) == m.key {
			return true
		}
	}
	return m.matchesWithCache(id, m.hasName)
}

func (m *userMatcher) hasName(user *directory.User) bool {
	return user.UserNameKey == m.key || directory.Fold(user.DisplayName) == m.key || slices.Contains(user.Emails, m.key)
}

func (m *userMatcher) hasPartOfName(user *directory.User) bool { return user.MatchesSearch(m.key) }

// maxUserKeys is the number of keys above which testing the filters of segments saves no time.
const maxUserKeys = 768

// addUserKeys adds the keys of the existing and deleted users that match. It returns nil if there are too many.
func (m *userMatcher) addUserKeys(keys []state.LogKey, matches func(*directory.User) bool) []state.LogKey {
	deleted := collections.MapSeq(m.o.DeletedUsers(), func(d *directory.DeletedUser) *directory.User { return d.User })
	for _, users := range []iter.Seq[*directory.User]{m.o.AllUsers(), deleted} {
		for user := range collections.Filter(users, matches) {
			if keys = append(keys, state.UserKeys(user)...); len(keys) > maxUserKeys {
				return nil
			}
		}
	}
	return keys
}

// matchesPartially reports whether the user's name or email address contains the words of the query.
func (m *userMatcher) matchesPartially(id directory.ResourceID, names ...string) bool {
	for _, name := range names {
		if directory.ContainsWords(m.key, directory.Fold(name)) {
			return true
		}
	}
	return m.matchesWithCache(id, m.hasPartOfName)
}

// matchesWithCache applies a predicate to the user with the given ID and caches the result.
func (m *userMatcher) matchesWithCache(id directory.ResourceID, matches func(*directory.User) bool) bool {
	if id == "" {
		return false
	}
	found, cached := m.cache[id]
	if !cached {
		user := m.o.UserIncludingDeleted(id)
		found = user != nil && matches(user)
		m.cache[id] = found
	}
	return found
}

// rowFilter selects rows of a log.
type rowFilter[T any] struct {
	keys    []state.LogKey // every matching row has one of them; nil if that is unknown
	matches func(T) bool
}

// A userTest reports whether a user ID, or one of the names that a row has for that user, matches a query.
type userTest func(id directory.ResourceID, names ...string) bool

// newUserRowFilter returns a filter for the rows that refer to one user. If the query exactly matches an ID, name or email
// address in any row of the log, only exact matches count. Otherwise, partial matches on names count too.
func newUserRowFilter[T any](
	o *state.Organization, query string, find func(state.LogQuery) iter.Seq[T], refersTo func(T, userTest) bool,
) rowFilter[T] {
	m := newUserMatcher(o, query)
	keys := m.addUserKeys(append(state.NameKeys(m.key), state.NameKeys(m.query)...), m.hasName)
	if user := o.UserIncludingDeleted(directory.ResourceID(m.query)); user != nil && keys != nil {
		keys = append(keys, state.UserKeys(user)...)
	}
	exact := func(row T) bool { return refersTo(row, m.matchesExactly) }
	for range collections.Filter(find(state.LogQuery{Keys: keys}), exact) {
		return rowFilter[T]{keys, exact}
	}
	m = newUserMatcher(o, query)
	if directory.ContainsWords(m.key, "") { // A query without words also matches the rows that have no name.
		keys = nil
	} else {
		keys = m.addUserKeys([]state.LogKey{state.AnyNameKey}, m.hasPartOfName)
	}
	return rowFilter[T]{keys, func(row T) bool { return refersTo(row, m.matchesPartially) }}
}

// logSearch holds the rows of a log that may match a query, and the tests that they must pass.
type logSearch[T any] struct {
	rows  iter.Seq[T]
	tests []func(T) bool
}

// require adds a filter. The first one with keys also narrows the query that finds the rows.
func (s *logSearch[T]) require(q *state.LogQuery, filter rowFilter[T]) {
	if s.tests = append(s.tests, filter.matches); q.Keys == nil {
		q.Keys = filter.keys
	}
}

// run iterates over the matching rows. A search can read millions of rows, so it ends early if ctx is done. The caller must then
// report the error of ctx.
func (s logSearch[T]) run(ctx context.Context) iter.Seq[T] {
	return func(yield func(T) bool) {
		for row := range s.rows {
			if ctx.Err() != nil || !slices.ContainsFunc(s.tests, func(test func(T) bool) bool { return !test(row) }) && !yield(row) {
				return
			}
		}
	}
}

// all yields every matching row.
func (s logSearch[T]) all(yield func(T) bool) { s.run(context.Background())(yield) }

// parseLogQuery returns the query for the rows of a period that are older than a position.
func parseLogQuery(p api.Period, last paging.Position) (q state.LogQuery, err error) {
	if q.Since, err = parsePeriodTime("since", p.Since, false); err != nil {
		return q, err
	}
	if q.Until, err = parsePeriodTime("until", p.Until, true); err != nil {
		return q, err
	}
	if q.Until != 0 && q.Until <= q.Since {
		return q, directory.Errorf(directory.KindInvalid, "until", "%s must be later than %s", "until", message.Field("since"))
	}
	q.Before = directory.EventPosition{Seq: max(last.Seq, 1), Ordinal: last.Ordinal} // no row has seq 0
	return q, nil
}

// parsePeriodTime parses a timestamp or a date. A date is interpreted as the start of that day in UTC, or as the end of
// that day if end is true.
func parsePeriodTime(field, value string, end bool) (directory.Time, error) {
	normalize := text.ParsePeriodStart
	if end {
		normalize = text.ParsePeriodEnd
	}
	value, err := normalize(value)
	if err != nil {
		return 0, directory.Errorf(directory.KindInvalid, field, "%s", err)
	}
	at, err := time.Parse(time.RFC3339, value)
	if err != nil { // parsing fails only if the value is empty
		return 0, nil
	}
	return directory.Time(at.UnixMicro()), nil
}
