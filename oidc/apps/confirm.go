package apps

import (
	"context"
	"slices"
	"strings"

	"domicile/authserver"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// Confirmation describes a prompt to confirm a sign-in. Any program on a device can send the client ID of a native
// application, so such an application should not get a code without the user noticing (RFC 8252 §8.6). Agents always
// need a confirmation, and no earlier one is remembered.
type Confirmation struct {
	Application string // application name
	Request     string // encrypted request to pass to ConfirmAuthorization
	ClientHost  string // host of the client's metadata document, if it has one
	ClaimedName string // name in that document, which nobody has verified
	APIs        []APIAccess
	Destination string // host or custom scheme that receives the code
	IsOnDevice  bool   // whether Destination is a program on the user's device

	SeesProfile, SeesEmail, SeesPhone bool
	Idle, Lifetime                    int64 // of an agent grant, in seconds; 0 if access ends with the session
}

// APIAccess names an API, and the scopes that a client gets for it.
type APIAccess struct {
	Name   string
	Scopes []string
}

// needsConfirmation reports whether the user must confirm a sign-in whose code goes to the given redirect URI. Without a secret, any
// program that can receive the code on the user's device can also redeem it. A region on loopback is for development, where web
// applications have loopback URIs too.
func (s *Service) needsConfirmation(a *directory.Application, redirect string) bool {
	_, isOnDevice := describeDestination(redirect)
	canBeImpersonated := a.IsPublic() && isOnDevice && !isLoopback(s.origin)
	return a.RequireConfirmation || a.AgentGrants || canBeImpersonated
}

// promptForConfirmation returns a result that prompts the user to confirm the sign-in.
func (s *Service) promptForConfirmation(
	r *request, view *state.View, a *directory.Application, principal Principal,
) (AuthorizeResult, error) {
	if r.Silent {
		return AuthorizeResult{}, s.withErrorRedirect(r, authserver.NewError(authserver.CodeConsentRequired,
			"this application requires the user to confirm each sign-in"))
	}
	r.Subject = principal.User.ID // The confirmation applies only to the user whom the page names.
	sealed, err := s.sealRequest(r)
	// The profile includes the user name, which is usually the email address.
	profileRevealsEmail := slices.Contains(r.Scopes, scopeProfile) && strings.Contains(principal.User.UserName, "@")
	c := &Confirmation{
		Application: a.Name, Request: sealed, ClientHost: directory.DocumentHost(r.Client), ClaimedName: r.claimedName,
		SeesProfile: slices.Contains(r.Scopes, scopeProfile) || (identifiesUser(r.Scopes) && len(a.Attributes) > 0),
		SeesEmail:   slices.Contains(r.Scopes, scopeEmail) || profileRevealsEmail,
		SeesPhone:   slices.Contains(r.Scopes, scopePhone),
	}
	c.Destination, c.IsOnDevice = describeDestination(r.Redirect)
	for _, api := range findCallableAPIs(view, a.ID) {
		if !r.Bound || slices.Contains(r.Named, api.ID) {
			c.APIs = append(c.APIs, APIAccess{api.Name, directory.IntersectScopes(r.Scopes, api.Scopes)})
		}
	}
	if o, ok := view.Organization(principal.Organization.ID); ok && a.AgentGrants {
		idle, lifetime := view.AgentLifetimes(o, a, principal.User)
		c.Idle, c.Lifetime = unixSeconds(idle), unixSeconds(lifetime)
	}
	return AuthorizeResult{Confirmation: c}, err
}

// describeDestination returns the part of a redirect URI that decides who receives the code. With a custom scheme, the host
// decides nothing.
func describeDestination(redirect string) (destination string, isOnDevice bool) {
	origin := originOf(redirect)
	if _, host, isWeb := strings.Cut(origin, "://"); isWeb {
		return host, isLoopback(origin)
	}
	scheme, _, _ := strings.Cut(redirect, ":")
	return scheme, true
}

// ConfirmAuthorization is like ResumeAuthorization, for a request that the user has just confirmed. The caller must ensure
// that the confirmation comes from the region's own page.
func (s *Service) ConfirmAuthorization(ctx context.Context, session, sealed string) (AuthorizeResult, error) {
	result, err := s.resumeAuthorization(ctx, session, sealed, true)
	s.countAuthorization("confirm", result, err)
	return result, err
}
