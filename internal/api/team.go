package api

import "time"

// TeamOperations are the operations on teams and their members.
type TeamOperations struct {
	ListTeams        Operation[TeamQuery, Teams]        `call:"GET /organizations/:id/teams" may:"administrator teams:read" doc:"List an organization's teams, sorted by name"`
	CreateTeam       Operation[TeamFields, Team]        `call:"POST /organizations/:id/teams" may:"administrator teams:write" doc:"Create a team manually" is:"made refuses=409"`
	GetTeam          Operation[None, Team]              `call:"GET /organizations/:id/teams/:team" may:"person teams:read" doc:"Get a team"`
	UpdateTeam       Operation[Patch[TeamFields], Team] `call:"PATCH /organizations/:id/teams/:team" may:"person teams:write" doc:"Rename a team" is:"refuses=409" more:"A team that was created from a group can be renamed only if can_be_named is true, and only by an administrator of the organization. If you give it the name of its group, it is named after the group again."`
	DeleteTeam       Operation[None, None]              `call:"DELETE /organizations/:id/teams/:team" may:"administrator teams:write" doc:"Delete a manually created team" is:"refuses=409" more:"Fails if any group is mapped to the team."`
	ListTeamMembers  Operation[UserSearch, TeamMembers] `call:"GET /organizations/:id/teams/:team/members" may:"person teams:read" doc:"List a team's members and why each one belongs to the team"`
	PutTeamMember    Operation[Given, UserAccess]       `call:"PUT /organizations/:id/teams/:team/members/:user" may:"person teams:write" doc:"Manually add a user to a team, or change the user's team role" is:"refuses=409"`
	RemoveTeamMember Operation[None, None]              `call:"DELETE /organizations/:id/teams/:team/members/:user" may:"person teams:write" doc:"Remove a user's manually assigned team membership or team role" is:"refuses=409" more:"Returns 409 if the user still belongs to the team through an identity provider group. Also removes an override, even if its team no longer exists. An override to member outlasts a manual membership, and takes a second call."`
}

// TeamFields holds the editable fields of a team.
type TeamFields struct {
	Name string `json:"name" is:"required length=200 text=name" flag:"name" usage:"name of the team" doc:"The name that users and applications see. It can change, so identify a team by its ID. Requesting another team's name, ignoring case, fails with 409."`
}

// Team is a set of users that is visible to applications.
type Team struct {
	ID string `json:"id" doc:"The team's ID, which stays the same when the team is renamed."`
	TeamFields
	ReferenceID   string     `json:"reference_id,omitempty" doc:"The team's ID in your own database."`
	Source        string     `json:"source" is:"enum=hand|group" doc:"How the team was created. The value is \"hand\" if the team was created manually, or \"group\" if it was created from an identity provider group."`
	Group         *UserGroup `json:"group,omitempty" doc:"The group that the team was created from."`
	CanBeNamed    bool       `json:"can_be_named,omitempty" label:"-" doc:"Whether the team can have another name than its group. That is so if it was created from a group from sign-ins."`
	Members       int        `json:"members" doc:"The number of users in the team. Always 0 in a list that was requested with names=true."`
	DuplicateName bool       `json:"same_name,omitempty" label:"same name" doc:"Whether another team has the same name."`
}

// Teams is a page of teams.
type Teams struct {
	Teams []Team `json:"teams" doc:"The matching teams on this page, sorted by name."`
	Total int    `json:"total" doc:"The total number of teams across all pages."`
	NextPage
}

// TeamQuery selects a page of an organization's teams, sorted by name.
type TeamQuery struct {
	Prefix      string  `json:"prefix" is:"text=name" flag:"prefix" usage:"only teams whose name starts with this text" doc:"Only return teams whose name starts with this text, ignoring case."`
	Search      string  `json:"search" is:"length=200 text=name" flag:"search" usage:"only teams whose name contains these words" doc:"Only return teams whose name contains each of these words, in any order and ignoring case and accents, and the team with this reference ID."`
	Source      string  `json:"source" is:"enum=hand|group" doc:"Only return teams that were created manually (hand) or from a group (group)."`
	ReferenceID *string `json:"reference_id,omitempty" is:"length=128 text=word" flag:"reference-id" usage:"only the team with this reference ID (its ID in your own database)" doc:"Only return the team with this reference ID. An empty value matches nothing."`
	Names       bool    `json:"names" doc:"Whether to skip counting team members, which is slow for large teams. If true, the \"members\" field is always 0."`
	Order       string  `json:"order" is:"enum=name|-name" flag:"order" usage:"sort order: name, or -name for the reverse" doc:"The sort order. Use \"name\" to sort by name, ignoring case and accents, and \"-name\" for the reverse. The default order ignores only case."`
	Paging
}

// TeamMember is a user who belongs to a team.
type TeamMember struct {
	ID          string   `json:"id" doc:"The user's permanent ID, which is the sub claim in ID tokens."`
	UserName    string   `json:"user_name" doc:"The name that identifies the user in the organization, often an email address. It can change."`
	DisplayName string   `json:"display_name" doc:"The person's name for display, such as Ann Lee. It need not be set or unique."`
	Role        string   `json:"role" is:"enum=member|administrator" doc:"The role that is in effect: the highest one from any source, unless it is overridden."`
	Reasons     []Reason `json:"why" doc:"The groups and manual assignments that give the user a role in the team."`
}

// TeamMembers is a page of team members.
type TeamMembers struct {
	Members []TeamMember `json:"members" doc:"The members on this page, whether they joined through a group or manually."`
	NextPage
}

// Given is a request to manually assign a role in a team.
type Given struct {
	Role     string     `json:"role" is:"length=63 text=slug" flag:"role" usage:"role in the team: member or administrator" doc:"The user's role in the team: member or administrator. Defaults to member."`
	Override bool       `json:"override" flag:"override" usage:"apply this role even if group mappings grant a higher one" doc:"Whether this role overrides the user's other roles in the team, even higher ones. The user must belong to the team through another source, such as a group. An override to administrator ends with that membership. An override to member stays until it is removed, expires, or the user is manually made an administrator."`
	Expires  *time.Time `json:"expires_at,omitempty" flag:"expires" usage:"time until the assignment expires, such as 30d" doc:"When the assignment expires. If omitted, it never expires."`
}

// RoleGiven is a request to manually assign a role in the organization.
type RoleGiven struct {
	Expires *time.Time `json:"expires_at,omitempty" flag:"expires" usage:"time until the assignment expires, such as 30d" doc:"When the assignment expires. If omitted, it never expires."`
}
