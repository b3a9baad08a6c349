package state

import (
	"cmp"
	"slices"
	"sync"

	"domicile/fsm/dedup"
	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// State is the writer's side of the tables. It has one owner, the FSM, which checks every rule before it calls a method
// here: the methods only keep the trees and their indexes in step.
type State struct {
	tables
	touched        map[directory.OrganizationID]*Organization // already copied since the last Publish
	pendingChanges map[directory.OrganizationID]*Changes      // since the last AddEvents
	deleted        []*directory.Organization                  // since then
	spare          []*Changes                                 // that are empty and used again
}

// New makes an empty ledger of one region and cluster.
func New(identity Identity) *State {
	return &State{tables: newTables(identity), touched: make(map[directory.OrganizationID]*Organization)}
}

// Publish returns a view of everything written so far. The cost is a few pointers per tree and per touched organization.
func (s *State) Publish() *View {
	clear(s.touched)
	s.recycleChanges()
	view := &View{s.tables}
	view.results = s.results.Freeze()
	tree.Publish()
	return view
}

// Begin advances the clock to the leader's stamp, which never goes back, and sweeps what has expired by then, a bounded
// number of rows at a time.
func (s *State) Begin(at directory.Time) {
	const maxExpiredResults = 32768
	s.at = max(s.at, at)
	s.results.DropExpired(s.at, maxExpiredResults)
	sweep(s, transactions, nil)
	sweep(s, Sessions, func(_ *Organization, session *directory.Session) { s.DeleteSession(session) })
	sweep(s, Tokens, nil)
	sweep(s, Attempts, nil)
	s.sweepMessages()
	sweep(s, StagedChanges, nil)
	sweep(s, DeletedUsers, s.EraseDeleted)
	sweep(s, erasedUsers, nil)
	sweep(s, tombstones, nil)
	sweep(s, Freezes, nil)
	sweep(s, ArchiveParts, nil)
	sweep(s, Moves, func(_ *Organization, move *directory.Move) { s.deleteFromRegionTables(move.Organization) })
	sweep(s, grants, s.expireGrant)
	sweep(s, Invitations, s.expireInvitation)
	s.sweepEvents()
	s.trimAllEvents()
}

// HasExpiredRecords reports whether the time of something is over that applications hear of once the next entry sweeps it.
func (t *tables) HasExpiredRecords(now directory.Time) bool {
	_, grant := grants.firstExpired(t, now)
	_, invitation := Invitations.firstExpired(t, now)
	_, user := DeletedUsers.firstExpired(t, now)
	_, session := Sessions.firstExpired(t, now)
	return grant || invitation || user || session
}

// NextSeq gives the next command its seq.
func (s *State) NextSeq() uint64 {
	s.seq++
	return s.seq
}

// SetLevel raises the behaviour level.
func (s *State) SetLevel(level uint64) { s.level = level }

// RememberedResult finds the result of a request that was applied before.
func (s *State) RememberedResult(id [16]byte) (dedup.Result, bool) { return s.results.Find(id) }

// Remember keeps a result until its deadline.
func (s *State) Remember(row dedup.Result) { s.results.Add(row) }

// Write returns an organization's data for changing; what published views hold stays as it is.
func (s *State) Write(id directory.OrganizationID) (*Organization, bool) {
	if o, ok := s.touched[id]; ok {
		return o, true
	}
	o, ok := s.Organization(id)
	if !ok {
		return nil, false
	}
	next := *o
	next.changes, next.parentSets = s.changesOf(id), &s.sets
	o = &next
	tree.Set(&s.organizations, organizationRow{id, o})
	s.touched[id] = o
	return o, true
}

// PutOrganization adds or replaces an organization's own record.
func (s *State) PutOrganization(org *directory.Organization) {
	o, ok := s.Write(org.ID)
	if !ok {
		o = s.newOrganization(org)
		o.changes = s.changesOf(org.ID)
		o.touchRecord(nil)
		s.touched[org.ID] = o
	} else {
		s.dropNames(o.record)
		o.touchRecord(o.record)
		o.record = org
	}
	tree.Set(&s.organizations, organizationRow{o.record.ID, o})
	tree.Set(&s.slugs, nameRow{org.Slug, org.ID})
	if org.ReferenceID != "" {
		tree.Set(&s.referenceIDs, nameRow{org.ReferenceID, org.ID})
	}
	for _, domain := range org.Domains {
		tree.Set(&s.domains, nameRow{domain, org.ID})
	}
}

func (s *State) dropNames(org *directory.Organization) {
	tree.Delete(&s.slugs, nameRow{name: org.Slug})
	tree.Delete(&s.referenceIDs, nameRow{name: org.ReferenceID})
	for _, domain := range org.Domains {
		tree.Delete(&s.domains, nameRow{name: domain})
	}
}

// DeleteOrganization removes an organization and everything in it.
func (s *State) DeleteOrganization(o *Organization) {
	s.dropNames(o.record)
	for session := range o.Sessions() {
		s.queueLogoutMessages(session)
	}
	Sessions.clear(o)
	for t := range tablesIn(organizationParts) {
		t.clear(o)
	}
	s.dropOrganizationMessages(o.record.ID)
	s.deleteFromRegionTables(o.record.ID)
	s.replaceEventsWithPlaceholders(o)
	tree.Delete(&s.organizations, organizationRow{id: o.record.ID})
	delete(s.touched, o.record.ID)
	if o.changes != nil {
		delete(s.pendingChanges, o.record.ID)
		s.deleted = append(s.deleted, o.record)
	}
}

// NextNumber gives out the organization's next user or group number.
func (o *Organization) NextNumber() directory.Number {
	n := o.next
	o.next++
	return n
}

// PutUser adds a user, or replaces old by it.
func (o *Organization) PutUser(old, user *directory.User) {
	if old != nil {
		o.dropUserKeys(old, user)
	}
	o.addUser(old, user)
}

func (o *Organization) addUser(old, user *directory.User) {
	o.touchPerson(user.Number)
	o.users.Set(user, old)
	if old == nil || !hasSameNames(old, user) {
		o.names.Put(user.Number, searchLine(user))
		if old != nil {
			tree.Delete(&o.sorted, sortedNameOf(old))
		}
		tree.Set(&o.sorted, sortedNameOf(user))
	}
	tree.Set(&o.usersByName, user)
	if user.ExternalID != "" {
		tree.Set(&o.usersByExternalID, user)
	}
	for _, email := range user.Emails {
		tree.Set(&o.usersByEmail, emailRow{email, user})
	}
}

// loadUsers adds the users of an organization that has none yet, as addUser does, but all at once: a node that starts waits for it.
func (o *Organization) loadUsers(users []*directory.User) {
	var indexes sync.WaitGroup
	indexes.Go(func() {
		tree.FillRecords(&o.users, users)
		byNumber := slices.SortedFunc(slices.Values(users), func(a, b *directory.User) int { return cmp.Compare(a.Number, b.Number) })
		o.names.Fill(func(yield func(directory.Number, string) bool) {
			for _, user := range byNumber {
				if !yield(user.Number, searchLine(user)) {
					return
				}
			}
		})
	})
	var external []*directory.User
	emails, sorted := make([]emailRow, 0, len(users)), make([]sortedName, 0, len(users))
	for _, user := range users {
		if user.ExternalID != "" {
			external = append(external, user)
		}
		for _, email := range user.Emails {
			emails = append(emails, emailRow{email, user})
		}
		sorted = append(sorted, sortedNameOf(user))
	}
	tree.Fill(&o.usersByName, users, func(user *directory.User) uint64 { return tree.Rank(user.UserNameKey) })
	tree.Fill(&o.usersByExternalID, external, func(user *directory.User) uint64 { return tree.Rank(user.ExternalID) })
	tree.Fill(&o.usersByEmail, emails, func(row emailRow) uint64 { return tree.Rank(row.email) })
	tree.Fill(&o.sorted, sorted, func(row sortedName) uint64 { return tree.Rank(row.name) })
	indexes.Wait()
}

// dropUserKeys removes old's index rows that user will not overwrite.
func (o *Organization) dropUserKeys(old, user *directory.User) {
	if user == nil || old.UserNameKey != user.UserNameKey {
		tree.Delete(&o.usersByName, old)
	}
	if old.ExternalID != "" && (user == nil || old.ExternalID != user.ExternalID) {
		tree.Delete(&o.usersByExternalID, old)
	}
	for _, email := range old.Emails {
		if user == nil || !slices.Contains(user.Emails, email) {
			tree.Delete(&o.usersByEmail, emailRow{email, old})
		}
	}
}

// DeleteUser removes a user, its memberships, links and sessions. The caller gives the groups that lost a member a new
// version.
func (s *State) DeleteUser(o *Organization, user *directory.User) {
	o.touchPerson(user.Number)
	s.DeleteSessionsOf(o, user.Number, nil)
	Links.deleteAll(o, o.LinksOf(user.ID))
	o.removeFromAllGroups(user.Number)
	o.dropUserKeys(user, nil)
	o.names.Put(user.Number, "")
	tree.Delete(&o.sorted, sortedNameOf(user))
	o.users.Delete(user)
}

// PutGroup adds a group, or replaces old by it. It fills in the group's team.
func (o *Organization) PutGroup(old, group *directory.Group) {
	if old != nil && old.DisplayNameKey != group.DisplayNameKey {
		tree.Delete(&o.groupsByName, old)
	}
	if old != nil && old.ExternalID != "" && old.ExternalID != group.ExternalID {
		tree.Delete(&o.groupsByExternalID, old)
	}
	switch {
	case old != nil:
		group.Team = old.Team
	case group.Source == directory.SourceSCIM:
		group.Team = directory.AutomaticTeam(o.record.ID, group.Origin())
		tree.Set(&o.access.groups, teamRow{group.Team, group.Number})
	}
	o.touchGroup(old, group)
	o.groups.Set(group, old)
	tree.Set(&o.groupsByName, group)
	if group.ExternalID != "" {
		tree.Set(&o.groupsByExternalID, group)
	}
}

// DeleteGroup removes a group and the memberships on both of its sides. The caller gives the groups that it was in a new
// version.
func (o *Organization) DeleteGroup(group *directory.Group) {
	o.touchGroup(group, nil)
	for _, member := range slices.Collect(o.MembersOf(group.Number)) {
		o.RemoveMember(group.Number, member)
	}
	o.removeFromAllGroups(group.Number)
	o.deleteImport(group.ID)
	tree.Delete(&o.access.groups, teamRow{team: group.Team})
	o.groups.Delete(group)
	tree.Delete(&o.groupsByName, group)
	if group.ExternalID != "" {
		tree.Delete(&o.groupsByExternalID, group)
	}
}
