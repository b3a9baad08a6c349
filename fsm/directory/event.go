package directory

// EventKind says what an event of the change feed tells. Numbers are append-only.
type EventKind uint8

// The kinds of events.
const (
	// EventPlaceholder are none: the row is the place of what happened to an organization that is deleted.
	EventPlaceholder   EventKind = 0
	UserCreated        EventKind = 1
	UserUpdated        EventKind = 2
	UserActivated      EventKind = 3
	UserDeactivated    EventKind = 4
	UserDeleted        EventKind = 5
	UserRestored       EventKind = 6
	UserErased         EventKind = 7
	RoleChanged        EventKind = 8 // somebody's roles in the organization
	GroupCreated       EventKind = 9
	GroupUpdated       EventKind = 10
	GroupDeleted       EventKind = 11
	GroupMemberAdded   EventKind = 12
	GroupMemberRemoved EventKind = 13
	TeamCreated        EventKind = 14
	TeamUpdated        EventKind = 15
	TeamDeleted        EventKind = 16
	TeamMemberAdded    EventKind = 17
	TeamMemberChanged  EventKind = 18 // has another role there
	TeamMemberRemoved  EventKind = 19
	SessionEnded       EventKind = 20

	OrganizationCreated EventKind = 21
	OrganizationUpdated EventKind = 22
	OrganizationDeleted EventKind = 23

	ConnectionCreated EventKind = 24
	ConnectionUpdated EventKind = 25 // switched on or off, or to another issuer
	ConnectionDeleted EventKind = 26

	OrganizationMoved EventKind = 27
)

var eventNames = [...]string{
	UserCreated: "user.created", UserUpdated: "user.updated", UserActivated: "user.activated", UserDeactivated: "user.deactivated",
	UserDeleted: "user.deleted", UserRestored: "user.restored", UserErased: "user.erased", RoleChanged: "role.changed",
	GroupCreated: "group.created", GroupUpdated: "group.updated", GroupDeleted: "group.deleted",
	GroupMemberAdded: "group.member.added", GroupMemberRemoved: "group.member.removed",
	TeamCreated: "team.created", TeamUpdated: "team.updated", TeamDeleted: "team.deleted",
	TeamMemberAdded: "team.member.added", TeamMemberChanged: "team.member.changed", TeamMemberRemoved: "team.member.removed",
	SessionEnded:        "session.ended",
	OrganizationCreated: "organization.created", OrganizationUpdated: "organization.updated", OrganizationDeleted: "organization.deleted",
	ConnectionCreated: "connection.created", ConnectionUpdated: "connection.updated", ConnectionDeleted: "connection.deleted",
	OrganizationMoved: "organization.moved",
}

// String names the kind as applications know it.
func (k EventKind) String() string {
	if int(k) < len(eventNames) {
		return eventNames[k]
	}
	return ""
}

// OutlivesOrganization reports whether rows of the kind stay when their organization is gone. They are in the region's feed only.
func (k EventKind) OutlivesOrganization() bool {
	return k == EventPlaceholder || k == OrganizationDeleted || k == OrganizationMoved
}

// EventPosition is the place of an event in the feed of the region and of its organization. Its time tells it from an event that had the same
// place before the region was restored from a backup.
type EventPosition struct {
	Seq     uint64
	Ordinal uint32
	At      Time
}

// Before reports whether a place comes before another one.
func (p EventPosition) Before(other EventPosition) bool {
	return p.Seq < other.Seq || p.Seq == other.Seq && p.Ordinal < other.Ordinal
}

// EventRow is one row of the feed: an event, or one for each of many people. Rows never change; erasing somebody puts others in their place.
type EventRow struct {
	EventPosition // of its first event
	Organization  OrganizationID
	Kind          EventKind
	Actor         string
	Request       string     // the id of the request that caused it, where one is known
	Number        Number     // of the user or group that it is about; 0: of neither
	ID            ResourceID // of what it is about: organization, user, group, team, session or connection
	Name          string     // of the organization, group or team, as it is then; with SessionEnded the id of the user; a connection's issuer; the address moved to
	User          *User      // as it is then; nil: the row is about no user, or the user is erased
	Phone         *Phone     // what the user did about their telephone number; nil: nothing
	Role          RoleID     // of people, in the organization or in the team
	Roles         []RoleID   // of people: those that the operator added
	People        []Number   // ascending; each of them is an event
	Suspended     bool       // of an organization, as it is then; nobody signs in through the connection
	Reference     string     // the reference id of the user, team or organization that it is about, as it is then
}

// EventCount counts the events of the row.
func (r *EventRow) EventCount() int {
	if r.Kind == EventPlaceholder {
		return 0
	}
	return max(1, len(r.People))
}

// PositionOf is that of one of its events, counted from 0.
func (r *EventRow) PositionOf(i int) EventPosition {
	return EventPosition{r.Seq, r.Ordinal + uint32(i), r.At} //nolint:gosec // as many as Ordinal counts
}

// LastPosition is the place of the last event of the row.
func (r *EventRow) LastPosition() EventPosition {
	return r.PositionOf(max(1, r.EventCount()) - 1)
}

// Size is about how many bytes of memory the row takes.
func (r *EventRow) Size() int {
	size := 256 + len(r.Name) + len(r.Reference) + 4*len(r.People)
	if r.User != nil {
		size += 256 + r.User.Attributes.Len()
	}
	return size
}

// How long events are kept, and how many MiB of them for each organization, unless the operator chooses.
const (
	defaultEventDays      = 30
	defaultEventMegabytes = 8
)

// MaxFullFeeds bounds the events of a whole cluster: to as much as this many organizations may have.
const MaxFullFeeds = 128
