package console

import (
	"cmp"
	"encoding/json"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/service/apischema"
)

// Group mappings are changed in three steps: edit the form, review the effects, and apply the change. The browser holds
// the draft between the steps. As a result, a partial change is never visible, and nodes do not have to store drafts.
var mappingPages = []Page{
	{
		Path: "/rules", Title: "Group mappings", Section: sectionTeams, File: "rules", Requires: api.Do.GetAccess.Spec,
		Guide: "docs/customers/teams.md#map-groups-to-teams-and-roles",
		Show:  showMappings, Actions: map[string]Button{
			"edit":      {api.Do.PutAccess.Spec, editMappings(showMappings, "rules")},
			"review":    {api.Do.PutAccess.Spec, reviewMappings},
			"take-over": {api.Do.TakeOverGroups.Spec, replaceDeletedGroups},
		},
		Tasks: []Task{{api.Do.PutAccess.Spec, "Give a group a role or a team: map, rules, roles, administrator"}},
	},
	mappingSettingsPage, mappingVersionsPage, accessMapPage, groupMovesPage, changedGroupsPage,
	{
		Path: "/rules/review", Title: "Review", Parent: "/rules", File: "review", Requires: api.Do.PutAccess.Spec, APICall: api.Do.PreviewAccess.Spec,
		Guide: "docs/customers/teams.md#map-groups-to-teams-and-roles",
		Show:  showMappingReview, Actions: map[string]Button{
			"review": {api.Do.PutAccess.Spec, reviewMappings},
			"apply":  {api.Do.PutAccess.Spec, applyMappings},
		},
	},
}

// mappingForm is the template data for the group mappings page. It holds a draft of the mappings, plus the selectable
// groups, teams and roles.
type mappingForm struct {
	api.AccessFields
	api.ModeSwitch
	Part            mappingPart       // what the page shows of the draft
	IsDraft         bool              // whether the form has changes that leaving it would discard
	Root            string            // root URL of the organization's pages
	CanKeepTeams    bool              // whether the active mappings create teams from groups
	Version         uint64            // version of the active mappings
	Slug            string            // organization slug, for the example commands
	IsOwner         bool              // whether the caller may map groups to the owner role and set the default role
	Table           mappingTable      // the mappings of the part, in the draft's mode
	Groups          selectOptionList  // groups to choose from, truncated to fit the page
	Teams           selectOptionList  // teams to choose from, truncated to fit the page
	Names           map[string]string // group and team names by ID; for a deleted group or team, the ID is used as the name
	Matching        groupNameSample   // groups that match the filter; only the first maxChoices groups are tested
	NonMatching     groupNameSample   // groups that do not match the filter
	WasEdited       bool              // whether the mappings were ever changed
	DeletedGroups   map[string]bool   // IDs of deleted groups
	RecreatedGroups []string          // names of groups that were deleted and then created again
	GroupMoves      int               // number of groups from sign-ins that SCIM groups could take over from
	GroupMovesURL   string

	canEdit   bool
	rowGroups []selectOption // the groups that get a row even without a mapping, by ID; empty if there are too many
}

// mappingTable is a table of mappings from groups to teams or to roles.
type mappingTable struct {
	Field    string // name of the form field, such as "manual.teams"
	ForTeams bool
	Roles    []string // roles that can be selected
	Rows     []mappingRow
}

// mappingRow is a row in a mappingTable. It holds a mapping, a group without one, or nothing. If GroupName is empty, Group holds
// the text that the user typed. The same applies to TeamName and Team.
type mappingRow struct {
	Group, GroupName, Team, TeamName, Role string
	GroupDeleted                           bool // the group was deleted
	Unmapped                               bool // the row is ignored unless the user chooses a team or role in it
}

// OffersRole reports whether the given role can be selected.
func (t mappingTable) OffersRole(role string) bool { return slices.Contains(t.Roles, role) }

const (
	maxRowGroups = 50   // with more groups, rows for those without a mapping would hide the mappings
	maxRows      = 3000 // maximum number of rows across all tables; browsers and servers limit the number of form fields
)

// HasTooManyRows reports whether there are too many mappings to edit in a form.
func (f mappingForm) HasTooManyRows() bool {
	return len(f.Auto.Roles)+len(f.Manual.Roles)+len(f.Manual.Teams) > maxRows
}

