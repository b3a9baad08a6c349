package api

import (
	"time"

	"domicile/internal/message"
)

// AccessOperations are the operations on group mappings and manual role assignments.
type AccessOperations struct {
	GetAccess          Operation[None, Access]                        `call:"GET /organizations/:id/access" may:"administrator teams:read" doc:"Get an organization's group mappings"`
	PreviewAccess      Operation[AccessTrial, AccessPreview]          `call:"POST /organizations/:id/access/preview" may:"administrator teams:read" doc:"Preview who would gain or lose access with other group mappings" is:"large" more:"Nothing is changed. The people come by page; the counts are those of all."`
	PutAccess          Operation[AccessChange, Access]                `call:"PUT /organizations/:id/access" may:"administrator teams:write" doc:"Apply previewed group mappings" is:"large refuses=409" more:"Wants the digest of their preview, and is refused where they would change something else by now: the problem has the present preview."`
	TakeOverGroups     Operation[TakeOver, Access]                    `call:"POST /organizations/:id/access/take-over" may:"administrator teams:write" doc:"Assign the mappings of deleted groups to new groups of the same name" more:"For an identity provider that deletes a group and makes it again without its externalId."`
	ListAccessVersions Operation[None, AccessVersions]                `call:"GET /organizations/:id/access/versions" may:"administrator teams:read" doc:"List earlier group mappings that can be restored, newest first" is:"refuses=404" more:"Putting some back is a change like any other: preview them, then put them."`
	ListGroups         Operation[GroupQuery, Groups]                  `call:"GET /organizations/:id/groups" may:"administrator teams:read" doc:"List the groups that the identity provider sent, and what each leads to"`
	DeleteGroup        Operation[None, None]                          `call:"DELETE /organizations/:id/groups/:group" may:"administrator teams:write" doc:"Delete a group that an identity provider left behind" is:"refuses=409" more:"Refused unless SCIM is off."`
	GetUserAccess      Operation[None, UserAccess]                    `call:"GET /organizations/:id/users/:user/access" may:"administrator teams:read" doc:"Tell a user's roles and teams, and why the user has each"`
	ExplainUserAccess  Operation[ExplanationQuery, AccessExplanation] `call:"GET /organizations/:id/users/:user/access/explanation" may:"administrator teams:read" doc:"Tell why a user has one role or team, or why not"`
	ListRolesToGive    Operation[None, Roles]                         `call:"GET /organizations/:id/roles" may:"administrator teams:read" doc:"List the roles that people can be given beside owner and administrator"`
	GiveRole           Operation[RoleGiven, UserAccess]               `call:"PUT /organizations/:id/users/:user/roles/:role" may:"administrator teams:write" doc:"Give a user a role in the organization by hand" more:"owner, administrator, or a role of the region. Of owner and administrator a user is given one."`
	TakeRole           Operation[None, None]                          `call:"DELETE /organizations/:id/users/:user/roles/:role" may:"administrator teams:write" doc:"Take back a role that a user was given by hand"`
}

// AccessFields defines how the identity provider's groups are mapped to teams and roles.
type AccessFields struct {
	Mode         string       `json:"mode" is:"enum=auto|manual" doc:"Auto makes a team of each group that passes the filter; manual leads groups to teams that were made by hand. The rules of the other mode are kept and do not count."`
	Waiting      bool         `json:"waiting" doc:"Groups are received and give nothing, until this is false: for a first connection."`
	OwnerByGroup bool         `json:"owner_by_group" label:"owner by group" doc:"Groups may make people owners."`
	Auto         AutoAccess   `json:"auto"`
	Manual       ManualAccess `json:"manual"`
	Guard        Guard        `json:"guard"`
}

// Guard holds the thresholds for the alert that is sent when the identity provider removes access from many users.
type Guard struct {
	_ struct{} `is:"partial" doc:"Owner and operator get a mail when more than so many people, and more than so many percent of those whom the identity provider manages, lose a place in a group or their account within the window. It happens all the same, and what was lost can be restored."`

	People  int   `json:"people" is:"min=0 max=500000" doc:"0 is the default, 10."`
	Percent int   `json:"percent" is:"min=0 max=100" doc:"0 is the default, 10; with 100 there is no mail."`
	Window  int64 `json:"window" is:"seconds max=86400" doc:"Seconds, a minute to a day; 0 is the default, an hour."`
}

