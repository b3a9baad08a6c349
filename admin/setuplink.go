package admin

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
)

const (
	setupLinkLife = 14 * 24 * time.Hour
	setsUp        = ":set-up" // what a guest may do about the subject of each step
)

// createSetupLink makes a link for a guest who sets up the organization's identity provider. It is given here and never again. Errors as
// of createKey.
func (s *Service) createSetupLink(ctx context.Context, at api.At, in api.NewSetupLink) (api.CreatedSetupLink, error) {
	if len(in.Steps) == 0 {
		return api.CreatedSetupLink{}, directory.Errorf(directory.KindInvalid, "steps", "say what whoever has the link sets up")
	}
	if in.ReturnURL != "" {
		if err := directory.ValidateReturnURL(in.ReturnURL); err != nil {
			return api.CreatedSetupLink{}, err
		}
	}
	key := &directory.Key{Kind: directory.KeyOfGuest, KeyFields: directory.KeyFields{
		Name: cmp.Or(strings.TrimSpace(in.Name), "Set-up link"), ReturnURL: in.ReturnURL,
		Rights: collections.Map(slices.Compact(slices.Sorted(slices.Values(in.Steps))), func(step string) string { return step + setsUp }),
	}}
	view, secret, err := s.mintKey(ctx, at, key, in.Expires, setupLinkLife)
	if err != nil {
		return api.CreatedSetupLink{}, err
	}
	return api.CreatedSetupLink{SetupLink: s.showSetupLink(view, key), URL: s.linkURL(secret)}, nil
}

// listSetupLinks returns an organization's set-up links, oldest first. Errors: KindNotFound.
func (s *Service) listSetupLinks(ctx context.Context, at api.At, _ api.None) (api.SetupLinks, error) {
	view, links, err := s.keysOf(ctx, at, func(k *directory.Key) bool { return k.Kind == directory.KeyOfGuest })
	return api.SetupLinks{Links: collections.Map(links, func(k *directory.Key) api.SetupLink { return s.showSetupLink(view, k) })}, err
}

// revokeSetupLink revokes a link, and signs out the browsers that it opened. Errors: KindNotFound.
func (s *Service) revokeSetupLink(ctx context.Context, at api.At, _ api.None) (api.None, error) {
	return s.revokeKey(ctx, at, api.KeyRevocation{})
}

func (s *Service) showSetupLink(view *state.View, k *directory.Key) api.SetupLink {
	return api.SetupLink{
		ID: string(k.ID), Name: k.Name, Steps: collections.Map(k.Rights, func(right string) string { return strings.TrimSuffix(right, setsUp) }),
		ReturnURL: k.ReturnURL, Maker: k.Actor, MakerLeft: s.makerLeft(view, k), Created: k.Created.UTC(), Expires: k.Expires.UTC(),
		Opened: k.Opened.UTCOrNil(), LastUsed: k.LastUsed.UTCOrNil(),
	}
}
