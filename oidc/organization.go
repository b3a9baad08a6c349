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
	if !ok || !hasSingleSignOn(view, o) {
		return nil, false, nil
	}
	return o.Record(), true, nil
}

func hasSingleSignOn(view *state.View, o *state.Organization) bool {
	connection, ok := o.ConnectionFor("")
	return ok && planAllowsSignIn(view, connection)
}

// ResolveSlug resolves an organization's name, one of its domains, or an e-mail address in one, to its slug. If none or several match, it
// returns slug, the input written as a slug, so that strangers cannot tell the two cases apart. An exact name wins over one that only
// matches without accents, spaces and punctuation. invited includes organizations without single sign-on.
func (s *Service) ResolveSlug(ctx context.Context, slug, name string, includeLocal bool) string {
	view, err := s.deps.Viewer.View(ctx, state.Local())
	if err != nil {
		return slug // the next call reports the error
	}
	exact := directory.Fold(name)
	normalized := keepAlphanumeric(directory.StripDiacritics(exact))
	if _, ok := view.OrganizationBySlug(slug); ok || normalized == "" {
		return slug
	}
	if o, ok := view.OrganizationByDomain(cmp.Or(directory.EmailDomain(exact), exact)); ok && (includeLocal || hasSingleSignOn(view, o)) {
		return o.Record().Slug
	}
	var exactMatches, looseMatches []string
	for o := range view.Organizations() {
		record := o.Record()
		switch {
		case !nameMatches(record.Name, normalized) || !includeLocal && !hasSingleSignOn(view, o):
		case directory.Fold(record.Name) == exact:
			exactMatches = append(exactMatches, record.Slug)
		default:
			looseMatches = append(looseMatches, record.Slug)
		}
	}
	switch {
	case len(exactMatches) == 1:
		return exactMatches[0]
	case len(exactMatches) == 0 && len(looseMatches) == 1:
		return looseMatches[0]
	}
	return slug
}

// nameMatches reports whether a name has these letters and digits, in any of its spellings.
func nameMatches(name, normalized string) bool {
	for spelling := range strings.SplitSeq(directory.Spellings(directory.Fold(name)), "\t") {
		if keepAlphanumeric(spelling) == normalized {
			return true
		}
	}
	return false
}

// keepAlphanumeric returns a text without spaces and punctuation.
func keepAlphanumeric(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return r
		}
		return -1
	}, text)
}
