package feed

import (
	"cmp"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// Cause identifies the command that caused a set of events.
type Cause struct {
	Seq     uint64
	At      directory.Time
	Actor   string
	Request string
}

// AccessReduction describes the access that a user lost while remaining active.
type AccessReduction struct {
	Organization *state.Organization
	User         *directory.User
	Role         directory.RoleID // the user's previous built-in role, if the user was demoted; otherwise empty
	Roles        []directory.RoleID
	Teams        []LostTeam // teams that the user left or was demoted in
}

// LostTeam describes a team in which a user lost access, along with the user's previous role in that team.
type LostTeam struct {
	state.TeamRole
	state.TeamInfo
}

// Emit writes the events for all changes since the previous call. It returns the active users whose access was reduced.
func Emit(s *state.State, cause Cause) (reductions []AccessReduction) {
	ordinal := uint32(0)
	for _, o := range s.ChangedOrganizations() {
		e := emitter{organization: o, level: s.Level(), changes: o.Changes(), cause: cause, ordinal: ordinal}
		e.emitAllEvents()
		ordinal, reductions = e.ordinal, append(reductions, e.reductions...)
		s.AddEvents(o, e.rows)
	}
	for _, removed := range s.TakeDeletedOrganizations() {
		if move := s.LatestMove(removed.ID); move.State == directory.MoveLeft {
			s.AddEvents(nil, []*directory.EventRow{move.FinalEvent()})
			continue
		}
		s.AddEvents(nil, []*directory.EventRow{{
			EventPosition: directory.EventPosition{Seq: cause.Seq, Ordinal: ordinal, At: cause.At},
			Organization:  removed.ID,
			Kind:          directory.OrganizationDeleted,
			Actor:         cause.Actor,
			ID:            directory.ResourceID(removed.ID),
			Name:          removed.Name,
			Reference:     removed.ReferenceID,
		}})
		ordinal++
	}
	return reductions
}

// EmitExpired writes the events for records that were removed because they expired. The events get their own seq, as if
// a command had caused them.
func EmitExpired(s *state.State) {
	if len(s.ChangedOrganizations()) > 0 {
		Emit(s, Cause{Seq: s.NextSeq(), At: s.Timestamp(), Actor: directory.ActorRegion})
	}
}

// maxArrivalSize is the size of the largest organization for which EmitArrival writes individual events. Size is
// measured as the total number of users, groups and memberships.
const maxArrivalSize = 10_000

// EmitArrival writes the events for an organization that was loaded from an archive. The events of a large organization
// would not fit in the feed, so EmitArrival records a gap instead. The gap tells readers to fetch a new snapshot.
func EmitArrival(s *state.State, o *state.Organization, cause Cause) {
	e := emitter{organization: o, level: s.Level()}
	if o.Size() <= maxArrivalSize {
		e.changes = buildChangesFromScratch(o)
		e.emitAllEvents()
	} else {
		o.MarkEventsDropped(directory.EventPosition{Seq: cause.Seq, At: cause.At})
		e.ordinal++
		e.emitOrganization(nil)
	}
	for _, row := range e.rows { // set the cause last; otherwise the emitter would report the users as restored, not created
		row.Seq = cause.Seq
		row.At = cause.At
		row.Actor = cause.Actor
	}
	s.AddEvents(o, e.rows)
}

// SnapshotEvents returns the events that would be emitted if everything in the organization were created at the given time.
func SnapshotEvents(o *state.Organization, level uint64, at directory.Time) []*directory.EventRow {
	e := emitter{organization: o, level: level, changes: buildChangesFromScratch(o)}
	e.emitAllEvents()
	for _, row := range e.rows {
		row.At = at
	}
	return e.rows
}

// buildChangesFromScratch returns the changes needed to build the organization's current state from scratch.
func buildChangesFromScratch(o *state.Organization) *state.Changes {
	all := &state.Changes{
		RecordChanged: true,
		People:        make(map[directory.Number]*state.Person),
		Groups:        make(map[directory.Number]*directory.Group),
		Members:       make(map[state.MembershipKey]bool),
		Teams:         make(map[directory.TeamID]state.TeamInfo),
		Connections:   make(map[directory.ConnectionID]*directory.Connection),
	}
	for user := range o.AllUsers() {
		all.People[user.Number] = &state.Person{}
	}
	for group := range o.AllGroups() {
		all.Groups[group.Number] = nil
		for member := range o.MembersOf(group.Number) {
			all.Members[state.MembershipKey{Group: group.Number, Member: member}] = false
		}
	}
	for connection := range o.Connections() {
		all.Connections[connection.ID] = nil
	}
	for group := range o.EffectiveGroupsStartingAt("") {
		all.Teams[group.Team] = state.TeamInfo{}
	}
	for team := range o.StoredTeamsStartingAt("") {
		all.Teams[team.ID] = state.TeamInfo{}
	}
	return all
}

// emitter turns the changes of one organization into events. It emits creations and updates first, then memberships,
// and deletions last. A consumer that applies the events in order therefore never sees a member of a group or team that
// does not exist.
type emitter struct {
	organization *state.Organization
	level        uint64
	changes      *state.Changes
	cause        Cause
	ordinal      uint32
	rows         []*directory.EventRow
	reductions   []AccessReduction
}

func (e *emitter) nextPosition() directory.EventPosition {
	return directory.EventPosition{Seq: e.cause.Seq, Ordinal: e.ordinal, At: e.cause.At}
}

func (e *emitter) add(row *directory.EventRow) {
	row.Organization = e.organization.Record().ID
	row.EventPosition = e.nextPosition()
	row.Actor, row.Request = e.cause.Actor, e.cause.Request
	e.ordinal += uint32(row.EventCount())
	e.rows = append(e.rows, row)
}

func (e *emitter) emitAllEvents() {
	o, c := e.organization, e.changes
	if c.RecordChanged {
		e.emitOrganization(c.Record)
	}
	for _, request := range c.Submitted {
		e.add(&directory.EventRow{
			Kind: directory.ConnectionRequestSubmittedEvent, ID: directory.ResourceID(request.ID), Name: request.Issuer,
		})
	}
	for _, row := range c.Holds {
		e.add(&row)
	}
	e.emitConnections()
	numbers, after := e.emitChangedUsers()
	updates := cmp.Or(c.Updates, &state.PreparedUpdates{})
	e.emitUnchangedUsers(c.Republished, &updates.Republished)
	e.emitUnchangedUsers(e.findChangedDerivedEmails(numbers, after), &updates.DerivedEmails)
	groups, teams := sortedKeys(c.Groups), sortedKeys(c.Teams)
	for _, n := range groups {
		e.emitGroup(n, c.Groups[n])
	}
	for _, id := range teams {
		e.emitTeam(id, c.Teams[id])
	}
	e.emitGroupMembers()
	e.emitAccessChanges(numbers, after)
	for _, id := range teams {
		if c.Teams[id].Exists && !o.CurrentTeam(id).Exists {
			e.add(&directory.EventRow{
				Kind:      directory.TeamDeleted,
				ID:        directory.ResourceID(id),
				Name:      c.Teams[id].Name,
				Reference: e.teamReferenceID(id),
			})
		}
	}
	for _, n := range groups {
		if _, ok := o.GroupByNumber(n); !ok && c.Groups[n] != nil {
			e.add(newGroupEventRow(directory.GroupDeleted, c.Groups[n]))
		}
	}
	for i, n := range numbers {
		if before := c.People[n]; before.User != nil && after[i].User == nil {
			e.add(e.newUserEventRow(directory.UserDeleted, before))
		}
	}
	for _, session := range c.Sessions {
		e.add(&directory.EventRow{
			Kind:      directory.SessionEnded,
			ID:        directory.ResourceID(session.ID),
			Name:      string(session.User),
			Reference: e.userReferenceID(session.User),
		})
	}
	for _, user := range c.Erased {
		e.add(&directory.EventRow{
			Kind: directory.UserErased, Number: user.Number, ID: user.ID, Reference: e.userReferenceID(user.ID),
		})
	}
}

// sortedKeys returns the keys of m in ascending order. It does not allocate for an empty map, because most commands
// touch at most one record.
func sortedKeys[K cmp.Ordered, V any](m map[K]V) []K {
	if len(m) == 0 {
		return nil
	}
	keys := make([]K, 0, len(m))
	for key := range m { // any order: sorted below
		keys = append(keys, key)
	}
	slices.Sort(keys)
	return keys
}

func (e *emitter) emitOrganization(before *directory.Organization) {
	after := e.organization.Record()
	row := &directory.EventRow{
		Kind: directory.OrganizationCreated, ID: directory.ResourceID(after.ID), Name: after.Name, Suspended: after.Suspended,
	}
	if before != nil {
		row.Kind = directory.OrganizationUpdated
	}
	e.add(row)
}

// emitConnections emits events for connections that were created, deleted, enabled, disabled or switched to another
// issuer.
func (e *emitter) emitConnections() {
	for _, id := range sortedKeys(e.changes.Connections) {
		before := e.changes.Connections[id]
		after, exists := e.organization.Connection(id)
		row := &directory.EventRow{Kind: directory.ConnectionUpdated, ID: directory.ResourceID(id)}
		switch {
		case !exists && before == nil,
			exists && before != nil && before.Issuer == after.Issuer && before.Enabled == after.Enabled:
			continue
		case !exists:
			row.Kind = directory.ConnectionDeleted
			row.Name = before.Issuer
			row.Suspended = true
		case before == nil:
			row.Kind = directory.ConnectionCreated
			fallthrough
		default:
			row.Name, row.Suspended = after.Issuer, !after.Enabled
		}
		e.add(row)
	}
}

func (e *emitter) newUserEventRow(kind directory.EventKind, person *state.Person) *directory.EventRow {
	return &directory.EventRow{
		Kind:      kind,
		Number:    person.User.Number,
		ID:        person.User.ID,
		User:      e.shownUser(person),
		Phone:     person.Phone,
		Reference: e.userReferenceID(person.User.ID),
	}
}

// shownUser returns the record that a user's events carry. While the record may describe somebody else, they show the former person.
// Applications would otherwise store a new hire's data under a leaver's ID, where the new hire's erasure does not find it.
func (e *emitter) shownUser(person *state.Person) *directory.User {
	if person.Former == nil || e.level < levels.V0_43 {
		return person.User
	}
	shown, user := *person.Former, person.User
	shown.Active, shown.Restrictions, shown.Source = user.Active, user.Restrictions, user.Source
	shown.Modified, shown.Version = user.Modified, user.Version
	return &shown
}

// userReferenceID returns the user's reference ID. It never returns an ID that was reassigned to another user, because an
// application would then revoke the wrong user's access.
func (e *emitter) userReferenceID(id directory.ResourceID) string {
	return cmp.Or(e.organization.ReferenceID(directory.ReferenceUser, string(id)), e.changes.ErasedReferences[id])
}

func (e *emitter) teamReferenceID(id directory.TeamID) string {
	return e.organization.ReferenceID(directory.ReferenceTeam, string(id))
}

func newGroupEventRow(kind directory.EventKind, group *directory.Group) *directory.EventRow {
	return &directory.EventRow{Kind: kind, Number: group.Number, ID: group.ID, Name: group.DisplayName}
}

// emitChangedUsers returns the sorted numbers of the users whom the command has touched, and their current states.
func (e *emitter) emitChangedUsers() (numbers []directory.Number, after []*state.Person) {
	numbers = sortedKeys(e.changes.People)
	after = make([]*state.Person, len(numbers))
	for i, n := range numbers {
		after[i] = e.changes.CurrentPerson(e.organization, n)
		e.emitUser(e.changes.People[n], after[i])
	}
	return numbers, after
}

func (e *emitter) emitUser(before, after *state.Person) {
	if after.User == nil {
		return
	}
	hasSameValues := before.User == after.User && before.Reference == after.Reference && before.Phone == after.Phone
	if hasSameValues && (after.Phone == nil || e.isPhonePolicyUnchanged()) {
		return
	}
	kind := directory.UserUpdated
	switch {
	case before.User == nil && after.User.Created < e.cause.At:
		kind = directory.UserRestored
	case before.User == nil:
		kind = directory.UserCreated
	case before.User.Active && !after.User.Active:
		kind = directory.UserDeactivated
	case !before.User.Active && after.User.Active:
		kind = directory.UserActivated
	}
	e.add(e.newUserEventRow(kind, after))
}

// emitUnchangedUsers emits an update for each user whom applications see differently, although the record is the same. The prepared
// updates of other users take their places in between.
func (e *emitter) emitUnchangedUsers(users []*directory.User, prepared *state.UserUpdates) {
	for _, user := range users {
		e.ordinal += prepared.PlaceBefore(user, e.nextPosition())
		e.add(e.newUserEventRow(directory.UserUpdated, &state.Person{
			User: user, Former: e.organization.FormerPersonOf(user), Phone: e.organization.StoredPhone(user.Number),
		}))
	}
	e.ordinal += prepared.PlaceBefore(nil, e.nextPosition())
}

// isPhonePolicyUnchanged reports whether the command left the organization's phone policy unchanged. The policy
// determines the effective phone numbers.
func (e *emitter) isPhonePolicyUnchanged() bool {
	return e.changes.Record == nil || e.changes.Record.Phone == e.organization.Record().Phone
}

func (e *emitter) emitGroup(n directory.Number, before *directory.Group) {
	after, exists := e.organization.GroupByNumber(n)
	switch {
	case !exists:
	case before == nil:
		e.add(newGroupEventRow(directory.GroupCreated, after))
	case before.DisplayName != after.DisplayName:
		e.add(newGroupEventRow(directory.GroupUpdated, after))
	}
}

func (e *emitter) emitTeam(id directory.TeamID, before state.TeamInfo) {
	after := e.organization.CurrentTeam(id)
	row := &directory.EventRow{
		Kind: directory.TeamCreated, ID: directory.ResourceID(id), Name: after.Name, Reference: after.Reference,
	}
	switch {
	case !after.Exists || before == after:
		return
	case before.Exists:
		row.Kind = directory.TeamUpdated
	}
	e.add(row)
}

// emitGroupMembers emits events for the members that were added to or removed from each group.
func (e *emitter) emitGroupMembers() {
	if joined := e.changes.Joined; len(joined.Members) > 0 && len(e.changes.Members) == 0 {
		// Fast path: the only change is a list of new members for one group, and that list is already sorted.
		row := e.newMembershipEventRow(directory.GroupMemberAdded, joined.Group)
		row.People = slices.Clone(joined.Members)
		e.add(row)
		return
	}
	var added, removed []state.MembershipKey
	for _, number := range e.changes.Joined.Members {
		member := state.MembershipKey{Group: e.changes.Joined.Group, Member: number}
		if _, changed := e.changes.Members[member]; !changed {
			added = append(added, member)
		}
	}
	for member, wasMember := range e.changes.Members { // any order: emitMemberRows sorts the members
		switch isMember := e.organization.IsMember(member.Group, member.Member); {
		case isMember && !wasMember:
			added = append(added, member)
		case wasMember && !isMember:
			removed = append(removed, member)
		}
	}
	e.emitMemberRows(directory.GroupMemberAdded, added, state.MemberList{})
	e.emitMemberRows(directory.GroupMemberRemoved, removed, e.changes.Left)
}

// emitMemberRows emits one row for each group.
func (e *emitter) emitMemberRows(kind directory.EventKind, members []state.MembershipKey, prepared state.MemberList) {
	slices.SortFunc(members, func(a, b state.MembershipKey) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Member, b.Member))
	})
	var lists []state.MemberList
	for i, member := range members {
		if i == 0 || members[i-1].Group != member.Group {
			lists = append(lists, state.MemberList{Group: member.Group})
		}
		last := &lists[len(lists)-1]
		last.Members = append(last.Members, member.Member)
	}
	if len(prepared.Members) > 0 {
		i, found := slices.BinarySearchFunc(lists, prepared, func(a, b state.MemberList) int { return cmp.Compare(a.Group, b.Group) })
		if !found {
			lists = slices.Insert(lists, i, state.MemberList{Group: prepared.Group})
		}
		lists[i].Members = state.MergeNumbers(prepared.Members, lists[i].Members)
	}
	for _, list := range lists {
		row := e.newMembershipEventRow(kind, list.Group)
		row.People = list.Members
		e.add(row)
	}
}

