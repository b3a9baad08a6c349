package directory

import (
	"slices"
	"strings"
)

// Rules is the compiled form of AccessSettings that Derive uses. It is immutable.
type Rules struct {
	settings  *AccessSettings
	roles     map[ResourceID][]RoleID
	teams     map[ResourceID][]GroupTeam // team mappings by group; used only in Manual mode
	byTeam    map[TeamID][]GroupTeam     // team mappings by team; used only in Manual mode
	names     map[string]bool            // filter entries that have no wildcard; used only in Auto mode
	patterns  []string
	converted bool // whether groups also apply to users who were detached from the IdP
}

// NewRules compiles an organization's access settings.
func NewRules(settings *AccessSettings) *Rules {
	r := &Rules{settings: settings}
	active := settings.ActiveRules()
	if len(active.Roles) > 0 {
		r.roles = make(map[ResourceID][]RoleID, len(active.Roles))
	}
	for _, mapping := range active.Roles {
		r.roles[mapping.Group] = append(r.roles[mapping.Group], mapping.Role)
	}
	if settings.Mode == AccessManual {
		r.teams, r.byTeam = make(map[ResourceID][]GroupTeam, len(active.Teams)), make(map[TeamID][]GroupTeam, len(active.Teams))
		for _, mapping := range active.Teams {
			r.teams[mapping.Group] = append(r.teams[mapping.Group], mapping)
			r.byTeam[mapping.Team] = append(r.byTeam[mapping.Team], mapping)
		}
		return r
	}
	if len(active.Filter) > 0 {
		r.names = make(map[string]bool, len(active.Filter))
	}
	for _, name := range active.Filter {
		if strings.Contains(name, "*") {
			r.patterns = append(r.patterns, name)
		} else {
			r.names[name] = true
		}
	}
	return r
}

// WithConvertedUsers returns a copy of r in which groups also apply to users who were detached from the identity provider.
// That is the behavior before v0.5.
func (r *Rules) WithConvertedUsers() *Rules {
	all := *r
	all.converted = true
	return &all
}

// SCIMGroupsApplyTo reports whether the user can get access through groups from SCIM.
func (r *Rules) SCIMGroupsApplyTo(user *User) bool { return user.Source == SourceSCIM || r.converted }

// GroupAppliesTo reports whether membership in the group can give the user access.
func (r *Rules) GroupAppliesTo(group *Group, user *User) bool {
	if group.IsFromSignIn() {
		return user.Source != SourceRoot // The ledger stores only the memberships that GroupClaim.AppliesTo allows.
	}
	return r.SCIMGroupsApplyTo(user)
}

// Settings returns the settings that r was compiled from.
func (r *Rules) Settings() *AccessSettings { return r.settings }

// HasAutoTeam reports whether the group has an automatic team. A group has one if Auto mode is active and the group's
// name matches the filter.
func (r *Rules) HasAutoTeam(group *Group) bool {
	return !r.settings.Waiting && r.HasAutoTeamAfterHold(group)
}

// HasAutoTeamAfterHold is like HasAutoTeam, but ignores that the mappings may be on hold.
func (r *Rules) HasAutoTeamAfterHold(group *Group) bool {
	return r.settings.Mode == AccessAuto && group.IsFromProvider() && !group.HasCededTeam && r.MatchesFilter(group.DisplayNameKey)
}

// AutoTeamOf returns the group's automatic team, if it has one.
func (r *Rules) AutoTeamOf(group *Group) (TeamID, bool) {
	if !r.HasAutoTeam(group) {
		return "", false
	}
	return group.Team, true
}

// MatchesFilter reports whether a case-folded group name matches the filter.
func (r *Rules) MatchesFilter(name string) bool {
	return len(r.names)+len(r.patterns) == 0 || r.names[name] ||
		slices.ContainsFunc(r.patterns, func(pattern string) bool { return matchPattern(pattern, name) })
}

// TreatsAlike reports whether two versions of a group give their members the same teams and roles, for the same reason.
func (r *Rules) TreatsAlike(a, b *Group) bool {
	isSameGroup := a.Source == b.Source && a.Origin() == b.Origin() && a.Team == b.Team
	return isSameGroup && r.MatchesFilter(a.DisplayNameKey) == r.MatchesFilter(b.DisplayNameKey)
}

// HasSameDefaults reports whether two sets of mappings can differ only for the members of groups that MapsAlike tells apart.
func (r *Rules) HasSameDefaults(other *Rules) bool {
	return r.DefaultRole() == other.DefaultRole() && r.converted == other.converted
}

// MapsAlike reports whether two sets of mappings give a group the same roles and teams, and agree on its automatic team.
func (r *Rules) MapsAlike(other *Rules, group *Group) bool {
	a, b := r.TargetsOf(group), other.TargetsOf(group)
	return slices.Equal(a.Roles, b.Roles) && slices.Equal(a.Teams, b.Teams) && r.HasAutoTeam(group) == other.HasAutoTeam(group)
}

// TargetsOf returns the teams and roles that the group is mapped to. A group from sign-ins never grants the owner role.
func (r *Rules) TargetsOf(group *Group) (targets struct {
	Teams []GroupTeam
	Roles []RoleID
}) {
	if r.settings.Waiting {
		return targets
	}
	targets.Roles, targets.Teams = r.roles[group.Origin()], r.teams[group.Origin()]
	if group.IsFromSignIn() && slices.Contains(targets.Roles, RoleOwner) {
		targets.Roles = slices.DeleteFunc(slices.Clone(targets.Roles), func(role RoleID) bool { return role == RoleOwner })
	}
	if team, ok := r.AutoTeamOf(group); ok {
		targets.Teams = []GroupTeam{{Group: group.Origin(), Team: team, Role: r.teamRole()}}
	}
	return targets
}

// RolesAboveDefault returns the roles that a group grants beyond the default role, in the organization and in teams. It includes
// mappings that wait for the first connection.
func (r *Rules) RolesAboveDefault(group *Group) (roles []RoleID, teams []GroupTeam) {
	if r.settings.Waiting {
		active := *r.settings
		active.Waiting = false
		r = NewRules(&active)
	}
	isCovered := func(role RoleID) bool { return role.Rank() > 0 && role.Rank() <= r.DefaultRole().Rank() }
	targets := r.TargetsOf(group)
	return slices.DeleteFunc(slices.Clone(targets.Roles), isCovered),
		slices.DeleteFunc(slices.Clone(targets.Teams), func(team GroupTeam) bool { return isCovered(team.Role) })
}

// MappingsTo returns the mappings that target the team in Manual mode.
func (r *Rules) MappingsTo(team TeamID) []GroupTeam { return r.byTeam[team] }

// DefaultRole returns the minimum role that every user in the organization has.
func (r *Rules) DefaultRole() RoleID { return r.settings.ActiveRules().defaultRole() }

func (r *Rules) teamRole() RoleID { return r.settings.ActiveRules().teamRole() }

// Mentions reports whether a group has a team or a mapping. It counts those that are on hold, and the mappings of both modes.
func (r *Rules) Mentions(group *Group) bool {
	return r.HasAutoTeamAfterHold(group) || r.settings.ReferencesGroup(group.Origin())
}
