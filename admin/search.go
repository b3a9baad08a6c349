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
	key   string   // case-folded query
	words []string // the words of key
}

func newUserMatcher(o *state.Organization, query string) *userMatcher {
	query = strings.TrimSpace(query)
	if address, err := text.ParseEmail(query); err == nil && address != "" {
		// normalize email addresses such as kim@bücher.example
		query = address
	}
	key := directory.Fold(query)
	return &userMatcher{o, query, key, slices.Collect(directory.SearchWords(key))}
}

// matchExactly returns a test for whether the query equals a user's ID, name or email address, or a name in a log row. It also returns
// the keys of the rows that may pass, or nil.
func (m *userMatcher) matchExactly() (userTest, []state.LogKey) {
	candidates := []iter.Seq[*directory.User]{m.o.UsersWithAddress(m.key), m.o.UsersByDisplayName(m.key)}
	if m.key == "" { // It matches every user without a display name.
		candidates = []iter.Seq[*directory.User]{m.o.AllUsers()}
	}
	keys := append(state.NameKeys(m.key), state.NameKeys(m.query)...)
	if user := m.o.UserIncludingDeleted(directory.ResourceID(m.query)); user != nil {
		keys = append(keys, state.UserKeys(user)...)
	}
	isMatch, keys := m.resolveUsers(keys, m.hasName, candidates...)
	return func(id directory.ResourceID, names ...string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return name != "" && m.isKey(name) }) ||
			id != "" && (string(id) == m.query || isMatch(id))
	}, keys
}

// matchPartially is like matchExactly, for the names and email addresses that contain the words of the query.
func (m *userMatcher) matchPartially() (userTest, []state.LogKey) {
	isMatch, keys := m.resolveUsers([]state.LogKey{state.AnyNameKey}, m.hasPartOfName, m.o.SearchUsers(m.key, 0))
	if len(m.words) == 0 { // A query without words also matches the rows that have no name.
		keys = nil
	}
	return func(id directory.ResourceID, names ...string) bool {
		return slices.ContainsFunc(names, m.hasWords) || id != "" && isMatch(id)
	}, keys
}

// identifiesUser reports whether the query is a user's ID or email address. Unlike a name, neither is meant as a part of another.
func (m *userMatcher) identifiesUser() bool {
	isAddress := strings.Contains(m.key, "@") && collections.Count(m.o.UsersWithAddress(m.key)) > 0
	return isAddress || m.o.UserIncludingDeleted(directory.ResourceID(m.query)) != nil
}

func (m *userMatcher) hasName(user *directory.User) bool {
	return user.UserNameKey == m.key || m.isKey(user.DisplayName) || slices.Contains(user.Emails, m.key)
}

// isKey reports whether a name is the query, ignoring case. It compares the lengths first, because folding allocates memory.
func (m *userMatcher) isKey(name string) bool {
	return (len(name) == len(m.key) || !directory.IsASCII(name)) && directory.Fold(name) == m.key
}

func (m *userMatcher) hasPartOfName(user *directory.User) bool { return user.MatchesSearch(m.key) }

func (m *userMatcher) hasWords(name string) bool {
	return !slices.ContainsFunc(m.words, func(word string) bool { return !directory.ContainsIgnoringCase(name, word) })
}

// maxUserKeys is the number of keys above which testing the filters of segments saves no time.
const maxUserKeys = 768

// resolveUsers finds the users that match among the candidates and the deleted users. It returns a test for their IDs, and adds their
// keys. If they are too many, it returns no keys, and the test looks up the users of the rows instead.
func (m *userMatcher) resolveUsers(
	keys []state.LogKey, matches func(*directory.User) bool, candidates ...iter.Seq[*directory.User],
) (func(directory.ResourceID) bool, []state.LogKey) {
	isMatch := make(map[directory.ResourceID]bool)
	lookUp := func(id directory.ResourceID) bool {
		if _, isKnown := isMatch[id]; !isKnown {
			user := m.o.UserIncludingDeleted(id)
			isMatch[id] = user != nil && matches(user)
		}
		return isMatch[id]
	}
	deleted := collections.MapSeq(m.o.DeletedUsers(), func(d *directory.DeletedUser) *directory.User { return d.User })
	for _, users := range append(candidates, deleted) {
		for user := range collections.Filter(users, matches) {
			isMatch[user.ID] = true
			if keys = append(keys, state.UserKeys(user)...); len(keys) > maxUserKeys {
				return lookUp, nil
			}
		}
	}
	return func(id directory.ResourceID) bool { return isMatch[id] }, keys
}

// rowFilter selects rows of a log.
type rowFilter[T any] struct {
	keys    []state.LogKey // every matching row has one of them; nil if that is unknown
	matches func(T) bool
}

// A userTest reports whether a user ID, or one of the names that a row has for that user, matches a query.
type userTest func(id directory.ResourceID, names ...string) bool

// newUserRowFilter returns a filter for the rows that refer to one user. If the query is a user's ID or address, or exactly matches
// a name in any row of the log, only exact matches count. Otherwise, partial matches on names count too.
func newUserRowFilter[T any](
	o *state.Organization, query string, find func(state.LogQuery) iter.Seq[T], refersTo func(T, userTest) bool,
) rowFilter[T] {
	m := newUserMatcher(o, query)
	isExact, keys := m.matchExactly()
	exact := func(row T) bool { return refersTo(row, isExact) }
	if m.identifiesUser() {
		return rowFilter[T]{keys, exact}
	}
	for range collections.Filter(find(state.LogQuery{Keys: keys}), exact) {
		return rowFilter[T]{keys, exact}
	}
	isPartial, keys := m.matchPartially()
	return rowFilter[T]{keys, func(row T) bool { return refersTo(row, isPartial) }}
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
