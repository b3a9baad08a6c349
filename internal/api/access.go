package api

import (
	"time"

	"domicile/internal/message"
)

// AccessOperations are the operations on group mappings and manual role assignments.
type AccessOperations struct {
	GetAccess          Operation[None, Access]                        `call:"GET /organizations/:id/access" may:"administrator teams:read" doc:"Get an organization's group mappings"`
	PreviewAccess      Operation[AccessTrial, AccessPreview]          `call:"POST /organizations/:id/access/preview" may:"administrator teams:read" doc:"Preview who would gain or lose access if the group mappings were changed" more:"This is a dry run. The list of users is paginated, but the counts cover all users."`
	PutAccess          Operation[AccessChange, Access]                `call:"PUT /organizations/:id/access" may:"administrator teams:write" doc:"Apply previewed group mappings" is:"refuses=409" more:"Requires the digest returned by the preview. If the result would now differ from the preview, the request is rejected and the error includes a new preview."`
	TakeOverGroups     Operation[TakeOver, Access]                    `call:"POST /organizations/:id/access/take-over" may:"administrator teams:write" doc:"Assign the mappings of deleted groups to new groups with the same names" more:"Use this if the identity provider deleted a group and re-created it without its externalId."`
	ListAccessVersions Operation[None, AccessVersions]                `call:"GET /organizations/:id/access/versions" may:"administrator teams:read" doc:"List the previous versions of the group mappings, newest first" is:"refuses=404" more:"To restore a version, preview and apply it like any other change."`
	ListGroups         Operation[GroupQuery, Groups]                  `call:"GET /organizations/:id/groups" may:"administrator teams:read" doc:"List the identity provider's groups and the teams and roles they map to"`
	GetGroup           Operation[None, Group]                         `call:"GET /organizations/:id/groups/:group" may:"administrator teams:read" doc:"Get a group and the teams and roles it maps to" more:"To list the group's members, list the users with the \"group\" parameter."`
	DeleteGroup        Operation[None, None]                          `call:"DELETE /organizations/:id/groups/:group" may:"administrator teams:write" doc:"Delete a group left over from SCIM provisioning, or a group from sign-ins" is:"refuses=409" more:"A SCIM group can be deleted only while SCIM provisioning is disabled. A group from sign-ins returns with the next sign-in that names it."`
	GetUserAccess      Operation[None, UserAccess]                    `call:"GET /organizations/:id/users/:user/access" may:"administrator teams:read" doc:"Get a user's roles and teams, with the reason for each"`
	ExplainUserAccess  Operation[ExplanationQuery, AccessExplanation] `call:"GET /organizations/:id/users/:user/access/explanation" may:"administrator teams:read" doc:"Explain why a user does or does not have a role or team membership"`
	ListRolesToGive    Operation[None, Roles]                         `call:"GET /organizations/:id/roles" may:"administrator teams:read" doc:"List the roles that can be assigned, other than owner and administrator"`
	GiveRole           Operation[RoleGiven, UserAccess]               `call:"PUT /organizations/:id/users/:user/roles/:role" may:"administrator teams:write" doc:"Manually assign an organization role to a user" more:"The role must be owner, administrator, or a custom role defined in the region. A user can be assigned either owner or administrator, but not both."`
	TakeRole           Operation[None, None]                          `call:"DELETE /organizations/:id/users/:user/roles/:role" may:"administrator teams:write" doc:"Remove a manually assigned role from a user"`
}

// AccessFields defines how the identity provider's groups are mapped to teams and roles.
type AccessFields struct {
	Mode         string       `json:"mode" is:"enum=auto|manual" doc:"How groups are mapped to teams. In auto mode, a team is created for each group that matches the filter. In manual mode, you create the teams and map groups to them. If you switch modes, the previous mode's mappings are kept but have no effect."`
	OnHold       bool         `json:"waiting" doc:"Whether the group mappings are on hold. If true, groups are synced but grant no access. Put the mappings on hold to review the groups when you first connect an identity provider."`
	OwnerByGroup bool         `json:"owner_by_group" label:"owner by group" doc:"Whether groups can grant the owner role."`
	Auto         AutoAccess   `json:"auto" doc:"The mappings that apply while mode is auto."`
	Manual       ManualAccess `json:"manual" doc:"The mappings that apply while mode is manual."`
	Guard        Guard        `json:"guard" doc:"How many users must lose access before the root user and the operator get an email."`
}

