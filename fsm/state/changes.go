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
	Teams    map[directory.TeamID]Place
	Sessions []*directory.Session // that ended
	// Connections are those that were put or deleted. nil: there was none.
	Connections map[directory.ConnectionID]*directory.Connection
	Erased      []*directory.User
	Forgotten   map[directory.ResourceID]string // the reference ids that the erased had
	Retold      []*directory.User               // who are shown otherwise, although their records are the same

	Touched bool                    // the organization's own record
	Record  *directory.Organization // nil: there was none

	room directory.Room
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

// Place is a team, or none.
type Place struct {
	Name      string
	Key       string // of the name
	Reference string
	Exists    bool
}

// reset forgets everything. What a usual command needs is kept for the next one.
func (c *Changes) reset() {
	const usual = 64
	if len(c.People)+len(c.Members)+len(c.Joined.Members) > usual {
		*c = Changes{}
		return
	}
	clear(c.People)
	clear(c.Groups)
	clear(c.Members)
	clear(c.Teams)
	*c = Changes{
		People: c.People, Groups: c.Groups, Members: c.Members, Teams: c.Teams, Joined: Joined{Members: c.Joined.Members[:0]}, room: c.room,
	}
}

// once notes how something is before it changes for the first time.
func once[K comparable, V any](of *map[K]V, key K, before func() V) {
	if _, known := (*of)[key]; known {
		return
	}
	if *of == nil {
		*of = make(map[K]V)
	}
	(*of)[key] = before()
}

func (c *Changes) empty() bool {
	return len(c.Joined.Members)+len(c.People)+len(c.Groups)+len(c.Members)+len(c.Teams)+len(c.Sessions)+len(c.Erased)+len(c.Retold)+len(c.Connections) == 0 && !c.Touched
}

var nobody = new(Person) // never changes

// PersonNow derives what applications see of a person. What has an end counts until it is swept, so that the end is a change.
func (c *Changes) PersonNow(o *Organization, n directory.Number) *Person {
	user, ok := o.UserByNumber(n)
	if !ok {
		return nobody
	}
	access := c.room.Derive(o.access.rules, o, user, 0)
	now := &Person{User: user, Phone: o.OwnPhone(n), Role: access.Role, Roles: append([]directory.RoleID(nil), access.Roles...)}
	now.Reference = o.ReferenceID(directory.OfUser, string(user.ID))
	if len(access.Teams) > 0 {
		now.Teams = make([]TeamRole, len(access.Teams))
	}
	for i, team := range access.Teams {
		now.Teams[i] = TeamRole{team.ID, team.Role}
	}
	slices.SortFunc(now.Teams, func(a, b TeamRole) int { return cmp.Compare(a.Team, b.Team) })
	return now
}

// PlaceNow returns a team as it is called now.
func (o *Organization) PlaceNow(id directory.TeamID) Place {
	team, kept := o.KeptTeam(id)
	if group, ok := o.GroupOfTeam(id); ok && o.access.rules.Makes(group) {
		return Place{group.DisplayName, group.DisplayNameKey, o.ReferenceID(directory.OfTeam, string(id)), true}
	}
	if !kept {
		return Place{}
	}
	return Place{team.Name, team.NameKey, o.ReferenceID(directory.OfTeam, string(id)), true}
}

// touchPerson is called before a person's record or access may change.
func (o *Organization) touchPerson(n directory.Number) {
	if o.changes != nil {
		once(&o.changes.People, n, func() *Person { return o.changes.before(o, n) })
	}
}

// before derives somebody before anything but their joining a group has changed.
func (c *Changes) before(o *Organization, n directory.Number) *Person {
	person := c.PersonNow(o, n)
	if group, there := o.GroupByNumber(c.Joined.Group); there && c.Joined.Has(group.Number, n) {
		person.Teams = slices.DeleteFunc(person.Teams, func(t TeamRole) bool { return t.Team == group.Team })
	}
	return person
}

func (o *Organization) touchEverybody() {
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
		once(&o.changes.Teams, id, func() Place { return o.PlaceNow(id) })
	}
}

