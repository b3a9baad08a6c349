package pages

import (
	"slices"

	"domicile/internal/api"
)

var teamPages = []Page{
	{Path: "/teams", Title: "Teams", File: "teams", Group: "Access", Requires: api.Do.ListTeams, Show: showTeams, Actions: map[string]Action{
		"create": createTeam,
	}},
	{Path: "/teams/:id", Title: "Team", File: "team", Group: noMenu, Requires: api.Do.GetTeam, APICall: api.Do.ListTeamMembers, Show: showTeam, Actions: map[string]Action{
		"put":    formAction(api.Do.PutTeamMember, Result{Text: "The role was assigned."}, "user"),
		"remove": buttonAction(api.Do.RemoveTeamMember, Result{Text: "The manual assignment was removed."}, "user"),
		"rename": formAction(api.Do.UpdateTeam, Result{Text: "The name was changed."}),
		"delete": buttonAction(api.Do.DeleteTeam, Result{Text: "The team was deleted.", Redirect: "/teams"}),
	}},
}

// teamList is what teams shows.
type teamList struct {
	api.Teams
	Search string
	Next   string
}

func showTeams(v *Request) (any, error) {
	found, err := runForm(v, api.Do.ListTeams, v.Query)
	return teamList{Teams: found, Search: v.Query.Get("search"), Next: v.nextPageURL("/teams", found.NextPage)}, err
}

func createTeam(v *Request) (Result, error) {
	team, err := runForm(v, api.Do.CreateTeam, v.Form)
	return Result{Text: "%s was created.", Args: []any{team.Name}, Redirect: "/teams/" + team.ID}, err
}

// teamData is what team shows.
type teamData struct {
	api.Team
	People []teamMember
	Next   string
	All    bool // the visitor may see all people and teams, not only this one
}

// teamMember is somebody in it, with what may be changed about them.
type teamMember struct {
	api.TeamMember
	ByGroup bool // a group puts them there
	ByHand  bool // they were given something that can be taken back
}

func showTeam(v *Request) (any, error) {
	found, err := runOp(v, api.Do.GetTeam, api.None{}, v.ID)
	if err != nil {
		return nil, err
	}
	members, err := runForm(v, api.Do.ListTeamMembers, v.Query, v.ID)
	if err != nil {
		return nil, err
	}
	data := teamData{Team: found, Next: v.nextPageURL("/teams/"+v.ID, members.NextPage), All: api.Do.ListTeams.Allows(v.Caller)}
	for _, m := range members.Members {
		isFromGroup := func(r api.Reason) bool { return r.Group != nil }
		isManual := func(r api.Reason) bool { return r.Kind == "grant" || r.Kind == "override" }
		data.People = append(data.People, teamMember{m, slices.ContainsFunc(m.Why, isFromGroup), slices.ContainsFunc(m.Why, isManual)})
	}
	return data, nil
}
