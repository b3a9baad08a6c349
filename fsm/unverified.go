package fsm

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// isEmailUnverified reports whether a changed user's primary address is unverified. The mark belongs to the imported address, so it also
// returns when that address does, as in a restore.
func isEmailUnverified(o *state.Organization, old *directory.User, address string) bool {
	if address == old.Email() {
		return old.EmailUnverified
	}
	imported, ok := o.Imported(old.ID)
	return ok && address != "" && imported.UnverifiedEmail == address
}

// clearUnverifiedEmail removes the record of a user's unverified address.
func clearUnverifiedEmail(o *state.Organization, id directory.ResourceID) {
	if imported, ok := o.Imported(id); ok && imported.UnverifiedEmail != "" {
		next := *imported
		next.UnverifiedEmail = ""
		state.Imports.Put(o, &next)
	}
}

// markLinksVerified is for a source that has verified the address after all: the accounts that came with it are the person's own.
func markLinksVerified(o *state.Organization, id directory.ResourceID) {
	clearUnverifiedEmail(o, id)
	for _, link := range slices.Collect(o.LinksOf(id)) {
		if link.Unverified {
			next := *link
			next.Unverified = false
			state.Links.Put(o, &next)
		}
	}
}

// dropUnverifiedLinks is for a user whom the real holder of the address takes over. The accounts that came with the unverified address may
// be a stranger's, so their links and sessions end.
func (tx *txn) dropUnverifiedLinks(o *state.Organization, user *directory.User) {
	clearUnverifiedEmail(o, user.ID)
	for _, link := range slices.Collect(o.LinksOf(user.ID)) {
		if link.Unverified {
			state.Links.Delete(o, link)
			tx.state.DeleteSessionsOf(o, user.Number, func(s *directory.Session) bool { return s.Connection == link.Connection })
		}
	}
}

// verifyEmailOnLocalSignIn returns the user after a local sign-in, which only the holder of the mailbox can have set up.
func (tx *txn) verifyEmailOnLocalSignIn(o *state.Organization, user *directory.User) *directory.User {
	if !user.EmailUnverified {
		return user
	}
	tx.dropUnverifiedLinks(o, user)
	next := *user
	next.EmailUnverified, next.Modified, next.Version = false, tx.now, tx.seq
	o.PutUser(user, &next)
	return &next
}