// AutoAccess holds the group mappings for auto mode.
type AutoAccess struct {
	_ struct{} `is:"partial" doc:"The rules of auto mode."`

	DefaultRole string      `json:"default_role" is:"enum=member|administrator|owner" doc:"What everybody is in the organization at least."`
	Filter      []string    `json:"filter" is:"items=5000 length=200 text=name" doc:"Names of the groups that make teams, in any letter case; * stands for any text. None: every group."`
	TeamRole    string      `json:"team_role" is:"enum=member|administrator" doc:"What a group's members are in its team."`
	Roles       []GroupRole `json:"roles" is:"items=10000"`
}

// ManualAccess holds the group mappings for manual mode.
type ManualAccess struct {
	_ struct{} `is:"partial" doc:"The rules of manual mode."`

	DefaultRole string      `json:"default_role" is:"enum=member|administrator|owner" doc:"What everybody is in the organization at least."`
	Roles       []GroupRole `json:"roles" is:"items=10000"`
	Teams       []GroupTeam `json:"teams" is:"items=10000"`
}

// GroupRole maps a group to a role in the organization.
type GroupRole struct {
	Group string `json:"group" is:"required length=200 text=name" doc:"A group's id or its name."`
	Name  string `json:"group_name,omitempty" is:"length=200 text=name" doc:"What the group is called, or was if it is gone. Where a change gives another name beside the id, it is refused."`
	Role  string `json:"role" is:"required length=63 text=slug" doc:"administrator, owner or a role of the region."`
	GroupState
}

// GroupState indicates in responses whether the group of a mapping still exists.
type GroupState struct {
	Gone bool   `json:"group_gone,omitempty" doc:"The identity provider deleted the group: the rule leads nobody anywhere. Not read."`
	Now  string `json:"group_now,omitempty" is:"length=128 text=exact" doc:"Id of the one group that has the name of the gone one now and can take its place in the rules. Not read."`
}

// GroupTeam maps a group to a team.
type GroupTeam struct {
	Group    string `json:"group" is:"required length=200 text=name" doc:"A group's id or its name."`
	Name     string `json:"group_name,omitempty" is:"length=200 text=name" doc:"What the group is called, or was if it is gone. Where a change gives another name beside the id, it is refused."`
	Team     string `json:"team" is:"required length=200 text=name" doc:"A team's id or its name."`
	TeamName string `json:"team_name,omitempty" is:"length=200 text=name" doc:"What the team is called; likewise."`
	Role     string `json:"role" is:"enum=member|administrator" doc:"What the group's members are in the team; member when not given."`
	GroupState
}

// TakeOver selects the deleted groups whose mappings are moved to new groups of the same name.
type TakeOver struct {
	Groups []string `json:"groups" is:"items=1000 length=200 text=name" doc:"As the rules call them: ids, or the names that they had. None: all for which there is one group of the name now."`
}

// Conversion lists the users who are handed over to the identity provider as part of a change to the group mappings.
type Conversion struct {
	Convert []string `json:"convert" is:"items=3000 length=128 text=word" doc:"Ids of people who were invited and whom the identity provider takes over in the same step, such as those that the preview lists as collisions."`
}

// AccessChange is a request to apply previewed group mappings.
type AccessChange struct {
	AccessFields
	Confirm string `json:"confirm" is:"enum=administrator|owner" doc:"The new default role, typed by an owner: needed where everybody would be more than a member."`
	Conversion
	Version uint64 `json:"version" is:"max=9007199254740992" doc:"Names the rules that were read. A change of others than those in force is refused (412); without it, or with 0, it replaces whatever is there."`
	Preview string `json:"preview" is:"length=64 text=word" doc:"The digest of the preview that was looked at. Where the same rules would change something else by now, they are refused (409), and the problem has the present preview."`
}

// Access is the current version of the group mappings, or an earlier one.
type Access struct {
	AccessFields
	Version  uint64     `json:"version" doc:"0: nobody has chosen any yet."`
	Actor    string     `json:"actor,omitempty" label:"changed by"`
	Modified *time.Time `json:"updated_at,omitempty" label:"changed"`
}

// AccessVersions lists the earlier group mappings that can be restored, newest first.
type AccessVersions struct {
	Versions []Access `json:"versions"`
}

// AccessTrial is a request to preview new group mappings.
type AccessTrial struct {
	AccessFields
	Conversion
	Paging
}

// AccessPreview describes how new group mappings would affect users.
type AccessPreview struct {
	Digest   string   `json:"preview" doc:"Goes with the change."`
	People   int      `json:"people" doc:"How many people the organization has."`
	Gain     int      `json:"gain" doc:"How many get a team or a role that they do not have."`
	Lose     int      `json:"lose" doc:"How many lose one."`
	Warnings []string `json:"warnings"`

	WarningMessages []message.Message `json:"-"` // Warnings in translatable form

	Collisions []Collision `json:"collisions" doc:"People who were invited, and whom the identity provider wanted to create: it was refused. The change may convert them."`

	Teams []TeamChange   `json:"teams" doc:"Those that appear, vanish, or change members; the first 1,000 by name."`
	Roles []RoleChange   `json:"roles"`
	Page  []PersonChange `json:"changes" doc:"A page of the people whom something changes for."`
	NextPage
}

