package admin

import (
	"cmp"
	"context"
	"slices"
	"time"

	"domicile/admin/ledger"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
)

// maxCascadeRounds limits how often a cascade looks again for keys that were created while it ran.
const maxCascadeRounds = 10

// revokeKey removes a key of any kind; every node refuses it, and the browsers that it opened, as soon as it has applied the command.
// Errors: KindNotFound; with Cascade only if the key has no descendants either, so that a cascade that failed halfway can be repeated.
func (s *Service) revokeKey(ctx context.Context, call api.Call, in api.KeyRevocation) (api.None, error) {
	_, err := s.Propose(ctx, call, &command.DeleteKey{ID: directory.KeyID(call.ID)})
	if in.Cascade && directory.KindOf(err) == directory.KindNotFound {
		_, err = s.listKeyDescendants(ctx, call, api.None{})
	}
	if !in.Cascade || err != nil {
		return api.None{}, err
	}
	return api.None{}, s.revokeDescendants(ctx, call)
}

// revokeDescendants revokes what descends from the key at.ID, creators last. A key that cannot be revoked, as in a frozen
// organization, does not stop the others.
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
			_, err := s.Propose(ctx, api.Call{Caller: call.Caller, Organization: string(key.Organization)}, &command.DeleteKey{ID: key.ID})
			switch {
			case err == nil || directory.KindOf(err) == directory.KindNotFound:
			case len(key.Creators) == 0:
				// Below level 10 only its creator links a key to the others, so the creator stays until the request is repeated.
				return err
			default:
				firstErr = cmp.Or(firstErr, err)
			}
		}
		if firstErr != nil {
			return firstErr
		}
	}
	return directory.Unavailable(time.Second, nil, "keys are still being created; repeat the request")
}

// listKeyDescendants returns the keys and links that a key created, directly or not. Errors: KindNotFound if there is neither.
func (s *Service) listKeyDescendants(ctx context.Context, call api.Call, _ api.None) (api.KeyDescendants, error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err == nil && call.Organization != "" {
		_, err = ledger.FindOrganization(view, call)
	}
	if err != nil {
		return api.KeyDescendants{}, err
	}
	keys := s.findDescendants(view, call, map[string]bool{directory.ActorKeyPrefix + call.ID: true})
	if _, exists := view.Key(directory.OrganizationID(call.Organization), directory.KeyID(call.ID)); !exists && (len(keys) == 0 || existsAnywhere(view, call.ID)) {
		return api.KeyDescendants{}, ledger.NotFound("key", call.ID)
	}
	return api.KeyDescendants{Descendants: collections.Map(keys, func(k *directory.Key) api.KeyDescendant {
		creators := view.CreatorsOf(k)
		out := api.KeyDescendant{ID: string(k.ID), Kind: "program", Name: k.Name, Creator: creators[len(creators)-1], Expires: k.Expires.UTC()}
		if k.Kind == directory.KeySetupLink {
			out.Kind = "setup_link"
		}
		if o, ok := view.Organization(k.Organization); ok {
			out.Organization = o.Record().Slug
		}
		return out
	})}, nil
}

// existsAnywhere tells a key that was asked for in the wrong place from one that is revoked.
func existsAnywhere(view *state.View, id string) bool {
	for key := range view.AllKeys() {
		if string(key.ID) == id {
			return true
		}
	}
	return false
}

// findDescendants returns the valid keys that descend from one of the actors, each after its creator. A request about an organization finds
// only its keys. Those of an organization that has moved away are left out: here they only lead to its new address.
func (s *Service) findDescendants(view *state.View, call api.Call, ancestors map[string]bool) []*directory.Key {
	candidates := view.AllKeys()
	if call.Organization != "" {
		candidates = view.KeysOf(directory.OrganizationID(call.Organization))
	}
	now := directory.Time(s.deps.Now().UnixMicro())
	keys := slices.Collect(collections.Filter(candidates, func(k *directory.Key) bool {
		_, exists := view.Organization(k.Organization)
		return (exists || k.Organization == "") && !k.Expired(now) &&
			slices.ContainsFunc(view.CreatorsOf(k), func(actor string) bool { return ancestors[actor] })
	}))
	slices.SortStableFunc(keys, func(a, b *directory.Key) int {
		return cmp.Or(cmp.Compare(len(view.CreatorsOf(a)), len(view.CreatorsOf(b))), cmp.Compare(a.Created, b.Created))
	})
	return keys
}
