package scim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
	"domicile/scim/patch"
	"domicile/service/stall"
)

// Caller describes the sender of a request before authentication.
type Caller struct {
	Method        string // HTTP method
	Authorization string // Authorization header (RFC 6750 §2.1)
	RequestID     string // identifies the request in logs and response headers
	UserAgent     string // User-Agent header
	IP            string // client IP address

	Arrival stall.Arrival // tells whether the request may have waited through a stall of this node
}

// Actor is an authenticated caller. It identifies the organization, the SCIM token and the request, and is valid for
// that request only.
type Actor struct {
	Organization directory.OrganizationID
	Token        directory.TokenID
	OAuthClient  directory.SCIMClientID // the client that holds Token; empty for a bearer token
	Profile      directory.SCIMProfile
	RequestID    string
	Client       string // product name from the User-Agent header
	Rate         int    // the organization's rate limit on each node, in requests per second; 0 means unlimited

	isAwaited bool           // whether an administrator waits for this request: it is a token's first, or ends a report about a retired credential
	types     *resourceTypes // the organization's resource types when the request arrived; nil if not loaded
	room      roomDecision   // whether the actor's writes may add much data

	makesClaims bool // whether a handover had begun when the token was accepted; see claim.go

	arrival   stall.Arrival // see overtaken.go
	ownWrites *ownWrites    // nil outside a bulk request

	bulkBudget *patch.Budget // nil outside a bulk request
}

// Authenticate verifies a SCIM token for the organization in the URL. The error does not reveal why a token was
// rejected, with two exceptions. For a token from another region, the error names the region, which anyone can read
// from the token itself. For a valid API key, the error says that a SCIM token is required.
//
// Even with a valid token, authentication fails if the organization cannot use SCIM. The status is then 404 if SCIM is
// not active, 403 if the organization's plan does not include SCIM, or 503 while SCIM is paused. The error has
// KindUnavailable if this node cannot serve requests.
//
// Tokens are looked up in the node's local view. If that view does not accept a token in Domicile's own format,
// Authenticate also checks a confirmed view, because another node may have just created the token. Some identity
// providers stop provisioning after a rejection.
func (e *Engine) Authenticate(ctx context.Context, org directory.OrganizationID, c Caller) (Actor, error) {
	bearer := parseBearer(c.Authorization)
	actor, err := e.authenticateBearer(ctx, org, bearer, c)
	if directory.KindOf(err) == directory.KindUnauthenticated {
		if view, err := e.Viewer.View(ctx, state.Local()); err == nil {
			e.Recorder.RecordRejection(view, org, seal.HashToken(bearer))
		}
	}
	return actor, err
}

func (e *Engine) authenticateBearer(ctx context.Context, org directory.OrganizationID, bearer string, c Caller) (Actor, error) {
	if bearer == "" {
		return Actor{}, unauthenticatedError("missing bearer token; send the organization's SCIM token as 'Authorization: Bearer <token>'")
	}
	region, ownFormat := seal.ParseTokenRegion(bearer)
	if ownFormat && region != e.Region.ID {
		return Actor{}, e.wrongRegionError(region)
	}
	hash := directory.Hash(seal.HashToken(bearer))
	freshness := state.Local()
	if _, hasWaited := c.Arrival.Waited(); hasWaited {
		freshness = state.Confirmed() // A long stall leaves no local view, and a deactivation must not fail for that.
	}
	actor, err := e.lookupActor(ctx, org, hash, freshness)
	if err != nil && ownFormat && directory.KindOf(err) != directory.KindUnavailable {
		actor, err = e.lookupActor(ctx, org, hash, state.Confirmed())
	}
	if misused, ok := errors.AsType[*apiKeyError](err); ok {
		return Actor{}, e.rejectAPIKey(org, misused.key, c)
	}
	if actor.Token != "" {
		e.recordTokenUse(&actor, c.IP)
	}
	if err != nil {
		return Actor{}, err
	}
	actor.RequestID, actor.Client, actor.arrival = c.RequestID, userAgentProduct(c.UserAgent), c.Arrival
	return actor, nil
}

func (e *Engine) recordTokenUse(actor *Actor, ip string) {
	e.Recorder.RecordTokenUse(actor.Organization, actor.Token, e.now(), ip)
	if actor.isAwaited {
		e.Recorder.ExpediteTokenUse(actor.Token)
	}
}

// parseBearer extracts the token from an Authorization header. It tolerates common configuration mistakes: quotes or
// angle brackets around the token, and a repeated "Bearer" prefix. The prefix is repeated if both the administrator and
// the identity provider add it. The result is empty if the header has no bearer token.
func parseBearer(header string) string {
	fields, ok := strings.Fields(header), false
	for len(fields) > 0 && strings.EqualFold(strings.TrimSuffix(fields[0], ":"), "Bearer") {
		fields, ok = fields[1:], true
	}
	if !ok {
		return ""
	}
	return strings.Trim(strings.Join(fields, " "), `"'<>`)
}

