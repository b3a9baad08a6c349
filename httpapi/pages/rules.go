package pages

import (
	"cmp"
	"encoding/json"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"domicile/fsm/directory"
	"domicile/httpapi/openapi"
	"domicile/internal/api"
)

// The rules are changed in three steps: their form, the review of what it would change, and the change itself. Between the steps the
// browser keeps the draft, so that nobody sees half a change and no node has to remember one.
var mappingPages = []Page{
	{Path: "/rules", Title: "Group mappings", File: "rules", Group: "Access", Requires: api.Do.GetAccess, Show: showMappings, Actions: map[string]Action{
		"edit": editMappings, "review": reviewMappings, "take-over": replaceDeletedGroups,
	}},
	{Path: "/rules/review", Title: "Review", File: "review", Group: noMenu, Requires: api.Do.PreviewAccess, Show: showReview, Actions: map[string]Action{
		"review": reviewMappings, "apply": applyMappings,
	}},
}

// mappingForm is what rules shows: a draft, and what may be chosen in it.
type mappingForm struct {
	api.AccessFields
	Version      uint64            // of the rules in force
	Slug         string            // of the organization, for commands
	Owner        bool              // the visitor may say who is an owner, and what everybody is
	TeamRules    mappingTable      // of manual mode
	RoleRules    []mappingTable    // of auto mode and of manual mode
	Groups       choices           // the first of them, as far as they fit
	Teams        choices           // that groups may be led to, likewise
	Names        map[string]string // of groups and teams, by their ids; what is gone has its id
	Passes       nameSample        // groups that the filter lets through, of the first maxChoices
	Stops        nameSample        // and the others
	EarlierRules []previousMappings
	Gone         map[string]bool // ids of groups that are gone
	Again        []string        // names of those of them that another group has now
}

// mappingTable is rules that lead from groups to teams, or to roles.
type mappingTable struct {
	Field string // of the form, such as "manual.teams"
	Mode  string // in which they count
	Teams bool
	Roles []string // to choose from
	Rows  []mappingRow

	Everybody string // what everybody is at least, where the table is about roles
	Owner     bool   // the visitor may change that
}

// mappingRow is one of them, or an empty one to fill in. Without a name group and team are as somebody typed them.
type mappingRow struct {
	Group, GroupName, Team, TeamName, Role string
	Gone                                   bool // the group
}

// Offered reports whether the role of a row is among those to choose from.
func (t mappingTable) Offered(role string) bool { return slices.Contains(t.Roles, role) }

const (
	emptyRows = 3    // at the end of each table
	maxRows   = 3000 // of all tables: browsers and servers take only so many fields
)

// TooMany reports whether the rules do not fit into a form.
func (f mappingForm) TooMany() bool {
	return len(f.Auto.Roles)+len(f.Manual.Roles)+len(f.Manual.Teams) > maxRows
}

// choice is a group or a team to choose from a list: by its name or, where others have the same, by its id.
type choice struct{ Value, Name string }

// Bounds of the groups and teams that are looked at, and of the bytes that each list of names adds to the page. What is not listed can be
// typed.
const (
	maxChoices   = 1000
	maxListBytes = 15 << 10
	markupBytes  = 40 // around each name
)

// choices are the first of all that there are.
type choices struct {
	First []choice
	All   int
}

// More reports whether there are others.
func (c choices) More() bool { return c.All > len(c.First) }

// truncate leaves as many as there is room for.
func (c *choices) truncate() {
	size := 0
	for i, entry := range c.First {
		if size += len(entry.Value) + len(entry.Name) + markupBytes; size > maxListBytes {
			c.First = c.First[:i]
			return
		}
	}
}

// nameSample is how many groups there are of a kind, and what the first of them are called.
type nameSample struct {
	Count int
	First []string
}

const maxNamesShown = 30

func (n *nameSample) add(name string) {
	if n.Count++; n.Count <= maxNamesShown {
		n.First = append(n.First, name)
	}
}

// More returns how many are not named.
func (n nameSample) More() int { return n.Count - len(n.First) }

// previousMappings are some that may be put back.
type previousMappings struct {
	api.Access
	By actorView
}

