package api

import (
	"encoding/json"
	"time"
)

// SyncLogOperations are the operations on the sync log, and dry runs of SCIM requests.
type SyncLogOperations struct {
	ListSyncLog   Operation[SyncQuery, SyncLog]       `call:"GET /organizations/:id/sync-log" may:"owner logs:read" doc:"List what an organization's IdP did, newest first" more:"Every write and every failure of 30 days; successful reads are not listed. Of changes there is room for 10,000, and one more for each person and group; of failures for 5,000, of what changed nothing for 2,000. Where more came, the oldest of the day with the most go first."`
	SaveSyncLog   Operation[SyncQuery, Download]      `call:"GET /organizations/:id/sync-log.csv" may:"owner logs:read" doc:"Get the sync log as a file for spreadsheets" is:"media=text/csv"`
	GetSyncRow    Operation[None, SyncRow]            `call:"GET /organizations/:id/sync-log/:row" may:"owner logs:read" doc:"Get one row of the sync log, with its document"`
	ReplaySyncRow Operation[None, ScimRehearsal]      `call:"POST /organizations/:id/sync-log/:row/replay" may:"owner logs:read" doc:"Tell what a request of the sync log would do now" more:"Refused (400) for rows that are of no request, or whose text is gone."`
	DryRunScim    Operation[ScimTrial, ScimRehearsal] `call:"POST /organizations/:id/scim/dry-run" may:"owner directory-sync:read" doc:"Tell what a SCIM request would do now" is:"large" more:"Nothing is written. What would be refused is an answer too: status and body are those that the IdP would get."`
}

// SyncRow is an entry in the sync log. It records a write or failed request by the identity provider, or an
// administrative action such as converting users.
type SyncRow struct {
	_ struct{} `doc:"A write or a failure of the IdP's connection, or a use of an owner's tool."`

	ID         string          `json:"id"`
	At         time.Time       `json:"at"`
	Actor      string          `json:"actor" doc:"token: or client: and its id, or operator."`
	Principal  string          `json:"principal" doc:"The actor for people: the organization's scim_principal where its IdP acted."`
	Method     string          `json:"method" doc:"An HTTP method, or convert, rename, restore, erase."`
	Resource   string          `json:"resource,omitempty" doc:"User or Group."`
	ResourceID string          `json:"resource_id,omitempty"`
	Name       string          `json:"name,omitempty" doc:"userName or displayName."`
	Outcome    string          `json:"outcome" is:"enum=ok|failed|noop" doc:"Whether it changed something, failed, or found everything so already."`
	Status     int             `json:"status,omitempty" doc:"Of a failure."`
	ScimType   string          `json:"scim_type,omitempty"`
	Detail     string          `json:"detail,omitempty"`
	RequestID  string          `json:"request_id,omitempty" label:"request" doc:"The X-Request-Id of the answer."`
	Client     string          `json:"client,omitempty" doc:"What the caller said it is."`
	Operations string          `json:"operations,omitempty" doc:"A PATCH as it was understood."`
	Changes    []string        `json:"changes"`
	Quirks     []string        `json:"courtesies"`
	LeftOut    []string        `json:"left_out,omitempty" doc:"Names and members that the request named, that do not exist, and that were passed over."`
	Document   json.RawMessage `json:"document,omitempty" sheet:"-" doc:"The resource as it was stored, or the redacted body of what failed; only where one row is asked for."`
}

// SyncCounts holds summary statistics for the sync log.
type SyncCounts struct {
	Rows        int        `json:"rows"`
	Failures    uint64     `json:"failures" doc:"Since the beginning."`
	LastFailure *time.Time `json:"last_failure_at"`
	NotifiedAt  *time.Time `json:"notified_at" doc:"When the owners were told last."`
	Missing     *time.Time `json:"missing_until" doc:"Up to then more came than there is room for, and some rows are missing; null: none is."`
}

// SyncLog is a page of the sync log, newest first.
type SyncLog struct {
	Rows   []SyncRow  `json:"sync_log"`
	Counts SyncCounts `json:"counts"`
	NextPage
}

// ScimTrial is a SCIM request to execute as a dry run.
type ScimTrial struct {
	Method  string          `json:"method" is:"required enum=GET|POST|PUT|PATCH|DELETE"`
	Path    string          `json:"path" is:"required length=16384 text=exact" doc:"Below the base URL, with a query where there is one: /Users?filter=…, /Groups/{id}, /Bulk."`
	IfMatch string          `json:"if_match,omitempty" is:"text=exact"`
	Body    json.RawMessage `json:"body,omitempty" doc:"The body of the request, as JSON."`
}

// ScimRehearsal is the result of a SCIM dry run.
type ScimRehearsal struct {
	_ struct{} `doc:"What a request would do now. Ids and versions of what it would make are examples."`

	Status  int             `json:"status"`
	Body    json.RawMessage `json:"body,omitempty" label:"-" doc:"The answer that the IdP would get."`
	Quirks  []string        `json:"courtesies"`
	Effects []ScimEffect    `json:"effects" label:"-"`
}

// ScimEffect describes how a SCIM request would affect one user or group.
type ScimEffect struct {
	Method     string   `json:"method"`
	Resource   string   `json:"resource"`
	ID         string   `json:"id"`
	Name       string   `json:"name"`
	Changed    bool     `json:"changed" doc:"False: everything is so already."`
	Attributes []string `json:"attributes"`
	Added      []string `json:"members_added"`
	Removed    []string `json:"members_removed"`
	Operations string   `json:"operations,omitempty"`
}

// SyncQuery selects a page of the sync log.
type SyncQuery struct {
	User    string `json:"user" is:"text=name" flag:"user" usage:"only about this user: id, or part of a name or address" doc:"Only rows about this user: an id or a user name; where none is the same, part of a name or address."`
	Group   string `json:"group" is:"text=name" flag:"group" usage:"only about this group: id, or part of its name" doc:"Only rows about this group: an id or a display name; where none is the same, part of it."`
	Outcome string `json:"outcome" is:"enum=ok|failed|noop" flag:"outcome" usage:"ok, failed or noop" doc:"Only rows with this outcome."`
	Period
	Paging
}