// Guard holds the thresholds for the access loss alert, which is sent when the identity provider removes access from
// many users.
type Guard struct {
	_ struct{} `is:"partial"`

	People  int   `json:"people" is:"min=0 max=500000" doc:"The number of users who can lose access before an alert is sent. Set to 0 to use the default of 10."`
	Percent int   `json:"percent" is:"min=0 max=100" doc:"The percentage of provisioned users who can lose access before an alert is sent. Set to 0 to use the default of 10, or to 100 to disable the alert."`
	Window  int64 `json:"window" is:"seconds max=86400" doc:"The time window in seconds, from one minute to one day. Set to 0 to use the default of one hour."`
}

// AutoAccess holds the group mappings for auto mode.
type AutoAccess struct {
	_ struct{} `is:"partial"`

	DefaultRole string      `json:"default_role" is:"enum=member|administrator|owner" doc:"The minimum role of every user in the organization."`
	Filter      []string    `json:"filter" is:"items=5000 length=200 text=name" doc:"The names of the groups to create teams for. Matching is case-insensitive, and * matches any text. If empty, all groups match."`
	TeamRole    string      `json:"team_role" is:"enum=member|administrator" doc:"The role that a group's members have in the group's team."`
	Roles       []GroupRole `json:"roles" is:"items=10000" doc:"The groups whose members get a role in the organization."`
}

// ManualAccess holds the group mappings for manual mode.
type ManualAccess struct {
	_ struct{} `is:"partial"`

	DefaultRole string      `json:"default_role" is:"enum=member|administrator|owner" doc:"The minimum role of every user in the organization."`
	Roles       []GroupRole `json:"roles" is:"items=10000" doc:"The groups whose members get a role in the organization."`
	Teams       []GroupTeam `json:"teams" is:"items=10000" doc:"The groups whose members join a team."`
}

// GroupRole maps a group to a role in the organization.
type GroupRole struct {
	Group string `json:"group" is:"required length=200 text=name" doc:"The ID or name of the group."`
	Name  string `json:"group_name,omitempty" is:"length=65536 text=exact" doc:"The name of the group. For a deleted group, this is its last known name. The request is rejected if the name and the ID refer to different groups."`
	Role  string `json:"role" is:"required length=63 text=slug" doc:"The role to grant: administrator, owner, or a custom role defined in the region."`
	GroupState
}

// GroupState indicates whether a mapped group still exists. It is used only in responses.
type GroupState struct {
	GroupDeleted  bool   `json:"group_gone,omitempty" doc:"Whether the identity provider deleted the group, in which case the mapping has no effect. Ignored in requests."`
	ReplacementID string `json:"group_now,omitempty" is:"length=128 text=exact" doc:"The ID of a suggested replacement for the deleted group. Set only if exactly one existing group has the same name. Ignored in requests."`
}

// GroupTeam maps a group to a team.
type GroupTeam struct {
	Group    string `json:"group" is:"required length=200 text=name" doc:"The ID or name of the group."`
	Name     string `json:"group_name,omitempty" is:"length=65536 text=exact" doc:"The name of the group. For a deleted group, this is its last known name. The request is rejected if the name and the ID refer to different groups."`
	Team     string `json:"team" is:"required length=200 text=name" doc:"The ID or name of the team."`
	TeamName string `json:"team_name,omitempty" is:"length=65536 text=exact" doc:"The name of the team. The request is rejected if the name and the ID refer to different teams."`
	Role     string `json:"role" is:"enum=member|administrator" doc:"The role that the group's members have in the team. Defaults to member."`
	GroupState
}

