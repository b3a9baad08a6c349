package console

import (
	"maps"
	"net/url"
	"slices"
	"strings"

	"domicile/internal/api"
)

// mappingPart is the part of the group mappings that one page edits. The page carries the other parts in hidden fields, so that one
// draft can change several. A switch of the mode and the new mode's mappings then apply together, and nobody loses access in between.
type mappingPart string

const (
	partRoles    mappingPart = "roles"
	partTeams    mappingPart = "teams"
	partSettings mappingPart = "settings"
)

// path returns the path of the page that edits the part.
func (p mappingPart) path() string {
	switch p {
	case partTeams:
		return "/rules?tab=teams"
	case partSettings:
		return mappingSettingsPath
	}
	return "/rules"
}

const mappingSettingsPath = "/rules/settings"

var mappingSettingsPage = Page{
	Path: mappingSettingsPath, Title: "Mode and safeguards", Parent: "/rules", File: "rules-settings", Requires: api.Do.GetAccess.Spec,
	Guide: "docs/customers/teams.md#map-groups-to-teams-and-roles",
	Show:  showMappingSettings, Actions: map[string]Button{
		"edit":   {api.Do.PutAccess.Spec, editMappings(showMappingSettings, "rules-settings")},
		"review": {api.Do.PutAccess.Spec, reviewMappings},
	},
	Tasks: []Task{{api.Do.PutAccess.Spec, "Choose how groups become teams: mode, automatic, manual, on hold, safeguards"}},
}

func showMappingSettings(req *Request) (any, error) { return showMappingPart(req, partSettings) }

// ActiveMode returns the draft's mode, which is the prefix of its fields.
func (f mappingForm) ActiveMode() string {
	if f.Mode == "manual" {
		return "manual"
	}
	return "auto"
}

// DefaultRole returns the role that the draft gives to every user.
func (f mappingForm) DefaultRole() string { return defaultRole(&f.AccessFields) }

func (f mappingForm) activeRoles() []api.GroupRole {
	if f.Mode == "manual" {
		return f.Manual.Roles
	}
	return f.Auto.Roles
}

// needsOwnerByGroup reports whether a safeguard rejects the role mappings. The page then offers its checkbox beside them.
func (f mappingForm) needsOwnerByGroup() bool {
	return !f.OwnerByGroup && slices.ContainsFunc(f.activeRoles(), func(m api.GroupRole) bool { return m.Role == "owner" })
}

// listShownFields returns the prefixes of the fields for which the page has controls.
func (f mappingForm) listShownFields() (prefixes []string) {
	switch {
	case f.Part == partSettings:
		prefixes = []string{"mode", "keep_teams", "waiting", "guard."}
	case f.Part == partTeams && f.Mode == "manual":
		prefixes = []string{"manual.teams."}
	case f.Part == partTeams:
		prefixes = []string{"auto.filter", "auto.team_role"}
	default:
		prefixes = []string{f.ActiveMode() + ".roles."}
	}
	if f.IsOwner && f.Part == partRoles {
		prefixes = append(prefixes, f.ActiveMode()+".default_role")
	}
	if f.OffersOwnerByGroup() {
		prefixes = append(prefixes, "owner_by_group")
	}
	return prefixes
}

// OffersOwnerByGroup reports whether the page has the checkbox that lets groups grant the owner role.
func (f mappingForm) OffersOwnerByGroup() bool {
	return f.IsOwner && (f.Part == partSettings || f.Part == partRoles && f.needsOwnerByGroup())
}

// HiddenFields returns the draft as form fields, without those that the page shows.
func (f mappingForm) HiddenFields() url.Values {
	fields := encodeForm(mappingDraft{f.AccessFields, f.ModeSwitch, f.Version, f.Part})
	for table, mappings := range map[string][]api.GroupRole{"auto.roles": f.Auto.Roles, "manual.roles": f.Manual.Roles} {
		fields.Del(table)
		for _, m := range mappings {
			fields.Add(table+".group", m.Group)
			fields.Add(table+".role", m.Role)
		}
	}
	fields.Del("manual.teams")
	for _, m := range f.Manual.Teams {
		fields.Add("manual.teams.group", m.Group)
		fields.Add("manual.teams.team", m.Team)
		fields.Add("manual.teams.role", m.Role)
	}
	shown := f.listShownFields()
	maps.DeleteFunc(fields, func(name string, _ []string) bool {
		return slices.ContainsFunc(shown, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
	})
	return fields
}

// mappingLink leads to a part of the mappings.
type mappingLink struct {
	URL, Label  string
	IsCurrent   bool
	SubmitsForm bool // it is a button, so that the edits are not lost
}

// Link returns the link to a part.
func (f mappingForm) Link(part mappingPart, label string) mappingLink {
	isTab := part != partSettings
	return mappingLink{URL: f.Root + part.path(), Label: label, IsCurrent: part == f.Part, SubmitsForm: f.IsDraft || isTab && f.canEdit}
}
