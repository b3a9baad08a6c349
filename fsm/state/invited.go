package state

import (
	"cmp"
	"hash/fnv"
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// Invited users sign in with their user name alone, so the region has an index of them. It leaves out all other users,
// who therefore cost nothing. The index occupies the region's record set for frameUser, which lets an organization
// update it like the region-wide index of a table.

// invitedRow is an entry in the index of invited users. It holds a hash instead of the user name. Comparisons are thus
// fast, and the row needs no update when the user's record is replaced.
type invitedRow struct {
	hash         uint32
	user         directory.Number
	organization directory.OrganizationID
}

func lessInvited(a, b invitedRow) bool {
	if a.hash != b.hash {
		return a.hash < b.hash
	}
	return a.organization < b.organization || a.organization == b.organization && a.user < b.user
}

func hashUserName(key string) uint32 {
	hash := fnv.New32a()
	hash.Write([]byte(key))
	return hash.Sum32()
}

func (o *Organization) invitedRowOf(user *directory.User) invitedRow {
	return invitedRow{hashUserName(user.UserNameKey), user.Number, o.record.ID}
}

func isInvited(user *directory.User) bool {
	return user != nil && user.Source == directory.SourceInvited
}

// invitedUsers returns the index of invited users from a region's record sets.
func (r *recordSets) invitedUsers() tree.Of[invitedRow] {
	if index, ok := r[frameUser].(tree.Of[invitedRow]); ok {
		return index
	}
	return tree.New(lessInvited)
}

// OrganizationsThatInvited iterates in ID order over the organizations that have an invited user with the given case-folded
// user name.
func (t *tables) OrganizationsThatInvited(key string) iter.Seq[*Organization] {
	return func(yield func(*Organization) bool) {
		index, next := t.sets.invitedUsers(), invitedRow{hash: hashUserName(key)}
		for {
			row, ok := index.FirstAtOrAfter(next)
			if !ok || row.hash != next.hash {
				return
			}
			next.organization = row.organization + "\x00" // visit each organization once, however many of its names collide
			if o, ok := t.Organization(row.organization); ok {
				if user, _ := o.UserByName(key); isInvited(user) && !yield(o) {
					return
				}
			}
		}
	}
}

// reindexInvitedUser updates the index when a user's record is replaced. Either record can be nil.
func (o *Organization) reindexInvitedUser(old, user *directory.User) {
	was, is := isInvited(old), isInvited(user)
	if !was && !is || was && is && old.UserNameKey == user.UserNameKey {
		return
	}
	index := o.parentSets.invitedUsers()
	if was {
		tree.Delete(&index, o.invitedRowOf(old))
	}
	if is {
		tree.Set(&index, o.invitedRowOf(user))
	}
	o.parentSets[frameUser] = index
}

func (o *Organization) appendInvitedRows(rows []invitedRow) []invitedRow {
	if o.UserCount(directory.SourceInvited) > 0 {
		for user := range o.UsersBySource(directory.SourceInvited, 0) {
			rows = append(rows, o.invitedRowOf(user))
		}
	}
	return rows
}

func (t *tables) allInvitedRows() (rows []invitedRow) {
	for o := range t.Organizations() {
		rows = o.appendInvitedRows(rows)
	}
	return rows
}

// indexLoadedInvitedUsers builds the index after a snapshot or an archive has been read. That is several times as fast as
// adding the users one by one.
func (s *State) indexLoadedInvitedUsers() { s.indexInvitedUsers(s.allInvitedRows()) }

// indexArrivingInvitedUsers copies the index that was built when the archive was read.
func (s *State) indexArrivingInvitedUsers(a *ArrivingOrganization) {
	s.indexInvitedUsers(slices.Collect(a.archiveState.sets.invitedUsers().All()))
}

func (s *State) indexInvitedUsers(rows []invitedRow) {
	index := s.sets.invitedUsers()
	tree.Fill(&index, rows, func(row invitedRow) uint64 { return uint64(row.hash) })
	s.sets[frameUser] = index
}

func (s *State) unindexInvitedUsers(o *Organization) {
	index, rows := s.sets.invitedUsers(), o.appendInvitedRows(nil)
	slices.SortFunc(rows, func(a, b invitedRow) int { return cmp.Compare(a.hash, b.hash) }) // deleting in order is faster
	for _, row := range rows {
		tree.Delete(&index, row)
	}
	s.sets[frameUser] = index
}

func (c *checker) checkInvitedUsers(v *View) {
	index, rows := v.sets.invitedUsers(), v.allInvitedRows()
	for _, row := range rows {
		assertIndexed(c, "invited users", index, row)
	}
	c.assertCount("invited users", index.Len(), len(rows))
}
