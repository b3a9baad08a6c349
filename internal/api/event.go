package api

import (
	"encoding/json"
	"time"
)

// EventOperations are the operations on the event feed.
type EventOperations struct {
	ListEvents  Operation[EventQuery, Events] `call:"GET /events" may:"owner events:read" doc:"List the events for *" is:"after-move waits refuses=403|404|410" more:"Events are returned in order, each exactly once. An event is available as soon as the request that caused it has completed. To stream new events as server-sent events, set the Accept header to text/event-stream. To reconnect without missing events, send the Last-Event-ID header. A 410 response means that some events are no longer available. In that case, read a snapshot to catch up."`
	GetSnapshot Operation[None, Download]     `call:"GET /events/snapshot" may:"owner events:read" doc:"Get a snapshot of * as a series of events" is:"media=application/x-ndjson" more:"Each line holds one event. The last event has the type snapshot.end. Use that event's ID to continue reading the feed."`

	GetEventSource Operation[None, EventSource] `call:"GET /events/source" may:"owner events:read" doc:"Get the event source for *" is:"after-move" more:"Store the source with your copy of the data. Before you resume reading or load a new snapshot, check that the source has not changed."`
}

// Event notifies applications of a change to an organization's data.
type Event struct {
	ID           string           `json:"id,omitempty" doc:"The position of the event in the feed. To get later events, pass this ID in the after parameter. Snapshot events have no ID."`
	Type         string           `json:"type" doc:"The event type, such as user.created or team.member.added."`
	Time         time.Time        `json:"time"`
	Organization string           `json:"organization" doc:"The ID of the organization."`
	ReferenceID  string           `json:"organization_reference_id,omitempty" doc:"The organization's ID in your own database."`
	Cause        *EventCause      `json:"cause,omitempty"`
	User         *EventUser       `json:"user,omitempty" doc:"The user that the event is about. For user.… events, this is the full record at the time of the event. For other events, or if the user was erased, only the ID is included."`
	Group        *UserGroup       `json:"group,omitempty"`
	Team         *EventTeam       `json:"team,omitempty"`
	Role         string           `json:"role,omitempty" doc:"For team.member.… events, this is the user's role in the team. For role.changed events, it is the user's highest built-in role (owner, administrator or member), and is omitted if the user is deactivated."`
	Roles        []string         `json:"roles,omitempty" doc:"For role.changed events, the user's additional roles, which are defined by the operator."`
	Session      *EventSession    `json:"session,omitempty"`
	Connection   *EventConnection `json:"connection,omitempty"`
	Log          *EventLog        `json:"log,omitempty" doc:"For audit.… and sign-in.… events, the log entry."`
	Name         string           `json:"name,omitempty" doc:"For organization.… events, the name of the organization."`
	Slug         string           `json:"slug,omitempty" doc:"For organization.created and organization.updated events, the current slug."`
	Domains      []string         `json:"domains,omitempty" doc:"For organization.created and organization.updated events, the currently verified domains."`
	Suspended    bool             `json:"suspended,omitempty" doc:"For organization.… events, whether the operator has suspended the organization. Users of a suspended organization cannot use any application."`
	MovedTo      string           `json:"moved_to,omitempty" doc:"For organization.moved events, the URL of the cluster that now hosts the organization."`
}

// EventCause identifies who caused an event.
type EventCause struct {
	Actor   string `json:"actor" doc:"Who caused the event, in the same format as in the audit log."`
	Request string `json:"request_id,omitempty" doc:"The X-Request-Id of the identity provider request that caused the event."`
}

// EventUser is a user as it appears in events.
type EventUser struct {
	ID          string                     `json:"id"`
	ReferenceID string                     `json:"reference_id,omitempty" doc:"The user's ID in your own database."`
	UserName    string                     `json:"user_name,omitempty"`
	DisplayName string                     `json:"display_name,omitempty"`
	Emails      []string                   `json:"emails,omitempty" doc:"The user's email addresses in lowercase, with the primary address first."`
	Verified    *bool                      `json:"email_verified,omitempty" doc:"Whether the primary email address is verified. This is true if the address is currently in one of the organization's domains and was not imported as unverified."`
	ExternalID  string                     `json:"external_id,omitempty"`
	Phone       string                     `json:"phone,omitempty" doc:"The user's effective phone number, such as +15550100199."`
	Confirmed   bool                       `json:"phone_confirmed,omitempty" doc:"Whether the user has confirmed the phone number with a code."`
	Active      *bool                      `json:"active,omitempty"`
	Source      string                     `json:"source,omitempty" is:"enum=scim|invited|root|jit"`
	Created     *time.Time                 `json:"created_at,omitempty"`
	Modified    *time.Time                 `json:"updated_at,omitempty"`
	Attributes  map[string]json.RawMessage `json:"attributes,omitempty" doc:"The user attributes requested by the API key or webhook, keyed by name."`
}

// EventTeam identifies a team in an event.
type EventTeam struct {
	ID          string `json:"id"`
	Name        string `json:"name"`
	ReferenceID string `json:"reference_id,omitempty" doc:"The team's ID in your own database."`
}

// EventLog is an entry in an organization's audit log or sign-in log.
type EventLog struct {
	Subject string `json:"subject" doc:"The ID, name or email address of the affected resource. For a sign-in, it identifies the user."`
	Detail  string `json:"detail" doc:"What changed, how the user signed in, or why the sign-in was refused."`
	Agent   string `json:"agent,omitempty" doc:"The browser family."`
	Address string `json:"address,omitempty" doc:"The IP address of the browser."`
}

// EventConnection describes the identity provider connection that an event refers to.
type EventConnection struct {
	ID      string `json:"id"`
	Issuer  string `json:"issuer"`
	Enabled bool   `json:"enabled" doc:"Whether users can sign in through the connection."`
}

// EventSession identifies a session that ended.
type EventSession struct {
	ID string `json:"id"`
}

// EventQuery selects the events that follow a position in the feed.
type EventQuery struct {
	After string `json:"after" is:"length=60 text=word" flag:"after" usage:"ID of the last event that you received" doc:"The ID of the last event that you received. Use \"latest\" to start after the newest event, or \"oldest\" to get all retained events. If omitted, reading starts at the beginning of the feed. Once any events have expired, you can no longer read from the beginning."`
	Last  int    `json:"last" is:"min=0 max=1000" doc:"Start reading this many events before the end of the feed. This is an alternative to the after parameter."`
	Size  int    `json:"page_size" is:"min=1 max=1000 default=200" doc:"The maximum number of events to return."`
	Logs  bool   `json:"logs" doc:"Whether to include audit log and sign-in log entries as audit.… and sign-in.… events. Requires the additional permission logs:read."`
	Wait  int    `json:"wait" is:"min=0 max=30" doc:"The number of seconds to wait for an event if none is available."`
}

// Events is a page of the event feed.
type Events struct {
	Events []Event `json:"events"`
	Next   string  `json:"next,omitempty" doc:"The value to pass in the after parameter of the next request. Use it even if this response has no events."`
	More   bool    `json:"more" doc:"Whether more events are already available."`
}
