package feed

import (
	"cmp"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// Cause says why events are: the command that changed something.
type Cause struct {
	Seq     uint64
	At      directory.Time
	Actor   string
	Request string
}

// Less is what somebody who is active all along has no more.
type Less struct {
	Organization *state.Organization
	User         *directory.User
	Role         directory.RoleID // of the ranked ones, and empty where there is as high a one
	Roles        []directory.RoleID
	Teams        []LessTeam // left, or with a lower role
}

// LessTeam is a team that somebody was in, and the role there.
type LessTeam struct {
	state.TeamRole
	state.Place
}

// Tell writes the events of all that was touched since it was called last. It returns who may do less than before.
func Tell(s *state.State, cause Cause) (less []Less) {
	ordinal := uint32(0)
	for _, o := range s.Changed() {
		t := telling{organization: o, changes: o.Changes(), cause: cause, ordinal: ordinal}
		t.tell()
		ordinal, less = t.ordinal, append(less, t.less...)
		s.AddEvents(o, t.rows)
	}
	for _, gone := range s.Gone() {
		if move := s.Move(gone.ID); move.State == directory.MoveLeft {
			s.AddEvents(nil, []*directory.EventRow{move.Event()})
			continue
		}
		s.AddEvents(nil, []*directory.EventRow{{
			EventPosition: directory.EventPosition{Seq: cause.Seq, Ordinal: ordinal, At: cause.At}, Organization: gone.ID,
			Kind: directory.OrganizationDeleted, Actor: cause.Actor, ID: directory.ResourceID(gone.ID), Name: gone.Name, Reference: gone.ReferenceID,
		}})
		ordinal++
	}
	return less
}

// TellSwept writes the events of what was swept because its time was over. They have a seq of their own, as if a command had done it.
func TellSwept(s *state.State) {
	if len(s.Changed()) > 0 {
		Tell(s, Cause{Seq: s.NextSeq(), At: s.At(), Actor: "region"})
	}
}

// maxTold is the size of the largest arrival that events tell of, in users, groups and memberships.
const maxTold = 10_000

// TellArrival writes the events of an organization that came whole. Of a large one they would not fit the feed, which has a gap then: its
// readers take a new snapshot.
func TellArrival(s *state.State, o *state.Organization, cause Cause) {
	t := telling{organization: o}
	if o.Size() <= maxTold {
		t.changes = allNew(o)
		t.tell()
	} else {
		o.LoseEvents(directory.EventPosition{Seq: cause.Seq, At: cause.At})
		t.ordinal++
		t.record(nil)
	}
	for _, row := range t.rows { // only now, or people who are older than the cause would be told as restored
		row.Seq, row.At, row.Actor = cause.Seq, cause.At, cause.Actor
	}
	s.AddEvents(o, t.rows)
}

// Snapshot returns what would be told if everything in an organization were new, as of a time.
func Snapshot(o *state.Organization, at directory.Time) []*directory.EventRow {
	t := telling{organization: o, changes: allNew(o)}
	t.tell()
	for _, row := range t.rows {
		row.At = at
	}
	return t.rows
}

// allNew returns changes by which nothing was there before.
func allNew(o *state.Organization) *state.Changes {
	all := &state.Changes{
		Touched: true, People: make(map[directory.Number]*state.Person), Groups: make(map[directory.Number]*directory.Group),
		Members: make(map[state.Member]bool), Teams: make(map[directory.TeamID]state.Place),
		Connections: make(map[directory.ConnectionID]*directory.Connection),
	}
	for user := range o.AllUsers() {
		all.People[user.Number] = &state.Person{}
	}
	for group := range o.AllGroups() {
		all.Groups[group.Number] = nil
		for member := range o.MembersOf(group.Number) {
			all.Members[state.Member{Group: group.Number, Member: member}] = false
		}
	}
	for connection := range o.Connections() {
		all.Connections[connection.ID] = nil
	}
	for group := range o.LeadingGroupsFromName("") {
		all.Teams[group.Team] = state.Place{}
	}
	for team := range o.KeptTeamsFromName("") {
		all.Teams[team.ID] = state.Place{}
	}
	return all
}

// telling turns the changes of one organization into events: first what comes, then who is where, then what goes. So somebody who applies
// them in their order never meets a member of a group or team that is not there.
type telling struct {
	organization *state.Organization
	changes      *state.Changes
	cause        Cause
	ordinal      uint32
	rows         []*directory.EventRow
	less         []Less
}

func (t *telling) add(row *directory.EventRow) {
	row.Organization = t.organization.Record().ID
	row.EventPosition = directory.EventPosition{Seq: t.cause.Seq, Ordinal: t.ordinal, At: t.cause.At}
	row.Actor, row.Request = t.cause.Actor, t.cause.Request
	t.ordinal += uint32(row.Events())
	t.rows = append(t.rows, row)
}

func (t *telling) tell() {
	o, c := t.organization, t.changes
	if c.Touched {
		t.record(c.Record)
	}
	t.connections()
	numbers := sorted(c.People)
	after := make([]*state.Person, len(numbers))
	for i, n := range numbers {
		after[i] = c.PersonNow(o, n)
		t.came(c.People[n], after[i])
	}
	for _, user := range c.Retold {
		t.add(t.userRow(directory.UserUpdated, &state.Person{User: user, Phone: o.OwnPhone(user.Number)}))
	}
	groups, teams := sorted(c.Groups), sorted(c.Teams)
	for _, n := range groups {
		t.group(n, c.Groups[n])
	}
	for _, id := range teams {
		t.team(id, c.Teams[id])
	}
	t.members()
	t.access(numbers, after)
	for _, id := range teams {
		if c.Teams[id].Exists && !o.PlaceNow(id).Exists {
			t.add(&directory.EventRow{Kind: directory.TeamDeleted, ID: directory.ResourceID(id), Name: c.Teams[id].Name, Reference: t.teamReference(id)})
		}
	}
	for _, n := range groups {
		if _, there := o.GroupByNumber(n); !there && c.Groups[n] != nil {
			t.add(groupRow(directory.GroupDeleted, c.Groups[n]))
		}
	}
	for i, n := range numbers {
		if before := c.People[n]; before.User != nil && after[i].User == nil {
			t.add(t.userRow(directory.UserDeleted, before))
		}
	}
	for _, session := range c.Sessions {
		t.add(&directory.EventRow{Kind: directory.SessionEnded, ID: directory.ResourceID(session.ID), Name: string(session.User), Reference: t.userReference(session.User)})
	}
	for _, user := range c.Erased {
		t.add(&directory.EventRow{Kind: directory.UserErased, Number: user.Number, ID: user.ID, Reference: t.userReference(user.ID)})
	}
}

// sorted returns the keys in order. Most commands touch one thing or none.
func sorted[K cmp.Ordered, V any](of map[K]V) []K {
	if len(of) == 0 {
		return nil
	}
	keys := make([]K, 0, len(of))
	for key := range of { // any order: sorted below
		keys = append(keys, key)
	}
	slices.Sort(keys)
	return keys
}

func (t *telling) record(before *directory.Organization) {
	after := t.organization.Record()
	row := &directory.EventRow{Kind: directory.OrganizationCreated, ID: directory.ResourceID(after.ID), Name: after.Name, Suspended: after.Suspended}
	if before != nil {
		row.Kind = directory.OrganizationUpdated
	}
	t.add(row)
}

// connections tells how people can sign in: through which issuers.
func (t *telling) connections() {
	for _, id := range sorted(t.changes.Connections) {
		before := t.changes.Connections[id]
		after, there := t.organization.Connection(id)
		row := &directory.EventRow{Kind: directory.ConnectionUpdated, ID: directory.ResourceID(id)}
		switch {
		case !there && before == nil, there && before != nil && before.Issuer == after.Issuer && before.Enabled == after.Enabled:
			continue
		case !there:
			row.Kind, row.Name, row.Suspended = directory.ConnectionDeleted, before.Issuer, true
		case before == nil:
			row.Kind = directory.ConnectionCreated
			fallthrough
		default:
			row.Name, row.Suspended = after.Issuer, !after.Enabled
		}
		t.add(row)
	}
}

func (t *telling) userRow(kind directory.EventKind, who *state.Person) *directory.EventRow {
	return &directory.EventRow{Kind: kind, Number: who.User.Number, ID: who.User.ID, User: who.User, Phone: who.Phone, Reference: t.userReference(who.User.ID)}
}

// userReference is never the reference id that somebody has passed on: an application would end the successor's access by it.
func (t *telling) userReference(id directory.ResourceID) string {
	return cmp.Or(t.organization.ReferenceID(directory.OfUser, string(id)), t.changes.Forgotten[id])
}

func (t *telling) teamReference(id directory.TeamID) string {
	return t.organization.ReferenceID(directory.OfTeam, string(id))
}

func groupRow(kind directory.EventKind, group *directory.Group) *directory.EventRow {
	return &directory.EventRow{Kind: kind, Number: group.Number, ID: group.ID, Name: group.DisplayName}
}

func (t *telling) came(before, after *state.Person) {
	kind := directory.UserUpdated
	switch {
	case after.User == nil || before.User == after.User && before.Reference == after.Reference && before.Phone == after.Phone && (after.Phone == nil || t.samePhones()):
		return
	case before.User == nil && after.User.Created < t.cause.At:
		kind = directory.UserRestored
	case before.User == nil:
		kind = directory.UserCreated
	case before.User.Active && !after.User.Active:
		kind = directory.UserDeactivated
	case !before.User.Active && after.User.Active:
		kind = directory.UserActivated
	}
	t.add(t.userRow(kind, after))
}

// samePhones reports whether the same telephone numbers count as before.
func (t *telling) samePhones() bool {
	return t.changes.Record == nil || t.changes.Record.Phone == t.organization.Record().Phone
}

func (t *telling) group(n directory.Number, before *directory.Group) {
	after, there := t.organization.GroupByNumber(n)
	switch {
	case !there:
	case before == nil:
		t.add(groupRow(directory.GroupCreated, after))
	case before.DisplayName != after.DisplayName:
		t.add(groupRow(directory.GroupUpdated, after))
	}
}

func (t *telling) team(id directory.TeamID, before state.Place) {
	after := t.organization.PlaceNow(id)
	row := &directory.EventRow{Kind: directory.TeamCreated, ID: directory.ResourceID(id), Name: after.Name, Reference: after.Reference}
	switch {
	case !after.Exists || before == after:
		return
	case before.Exists:
		row.Kind = directory.TeamUpdated
	}
	t.add(row)
}

// members tells who came into which group and who left, by group.
func (t *telling) members() {
	if joined := t.changes.Joined; len(joined.Members) > 0 && len(t.changes.Members) == 0 { // they may be many, and are in order
		row := t.membersRow(directory.GroupMemberAdded, joined.Group)
		row.People = slices.Clone(joined.Members)
		t.add(row)
		return
	}
	var came, left []state.Member
	for _, number := range t.changes.Joined.Members {
		member := state.Member{Group: t.changes.Joined.Group, Member: number}
		if _, left := t.changes.Members[member]; !left {
			came = append(came, member)
		}
	}
	for member, was := range t.changes.Members { // any order: membersOf sorts
		switch is := t.organization.IsMember(member.Group, member.Member); {
		case is && !was:
			came = append(came, member)
		case was && !is:
			left = append(left, member)
		}
	}
	t.membersOf(directory.GroupMemberAdded, came)
	t.membersOf(directory.GroupMemberRemoved, left)
}

func (t *telling) membersOf(kind directory.EventKind, members []state.Member) {
	slices.SortFunc(members, func(a, b state.Member) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Member, b.Member))
	})
	var row *directory.EventRow
	for i, member := range members {
		if i == 0 || members[i-1].Group != member.Group {
			if row != nil {
				t.add(row)
			}
			row = t.membersRow(kind, member.Group)
		}
		row.People = append(row.People, member.Member)
	}
	if row != nil {
		t.add(row)
	}
}

