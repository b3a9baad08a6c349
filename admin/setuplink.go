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

// DefaultSetupLinkName is the stored name of a setup link that was created without one.
const DefaultSetupLinkName = "Set-up link"

const (
	defaultSetupLinkLifetime = 14 * 24 * time.Hour
	setupPermissionSuffix    = ":set-up" // a setup step's permission is the step's name followed by this suffix
)

// createSetupLink creates a link that lets an outside administrator configure the organization's identity provider. The
// URL is returned only once. The errors are the same as for createKey.
func (s *Service) createSetupLink(ctx context.Context, call api.Call, in api.NewSetupLink) (api.CreatedSetupLink, error) {
	if len(in.Steps) == 0 {
		return api.CreatedSetupLink{}, directory.Errorf(directory.KindInvalid, "steps",
			"select at least one step for the setup link")
	}
	if in.ReturnURL != "" {
		if err := directory.ValidateReturnURL(in.ReturnURL); err != nil {
			return api.CreatedSetupLink{}, err
		}
	}
	key := &directory.Key{Kind: directory.KeySetupLink, KeyFields: directory.KeyFields{
		Name: cmp.Or(strings.TrimSpace(in.Name), DefaultSetupLinkName), ReturnURL: in.ReturnURL,
		Rights: collections.Map(slices.Compact(slices.Sorted(slices.Values(in.Steps))), func(step string) string {
			return step + setupPermissionSuffix
		}),
	}}
	view, secret, err := s.mintKey(ctx, call, key, in.Expires, defaultSetupLinkLifetime)
	if err != nil {
		return api.CreatedSetupLink{}, err
	}
	return api.CreatedSetupLink{SetupLink: s.toAPISetupLink(view, key), URL: s.linkURL(secret)}, nil
}

// listSetupLinks returns an organization's setup links, oldest first.
func (s *Service) listSetupLinks(ctx context.Context, call api.Call, _ api.None) (api.SetupLinks, error) {
	view, links, err := s.findActiveKeys(ctx, call, func(k *directory.Key) bool { return k.Kind == directory.KeySetupLink })
	return api.SetupLinks{
		Links: collections.Map(links, func(k *directory.Key) api.SetupLink { return s.toAPISetupLink(view, k) }),
	}, err
}

// revokeSetupLink revokes a setup link and signs out the browsers that opened it.
func (s *Service) revokeSetupLink(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	return s.revokeKey(ctx, call, api.KeyRevocation{})
}

func (s *Service) toAPISetupLink(view *state.View, k *directory.Key) api.SetupLink {
	return api.SetupLink{
		ID:   string(k.ID),
		Name: k.Name,
		Steps: collections.Map(k.Rights, func(permission string) string {
			return strings.TrimSuffix(permission, setupPermissionSuffix)
		}),
		ReturnURL:   k.ReturnURL,
		Maker:       k.Actor,
		CreatorLeft: s.hasCreatorLostAccess(view, k),
		Status:      view.KeyStatus(k, directory.Time(s.deps.Now().UnixMicro())).String(),
		Created:     k.Created.UTC(),
		Expires:     k.Expires.UTC(),
		Opened:      k.Opened.UTCOrNil(),
		LastUsed:    k.LastUsed.UTCOrNil(),
	}
}
