package apps

import (
	"context"
	"slices"
	"strings"

	"domicile/fsm/state"
)

// UsesOtherSchemes reports whether browsers are sent to some application by another scheme than these, such as "https:". A node that
// cannot know says no: it sends nobody anywhere.
func (s *Service) UsesOtherSchemes(ctx context.Context, schemes []string) bool {
	view, err := s.Viewer.View(ctx, state.Local())
	if err != nil {
		return false
	}
	hasOtherScheme := func(uri string) bool {
		return uri != "" && !slices.Contains(schemes, strings.ToLower(uri[:strings.IndexByte(uri, ':')+1]))
	}
	for a := range view.Applications() {
		if slices.ContainsFunc(a.RedirectURIs, hasOtherScheme) || slices.ContainsFunc(a.LogoutURIs, hasOtherScheme) || hasOtherScheme(a.InitiateURI) {
			return true
		}
	}
	return false
}