// selectOption is a group or team that can be selected from a list. Value is its name, or its ID if the name is not unique.
type selectOption struct{ Value, Name string }

// These constants limit how many groups and teams are loaded, and how many bytes each list of names adds to the page.
// Users can still type a name that is not listed.
const (
	maxChoices   = 1000
	maxListBytes = 15 << 10
	markupBytes  = 40 // size of the HTML around each name

	maxListedChoices = maxListBytes / markupBytes // more than fit in a list
)

// selectOptionList holds the first entries of a possibly longer list, along with the total count.
type selectOptionList struct {
	Shown []selectOption
	Total int
}

// HasMore reports whether the list is truncated.
func (c selectOptionList) HasMore() bool { return c.Total > len(c.Shown) }

// truncate shortens the list so that its HTML fits in maxListBytes.
func (c *selectOptionList) truncate() {
	size := 0
	for i, entry := range c.Shown {
		if size += len(entry.Value) + len(entry.Name) + markupBytes; size > maxListBytes {
			c.Shown = c.Shown[:i]
			return
		}
	}
}

// groupNameSample counts groups and keeps up to maxNamesShown of their names.
type groupNameSample struct {
	Count int
	Names []string
}

const maxNamesShown = 30

func (n *groupNameSample) add(name string) {
	if n.Count++; n.Count <= maxNamesShown {
		n.Names = append(n.Names, name)
	}
}

// Omitted returns the number of groups whose names are omitted.
func (n groupNameSample) Omitted() int { return n.Count - len(n.Names) }

func showMappings(req *Request) (any, error) {
	if mappingPart(req.Query.Get("tab")) == partTeams {
		return showMappingPart(req, partTeams)
	}
	return showMappingPart(req, partRoles)
}

func showMappingPart(req *Request, part mappingPart) (any, error) {
	current, err := runOp(req, api.Do.GetAccess, api.None{})
	if err != nil {
		return nil, err
	}
	form := mappingForm{
		AccessFields: current.AccessFields,
		Part:         part,
		IsDraft:      req.Form.Has("mode") || req.Form.Has("draft"),
		Root:         req.URL(""),
		CanKeepTeams: createsTeams(&current.AccessFields),
		Version:      current.Version,
		WasEdited:    current.Version != 0,
		Slug:         req.Organization.Slug,
		IsOwner:      req.Caller.Authority.AtLeast(api.Owner),
		canEdit:      api.Do.PutAccess.Allows(req.Caller),
		Names:        make(map[string]string),
	}
	roles, err := req.listAssignableRoles()
	if err != nil {
		return nil, err
	}
	form.recordNames(&current.AccessFields, func(id string) string { return id })
	form.recordDeletedGroups(&current.AccessFields)
	moves, err := runOp(req, api.Do.ListGroupMoves, api.None{})
	if err != nil {
		return nil, err
	}
	form.GroupMoves, form.GroupMovesURL = moves.Total, req.URL(groupMovesPath)
	if form.IsDraft {
		submitted, _, err := readMappingDraft(req)
		if err != nil {
			return nil, err
		}
		form.AccessFields, form.ModeSwitch = submitted.AccessFields, submitted.ModeSwitch
		form.recordNames(&form.AccessFields, func(string) string { return "" })
	}
	if err := form.loadChoices(req); err != nil {
		return nil, err
	}
	form.buildTable(roles)
	form.applyFilter()
	form.Groups.truncate()
	form.Teams.truncate()
	return form, nil
}

func createsTeams(in *api.AccessFields) bool { return in.Mode != "manual" && !in.OnHold }

// loadChoices loads the groups and teams that the form's part can show.
func (f *mappingForm) loadChoices(req *Request) error {
	showsFilter := f.Part == partTeams && f.ActiveMode() == "auto"
	limit := maxListedChoices
	if showsFilter || f.IsDraft { // The rows of a draft have only IDs, and take their names from the choices.
		limit = maxChoices
	}
	if f.Part == partSettings {
		return nil
	}
	if err := f.loadGroups(req, limit); err != nil || f.Part != partTeams || showsFilter {
		return err
	}
	return f.loadTeams(req, limit)
}

