package directory

import (
	"iter"
	"slices"
)

// Access is what somebody may do, as it follows from the facts at one moment.
type Access struct {
	Role    RoleID       // the highest of the ranked ones; empty: none, because the person is deactivated
	Roles   []RoleID     // that the operator added, by id
	Teams   []TeamAccess // as they were found: by groups, oldest first, then by hand
	Reasons []Reason     // of the roles
}

// TeamAccess is somebody's place in a team.
type TeamAccess struct {
	ID      TeamID
	Name    string
	Role    RoleID
	Reasons []Reason
}

// ReasonKind says which kind of fact gives an access.
type ReasonKind string

// The kinds of reasons.
const (
	ReasonRoot     ReasonKind = "root"     // is the root user
	ReasonDefault  ReasonKind = "default"  // has what everybody has
	ReasonGroup    ReasonKind = "group"    // is in a group that leads there
	ReasonGrant    ReasonKind = "grant"    // was given it by hand
	ReasonOverride ReasonKind = "override" // has another role in the team, by hand
)

// Reason is one fact that gives somebody an access.
type Reason struct {
	Kind       ReasonKind
	Role       RoleID
	Membership Membership // with ReasonGroup
	Grant      *Grant     // with ReasonGrant and ReasonOverride
}

// Membership is somebody's direct place in a group.
type Membership struct {
	Group    *Group
	Since    uint32 // Unix seconds; 0: not known
	Restored uint64 // the loss from which an owner restored it; 0: the identity provider says so
}

// Facts are those of one organization that Derive looks at.
type Facts interface {
	MembershipsOf(user Number) iter.Seq[Membership]
	GrantsOf(user Number) iter.Seq[*Grant]
	StoredTeam(id TeamID) (*Team, bool)
	GroupOfTeam(id TeamID) (*Group, bool)
}

// Derive returns what a person may do. It is the one place that knows: tokens, lists, previews and explanations ask it. Reasons come in
// the order in which they were found: groups, then grants.
func Derive(rules *Rules, facts Facts, user *User, now Time) Access {
	return new(Deriver).Derive(rules, facts, user, now)
}

// Deriver is memory in which one person after the other is derived.
type Deriver struct{ builder accessBuilder }

// Derive is the function of this name. What it returns is valid until the next call.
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
	if rules.GroupsApplyTo(user) && !rules.settings.Waiting {
		for membership := range facts.MembershipsOf(user.Number) {
			a.addGroup(membership)
		}
	}
	for grant := range facts.GrantsOf(user.Number) {
		if !grant.Expired(now) {
			a.addGrant(grant)
		}
	}
	return a.finish()
}

// accessBuilder is an Access on its way.
type accessBuilder struct {
	rules *Rules
	facts Facts
	Access
	overrides []*Grant
	reasonBuf []Reason // room for the first reason of each team, so that most people take few allocations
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

// addStoredTeam adds a place in a team that is kept. While a group makes it, it has the group's name.
func (a *accessBuilder) addStoredTeam(id TeamID, reason Reason) {
	team, ok := a.facts.StoredTeam(id)
	if !ok {
		return
	}
	name := team.Name
	if group, ok := a.facts.GroupOfTeam(id); ok && a.rules.HasAutoTeam(group) {
		name = group.DisplayName
	}
	a.addTeam(id, name, reason)
}

// addGroup adds what a group of the identity provider's leads to.
func (a *accessBuilder) addGroup(m Membership) {
	targets := a.rules.TargetsOf(m.Group)
	for _, role := range targets.Roles {
		a.addRole(Reason{Kind: ReasonGroup, Role: role, Membership: m})
	}
	for _, mapping := range targets.Teams {
		reason := Reason{Kind: ReasonGroup, Role: mapping.Role, Membership: m}
		if a.rules.settings.Mode == AccessAuto {
			a.addTeam(mapping.Team, m.Group.DisplayName, reason)
		} else {
			a.addStoredTeam(mapping.Team, reason)
		}
	}
}

// addGrant adds what was given by hand. Overrides wait until all sources of a team are known.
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