// lookupActor returns the token's actor even with the error of a pause, because the identity provider's retries show that it works.
func (e *Engine) lookupActor(
	ctx context.Context, org directory.OrganizationID, hash directory.Hash, f state.Freshness,
) (Actor, error) {
	view, err := e.Viewer.View(ctx, f)
	if err != nil {
		return Actor{}, err
	}
	if move := view.LatestMove(org); move.State == directory.MoveLeft {
		return Actor{}, e.organizationMovedError(move)
	}
	token, ok := view.TokenByHash(hash)
	if !ok || token.Organization != org || !token.CanAuthenticate(e.now()) {
		if key, ok := view.KeyByHash(hash); ok && key.Kind == directory.KeyAPI && !key.Expired(e.now()) {
			return Actor{}, &apiKeyError{key}
		}
		return Actor{}, unauthenticatedError("")
	}
	o, ok := view.Organization(org)
	if !ok {
		return Actor{}, unauthenticatedError("")
	}
	unavailable := checkSCIMAvailability(o.Record(), view.Settings())
	if unavailable != nil && !view.Settings().AcceptsSCIMTokens(o.Record()) {
		return Actor{}, unavailable
	}
	actor, err := e.newActor(o)
	actor.Token, actor.Rate = token.ID, view.Settings().SCIMRateLimit()
	actor.OAuthClient = token.Client
	actor.isAwaited = token.LastUsed == 0 || o.SyncContact().IsRejected()
	_, actor.makesClaims = o.Handover()
	return actor, cmp.Or(unavailable, err)
}

// newActor returns an Actor for the organization, without a token.
func (e *Engine) newActor(o *state.Organization) (Actor, error) {
	t, err := e.types.get(o)
	return Actor{Organization: o.Record().ID, Profile: o.Record().Profile, types: t}, err
}

// pausedRetrySeconds is the Retry-After value for an organization whose provisioning is paused.
const pausedRetrySeconds = 300

// checkSCIMAvailability returns an error if the organization cannot use SCIM at the moment.
func checkSCIMAvailability(o *directory.Organization, settings *directory.Settings) error {
	switch settings.SCIMBlockReasonFor(o) {
	case directory.SCIMBlockedByState:
		return &Error{Status: statusNotFound, Detail: fmt.Sprintf(
			"the token is valid, but SCIM is not active for this organization (status: %s)", o.SCIM)}
	case directory.SCIMBlockedByPlan:
		plan := settings.EffectivePlan(o.Plan)
		return &Error{Status: statusForbidden, Detail: fmt.Sprintf(
			"this organization is on the %s plan, which does not include SCIM; ask the service operator to change the plan",
			quoteName(cmp.Or(plan.Name, "(none)")))}
	case directory.SCIMBlockedByPause:
		return &Error{
			Status:     statusUnavailable,
			RetryAfter: pausedRetrySeconds,
			Detail:     "SCIM is paused for this organization. Existing users and groups are not affected. Try again later",
		}
	}
	return nil
}

// movedRetrySeconds is the Retry-After value for an organization that has moved to another cluster. The load balancer
// may still route its requests here for a while.
const movedRetrySeconds = 30

// organizationMovedError returns the error for an organization that has moved to another cluster. The response is not a
// redirect, because a redirect would send the token and the data to another region. The status is not 404 or 410,
// because identity providers would conclude that the user was deleted.
func (e *Engine) organizationMovedError(move *directory.Move) error {
	to := &move.Other.Region
	if to.URL == e.Region.URL {
		return &Error{
			Status:     statusUnavailable,
			RetryAfter: movedRetrySeconds,
			Detail:     "this organization has moved to another cluster with the same base URL. Try again, and contact the service operator if the problem persists",
		}
	}
	destination := to.Name
	if to.ID == e.Region.ID {
		destination = "another cluster in " + to.Name
	}
	return &Error{
		Status: statusMisdirected,
		Detail: fmt.Sprintf("this organization has moved to %s; use the base URL %s", destination,
			to.SCIMBase(move.Organization)),
	}
}

func quoteName(name string) string { return `"` + name + `"` }

func (e *Engine) wrongRegionError(id string) error {
	for _, region := range e.Regions {
		if region.ID == id {
			return unauthenticatedError(fmt.Sprintf(
				"this token belongs to region %s (%s). Use a base URL that starts with %s, or create a new token if the organization has moved",
				region.ID, region.Name, region.SCIMBase("")))
		}
	}
	return unauthenticatedError("")
}

// unauthenticatedError returns the error used for all 401 responses. If detail is empty, the error has a generic
// message that does not reveal the cause.
func unauthenticatedError(detail string) error {
	if detail == "" {
		detail = "the bearer token is not valid for this base URL; check the token and the URL, or create a new token"
	}
	return directory.Errorf(directory.KindUnauthenticated, "", "%s", detail)
}

// maxClientLength is the maximum number of bytes stored from a User-Agent header.
const maxClientLength = 80

// userAgentProduct returns the part of a User-Agent header before the first comment (RFC 9110 §10.1.5), such as "Okta
// SCIM Client 1.0.0".
func userAgentProduct(agent string) string {
	agent, _, _ = strings.Cut(agent, "(")
	agent = strings.TrimSpace(agent[:min(len(agent), maxClientLength)])
	if strings.ContainsFunc(agent, isUnprintable) {
		return ""
	}
	return agent
}

func isUnprintable(c rune) bool { return c < ' ' || c > '~' }
