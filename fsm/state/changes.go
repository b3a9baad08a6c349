package state

import (
	"cmp"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// Changes are what a command touches of an organization, each thing as it was before. The events of the feed follow from comparing that with
// what is there afterwards, so no rule has to know of events. Where an organization has none, nothing is noted.
type Changes struct {
	People   map[directory.Number]*Person
	Groups   map[directory.Number]*directory.Group // nil: there was none
	Members  map[Member]bool                       // whether it was one
	Joined   Joined
	Teams    map[directory.TeamID]TeamInfo
	Sessions []*directory.Session // that ended
	// Connections are those that were put or deleted. nil: there was none.
	Connections      map[directory.ConnectionID]*directory.Connection
	Erased           []*directory.User
	ErasedReferences map[directory.ResourceID]string // the reference ids that the erased had
	Republished      []*directory.User               // who are shown otherwise, although their records are the same

	RecordChanged bool                    // the organization's own record
	Record        *directory.Organization // nil: there was none

	deriveBuffer directory.Deriver
}

// Joined are people who came into a group from which nothing follows but a place in its own team. What they may do is not derived for that:
// there may be many of them.
type Joined struct {
	Group   directory.Number
	Members []directory.Number // ascending
}

// Has reports whether a member came into a group so.
func (j *Joined) Has(group, member directory.Number) bool {
	_, joined := slices.BinarySearch(j.Members, member)
	return joined && j.Group == group
}

// Member is somebody or a group, and a group that may hold it.
type Member struct{ Group, Member directory.Number }

// Person is somebody's record and access, as applications see them.
type Person struct {
	User      *directory.User  // nil: nobody
	Phone     *directory.Phone // what they did about their telephone number; nil: nothing
	Reference string
	Role      directory.RoleID
	Roles     []directory.RoleID
	Teams     []TeamRole // by team
}

// TeamRole is a Place in a team.
type TeamRole struct {
	Team directory.TeamID
	Role directory.RoleID
}

// TeamInfo is a team, or none.
type TeamInfo struct {
	Name      string
	Key       string // of the name
	Reference string
	Exists    bool
}

// reset forgets everything. What a usual command needs is kept for the next one.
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
		People: c.People, Groups: c.Groups, Members: c.Members, Teams: c.Teams, Joined: Joined{Members: c.Joined.Members[:0]}, deriveBuffer: c.deriveBuffer,
	}
}

// saveOnce notes how something is before it changes for the first time.
func saveOnce[K comparable, V any](m *map[K]V, key K, before func() V) {
	if _, known := (*m)[key]; known {
		return
	}
	if *m == nil {
		*m = make(map[K]V)
	}
	(*m)[key] = before()
}

func (c *Changes) isEmpty() bool {
	return len(c.Joined.Members)+len(c.People)+len(c.Groups)+len(c.Members)+len(c.Teams)+len(c.Sessions)+len(c.Erased)+len(c.Republished)+len(c.Connections) == 0 && !c.RecordChanged
}

var noPerson = new(Person) // never changes