// newMembershipEventRow returns a row for a membership event in the given group. It works even if the group has been
// deleted.
func (e *emitter) newMembershipEventRow(kind directory.EventKind, n directory.Number) *directory.EventRow {
	group, ok := e.organization.GroupByNumber(n)
	if !ok {
		group = e.changes.Groups[n]
	}
	return &directory.EventRow{Kind: kind, ID: group.ID, Name: group.DisplayName}
}

// accessChange is a change of a user's roles or team memberships.
type accessChange struct {
	kind   directory.EventKind
	team   directory.TeamID
	role   directory.RoleID
	roles  []directory.RoleID
	person directory.Number
	people []directory.Number // several users with the same change, in ascending order; if set, the person field is ignored
}

// compare orders changes so that identical changes for different users are adjacent.
func (a accessChange) compare(b accessChange) int {
	return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(a.team, b.team), cmp.Compare(a.role, b.role),
		slices.Compare(a.roles, b.roles))
}

// emitAccessChanges emits role and team membership events for the affected users. Users with the same change share one row.
func (e *emitter) emitAccessChanges(numbers []directory.Number, after []*state.Person) {
	changes := make([]accessChange, 0, len(numbers)) // Growing this list and the reductions would allocate five times their size.
	for i, n := range numbers {
		before, after, prevLen := e.changes.People[n], after[i], len(changes)
		if before.Role != after.Role || !slices.Equal(before.Roles, after.Roles) {
			changes = append(changes, accessChange{
				kind: directory.RoleChanged, role: after.Role, roles: after.Roles, person: n,
			})
		}
		diffTeams(before.Teams, after.Teams, func(kind directory.EventKind, team state.TeamRole) {
			changes = append(changes, accessChange{kind: kind, team: team.Team, role: team.Role, person: n})
		})
		if len(changes) > prevLen {
			e.recordAccessReduction(before, after)
		}
	}
	if teamRole, users := e.changes.ResolveJoinedMembers(e.organization); len(users) > 0 {
		changes = append(changes, accessChange{
			kind: directory.TeamMemberAdded, team: teamRole.Team, role: teamRole.Role, people: users,
		})
	}
	for _, row := range e.changes.Prepared {
		changes = append(changes, accessChange{
			kind: row.Kind, team: directory.TeamID(row.ID), role: row.Role, roles: row.Roles, people: row.People,
		})
	}
	slices.SortStableFunc(changes, accessChange.compare)
	for len(changes) > 0 {
		runLen := 1
		for runLen < len(changes) && changes[runLen].compare(changes[0]) == 0 {
			runLen++
		}
		row := &directory.EventRow{
			Kind: changes[0].kind, ID: directory.ResourceID(changes[0].team), Role: changes[0].role, Roles: changes[0].roles,
		}
		if changes[0].team != "" {
			row.Name, row.Reference = e.changes.LastKnownTeam(e.organization, changes[0].team).Name, e.teamReferenceID(changes[0].team)
		}
		row.People = collectPeople(changes[:runLen])
		e.add(row)
		changes = changes[runLen:]
	}
}

