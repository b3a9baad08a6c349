package importer

import (
	"slices"

	"domicile/fsm/directory"
)

// An import file can be older than a rename. This file keeps such a row from creating a second user, or bringing back a leaver.

// findRenamedUser returns the user who has one of the row's accounts and once had its address, or nil. It rejects a row that may
// describe a renamed user, unless an account confirms that the user is the same and still exists.
func (p *Part) findRenamedUser(r *personRow) (*directory.User, error) {
	o := p.currentOrg()
	accountHolders := p.findAccountHolders(r)
	for former := range o.FormerHolders(r.email()) {
		user, exists := o.User(former.User)
		hasOtherID := r.ReferenceID != "" && o.ReferenceID(directory.ReferenceUser, string(former.User)) != ""
		switch {
		case former.External || exists && (user.Source == directory.SourceRoot || user.EmailUnverified):
		case exists && slices.Contains(accountHolders, user.ID) && !r.isUnverified():
			return user, nil
		case hasOtherID:
		case r.Active && (!exists || !user.Active):
			return nil, conflictErrorf("this email address belonged to a user who was renamed and has left. If this is a different person, invite them and import again")
		case exists && (r.ID+r.ReferenceID+r.SCIMID == "" || r.Active && user.Source == directory.SourceJIT):
			return nil, conflictErrorf("this email address belonged to the user %s. Correct the address. If this is a different person, invite them and import again", user.UserName)
		}
	}
	if r.Active && slices.ContainsFunc(accountHolders, func(id directory.ResourceID) bool {
		_, deleted := o.DeletedUser(id)
		return deleted
	}) {
		return nil, conflictErrorf("a user with this linked account was deleted from this organization")
	}
	return nil, nil
}

// findAccountHolders returns the existing and deleted users who have one of the row's accounts, or had it until its link was retired.
func (p *Part) findAccountHolders(r *personRow) (users []directory.ResourceID) {
	o := p.currentOrg()
	for _, account := range r.Accounts {
		connection, ok := FindConnection(o, account.Issuer, account.ClientID)
		if !ok {
			continue
		}
		if link, ok := o.Link(connection.ID, connection.Issuer, toLinkSubject(connection, account.Subject)); ok {
			users = append(users, link.User)
		}
		for _, retired := range o.RetiredLinksBySubject(connection.Issuer, toLinkSubject(connection, account.Subject)) {
			if !retired.IsContradicted() {
				users = append(users, retired.User)
			}
		}
	}
	return users
}