func showMappings(v *Request) (any, error) {
	current, err := runOp(v, api.Do.GetAccess, api.None{})
	if err != nil {
		return nil, err
	}
	form := mappingForm{AccessFields: current.AccessFields, Version: current.Version, Slug: v.Organization.Slug, Owner: v.Caller.Authority.AtLeast(api.Owner), Names: make(map[string]string)}
	roles, err := v.assignableRoles()
	if err != nil {
		return nil, err
	}
	if err := form.loadChoices(v); err != nil {
		return nil, err
	}
	form.recordNames(&current.AccessFields, func(id string) string { return id })
	form.recordDeletedGroups(&current.AccessFields)
	if len(v.Form) > 0 {
		submitted, _, err := readDraft(v)
		if err != nil {
			return nil, err
		}
		form.AccessFields = submitted.AccessFields
		form.recordNames(&form.AccessFields, func(string) string { return "" })
	}
	form.buildTables(roles)
	form.testFilter()
	form.Groups.truncate()
	form.Teams.truncate()
	versions, err := runOp(v, api.Do.ListAccessVersions, api.None{})
	actors := make(map[string]actorView)
	for _, version := range versions.Versions {
		form.EarlierRules = append(form.EarlierRules, previousMappings{version, v.lookupActor(version.Actor, actors)})
	}
	return form, err
}

// loadChoices lists groups and teams.
func (f *mappingForm) loadChoices(v *Request) error {
	page := api.Paging{PageSize: 200}
	for more := true; more && len(f.Groups.First) < maxChoices; more = page.PageToken != "" {
		found, err := runOp(v, api.Do.ListGroups, api.GroupQuery{Paging: page})
		if err != nil {
			return err
		}
		for _, group := range found.Groups {
			f.Groups.First, f.Names[group.ID] = append(f.Groups.First, choice{group.ID, group.DisplayName}), group.DisplayName
		}
		f.Groups.All = found.Total
		page.PageToken = found.NextPageToken
	}
	page.PageToken = ""
	teams := 0
	for more := true; more && len(f.Teams.First) < maxChoices; more = page.PageToken != "" {
		found, err := runOp(v, api.Do.ListTeams, api.TeamQuery{Names: true, Paging: page})
		if err != nil {
			return err
		}
		for _, team := range found.Teams {
			if f.Names[team.ID] = team.Name; team.Source == "hand" {
				f.Teams.First = append(f.Teams.First, choice{team.ID, team.Name})
			}
		}
		teams = found.Total
		page.PageToken = found.NextPageToken
	}
	if f.Teams.All = len(f.Teams.First); page.PageToken != "" { // else all were looked at, also those that groups make
		f.Teams.All = teams
	}
	useUniqueNames(f.Groups.First)
	useUniqueNames(f.Teams.First)
	return nil
}

// useUniqueNames lets names stand for themselves where they are clear. They come sorted.
func useUniqueNames(list []choice) {
	for i, entry := range list {
		hasSameName := func(j int) bool {
			return j >= 0 && j < len(list) && directory.Fold(list[j].Name) == directory.Fold(entry.Name)
		}
		if !hasSameName(i-1) && !hasSameName(i+1) {
			list[i].Value = entry.Name
		}
	}
}

// recordNames notes what the groups and teams of rules are called; nameless says it of those that are gone.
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

// recordDeletedGroups notes which groups of the rules are gone.
func (f *mappingForm) recordDeletedGroups(in *api.AccessFields) {
	f.Gone = make(map[string]bool)
	record := func(id, name string, state api.GroupState) {
		if state.Gone {
			f.Gone[id] = true
		}
		if state.Now != "" && !slices.Contains(f.Again, name) {
			f.Again = append(f.Again, name)
		}
	}
	for _, m := range slices.Concat(in.Auto.Roles, in.Manual.Roles) {
		record(m.Group, m.Name, m.GroupState)
	}
	for _, m := range in.Manual.Teams {
		record(m.Group, m.Name, m.GroupState)
	}
}

// replaceDeletedGroups lets the groups that have the names of gone ones take their places.
func replaceDeletedGroups(v *Request) (Result, error) {
	_, err := runOp(v, api.Do.TakeOverGroups, api.TakeOver{})
	return Result{Text: "The mappings now use the new groups."}, err
}

// buildTables makes the rules ready to be changed.
func (f *mappingForm) buildTables(roles []string) {
	if !f.Owner {
		roles = slices.DeleteFunc(roles, func(role string) bool { return role == "owner" })
	}
	f.TeamRules = mappingTable{Field: "manual.teams", Mode: "manual", Teams: true, Roles: []string{"member", "administrator"}}
	for _, m := range f.Manual.Teams {
		f.TeamRules.Rows = append(f.TeamRules.Rows, mappingRow{m.Group, f.Names[m.Group], m.Team, f.Names[m.Team], m.Role, f.Gone[m.Group]})
	}
	f.TeamRules.Rows = append(f.TeamRules.Rows, make([]mappingRow, emptyRows)...)
	for _, section := range []struct {
		mode, defaultRole string
		mappings          []api.GroupRole
	}{{"auto", f.Auto.DefaultRole, f.Auto.Roles}, {"manual", f.Manual.DefaultRole, f.Manual.Roles}} {
		table := mappingTable{Field: section.mode + ".roles", Mode: section.mode, Roles: roles, Everybody: section.defaultRole, Owner: f.Owner}
		for _, m := range section.mappings {
			table.Rows = append(table.Rows, mappingRow{Group: m.Group, GroupName: f.Names[m.Group], Role: m.Role, Gone: f.Gone[m.Group]})
		}
		table.Rows = append(table.Rows, make([]mappingRow, emptyRows)...)
		f.RoleRules = append(f.RoleRules, table)
	}
}

