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
	keyLife = 365 * 24 * time.Hour // where nobody says another one
	// consoleLinkLife is how long a link that opens the console may be on its way.
	consoleLinkLife = 10 * time.Minute

	// maxCreators limits the creators that a key remembers. It is above the number of keys that can exist in one line of descent.
	maxCreators = 2*directory.MaxKeys + 2
)

// regionSubjects are those for which a key of an organization cannot have a right.
var regionSubjects = []string{"region", "backups", "nodes", "applications"}

// createOrganizationKey makes a key that acts as an owner of the organization, as far as its rights go. It is given here and never again.
// Errors: KindInvalid with the field, KindForbidden for rights that the caller lacks, KindNotFound, KindTooLarge when there are too many.
func (s *Service) createOrganizationKey(ctx context.Context, at api.At, in api.NewKey) (api.CreatedKey, error) {
	return s.createKey(ctx, at, api.NewRegionKey{NewKey: in})
}

// createKey makes a key that acts as the operator, as far as its rights and organizations go. Errors as of createOrganizationKey.
func (s *Service) createKey(ctx context.Context, at api.At, in api.NewRegionKey) (api.CreatedKey, error) {
	key := &directory.Key{Kind: directory.KeyOfProgram, KeyFields: directory.KeyFields{
		Name: in.Name, Rights: in.Rights, Organizations: idsOf[directory.OrganizationID](in.Organizations), Attributes: in.Attributes,
	}}
	if err := disclosure.CheckList(at, in.Attributes, nil); err != nil {
		return api.CreatedKey{}, err
	}
	for _, right := range in.Rights {
		if subject, _, _ := strings.Cut(right, ":"); at.Organization != "" && slices.Contains(regionSubjects, subject) {
			return api.CreatedKey{}, directory.Errorf(directory.KindInvalid, "rights", "a key of an organization cannot have the right %s", right)
		}
	}
	view, secret, err := s.mintKey(ctx, at, key, in.Expires, keyLife)
	if err != nil {
		return api.CreatedKey{}, err
	}
	return api.CreatedKey{Key: s.showKey(view, key), Secret: api.Secret(secret)}, nil
}

