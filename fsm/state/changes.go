package state

import (
	"cmp"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// Changes records the previous state of everything that a command modifies in an organization. Feed events are computed
// by comparing the previous state with the new one, so commands do not have to emit events themselves. If an
// organization's changes field is nil, nothing is recorded.
type Changes struct {
	People   map[directory.Number]*Person
	Groups   map[directory.Number]*directory.Group // previous group records; a value is nil if the group is new
	Members  map[MembershipKey]bool                // whether each membership existed before the command
	Joined   JoinedMembers
	Left     MemberList // removed by RemovePreparedMembers; they are in neither People nor Members
	Teams    map[directory.TeamID]TeamInfo
	Sessions []*directory.Session // sessions that ended
	// Connections holds the previous value of each connection that was written or deleted. The value is nil for a new
	// connection.
	Connections      map[directory.ConnectionID]*directory.Connection
	Erased           []*directory.User
	ErasedReferences map[directory.ResourceID]string // reference IDs of the erased users
	// Republished lists the users who get an update event even though their records are unchanged (see RepublishUser).
	Republished []*directory.User
	Submitted   []*directory.ConnectionRequest // connection requests that were submitted
	Holds       []directory.EventRow           // questions that were asked or have ended
	// DroppedGrants lists the overrides and expiring grants that were removed or replaced, which a loss must remember.
	DroppedGrants []*directory.Grant
	// Prepared holds the changes of roles and teams for the users who are not in People. Only AddPreparedEvents sets it.
	Prepared []*directory.EventRow
	Updates  *PreparedUpdates // set by UsePreparedUpdates; otherwise nil
	// MappingsChanged makes a change of the mappings trim the feed even if nobody is in People, as it does with a preparation.
	MappingsChanged bool

	RecordChanged bool                    // whether the organization's own record was written
	Record        *directory.Organization // the previous record; nil if the organization is new

	deriveBuffer directory.Deriver
}

// JoinedMembers lists the users who were added to a group. It is an optimization for groups that grant only membership
// in the group's own team. Every new member of such a group gains the same access, so that access is derived only once.
type JoinedMembers MemberList

// MemberList lists some members of a group.
type MemberList struct {
	Group   directory.Number
	Members []directory.Number // in ascending order
}

// Has reports whether j records that the given member was added to the given group.
func (j *JoinedMembers) Has(group, member directory.Number) bool {
	_, joined := slices.BinarySearch(j.Members, member)
	return joined && j.Group == group
}

// MembershipKey is a key that pairs a group with a member, which can be a user or another group. The membership need not
// exist.
type MembershipKey struct{ Group, Member directory.Number }

// Person holds the user data that applications see: the user's record and access.
type Person struct {
	User      *directory.User  // nil if the user does not exist
	Former    *directory.User  // who the user was, while an owner must say whether the record is still theirs; nil otherwise
	Phone     *directory.Phone // phone numbers that the user set or confirmed; nil if none
	Reference string
	Role      directory.RoleID
	Roles     []directory.RoleID
	Teams     []TeamRole // sorted by team ID
}

// TeamRole is a team and a user's role in it.
type TeamRole struct {
	Team directory.TeamID
	Role directory.RoleID
}

// TeamInfo describes a team. It is the zero value if the team does not exist.
type TeamInfo struct {
	Name      string
	Key       string // case-folded name
	Reference string
	Exists    bool
}

// reset clears c. It keeps the allocated memory for the next command, unless the last command was unusually large.
func (c *Changes) reset() {
	const maxReused = 64
	if len(c.People)+len(c.Members)+len(c.Joined.Members) > maxReused {
		*c = Changes{}
		return
	}
	clear(c.People)
	clear(c.Groups)
	clear(c.Members)
	clear(c.Teams)
	*c = Changes{
		People:       c.People,
		Groups:       c.Groups,
		Members:      c.Members,
		Teams:        c.Teams,
		Joined:       JoinedMembers{Members: c.Joined.Members[:0]},
		deriveBuffer: c.deriveBuffer,
	}
}

// storeIfAbsent stores the result of calling before() in the map, unless the key is already present. The map therefore
// keeps the value from before the first change.
func storeIfAbsent[K comparable, V any](m *map[K]V, key K, before func() V) {
	if _, known := (*m)[key]; known {
		return
	}
	if *m == nil {
		*m = make(map[K]V)
	}
	(*m)[key] = before()
}

func (c *Changes) isEmpty() bool {
	return len(c.Joined.Members)+len(c.People)+len(c.Groups)+len(c.Members)+len(c.Teams)+len(c.Sessions)+len(c.Erased)+
		len(c.Republished)+len(c.Connections)+len(c.Submitted)+len(c.Holds) == 0 && !c.RecordChanged && !c.MappingsChanged
}

var noPerson = new(Person) // must not be modified

// CurrentPerson returns a user's current record and access as applications see them. Expired grants are included until
// they are deleted, so that their deletion is detected as a change.
func (c *Changes) CurrentPerson(o *Organization, n directory.Number) *Person {
	user, ok := o.UserByNumber(n)
	if !ok {
		return noPerson
	}
	access := c.deriveBuffer.Derive(o.access.rules, o, user, 0)
	person := &Person{
		User: user, Former: o.FormerPersonOf(user), Phone: o.StoredPhone(n),
		Role: access.Role, Roles: append([]directory.RoleID(nil), access.Roles...),
	}
	person.Reference = o.ReferenceID(directory.ReferenceUser, string(user.ID))
	if len(access.Teams) > 0 {
		person.Teams = make([]TeamRole, len(access.Teams))
	}
	for i, team := range access.Teams {
		person.Teams[i] = TeamRole{team.ID, team.Role}
	}
	slices.SortFunc(person.Teams, func(a, b TeamRole) int { return cmp.Compare(a.Team, b.Team) })
	return person
}

// CurrentTeam returns the current name and reference ID of a team.
func (o *Organization) CurrentTeam(id directory.TeamID) TeamInfo {
	team, stored := o.StoredTeam(id)
	if group, ok := o.GroupByAutoTeamID(id); ok && o.access.rules.HasAutoTeam(group) {
		name, key := directory.AutoTeamName(o, group)
		return TeamInfo{name, key, o.ReferenceID(directory.ReferenceTeam, string(id)), true}
	}
	if !stored {
		return TeamInfo{}
	}
	return TeamInfo{team.Name, team.NameKey, o.ReferenceID(directory.ReferenceTeam, string(id)), true}
}

// LastKnownTeam is like CurrentTeam, but returns the previous details of a team that the current command has deleted.
func (c *Changes) LastKnownTeam(o *Organization, id directory.TeamID) TeamInfo {
	if now := o.CurrentTeam(id); now.Exists {
		return now
	}
	return c.Teams[id]
}

// savePersonForFeed saves a user's current state for the feed. It must be called before the user's record or access changes.
func (o *Organization) savePersonForFeed(n directory.Number) {
	if o.changes != nil {
		storeIfAbsent(&o.changes.People, n, func() *Person { return o.changes.personBeforeCommand(o, n) })
	}
}

// personBeforeCommand returns a user's state before the current command. The command must not have changed the user yet,
// except by adding the user to a group.
func (c *Changes) personBeforeCommand(o *Organization, n directory.Number) *Person {
	person := c.CurrentPerson(o, n)
	if group, ok := o.GroupByNumber(c.Joined.Group); ok && c.Joined.Has(group.Number, n) {
		person.Teams = slices.DeleteFunc(person.Teams, func(t TeamRole) bool { return t.Team == group.Team })
	}
	return person
}

func (o *Organization) saveAllUsersAndTeamsForFeed() {
	if o.changes == nil {
		return
	}
	for user := range o.AllUsers() {
		o.savePersonForFeed(user.Number)
	}
	for group := range o.AllGroups() {
		o.saveTeamForFeed(group.Team)
	}
}

// saveTeamForFeed saves a team's current state for the feed. It must be called before the team is created, renamed or
// deleted.
func (o *Organization) saveTeamForFeed(id directory.TeamID) {
	if o.changes != nil && id != "" {
		storeIfAbsent(&o.changes.Teams, id, func() TeamInfo { return o.CurrentTeam(id) })
	}
}

// saveGroupForFeed saves a group's current state for the feed. It must be called before the group is written or deleted. If
// the group gains or loses its automatic team, the state of its members is saved too.
func (o *Organization) saveGroupForFeed(old, next *directory.Group) {
	if o.changes == nil {
		return
	}
	group := cmp.Or(next, old)
	storeIfAbsent(&o.changes.Groups, group.Number, func() *directory.Group { return old })
	o.saveTeamForFeed(group.Team)
	if old != nil && next != nil && o.access.rules.HasAutoTeam(old) != o.access.rules.HasAutoTeam(next) {
		for member := range o.MembersOf(group.Number) {
			o.savePersonForFeed(member)
		}
		for member := range o.RestoredMembers(group.Number, 0) {
			o.savePersonForFeed(member)
		}
	}
}

// saveMembershipForFeed saves the current state of a membership for the feed. It must be called before the member is added or
// removed.
func (o *Organization) saveMembershipForFeed(group, member directory.Number) {
	if o.changes != nil {
		storeIfAbsent(&o.changes.Members, MembershipKey{group, member}, func() bool {
			return o.IsMember(group, member) && !o.changes.Joined.Has(group, member)
		})
		o.savePersonForFeed(member)
	}
}

// canRecordAsJoined reports whether a new membership can be recorded in Changes.Joined, which is cheaper than calling
// saveMembershipForFeed.
func (o *Organization) canRecordAsJoined(group, member directory.Number) bool {
	if o.changes == nil {
		return true
	}
	if _, touched := o.changes.People[member]; touched {
		return false
	}
	joined := &o.changes.Joined
	if last := len(joined.Members) - 1; last >= 0 {
		return joined.Group == group && joined.Members[last] < member
	}
	return o.grantsOnlyOwnTeam(group)
}

// grantsOnlyOwnTeam reports whether the only access that a group grants is membership in the group's own team. It
// returns false if any user belongs to that team other than through the group.
func (o *Organization) grantsOnlyOwnTeam(n directory.Number) bool {
	group, ok := o.GroupByNumber(n)
	if !ok || o.losses.restored.Len() > 0 || o.withholdingChange(group) != nil {
		return false
	}
	for range o.TeamGrants(group.Team) {
		return false
	}
	granted := o.access.rules.TargetsOf(group)
	return len(granted.Roles) == 0 && (len(granted.Teams) == 0 || o.access.rules.HasAutoTeam(group))
}

// ResolveJoinedMembers returns the users in c.Joined, together with the team and role that they gained. It omits users who were
// also changed in another way.
func (c *Changes) ResolveJoinedMembers(o *Organization) (membership TeamRole, users []directory.Number) {
	group, ok := o.GroupByNumber(c.Joined.Group)
	if !ok {
		return membership, nil
	}
	for _, team := range o.access.rules.TargetsOf(group).Teams {
		membership = TeamRole{team.Team, team.Role}
	}
	if membership.Team == "" {
		return membership, nil
	}
	return membership, slices.DeleteFunc(o.FilterEntitledMembers(group, c.Joined.Members), func(member directory.Number) bool {
		_, touched := c.People[member]
		return touched
	})
}

// saveConnectionForFeed saves a connection's current state for the feed. It must be called before the connection is written
// or deleted.
func (o *Organization) saveConnectionForFeed(connection *directory.Connection) {
	if o.changes != nil {
		storeIfAbsent(&o.changes.Connections, connection.ID, func() *directory.Connection {
			old, _ := o.Connection(connection.ID)
			return old
		})
	}
}

func (o *Organization) saveSessionForFeed(session *directory.Session) {
	if o.changes != nil {
		o.changes.Sessions = append(o.changes.Sessions, session)
	}
}

// saveOrganizationForFeed saves the organization's own record for the feed. It must be called before the record changes.
func (o *Organization) saveOrganizationForFeed(before *directory.Organization) {
	if o.changes == nil || o.changes.RecordChanged {
		return
	}
	o.changes.RecordChanged, o.changes.Record = true, before
	for phone := range phones.all(o) { // the organization's policy determines which phone number applies
		o.savePersonForFeed(phone.User)
	}
}

// RepublishUser adds an update event for a user to the feed, even if the user's record has not changed.
func (o *Organization) RepublishUser(user *directory.User) {
	if o.changes != nil {
		o.changes.Republished = append(o.changes.Republished, user)
	}
}

// RecordSubmissionForFeed adds an event for a submitted connection request to the feed.
func (o *Organization) RecordSubmissionForFeed(request *directory.ConnectionRequest) {
	if o.changes != nil {
		o.changes.Submitted = append(o.changes.Submitted, request)
	}
}

// recordErasureForFeed records that a user was erased. AddEvents then removes the user's record from earlier events.
func (o *Organization) recordErasureForFeed(user *directory.User) {
	if o.changes != nil {
		o.changes.Erased = append(o.changes.Erased, user)
	}
}

// changesOf returns the Changes value for an organization, creating it if necessary. It returns nil before v0.5,
// because the feed was introduced at that level.
func (s *State) changesOf(id directory.OrganizationID) *Changes {
	if s.level < levels.V0_5 {
		return nil
	}
	if s.pendingChanges == nil {
		s.pendingChanges = make(map[directory.OrganizationID]*Changes)
	}
	if s.pendingChanges[id] == nil {
		if last := len(s.spare) - 1; last >= 0 {
			s.pendingChanges[id], s.spare = s.spare[last], s.spare[:last]
		} else {
			s.pendingChanges[id] = new(Changes)
		}
	}
	return s.pendingChanges[id]
}

// recycleChanges discards the recorded changes for all organizations. It keeps a few empty Changes values for reuse.
func (s *State) recycleChanges() {
	for _, c := range s.pendingChanges { // any order: empty Changes are interchangeable
		if len(s.spare) < 8 && c.isEmpty() {
			s.spare = append(s.spare, c)
		}
	}
	s.pendingChanges = emptied(s.pendingChanges)
}

// ChangedOrganizations returns the organizations that this entry has modified since the last call to AddEvents, sorted by ID.
func (s *State) ChangedOrganizations() (changed []*Organization) {
	for _, o := range s.recent {
		if o.changes != nil && !o.changes.isEmpty() && s.touched[o.record.ID] == o {
			changed = append(changed, o)
		}
	}
	slices.SortFunc(changed, func(a, b *Organization) int { return cmp.Compare(a.record.ID, b.record.ID) })
	return changed
}

// Changes returns the organization's recorded changes. The organization must have been returned by
// ChangedOrganizations.
func (o *Organization) Changes() *Changes { return o.changes }

// TakeDeletedOrganizations returns the organizations that were deleted since the last call.
func (s *State) TakeDeletedOrganizations() []*directory.Organization {
	deleted := s.deleted
	s.deleted = nil
	return deleted
}
