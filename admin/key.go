package admin

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/seal"
	"domicile/service/disclosure"
	"domicile/service/ledger"
)

const (
	defaultKeyLifetime = 365 * 24 * time.Hour // used if the request has no expiry

	// maxCreators limits the length of a key's creator list: the key that created it, that key's creator, and so on.
	// The limit is large enough that a full list always includes a revoked key that can be dropped.
	maxCreators = 2*directory.MaxKeys + 2
)

// regionSubjects lists the region-wide resource types. An organization's API key cannot have permissions for these
// types.
var regionSubjects = []string{"region", "backups", "nodes", "applications", "apis", "console-links", "vouching"}

// createOrganizationKey creates an API key that acts as an owner of the organization, limited to the key's permissions.
// The secret is returned only once. The error is KindForbidden if the caller lacks one of the requested permissions,
// and KindTooLarge if there are too many keys.
func (s *Service) createOrganizationKey(ctx context.Context, call api.Call, in api.NewKey) (api.CreatedKey, error) {
	return s.createKey(ctx, call, api.NewRegionKey{NewKey: in})
}

// createKey creates an API key that acts as the operator, limited to the key's permissions and organizations. It
// returns the same errors as createOrganizationKey.
func (s *Service) createKey(ctx context.Context, call api.Call, in api.NewRegionKey) (api.CreatedKey, error) {
	key := &directory.Key{Kind: directory.KeyAPI, KeyFields: directory.KeyFields{
		Name:          in.Name,
		Rights:        api.ExpandSet(in.Set, in.Permissions),
		Organizations: convertIDs[directory.OrganizationID](in.Organizations),
		Attributes:    in.Attributes,
	}}
	if err := disclosure.ValidateAttributeListChange(call, in.Attributes, nil); err != nil {
		return api.CreatedKey{}, err
	}
	for _, permission := range in.Permissions {
		if subject, _, _ := strings.Cut(permission, ":"); call.Organization != "" && slices.Contains(regionSubjects, subject) {
			return api.CreatedKey{}, directory.Errorf(directory.KindInvalid, "rights",
				"an organization's API key cannot have the %s permission", permission)
		}
	}
	view, secret, err := s.mintKey(ctx, call, key, in.Expires, defaultKeyLifetime)
	if err != nil {
		return api.CreatedKey{}, err
	}
	return api.CreatedKey{Key: s.toAPIKey(view, key), Secret: api.Secret(secret)}, nil
}

// mintKey fills in the remaining fields of a new key and stores the key in the ledger. It returns the view used for
// validation and the key's secret.
func (s *Service) mintKey(
	ctx context.Context, call api.Call, key *directory.Key, expires *time.Time, lifetime time.Duration,
) (*state.View, string, error) {
	view, err := s.prepareKey(ctx, call, key, expires, lifetime)
	if err != nil {
		return nil, "", err
	}
	secret, err := s.storeKey(ctx, call, key)
	return view, secret, err
}

