package console

import (
	"cmp"
	"slices"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/service/ledger"
)

var teamPages = []Page{
	{
		Path: "/teams", Title: "Teams", Section: sectionTeams, File: "teams", Requires: api.Do.ListTeams.Spec, Show: showTeams,
		Guide: "docs/customers/teams.md",
		Actions: map[string]Button{
			"create": {api.Do.CreateTeam.Spec, createTeam},
			"delete": {api.Do.DeleteTeam.Spec, withImpact(countUsersLosingAccess, deleteTeams.run)},
		},
	},
	{
		Path: "/teams/:id", Title: "Team", Parent: "/teams", File: "team", Requires: api.Do.GetTeam.Spec,
		Guide:   "docs/customers/teams.md#assign-teams-manually",
		APICall: api.Do.ListTeamMembers.Spec, Show: showTeam, Actions: map[string]Button{
			"add":             {api.Do.PutTeamMember.Spec, leaveIfLockedOut(newFormAction(api.Do.PutTeamMember, Result{Text: "The user was added to the team."}, "user"))},
			"put":             {api.Do.PutTeamMember.Spec, leaveIfLockedOut(newFormAction(api.Do.PutTeamMember, Result{Text: "The role was assigned."}, "user"))},
			"remove":          {api.Do.RemoveTeamMember.Spec, leaveIfLockedOut(removeTeamMember)},
			"rename":          newFormButton(api.Do.UpdateTeam, Result{Text: "The name was changed."}),
			"delete":          {api.Do.DeleteTeam.Spec, deleteTeam},
			"end-restored":    {api.Do.EndLossRestoration.Spec, removeRestoredAccessOfUser},
			"remove-selected": {api.Do.RemoveTeamMember.Spec, leaveIfLockedOut(withImpact(countUsersLosingAccess, removeTeamMembers))},
		},
		Name: nameFrom(api.Do.GetTeam, func(_ *Request, t api.Team) string { return t.Name }),
	},
}

// teamList is the template data for the page that lists teams.
type teamList struct {
	api.Teams
	Search, Source string
	Sort           listSort
	Next           string
	Selectable     string // IDs of the teams that "Select all" selects, separated by spaces; empty if none can be deleted
}

func showTeams(req *Request) (any, error) {
	req = req.withDefaultOrder(orderByName)
	found, err := runOpWithForm(req, api.Do.ListTeams, req.Query)
	mayDelete := api.Do.DeleteTeam.Allows(req.Caller)
	isDeletable := func(t api.Team) (string, bool) { return t.ID, mayDelete && t.Source == "hand" }
	return teamList{
		Teams: found, Search: req.Query.Get("search"), Source: req.Query.Get("source"), Sort: req.listSort(),
		Next:       req.nextPageURL("/teams", found.NextPage),
		Selectable: joinSelectableIDs(found.Teams, isDeletable),
	}, err
}

var deleteTeams = bulkAction{
	Title: "Delete %d teams?", Button: "Delete", Destructive: true,
	Text: "Your applications will no longer see these teams, and their members lose the access that the teams gave them.",
	list: &bulkList{
		path:         "/teams",
		noneSelected: func() error { return directory.Errorf(directory.KindInvalid, "", "select at least one team") },
		lookUp: func(req *Request, id string) (bulkItem, error) {
			team, err := runOp(req, api.Do.GetTeam, api.None{}, id)
			return bulkItem{Name: team.Name, Detail: req.Language.Text("%d members", team.Members)}, err
		},
	},
	requires: api.Do.DeleteTeam.Spec, done: "%d teams were deleted.",
	apply: func(req *Request, id string) error {
		_, err := runOp(req, api.Do.DeleteTeam, api.None{}, id)
		return err
	},
}

var deleteTeam = withImpact(countUsersLosingAccess, withConfirmation(confirmPrompt{
	Title: "Delete the team “%s”?", Text: "Your applications will no longer see this team.", Button: "Delete team",
}, newButtonAction(api.Do.DeleteTeam, Result{Text: "The team was deleted.", Redirect: "/teams"})))

var removeMemberPrompt = confirmPrompt{
	Revokes: true,
	Title:   "Remove %s from the team?", Button: "Remove",
	Text: "The manual assignment is removed. A user who is also in the team through a group remains a member.",
}

// removeTeamMember takes the user's name from the form, because a team's administrator may not read users.
var removeTeamMember = withImpact(countUsersLosingAccess, withConfirmation(removeMemberPrompt,
	newButtonAction(api.Do.RemoveTeamMember, Result{Text: "The manual assignment was removed."}, "user")))

