package pages

import (
	"slices"

	"domicile/internal/api"
)

var teamPages = []Page{
	{Path: "/teams", Title: "Teams", File: "teams", Group: "Access", For: api.Do.ListTeams, Show: teams, Acts: map[string]Act{
		"create": createTeam,
	}},
	{Path: "/teams/:id", Title: "Team", File: "team", Group: noMenu, For: api.Do.GetTeam, Call: api.Do.ListTeamMembers, Show: team, Acts: map[string]Act{
		"put":    submit(api.Do.PutTeamMember, Done{Text: "The role was assigned."}, "user"),
		"remove": press(api.Do.RemoveTeamMember, Done{Text: "The manual assignment was removed."}, "user"),
		"rename": submit(api.Do.UpdateTeam, Done{Text: "The name was changed."}),
		"delete": press(api.Do.DeleteTeam, Done{Text: "The team was deleted.", To: "/teams"}),
	}},
}

// teamList is what teams shows.
type teamList struct {
	api.Teams
	Search string
	Next   string
}

func teams(v *Visit) (any, error) {
	found, err := askWith(v, api.Do.ListTeams, v.Query)
	return teamList{Teams: found, Search: v.Query.Get("search"), Next: v.next("/teams", found.NextPage)}, err
}

func createTeam(v *Visit) (Done, error) {
	team, err := askWith(v, api.Do.CreateTeam, v.Form)
	return Done{Text: "%s was created.", About: []any{team.Name}, To: "/teams/" + team.ID}, err
}

// oneTeam is what team shows.
type oneTeam struct {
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

func team(v *Visit) (any, error) {
	found, err := ask(v, api.Do.GetTeam, api.None{}, v.ID)
	if err != nil {
		return nil, err
	}
	members, err := askWith(v, api.Do.ListTeamMembers, v.Query, v.ID)
	if err != nil {
		return nil, err
	}
	shown := oneTeam{Team: found, Next: v.next("/teams/"+v.ID, members.NextPage), All: api.Do.ListTeams.May(v.Caller)}
	for _, m := range members.Members {
		grouped := func(r api.Reason) bool { return r.Group != nil }
		given := func(r api.Reason) bool { return r.Kind == "grant" || r.Kind == "override" }
		shown.People = append(shown.People, teamMember{m, slices.ContainsFunc(m.Why, grouped), slices.ContainsFunc(m.Why, given)})
	}
	return shown, nil
}
