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
	// EnterPath is the URL path prefix of console links and setup links. The rest of the path is the link's secret.
	EnterPath = "/enter/"

	// linkSessionLifetime is how long a browser stays signed in after opening a link.
	linkSessionLifetime = 12 * time.Hour
	// maxCredentialLength limits the length of a secret or cookie from an unauthenticated client.
	maxCredentialLength = 400
)

// ErrKeyStopped is the error for a key or link whose holder is not an active owner. Only somebody who has its secret gets it.
var ErrKeyStopped = directory.Errorf(directory.KindUnauthenticated, "",
	"the API key or link has stopped, because it belongs to someone who is no longer an active owner, or has not signed in since "+
		"their reactivation; ask one of the organization's owners")

func (s *Service) linkURL(secret string) api.Secret {
	return api.Secret(s.deps.Region.Origin() + EnterPath + secret)
}

// AuthenticateKey authenticates an API key and returns its caller. The error is KindUnauthenticated if the key is not
// valid.
func (s *Service) AuthenticateKey(ctx context.Context, secret, ip string) (api.Caller, error) {
	key, err := s.findKeyBySecret(ctx, secret)
	if err != nil {
		return api.Caller{}, err
	}
	if key.Kind != directory.KeyAPI {
		return api.Caller{}, invalidKeyError()
	}
	s.recordKeyUse(key, ip)
	caller := newKeyCaller(key)
	caller.IsStopping = key.GraceEnds != 0
	return caller, nil
}

// AuthenticateCookie authenticates a session cookie and returns the caller. A browser receives this cookie when it opens a
// console link or a setup link. The error is KindUnauthenticated if the cookie is not valid.
func (s *Service) AuthenticateCookie(ctx context.Context, cookie, ip string) (api.Caller, error) {
	if len(cookie) > maxCredentialLength {
		return api.Caller{}, invalidKeyError()
	}
	payload, err := s.cookies.OpenText(cookie, nil)
	if err != nil || len(payload) != len(directory.Hash{})+8 {
		return api.Caller{}, invalidKeyError()
	}
	expiry := binary.BigEndian.Uint64(payload[len(directory.Hash{}):])
	if uint64(s.deps.Now().Unix()) >= expiry { // the conversion is safe because the current Unix time is positive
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

// newKeyCaller returns the caller that a key represents: an API client, or a browser that opened a console link or a
// setup link. A setup link also grants permission to read the organization's name.
func newKeyCaller(key *directory.Key) api.Caller {
	caller := api.Caller{
		Actor:         directory.ActorKeyPrefix + string(key.ID),
		Name:          key.Name,
		Authority:     api.Operator,
		Organization:  string(key.Organization),
		Permissions:   key.EffectivePermissions(),
		Organizations: convertIDs[string](key.Organizations),
		Attributes:    key.Attributes,
	}
	if key.Organization != "" {
		caller.Authority = api.Owner
	}
	switch key.Kind {
	case directory.KeyConsoleLink:
		if caller.ViaConsoleLink = key.IsNamedLink(); !caller.ViaConsoleLink {
			caller.Actor, caller.Name = key.Actor, "Operator"
		}
	case directory.KeySetupLink:
		caller.ViaSetupLink, caller.ReturnURL = true, key.ReturnURL
		caller.Permissions = append(slices.Clip(key.Rights), "organizations:read")
	}
	return caller
}

// findKeyBySecret returns the key with the given secret. A secret that does not have this region's format is rejected
// without reading the ledger.
func (s *Service) findKeyBySecret(ctx context.Context, secret string) (*directory.Key, error) {
	rest, ours := strings.CutPrefix(secret, "dom_"+s.deps.Region.ID+"_")
	if !ours || len(secret) > maxCredentialLength || !strings.HasPrefix(rest, "key_") && !strings.HasPrefix(rest, "link_") {
		return nil, invalidKeyError()
	}
	return s.findKeyByHash(ctx, seal.HashToken(secret))
}

// findKeyByHash returns the working key with the given hash. It checks the local view first and then falls back to a
// confirmed view, which is more expensive. The fallback finds keys that another node has just created or revived.
func (s *Service) findKeyByHash(ctx context.Context, hash directory.Hash) (*directory.Key, error) {
	now := directory.Time(s.deps.Now().UnixMicro())
	var refusal error
	for _, freshness := range []state.Freshness{state.Local(), state.Confirmed()} {
		view, err := s.deps.Viewer.View(ctx, freshness)
		if err != nil {
			return nil, err
		}
		switch key, ok := view.KeyByHash(hash); {
		case !ok || key.Expired(now):
			refusal = invalidKeyError()
		case view.KeyStatus(key, now) == directory.KeyStopped:
			refusal = ErrKeyStopped
		default:
			return key, nil
		}
	}
	return nil, refusal
}

func invalidKeyError() error {
	return directory.Errorf(directory.KindUnauthenticated, "",
		"the API key or link is invalid, has expired, was revoked, or belongs to another region")
}

// Link describes a console link or a setup link.
type Link struct {
	Once         bool   // true for a console link, which works in only one browser
	Organization string // slug of the organization to set up; empty if the link is for the region
	Caller       api.Caller
}

// FindLink looks up a link by its secret without redeeming it. The error is KindUnauthenticated if the link is not
// valid.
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

// RedeemLink opens a link and returns a session cookie for the browser, along with the cookie's lifetime. The error is
// KindUnauthenticated if the link is not valid, and KindReplayed if another request has just redeemed the same
// single-use link.
func (s *Service) RedeemLink(ctx context.Context, secret string) (link Link, cookie string, lifetime time.Duration, err error) {
	link, key, err := s.findLink(ctx, secret)
	if err != nil {
		return Link{}, "", 0, err
	}
	now := s.deps.Now()
	expiry := now.Add(linkSessionLifetime)
	if key.IsNamedLink() {
		expiry = key.SessionEnds.UTC()
	}
	if key.Opened == 0 {
		call := api.Call{Caller: link.Caller, Organization: string(key.Organization)}
		if _, err := s.Propose(ctx, call,
			&command.OpenKey{ID: key.ID, Expires: directory.Time(expiry.UnixMicro())}); err != nil {
			return Link{}, "", 0, err
		}
	}
	if !link.Once && key.Expires.UTC().Before(expiry) {
		expiry = key.Expires.UTC()
	}
	// The conversion to uint64 is safe because the expiry is after 1970.
	payload := binary.BigEndian.AppendUint64(slices.Clone(key.Hash[:]), uint64(expiry.Unix()))
	return link, s.cookies.SealText(payload, nil), expiry.Sub(now), nil
}
