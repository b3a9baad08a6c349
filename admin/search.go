package admin

import (
	"iter"
	"slices"
	"strings"
	"time"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/message"
	"domicile/text"
)

// userMatcher finds the rows of a log that are about one person: by an id, a user name or an address, or by part of a name or
// address. A deleted person is found as long as the row or the directory has the name.
type userMatcher struct {
	o     *state.Organization
	query string
	key   string                        // folded
	cache map[directory.ResourceID]bool // whose names and addresses were looked at, and whether the text is part of one
}

func newUserMatcher(o *state.Organization, query string) *userMatcher {
	query = strings.TrimSpace(query)
	if address, err := text.ParseEmail(query); err == nil && address != "" { // as the directory has it: kim@bücher.example
		query = address
	}
	return &userMatcher{o, query, directory.Fold(query), make(map[directory.ResourceID]bool)}
}

// user finds a user, also a deleted one that can be restored.
func findUserOrDeleted(o *state.Organization, id directory.ResourceID) *directory.User {
	if user, ok := o.User(id); ok {
		return user
	}
	if deleted, ok := o.DeletedUser(id); ok {
		return deleted.User
	}
	return nil
}

// matchesExactly reports whether somebody is called exactly so; names are those in the row itself.
func (p *userMatcher) matchesExactly(id directory.ResourceID, names ...string) bool {
	if id != "" && string(id) == p.query {
		return true
	}
	for _, name := range names {
		if name != "" && directory.Fold(name) == p.key {
			return true
		}
	}
	return p.matchCached(id, func(user *directory.User) bool {
		return user.UserNameKey == p.key || directory.Fold(user.DisplayName) == p.key || slices.Contains(user.Emails, p.key)
	})
}

// matchesPartially reports whether somebody's name or address has the text in it.
func (p *userMatcher) matchesPartially(id directory.ResourceID, names ...string) bool {
	for _, name := range names {
		if strings.Contains(directory.Fold(name), p.key) {
			return true
		}
	}
	return p.matchCached(id, func(user *directory.User) bool { return user.MatchesSearch(p.key) })
}

// matchCached asks about each user once.
func (p *userMatcher) matchCached(id directory.ResourceID, matches func(*directory.User) bool) bool {
	if id == "" {
		return false
	}
	found, cached := p.cache[id]
	if !cached {
		user := findUserOrDeleted(p.o, id)
		found = user != nil && matches(user)
		p.cache[id] = found
	}
	return found
}

// userRowFilter returns a filter for the rows about one person. An exact id, name or address wins; if no row has it, every name that contains the
// text counts.
func userRowFilter[T any](o *state.Organization, query string, rows iter.Seq[T], identify func(T) (directory.ResourceID, []string)) func(T) bool {
	exact, partial := newUserMatcher(o, query), newUserMatcher(o, query)
	return collections.ExactOrSimilar(rows, func(row T) bool { id, names := identify(row); return exact.matchesExactly(id, names...) },
		func(row T) bool { id, names := identify(row); return partial.matchesPartially(id, names...) })
}

// periodFilter returns the test for what happened in a period.
func periodFilter(p api.Period) (func(directory.Time) bool, error) {
	since, err := parsePeriodTime("since", p.Since, false)
	if err != nil {
		return nil, err
	}
	until, err := parsePeriodTime("until", p.Until, true)
	if err != nil {
		return nil, err
	}
	if until != 0 && until <= since {
		return nil, directory.Errorf(directory.KindInvalid, "until", "%s must be later than %s", "until", message.Field("since"))
	}
	return func(at directory.Time) bool { return at >= since && (until == 0 || at < until) }, nil
}

// parsePeriodTime reads a time, or a day in UTC: its beginning, or its end.
func parsePeriodTime(field, value string, end bool) (directory.Time, error) {
	normalize := text.ParseSince
	if end {
		normalize = text.ParseUntil
	}
	value, err := normalize(value)
	if err != nil {
		return 0, directory.Errorf(directory.KindInvalid, field, "%s", err)
	}
	at, err := time.Parse(time.RFC3339, value)
	if err != nil { // nothing was given
		return 0, nil
	}
	return directory.Time(at.UnixMicro()), nil
}
