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
	feeding   map[TeamID][]GroupTeam     // Manual
	names     map[string]bool            // Auto: of the filter, without those with a *
	patterns  []string
	converted bool // see WithConverted
}

// NewRules makes the settings of an organization ready.
func NewRules(settings *AccessSettings) *Rules {
	r := &Rules{settings: settings}
	in := settings.InForce()
	if len(in.Roles) > 0 {
		r.roles = make(map[ResourceID][]RoleID, len(in.Roles))
	}
	for _, mapping := range in.Roles {
		r.roles[mapping.Group] = append(r.roles[mapping.Group], mapping.Role)
	}
	if settings.Mode == AccessManual {
		r.teams, r.feeding = make(map[ResourceID][]GroupTeam, len(in.Teams)), make(map[TeamID][]GroupTeam, len(in.Teams))
		for _, mapping := range in.Teams {
			r.teams[mapping.Group] = append(r.teams[mapping.Group], mapping)
			r.feeding[mapping.Team] = append(r.feeding[mapping.Team], mapping)
		}
		return r
	}
	if len(in.Filter) > 0 {
		r.names = make(map[string]bool, len(in.Filter))
	}
	for _, name := range in.Filter {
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

// Provisions reports whether the identity provider's groups count for a person.
func (r *Rules) Provisions(user *User) bool { return user.Source == SourceSCIM || r.converted }

// Settings returns what the rules were made of.
func (r *Rules) Settings() *AccessSettings { return r.settings }

// Makes reports whether a group makes a team by itself: in Auto mode, if it passes the filter.
func (r *Rules) Makes(group *Group) bool {
	return !r.settings.Waiting && r.settings.Mode == AccessAuto && group.Source == SourceSCIM && r.Passes(group.DisplayNameKey)
}

// TeamOf returns the team that a group makes by itself.
func (r *Rules) TeamOf(group *Group) (TeamID, bool) {
	if !r.Makes(group) {
		return "", false
	}
	return group.Team, true
}

// Passes reports whether the filter lets a group of this folded name make a team.
func (r *Rules) Passes(name string) bool {
	return len(r.names)+len(r.patterns) == 0 || r.names[name] ||
		slices.ContainsFunc(r.patterns, func(pattern string) bool { return matches(pattern, name) })
}

// LeadsTo returns the teams and roles that the members of a group have because of it.
func (r *Rules) LeadsTo(group *Group) (leads struct {
	Teams []GroupTeam
	Roles []RoleID
}) {
	if r.settings.Waiting {
		return leads
	}
	leads.Roles, leads.Teams = r.roles[group.Origin()], r.teams[group.Origin()]
	if team, ok := r.TeamOf(group); ok {
		leads.Teams = []GroupTeam{{Group: group.Origin(), Team: team, Role: r.teamRole()}}
	}
	return leads
}

// Feeding returns the mappings that lead to a team in Manual mode.
func (r *Rules) Feeding(team TeamID) []GroupTeam { return r.feeding[team] }

// DefaultRole returns what everybody is in the organization at least.
func (r *Rules) DefaultRole() RoleID { return r.settings.InForce().defaultRole() }

func (r *Rules) teamRole() RoleID { return r.settings.InForce().teamRole() }
