package directory

import (
	"slices"
	"strings"
)

// Rules are access settings made ready for Derive. They never change.
type Rules struct {
	settings  *AccessSettings
	roles     map[ResourceID][]RoleID
	teams     map[ResourceID][]GroupTeam // Manual
	byTeam    map[TeamID][]GroupTeam     // Manual
	names     map[string]bool            // Auto: of the filter, without those with a *
	patterns  []string
	converted bool // see WithConverted
}

// NewRules makes the settings of an organization ready.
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

// WithConverted returns rules by which groups also count for people who were taken from the identity provider, as they did up to v0.3.
func (r *Rules) WithConverted() *Rules {
	all := *r
	all.converted = true
	return &all
}

// GroupsApplyTo reports whether the identity provider's groups count for a person.
func (r *Rules) GroupsApplyTo(user *User) bool { return user.Source == SourceSCIM || r.converted }

// Settings returns what the rules were made of.
func (r *Rules) Settings() *AccessSettings { return r.settings }

// HasAutoTeam reports whether a group makes a team by itself: in Auto mode, if it passes the filter.
func (r *Rules) HasAutoTeam(group *Group) bool {
	return !r.settings.Waiting && r.settings.Mode == AccessAuto && group.Source == SourceSCIM && r.MatchesFilter(group.DisplayNameKey)
}

// TeamOf returns the team that a group makes by itself.
func (r *Rules) TeamOf(group *Group) (TeamID, bool) {
	if !r.HasAutoTeam(group) {
		return "", false
	}
	return group.Team, true
}

// MatchesFilter reports whether the filter lets a group of this folded name make a team.
func (r *Rules) MatchesFilter(name string) bool {
	return len(r.names)+len(r.patterns) == 0 || r.names[name] ||
		slices.ContainsFunc(r.patterns, func(pattern string) bool { return matchPattern(pattern, name) })
}

// TargetsOf returns the teams and roles that the members of a group have because of it.
func (r *Rules) TargetsOf(group *Group) (targets struct {
	Teams []GroupTeam
	Roles []RoleID
}) {
	if r.settings.Waiting {
		return targets
	}
	targets.Roles, targets.Teams = r.roles[group.Origin()], r.teams[group.Origin()]
	if team, ok := r.TeamOf(group); ok {
		targets.Teams = []GroupTeam{{Group: group.Origin(), Team: team, Role: r.teamRole()}}
	}
	return targets
}

// MappingsTo returns the mappings that lead to a team in Manual mode.
func (r *Rules) MappingsTo(team TeamID) []GroupTeam { return r.byTeam[team] }

// DefaultRole returns what everybody is in the organization at least.
func (r *Rules) DefaultRole() RoleID { return r.settings.ActiveRules().defaultRole() }

func (r *Rules) teamRole() RoleID { return r.settings.ActiveRules().teamRole() }