func (f *mappingForm) loadGroups(req *Request, limit int) error {
	page := api.Paging{PageSize: 200}
	for more := true; more && len(f.Groups.Shown) < limit; more = page.PageToken != "" {
		found, err := runOp(req, api.Do.ListGroups, api.GroupQuery{Names: true, Paging: page})
		if err != nil {
			return err
		}
		for _, group := range found.Groups {
			f.Groups.Shown, f.Names[group.ID] = append(f.Groups.Shown,
				selectOption{group.ID, group.DisplayName}), group.DisplayName
		}
		f.Groups.Total = found.Total
		page.PageToken = found.NextPageToken
	}
	if f.Groups.Total <= maxRowGroups {
		f.rowGroups = slices.Clone(f.Groups.Shown)
	}
	setValuesToNamesIfUnique(f.Groups.Shown)
	return nil
}

func (f *mappingForm) loadTeams(req *Request, limit int) error {
	page := api.Paging{PageSize: 200}
	teams := 0
	for more := true; more && len(f.Teams.Shown) < limit; more = page.PageToken != "" {
		found, err := runOp(req, api.Do.ListTeams, api.TeamQuery{Names: true, Paging: page})
		if err != nil {
			return err
		}
		for _, team := range found.Teams {
			if f.Names[team.ID] = team.Name; team.Source == "hand" {
				f.Teams.Shown = append(f.Teams.Shown, selectOption{team.ID, team.Name})
			}
		}
		teams = found.Total
		page.PageToken = found.NextPageToken
	}
	if f.Teams.Total = len(f.Teams.Shown); page.PageToken != "" {
		// Not all teams were loaded, so use the total reported by the API. This total may be too high, because it
		// includes teams created from groups.
		f.Teams.Total = teams
	}
	setValuesToNamesIfUnique(f.Teams.Shown)
	return nil
}

// setValuesToNamesIfUnique sets each choice's Value to its name, unless another choice has the same name. In that case,
// Value remains the ID. The list must be sorted by name.
func setValuesToNamesIfUnique(list []selectOption) {
	for i, entry := range list {
		hasSameName := func(j int) bool {
			return j >= 0 && j < len(list) && directory.Fold(list[j].Name) == directory.Fold(entry.Name)
		}
		if !hasSameName(i-1) && !hasSameName(i+1) {
			list[i].Value = entry.Name
		}
	}
}

// recordNames adds the names of the mapped groups and teams to f.Names. The fallback function supplies any name that is
// unknown.
func (f *mappingForm) recordNames(in *api.AccessFields, fallback func(id string) string) {
	record := func(id, name string) {
		if name = cmp.Or(name, f.Names[id], fallback(id)); name != "" {
			f.Names[id] = name
		}
	}
	for _, m := range slices.Concat(in.Auto.Roles, in.Manual.Roles) {
		record(m.Group, m.Name)
	}
	for _, m := range in.Manual.Teams {
		record(m.Group, m.Name)
		record(m.Team, m.TeamName)
	}
}

// recordDeletedGroups records which mapped groups were deleted. For each one, it also records whether a new group has
// the same name.
func (f *mappingForm) recordDeletedGroups(in *api.AccessFields) {
	f.DeletedGroups = make(map[string]bool)
	record := func(id, name string, state api.GroupState) {
		if state.GroupDeleted {
			f.DeletedGroups[id] = true
		}
		if state.ReplacementID != "" && !slices.Contains(f.RecreatedGroups, name) {
			f.RecreatedGroups = append(f.RecreatedGroups, name)
		}
	}
	for _, m := range slices.Concat(in.Auto.Roles, in.Manual.Roles) {
		record(m.Group, m.Name, m.GroupState)
	}
	for _, m := range in.Manual.Teams {
		record(m.Group, m.Name, m.GroupState)
	}
}

// replaceDeletedGroups replaces deleted groups in the mappings with new groups of the same name.
func replaceDeletedGroups(req *Request) (Result, error) {
	_, err := runOp(req, api.Do.TakeOverGroups, api.TakeOver{})
	return Result{Text: "The mappings now use the new groups that have the same names as the deleted ones."}, err
}

