package directory

import (
	"cmp"
	"slices"
	"strings"
)

// AccessMode says how the identity provider's groups lead to teams. Numbers are append-only.
type AccessMode uint8

const (
	// AccessAuto makes a team of each group that passes the filter. It is the mode of organizations that name none.
	AccessAuto AccessMode = 0
	// AccessManual leads groups to teams that are there already.
	AccessManual AccessMode = 1
)

var accessModeNames = [...]string{"auto", "manual"}

// Valid reports whether m is one of the modes.
func (m AccessMode) Valid() bool { return int(m) < len(accessModeNames) }

// String names the mode as the API does.
func (m AccessMode) String() string { return nameOf(m, accessModeNames[:]) }

// ParseAccessMode reads what String gives.
func ParseAccessMode(name string) (AccessMode, error) {
	i := slices.Index(accessModeNames[:], name)
	if i < 0 {
		return 0, Errorf(KindInvalid, "mode", "mode must be auto or manual")
	}
	return AccessMode(i), nil //nolint:gosec // a small index
}

// AccessSettings is what an organization chose about teams and roles. Each mode has rules of its own, and keeps them while the other
// one is in force. The zero value is Auto without a filter.
type AccessSettings struct {
	Mode         AccessMode
	Waiting      bool // groups are received and give nothing yet: a first connection that nobody activated
	OwnerByGroup bool // groups may make people owners
	Auto         AccessRules
	Manual       AccessRules
	Guard        Guard

	Actor    string
	Modified Time
	Version  uint64 // 0: never chosen
}

// AccessRules says what groups lead to in one mode. Groups are named by their Origin.
type AccessRules struct {
	DefaultRole RoleID      // of everybody; empty: member
	Roles       []GroupRole // groups that lead to a role in the organization
	Filter      []string    // Auto: folded names of groups, in which * stands for any text; none: every group
	TeamRole    RoleID      // Auto: of the members that a group brings; empty: member
	Teams       []GroupTeam // Manual: groups that lead to teams
}

// GroupRole leads a group to a role in the organization.
type GroupRole struct {
	Group ResourceID
	Role  RoleID
}

// GroupTeam leads a group to a team.
type GroupTeam struct {
	Group ResourceID
	Team  TeamID
	Role  RoleID
}

// Bounds of an organization's access settings.
const (
	MaxGroupMappings  = 10_000 // of each kind
	MaxFilterNames    = 5000
	MaxFilterPatterns = 50 // names with a *
	MaxAccessVersions = 20 // that may be put back
)

// ActiveRules returns the rules of the mode in force.
func (s *AccessSettings) ActiveRules() *AccessRules {
	if s.Mode == AccessManual {
		return &s.Manual
	}
	return &s.Auto
}

// MapsToTeam reports whether groups lead to a team in Manual mode, which need not be in force.
func (s *AccessSettings) MapsToTeam(team TeamID) bool {
	return slices.ContainsFunc(s.Manual.Teams, func(m GroupTeam) bool { return m.Team == team })
}

// ReferencesGroup reports whether rules are about a group, in either mode.
func (s *AccessSettings) ReferencesGroup(group ResourceID) bool {
	references := func(r *AccessRules) bool {
		return slices.ContainsFunc(r.Roles, func(m GroupRole) bool { return m.Group == group }) ||
			slices.ContainsFunc(r.Teams, func(m GroupTeam) bool { return m.Group == group })
	}
	return references(&s.Auto) || references(&s.Manual)
}

// Equivalent reports whether two settings choose the same. Actor, time and version do not count.
func (s *AccessSettings) Equivalent(other *AccessSettings) bool {
	return s.Mode == other.Mode && s.Waiting == other.Waiting && s.OwnerByGroup == other.OwnerByGroup &&
		s.Guard.WithDefaults() == other.Guard.WithDefaults() && s.Auto.equivalent(&other.Auto) && s.Manual.equivalent(&other.Manual)
}

