package directory

import (
	"slices"
	"strings"
)

// EventKind is the type of an event in the change feed. The values are stored and must not be renumbered.
type EventKind uint8

// The kinds of events.
const (
	// EventPlaceholder replaces the events of a deleted organization, so that feed readers can still resume from their
	// saved positions. It is not a real event.
	EventPlaceholder   EventKind = 0
	UserCreated        EventKind = 1
	UserUpdated        EventKind = 2
	UserActivated      EventKind = 3
	UserDeactivated    EventKind = 4
	UserDeleted        EventKind = 5
	UserRestored       EventKind = 6
	UserErased         EventKind = 7
	RoleChanged        EventKind = 8 // a user's roles in the organization changed
	GroupCreated       EventKind = 9
	GroupUpdated       EventKind = 10
	GroupDeleted       EventKind = 11
	GroupMemberAdded   EventKind = 12
	GroupMemberRemoved EventKind = 13
	TeamCreated        EventKind = 14
	TeamUpdated        EventKind = 15
	TeamDeleted        EventKind = 16
	TeamMemberAdded    EventKind = 17
	TeamMemberChanged  EventKind = 18 // the member's role in the team changed
	TeamMemberRemoved  EventKind = 19
	SessionEnded       EventKind = 20

	OrganizationCreated EventKind = 21
	OrganizationUpdated EventKind = 22
	OrganizationDeleted EventKind = 23

	ConnectionCreated EventKind = 24
	ConnectionUpdated EventKind = 25 // the connection was enabled, disabled or switched to another issuer
	ConnectionDeleted EventKind = 26

	OrganizationMoved EventKind = 27

	ConnectionRequestSubmittedEvent EventKind = 28 // emitted from v0.19 on

	HoldCreated  EventKind = 29 // the owners are asked whose account or record it is
	HoldResolved EventKind = 30
)

var eventNames = [...]string{
	UserCreated:         "user.created",
	UserUpdated:         "user.updated",
	UserActivated:       "user.activated",
	UserDeactivated:     "user.deactivated",
	UserDeleted:         "user.deleted",
	UserRestored:        "user.restored",
	UserErased:          "user.erased",
	RoleChanged:         "role.changed",
	GroupCreated:        "group.created",
	GroupUpdated:        "group.updated",
	GroupDeleted:        "group.deleted",
	GroupMemberAdded:    "group.member.added",
	GroupMemberRemoved:  "group.member.removed",
	TeamCreated:         "team.created",
	TeamUpdated:         "team.updated",
	TeamDeleted:         "team.deleted",
	TeamMemberAdded:     "team.member.added",
	TeamMemberChanged:   "team.member.changed",
	TeamMemberRemoved:   "team.member.removed",
	SessionEnded:        "session.ended",
	OrganizationCreated: "organization.created",
	OrganizationUpdated: "organization.updated",
	OrganizationDeleted: "organization.deleted",
	ConnectionCreated:   "connection.created",
	ConnectionUpdated:   "connection.updated",
	ConnectionDeleted:   "connection.deleted",
	OrganizationMoved:   "organization.moved",

	ConnectionRequestSubmittedEvent: "connection_request.submitted",

	HoldCreated:  "held_sign_in.created",
	HoldResolved: "held_sign_in.resolved",
}

// String returns the event type as applications see it.
func (k EventKind) String() string {
	if int(k) < len(eventNames) {
		return eventNames[k]
	}
	return ""
}

// EventTypes returns the types of all events that the feed stores.
func EventTypes() []string { return slices.Clone(eventNames[1:]) }

// OutlivesOrganization reports whether rows of this kind remain after their organization is deleted or moved. Such rows
// appear only in the region's feed.
func (k EventKind) OutlivesOrganization() bool {
	return k == EventPlaceholder || k == OrganizationDeleted || k == OrganizationMoved
}

// IsAboutUserRecord reports whether the event's type begins with "user.".
func (k EventKind) IsAboutUserRecord() bool { return strings.HasPrefix(k.String(), "user.") }

// EventPosition is the position of an event in both the region's feed and the organization's feed. Seq and Ordinal
// values can be reused after the region is restored from a backup. The At field distinguishes events that share these
// values.
type EventPosition struct {
	Seq     uint64
	Ordinal uint32
	At      Time
}

// Before reports whether p comes before other in the feed.
func (p EventPosition) Before(other EventPosition) bool {
	return p.Seq < other.Seq || p.Seq == other.Seq && p.Ordinal < other.Ordinal
}

// snapshotDueFlag is a bit that no real time has.
const snapshotDueFlag Time = 1 << 62

// WithSnapshotDue marks p as the cursor of a webhook that must tell its receiver to read a snapshot, and then continues at p.
func (p EventPosition) WithSnapshotDue() EventPosition {
	p.At |= snapshotDueFlag
	return p
}

// IsSnapshotDue reports whether p has the mark of WithSnapshotDue.
func (p EventPosition) IsSnapshotDue() bool { return p.At&snapshotDueFlag != 0 }

// Unmarked returns p without the mark of WithSnapshotDue.
func (p EventPosition) Unmarked() EventPosition {
	p.At &^= snapshotDueFlag
	return p
}

// EventRow is a row in the feed. It represents either a single event or a batch of identical events for many users.
// Rows are immutable, so erasing a person replaces the affected rows.
type EventRow struct {
	EventPosition // position of the row's first event
	Organization  OrganizationID
	Kind          EventKind
	Actor         string
	Request       string     // ID of the request that caused the event, if known
	Number        Number     // number of the affected user or group; 0 for other resources
	ID            ResourceID // ID of the affected organization, user, group, team, session, connection or request
	// Name has a different meaning for each kind of event:
	//
	//   - for an organization, group or team, its name
	//   - for SessionEnded, the user ID
	//   - for a connection or connection request, its issuer
	//   - for a move, the new URL
	//   - for a held sign-in, its HoldCause or its HoldOutcome
	Name      string
	User      *User    // the user at the time of the event; nil if the row is not about a user or the user was erased
	Phone     *Phone   // phone numbers that the user entered or confirmed, if any
	Role      RoleID   // role that the affected users have in the organization or team
	Roles     []RoleID // custom roles that the affected users have
	People    []Number // affected users in ascending order; each user counts as one event
	Suspended bool     // the organization is suspended or the connection is disabled
	Reference string   // reference ID of the user, team or organization at the time of the event
}

// EventCount returns the number of events that the row represents.
func (r *EventRow) EventCount() int {
	if r.Kind == EventPlaceholder {
		return 0
	}
	return max(1, len(r.People))
}

// PositionOf returns the position of the row's i-th event, starting at 0.
func (r *EventRow) PositionOf(i int) EventPosition {
	return EventPosition{r.Seq, r.Ordinal + uint32(i), r.At}
}

// LastPosition returns the position of the row's last event.
func (r *EventRow) LastPosition() EventPosition {
	return r.PositionOf(max(1, r.EventCount()) - 1)
}

// Size returns the bytes that the row counts as in the feed's limits. It is part of the ledger's rules, and exceeds the real memory.
func (r *EventRow) Size() int {
	size := 256 + len(r.Name) + len(r.Reference) + 4*len(r.People)
	if r.User != nil {
		size += 256 + r.User.Attributes.Len()
	}
	return size
}
