package admin

import (
	"context"
	"encoding/binary"
	"slices"
	"strings"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/seal"
)

const (
	// EnterPath is where links lead that open a browser; the secret follows.
	EnterPath = "/enter/"

	// linkSessionLifetime is how long a browser stays open after its link was followed.
	linkSessionLifetime = 12 * time.Hour
	// maxCredentialLength bounds what is looked at of a stranger's secret or cookie.
	maxCredentialLength = 400
)

func (s *Service) linkURL(secret string) api.Secret {
	return api.Secret(s.deps.Region.Origin() + EnterPath + secret)
}

// CallerByKey says as what a program uses the console that brings a key. Errors: KindUnauthenticated, KindUnavailable.
func (s *Service) CallerByKey(ctx context.Context, secret, ip string) (api.Caller, error) {
	key, err := s.findKeyBySecret(ctx, secret)
	if err != nil {
		return api.Caller{}, err
	}
	if key.Kind != directory.KeyAPI {
		return api.Caller{}, invalidKeyError()
	}
	s.recordKeyUse(key, ip)
	return newKeyCaller(key), nil
}

// CallerByCookie says as what a browser uses the console that a link opened. Errors: KindUnauthenticated, KindUnavailable.
func (s *Service) CallerByCookie(ctx context.Context, cookie, ip string) (api.Caller, error) {
	if len(cookie) > maxCredentialLength {
		return api.Caller{}, invalidKeyError()
	}
	payload, err := s.cookies.OpenText(cookie, nil)
	if err != nil || len(payload) != len(directory.Hash{})+8 {
		return api.Caller{}, invalidKeyError()
	}
	expiry := binary.BigEndian.Uint64(payload[len(directory.Hash{}):])
	if uint64(s.deps.Now().Unix()) >= expiry { //nolint:gosec // after 1970
		return api.Caller{}, invalidKeyError()
	}
	key, err := s.findKeyByHash(ctx, directory.Hash(payload[:len(directory.Hash{})]))
	if err != nil {
		return api.Caller{}, err
	}
	s.recordKeyUse(key, ip)
	return newKeyCaller(key), nil
}

func (s *Service) recordKeyUse(key *directory.Key, ip string) {
	if s.deps.OnKeyUse != nil {
		s.deps.OnKeyUse(key.Organization, directory.TokenID(key.ID), directory.Time(s.deps.Now().UnixMicro()), ip)
	}
}

// newKeyCaller returns the caller that a key stands for: a program, the browser that opened a console link, or the guest of a set-up link.
// The guest may also read the organization's name.
func newKeyCaller(key *directory.Key) api.Caller {
	caller := api.Caller{
		Actor: directory.ActorKeyPrefix + string(key.ID), Name: key.Name, Authority: api.Operator, Organization: string(key.Organization),
		Rights: key.EffectivePermissions(), Organizations: convertIDs[string](key.Organizations), Attributes: key.Attributes,
	}
	if key.Organization != "" {
		caller.Authority = api.Owner
	}
	switch key.Kind {
	case directory.KeyConsoleLink:
		caller.Actor, caller.Name = key.Actor, "Operator"
	case directory.KeySetupLink:
		caller.Guest, caller.ReturnURL = true, key.ReturnURL
		caller.Rights = append(slices.Clip(key.Rights), "organizations:read")
	}
	return caller
}

// findKeyBySecret finds the key with a secret. What does not look like one of this region is refused without asking the ledger.
func (s *Service) findKeyBySecret(ctx context.Context, secret string) (*directory.Key, error) {
	rest, ours := strings.CutPrefix(secret, "dom_"+s.deps.Region.ID+"_")
	if !ours || len(secret) > maxCredentialLength || !strings.HasPrefix(rest, "key_") && !strings.HasPrefix(rest, "link_") {
		return nil, invalidKeyError()
	}
	return s.findKeyByHash(ctx, seal.HashToken(secret))
}

// findKeyByHash finds a key that is good now, in this node's memory. Only where it is not there it costs a confirmed view: it may have been made
// on another node a moment ago.
func (s *Service) findKeyByHash(ctx context.Context, hash directory.Hash) (*directory.Key, error) {
	now := directory.Time(s.deps.Now().UnixMicro())
	for _, freshness := range []state.Freshness{state.Local(), state.Confirmed()} {
		view, err := s.deps.Viewer.View(ctx, freshness)
		if err != nil {
			return nil, err
		}
		if key, ok := view.KeyByHash(hash); ok && !key.Expired(now) {
			return key, nil
		}
	}
	return nil, invalidKeyError()
}

func invalidKeyError() error {
	return directory.Errorf(directory.KindUnauthenticated, "", "this is no key of the region, or it was revoked, or its time is over")
}

// Link is what a link that opens a browser is for.
type Link struct {
	Once         bool   // the link opens the console for one browser, with the rights of the person who made the link
	Organization string // slug of the one that a guest sets up; "" for the region
	Caller       api.Caller
}

// FindLink finds a link by its secret and changes nothing. Errors: KindUnauthenticated, KindUnavailable.
func (s *Service) FindLink(ctx context.Context, secret string) (Link, error) {
	link, _, err := s.findLink(ctx, secret)
	return link, err
}

func (s *Service) findLink(ctx context.Context, secret string) (Link, *directory.Key, error) {
	key, err := s.findKeyBySecret(ctx, secret)
	if err != nil {
		return Link{}, nil, err
	}
	once := key.Kind == directory.KeyConsoleLink
	if key.Kind == directory.KeyAPI || once && key.Opened != 0 {
		return Link{}, nil, invalidKeyError()
	}
	view, err := s.deps.Viewer.View(ctx, state.Local())
	if err != nil {
		return Link{}, nil, err
	}
	link := Link{Once: once, Caller: newKeyCaller(key)}
	if o, ok := view.Organization(key.Organization); ok {
		link.Organization = o.Record().Slug
	}
	return link, key, nil
}

// RedeemLink follows a link and returns the cookie of the browser that it opens, and how long that is good. Errors: KindUnauthenticated,
// KindReplayed for one that opens once and did, KindUnavailable.
func (s *Service) RedeemLink(ctx context.Context, secret string) (link Link, cookie string, lifetime time.Duration, err error) {
	link, key, err := s.findLink(ctx, secret)
	if err != nil {
		return Link{}, "", 0, err
	}
	now := s.deps.Now()
	expiry := now.Add(linkSessionLifetime)
	if key.Opened == 0 {
		call := api.Call{Caller: link.Caller, Organization: string(key.Organization)}
		if _, err := s.Propose(ctx, call, &command.OpenKey{ID: key.ID, Expires: directory.Time(expiry.UnixMicro())}); err != nil {
			return Link{}, "", 0, err
		}
	}
	if !link.Once && key.Expires.UTC().Before(expiry) {
		expiry = key.Expires.UTC()
	}
	payload := binary.BigEndian.AppendUint64(slices.Clone(key.Hash[:]), uint64(expiry.Unix())) //nolint:gosec // after 1970
	return link, s.cookies.SealText(payload, nil), expiry.Sub(now), nil
}
