package fsm

import (
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// trimStoredUsers removes the white space that SCIM could leave around names and addresses before
// v0.44. It stops nobody: two users who turn out to share an address become twins.
func (tx *txn) trimStoredUsers(found *state.Organization) {
	writable := func() *state.Organization {
		o, _ := tx.state.WritableOrganization(found.Record().ID)
		return o
	}
	var active, inactive []*directory.User
	for user := range found.AllUsers() {
		switch {
		case trimUser(user) == user:
		case user.IsActiveAtSource():
			active = append(active, user)
		default:
			inactive = append(inactive, user)
		}
	}
	for _, user := range slices.Concat(active, inactive) { // A leaver must not get the name of a present user.
		tx.trimExistingUser(writable(), user)
	}
	for _, deleted := range slices.Collect(found.DeletedUsers()) {
		if user := trimUser(deleted.User); user != deleted.User {
			next := *deleted
			next.User = user
			state.DeletedUsers.Put(writable(), &next)
			tx.rememberIfBlocked(writable(), user)
		}
	}
	for _, absence := range slices.Collect(found.Absences()) {
		if user := trimUser(absence.Former); user != absence.Former {
			next := *absence
			next.Former = user
			writable().PutAbsence(&next)
		}
	}
	tx.state.AddTrimmedFormerNames(found)
	tx.state.TrimSyncFailureNames(found)
}

// trimExistingUser keeps a user name whose trimmed form belongs to another user.
func (tx *txn) trimExistingUser(o *state.Organization, old *directory.User) {
	next := trimUser(old)
	if holder, taken := o.UserByName(next.UserNameKey); taken && holder.ID != old.ID {
		next.UserName, next.UserNameKey = old.UserName, old.UserNameKey
		o.NotePaddedUser(old.ID)
	}
	if equalUsers(old, next) {
		return
	}
	next.Modified, next.Version = tx.now, tx.seq
	o.PutUser(old, next)
	tx.rememberIfBlocked(o, next)
}

func (tx *txn) rememberIfBlocked(o *state.Organization, user *directory.User) {
	if o.HasBlock(user.ID) {
		tx.state.RememberBlockedPerson(o, user)
	}
}

// trimUser returns a trimmed copy of a user, or the same record if there is nothing to trim.
func trimUser(user *directory.User) *directory.User {
	if !directory.MayBePadded(user.UserNameKey, user.DisplayName, user.Emails) {
		return user
	}
	next, f := *user, command.UserFieldsOf(user).Trimmed()
	next.UserName, next.UserNameKey, next.DisplayName, next.Emails = f.UserName, f.UserNameKey, f.DisplayName, f.Emails
	if equalUsers(user, &next) {
		return user
	}
	return &next
}