func (r *AccessRules) equivalent(other *AccessRules) bool {
	return r.defaultRole() == other.defaultRole() && r.teamRole() == other.teamRole() && slices.Equal(r.Roles, other.Roles) &&
		slices.Equal(r.Filter, other.Filter) && slices.Equal(r.Teams, other.Teams)
}

func (r *AccessRules) defaultRole() RoleID { return cmp.Or(r.DefaultRole, RoleMember) }

func (r *AccessRules) teamRole() RoleID { return cmp.Or(r.TeamRole, RoleMember) }

// Validate checks what a person chose. Which groups, teams and roles there are is for the caller to know.
func (s *AccessSettings) Validate() error {
	if !s.Mode.Valid() {
		return Errorf(KindInvalid, "mode", "mode must be auto or manual")
	}
	for _, entry := range []struct {
		mode  string
		rules *AccessRules
	}{{"auto", &s.Auto}, {"manual", &s.Manual}} {
		if err := entry.rules.validate(entry.mode, s.OwnerByGroup); err != nil {
			return err
		}
	}
	return s.Guard.Validate()
}

func (r *AccessRules) validate(mode string, ownerByGroup bool) error {
	field := func(name string) string { return mode + "." + name }
	if r.DefaultRole != "" && r.DefaultRole.Rank() == 0 {
		return Errorf(KindInvalid, field("default_role"), "the default role is member, administrator or owner")
	}
	if max(len(r.Roles), len(r.Teams)) > MaxGroupMappings {
		return Errorf(KindTooLarge, field("roles"), "at most %d groups may lead to roles, and as many to teams", MaxGroupMappings)
	}
	for _, mapping := range r.Roles {
		if mapping.Role == RoleOwner && !ownerByGroup {
			return Errorf(KindForbidden, field("roles"), "to make people owners by group, turn on “Groups can make people owners” (owner_by_group) first")
		}
	}
	if r.TeamRole != "" && !r.TeamRole.IsTeamRole() {
		return Errorf(KindInvalid, field("team_role"), "the role in a team is member or administrator")
	}
	for _, mapping := range r.Teams {
		if !mapping.Role.IsTeamRole() {
			return Errorf(KindInvalid, field("teams"), "the role in a team is member or administrator")
		}
	}
	return r.validateFilter(field("filter"))
}

func (r *AccessRules) validateFilter(field string) error {
	patterns := 0
	for _, name := range r.Filter {
		if name == "" || len(name) > maxNameLength {
			return Errorf(KindInvalid, field, "a name has 1 to %d characters", maxNameLength)
		}
		if strings.Contains(name, "*") {
			patterns++
		}
	}
	if len(r.Filter) > MaxFilterNames || patterns > MaxFilterPatterns {
		return Errorf(KindTooLarge, field, "at most %d names, %d of them with a *", MaxFilterNames, MaxFilterPatterns)
	}
	return nil
}

// FilterSummary is the filter for people, in one line: the first names of a long one.
func (r *AccessRules) FilterSummary() string {
	const maxNames, maxLength = 3, 200
	text := strings.Join(r.Filter[:min(len(r.Filter), maxNames)], ", ")
	if len(r.Filter) > maxNames {
		text += ", …"
	}
	return Truncate(text, maxLength)
}

// matchPattern reports whether a folded name is a pattern in which * stands for any text.
func matchPattern(pattern, name string) bool {
	first, rest, star := strings.Cut(pattern, "*")
	if !star {
		return pattern == name
	}
	if !strings.HasPrefix(name, first) {
		return false
	}
	name = name[len(first):]
	for {
		part, after, more := strings.Cut(rest, "*")
		if !more {
			return strings.HasSuffix(name, part)
		}
		i := strings.Index(name, part) // the first place leaves the most for what follows
		if i < 0 {
			return false
		}
		name, rest = name[i+len(part):], after
	}
}