// testFilter tells which groups the filter lets through, of all that were looked at.
func (f *mappingForm) testFilter() {
	settings := new(directory.AccessSettings)
	for _, name := range f.Auto.Filter {
		settings.Auto.Filter = append(settings.Auto.Filter, directory.Fold(strings.TrimSpace(name)))
	}
	filter := directory.NewRules(settings)
	for _, group := range f.Groups.First {
		if filter.MatchesFilter(directory.Fold(group.Name)) {
			f.Passes.add(group.Name)
		} else {
			f.Stops.add(group.Name)
		}
	}
}

// mappingDraft are rules that a visitor has in mind, with the version of those that they were made from.
type mappingDraft struct {
	api.AccessFields
	Version uint64 `json:"version"`
}

// readDraft reads the rules that a visitor has in mind: as the browser kept them, as the form has them, or as they were once. Without any of
// these they are those in force. What others have changed since is in them, too: then said tells the visitor to look at it.
func readDraft(v *Request) (in mappingDraft, conflict, err error) {
	current, err := runOp(v, api.Do.GetAccess, api.None{})
	if err != nil {
		return in, nil, err
	}
	switch {
	case v.Form.Has("draft"):
		if json.Unmarshal([]byte(v.Form.Get("draft")), &in) != nil { // what it says is checked with the rules
			return in, nil, directory.Errorf(directory.KindInvalid, "draft", "the draft of the rules cannot be read")
		}
	case v.Form.Has("mode"):
		if in.AccessFields, err = openapi.ReadForm[api.AccessFields](removeDroppedRows(v.Form)); err != nil {
			return in, nil, err
		}
		in.Version = current.Version
		if v.Form.Has("version") {
			in.Version, _ = strconv.ParseUint(v.Form.Get("version"), 10, 64)
		}
	case !v.Query.Has("version"):
		return mappingDraft{current.AccessFields, current.Version}, nil, nil
	default:
		in.Version = current.Version
		earlier, err := findMappingVersion(v, v.Query.Get("version"))
		if err == nil && earlier == nil {
			err = directory.Errorf(directory.KindNotFound, "", "these rules are not kept any more")
		}
		if err != nil {
			return in, nil, err
		}
		in.AccessFields = earlier.AccessFields
	}
	if in.Version == current.Version {
		return in, nil, nil
	}
	var base *api.AccessFields
	if earlier, err := findMappingVersion(v, strconv.FormatUint(in.Version, 10)); err != nil {
		return in, nil, err
	} else if earlier != nil {
		base = &earlier.AccessFields
	}
	merger := mappingMerger{}
	in.AccessFields, in.Version = merger.merge(base, &in.AccessFields, &current.AccessFields), current.Version
	conflict = directory.Errorf(directory.KindConflict, "", "somebody has changed the mappings in the meantime. Their changes were merged into yours: review them, then continue")
	return in, directory.JoinErrors(append([]error{conflict}, merger.conflicts...)...), nil
}

// findMappingVersion finds earlier rules; nil: they are not kept any more.
func findMappingVersion(v *Request, number string) (*api.Access, error) {
	versions, err := runOp(v, api.Do.ListAccessVersions, api.None{})
	for i, version := range versions.Versions {
		if strconv.FormatUint(version.Version, 10) == number {
			return &versions.Versions[i], nil
		}
	}
	return nil, err
}

// removeDroppedRows leaves out the rows of a table whose box is ticked: "manual.teams 3" is the fourth one.
func removeDroppedRows(form url.Values) url.Values {
	result := make(url.Values, len(form))
	for name, column := range form {
		table := name[:max(0, strings.LastIndexByte(name, '.'))]
		for i, value := range column {
			if table == "" || !slices.Contains(form["drop"], table+" "+strconv.Itoa(i)) {
				result[name] = append(result[name], value)
			}
		}
	}
	return result
}

// editMappings shows the form again: with more empty rows, with what the filter says, or with a draft that was reviewed.
func editMappings(v *Request) (Result, error) {
	if _, conflict, err := readDraft(v); conflict != nil || err != nil {
		return Result{}, cmp.Or(err, conflict)
	}
	data, err := showMappings(v)
	return Result{Data: data, File: "rules"}, err
}