// buildTable converts the mappings of the form's part into an editable table.
func (f *mappingForm) buildTable(roles []string) {
	if f.Part == partTeams {
		f.Table = mappingTable{Field: "manual.teams", ForTeams: true, Roles: []string{"member", "administrator"}}
		for _, m := range f.Manual.Teams {
			f.Table.Rows = append(f.Table.Rows, mappingRow{
				Group: m.Group, GroupName: f.Names[m.Group], Team: m.Team, TeamName: f.Names[m.Team], Role: m.Role,
				GroupDeleted: f.DeletedGroups[m.Group],
			})
		}
	} else {
		if !f.IsOwner {
			roles = slices.DeleteFunc(roles, func(role string) bool { return role == "owner" })
		}
		f.Table = mappingTable{Field: f.ActiveMode() + ".roles", Roles: roles}
		for _, m := range f.activeRoles() {
			f.Table.Rows = append(f.Table.Rows, mappingRow{
				Group: m.Group, GroupName: f.Names[m.Group], Role: m.Role, GroupDeleted: f.DeletedGroups[m.Group],
			})
		}
	}
	f.Table.Rows = f.addOpenRows(f.Table.Rows)
}

// addOpenRows adds a row for each group without a mapping. A blank row follows if the groups are not listed, or in a draft,
// where the user may have asked for it to map a group twice.
func (f *mappingForm) addOpenRows(mapped []mappingRow) []mappingRow {
	rows := mapped
	for _, group := range f.rowGroups {
		if !slices.ContainsFunc(mapped, func(row mappingRow) bool { return f.refersTo(row, group) }) {
			rows = append(rows, mappingRow{Group: group.Value, GroupName: group.Name, Unmapped: true})
		}
	}
	if f.IsDraft || len(f.rowGroups) == 0 {
		rows = append(rows, mappingRow{})
	}
	return rows
}

// refersTo reports whether a row maps one of f.rowGroups. The mappings of a group that was created again keep the ID of the
// original, so such a group is recognized by its name.
func (f *mappingForm) refersTo(row mappingRow, group selectOption) bool {
	if row.Group == group.Value || row.Group == group.Name {
		return true
	}
	return row.GroupName == group.Name && !row.GroupDeleted &&
		!slices.ContainsFunc(f.rowGroups, func(other selectOption) bool { return other.Value == row.Group })
}

// applyFilter splits the loaded groups into those that match the filter and those that do not.
func (f *mappingForm) applyFilter() {
	settings := new(directory.AccessSettings)
	for _, name := range f.Auto.Filter {
		settings.Auto.Filter = append(settings.Auto.Filter, directory.Fold(strings.TrimSpace(name)))
	}
	filter := directory.NewRules(settings)
	for _, group := range f.Groups.Shown {
		if filter.MatchesFilter(directory.Fold(group.Name)) {
			f.Matching.add(group.Name)
		} else {
			f.NonMatching.add(group.Name)
		}
	}
}

// mappingDraft holds mappings that have not been applied yet, and the version that they are based on.
type mappingDraft struct {
	api.AccessFields
	api.ModeSwitch
	Version uint64      `json:"version"`
	Part    mappingPart `json:"part"` // where the draft was last edited
}

// withKeptRoles returns the mappings to preview or apply. If the draft keeps the current teams, they include the current role
// mappings, which would otherwise end with auto mode. The API's keep_teams keeps only the teams, as programs expect.
func (d mappingDraft) withKeptRoles(current *api.AccessFields) api.AccessFields {
	if d.KeepTeams {
		kept := slices.DeleteFunc(slices.Clone(current.Auto.Roles), func(m api.GroupRole) bool { return m.GroupDeleted })
		d.Manual.Roles = slices.Concat(d.Manual.Roles, kept)
	}
	return d.AccessFields
}