// leaveIfLockedOut sends a team's administrator to the home page if the action has ended their own role in the team.
func leaveIfLockedOut(action Action) Action {
	return func(req *Request) (Result, error) {
		result, err := action(req)
		if err == nil && !api.Do.ListTeams.Allows(req.Caller) {
			_, readErr := runOp(req, api.Do.GetTeam, api.None{}, req.ID)
			result.LeaveConsole = directory.KindOf(readErr) == directory.KindForbidden
		}
		return result, err
	}
}

func createTeam(req *Request) (Result, error) {
	team, err := runOpWithForm(req, api.Do.CreateTeam, req.Form)
	return Result{Text: "%s was created.", Args: []any{team.Name}, Redirect: "/teams/" + team.ID}, err
}

// teamData is the template data for a team's page.
type teamData struct {
	api.Team
	People         []teamMember
	Next           string
	Search         string
	Selectable     string // IDs of the members that "Select all" selects, separated by spaces; empty if none can be removed
	CanSeeAll      bool   // the caller may see all users and teams, not only this team
	CanEndRestored bool
	// These are the team's entries in the groups claim.
	MemberEntry, AdministratorEntry, NameEntry string
}

// teamMember is a team member, with flags that record the source of the membership. The flags determine what can be
// edited on the page.
type teamMember struct {
	api.TeamMember
	FromGroup bool   // the membership comes from a group
	Manual    bool   // the user has a manual assignment, which can be removed
	Loss      string // the loss from which the membership was restored, if any
}

func showTeam(req *Request) (any, error) {
	found, err := runOp(req, api.Do.GetTeam, api.None{}, req.ID)
	if err != nil {
		return nil, err
	}
	members, err := runOpWithForm(req, api.Do.ListTeamMembers, req.Query, req.ID)
	if err != nil {
		return nil, err
	}
	data := teamData{
		Team: found, Next: req.nextPageURL("/teams/"+req.ID, members.NextPage), CanSeeAll: api.Do.ListTeams.Allows(req.Caller),
		Search: req.Query.Get("search"), CanEndRestored: api.Do.EndLossRestoration.Allows(req.Caller),
	}
	organization := directory.OrganizationID(req.Organization.ID)
	id := directory.TeamID(found.ID)
	data.MemberEntry, data.NameEntry = directory.GroupsClaimForTeam(organization, id, found.Name, directory.RoleMember)
	data.AdministratorEntry, _ = directory.GroupsClaimForTeam(organization, id, found.Name, directory.RoleAdministrator)
	for _, m := range members.Members {
		isFromGroup := func(r api.Reason) bool { return r.Group != nil }
		isManual := func(r api.Reason) bool { return r.Kind == "grant" || r.Kind == "override" }
		data.People = append(data.People, teamMember{
			m, slices.ContainsFunc(m.Reasons, isFromGroup), slices.ContainsFunc(m.Reasons, isManual), findRestoredLoss(m.Reasons),
		})
	}
	mayRemove := api.Do.RemoveTeamMember.Allows(req.Caller)
	data.Selectable = joinSelectableIDs(data.People, func(m teamMember) (string, bool) { return m.ID, mayRemove && m.Manual })
	return data, nil
}

// removeTeamMembers is a bulk action. It takes the names from the page of members on which they were selected, because a
// team's administrator may not read users.
func removeTeamMembers(req *Request) (Result, error) {
	page, err := runOpWithForm(req, api.Do.ListTeamMembers, req.Query, req.ID)
	if err != nil {
		return Result{}, err
	}
	lookUp := func(_ *Request, id string) (bulkItem, error) {
		member := findFirstMatch(page.Members, func(m api.TeamMember) bool { return m.ID == id })
		if member == nil {
			return bulkItem{}, ledger.NotFoundError("user", id)
		}
		return bulkItem{Name: req.Language.FormatUserName(cmp.Or(member.DisplayName, member.UserName)), Detail: member.UserName}, nil
	}
	return bulkAction{
		revokes: true,
		Title:   "Remove %d users from the team?", Button: "Remove", Destructive: true,
		Text:     "The manual assignments are removed. Users who are also in the team through a group remain members.",
		list:     &bulkList{path: "/teams/" + req.ID, noneSelected: userBulkList.noneSelected, lookUp: lookUp},
		requires: api.Do.RemoveTeamMember.Spec, done: "%d users were removed from the team.",
		spareCaller: true, apply: func(req *Request, id string) error {
			_, err := runOp(req, api.Do.RemoveTeamMember, api.None{}, req.ID, id)
			return err
		},
	}.run(req)
}