// membersRow is about members of a group, which may be gone.
func (t *telling) membersRow(kind directory.EventKind, n directory.Number) *directory.EventRow {
	group, there := t.organization.GroupByNumber(n)
	if !there {
		group = t.changes.Groups[n]
	}
	return &directory.EventRow{Kind: kind, ID: group.ID, Name: group.DisplayName}
}

// accessChange is what happened to somebody's access.
type accessChange struct {
	kind   directory.EventKind
	team   directory.TeamID
	role   directory.RoleID
	roles  []directory.RoleID
	person directory.Number
	joined []directory.Number // those whom it happened to by joining a group, in place of one person
}

// compare orders changes so that those that are alike stand together.
func (a accessChange) compare(b accessChange) int {
	return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(a.team, b.team), cmp.Compare(a.role, b.role), slices.Compare(a.roles, b.roles))
}

// access tells what the people who were touched may do now, those with the same change together.
func (t *telling) access(numbers []directory.Number, after []*state.Person) {
	var changes []accessChange
	for i, n := range numbers {
		before, after, known := t.changes.People[n], after[i], len(changes)
		if before.Role != after.Role || !slices.Equal(before.Roles, after.Roles) {
			changes = append(changes, accessChange{kind: directory.RoleChanged, role: after.Role, roles: after.Roles, person: n})
		}
		compareTeams(before.Teams, after.Teams, func(kind directory.EventKind, team state.TeamRole) {
			changes = append(changes, accessChange{kind: kind, team: team.Team, role: team.Role, person: n})
		})
		if len(changes) > known {
			t.compare(before, after)
		}
	}
	if place, people := t.changes.PlaceOfJoined(t.organization); len(people) > 0 {
		changes = append(changes, accessChange{kind: directory.TeamMemberAdded, team: place.Team, role: place.Role, joined: people})
	}
	slices.SortStableFunc(changes, accessChange.compare)
	for len(changes) > 0 {
		alike := 1
		for alike < len(changes) && changes[alike].compare(changes[0]) == 0 {
			alike++
		}
		row := &directory.EventRow{Kind: changes[0].kind, ID: directory.ResourceID(changes[0].team), Role: changes[0].role, Roles: changes[0].roles}
		if changes[0].team != "" {
			row.Name, row.Reference = t.place(changes[0].team).Name, t.teamReference(changes[0].team)
		}
		people := alike
		for i := range alike {
			people += max(0, len(changes[i].joined)-1)
		}
		row.People = make([]directory.Number, 0, people) // events are kept for long
		for i := range alike {
			if changes[i].joined != nil {
				row.People = append(row.People, changes[i].joined...)
			} else {
				row.People = append(row.People, changes[i].person)
			}
		}
		slices.Sort(row.People)
		t.add(row)
		changes = changes[alike:]
	}
}

