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
	accountHolders := p.findAccountHolders(r.Accounts)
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
	isDeleted := func(id directory.ResourceID) bool {
		_, deleted := o.DeletedUser(id)
		return deleted
	}
	if r.Active && (slices.ContainsFunc(accountHolders, isDeleted) || p.describesLeaver(r)) {
		return nil, conflictErrorf("a user with this linked account or external ID was deactivated, deleted or erased. If the person has returned, reactivate or invite them, and set their reference ID to the row's ID")
	}
	return nil, nil
}
