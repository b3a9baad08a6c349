package directory

import (
	"cmp"
	"slices"
)

// AgentGrant is what a user has allowed an agent to do. It belongs to a Session that has no cookie, and that keeps the Kind,
// Connection and Subject of the sign-in. Whatever ends all such sessions therefore ends the grant.
type AgentGrant struct {
	Application ApplicationID
	Client      string // URL of the client's metadata document; empty if the client uses the application's ID
	APIs        []APIID
	Scopes      []string
	Asserted    bool // whether an identity assertion opened the grant, instead of an authorization code
}

const (
	// MaxAgentGrantsPerUser is the maximum number of agent grants per user. Opening another ends the least recently used one.
	MaxAgentGrantsPerUser = 50
	// DefaultAgentIdle and DefaultAgentLifetime apply to an application that sets no lifetimes.
	DefaultAgentIdle     = 30 * day
	DefaultAgentLifetime = 90 * day
	// MaxClientDocuments is the maximum number of URLs and patterns in an application's ClientDocuments.
	MaxClientDocuments = 20

	minAgentSeconds = 60
	maxAgentSeconds = 365 * 24 * 3600
	microsPerSecond = 1_000_000
)

// CanCall reports whether the agent was connected for an API that its application may still call.
func (g *AgentGrant) CanCall(a *API) bool {
	return slices.Contains(g.APIs, a.ID) && a.AllowsApplication(g.Application)
}

// IsAgentGrant reports whether the session belongs to an agent instead of a browser.
func (s *Session) IsAgentGrant() bool { return s.Grant != nil }

// LastUsed returns when the session was last used, as far as the ledger knows. Opening it counts as a use.
func (s *Session) LastUsed() Time { return max(s.Seen, s.Created) }

// IssuesRefreshTokens reports whether the application gets a refresh token for an authorization code.
func (a *Application) IssuesRefreshTokens() bool { return a.RefreshTokens || a.AgentGrants }

// ForbidsApplication reports whether an owner has forbidden the application's agents.
func (o *Organization) ForbidsApplication(id ApplicationID) bool {
	return slices.Contains(o.ForbiddenApplications, string(id))
}

// AgentLifetimes returns the idle timeout and the lifetime of a user's agent grants for an application.
func (o *Organization) AgentLifetimes(a *Application, isManagedBySync bool) (idle, lifetime Time) {
	idle = applyLimit(cmp.Or(Time(a.AgentIdleSeconds*microsPerSecond), DefaultAgentIdle), o.AgentIdle)
	lifetime = applyLimit(cmp.Or(Time(a.AgentLifetimeSeconds*microsPerSecond), DefaultAgentLifetime), o.AgentLifetime)
	if isManagedBySync || o.LongGrantsWithoutSync {
		return idle, lifetime
	}
	return applyLimit(idle, o.SignIn.SessionIdle), min(lifetime, o.SignIn.Lifetime())
}

// WithinLifetimes returns a copy of a session that obeys the given limits. It never extends the session.
func (s Session) WithinLifetimes(idle, lifetime Time) Session {
	s.Idle, s.Expires = applyLimit(idle, s.Idle), applyLimit(s.Created+lifetime, s.Expires)
	return s
}

// applyLimit returns the smaller of a value and a limit. Zero means no limit.
func applyLimit(value, limit Time) Time { return min(value, cmp.Or(limit, value)) }

// CheckAgentGrant returns an error of KindForbidden unless the organization's users can have such a grant. The application is
// the grant's, or nil if it does not exist.
func (o *Organization) CheckAgentGrant(a *Application, g *AgentGrant) *Error {
	switch {
	case a == nil || !a.AllowsOrganization(o.ID) || !a.acceptsAgent(g):
		return Errorf(KindForbidden, "application", "the application does not accept this agent")
	case o.ForbidsApplication(a.ID):
		return Errorf(KindForbidden, "forbidden_applications", "the organization has forbidden this application")
	case o.Suspended:
		return Errorf(KindForbidden, "suspended", "the organization is suspended")
	}
	return nil
}

// HasSameAgentRules reports whether CheckAgentGrant and AgentLifetimes treat two versions of an application alike.
func (a *Application) HasSameAgentRules(b *Application) bool {
	acceptsSameAgents := a.AgentGrants == b.AgentGrants && a.IdentityAssertions == b.IdentityAssertions &&
		slices.Equal(a.ClientDocuments, b.ClientDocuments) && slices.Equal(a.Organizations, b.Organizations)
	return acceptsSameAgents && a.AgentIdleSeconds == b.AgentIdleSeconds && a.AgentLifetimeSeconds == b.AgentLifetimeSeconds
}

func (a *Application) acceptsAgent(g *AgentGrant) bool {
	allowsClient := g.Client == "" || a.AllowsClientDocument(g.Client)
	return a.AgentGrants && allowsClient && (!g.Asserted || a.IdentityAssertions)
}

func (a *Application) checkAgentFields() (errs []error) {
	for _, setting := range []struct {
		field string
		isSet bool
	}{
		{"client_documents", len(a.ClientDocuments) > 0}, {"identity_assertions", a.IdentityAssertions}, {"keep_grants_on_reuse", a.KeepGrantsOnReuse},
	} {
		if setting.isSet && !a.AgentGrants {
			errs = append(errs, Errorf(KindInvalid, setting.field, "%s requires agent_grants", setting.field))
		}
	}
	if len(a.ClientDocuments) > MaxClientDocuments {
		errs = append(errs, Errorf(KindTooLarge, "client_documents", "at most %d URIs are allowed", MaxClientDocuments))
	}
	return append(errs, validateAgentSeconds("agent_idle", a.AgentIdleSeconds), validateAgentSeconds("agent_lifetime", a.AgentLifetimeSeconds))
}

// ValidateAgentFields checks the organization's settings for agents.
func (f *OrganizationFields) ValidateAgentFields() error {
	if len(f.ForbiddenApplications) > MaxApplications {
		return Errorf(KindTooLarge, "forbidden_applications", "at most %d applications can be forbidden", MaxApplications)
	}
	return cmp.Or(validateAgentSeconds("agent_idle", int64(f.AgentIdle/microsPerSecond)),
		validateAgentSeconds("agent_lifetime", int64(f.AgentLifetime/microsPerSecond)))
}

func validateAgentSeconds(field string, seconds int64) error {
	if seconds != 0 && (seconds < minAgentSeconds || seconds > maxAgentSeconds) {
		return Errorf(KindInvalid, field, "%s must be between one minute and 365 days", field)
	}
	return nil
}
