package directory

import (
	"iter"
	"slices"
)

// Access holds a user's roles and teams at one point in time. It is computed by Derive.
type Access struct {
	Role    RoleID       // highest ranked role; empty if the user is deactivated
	Roles   []RoleID     // custom roles, sorted by ID
	Teams   []TeamAccess // teams from groups (oldest group first), then manually granted teams
	Reasons []Reason     // explains the Role and Roles fields
}

// TeamAccess is a user's membership in a team.
type TeamAccess struct {
	ID      TeamID
	Name    string
	Role    RoleID
	Reasons []Reason
}

// ReasonKind identifies how a user obtained access.
type ReasonKind string

// The kinds of reasons.
const (
	ReasonRoot     ReasonKind = "root"     // the user is the root user
	ReasonDefault  ReasonKind = "default"  // every user has the default role
	ReasonGroup    ReasonKind = "group"    // the user is in a group that is mapped to the role or team
	ReasonGrant    ReasonKind = "grant"    // the role or team was granted manually
	ReasonOverride ReasonKind = "override" // the user's role in the team was overridden manually
)

// Reason explains why a user has a role or a team membership.
type Reason struct {
	Kind       ReasonKind
	Role       RoleID
	Membership Membership // set for ReasonGroup
	Grant      *Grant     // set for ReasonGrant and ReasonOverride
}

// Membership is a user's direct membership in a group.
type Membership struct {
	Group      *Group
	Since      uint32        // Unix time in seconds; 0 if unknown
	Restored   uint64        // if an owner restored the membership, the seq of the loss; 0 if the membership comes from the IdP
	Term       *RestoredTerm // set for a restored membership, from v0.43 on
	IsWithheld bool          // whether the membership grants nothing yet; see GroupIDChange
}

// Facts gives Derive read access to an organization's data.
// A new fact must be added to state.Organization.DiffAccess.
type Facts interface {
	MembershipsOf(user Number) iter.Seq[Membership]
	GrantsOf(user Number) iter.Seq[*Grant]
	StoredTeam(id TeamID) (*Team, bool)
	GroupByAutoTeamID(id TeamID) (*Group, bool)
}

// Derive computes a user's roles and teams. Tokens, lists, previews and explanations all use this one implementation.
// The result lists reasons from groups before reasons from grants.
func Derive(rules *Rules, facts Facts, user *User, now Time) Access {
	return new(Deriver).Derive(rules, facts, user, now)
}

// Deriver computes access for many users in sequence, reusing memory between calls.
type Deriver struct{ builder accessBuilder }

// Derive is like the package-level Derive, but its result is valid only until the next call.
func (d *Deriver) Derive(rules *Rules, facts Facts, user *User, now Time) Access {
	if !user.Active {
		return Access{}
	}
	a := &d.builder
	*a = accessBuilder{
		rules: rules, facts: facts, overrides: a.overrides[:0], reasonBuf: a.reasonBuf[:0],
		Access: Access{Roles: a.Roles[:0], Teams: a.Teams[:0], Reasons: a.Reasons[:0]},
	}
	a.addRole(Reason{Kind: ReasonDefault, Role: rules.DefaultRole()})
	if user.Source == SourceRoot {
		a.addRole(Reason{Kind: ReasonRoot, Role: RoleOwner})
	}
	if !rules.settings.Waiting {
		for membership := range facts.MembershipsOf(user.Number) {
			if !membership.IsWithheld && rules.GroupAppliesTo(membership.Group, user) {
				a.addGroup(membership)
			}
		}
	}
	for grant := range facts.GrantsOf(user.Number) {
		if !grant.Expired(now) {
			a.addGrant(grant)
		}
	}
	return a.finish()
}

// accessBuilder accumulates an Access.
type accessBuilder struct {
	rules *Rules
	facts Facts
	Access
	overrides []*Grant
	reasonBuf []Reason // backing array for the first reason of each team, to reduce allocations
}

func (a *accessBuilder) addRole(reason Reason) {
	if reason.Role.Rank() > 0 {
		a.Role = higherRole(a.Role, reason.Role)
	} else if !slices.Contains(a.Roles, reason.Role) {
		a.Roles = append(a.Roles, reason.Role)
	}
	a.Reasons = append(a.Reasons, reason)
}

func (a *accessBuilder) addTeam(id TeamID, name string, reason Reason) {
	if i := slices.IndexFunc(a.Teams, func(t TeamAccess) bool { return t.ID == id }); i >= 0 {
		a.Teams[i].Role = higherRole(a.Teams[i].Role, reason.Role)
		a.Teams[i].Reasons = append(a.Teams[i].Reasons, reason)
		return
	}
	if len(a.reasonBuf) == cap(a.reasonBuf) {
		a.reasonBuf = make([]Reason, 0, max(12, len(a.Teams)))
		a.Teams = slices.Grow(a.Teams, cap(a.reasonBuf))
	}
	n := len(a.reasonBuf)
	a.reasonBuf = append(a.reasonBuf, reason)
	a.Teams = append(a.Teams, TeamAccess{ID: id, Name: name, Role: reason.Role, Reasons: a.reasonBuf[n : n+1 : n+1]})
}

// addStoredTeam adds a membership in a team that is stored in the ledger. While the team is also a group's automatic
// team, it has the name that AutoTeamName returns.
func (a *accessBuilder) addStoredTeam(id TeamID, reason Reason) {
	team, ok := a.facts.StoredTeam(id)
	if !ok {
		return
	}
	name := team.Name
	if group, ok := a.facts.GroupByAutoTeamID(id); ok && a.rules.HasAutoTeam(group) {
		name, _ = AutoTeamName(a.facts, group)
	}
	a.addTeam(id, name, reason)
}

// addGroup adds the roles and teams that a group is mapped to.
func (a *accessBuilder) addGroup(m Membership) {
	targets := a.rules.TargetsOf(m.Group)
	for _, role := range targets.Roles {
		a.addRole(Reason{Kind: ReasonGroup, Role: role, Membership: m})
	}
	for _, mapping := range targets.Teams {
		reason := Reason{Kind: ReasonGroup, Role: mapping.Role, Membership: m}
		if a.rules.settings.Mode == AccessAuto {
			name, _ := AutoTeamName(a.facts, m.Group)
			a.addTeam(mapping.Team, name, reason)
		} else {
			a.addStoredTeam(mapping.Team, reason)
		}
	}
}

// addGrant adds a manual grant. Overrides are applied later, after all team memberships have been collected.
func (a *accessBuilder) addGrant(g *Grant) {
	switch {
	case g.Team == "":
		a.addRole(Reason{Kind: ReasonGrant, Role: g.Role, Grant: g})
	case g.Override:
		a.overrides = append(a.overrides, g)
	default:
		a.addStoredTeam(g.Team, Reason{Kind: ReasonGrant, Role: g.Role, Grant: g})
	}
}

func (a *accessBuilder) finish() Access {
	for _, override := range a.overrides {
		if i := slices.IndexFunc(a.Teams, func(t TeamAccess) bool { return t.ID == override.Team }); i >= 0 {
			a.Teams[i].Role = override.Role
			a.Teams[i].Reasons = append(a.Teams[i].Reasons, Reason{Kind: ReasonOverride, Role: override.Role, Grant: override})
		}
	}
	slices.Sort(a.Roles)
	return a.Access
}