// TakeOver is a request to transfer the mappings of deleted groups to new groups with the same names.
type TakeOver struct {
	Groups []string `json:"groups" is:"items=1000 length=200 text=name" doc:"The deleted groups whose mappings you want to transfer, by ID or last known name. Defaults to every deleted group that has the same name as exactly one existing group."`
}

// Conversion lists the invited users whom the identity provider will manage once the new group mappings are applied.
type Conversion struct {
	Convert []string `json:"convert" is:"items=3000 length=128 text=word" doc:"The IDs of invited users to hand over to the identity provider. You can find candidates in the preview's collisions field."`
}

// ModeSwitch holds the options for a switch from auto mode to manual mode.
type ModeSwitch struct {
	KeepTeams bool `json:"keep_teams,omitempty" doc:"Whether to keep the teams that were created from groups, with their IDs. Each of these groups gets a manual mapping to its team, in addition to the mappings in the request. Allowed only if the request switches from auto mode to manual mode, and the current mappings are not on hold."`
}

// AccessChange is a request to apply previewed group mappings.
type AccessChange struct {
	AccessFields
	Confirm string `json:"confirm" is:"enum=administrator|owner" doc:"The new default role, repeated as confirmation. Required when you raise the default role to administrator or owner. Only callers who are allowed to change owners can confirm."`
	Conversion
	ModeSwitch
	Version uint64 `json:"version" is:"max=9007199254740992" doc:"The version of the mappings that you last read. If it is not the current version, the request fails with 412. If omitted or 0, the mappings are replaced unconditionally."`
	Preview string `json:"preview" is:"length=64 text=word" doc:"The digest of the preview that you reviewed. If the result would now differ from that preview, the request fails with 409 and the error includes a new preview."`
}

// Access is a version of the group mappings, either current or earlier.
type Access struct {
	AccessFields
	Version  uint64     `json:"version" doc:"The version of the mappings, or 0 if they have never been configured."`
	Actor    string     `json:"actor,omitempty" label:"changed by" doc:"Who applied this version, in the format used by the audit log."`
	Modified *time.Time `json:"updated_at,omitempty" label:"changed" doc:"When this version was applied. Omitted if the mappings have never been configured."`
}

// AccessVersions lists the earlier group mappings that can be restored, newest first.
type AccessVersions struct {
	Versions []Access `json:"versions" doc:"The earlier mappings, newest first."`
}

// AccessTrial is a request to preview new group mappings.
type AccessTrial struct {
	AccessFields
	Conversion
	ModeSwitch
	Paging
}

// AccessPreview describes how new group mappings would affect users.
type AccessPreview struct {
	Digest   string   `json:"preview" doc:"The digest of this preview. Include it when you apply the mappings."`
	People   int      `json:"people" doc:"The number of users in the organization."`
	Gain     int      `json:"gain" doc:"The number of users who would gain a team or role."`
	Lose     int      `json:"lose" doc:"The number of users who would lose a team or role."`
	Warnings []string `json:"warnings" doc:"Sentences about effects that you should review before you apply the mappings."`

	WarningMessages []message.Message `json:"-"` // the same warnings as in Warnings, in a form that can be translated

	Collisions []Collision `json:"collisions" doc:"Invited users whom the identity provider failed to create because they already exist. To let the identity provider manage these users, list them in the convert field when you apply the mappings."`

	Teams []TeamChange   `json:"teams" doc:"The teams that would be created or removed, or whose members would change. Only the first 1,000 are listed, sorted by name."`
	Kept  int            `json:"kept_teams,omitempty" doc:"The number of teams that were created from groups and would be kept. Set only if the request has keep_teams."`
	Roles []RoleChange   `json:"roles" doc:"The organization roles that users would gain or lose."`
	Page  []PersonChange `json:"changes" doc:"A page of the users whose access would change."`
	NextPage
}

