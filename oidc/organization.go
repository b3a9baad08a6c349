package oidc

import (
	"cmp"
	"context"
	"strings"
	"unicode"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// Organization finds the organization behind a sign-in link, if people can sign in to it. The error is a *directory.Error
// of KindUnavailable.
func (s *Service) Organization(ctx context.Context, slug string) (*directory.Organization, bool, error) {
	view, err := s.deps.Viewer.View(ctx, state.Local())
	if err != nil {
		return nil, false, err
	}
	o, ok := view.OrganizationBySlug(slug)
	if !ok || !signsIn(view, o) {
		return nil, false, nil
	}
	return o.Record(), true, nil
}

func signsIn(view *state.View, o *state.Organization) bool {
	connection, ok := o.ConnectionFor("")
	return ok && planned(view, connection)
}

// SlugOf resolves an organization's name, one of its domains, or an e-mail address in one, to its slug. If none or several match, it
// returns slug, the input written as a slug, so that strangers cannot tell the two cases apart. An exact name wins over one that only
// matches without accents, spaces and punctuation. invited includes organizations without single sign-on.
func (s *Service) SlugOf(ctx context.Context, slug, name string, invited bool) string {
	view, err := s.deps.Viewer.View(ctx, state.Local())
	if err != nil {
		return slug // the next call reports the error
	}
	exact := directory.Fold(name)
	letters := lettersOf(directory.Plain(exact))
	if _, ok := view.OrganizationBySlug(slug); ok || letters == "" {
		return slug
	}
	if o, ok := view.OrganizationByDomain(cmp.Or(directory.EmailDomain(exact), exact)); ok && (invited || signsIn(view, o)) {
		return o.Record().Slug
	}
	var same, alike []string
	for o := range view.Organizations() {
		record := o.Record()
		switch {
		case !called(record.Name, letters) || !invited && !signsIn(view, o):
		case directory.Fold(record.Name) == exact:
			same = append(same, record.Slug)
		default:
			alike = append(alike, record.Slug)
		}
	}
	switch {
	case len(same) == 1:
		return same[0]
	case len(same) == 0 && len(alike) == 1:
		return alike[0]
	}
	return slug
}

// called reports whether a name has these letters and digits, in any of its spellings.
func called(name, letters string) bool {
	for spelling := range strings.SplitSeq(directory.Spellings(directory.Fold(name)), "\t") {
		if lettersOf(spelling) == letters {
			return true
		}
	}
	return false
}

// lettersOf returns a text without spaces and punctuation.
func lettersOf(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return r
		}
		return -1
	}, text)
}