// mintKey completes a key, puts it into the ledger, and returns the view that it was checked against and the secret. It can do nothing
// that its maker may not, and what a key makes expires with it at the latest.
func (s *Service) mintKey(ctx context.Context, at api.At, key *directory.Key, end *time.Time, life time.Duration) (*state.View, string, error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return nil, "", err
	}
	now := s.deps.Now()
	key.Expires = directory.Time(now.Add(life).UnixMicro())
	if end != nil {
		key.Expires = directory.Time(end.UnixMicro())
	}
	maker, byKey := view.KeyOfActor(directory.OrganizationID(at.Organization), at.Actor)
	if !byKey && strings.HasPrefix(at.Actor, directory.ActorKeyPrefix) {
		return nil, "", notAKey() // It was revoked after the request was authenticated.
	}
	if view.Level() >= command.TenthLevel {
		key.SeparateOwners, key.Creators = true, append(inheritedCreators(view, maker), at.Actor)
	}
	if byKey && key.Expires > maker.Expires {
		if end != nil {
			return nil, "", directory.Errorf(directory.KindInvalid, "expires_at", "expires_at must not be after the end of the key that asks")
		}
		key.Expires = maker.Expires
	}
	for _, right := range key.Rights {
		if !at.Has(right) {
			return nil, "", directory.Errorf(directory.KindForbidden, "", "the key that asks has not the right %s, and cannot give it", right)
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
	if key.Kind == directory.KeyOfProgram {
		prefix = "key"
	}
	secret, hash := seal.MintToken("dom_" + s.deps.Region.ID + "_" + prefix + "_")
	text := secret.Reveal()
	key.ID, key.Organization, key.Hash = directory.KeyID(s.deps.NewID()), directory.OrganizationID(at.Organization), hash
	key.Name, key.Hint, key.Actor = strings.TrimSpace(key.Name), text[len(text)-hintLength:], at.Actor
	if err := cmp.Or(directory.ValidateText("name", key.Name), key.Validate(directory.Time(now.UnixMicro()))); err != nil {
		return nil, "", err
	}
	result, err := s.Propose(ctx, at, &command.CreateKey{ID: key.ID, Hash: hash, For: key.Kind, KeyFields: key.KeyFields})
	key.Created = result.Created
	return view, text, err
}

// inheritedCreators returns the creators of a key for the keys that it creates; maker may be nil. Keys that replace themselves form a long
// line, from which the oldest revoked key is dropped.
func inheritedCreators(view *state.View, maker *directory.Key) []string {
	if maker == nil {
		return nil
	}
	creators := view.CreatorsOf(maker)
	for i := 1; i < len(creators) && len(creators) >= maxCreators; i++ {
		if _, exists := view.KeyOfActor(maker.Organization, creators[i]); !exists {
			return slices.Delete(creators, i, i+1)
		}
	}
	return creators
}

// createConsoleLink makes a link that opens the console in the operator's browser, once. Errors: KindForbidden for a key.
func (s *Service) createConsoleLink(ctx context.Context, at api.At, _ api.None) (api.ConsoleLink, error) {
	if len(at.Rights) > 0 {
		return api.ConsoleLink{}, directory.Errorf(directory.KindForbidden, "", "only the operator may open the console, and no key")
	}
	key := &directory.Key{Kind: directory.KeyOfBrowser, KeyFields: directory.KeyFields{Name: "Console in a browser"}}
	_, secret, err := s.mintKey(ctx, at, key, nil, consoleLinkLife)
	if err != nil {
		return api.ConsoleLink{}, err
	}
	return api.ConsoleLink{ID: string(key.ID), URL: s.linkURL(secret), Expires: key.Expires.UTC()}, nil
}

// listKeys returns an organization's keys, or those of the region, oldest first. Errors: KindNotFound.
func (s *Service) listKeys(ctx context.Context, at api.At, _ api.None) (api.Keys, error) {
	view, keys, err := s.keysOf(ctx, at, func(k *directory.Key) bool { return k.Kind != directory.KeyOfGuest })
	return api.Keys{Keys: collections.Map(keys, func(k *directory.Key) api.Key { return s.showKey(view, k) })}, err
}

// keysOf lists some of the keys that are good now.
func (s *Service) keysOf(ctx context.Context, at api.At, wanted func(*directory.Key) bool) (*state.View, []*directory.Key, error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return nil, nil, err
	}
	if at.Organization != "" {
		if _, err := ledger.FindOrganization(view, at); err != nil {
			return nil, nil, err
		}
	}
	now := directory.Time(s.deps.Now().UnixMicro())
	keys := slices.Collect(collections.Filter(view.KeysOf(directory.OrganizationID(at.Organization)), func(k *directory.Key) bool {
		return wanted(k) && !k.Expired(now)
	}))
	slices.SortFunc(keys, func(a, b *directory.Key) int {
		return cmp.Or(cmp.Compare(a.Created, b.Created), cmp.Compare(a.ID, b.ID))
	})
	return view, keys, nil
}

func (s *Service) showKey(view *state.View, k *directory.Key) api.Key {
	shown := api.Key{
		ID: string(k.ID), Kind: "program", Name: k.Name, Hint: k.Hint, Rights: k.EffectiveRights(), Organizations: idsOf[string](k.Organizations), Attributes: k.Attributes,
		Maker: k.Actor, MakerLeft: s.makerLeft(view, k), Created: k.Created.UTC(), Expires: k.Expires.UTC(), LastUsed: k.LastUsed.UTCOrNil(), LastIP: k.LastIP,
	}
	if k.Kind == directory.KeyOfBrowser {
		shown.Kind = "browser"
	}
	return shown
}

// makerLeft reports whether the owner, or the key, that made a key could not make it any more.
func (s *Service) makerLeft(view *state.View, k *directory.Key) bool {
	now := directory.Time(s.deps.Now().UnixMicro())
	if strings.HasPrefix(k.Actor, directory.ActorKeyPrefix) {
		maker, ok := view.KeyOfActor(k.Organization, k.Actor)
		return !ok || maker.Expired(now)
	}
	id, person := strings.CutPrefix(k.Actor, directory.ActorUserPrefix)
	if !person {
		return false
	}
	o, ok := view.Organization(k.Organization)
	if !ok {
		return true
	}
	user, ok := o.User(directory.ResourceID(id))
	return !ok || !user.Active || standingOf(o, user, now) < api.Owner
}

// idsOf returns ids as another kind of text.
func idsOf[To, From ~string](ids []From) []To {
	return collections.Map(ids, func(id From) To { return To(id) })
}
