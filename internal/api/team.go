package api

import "time"

// TeamOperations are the operations on teams and their members.
type TeamOperations struct {
	ListTeams        Operation[TeamQuery, Teams]        `call:"GET /organizations/:id/teams" may:"administrator teams:read" doc:"List an organization's teams, by name"`
	CreateTeam       Operation[TeamFields, Team]        `call:"POST /organizations/:id/teams" may:"administrator teams:write" doc:"Make a team by hand" is:"made refuses=409"`
	GetTeam          Operation[None, Team]              `call:"GET /organizations/:id/teams/:team" may:"person teams:read" doc:"Get a team"`
	UpdateTeam       Operation[Patch[TeamFields], Team] `call:"PATCH /organizations/:id/teams/:team" may:"person teams:write" doc:"Rename a team that was made by hand" is:"refuses=409"`
	DeleteTeam       Operation[None, None]              `call:"DELETE /organizations/:id/teams/:team" may:"administrator teams:write" doc:"Delete a team that was made by hand" is:"refuses=409" more:"Refused while groups lead to it."`
	ListTeamMembers  Operation[Paging, TeamMembers]     `call:"GET /organizations/:id/teams/:team/members" may:"person teams:read" doc:"List who is in a team, and why"`
	PutTeamMember    Operation[Given, UserAccess]       `call:"PUT /organizations/:id/teams/:team/members/:user" may:"person teams:write" doc:"Put a user in a team by hand, or give the user another role in it" is:"refuses=409"`
	RemoveTeamMember Operation[None, None]              `call:"DELETE /organizations/:id/teams/:team/members/:user" may:"person teams:write" doc:"Take back what a user was given in a team by hand" is:"refuses=409" more:"Answers 409 where a group of the identity provider's still puts the user there."`
}

// TeamFields holds the editable fields of a team.
type TeamFields struct {
	Name string `json:"name" is:"required length=200 text=name" flag:"name" usage:"what to call it"`
}

// Team is a set of users that is visible to applications.
type Team struct {
	ID string `json:"id"`
	TeamFields
	ReferenceID string     `json:"reference_id,omitempty" doc:"Its id in your own database."`
	Source      string     `json:"source" is:"enum=hand|group" doc:"Who names the team: people, or a group of the identity provider's."`
	Group       *UserGroup `json:"group,omitempty" doc:"The group that makes it."`
	Members     int        `json:"members"`
	Twin        bool       `json:"same_name,omitempty" label:"same name" doc:"Another team has the same name."`
}

// Teams is a page of teams.
type Teams struct {
	Teams []Team `json:"teams"`
	Total int    `json:"total" doc:"How many there are on all pages."`
	NextPage
}

// TeamQuery selects a page of an organization's teams, sorted by name.
type TeamQuery struct {
	Prefix      string  `json:"prefix" is:"text=name" flag:"prefix" usage:"how the name begins" doc:"Only teams whose name begins so, in any letter case."`
	Search      string  `json:"search" is:"length=200 text=name" flag:"search" usage:"part of the name" doc:"Only teams with this in their name, in any letter case, with or without accents."`
	ReferenceID *string `json:"reference_id,omitempty" is:"length=128 text=word" flag:"reference-id" usage:"the id in your own database" doc:"Only the team with this reference id; an empty one finds none."`
	Names       bool    `json:"names" doc:"Only to name them: members stays 0. Counting takes long where teams are large."`
	Paging
}

// TeamMember is a user who belongs to a team.
type TeamMember struct {
	ID          string   `json:"id"`
	UserName    string   `json:"user_name"`
	DisplayName string   `json:"display_name"`
	Role        string   `json:"role" is:"enum=member|administrator"`
	Why         []Reason `json:"why"`
}

// TeamMembers is a page of team members.
type TeamMembers struct {
	Members []TeamMember `json:"members"`
	NextPage
}

// Given is a request to manually assign a role in a team.
type Given struct {
	Role     string     `json:"role" is:"length=63 text=slug" flag:"role" usage:"member or administrator" doc:"In a team member or administrator; member when not given."`
	Override bool       `json:"override" flag:"override" usage:"replace the role that groups give, up or down, for as long as the person is in the team" doc:"Replace the role in the team that other sources give, up or down. It ends with the last of them."`
	Expires  *time.Time `json:"expires_at,omitempty" flag:"expires" usage:"when it ends, such as 30d" doc:"When it ends; not given: never."`
}

// RoleGiven is a request to manually assign a role in the organization.
type RoleGiven struct {
	Expires *time.Time `json:"expires_at,omitempty" flag:"expires" usage:"when it ends, such as 30d" doc:"When it ends; not given: never."`
}