// readMappingDraft returns the draft mappings from a request. The draft comes from the hidden "draft" field, from the form's
// other fields, or from an earlier version named in the query string. If the request has none of these, readMappingDraft
// returns the active mappings.
//
// If another user has changed the mappings since the draft was started, readMappingDraft merges those changes into the draft.
// It also returns a conflict error that asks the user to review the changes.
func readMappingDraft(req *Request) (in mappingDraft, conflict, err error) {
	current, err := runOp(req, api.Do.GetAccess, api.None{})
	if err != nil {
		return in, nil, err
	}
	switch {
	case req.Form.Has("draft"):
		if json.Unmarshal([]byte(req.Form.Get("draft")), &in) != nil {
			// Only the encoding is checked here. The mappings are validated when they are previewed or applied.
			return in, nil, directory.Errorf(directory.KindInvalid, "draft", "the group mappings draft is malformed")
		}
	case req.Form.Has("mode"):
		if in.AccessFields, err = apischema.ReadForm[api.AccessFields](withoutRemovedRows(req.Form)); err != nil {
			return in, nil, err
		}
		in.Version, in.KeepTeams = current.Version, req.Form.Get("keep_teams") == "true"
		in.Part = mappingPart(req.Form.Get("part"))
		if req.Form.Has("version") {
			in.Version, _ = strconv.ParseUint(req.Form.Get("version"), 10, 64)
		}
	case !req.Query.Has("version"):
		return mappingDraft{AccessFields: current.AccessFields, Version: current.Version}, nil, nil
	default:
		in.Version = current.Version
		earlier, err := findMappingVersion(req, req.Query.Get("version"))
		if err == nil && earlier == nil {
			err = directory.Errorf(directory.KindNotFound, "", "this version of the group mappings is no longer available")
		}
		if err != nil {
			return in, nil, err
		}
		in.AccessFields = earlier.AccessFields
	}
	// A browser also sends the checkbox while it is hidden, or after someone else has switched the mode.
	in.KeepTeams = in.KeepTeams && in.Mode == "manual" && createsTeams(&current.AccessFields)
	if in.Version == current.Version {
		return in, nil, nil
	}
	var base *api.AccessFields
	if earlier, err := findMappingVersion(req, strconv.FormatUint(in.Version, 10)); err != nil {
		return in, nil, err
	} else if earlier != nil {
		base = &earlier.AccessFields
	}
	merger := mappingMerger{}
	in.AccessFields = merger.merge(base, &in.AccessFields, &current.AccessFields)
	in.Version = current.Version
	conflict = directory.Errorf(directory.KindConflict, "",
		"someone else changed the mappings while you were editing. Review the merged changes before you continue")
	return in, directory.JoinErrors(append([]error{conflict}, merger.conflicts...)...), nil
}

// findMappingVersion returns an earlier version of the mappings, or nil if that version is no longer stored.
func findMappingVersion(req *Request, number string) (*api.Access, error) {
	versions, err := runOp(req, api.Do.ListAccessVersions, api.None{})
	for i, version := range versions.Versions {
		if strconv.FormatUint(version.Version, 10) == number {
			return &versions.Versions[i], nil
		}
	}
	return nil, err
}

// withoutRemovedRows returns a copy of the form without the table rows that are marked for removal. For example, setting
// the "drop" field to "manual.teams 3" marks the fourth row of the manual.teams table. The field "unmapped" marks a row in the
// same way, but only while the row has no team or role.
func withoutRemovedRows(form url.Values) url.Values {
	removed := make(map[string]bool)
	for _, row := range form["drop"] {
		removed[row] = true
	}
	for _, row := range form["unmapped"] {
		table, number, _ := strings.Cut(row, " ")
		targets := form[table+".role"]
		if table == "manual.teams" {
			targets = form[table+".team"]
		}
		if i, err := strconv.Atoi(number); err == nil && i >= 0 && i < len(targets) && strings.TrimSpace(targets[i]) == "" {
			removed[row] = true
		}
	}
	result := make(url.Values, len(form))
	for name, column := range form {
		table := name[:max(0, strings.LastIndexByte(name, '.'))]
		for i, value := range column {
			if table == "" || !removed[table+" "+strconv.Itoa(i)] {
				result[name] = append(result[name], value)
			}
		}
	}
	return result
}

// editMappings returns an action that shows a page with the submitted draft. This lets the user add a row, test the filter, go to
// another part, or continue editing after a review.
func editMappings(show func(*Request) (any, error), file string) Action {
	return func(req *Request) (Result, error) {
		if _, conflict, err := readMappingDraft(req); conflict != nil || err != nil {
			return Result{}, cmp.Or(err, conflict)
		}
		data, err := show(req)
		return Result{Data: data, File: file}, err
	}
}