// CurrentPerson derives what applications see of a person. What has an end counts until it is swept, so that the end is a change.
func (c *Changes) CurrentPerson(o *Organization, n directory.Number) *Person {
	user, ok := o.UserByNumber(n)
	if !ok {
		return noPerson
	}
	access := c.deriveBuffer.Derive(o.access.rules, o, user, 0)
	person := &Person{User: user, Phone: o.StoredPhone(n), Role: access.Role, Roles: append([]directory.RoleID(nil), access.Roles...)}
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

// CurrentTeam returns a team as it is called now.
func (o *Organization) CurrentTeam(id directory.TeamID) TeamInfo {
	team, stored := o.StoredTeam(id)
	if group, ok := o.GroupOfTeam(id); ok && o.access.rules.HasAutoTeam(group) {
		return TeamInfo{group.DisplayName, group.DisplayNameKey, o.ReferenceID(directory.ReferenceTeam, string(id)), true}
	}
	if !stored {
		return TeamInfo{}
	}
	return TeamInfo{team.Name, team.NameKey, o.ReferenceID(directory.ReferenceTeam, string(id)), true}
}

// touchPerson is called before a person's record or access may change.
func (o *Organization) touchPerson(n directory.Number) {
	if o.changes != nil {
		saveOnce(&o.changes.People, n, func() *Person { return o.changes.previousPerson(o, n) })
	}
}

// previousPerson derives somebody before anything but their joining a group has changed.
func (c *Changes) previousPerson(o *Organization, n directory.Number) *Person {
	person := c.CurrentPerson(o, n)
	if group, ok := o.GroupByNumber(c.Joined.Group); ok && c.Joined.Has(group.Number, n) {
		person.Teams = slices.DeleteFunc(person.Teams, func(t TeamRole) bool { return t.Team == group.Team })
	}
	return person
}

func (o *Organization) touchAllUsersAndTeams() {
	if o.changes == nil {
		return
	}
	for user := range o.AllUsers() {
		o.touchPerson(user.Number)
	}
	for group := range o.AllGroups() {
		o.touchTeam(group.Team)
	}
}

// touchTeam is called before a team appears, is renamed, or goes.
func (o *Organization) touchTeam(id directory.TeamID) {
	if o.changes != nil && id != "" {
		saveOnce(&o.changes.Teams, id, func() TeamInfo { return o.CurrentTeam(id) })
	}
}

// touchGroup is called before a group is put, which may make it lead elsewhere, or goes.
func (o *Organization) touchGroup(old, next *directory.Group) {
	if o.changes == nil {
		return
	}
	group := cmp.Or(next, old)
	saveOnce(&o.changes.Groups, group.Number, func() *directory.Group { return old })
	o.touchTeam(group.Team)
	if old != nil && next != nil && o.access.rules.HasAutoTeam(old) != o.access.rules.HasAutoTeam(next) {
		for member := range o.MembersOf(group.Number) {
			o.touchPerson(member)
		}
		for member := range o.RestoredMembers(group.Number, 0) {
			o.touchPerson(member)
		}
	}
}

// touchMember is called before somebody comes into a group or leaves it.
func (o *Organization) touchMember(group, member directory.Number) {
	if o.changes != nil {
		saveOnce(&o.changes.Members, Member{group, member}, func() bool { return o.IsMember(group, member) && !o.changes.Joined.Has(group, member) })
		o.touchPerson(member)
	}
}

// canRecordAsJoined reports whether a member who comes into a group can be one of the Joined.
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

// grantsOnlyOwnTeam reports whether nothing follows from a group but places in a team that nobody is in for another reason.
func (o *Organization) grantsOnlyOwnTeam(n directory.Number) bool {
	group, ok := o.GroupByNumber(n)
	if !ok || o.losses.restored.Len() > 0 {
		return false
	}
	for range o.GrantsIn(group.Team) {
		return false
	}
	granted := o.access.rules.TargetsOf(group)
	return len(granted.Roles) == 0 && (len(granted.Teams) == 0 || o.access.rules.HasAutoTeam(group))
}

// JoinedTeam returns the place that people have because they Joined, and who has it. Those who were touched otherwise are left out.
func (c *Changes) JoinedTeam(o *Organization) (membership TeamRole, users []directory.Number) {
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
	return membership, slices.DeleteFunc(o.FilterProvisioned(c.Joined.Members), func(member directory.Number) bool {
		_, touched := c.People[member]
		return touched
	})
}

// touchConnection is called before a connection is put or deleted.
func (o *Organization) touchConnection(connection *directory.Connection) {
	if o.changes != nil {
		saveOnce(&o.changes.Connections, connection.ID, func() *directory.Connection {
			old, _ := o.Connection(connection.ID)
			return old
		})
	}
}

func (o *Organization) touchSession(session *directory.Session) {
	if o.changes != nil {
		o.changes.Sessions = append(o.changes.Sessions, session)
	}
}

// touchRecord is called before the organization's own record changes.
func (o *Organization) touchRecord(before *directory.Organization) {
	if o.changes == nil || o.changes.RecordChanged {
		return
	}
	o.changes.RecordChanged, o.changes.Record = true, before
	for phone := range phones.all(o) { // whose number counts is for the organization to say
		o.touchPerson(phone.User)
	}
}

// RepublishUser has the feed tell of a user again.
func (o *Organization) RepublishUser(user *directory.User) {
	if o.changes != nil {
		o.changes.Republished = append(o.changes.Republished, user)
	}
}

// touchErased notes that nobody can bring a person back. AddEvents then removes their record from earlier events.
func (o *Organization) touchErased(user *directory.User) {
	if o.changes != nil {
		o.changes.Erased = append(o.changes.Erased, user)
	}
}

// changesOf returns where to note what changes in an organization; nil while the region's level has no feed.
func (s *State) changesOf(id directory.OrganizationID) *Changes {
	if s.level < wire.FifthLevel {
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

// recycleChanges forgets what organizations note, and keeps some of the memory.
func (s *State) recycleChanges() {
	for _, c := range s.pendingChanges { // any order: they are alike
		if len(s.spare) < 8 && c.isEmpty() {
			s.spare = append(s.spare, c)
		}
	}
	clear(s.pendingChanges)
}

// ChangedOrganizations lists the organizations in which something was touched since AddEvents, by id.
func (s *State) ChangedOrganizations() (changed []*Organization) {
	for id, changes := range s.pendingChanges { // any order: sorted below
		if o, ok := s.touched[id]; ok && !changes.isEmpty() {
			changed = append(changed, o)
		}
	}
	slices.SortFunc(changed, func(a, b *Organization) int { return cmp.Compare(a.record.ID, b.record.ID) })
	return changed
}

// Changes returns what was touched of an organization that Changed lists.
func (o *Organization) Changes() *Changes { return o.changes }

// TakeDeletedOrganizations returns the organizations that were deleted since it was called last.
func (s *State) TakeDeletedOrganizations() []*directory.Organization {
	deleted := s.deleted
	s.deleted = nil
	return deleted
}
