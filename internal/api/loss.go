package api

import "time"

// LossOperations are the operations for listing and restoring access that users have lost.
type LossOperations struct {
	ListLosses         Operation[LossQuery, Losses]             `call:"GET /organizations/:id/losses" may:"owner teams:read" doc:"List the records of lost access, newest first" more:"A loss is a record of access that users have lost. It covers group memberships and accounts that the identity provider removed or deactivated. It also covers teams and roles, regardless of who removed them. Changes by the same actor (the identity provider or one user) are grouped into one loss if they are less than ten minutes apart. A loss spans at most one hour and is kept for 30 days."`
	GetLoss            Operation[Paging, LossWithPeople]        `call:"GET /organizations/:id/losses/:loss" may:"owner teams:read" doc:"Get the details of a loss, including who lost which access and why"`
	RestoreLoss        Operation[LossRestoration, LossRestored] `call:"POST /organizations/:id/losses/:loss/restore" may:"owner teams:write" doc:"Restore all or part of the access that users lost" is:"slow refuses=409" more:"Restored group memberships are marked as restored and do not appear in SCIM responses. Teams and roles are restored as assignments. Role overrides that ended with the loss return as ordinary overrides. Restored access ends after 30 days, or earlier when a group grants the same access again. A restored membership also ends when a SCIM PATCH removes that user from that group. Deactivated users are not reactivated, and deleted users must be restored individually."`
	EndLossRestoration Operation[RestorationEnd, None]          `call:"DELETE /organizations/:id/losses/:loss/restore" may:"owner teams:write" doc:"Remove the access that was restored from a loss record"`

	ExtendLossRestoration     Operation[RestoredUsers, RestorationKept] `call:"POST /organizations/:id/losses/:loss/restore/extend" may:"owner teams:write" doc:"Let restored access last for 30 days from now" more:"Users who are deactivated or deleted are skipped."`
	MakeLossRestorationManual Operation[RestoredUsers, RestorationKept] `call:"POST /organizations/:id/losses/:loss/restore/make-manual" may:"owner teams:write" doc:"Replace restored access with manual assignments that do not expire" is:"refuses=409" more:"Each team and role that the restored access provides is assigned manually. The identity provider can then no longer take it away, except by deactivating or deleting the user. Users who are deactivated or deleted are skipped."`
}

// LossQuery selects a page of losses.
type LossQuery struct {
	Paging
	Restored   bool `json:"restored" flag:"restored" usage:"list only the losses from which users have restored access" doc:"Only the losses from which users have restored access."`
	Unresolved bool `json:"unresolved" flag:"unresolved" usage:"list only the losses that the overview reports" doc:"Only the losses that the overview reports: those from which a user still lacks access, if they exceeded the alert thresholds, affected at least five users, or took the owner or administrator role away through a group."`
}

// Loss records the access that users lost through a series of changes by one actor. The actor is either the identity
// provider or a user.
type Loss struct {
	ID            string     `json:"id" doc:"The ID to pass to getLoss and restoreLoss."`
	Started       time.Time  `json:"begun_at" label:"begun" doc:"The time of the first change that took access away."`
	Last          time.Time  `json:"last_at" label:"last" doc:"The time of the latest change that took access away."`
	Actor         string     `json:"actor" label:"by" doc:"The actor that made the changes: either a user, or the identity provider's token or client."`
	People        int        `json:"people" doc:"The number of users who lost access."`
	StillAffected int        `json:"still_affected,omitempty" label:"still affected" doc:"The number of those users who still lack some of that access. Present only in a list of unresolved losses."`
	Memberships   int        `json:"memberships" doc:"The number of group memberships that were lost."`
	OverThreshold bool       `json:"much" doc:"Whether the loss exceeded the alert thresholds in the \"guard\" setting. If so, the owners and the operator were notified."`
	Partial       bool       `json:"partial,omitempty" doc:"Whether the oldest details of the loss were discarded to save space."`
	Restored      int        `json:"restored" doc:"The total number of restored group memberships, teams and roles, excluding memberships that are no longer in effect."`
	RestoredBy    string     `json:"restored_by,omitempty" label:"restored by" doc:"Who restored access from this record. Omitted if nobody has."`
	RestoredUntil *time.Time `json:"restored_until,omitempty" label:"restored until" doc:"When the first of the restored access ends. Omitted if there is none, and in a dry run."`
	Until         time.Time  `json:"restorable_until" label:"restorable until" doc:"When the record expires. The access cannot be restored from it afterward."`
	LossCause                // the cause that affected the most users
}

