package api

import "time"

// AuditOperations are the operations on audit logs.
type AuditOperations struct {
	ListAudit       Operation[AuditQuery, Audit]    `call:"GET /organizations/:id/audit" may:"owner logs:read" doc:"List what people did to the organization, newest first" is:"refuses=404" more:"The last 10,000 changes of people are kept, and as many of all else. Values of people go when they are erased."`
	SaveAudit       Operation[AuditQuery, Download] `call:"GET /organizations/:id/audit.csv" may:"owner logs:read" doc:"Get an organization's audit log as a file for spreadsheets" is:"media=text/csv"`
	ListRegionAudit Operation[AuditQuery, Audit]    `call:"GET /audit" may:"operator logs:read" doc:"List what was done to the region itself, newest first" more:"Settings, nodes, keys, applications, roles, webhooks, backups, and organizations that were made or deleted. Kept for a year."`
	SaveRegionAudit Operation[AuditQuery, Download] `call:"GET /audit.csv" may:"operator logs:read" doc:"Get the region's audit log as a file for spreadsheets" is:"media=text/csv"`

	ExportAudit       Operation[None, Download] `call:"GET /organizations/:id/audit.jsonl" may:"owner logs:read" doc:"Get an organization's whole audit log with its hash chains, signed" is:"media=text/plain"`
	ExportRegionAudit Operation[None, Download] `call:"GET /audit.jsonl" may:"operator logs:read" doc:"Get the region's whole audit log with its hash chains, signed" is:"media=text/plain"`
}

// AuditRow is an entry in the audit log of an organization or of the region.
type AuditRow struct {
	_ struct{} `doc:"Who did what to the organization, or to the region, when."`

	ID           string        `json:"id"`
	At           time.Time     `json:"at"`
	Actor        string        `json:"actor" doc:"operator, user:…, break-glass:…, token:…, or a job of the region itself."`
	Event        string        `json:"event" doc:"Such as connection.changed."`
	Subject      string        `json:"subject" doc:"What it was done to: an id or a name."`
	Detail       string        `json:"detail" doc:"What changed; never a secret."`
	ActorName    string        `json:"actor_name,omitempty" doc:"What the actor is called, where that is still known."`
	SubjectName  string        `json:"subject_name,omitempty" doc:"What the subject is called, where that is still known."`
	Changes      []AuditChange `json:"changes" label:"-" doc:"What was changed, from what to what."`
	Organization string        `json:"organization,omitempty" doc:"In the region's log: the id of the organization that was made or deleted. The subject is its short name."`
	Mentions     []Mention     `json:"mentions" label:"-" sheet:"-" doc:"What the ids in this row stand for, where that is still known."`
}

// AuditChange is the old and new value of a changed field.
type AuditChange struct {
	_ struct{} `doc:"A value before and after. Both are empty for secrets, and for values of people who were erased."`

	Field string `json:"field" doc:"As the API names it."`
	Old   string `json:"old"`
	New   string `json:"new"`
}

// String formats the change as a single line.
func (c AuditChange) String() string {
	switch {
	case c.Old == "" && c.New == "":
		return c.Field
	case c.Old == "":
		return c.Field + ": " + c.New
	default:
		return c.Field + ": " + c.Old + " → " + c.New
	}
}

// Mention is a resource that a log entry refers to by ID.
type Mention struct {
	_ struct{} `doc:"What an id stands for."`

	ID   string `json:"id"`
	Kind string `json:"kind" is:"enum=user|deleted_user|group|team|deleted_team|connection|connection_request|token|client|key|webhook|loss|application"`
	Name string `json:"name" doc:"Of a connection its issuer, unless somebody named it; a loss has none."`
}

// Audit is a page of the audit log, newest first.
type Audit struct {
	Rows   []AuditRow `json:"audit"`
	Oldest *time.Time `json:"oldest_at" doc:"How far back the log reaches: when the first change was that it still has."`
	NextPage
}

// AuditQuery selects a page of an audit log.
type AuditQuery struct {
	User   string `json:"user" is:"text=name" flag:"user" usage:"only what this user did, or what was done to them: id, or part of a name or address" doc:"Only what this user did, and what was done to them: an id, a name or an address; where none is the same, part of one."`
	Search string `json:"search" is:"length=200 text=name" flag:"search" usage:"only rows with this in a name, an address or a value" doc:"Only rows with this in any name, address or value."`
	Event  string `json:"event" is:"length=100 text=word" flag:"event" usage:"only these events: connection.changed, or how they begin, such as user." doc:"Only these events, or those that begin so: connection.changed, user."`
	Period
	Paging
}
