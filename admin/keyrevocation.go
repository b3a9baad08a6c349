package admin

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/service/conflict"
	"domicile/service/ledger"
)

// maxCascadeRounds limits how many times a cascading revocation rescans the keys. A rescan finds keys that were created
// during the revocation.
const maxCascadeRounds = 10

// maxNamedDescendants limits the descendants that an error names.
const maxNamedDescendants = 10

// revokeKey revokes an API key or a link. Once a node has applied the command, it rejects both the key and any browser
// sessions opened with the key.
//
// The key is revoked before the caller is asked about its descendants, because it may have leaked. So a missing key is not an error as
// long as it has descendants, which also lets a partly failed cascade be retried.
func (s *Service) revokeKey(ctx context.Context, call api.Call, in api.KeyRevocation) (api.None, error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return api.None{}, err
	}
	key, exists := view.Key(directory.OrganizationID(call.Organization), directory.KeyID(call.ID))
	// A setup link is revoked when its work is done. A missing key may have been such a link, unless it has descendants.
	keepWork := exists && key.Kind == directory.KeySetupLink ||
		!exists && len(s.findDescendants(view, call, map[string]bool{directory.ActorKeyPrefix + call.ID: true})) == 0
	if in.Cascade != nil {
		keepWork = !*in.Cascade
	}
	_, err = s.Propose(ctx, call, newDeleteKey(view, directory.KeyID(call.ID), keepWork))
	if err != nil && directory.KindOf(err) != directory.KindNotFound {
		return api.None{}, err
	}
	left, listErr := s.listKeyDescendants(ctx, call, api.None{})
	switch {
	case directory.KindOf(listErr) == directory.KindNotFound: // Neither the key nor a descendant is left.
		return api.None{}, err
	case listErr != nil:
		return api.None{}, listErr
	case in.Cascade == nil:
		return api.None{}, descendantsRemainError(left.Descendants)
	case *in.Cascade:
		return api.None{}, s.revokeDescendants(ctx, call)
	}
	return api.None{}, nil
}

// newDeleteKey never returns a command that would have to wait for the end of an upgrade.
func newDeleteKey(view *state.View, id directory.KeyID, keepWork bool) *command.DeleteKey {
	return &command.DeleteKey{ID: id, KeepWork: keepWork && view.Level() >= levels.V0_44}
}

func descendantsRemainError(keys []api.KeyDescendant) error {
	names := collections.Map(keys[:min(len(keys), maxNamedDescendants)], func(k api.KeyDescendant) string { return fmt.Sprintf("%q (%s)", k.Name, k.ID) })
	if len(keys) > len(names) {
		names = append(names, fmt.Sprintf("… (%d)", len(keys)))
	}
	return directory.Errorf(directory.KindConflict, "cascade",
		"the key is revoked and its invitations have stopped, but these keys and links that it created still work: %s; "+
			"repeat the request with cascade=true to revoke them, or with cascade=false to keep them", strings.Join(names, ", ")).Because(conflict.DescendantsRemain.Alone())
}

// revokeDescendants revokes all keys that were created, directly or indirectly, by the key named in the call. Each key
// is revoked before its creator. If one key cannot be revoked, for example because its organization is frozen, the
// remaining keys are still revoked.
func (s *Service) revokeDescendants(ctx context.Context, call api.Call) error {
	ancestors := map[string]bool{directory.ActorKeyPrefix + call.ID: true}
	for range maxCascadeRounds {
		view, err := s.deps.Viewer.View(ctx, state.Confirmed())
		if err != nil {
			return err
		}
		keys := s.findDescendants(view, call, ancestors)
		if len(keys) == 0 {
			return nil
		}
		var firstErr error
		for _, key := range slices.Backward(keys) {
			ancestors[directory.ActorKeyPrefix+string(key.ID)] = true
			_, err := s.Propose(ctx, api.Call{Caller: call.Caller, Organization: string(key.Organization)},
				&command.DeleteKey{ID: key.ID})
			switch {
			case err == nil || directory.KindOf(err) == directory.KindNotFound:
			case len(key.Creators) == 0:
				// Keys that were created before v0.19 record only their direct creator. Stop before revoking
				// that creator, so that a retry can still find this key.
				return err
			default:
				firstErr = cmp.Or(firstErr, err)
			}
		}
		if firstErr != nil {
			return firstErr
		}
	}
	return directory.Unavailable(time.Second, nil,
		"more keys were created while the revocation was in progress; retry the request")
}

// listKeyDescendants returns the keys and links that a key created, directly or indirectly. The error is KindNotFound
// if neither the key nor any descendant exists.
func (s *Service) listKeyDescendants(ctx context.Context, call api.Call, _ api.None) (api.KeyDescendants, error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err == nil && call.Organization != "" {
		_, err = ledger.FindOrganization(view, call)
	}
	if err != nil {
		return api.KeyDescendants{}, err
	}
	keys := s.findDescendants(view, call, map[string]bool{directory.ActorKeyPrefix + call.ID: true})
	if _, exists := view.Key(directory.OrganizationID(call.Organization), directory.KeyID(call.ID)); !exists &&
		(len(keys) == 0 || keyExistsAnywhere(view, call.ID)) {
		return api.KeyDescendants{}, ledger.NotFoundError("key", call.ID)
	}
	return api.KeyDescendants{Descendants: collections.Map(keys, func(k *directory.Key) api.KeyDescendant {
		creators := view.CreatorsOf(k)
		out := api.KeyDescendant{
			ID: string(k.ID), Kind: "program", Name: k.Name, Creator: creators[len(creators)-1], Expires: k.Expires.UTC(),
		}
		if k.Kind == directory.KeySetupLink {
			out.Kind = "setup_link"
		}
		if o, ok := view.Organization(k.Organization); ok {
			out.Organization = o.Record().Slug
		}
		return out
	})}, nil
}

// keyExistsAnywhere reports whether a key exists in the region or in any organization. It distinguishes a revoked key
// from a key that was looked up in the wrong scope.
func keyExistsAnywhere(view *state.View, id string) bool {
	for key := range view.AllKeys() {
		if string(key.ID) == id {
			return true
		}
	}
	return false
}

// findDescendants returns the unexpired keys that descend from any of the given ancestors. Each key is listed after its
// creator. If the call is for an organization, only that organization's keys are returned.
//
// The keys of organizations that have moved to another region are omitted. Such a key can only be used to learn the
// organization's new location. So are console links, which the ledger revokes with their creator.
func (s *Service) findDescendants(view *state.View, call api.Call, ancestors map[string]bool) []*directory.Key {
	candidates := view.AllKeys()
	if call.Organization != "" {
		candidates = view.KeysOf(directory.OrganizationID(call.Organization))
	}
	now := directory.Time(s.deps.Now().UnixMicro())
	keys := slices.Collect(collections.Filter(candidates, func(k *directory.Key) bool {
		_, exists := view.Organization(k.Organization)
		return (exists || k.Organization == "") && !k.Expired(now) && k.Kind != directory.KeyConsoleLink &&
			slices.ContainsFunc(view.CreatorsOf(k), func(actor string) bool { return ancestors[actor] })
	}))
	slices.SortStableFunc(keys, func(a, b *directory.Key) int {
		return cmp.Or(cmp.Compare(len(view.CreatorsOf(a)), len(view.CreatorsOf(b))), cmp.Compare(a.Created, b.Created))
	})
	return keys
}