// prepareKey sets a new key's expiry and creators, and resolves its organizations. The new key cannot have permissions or organizations
// that the caller lacks. If the caller is itself a key or a named link, the new key cannot outlive it.
func (s *Service) prepareKey(
	ctx context.Context, call api.Call, key *directory.Key, expires *time.Time, lifetime time.Duration,
) (*state.View, error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return nil, err
	}
	now := s.deps.Now()
	key.Expires = directory.Time(now.Add(lifetime).UnixMicro())
	if expires != nil {
		key.Expires = directory.Time(expires.UnixMicro())
	}
	creator, byKey := view.KeyByActor(directory.OrganizationID(call.Organization), call.Actor)
	if !byKey && strings.HasPrefix(call.Actor, directory.ActorKeyPrefix) {
		return nil, invalidKeyError() // The caller's key was revoked after the request was authenticated.
	}
	key.SeparateOwners, key.Creators = true, append(buildCreatorChain(view, creator), call.Actor)
	key.TeamsWithoutOwners = view.Level() >= levels.V0_44
	if byKey && key.Expires > creator.Expires {
		if expires != nil {
			return nil, directory.Errorf(directory.KindInvalid, "expires_at",
				"the new key cannot expire later than the API key that creates it; set an earlier expires_at")
		}
		key.Expires = creator.Expires
	}
	for _, permission := range key.Rights {
		if !call.HasScope(permission) {
			return nil, directory.Errorf(directory.KindForbidden, "",
				"this API key lacks the %s permission and cannot grant it", strings.Replace(permission, setupPermissionSuffix, ":write", 1))
		}
	}
	for i, name := range key.Organizations {
		key.Organizations[i], err = resolveOrganizationID(view, string(name))
		if len(call.Organizations) > 0 && !call.CanAccess(string(key.Organizations[i])) { // The caller must not learn whether it exists.
			err = directory.Errorf(directory.KindForbidden, "organizations", "this API key has no access to the organization %q", name)
		}
		if err != nil {
			return nil, err
		}
	}
	if call.Organization == "" && len(key.Organizations) == 0 {
		key.Organizations = convertIDs[directory.OrganizationID](call.Organizations)
	}
	return view, nil
}

// storeKey gives a prepared key its ID and secret, stores it in the ledger, and returns the secret.
func (s *Service) storeKey(ctx context.Context, call api.Call, key *directory.Key) (string, error) {
	plaintext, hash, hint := s.mintKeySecret(key.Kind)
	key.ID, key.Organization, key.Hash = directory.KeyID(s.deps.NewID()), directory.OrganizationID(call.Organization), hash
	key.Name, key.Hint, key.Actor = strings.TrimSpace(key.Name), hint, call.Actor
	if err := cmp.Or(directory.ValidateText("name", key.Name), key.Validate(directory.Time(s.deps.Now().UnixMicro()))); err != nil {
		return "", err
	}
	result, err := s.Propose(ctx, call, &command.CreateKey{ID: key.ID, Hash: hash, KeyKind: key.Kind, KeyFields: key.KeyFields})
	key.Created = result.Created
	return plaintext, err
}

func (s *Service) mintKeySecret(kind directory.KeyKind) (plaintext string, hash directory.Hash, hint string) {
	prefix := "link"
	if kind == directory.KeyAPI {
		prefix = "key"
	}
	secret, hash := seal.MintToken("dom_" + s.deps.Region.ID + "_" + prefix + "_")
	plaintext = secret.Reveal()
	return plaintext, hash, plaintext[len(plaintext)-hintLength:]
}

// adoptKey makes the caller the holder of an organization's API key. The ledger refuses a caller who is not a person.
func (s *Service) adoptKey(ctx context.Context, call api.Call, in api.KeyAdoption) (api.AdoptedKey, error) {
	adopt, secret := &command.AdoptKey{ID: directory.KeyID(call.ID)}, ""
	if !in.KeepSecret {
		secret, adopt.Hash, adopt.Hint = s.mintKeySecret(directory.KeyAPI)
	}
	if _, err := s.Propose(ctx, call, adopt); err != nil {
		return api.AdoptedKey{}, err
	}
	view, keys, err := s.findActiveKeys(ctx, call, func(k *directory.Key) bool { return k.ID == adopt.ID })
	if len(keys) == 0 {
		return api.AdoptedKey{}, cmp.Or(err, ledger.NotFoundError("key", call.ID))
	}
	out := api.AdoptedKey{Key: s.toAPIKey(view, keys[0]), Secret: api.Secret(secret)}
	if in.KeepSecret {
		out.Warnings = []string{"The key has its old secret. Anyone who knows it, including its former holder, can use the key."}
	}
	return out, nil
}

// resolveOrganizationID returns the ID for an item in a list of organizations, which is an ID or a slug.
func resolveOrganizationID(view *state.View, name string) (directory.OrganizationID, error) {
	o, ok := view.Organization(directory.OrganizationID(name))
	if !ok {
		o, ok = view.OrganizationBySlug(name)
	}
	if !ok {
		return "", directory.Errorf(directory.KindInvalid, "organizations", "organization %q not found", name)
	}
	return o.Record().ID, nil
}

