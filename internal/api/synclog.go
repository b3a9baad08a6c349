package api

import (
	"encoding/json"
	"time"
)

// SyncLogOperations are the operations for reading the sync log and for performing dry runs of SCIM requests.
type SyncLogOperations struct {
	ListSyncLog   Operation[SyncQuery, SyncLog]       `call:"GET /organizations/:id/sync-log" may:"owner logs:read" doc:"List the SCIM activity of an organization's identity provider, newest first" more:"Lists the writes and failures from the last 30 days. Successful reads are not logged. The log holds up to 5,000 failures and 2,000 requests that changed nothing. It also holds 10,000 changes plus one for each user and group. When a limit is reached, the oldest entries from the busiest day are dropped first."`
	SaveSyncLog   Operation[SyncQuery, Download]      `call:"GET /organizations/:id/sync-log.csv" may:"owner logs:read" doc:"Download the sync log as CSV" is:"media=text/csv"`
	GetSyncRow    Operation[None, SyncRow]            `call:"GET /organizations/:id/sync-log/:row" may:"owner logs:read" doc:"Get a sync log entry, including the stored resource or request body"`
	ReplaySyncRow Operation[None, ScimRehearsal]      `call:"POST /organizations/:id/sync-log/:row/replay" may:"owner logs:read" doc:"Replay a request from the sync log as a dry run" more:"Fails with 400 if the entry does not record a SCIM request, or if the request body is no longer stored."`
	DryRunScim    Operation[ScimTrial, ScimRehearsal] `call:"POST /organizations/:id/scim/dry-run" may:"owner directory-sync:read" doc:"Run a SCIM request without saving any changes" is:"large" more:"This operation succeeds even if the SCIM request would fail. The \"status\" and \"body\" fields contain the response that the identity provider would receive."`
}

// SyncRow is an entry in the sync log. The log records SCIM writes and failed SCIM requests from the identity provider.
// It also records administrative actions, such as converting users.
type SyncRow struct {
	ID          string          `json:"id" doc:"The ID to pass to getSyncRow and replaySyncRow."`
	At          time.Time       `json:"at" doc:"When the request was recorded."`
	Actor       string          `json:"actor" doc:"Who made the request. The value is token:{id}, client:{id} or operator, or scim for an entry that counts throttled requests."`
	Principal   string          `json:"principal" doc:"A human-readable name for the actor. If the actor is the identity provider, the name comes from the organization's scim_principal setting."`
	Method      string          `json:"method" doc:"The HTTP method, or an administrative action: convert, rename, restore or erase. Empty in an entry that counts throttled requests."`
	Resource    string          `json:"resource,omitempty" doc:"The resource type: User or Group."`
	ResourceID  string          `json:"resource_id,omitempty" doc:"The ID of the user or group, if it is known."`
	Name        string          `json:"name,omitempty" doc:"The userName or displayName of the resource."`
	DisplayName string          `json:"display_name,omitempty" label:"-" sheet:"-" doc:"The user's current display name. Present only while the user exists or can be restored."`
	ActorName   string          `json:"actor_name,omitempty" label:"-" sheet:"-" doc:"The name of the user, API key or identity provider that made the request, if it is known."`
	Transition  string          `json:"transition,omitempty" sheet:"-" is:"enum=deactivated|reactivated|converted_to_scim|converted_to_manual" doc:"How the request changed the user's status or source, if it did."`
	Outcome     string          `json:"outcome" is:"enum=ok|failed|noop" doc:"The result of the request. The value is \"ok\" if the request made a change, \"failed\" if it failed, or \"noop\" if there was nothing to change."`
	Status      int             `json:"status,omitempty" doc:"The HTTP status of a failed request, or 429 in an entry that counts throttled requests. The outcome of such an entry is \"noop\"."`
	ScimType    string          `json:"scim_type,omitempty" doc:"The scimType of a failed request's error, such as uniqueness (RFC 7644 §3.12)."`
	Detail      string          `json:"detail,omitempty" doc:"The error message of a failed request, or the number of throttled requests."`
	RequestID   string          `json:"request_id,omitempty" label:"request" doc:"The X-Request-Id header of the response."`
	Client      string          `json:"client,omitempty" doc:"The product name from the caller's User-Agent header."`
	Operations  string          `json:"operations,omitempty" doc:"The operations of a PATCH request, as the server interpreted them."`
	Changes     []string        `json:"changes" doc:"The names of up to 30 attributes that the request changed."`
	Quirks      []string        `json:"courtesies" doc:"The names of the deviations from the SCIM standard that were tolerated in the request."`
	Ignored     []string        `json:"left_out,omitempty" doc:"The attributes and group members in the request that were ignored because they do not exist."`
	Document    json.RawMessage `json:"document,omitempty" sheet:"-" doc:"The stored resource, or the redacted body of a failed request. Omitted from lists, unless they are requested with \"documents\"."`
	Added       *SyncMembers    `json:"members_added,omitempty" label:"-" sheet:"-" doc:"The members that the request added to a group."`
	Removed     *SyncMembers    `json:"members_removed,omitempty" label:"-" sheet:"-" doc:"The members that the request removed from a group."`
	Mentions    []Mention       `json:"mentions,omitempty" label:"-" sheet:"-" doc:"The users and groups whose IDs appear in a request about a group, if the entry has no members_added or members_removed. Returned together with document."`
	Credential  string          `json:"credential,omitempty" doc:"The name of the SCIM token or OAuth client that made the request, if it is known."`
}

