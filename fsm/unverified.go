package fsm

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// isEmailUnverified reports whether a user's primary email address is unverified after an update. Only the imported
// address can be unverified. If the user changes it and later gets it back, for example through a restore, it counts as
// unverified again.
func isEmailUnverified(o *state.Organization, old *directory.User, address string) bool {
	if address == old.Email() {
		return old.EmailUnverified
	}
	imported, ok := o.ImportRecord(old.ID)
	return ok && address != "" && imported.UnverifiedEmail == address
}

// clearUnverifiedEmail removes the unverified email address from a user's import record.
func clearUnverifiedEmail(o *state.Organization, id directory.ResourceID) {
	if imported, ok := o.ImportRecord(id); ok && imported.UnverifiedEmail != "" {
		next := *imported
		next.UnverifiedEmail = ""
		state.Imports.Put(o, &next)
	}
}

// markLinksVerified marks a user's account links as verified, if they were created through an unverified email address.
// It is called when an import reports that the address is now verified.
func markLinksVerified(o *state.Organization, id directory.ResourceID) {
	clearUnverifiedEmail(o, id)
	for _, link := range slices.Collect(o.LinksOf(id)) {
		if link.Unverified {
			next := *link
			next.Unverified = false
			state.Links.Put(o, &next)
		}
	}
	for _, retired := range o.RetiredLinksOf(id) {
		next := *retired
		next.Unverified = false
		state.RetiredLinks.Put(o, &next)
	}
}

// dropUnverifiedLinks deletes the account links that were created through an unverified email address, together with their
// sessions and groups, because they may belong to someone else. It is called when the real owner of the address takes over
// the user record.
func (tx *txn) dropUnverifiedLinks(o *state.Organization, user *directory.User) {
	clearUnverifiedEmail(o, user.ID)
	for _, link := range slices.Collect(o.LinksOf(user.ID)) {
		if link.Unverified {
			tx.endLink(o, link, directory.RetiredByMatch, false)
		}
	}
	for _, retired := range o.RetiredLinksOf(user.ID) {
		if retired.Unverified {
			state.RetiredLinks.Delete(o, retired)
		}
	}
}

// verifyEmailOnLocalSignIn marks the user's email address as verified and returns the updated user. A local sign-in
// (one without an identity provider) proves ownership of the address, because setting it up requires access to the
// mailbox.
func (tx *txn) verifyEmailOnLocalSignIn(o *state.Organization, user *directory.User) *directory.User {
	if !user.EmailUnverified {
		return user
	}
	tx.dropUnverifiedLinks(o, user)
	next := *user
	next.EmailUnverified = false
	next.Modified = tx.now
	next.Version = tx.seq
	o.PutUser(user, &next)
	return &next
}