// Collision is a user that the identity provider could not create because the user had already been added manually.
type Collision struct {
	ID        string    `json:"id"`
	UserName  string    `json:"user_name"`
	At        time.Time `json:"at" doc:"When it was refused last."`
	Converted bool      `json:"converted,omitempty" doc:"The change converts the person."`
}

// TeamChange summarizes how a change to the group mappings affects a team.
type TeamChange struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	What string `json:"change,omitempty" is:"enum=new|gone" doc:"Given for a team that appears or vanishes."`
	Gain int    `json:"gain"`
	Lose int    `json:"lose"`
}

// RoleChange summarizes how a change to the group mappings affects a role in the organization.
type RoleChange struct {
	Role string `json:"role"`
	Gain int    `json:"gain"`
	Lose int    `json:"lose"`
}

// PersonChange is a user's access before and after a change.
type PersonChange struct {
	ID       string     `json:"id"`
	UserName string     `json:"user_name"`
	Before   UserAccess `json:"before"`
	After    UserAccess `json:"after"`
}

// UserAccess lists a user's roles and teams, with the reasons for each.
type UserAccess struct {
	Role  string       `json:"role" doc:"owner, administrator or member; empty for somebody who is deactivated."`
	Roles []string     `json:"roles" doc:"Of the region's, beside it."`
	Why   []Reason     `json:"why,omitempty" label:"-"`
	Teams []UserInTeam `json:"teams"`

	WithoutTeam []GroupWithoutTeam `json:"groups_without_team,omitempty" label:"-" doc:"Groups of the user that make no team, because the filter leaves them out."`
}

// ExplanationQuery selects the role or team for which a user's access is explained.
type ExplanationQuery struct {
	Of string `json:"of" is:"required text=name" doc:"A role's id, or else a team's id or name."`
}

// AccessExplanation explains why a user does or does not have a role or team.
type AccessExplanation struct {
	Outcome  string     `json:"outcome" is:"enum=has|unknown|filtered|deactivated|unmapped|waiting|not_provisioned|not_in_group" doc:"The first of these that is true. has: the user has it; filtered: there is no such team, because the filter leaves out the user's group of that name; unknown: there is no such role or team; deactivated: the user is deactivated; unmapped: no group is mapped to it; waiting: group mappings are on hold; not_provisioned: groups do not count for the user; not_in_group: the user is in none of the groups."`
	UserName string     `json:"user_name"`
	Role     string     `json:"role,omitempty" doc:"The role that was asked about."`
	TeamName string     `json:"team_name,omitempty" doc:"Of the team that was asked about."`
	Groups   []string   `json:"groups" doc:"Names of the groups that are mapped to it."`
	Access   UserAccess `json:"access" doc:"The part of the user's access that concerns it."`
}

// GroupWithoutTeam is a group that does not match the filter.
type GroupWithoutTeam struct {
	UserGroup
	Filter   string `json:"filter"`
	Formerly string `json:"formerly,omitempty" doc:"Its name, and its team's, before it was renamed."`
}

// UserInTeam is a user's membership in a team.
type UserInTeam struct {
	ID   string   `json:"id"`
	Name string   `json:"name"`
	Role string   `json:"role" is:"enum=member|administrator"`
	Why  []Reason `json:"why,omitempty"`
}

// Reason is one reason why a user has a role.
type Reason struct {
	Kind     string     `json:"kind" is:"enum=root|default|group|grant|override" doc:"root: is the root user; default: everybody has it; group: is in a group that leads there; grant: was given it by hand; override: has another role in the team by hand."`
	Role     string     `json:"role"`
	Group    *UserGroup `json:"group,omitempty"`
	Restored bool       `json:"restored,omitempty" doc:"It was taken away, and an owner gave it back."`
	Loss     string     `json:"loss_id,omitempty" doc:"Of the loss from which it was restored."`
	Since    *time.Time `json:"since,omitempty" doc:"When the person came into the group, or was given the role."`
	Actor    string     `json:"actor,omitempty" doc:"Who did that."`
	Request  string     `json:"request_id,omitempty" doc:"Of the identity provider's request that did it, while the sync log has it."`
	Expires  *time.Time `json:"expires_at,omitempty"`
}
