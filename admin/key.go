package admin

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"domicile/admin/disclosure"
	"domicile/admin/ledger"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/seal"
)

const (
	defaultKeyLifetime = 365 * 24 * time.Hour // where nobody says another one
	// consoleLinkLifetime is how long a link that opens the console may be on its way.
	consoleLinkLifetime = 10 * time.Minute

	// maxCreators limits the creators that a key remembers. It is above the number of keys that can exist in one line of descent.
	maxCreators = 2*directory.MaxKeys + 2
)

// regionSubjects are those for which a key of an organization cannot have a right.
var regionSubjects = []string{"region", "backups", "nodes", "applications"}

// createOrganizationKey makes a key that acts as an owner of the organization, as far as its rights go. It is given here and never again.
// Errors: KindInvalid with the field, KindForbidden for rights that the caller lacks, KindNotFound, KindTooLarge when there are too many.
func (s *Service) createOrganizationKey(ctx context.Context, call api.Call, in api.NewKey) (api.CreatedKey, error) {
	return s.createKey(ctx, call, api.NewRegionKey{NewKey: in})
}

// createKey makes a key that acts as the operator, as far as its rights and organizations go. Errors as of createOrganizationKey.
func (s *Service) createKey(ctx context.Context, call api.Call, in api.NewRegionKey) (api.CreatedKey, error) {
	key := &directory.Key{Kind: directory.KeyAPI, KeyFields: directory.KeyFields{
		Name: in.Name, Rights: in.Rights, Organizations: convertIDs[directory.OrganizationID](in.Organizations), Attributes: in.Attributes,
	}}
	if err := disclosure.CheckList(call, in.Attributes, nil); err != nil {
		return api.CreatedKey{}, err
	}
	for _, permission := range in.Rights {
		if subject, _, _ := strings.Cut(permission, ":"); call.Organization != "" && slices.Contains(regionSubjects, subject) {
			return api.CreatedKey{}, directory.Errorf(directory.KindInvalid, "rights", "a key of an organization cannot have the right %s", permission)
		}
	}
	view, secret, err := s.mintKey(ctx, call, key, in.Expires, defaultKeyLifetime)
	if err != nil {
		return api.CreatedKey{}, err
	}
	return api.CreatedKey{Key: s.toAPIKey(view, key), Secret: api.Secret(secret)}, nil
}

// mintKey completes a key, puts it into the ledger, and returns the view that it was checked against and the secret. It can do nothing
// that its maker may not, and what a key makes expires with it at the latest.
func (s *Service) mintKey(ctx context.Context, call api.Call, key *directory.Key, expires *time.Time, lifetime time.Duration) (*state.View, string, error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return nil, "", err
	}
	now := s.deps.Now()
	key.Expires = directory.Time(now.Add(lifetime).UnixMicro())
	if expires != nil {
		key.Expires = directory.Time(expires.UnixMicro())
	}
	creator, byKey := view.KeyOfActor(directory.OrganizationID(call.Organization), call.Actor)
	if !byKey && strings.HasPrefix(call.Actor, directory.ActorKeyPrefix) {
		return nil, "", invalidKeyError() // It was revoked after the request was authenticated.
	}
	if view.Level() >= command.TenthLevel {
		key.SeparateOwners, key.Creators = true, append(inheritedCreators(view, creator), call.Actor)
	}
	if byKey && key.Expires > creator.Expires {
		if expires != nil {
			return nil, "", directory.Errorf(directory.KindInvalid, "expires_at", "expires_at must not be after the end of the key that asks")
		}
		key.Expires = creator.Expires
	}
	for _, permission := range key.Rights {
		if !call.HasScope(permission) {
			return nil, "", directory.Errorf(directory.KindForbidden, "", "the key that asks has not the right %s, and cannot give it", permission)
		}
	}
	for i, name := range key.Organizations {
		o, ok := view.Organization(name)
		if !ok {
			o, ok = view.OrganizationBySlug(string(name))
		}
		if !ok {
			return nil, "", directory.Errorf(directory.KindInvalid, "organizations", "there is no organization %q", name)
		}
		key.Organizations[i] = o.Record().ID
	}
	prefix := "link"
	if key.Kind == directory.KeyAPI {
		prefix = "key"
	}
	secret, hash := seal.MintToken("dom_" + s.deps.Region.ID + "_" + prefix + "_")
	plaintext := secret.Reveal()
	key.ID, key.Organization, key.Hash = directory.KeyID(s.deps.NewID()), directory.OrganizationID(call.Organization), hash
	key.Name, key.Hint, key.Actor = strings.TrimSpace(key.Name), plaintext[len(plaintext)-hintLength:], call.Actor
	if err := cmp.Or(directory.ValidateText("name", key.Name), key.Validate(directory.Time(now.UnixMicro()))); err != nil {
		return nil, "", err
	}
	result, err := s.Propose(ctx, call, &command.CreateKey{ID: key.ID, Hash: hash, For: key.Kind, KeyFields: key.KeyFields})
	key.Created = result.Created
	return view, plaintext, err
}

