package importer

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
)

const trustHint = "if you trust the source system's unverified email addresses, use --trust-emails"

// findUserByNameOrEmail returns the existing user with the row's username or email address, or nil. It is the fallback when a
// row's IDs do not match any user.
func (p *Part) findUserByNameOrEmail(r *personRow) (*directory.User, error) {
	o := p.currentOrg()
	if user, ok := o.UserByName(r.UserNameKey); ok {
		// A username that is not an email address is unique only within its identity provider, so a match may be a
		// different person.
		provisioned := r.SCIMID != "" && (user.Source == directory.SourceSCIM || user.Email() == "")
		if !provisioned && directory.EmailDomain(r.UserNameKey) == "" && !slices.Contains(user.Emails, r.email()) {
			return nil, conflictErrorf("this user name belongs to an existing user who may be a different person. If they are the same person, set the existing user's reference ID to this row's ID")
		}
		return user, nil
	}
	if len(r.Emails) == 0 {
		return nil, nil
	}
	// An identity provider may have several users with the same email address.
	users := slices.DeleteFunc(slices.Collect(o.UsersByEmail(r.email())), func(u *directory.User) bool {
		return r.SCIMID != "" && (u.Source == directory.SourceSCIM || u.Source == directory.SourceRoot) ||
			u.Email() != r.email()
	})
	switch {
	case len(users) > 1:
		return nil, conflictErrorf("several existing users have this email address")
	case len(users) == 1:
		return users[0], nil
	case r.SCIMID == "" && len(findDeletedUsers(o, r.email())) > 0:
		return nil, conflictErrorf("a user with this email address was deleted from this organization")
	}
	return nil, nil
}

// checkEmailMatch rejects a match by email address if that address is unverified in the row or in the user's record.
func (p *Part) checkEmailMatch(user *directory.User, r *personRow) error {
	switch {
	case user.EmailUnverified && p.wasImportedFromRow(user, r):
		return nil
	case r.isUnverified():
		return conflictErrorf("the email address is unverified and belongs to an existing user; " + trustHint)
	case user.EmailUnverified && !p.shouldHandOverToIdP(user, r):
		return conflictErrorf("this unverified email address belongs to a previously imported user who may be a different person. Erase that user or change their email address")
	}
	return nil
}

// wasImportedFromRow reports whether an earlier import created the user from this row. It applies only to rows without
// IDs. The row's accounts must be exactly the user's linked accounts. Otherwise, the import could link an unrelated
// account, which could then sign in as the user.
func (p *Part) wasImportedFromRow(user *directory.User, r *personRow) bool {
	o := p.currentOrg()
	return r.EmailUnverified != nil &&
		r.ID+r.ReferenceID+r.SCIMID+o.ReferenceID(directory.ReferenceUser, string(user.ID)) == "" &&
		collections.Count(o.LinksOf(user.ID)) == len(r.Accounts) &&
		!slices.ContainsFunc(r.Accounts, func(account api.ImportAccount) bool { return !p.isLinked(user, account) })
}

// checkNotDeprovisioned rejects a new, active user if the identity provider deleted or deactivated a user with the same
// name or email address. The two may be the same person even if their IDs differ, because the IDs in the import file
// may be outdated.
func (p *Part) checkNotDeprovisioned(r *personRow) error {
	o := p.currentOrg()
	for _, name := range []string{r.UserNameKey, r.email()} {
		if name == "" || !r.Active {
			continue
		}
		if slices.ContainsFunc(findDeletedUsers(o, name), mayBeDeprovisioned) {
			return conflictErrorf("a user with this name or email address was deleted by the identity provider; provision the user again through the identity provider")
		}
		users := slices.Collect(o.UsersByEmail(name))
		if user, ok := o.UserByName(name); ok {
			users = append(users, user)
		}
		for _, user := range users {
			// Ignore users that are unchanged since they were imported, because the import files may contain both an
			// inactive and an active user with the same email address.
			_, imported := o.ImportRecord(user.ID)
			if user.Source == directory.SourceSCIM && !user.Active && (!imported || user.Modified != user.Created) {
				return conflictErrorf("this email address also belongs to the deactivated user %s; reactivate that user at the identity provider", user.UserName)
			}
		}
	}
	return nil
}

// findDeletedUsers returns the deleted users who have a case-folded name as their user name or primary address.
func findDeletedUsers(o *state.Organization, name string) []*directory.DeletedUser {
	return slices.DeleteFunc(slices.Collect(o.DeletedUsersByName(name)), func(d *directory.DeletedUser) bool {
		return d.User.UserNameKey != name && d.User.Email() != name
	})
}

// mayBeDeprovisioned reports whether the identity provider may have deleted a user. The actor is unknown after a deleted
// organization is restored without its copy. An owner may also have converted a user whom the identity provider had deactivated.
func mayBeDeprovisioned(d *directory.DeletedUser) bool {
	return d.User.Source == directory.SourceSCIM || d.Actor == "" || !d.User.Active && d.User.ExternalID != ""
}