// LossCause describes why access was lost.
type LossCause struct {
	Description string `json:"why,omitempty" doc:"A human-readable description of the cause. If a loss has several causes, this field describes the cause that affected the most users."`

	Reason string `json:"-"` // format string for the Description field, used for translation
	Values []any  `json:"-"`
}

// Losses is a page of losses, newest first.
type Losses struct {
	Losses []Loss `json:"losses" doc:"The records on this page, newest first."`
	NextPage
}

// LossWithPeople holds a loss and one page of the users it affected.
type LossWithPeople struct {
	Loss
	Steps []LossStep   `json:"steps" label:"-" doc:"The steps that make up the loss, oldest first. A step is a series of changes with the same cause. At most 200 steps are returned."`
	Users []LossOfUser `json:"users" label:"-" doc:"A page of the affected users. Users who have since been erased are omitted."`
	NextPage
}

// LossStep is a group of changes within a Loss. The changes have the same cause and are less than ten seconds apart.
type LossStep struct {
	At      time.Time `json:"at" doc:"The time of the step's first change."`
	Last    time.Time `json:"last_at" doc:"The time of the step's latest change."`
	Actor   string    `json:"actor" doc:"Who made the changes, in the format used by the audit log."`
	Request string    `json:"request_id,omitempty" doc:"The ID of the first request in the step."`
	Group   string    `json:"group_id,omitempty" doc:"The ID of the group through which the access was lost."`
	People  int       `json:"people" doc:"The number of users who lost access in this step."`
	LossCause
}

// LossOfUser is the access that one user lost.
type LossOfUser struct {
	ID            string      `json:"id" doc:"The user's permanent ID, which is the sub claim in ID tokens."`
	UserName      string      `json:"user_name" doc:"The name that identifies the user in the organization, often an email address. It can change."`
	State         string      `json:"state" is:"enum=active|deactivated|deleted" doc:"The current state of the user. Memberships can be restored only for active users."`
	Account       string      `json:"account,omitempty" is:"enum=deactivated|deleted" doc:"What happened to the user's account. Set only if the account was deactivated or deleted."`
	Groups        []LostGroup `json:"groups" doc:"The groups from which the user was removed."`
	Lost          []LostThing `json:"lost" doc:"Everything that the user lost, oldest first."`
	RestoredUntil *time.Time  `json:"restored_until,omitempty" doc:"When the first of the access that was restored for the user from this loss ends. Omitted if there is none."`
}

// LostThing is an account, group membership, team membership or role that a user lost.
type LostThing struct {
	Kind    string     `json:"what" is:"enum=account|group|team|role" doc:"The type of access that was lost. The value \"group\" covers a group membership and the teams and roles that it granted. The values \"team\" and \"role\" are used only if no group membership was lost."`
	ID      string     `json:"id,omitempty" doc:"The ID of the group or team."`
	Name    string     `json:"name,omitempty" doc:"The name of the group or team. Omitted for an account or an organization role."`
	Role    string     `json:"role,omitempty" doc:"The role in the team or organization."`
	State   string     `json:"now" is:"enum=lost|restored|returned" doc:"The current state of the access. The state is \"restored\" if an owner restored the access, or \"returned\" if the user regained it in another way."`
	Settled bool       `json:"settled,omitempty" doc:"Whether the access was restored, and somebody then ended it on purpose. It is restored again only for a user whom the request names."`
	At      *time.Time `json:"at,omitempty" doc:"When the access was lost. Omitted for losses that v0.5 recorded."`
	Actor   string     `json:"actor,omitempty" label:"by" doc:"Who took the access away, in the format used by the audit log."`
	Request string     `json:"request_id,omitempty" label:"request" doc:"The ID of the identity provider request that caused the loss."`
	LossCause
}

