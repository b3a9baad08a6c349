package api

import (
	"encoding/json"
	"time"
)

// EventOperations are the operations on the event feed.
type EventOperations struct {
	ListEvents  Operation[EventQuery, Events] `call:"GET /events" may:"owner events:read" doc:"List what changed in * since an event" is:"after-move waits refuses=403|404|410" more:"Events come in their order, each once, and can be read as soon as the request that caused them is answered. With Accept: text/event-stream the answer goes on with what happens (server-sent events), and a client that comes again with Last-Event-ID misses nothing. 410: some events are not kept any more; read a snapshot."`
	GetSnapshot Operation[None, Download]     `call:"GET /events/snapshot" may:"owner events:read" doc:"Get * as the events that would make it" is:"media=application/x-ndjson" more:"One event in each line. The last one has the type snapshot.end: go on with the events after its id."`

	GetEventSource Operation[None, EventSource] `call:"GET /events/source" may:"owner events:read" doc:"Tell where the events of * come from" is:"after-move" more:"Store it with a copy, and compare it before you go on or read a new snapshot."`
}

// Event is a change to the data that applications receive about an organization.
type Event struct {
	ID           string           `json:"id,omitempty" doc:"Its place in the feed: ask for what comes after it. Events of a snapshot have none."`
	Type         string           `json:"type" doc:"What happened, such as user.created or team.member.added."`
	Time         time.Time        `json:"time"`
	Organization string           `json:"organization" doc:"The organization's id."`
	ReferenceID  string           `json:"organization_reference_id,omitempty" doc:"The organization's id in your own database."`
	Cause        *EventCause      `json:"cause,omitempty"`
	User         *EventUser       `json:"user,omitempty" doc:"Whom it is about. Events of user.… have the whole record as it was then; others, and those about somebody who is erased, have the id."`
	Group        *UserGroup       `json:"group,omitempty"`
	Team         *EventTeam       `json:"team,omitempty"`
	Role         string           `json:"role,omitempty" doc:"With team.member.…: the role there. With role.changed: the highest of owner, administrator and member; not given: none, because the person is deactivated."`
	Roles        []string         `json:"roles,omitempty" doc:"With role.changed: the roles that the operator added."`
	Session      *EventSession    `json:"session,omitempty"`
	Connection   *EventConnection `json:"connection,omitempty"`
	Log          *EventLog        `json:"log,omitempty" doc:"With audit.… and sign-in.…: the row of the log."`
	Name         string           `json:"name,omitempty" doc:"With organization.…: what it is called."`
	Slug         string           `json:"slug,omitempty" doc:"With organization.created and .updated: its short name now."`
	Domains      []string         `json:"domains,omitempty" doc:"With organization.created and .updated: its verified domains now, and was not imported as unverified."`
	Suspended    bool             `json:"suspended,omitempty" doc:"With organization.…: the operator has suspended it, and nobody of it may use an application."`
	MovedTo      string           `json:"moved_to,omitempty" doc:"With organization.moved: the address of the cluster that has it now."`
}

// EventCause identifies who caused an event.
type EventCause struct {
	Actor   string `json:"actor" doc:"As the audit log calls them."`
	Request string `json:"request_id,omitempty" doc:"The X-Request-Id of the identity provider's request."`
}

// EventUser is a user as it appears in events.
type EventUser struct {
	ID          string                     `json:"id"`
	ReferenceID string                     `json:"reference_id,omitempty" doc:"Their id in your own database."`
	UserName    string                     `json:"user_name,omitempty"`
	DisplayName string                     `json:"display_name,omitempty"`
	Emails      []string                   `json:"emails,omitempty" doc:"In lower case, the primary one first."`
	Verified    *bool                      `json:"email_verified,omitempty" doc:"The primary address is in one of the organization's domains now."`
	ExternalID  string                     `json:"external_id,omitempty"`
	Phone       string                     `json:"phone,omitempty" doc:"The telephone number that counts, as +15550100199."`
	Confirmed   bool                       `json:"phone_confirmed,omitempty" doc:"A code that was sent to it came back."`
	Active      *bool                      `json:"active,omitempty"`
	Source      string                     `json:"source,omitempty" is:"enum=scim|invited|root|jit"`
	Created     *time.Time                 `json:"created_at,omitempty"`
	Modified    *time.Time                 `json:"updated_at,omitempty"`
	Attributes  map[string]json.RawMessage `json:"attributes,omitempty" doc:"Those on the list of the key or webhook, by name."`
}

// EventTeam identifies a team in an event.
type EventTeam struct {
	ID          string `json:"id"`
	Name        string `json:"name"`
	ReferenceID string `json:"reference_id,omitempty" doc:"Its id in your own database."`
}

// EventLog is an entry in an organization's audit log or sign-in log.
type EventLog struct {
	Subject string `json:"subject" doc:"What it was done to, or who signed in: an id, a name or an address."`
	Detail  string `json:"detail" doc:"What changed; how somebody signed in, or why they were refused."`
	Agent   string `json:"agent,omitempty" doc:"The family of the browser."`
	Address string `json:"address,omitempty" doc:"Of the browser."`
}

// EventConnection is a connection to an identity provider.
type EventConnection struct {
	ID      string `json:"id"`
	Issuer  string `json:"issuer"`
	Enabled bool   `json:"enabled" doc:"People can sign in through it."`
}

// EventSession identifies a session that ended.
type EventSession struct {
	ID string `json:"id"`
}

// EventQuery selects the events that follow a position in the feed.
type EventQuery struct {
	After string `json:"after" is:"length=60 text=word" flag:"after" usage:"the id of the last event that you have" doc:"The id of the last event that you have; latest: the newest one; oldest: all that are kept; not given: the beginning, where everything since then is still kept."`
	Last  int    `json:"last" is:"min=0 max=1000" doc:"In place of after: begin so many events before the newest."`
	Size  int    `json:"page_size" is:"min=1 max=1000 default=200" doc:"How many events one answer has at most."`
	Logs  bool   `json:"logs" doc:"Also the rows of audit logs and logs of sign-ins, as events of type audit.… and sign-in.…; wants the right logs:read, too."`
	Wait  int    `json:"wait" is:"min=0 max=30" doc:"How many seconds to wait for an event if there is none."`
}

// Events is a page of the event feed.
type Events struct {
	Events []Event `json:"events"`
	Next   string  `json:"next,omitempty" doc:"Ask for what comes after it next time, also if there is no event now."`
	More   bool    `json:"more" doc:"There are further events already."`
}