// SyncMembers describes the members that one request added to a group, or removed from it.
type SyncMembers struct {
	Count   int       `json:"count" doc:"The number of members."`
	Members []Mention `json:"members" doc:"Up to 100 of them, with their current names. Erased users and deleted groups are left out."`
}

// SyncCounts holds summary statistics for the sync log.
type SyncCounts struct {
	Rows         int        `json:"rows" doc:"The number of entries that the log holds now."`
	Failures     uint64     `json:"failures" doc:"The total number of failures, including those that are no longer in the log."`
	LastFailure  *time.Time `json:"last_failure_at" doc:"When a request last failed. Null if none has."`
	NotifiedAt   *time.Time `json:"notified_at" doc:"When the owners were last notified."`
	MissingUntil *time.Time `json:"missing_until" doc:"Entries older than this time may be missing because the log was full. Null if no entries are missing."`
}

// SyncLog is a page of the sync log, newest first.
type SyncLog struct {
	Rows   []SyncRow  `json:"sync_log" doc:"The matching entries on this page, newest first."`
	Counts SyncCounts `json:"counts" doc:"Totals for the whole log, regardless of the filters."`
	NextPage
}

// ScimTrial is a SCIM request to execute as a dry run.
type ScimTrial struct {
	Method  string          `json:"method" is:"required enum=GET|POST|PUT|PATCH|DELETE" doc:"The HTTP method that the identity provider would use."`
	Path    string          `json:"path" is:"required length=16384 text=exact" doc:"The path relative to the SCIM base URL, including any query string. Examples: /Users?filter=…, /Groups/{id}, /Bulk."`
	IfMatch string          `json:"if_match,omitempty" is:"text=exact" doc:"The value of the request's If-Match header, if it has one."`
	Body    json.RawMessage `json:"body,omitempty" doc:"The body of the request, as JSON."`
}

// ScimRehearsal is the result of a SCIM dry run.
type ScimRehearsal struct {
	Status  int             `json:"status" doc:"The HTTP status that the identity provider would receive."`
	Body    json.RawMessage `json:"body,omitempty" label:"-" doc:"The response body that the identity provider would receive."`
	Quirks  []string        `json:"courtesies" doc:"The names of the deviations from the SCIM standard that were tolerated in the request."`
	Effects []ScimEffect    `json:"effects" label:"-" doc:"What the request would do to each user or group."`
}

// ScimEffect describes how a SCIM request would affect one user or group.
type ScimEffect struct {
	Method     string   `json:"method" doc:"The HTTP method of the write, such as PATCH."`
	Resource   string   `json:"resource" doc:"The resource type: User or Group."`
	ID         string   `json:"id" doc:"The ID of the user or group. For a new one, this is a placeholder."`
	Name       string   `json:"name" doc:"The userName of the user, or the displayName of the group."`
	Changed    bool     `json:"changed" doc:"Whether the request would change the resource."`
	Attributes []string `json:"attributes" doc:"The names of the attributes that would change."`
	Added      []string `json:"members_added" doc:"The IDs of the members that would join the group."`
	Removed    []string `json:"members_removed" doc:"The IDs of the members that would leave the group."`
	Operations string   `json:"operations,omitempty" doc:"The operations of a PATCH request, as the server interpreted them."`
}

// SyncQuery selects a page of the sync log.
type SyncQuery struct {
	User    string `json:"user" is:"text=name" flag:"user" usage:"only entries about this user (ID, or part of a name or email address)" doc:"Only return entries about this user. Accepts an ID or a user name. If there is no exact match, partial matches on names and email addresses are used."`
	Group   string `json:"group" is:"text=name" flag:"group" usage:"only entries about this group (ID, or part of its name)" doc:"Only return entries about this group. Accepts an ID or a display name. Partial matches are used if there is no exact match."`
	Outcome string `json:"outcome" is:"enum=ok|failed|noop" flag:"outcome" usage:"only entries with this outcome: ok, failed or noop" doc:"Only return entries with this outcome."`
	Change  string `json:"change" is:"enum=created|updated|deactivated" doc:"Only return the identity provider's changes of this kind. \"deactivated\" includes deleted users."`

	Documents bool `json:"documents" doc:"Whether to return the document of each entry. CSV files never include documents."`
	Period
	Paging
}