// Collision describes a conflict in which the identity provider could not create a user because the same user had
// already been added manually.
type Collision struct {
	ID        string    `json:"id" doc:"The ID of the invited user, to pass in the convert field."`
	UserName  string    `json:"user_name" doc:"The name that identifies the user in the organization, often an email address. It can change."`
	At        time.Time `json:"at" doc:"The time of the identity provider's last failed attempt to create this user."`
	Converted bool      `json:"converted,omitempty" doc:"Whether the identity provider will manage the user after this change."`
}

// TeamChange summarizes how a change to the group mappings affects a team.
type TeamChange struct {
	ID     string `json:"id" doc:"The team's ID, which stays the same when the team is renamed."`
	Name   string `json:"name" doc:"The name that users and applications see. It can change, so identify a team by its ID."`
	Change string `json:"change,omitempty" is:"enum=new|gone" doc:"Set to 'new' if the team would be created, or to 'gone' if it would be removed."`
	Gain   int    `json:"gain" doc:"The number of users who would join the team, or get a higher role in it."`
	Lose   int    `json:"lose" doc:"The number of users who would leave the team, or get a lower role in it."`
}

// RoleChange summarizes how a change to the group mappings affects a role in the organization.
type RoleChange struct {
	Role string `json:"role" doc:"The ID of a built-in or custom role."`
	Gain int    `json:"gain" doc:"The number of users who would get the role, except through a demotion."`
	Lose int    `json:"lose" doc:"The number of users who would no longer have the role, except through a promotion."`
}

// PersonChange describes a user's access before and after a change.
type PersonChange struct {
	ID       string     `json:"id" doc:"The user's permanent ID, which is the sub claim in ID tokens."`
	UserName string     `json:"user_name" doc:"The name that identifies the user in the organization, often an email address. It can change."`
	Before   UserAccess `json:"before" doc:"The user's roles and teams under the current mappings."`
	After    UserAccess `json:"after" doc:"The user's roles and teams under the previewed mappings."`
}

// UserAccess lists a user's roles and teams, with the reasons for each.
type UserAccess struct {
	Role    string       `json:"role" doc:"The user's built-in role: owner, administrator or member. Empty if the user is deactivated."`
	Roles   []string     `json:"roles" doc:"The user's custom roles, which are defined in the region."`
	Reasons []Reason     `json:"why,omitempty" label:"-" doc:"The sources of the user's organization roles. One role can have several."`
	Teams   []UserInTeam `json:"teams" doc:"The teams that the user belongs to, through groups or manual assignments."`

	WithoutTeam []GroupWithoutTeam `json:"groups_without_team,omitempty" label:"-" doc:"The user's groups that have no team because they do not match the filter."`
	Dormant     []DormantOverride  `json:"dormant_overrides,omitempty" label:"-" doc:"The user's role overrides in teams that the user is not in. They grant nothing."`
}

// DormantOverride is a role override in a team that its user is not in.
type DormantOverride struct {
	Team   string `json:"team_id" doc:"The ID to pass to removeTeamMember, which removes the override."`
	Name   string `json:"team_name,omitempty" doc:"The name of the team. Omitted if it is no longer known."`
	Reason Reason `json:"why" doc:"The override's role, who set it, and when it expires."`
}

// ExplanationQuery selects the role or team to explain.
type ExplanationQuery struct {
	Target string `json:"of" is:"required text=name" doc:"The role or team to explain. Accepts a role ID, team ID or team name. If both a role and a team match, the role takes precedence."`
}

