package scim

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

// Caller is what is known of a request before it is authenticated.
type Caller struct {
	Authorization string // the header (RFC 6750 §2.1)
	RequestID     string // by which logs and the answer's headers know the request
	UserAgent     string // the header
	IP            string // from where it came
}

// Actor is who asks: a token of one organization, and the request that it came with. It is good for that request only.
type Actor struct {
	Organization directory.OrganizationID
	Token        directory.TokenID
	Profile      directory.Profile
	RequestID    string
	Client       string // the product of the User-Agent
	Rate         int    // requests per second that the organization may send to a node; 0 is unlimited

	firstUse bool           // nobody has used the token before, as far as this node knows
	types    *resourceTypes // of the organization, as this node knew them when the request came; nil: not looked up
	level    uint64         // of the ledger then
}

// Authenticate checks a token against the organization that the URL names. Whatever is wrong with it, the caller learns
// only that it is not accepted; a token that says it was made in another region is told where to go, without looking
// anything up. A good token of an organization that is not served is told why: 404 where SCIM is not active, 403 where the
// plan leaves it out, 503 while it is paused. KindUnavailable when this node may not answer.
//
// Tokens are looked up in the node's own memory. Only a refusal of what could be ours costs a confirmed view, because some
// refusals make identity providers stop: what is missing may have been made on another node a moment ago.
func (e *Engine) Authenticate(ctx context.Context, org directory.OrganizationID, c Caller) (Actor, error) {
	bearer, ok := parseBearer(c.Authorization)
	if !ok {
		return Actor{}, unauthenticatedError("send the organization's SCIM token as: Authorization: Bearer <token>")
	}
	region, ownFormat := seal.TokenRegion(bearer)
	if ownFormat && region != e.Region.ID {
		return Actor{}, e.wrongRegionError(region)
	}
	hash := directory.Hash(seal.HashToken(bearer))
	actor, err := e.lookupActor(ctx, org, hash, state.Local())
	if err != nil && ownFormat && directory.KindOf(err) != directory.KindUnavailable {
		actor, err = e.lookupActor(ctx, org, hash, state.Confirmed())
	}
	if err != nil {
		return Actor{}, err
	}
	e.Recorder.RecordUse(org, actor.Token, e.now(), c.IP)
	if actor.firstUse {
		e.Recorder.FlushNewUses() // its owner waits to see it
	}
	actor.RequestID, actor.Client = c.RequestID, userAgentProduct(c.UserAgent)
	return actor, nil
}

// parseBearer reads the token from the header. Administrators type the word Bearer, quotes or angle brackets into a field that
// adds the word itself.
func parseBearer(header string) (token string, ok bool) {
	fields := strings.Fields(header)
	for len(fields) > 0 && strings.EqualFold(strings.TrimSuffix(fields[0], ":"), "Bearer") {
		fields, ok = fields[1:], true
	}
	token = strings.Trim(strings.Join(fields, " "), `"'<>`)
	return token, ok && token != ""
}

func (e *Engine) lookupActor(ctx context.Context, org directory.OrganizationID, hash directory.Hash, f state.Freshness) (Actor, error) {
	view, err := e.Viewer.View(ctx, f)
	if err != nil {
		return Actor{}, err
	}
	if move := view.Move(org); move.State == directory.MoveLeft {
		return Actor{}, e.movedError(move)
	}
	token, ok := view.TokenByHash(hash)
	if !ok || token.Organization != org || !token.CanAuthenticate(e.now()) {
		return Actor{}, unauthenticatedError("")
	}
	o, ok := view.Organization(org)
	if !ok {
		return Actor{}, unauthenticatedError("")
	}
	if err := checkAvailable(o.Record(), view.Settings()); err != nil {
		return Actor{}, err
	}
	actor, err := e.newActor(o)
	actor.Token, actor.Rate, actor.level = token.ID, view.Settings().Rate(), view.Level()
	actor.firstUse = token.LastUsed == 0
	return actor, err
}

// newActor is an actor of an organization without a token.
func (e *Engine) newActor(o *state.Organization) (Actor, error) {
	t, err := e.types.get(o)
	return Actor{Organization: o.Record().ID, Profile: o.Record().Profile, types: t}, err
}

// pausedRetrySeconds is when identity providers are asked to come back to an organization that is paused.
const pausedRetrySeconds = 300

// checkAvailable refuses the requests of an organization that may not use SCIM now.
func checkAvailable(o *directory.Organization, settings *directory.Settings) error {
	switch settings.SCIMBlockOf(o) {
	case directory.SCIMBlockedByState:
		return &Error{Status: statusNotFound, Detail: fmt.Sprintf(
			"SCIM is not active for this organization: it is %s; the token is good and will work once SCIM is active", o.SCIM)}
	case directory.SCIMBlockedByPlan:
		plan := settings.Allows(o.Plan)
		return &Error{Status: statusForbidden, Detail: fmt.Sprintf(
			"this organization's plan %s does not include SCIM; the operator of the service can change the plan", quoteName(cmp.Or(plan.Name, "(none)")))}
	case directory.SCIMBlockedByPause:
		return &Error{Status: statusUnavailable, RetryAfter: pausedRetrySeconds, Detail: "SCIM is paused for this organization; " +
			"nothing is lost, what was provisioned stays as it is, come back later"}
	}
	return nil
}

// movedRetrySeconds is when identity providers are asked to come back while a load balancer learns of a move.
const movedRetrySeconds = 30

// movedError refuses the requests of an organization that has left. It is no redirect, which would take token and data to another region, and no
// 404 or 410, which providers take for a user who is gone.
func (e *Engine) movedError(move *directory.Move) error {
	to := &move.Other.Region
	if to.URL == e.Region.URL {
		return &Error{Status: statusUnavailable, RetryAfter: movedRetrySeconds, Detail: "this organization has moved to another cluster at the same address; " +
			"nothing is lost, try again, and if this stays, tell the service's operator"}
	}
	destination := to.Name
	if to.ID == e.Region.ID {
		destination = "another cluster in " + to.Name
	}
	return &Error{Status: statusMisdirected, Detail: fmt.Sprintf("this organization has moved to %s; use the base URL %s", destination, to.SCIMBase(move.Organization))}
}

func quoteName(name string) string { return `"` + name + `"` }

func (e *Engine) wrongRegionError(id string) error {
	for _, region := range e.Regions {
		if region.ID == id {
			return unauthenticatedError(fmt.Sprintf("this token belongs to region %s (%s); use the base URL that begins with %s or, if the organization has moved, a new token",
				region.ID, region.Name, region.SCIMBase("")))
		}
	}
	return unauthenticatedError("")
}

// unauthenticatedError is the one 401; without a detail it says nothing about why.
func unauthenticatedError(detail string) error {
	if detail == "" {
		detail = "the bearer token is not accepted for this base URL; check the token and the URL, or create a new token"
	}
	return directory.Errorf(directory.KindUnauthenticated, "", "%s", detail)
}

// maxClientLength bounds what is kept of a User-Agent.
const maxClientLength = 80

// userAgentProduct is what a User-Agent says before its comments (RFC 9110 §10.1.5): "Okta SCIM Client 1.0.0".
func userAgentProduct(agent string) string {
	agent, _, _ = strings.Cut(agent, "(")
	agent = strings.TrimSpace(agent[:min(len(agent), maxClientLength)])
	if strings.ContainsFunc(agent, isUnprintable) {
		return ""
	}
	return agent
}

func isUnprintable(c rune) bool { return c < ' ' || c > '~' }