// touchGroup is called before a group is put, which may make it lead elsewhere, or goes.
func (o *Organization) touchGroup(old, next *directory.Group) {
	if o.changes == nil {
		return
	}
	group := cmp.Or(next, old)
	once(&o.changes.Groups, group.Number, func() *directory.Group { return old })
	o.touchTeam(group.Team)
	if old != nil && next != nil && o.access.rules.Makes(old) != o.access.rules.Makes(next) {
		for member := range o.MembersOf(group.Number) {
			o.touchPerson(member)
		}
		for member := range o.RestoredIn(group.Number, 0) {
			o.touchPerson(member)
		}
	}
}

// touchMember is called before somebody comes into a group or leaves it.
func (o *Organization) touchMember(group, member directory.Number) {
	if o.changes != nil {
		once(&o.changes.Members, Member{group, member}, func() bool { return o.IsMember(group, member) && !o.changes.Joined.Has(group, member) })
		o.touchPerson(member)
	}
}

// mayJoin reports whether a member who comes into a group can be one of the Joined.
func (o *Organization) mayJoin(group, member directory.Number) bool {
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
	return o.leadsToItsTeam(group)
}

// leadsToItsTeam reports whether nothing follows from a group but places in a team that nobody is in for another reason.
func (o *Organization) leadsToItsTeam(n directory.Number) bool {
	group, ok := o.GroupByNumber(n)
	if !ok || o.losses.restored.Len() > 0 {
		return false
	}
	for range o.GrantsIn(group.Team) {
		return false
	}
	leads := o.access.rules.LeadsTo(group)
	return len(leads.Roles) == 0 && (len(leads.Teams) == 0 || o.access.rules.Makes(group))
}

// PlaceOfJoined returns the place that people have because they Joined, and who has it. Those who were touched otherwise are left out.
func (c *Changes) PlaceOfJoined(o *Organization) (place TeamRole, people []directory.Number) {
	group, ok := o.GroupByNumber(c.Joined.Group)
	if !ok {
		return place, nil
	}
	for _, team := range o.access.rules.LeadsTo(group).Teams {
		place = TeamRole{team.Team, team.Role}
	}
	if place.Team == "" {
		return place, nil
	}
	return place, slices.DeleteFunc(o.Led(c.Joined.Members), func(member directory.Number) bool {
		_, touched := c.People[member]
		return touched
	})
}

// touchConnection is called before a connection is put or deleted.
func (o *Organization) touchConnection(connection *directory.Connection) {
	if o.changes != nil {
		once(&o.changes.Connections, connection.ID, func() *directory.Connection {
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
	if o.changes == nil || o.changes.Touched {
		return
	}
	o.changes.Touched, o.changes.Record = true, before
	for phone := range phones.all(o) { // whose number counts is for the organization to say
		o.touchPerson(phone.User)
	}
}

// Retell has the feed tell of a user again.
func (o *Organization) Retell(user *directory.User) {
	if o.changes != nil {
		o.changes.Retold = append(o.changes.Retold, user)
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
	if s.changing == nil {
		s.changing = make(map[directory.OrganizationID]*Changes)
	}
	if s.changing[id] == nil {
		if last := len(s.spare) - 1; last >= 0 {
			s.changing[id], s.spare = s.spare[last], s.spare[:last]
		} else {
			s.changing[id] = new(Changes)
		}
	}
	return s.changing[id]
}

// keepChanges forgets what organizations note, and keeps some of the memory.
func (s *State) keepChanges() {
	for _, c := range s.changing { // any order: they are alike
		if len(s.spare) < 8 && c.empty() {
			s.spare = append(s.spare, c)
		}
	}
	clear(s.changing)
}

// Changed lists the organizations in which something was touched since AddEvents, by id.
func (s *State) Changed() (changed []*Organization) {
	for id, touched := range s.changing { // any order: sorted below
		if o, there := s.touched[id]; there && !touched.empty() {
			changed = append(changed, o)
		}
	}
	slices.SortFunc(changed, func(a, b *Organization) int { return cmp.Compare(a.record.ID, b.record.ID) })
	return changed
}

// Changes returns what was touched of an organization that Changed lists.
func (o *Organization) Changes() *Changes { return o.changes }

// Gone returns the organizations that were deleted since it was called last.
func (s *State) Gone() []*directory.Organization {
	gone := s.gone
	s.gone = nil
	return gone
}
