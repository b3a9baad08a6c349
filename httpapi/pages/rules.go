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
var rulePages = []Page{
	{Path: "/rules", Title: "Group mappings", File: "rules", Group: "Access", For: api.Do.GetAccess, Show: rules, Acts: map[string]Act{
		"edit": editRules, "review": reviewRules, "take-over": takeOver,
	}},
	{Path: "/rules/review", Title: "Review", File: "review", Group: noMenu, For: api.Do.PreviewAccess, Show: review, Acts: map[string]Act{
		"review": reviewRules, "apply": applyRules,
	}},
}

// ruleForm is what rules shows: a draft, and what may be chosen in it.
type ruleForm struct {
	api.AccessFields
	Version      uint64            // of the rules in force
	Slug         string            // of the organization, for commands
	Owner        bool              // the visitor may say who is an owner, and what everybody is
	TeamRules    ruleTable         // of manual mode
	RoleRules    []ruleTable       // of auto mode and of manual mode
	Groups       choices           // the first of them, as far as they fit
	Teams        choices           // that groups may be led to, likewise
	Names        map[string]string // of groups and teams, by their ids; what is gone has its id
	Passes       namesOf           // groups that the filter lets through, of the first maxChoices
	Stops        namesOf           // and the others
	EarlierRules []earlierRules
	Gone         map[string]bool // ids of groups that are gone
	Again        []string        // names of those of them that another group has now
}

// ruleTable is rules that lead from groups to teams, or to roles.
type ruleTable struct {
	Field string // of the form, such as "manual.teams"
	Mode  string // in which they count
	Teams bool
	Roles []string // to choose from
	Rows  []ruleRow

	Everybody string // what everybody is at least, where the table is about roles
	Owner     bool   // the visitor may change that
}

// ruleRow is one of them, or an empty one to fill in. Without a name group and team are as somebody typed them.
type ruleRow struct {
	Group, GroupName, Team, TeamName, Role string
	Gone                                   bool // the group
}

// Offered reports whether the role of a row is among those to choose from.
func (t ruleTable) Offered(role string) bool { return slices.Contains(t.Roles, role) }

const (
	emptyRows = 3    // at the end of each table
	maxRows   = 3000 // of all tables: browsers and servers take only so many fields
)

