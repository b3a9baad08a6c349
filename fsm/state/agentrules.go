package state

import (
	"iter"
	"slices"

	"domicile/fsm/directory"
)

// HasDirectorySync reports whether an identity provider can report the organization's leavers. A paused sync counts, because it
// catches up later.
func (t *tables) HasDirectorySync(o *Organization) bool {
	hasCredentials := Tokens.Count(o)+SCIMClients.Count(o)+GoogleSyncs.Count(o) > 0
	return hasCredentials && o.record.SCIM == directory.SCIMActive && t.settings.EffectivePlan(o.record.Plan).SCIM
}

// AgentLifetimes returns the idle timeout and the lifetime of a user's agent grants for an application.
func (t *tables) AgentLifetimes(o *Organization, a *directory.Application, u *directory.User) (idle, lifetime directory.Time) {
	return o.record.AgentLifetimes(a, u.Source == directory.SourceSCIM && t.HasDirectorySync(o) && !o.isLeavingAtGoogle(u))
}

// EnforceAgentRules ends the grants that could not be opened now, and shortens the others to the current lifetimes. Every command
// that can tighten these rules calls it, so token requests need not check them, and relaxing a rule revives nothing.
func (s *State) EnforceAgentRules(grants iter.Seq[*directory.Session]) {
	for _, session := range slices.Collect(grants) {
		o, _ := s.Organization(session.Organization)
		application, _ := s.Application(session.Grant.Application)
		if o.record.CheckAgentGrant(application, session.Grant) != nil {
			s.DeleteSession(session)
			continue
		}
		user, _ := o.UserByNumber(session.UserNumber)
		switch next := session.WithinLifetimes(s.AgentLifetimes(o, application, user)); {
		case next.Expired(s.at):
			s.DeleteSession(session)
		case next.Idle != session.Idle || next.Expires != session.Expires:
			writable, _ := s.WritableOrganization(session.Organization)
			Sessions.Put(writable, new(next))
		}
	}
}

// EnforceAgentRulesIfSyncEnded runs EnforceAgentRules for an organization's grants, unless it still has a directory sync.
func (s *State) EnforceAgentRulesIfSyncEnded(o *Organization) {
	if !s.HasDirectorySync(o) {
		s.EnforceAgentRules(o.AgentGrants())
	}
}

// EnforceAgentRulesOfApplication runs EnforceAgentRules for the grants of an application that was changed or deleted.
func (s *State) EnforceAgentRulesOfApplication(old *directory.Application) {
	if old.AgentGrants {
		s.EnforceAgentRules(selectSessions(s.AgentGrants(), func(g *directory.Session) bool { return g.Grant.Application == old.ID }))
	}
}
