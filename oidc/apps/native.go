package apps

import (
	"context"
	"slices"
	"strings"

	"domicile/fsm/state"
)

// UsesOtherSchemes reports whether any application has a redirect, logout or initiate-login URI with a scheme that is
// not in the given list. Each scheme includes the colon, as in "https:". UsesOtherSchemes returns false if this node
// cannot serve reads, because such a node issues no redirects.
func (s *Service) UsesOtherSchemes(ctx context.Context, schemes []string) bool {
	view, err := s.Viewer.View(ctx, state.Local())
	if err != nil {
		return false
	}
	hasOtherScheme := func(uri string) bool {
		return uri != "" && !slices.Contains(schemes, strings.ToLower(uri[:strings.IndexByte(uri, ':')+1]))
	}
	for a := range view.Applications() {
		if slices.ContainsFunc(a.RedirectURIs, hasOtherScheme) || slices.ContainsFunc(a.LogoutURIs, hasOtherScheme) ||
			hasOtherScheme(a.InitiateURI) {
			return true
		}
	}
	return false
}