// TooMany reports whether the rules do not fit into a form.
func (f ruleForm) TooMany() bool {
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

// fit leaves as many as there is room for.
func (c *choices) fit() {
	size := 0
	for i, one := range c.First {
		if size += len(one.Value) + len(one.Name) + markupBytes; size > maxListBytes {
			c.First = c.First[:i]
			return
		}
	}
}

// namesOf is how many groups there are of a kind, and what the first of them are called.
type namesOf struct {
	Count int
	First []string
}

const maxNamesShown = 30

func (n *namesOf) add(name string) {
	if n.Count++; n.Count <= maxNamesShown {
		n.First = append(n.First, name)
	}
}

// More returns how many are not named.
func (n namesOf) More() int { return n.Count - len(n.First) }

// earlierRules are some that may be put back.
type earlierRules struct {
	api.Access
	By doer
}

func rules(v *Visit) (any, error) {
	present, err := ask(v, api.Do.GetAccess, api.None{})
	if err != nil {
		return nil, err
	}
	shown := ruleForm{AccessFields: present.AccessFields, Version: present.Version, Slug: v.Organization.Slug, Owner: v.Caller.Authority.May(api.Owner), Names: make(map[string]string)}
	roles, err := v.roles()
	if err != nil {
		return nil, err
	}
	if err := shown.choices(v); err != nil {
		return nil, err
	}
	shown.name(&present.AccessFields, func(id string) string { return id })
	shown.gone(&present.AccessFields)
	if len(v.Form) > 0 {
		mine, _, err := draft(v)
		if err != nil {
			return nil, err
		}
		shown.AccessFields = mine.AccessFields
		shown.name(&shown.AccessFields, func(string) string { return "" })
	}
	shown.tables(roles)
	shown.try()
	shown.Groups.fit()
	shown.Teams.fit()
	versions, err := ask(v, api.Do.ListAccessVersions, api.None{})
	people := make(map[string]doer)
	for _, version := range versions.Versions {
		shown.EarlierRules = append(shown.EarlierRules, earlierRules{version, v.actor(version.Actor, people)})
	}
	return shown, err
}

// choices lists groups and teams.
func (f *ruleForm) choices(v *Visit) error {
	page := api.Paging{PageSize: 200}
	for more := true; more && len(f.Groups.First) < maxChoices; more = page.PageToken != "" {
		found, err := ask(v, api.Do.ListGroups, api.GroupQuery{Paging: page})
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
		found, err := ask(v, api.Do.ListTeams, api.TeamQuery{Names: true, Paging: page})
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
	byName(f.Groups.First)
	byName(f.Teams.First)
	return nil
}

// byName lets names stand for themselves where they are clear. They come sorted.
func byName(list []choice) {
	for i, one := range list {
		same := func(j int) bool {
			return j >= 0 && j < len(list) && directory.Fold(list[j].Name) == directory.Fold(one.Name)
		}
		if !same(i-1) && !same(i+1) {
			list[i].Value = one.Name
		}
	}
}

// name notes what the groups and teams of rules are called; nameless says it of those that are gone.
func (f *ruleForm) name(in *api.AccessFields, nameless func(id string) string) {
	note := func(id, name string) {
		if name = cmp.Or(name, f.Names[id], nameless(id)); name != "" {
			f.Names[id] = name
		}
	}
	for _, m := range slices.Concat(in.Auto.Roles, in.Manual.Roles) {
		note(m.Group, m.Name)
	}
	for _, m := range in.Manual.Teams {
		note(m.Group, m.Name)
		note(m.Team, m.TeamName)
	}
}

// gone notes which groups of the rules are gone.
func (f *ruleForm) gone(in *api.AccessFields) {
	f.Gone = make(map[string]bool)
	note := func(id, name string, is api.GroupState) {
		if is.Gone {
			f.Gone[id] = true
		}
		if is.Now != "" && !slices.Contains(f.Again, name) {
			f.Again = append(f.Again, name)
		}
	}
	for _, m := range slices.Concat(in.Auto.Roles, in.Manual.Roles) {
		note(m.Group, m.Name, m.GroupState)
	}
	for _, m := range in.Manual.Teams {
		note(m.Group, m.Name, m.GroupState)
	}
}

// takeOver lets the groups that have the names of gone ones take their places.
func takeOver(v *Visit) (Done, error) {
	_, err := ask(v, api.Do.TakeOverGroups, api.TakeOver{})
	return Done{Text: "The mappings now use the new groups."}, err
}

// tables makes the rules ready to be changed.
func (f *ruleForm) tables(roles []string) {
	if !f.Owner {
		roles = slices.DeleteFunc(roles, func(role string) bool { return role == "owner" })
	}
	f.TeamRules = ruleTable{Field: "manual.teams", Mode: "manual", Teams: true, Roles: []string{"member", "administrator"}}
	for _, m := range f.Manual.Teams {
		f.TeamRules.Rows = append(f.TeamRules.Rows, ruleRow{m.Group, f.Names[m.Group], m.Team, f.Names[m.Team], m.Role, f.Gone[m.Group]})
	}
	f.TeamRules.Rows = append(f.TeamRules.Rows, make([]ruleRow, emptyRows)...)
	for _, one := range []struct {
		mode, everybody string
		rules           []api.GroupRole
	}{{"auto", f.Auto.DefaultRole, f.Auto.Roles}, {"manual", f.Manual.DefaultRole, f.Manual.Roles}} {
		table := ruleTable{Field: one.mode + ".roles", Mode: one.mode, Roles: roles, Everybody: one.everybody, Owner: f.Owner}
		for _, m := range one.rules {
			table.Rows = append(table.Rows, ruleRow{Group: m.Group, GroupName: f.Names[m.Group], Role: m.Role, Gone: f.Gone[m.Group]})
		}
		table.Rows = append(table.Rows, make([]ruleRow, emptyRows)...)
		f.RoleRules = append(f.RoleRules, table)
	}
}

// try tells which groups the filter lets through, of all that were looked at.
func (f *ruleForm) try() {
	settings := new(directory.AccessSettings)
	for _, name := range f.Auto.Filter {
		settings.Auto.Filter = append(settings.Auto.Filter, directory.Fold(strings.TrimSpace(name)))
	}
	filter := directory.NewRules(settings)
	for _, group := range f.Groups.First {
		if filter.Passes(directory.Fold(group.Name)) {
			f.Passes.add(group.Name)
		} else {
			f.Stops.add(group.Name)
		}
	}
}

// draftRules are rules that a visitor has in mind, with the version of those that they were made from.
type draftRules struct {
	api.AccessFields
	Version uint64 `json:"version"`
}

// draft reads the rules that a visitor has in mind: as the browser kept them, as the form has them, or as they were once. Without any of
// these they are those in force. What others have changed since is in them, too: then said tells the visitor to look at it.
func draft(v *Visit) (in draftRules, said, err error) {
	present, err := ask(v, api.Do.GetAccess, api.None{})
	if err != nil {
		return in, nil, err
	}
	switch {
	case v.Form.Has("draft"):
		if json.Unmarshal([]byte(v.Form.Get("draft")), &in) != nil { // what it says is checked with the rules
			return in, nil, directory.Errorf(directory.KindInvalid, "draft", "the draft of the rules cannot be read")
		}
	case v.Form.Has("mode"):
		if in.AccessFields, err = openapi.ReadForm[api.AccessFields](withoutDropped(v.Form)); err != nil {
			return in, nil, err
		}
		in.Version = present.Version
		if v.Form.Has("version") {
			in.Version, _ = strconv.ParseUint(v.Form.Get("version"), 10, 64)
		}
	case !v.Query.Has("version"):
		return draftRules{present.AccessFields, present.Version}, nil, nil
	default:
		in.Version = present.Version
		earlier, err := rulesAt(v, v.Query.Get("version"))
		if err == nil && earlier == nil {
			err = directory.Errorf(directory.KindNotFound, "", "these rules are not kept any more")
		}
		if err != nil {
			return in, nil, err
		}
		in.AccessFields = earlier.AccessFields
	}
	if in.Version == present.Version {
		return in, nil, nil
	}
	var from *api.AccessFields
	if earlier, err := rulesAt(v, strconv.FormatUint(in.Version, 10)); err != nil {
		return in, nil, err
	} else if earlier != nil {
		from = &earlier.AccessFields
	}
	both := merging{}
	in.AccessFields, in.Version = both.mergeRules(from, &in.AccessFields, &present.AccessFields), present.Version
	said = directory.Errorf(directory.KindConflict, "", "somebody has changed the mappings in the meantime. Their changes were merged into yours: review them, then continue")
	return in, directory.Together(append([]error{said}, both.clashes...)...), nil
}

// rulesAt finds earlier rules; nil: they are not kept any more.
func rulesAt(v *Visit, number string) (*api.Access, error) {
	versions, err := ask(v, api.Do.ListAccessVersions, api.None{})
	for i, version := range versions.Versions {
		if strconv.FormatUint(version.Version, 10) == number {
			return &versions.Versions[i], nil
		}
	}
	return nil, err
}

// withoutDropped leaves out the rows of a table whose box is ticked: "manual.teams 3" is the fourth one.
func withoutDropped(form url.Values) url.Values {
	kept := make(url.Values, len(form))
	for name, column := range form {
		table := name[:max(0, strings.LastIndexByte(name, '.'))]
		for i, value := range column {
			if table == "" || !slices.Contains(form["drop"], table+" "+strconv.Itoa(i)) {
				kept[name] = append(kept[name], value)
			}
		}
	}
	return kept
}

// editRules shows the form again: with more empty rows, with what the filter says, or with a draft that was reviewed.
func editRules(v *Visit) (Done, error) {
	if _, said, err := draft(v); said != nil || err != nil {
		return Done{}, cmp.Or(err, said)
	}
	shown, err := rules(v)
	return Done{Once: shown, File: "rules"}, err
}
