package apps

import (
	"context"
	"slices"
	"strings"

	"domicile/fsm/state"
)

// UsesOtherSchemes reports whether any application's redirect, logout or initiate-login URIs use a scheme other than
// the given ones. Each scheme must include the colon, as in "https:". The result is false if this node cannot serve
// reads, because such a node issues no redirects.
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