// collectPeople returns the users of some changes, which list single users in ascending order. The result has no spare capacity,
// because events are retained for a long time.
func collectPeople(changes []accessChange) []directory.Number {
	people := make([]directory.Number, 0, len(changes))
	for i := range changes {
		if changes[i].people != nil { // The sort is stable, so a list follows the single users.
			people = state.MergeNumbers(changes[i].people, people)
		} else {
			people = append(people, changes[i].person)
		}
	}
	return people
}

// recordAccessReduction records any access that an active user has lost.
func (e *emitter) recordAccessReduction(before, after *state.Person) {
	if before.User == nil || after.User == nil || !before.User.Active || !after.User.Active {
		return
	}
	reduction := AccessReduction{Organization: e.organization, User: after.User}
	if before.Role.Rank() > after.Role.Rank() {
		reduction.Role = before.Role
	}
	for _, role := range before.Roles {
		if !slices.Contains(after.Roles, role) {
			reduction.Roles = append(reduction.Roles, role)
		}
	}
	for _, team := range before.Teams {
		if !slices.ContainsFunc(after.Teams, func(now state.TeamRole) bool {
			return now.Team == team.Team && now.Role.Rank() >= team.Role.Rank()
		}) {
			reduction.Teams = append(reduction.Teams, LostTeam{team, e.changes.LastKnownTeam(e.organization, team.Team)})
		}
	}
	if reduction.Role != "" || len(reduction.Roles)+len(reduction.Teams) > 0 {
		if e.reductions == nil {
			e.reductions = make([]AccessReduction, 0, len(e.changes.People))
		}
		e.reductions = append(e.reductions, reduction)
	}
}

// diffTeams calls the emit function for each difference between the two lists. Both lists must be sorted by team.
func diffTeams(before, after []state.TeamRole, emit func(directory.EventKind, state.TeamRole)) {
	for len(before) > 0 || len(after) > 0 {
		switch {
		case len(after) == 0 || len(before) > 0 && before[0].Team < after[0].Team:
			emit(directory.TeamMemberRemoved, state.TeamRole{Team: before[0].Team})
			before = before[1:]
		case len(before) == 0 || after[0].Team < before[0].Team:
			emit(directory.TeamMemberAdded, after[0])
			after = after[1:]
		default:
			if before[0].Role != after[0].Role {
				emit(directory.TeamMemberChanged, after[0])
			}
			before, after = before[1:], after[1:]
		}
	}
}
