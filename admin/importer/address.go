package importer

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/collections"
)

// This file looks up who has or had a row's names. A file can be much older than a sign-in, so an import also looks at the past.

const trustHint = "if you trust the source system's unverified email addresses, use --trust-emails"

// findNameHolders returns the user who has the row's user name, or else the users who have its address as their primary one.
func (p *Part) findNameHolders(r *personRow) []*directory.User {
	o := p.currentOrg()
	if user, ok := o.UserByName(r.UserNameKey); ok {
		return []*directory.User{user}
	}
	return slices.DeleteFunc(slices.Collect(o.UsersByEmail(r.email())), func(user *directory.User) bool {
		// An identity provider may have several users with the same email address.
		return user.Email() != r.email() || (r.SCIMID != "" && (user.Source == directory.SourceSCIM || user.Source == directory.SourceRoot))
	})
}

// findWeakName returns the reason why the name that a row shares with a user proves nothing, or "".
func (p *Part) findWeakName(user *directory.User, r *personRow) string {
	// A user name that is not an email address is unique only within its identity provider.
	sharesOnlyLogin := directory.EmailDomain(r.UserNameKey) == "" && !slices.Contains(user.Emails, r.email())
	isSameProvider := r.SCIMID != "" && (user.Source == directory.SourceSCIM || user.Email() == "")
	switch {
	case sharesOnlyLogin && !isSameProvider:
		return "this user name belongs to an existing user who may be a different person"
	case user.EmailUnverified && p.wasImportedFromRow(user, r):
	case r.isUnverified():
		return "the email address is unverified and belongs to an existing user; " + trustHint
	case user.EmailUnverified && !p.shouldHandOverToIdP(user, r):
		return "this unverified email address belongs to a previously imported user who may be a different person"
	}
	return ""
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

// findErasedName returns a name of the row that was an erased person's, or "". A name that somebody else had too counts only while
// nobody has it.
func (p *Part) findErasedName(r *personRow) string {
	for _, name := range r.names() {
		wasShared := p.Draft.fork.WasNameErased(p.Organization, name)
		if p.Draft.fork.IsErasedIdentity(p.Organization, "", "", name) || (wasShared && !p.currentOrg().IsPrimaryName(name)) {
			return name
		}
	}
	return ""
}

// findRenamedUsers returns the users who gave up the row's address. Another reference ID rules one out, unless an ID points to them.
func (p *Part) findRenamedUsers(r *personRow, idHolders []directory.ResourceID) (users []directory.ResourceID) {
	o := p.currentOrg()
	for former := range o.FormerHolders(r.email()) {
		hasOtherID := r.ReferenceID != "" && o.ReferenceID(directory.ReferenceUser, string(former.User)) != ""
		if !former.External && (!hasOtherID || slices.Contains(idHolders, former.User)) {
			users = append(users, former.User)
		}
	}
	return users
}

// findLeaversByName returns the deleted users who had one of the row's names, and the inactive users who have one.
func (p *Part) findLeaversByName(r *personRow) (users []directory.ResourceID) {
	if !r.Active && r.SCIMID != "" {
		return nil // An identity provider may keep several inactive records of one address.
	}
	o := p.currentOrg()
	for _, name := range r.names() {
		for deleted := range o.DeletedUsersByName(name) {
			if deleted.User.HasEmailAddress(name) {
				users = append(users, deleted.User.ID)
			}
		}
		named, _ := o.UserByName(name)
		for _, user := range append(slices.Collect(o.UsersByEmail(name)), named) {
			if user != nil && !user.Active && !p.isCreatedInDraft(user) {
				users = append(users, user.ID)
			}
		}
	}
	return users
}

// isCreatedInDraft reports whether an earlier row of this request has created the user.
func (p *Part) isCreatedInDraft(user *directory.User) bool {
	before, ok := p.Draft.base.Organization(p.Organization)
	return !ok || !before.IsIDInUse(user.ID)
}
