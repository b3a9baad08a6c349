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

// person finds the rows of a log that are about one person: by an id, a user name or an address, or by part of a name or
// address. A deleted person is found as long as the row or the directory has the name.
type person struct {
	o     *state.Organization
	asked string
	key   string                        // folded
	known map[directory.ResourceID]bool // whose names and addresses were looked at, and whether the text is part of one
}

func personCalled(o *state.Organization, asked string) *person {
	asked = strings.TrimSpace(asked)
	if address, err := text.Email(asked); err == nil && address != "" { // as the directory has it: kim@bücher.example
		asked = address
	}
	return &person{o, asked, directory.Fold(asked), make(map[directory.ResourceID]bool)}
}

// user finds a user, also a deleted one that can be restored.
func userOf(o *state.Organization, id directory.ResourceID) *directory.User {
	if user, ok := o.User(id); ok {
		return user
	}
	if deleted, ok := o.DeletedUser(id); ok {
		return deleted.User
	}
	return nil
}

// is reports whether somebody is called exactly so; names are those in the row itself.
func (p *person) is(id directory.ResourceID, names ...string) bool {
	if id != "" && string(id) == p.asked {
		return true
	}
	for _, name := range names {
		if name != "" && directory.Fold(name) == p.key {
			return true
		}
	}
	return p.look(id, func(user *directory.User) bool {
		return user.UserNameKey == p.key || directory.Fold(user.DisplayName) == p.key || slices.Contains(user.Emails, p.key)
	})
}

// may reports whether somebody's name or address has the text in it.
func (p *person) may(id directory.ResourceID, names ...string) bool {
	for _, name := range names {
		if strings.Contains(directory.Fold(name), p.key) {
			return true
		}
	}
	return p.look(id, func(user *directory.User) bool { return user.Mentions(p.key) })
}

// look asks about each user once.
func (p *person) look(id directory.ResourceID, matches func(*directory.User) bool) bool {
	if id == "" {
		return false
	}
	found, asked := p.known[id]
	if !asked {
		user := userOf(p.o, id)
		found = user != nil && matches(user)
		p.known[id] = found
	}
	return found
}

// rowsAbout returns a filter for the rows about one person. An exact id, name or address wins; if no row has it, every name that contains the
// text counts.
func rowsAbout[T any](o *state.Organization, asked string, rows iter.Seq[T], who func(T) (directory.ResourceID, []string)) func(T) bool {
	exactly, alike := personCalled(o, asked), personCalled(o, asked)
	return collections.ExactOrSimilar(rows, func(row T) bool { id, names := who(row); return exactly.is(id, names...) },
		func(row T) bool { id, names := who(row); return alike.may(id, names...) })
}

// within returns the test for what happened in a period.
func within(p api.Period) (func(directory.Time) bool, error) {
	since, err := moment("since", p.Since, false)
	if err != nil {
		return nil, err
	}
	until, err := moment("until", p.Until, true)
	if err != nil {
		return nil, err
	}
	if until != 0 && until <= since {
		return nil, directory.Errorf(directory.KindInvalid, "until", "%s must be later than %s", "until", message.Field("since"))
	}
	return func(at directory.Time) bool { return at >= since && (until == 0 || at < until) }, nil
}

// moment reads a time, or a day in UTC: its beginning, or its end.
func moment(field, given string, end bool) (directory.Time, error) {
	read := text.Since
	if end {
		read = text.Until
	}
	given, err := read(given)
	if err != nil {
		return 0, directory.Errorf(directory.KindInvalid, field, "%s", err)
	}
	at, err := time.Parse(time.RFC3339, given)
	if err != nil { // nothing was given
		return 0, nil
	}
	return directory.Time(at.UnixMicro()), nil
}