// AccessExplanation explains why a user does or does not have a role or team membership.
type AccessExplanation struct {
	Outcome  string     `json:"outcome" is:"enum=has|unknown|filtered|deactivated|unmapped|waiting|not_provisioned|not_in_group" doc:"The result of the check. If several values apply, the first one listed here is returned. 'has' means that the user has the role or is in the team. 'filtered' means that the user is in a group with the requested name, but the filter excludes that group. 'unknown' means that no such role or team exists. 'deactivated' means that the user is deactivated. 'unmapped' means that no group is mapped to the role or team. 'waiting' means that the group mappings are on hold. 'not_provisioned' means that the mappings do not apply because the user was not provisioned through SCIM. 'not_in_group' means that the user is not in any of the mapped groups."`
	UserName string     `json:"user_name" doc:"The name that identifies the user in the organization, often an email address. It can change."`
	Role     string     `json:"role,omitempty" doc:"The requested role."`
	TeamName string     `json:"team_name,omitempty" doc:"The name of the requested team."`
	Groups   []string   `json:"groups" doc:"The names of the groups that are mapped to the role or team."`
	Access   UserAccess `json:"access" doc:"The part of the user's access that relates to the role or team."`

	InNestedGroup  bool `json:"in_nested_group,omitempty" doc:"Whether the user lacks the access, and is in a group inside one of the mapped groups. That grants nothing."`
	InChangedGroup bool `json:"in_changed_group,omitempty" doc:"Whether the user has joined one of the mapped groups since its externalId changed. That counts only once an owner confirms the group."`
	HasSCIMRoles   bool `json:"has_scim_roles,omitempty" doc:"Whether the user lacks the access, and SCIM has sent the attribute roles for them. That grants nothing."`
	GroupsIgnored  bool `json:"groups_ignored,omitempty" doc:"Whether the user lacks the access, and groups from sign-ins that could grant it are ignored because SCIM manages the user. See a connection's groups.scim_users."`
}

// GroupWithoutTeam is a group that has no team because it does not match the group filter.
type GroupWithoutTeam struct {
	UserGroup
	Filter   string `json:"filter" doc:"The first three patterns of the group filter, as text for display."`
	Formerly string `json:"formerly,omitempty" doc:"The group's previous name. Set only if the user lost a team membership because the group was renamed."`
}

// UserInTeam is a user's membership in a team.
type UserInTeam struct {
	ID      string   `json:"id" doc:"The team's ID, which stays the same when the team is renamed."`
	Name    string   `json:"name" doc:"The name that users and applications see. It can change, so identify a team by its ID."`
	Role    string   `json:"role" is:"enum=member|administrator" doc:"The role that is in effect: the highest one from any source, unless it is overridden."`
	Reasons []Reason `json:"why,omitempty" doc:"The groups and manual assignments that give the user a role in the team."`
}

// Reason is one reason why a user has a role.
type Reason struct {
	Kind      string     `json:"kind" is:"enum=root|default|group|grant|override" doc:"The source of the role. 'root' means that the user is the root user. 'default' means that every user has the role. 'group' means that the user is in a mapped group. 'grant' means that the role was assigned manually. 'override' means that the team role was overridden manually."`
	Role      string     `json:"role" doc:"The role that this source grants. Another source may grant a higher one."`
	Group     *UserGroup `json:"group,omitempty" doc:"The mapped group. Set if kind is group."`
	Restored  bool       `json:"restored,omitempty" doc:"Whether the access was lost and then restored by an owner."`
	Loss      string     `json:"loss_id,omitempty" doc:"The ID of the lost access record that was used to restore this access."`
	Since     *time.Time `json:"since,omitempty" doc:"When the user joined the group or was assigned the role. The time of joining is rounded down to the second."`
	Mapped    *time.Time `json:"mapped_at,omitempty" doc:"When the group was mapped to this role. Set only if that was after the time in since, and within the last 20 changes of the mappings."`
	Actor     string     `json:"actor,omitempty" doc:"Who added the user to the group or assigned the role."`
	ActorName string     `json:"actor_name,omitempty" doc:"The actor's current name. Set only when one user's access is read or explained, if the name is still known, and if the caller may list users, API keys or SCIM credentials, whichever the actor is."`
	Request   string     `json:"request_id,omitempty" doc:"The ID of the SCIM request that made the change. Available only while the request is still in the sync log."`
	Expires   *time.Time `json:"expires_at,omitempty" doc:"When the manual assignment or the restored access ends. Omitted if it has no end."`
}
