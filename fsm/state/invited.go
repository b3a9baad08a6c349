package state

import (
	"crypto/sha256"
	"encoding/binary"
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

// hashUserName uses SHA-256, so that nobody can cheaply choose many names that collide.
func hashUserName(key string) uint32 {
	sum := sha256.Sum256([]byte(key))
	return binary.BigEndian.Uint32(sum[:])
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
		hash := hashUserName(key)
		for row := range tree.From(t.sets.invitedUsers(), invitedRow{hash: hash}) {
			if row.hash != hash {
				return
			}
			o, ok := t.Organization(row.organization)
			if !ok {
				continue
			}
			if user, ok := o.UserByName(key); ok && isInvited(user) && user.Number == row.user && !yield(o) {
				return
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

// loadInvitedUsers is a bulk version of reindexInvitedUser, for new users.
func (o *Organization) loadInvitedUsers(users []*directory.User) {
	var rows []invitedRow
	for _, user := range users {
		if isInvited(user) {
			rows = append(rows, o.invitedRowOf(user))
		}
	}
	o.parentSets.addInvitedUsers(rows)
}

// addArrivingInvitedUsers copies the index that was built when the archive was read.
func (s *State) addArrivingInvitedUsers(a *ArrivingOrganization) {
	s.sets.addInvitedUsers(slices.Collect(a.archiveState.sets.invitedUsers().All()))
}

func (r *recordSets) addInvitedUsers(rows []invitedRow) {
	if len(rows) > 0 {
		index := r.invitedUsers()
		tree.Fill(&index, rows, func(row invitedRow) uint64 { return uint64(row.hash) })
		r[frameUser] = index
	}
}

func (s *State) unindexInvitedUsers(o *Organization) {
	index := s.sets.invitedUsers()
	for user := range o.UsersBySource(directory.SourceInvited, 0) {
		tree.Delete(&index, o.invitedRowOf(user))
	}
	s.sets[frameUser] = index
}

func (c *checker) checkInvitedUsers(v *View) {
	index, count := v.sets.invitedUsers(), 0
	for o := range v.Organizations() {
		for user := range o.UsersBySource(directory.SourceInvited, 0) {
			assertIndexed(c, "invited users", index, o.invitedRowOf(user))
			count++
		}
	}
	c.assertCount("invited users", index.Len(), count)
}
