package api

import "time"

// GroupChangeOperations are the operations for mapped groups that the identity provider has replaced, or may have.
type GroupChangeOperations struct {
	ListGroupMoves       Operation[None, GroupMoves]              `call:"GET /organizations/:id/access/group-moves" may:"administrator teams:read" doc:"List the groups from sign-ins whose team and mappings a SCIM group could take over" more:"A SCIM group matches if its externalId is the value that sign-ins send, or else if it has the same name. The list is empty while the mappings are on hold."`
	PreviewGroupMoves    Operation[GroupMoveTrial, AccessPreview] `call:"POST /organizations/:id/access/group-moves/preview" may:"administrator teams:read" doc:"Preview who would gain or lose access if SCIM groups took over from groups from sign-ins" more:"This is a dry run."`
	MoveGroups           Operation[GroupMoveChange, Access]       `call:"POST /organizations/:id/access/group-moves" may:"administrator teams:write" doc:"Move the teams and mappings of groups from sign-ins to their SCIM groups" is:"refuses=409" more:"Each team keeps its ID, and replaces the team of the SCIM group. Requires the digest returned by the preview. If the result would now differ from the preview, the request is rejected and the error includes a new preview."`
	ListChangedGroups    Operation[None, ChangedGroups]           `call:"GET /organizations/:id/access/changed-groups" may:"administrator teams:read" doc:"List the mapped groups whose externalId has changed" more:"Such a group may be another group with the same name. It grants nothing to new members until an owner confirms it, and is listed while it has a team or a mapping."`
	ConfirmChangedGroups Operation[GroupConfirmation, None]       `call:"POST /organizations/:id/access/changed-groups/confirm" may:"owner teams:write" doc:"Confirm that groups whose externalId has changed are mapped correctly" is:"refuses=409" more:"Members who have joined since the change then get the teams and roles of the group."`
}

// MaxListedGroups limits GroupMoves and ChangedGroups to what one request can select.
const MaxListedGroups = 1000

// GroupMoves lists the groups from sign-ins that SCIM groups could take over from.
type GroupMoves struct {
	Moves []GroupMove `json:"moves" doc:"The first 1,000 possible moves, sorted by the name of the SCIM group."`
	Total int         `json:"total" doc:"The number of possible moves, including those that are not listed."`
}

// GroupMove is an offer to move the team and the mappings of a group from sign-ins to a SCIM group.
type GroupMove struct {
	From      UserGroup `json:"from" doc:"The group from sign-ins."`
	To        UserGroup `json:"to" doc:"The SCIM group."`
	MatchedBy string    `json:"matched_by" is:"enum=external_id|name" doc:"The attribute of the SCIM group that has the value which sign-ins send."`
	Members   int       `json:"members" doc:"The number of users who are still in the group from sign-ins."`
	Team      string    `json:"team,omitempty" doc:"The ID of the team that would move. Omitted if only mappings would."`
	TeamName  string    `json:"team_name,omitempty" doc:"The current name of that team."`
	Ambiguous bool      `json:"ambiguous,omitempty" doc:"Whether another group from sign-ins matches the same SCIM group. A request can select only one of them."`
}

// GroupMoveTrial is a request to preview moves.
type GroupMoveTrial struct {
	Groups []string `json:"groups" is:"required items=1000 length=128 text=word" doc:"The IDs of the groups from sign-ins."`
	Paging
}

// GroupMoveChange is a request to apply previewed moves.
type GroupMoveChange struct {
	Groups  []string `json:"groups" is:"required items=1000 length=128 text=word" doc:"The IDs of the groups from sign-ins."`
	Preview string   `json:"preview" is:"required length=64 text=word" doc:"The digest of the preview that you reviewed."`
}

// ChangedGroups lists the mapped groups whose external ID has changed.
type ChangedGroups struct {
	Groups  []ChangedGroup `json:"groups" doc:"The first 1,000 groups, sorted by name."`
	Total   int            `json:"total" doc:"The number of such groups, including those that are not listed."`
	Version uint64         `json:"version" doc:"Identifies the latest of the changes. Send it when you confirm groups."`
}

// ChangedGroup is a mapped group whose external ID has changed.
type ChangedGroup struct {
	UserGroup
	ExternalID       string    `json:"external_id" doc:"The identity provider's current ID for the group."`
	FormerExternalID string    `json:"former_external_id" doc:"The ID before the first change that no owner has confirmed."`
	Changed          time.Time `json:"changed_at" doc:"When the ID last changed."`
	Withholds        bool      `json:"withholds_access,omitempty" doc:"Whether the group grants nothing to members who have joined since the change. False for a change from before v0.44, or during the replacement of an identity provider."`
	Waiting          []string  `json:"waiting_members,omitempty" label:"waiting" doc:"The user names of up to ten such members."`
}

// GroupConfirmation is a request to confirm groups whose external ID has changed.
type GroupConfirmation struct {
	Groups  []string `json:"groups" is:"required items=1000 length=128 text=word" doc:"The groups whose members you have checked, by their IDs in this region."`
	Version uint64   `json:"version" is:"required max=9007199254740992" doc:"The version of the list that you reviewed. If one of the groups has changed since, the request fails with 409."`
}