// compare notes what somebody has no more.
func (t *telling) compare(before, after *state.Person) {
	if before.User == nil || after.User == nil || !before.User.Active || !after.User.Active {
		return
	}
	less := Less{Organization: t.organization, User: after.User}
	if before.Role.Rank() > after.Role.Rank() {
		less.Role = before.Role
	}
	for _, role := range before.Roles {
		if !slices.Contains(after.Roles, role) {
			less.Roles = append(less.Roles, role)
		}
	}
	for _, team := range before.Teams {
		if !slices.ContainsFunc(after.Teams, func(now state.TeamRole) bool { return now.Team == team.Team && now.Role.Rank() >= team.Role.Rank() }) {
			less.Teams = append(less.Teams, LessTeam{team, t.place(team.Team)})
		}
	}
	if less.Role != "" || len(less.Roles)+len(less.Teams) > 0 {
		t.less = append(t.less, less)
	}
}

// place is a team as it is called now, or was if it is gone.
func (t *telling) place(id directory.TeamID) state.Place {
	if now := t.organization.PlaceNow(id); now.Exists {
		return now
	}
	return t.changes.Teams[id]
}

// compareTeams tells what is different in two lists, which are sorted.
func compareTeams(before, after []state.TeamRole, tell func(directory.EventKind, state.TeamRole)) {
	for len(before) > 0 || len(after) > 0 {
		switch {
		case len(after) == 0 || len(before) > 0 && before[0].Team < after[0].Team:
			tell(directory.TeamMemberRemoved, state.TeamRole{Team: before[0].Team})
			before = before[1:]
		case len(before) == 0 || after[0].Team < before[0].Team:
			tell(directory.TeamMemberAdded, after[0])
			after = after[1:]
		default:
			if before[0].Role != after[0].Role {
				tell(directory.TeamMemberChanged, after[0])
			}
			before, after = before[1:], after[1:]
		}
	}
}