// buildCreatorChain returns the creator list for a new key, or nil if creator is nil. When the list reaches
// maxCreators, the oldest revoked key is dropped, so that repeated key rotation cannot grow the list without limit.
func buildCreatorChain(view *state.View, creator *directory.Key) []string {
	if creator == nil {
		return nil
	}
	creators := view.CreatorsOf(creator)
	for i := 1; i < len(creators) && len(creators) >= maxCreators; i++ {
		if _, exists := view.KeyByActor(creator.Organization, creators[i]); !exists {
			return slices.Delete(creators, i, i+1)
		}
	}
	return creators
}

// listKeys returns the keys of an organization or of the region, oldest first.
func (s *Service) listKeys(ctx context.Context, call api.Call, _ api.None) (api.Keys, error) {
	view, keys, err := s.findActiveKeys(ctx, call, func(k *directory.Key) bool { return k.Kind != directory.KeySetupLink })
	return api.Keys{Keys: collections.Map(keys, func(k *directory.Key) api.Key { return s.toAPIKey(view, k) })}, err
}

// findActiveKeys returns the unexpired keys for which match returns true, oldest first.
func (s *Service) findActiveKeys(
	ctx context.Context, call api.Call, match func(*directory.Key) bool,
) (*state.View, []*directory.Key, error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return nil, nil, err
	}
	if call.Organization != "" {
		if _, err := ledger.FindOrganization(view, call); err != nil {
			return nil, nil, err
		}
	}
	now := directory.Time(s.deps.Now().UnixMicro())
	keys := slices.Collect(collections.Filter(view.KeysOf(directory.OrganizationID(call.Organization)),
		func(k *directory.Key) bool {
			return match(k) && !k.Expired(now)
		}))
	slices.SortFunc(keys, func(a, b *directory.Key) int {
		return cmp.Or(cmp.Compare(a.Created, b.Created), cmp.Compare(a.ID, b.ID))
	})
	return view, keys, nil
}

func (s *Service) toAPIKey(view *state.View, k *directory.Key) api.Key {
	out := api.Key{
		ID:            string(k.ID),
		Kind:          "program",
		Name:          k.Name,
		Hint:          k.Hint,
		Permissions:   k.EffectivePermissions(),
		Organizations: convertIDs[string](k.Organizations),
		Attributes:    k.Attributes,
		Maker:         k.Actor,
		CreatorLeft:   s.hasCreatorLostAccess(view, k),
		Holder:        view.HolderOf(k),
		Status:        view.KeyStatus(k, directory.Time(s.deps.Now().UnixMicro())).String(),
		Created:       k.Created.UTC(),
		Expires:       k.Expires.UTC(),
		LastUsed:      k.LastUsed.UTCOrNil(),
		LastIP:        k.LastIP,
	}
	if k.Kind == directory.KeyConsoleLink {
		out.Kind = "browser"
	}
	if out.Status == directory.KeyStopping.String() {
		out.Stops = min(k.GraceEnds, k.Expires).UTCOrNil()
	}
	return out
}

// hasCreatorLostAccess reports whether the owner or API key that created k has since lost the access needed to create such
// a key.
func (s *Service) hasCreatorLostAccess(view *state.View, k *directory.Key) bool {
	now := directory.Time(s.deps.Now().UnixMicro())
	if strings.HasPrefix(k.Actor, directory.ActorKeyPrefix) {
		creator, ok := view.KeyByActor(k.Organization, k.Actor)
		return !ok || creator.Expired(now)
	}
	o, ok := view.Organization(k.Organization)
	return ok && o.HasLostRole(k.Actor, directory.RoleOwner, now) || view.HolderOf(k) == directory.ActorFormerRoot
}

// convertIDs converts a slice of IDs to another string type.
func convertIDs[To, From ~string](ids []From) []To {
	return collections.Map(ids, func(id From) To { return To(id) })
}