// LostGroup is a group from which a user was removed.
type LostGroup struct {
	ID          string `json:"id,omitempty" doc:"The ID of the group. Omitted if the group is no longer known."`
	DisplayName string `json:"display_name,omitempty" doc:"The name that the identity provider gave the group. Omitted if it is no longer known."`
	State       string `json:"now" is:"enum=lost|restored|returned" doc:"The current state of the membership. The state is \"lost\" if the user is not in the group, \"restored\" if an owner restored the membership, or \"returned\" if the identity provider added the user again."`
}

// LossRestoration selects which lost access to restore. Only access that matches all filters is restored.
type LossRestoration struct {
	Users  []string   `json:"users" is:"items=1000 length=128 text=word" doc:"The IDs of the users whose access should be restored. If empty, all affected users are included, and settled access is skipped."`
	Groups []string   `json:"groups" is:"items=100 length=200 text=name" doc:"Only restore access that was lost through these groups. Specify each group by its ID, its current name or a former name."`
	Since  *time.Time `json:"since" doc:"Only restore access that was lost at or after this time."`
	Until  *time.Time `json:"until" doc:"Only restore access that was lost at or before this time."`
	DryRun bool       `json:"dry_run" doc:"Show the result without changing anything."`
}

// LossRestored is the result of restoring lost access.
type LossRestored struct {
	Loss
	Skipped int            `json:"left_out" label:"left out" doc:"The number of users who were skipped because they are deactivated or deleted."`
	Changed int            `json:"users_changed" is:"optional" label:"users changed" doc:"The number of users for whom this request restored something. It is 0 if there was nothing to restore."`
	Users   []RestoredUser `json:"users" is:"optional" label:"-" doc:"The first 1,000 of these users, with their resulting roles."`
	DryRun  bool           `json:"dry_run,omitempty" label:"-" doc:"Whether nothing was changed, because the request was a dry run."`
}

// RestoredUser is the result of a restore for one user.
type RestoredUser struct {
	ID       string         `json:"id" doc:"The user's permanent ID."`
	UserName string         `json:"user_name" doc:"The name that identifies the user in the organization."`
	Role     string         `json:"role" doc:"The user's resulting role in the organization."`
	Roles    []string       `json:"roles" doc:"The custom roles that the user gets back."`
	Teams    []RestoredTeam `json:"teams" doc:"The teams that the restore concerns."`
}

// RestoredTeam is a user's resulting role in a team.
type RestoredTeam struct {
	ID   string `json:"id" doc:"The ID to pass to getTeam."`
	Name string `json:"name" doc:"The name that the team has after the restore."`
	Role string `json:"role" doc:"The user's resulting role in the team, after any override."`
}

// RestoredUsers selects users who have restored access.
type RestoredUsers struct {
	Users []string `json:"users" is:"items=1000 length=128 text=word" doc:"The IDs of the users. If empty, all users with access that was restored from the loss are included."`
}

// RestorationKept is the result of extending restored access, or of making it manual.
type RestorationKept struct {
	Changed int `json:"users_changed" label:"users changed" doc:"The number of users whose access was extended or made manual."`
}

// RestorationEnd is a request to revoke access that was restored after a loss. It can be limited to one user.
type RestorationEnd struct {
	User string `json:"user" is:"length=128 text=word" doc:"Only remove this user's restored access. If omitted, restored access is removed for all users."`
}