// inheritedCreators returns the creators of a key for the keys that it creates; maker may be nil. Keys that replace themselves form a long
// line, from which the oldest revoked key is dropped.
func inheritedCreators(view *state.View, creator *directory.Key) []string {
	if creator == nil {
		return nil
	}
	creators := view.CreatorsOf(creator)
	for i := 1; i < len(creators) && len(creators) >= maxCreators; i++ {
		if _, exists := view.KeyOfActor(creator.Organization, creators[i]); !exists {
			return slices.Delete(creators, i, i+1)
		}
	}
	return creators
}

// createConsoleLink makes a link that opens the console in the operator's browser, once. Errors: KindForbidden for a key.
func (s *Service) createConsoleLink(ctx context.Context, call api.Call, _ api.None) (api.ConsoleLink, error) {
	if len(call.Rights) > 0 {
		return api.ConsoleLink{}, directory.Errorf(directory.KindForbidden, "", "only the operator may open the console, and no key")
	}
	key := &directory.Key{Kind: directory.KeyConsoleLink, KeyFields: directory.KeyFields{Name: "Console in a browser"}}
	_, secret, err := s.mintKey(ctx, call, key, nil, consoleLinkLifetime)
	if err != nil {
		return api.ConsoleLink{}, err
	}
	return api.ConsoleLink{ID: string(key.ID), URL: s.linkURL(secret), Expires: key.Expires.UTC()}, nil
}

// listKeys returns an organization's keys, or those of the region, oldest first. Errors: KindNotFound.
func (s *Service) listKeys(ctx context.Context, call api.Call, _ api.None) (api.Keys, error) {
	view, keys, err := s.activeKeys(ctx, call, func(k *directory.Key) bool { return k.Kind != directory.KeySetupLink })
	return api.Keys{Keys: collections.Map(keys, func(k *directory.Key) api.Key { return s.toAPIKey(view, k) })}, err
}

// activeKeys lists some of the keys that are good now.
func (s *Service) activeKeys(ctx context.Context, call api.Call, match func(*directory.Key) bool) (*state.View, []*directory.Key, error) {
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
	keys := slices.Collect(collections.Filter(view.KeysOf(directory.OrganizationID(call.Organization)), func(k *directory.Key) bool {
		return match(k) && !k.Expired(now)
	}))
	slices.SortFunc(keys, func(a, b *directory.Key) int {
		return cmp.Or(cmp.Compare(a.Created, b.Created), cmp.Compare(a.ID, b.ID))
	})
	return view, keys, nil
}

func (s *Service) toAPIKey(view *state.View, k *directory.Key) api.Key {
	out := api.Key{
		ID: string(k.ID), Kind: "program", Name: k.Name, Hint: k.Hint, Rights: k.EffectivePermissions(), Organizations: convertIDs[string](k.Organizations), Attributes: k.Attributes,
		Maker: k.Actor, MakerLeft: s.creatorLostAccess(view, k), Created: k.Created.UTC(), Expires: k.Expires.UTC(), LastUsed: k.LastUsed.UTCOrNil(), LastIP: k.LastIP,
	}
	if k.Kind == directory.KeyConsoleLink {
		out.Kind = "browser"
	}
	return out
}

// creatorLostAccess reports whether the owner, or the key, that made a key could not make it any more.
func (s *Service) creatorLostAccess(view *state.View, k *directory.Key) bool {
	now := directory.Time(s.deps.Now().UnixMicro())
	if strings.HasPrefix(k.Actor, directory.ActorKeyPrefix) {
		creator, ok := view.KeyOfActor(k.Organization, k.Actor)
		return !ok || creator.Expired(now)
	}
	id, isUser := strings.CutPrefix(k.Actor, directory.ActorUserPrefix)
	if !isUser {
		return false
	}
	o, ok := view.Organization(k.Organization)
	if !ok {
		return true
	}
	user, ok := o.User(directory.ResourceID(id))
	return !ok || !user.Active || userAuthority(o, user, now) < api.Owner
}

// convertIDs returns ids as another kind of text.
func convertIDs[To, From ~string](ids []From) []To {
	return collections.Map(ids, func(id From) To { return To(id) })
}
