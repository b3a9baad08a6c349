package state

import (
	"iter"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/record"
)

// Invitations holds the pending invitations, by user ID.
var Invitations = declareTable(table[*directory.Invitation]{
	frame: frameInvitation, fields: record.Invitation,
	order:        func(a, b *directory.Invitation) bool { return a.User < b.User },
	expiry:       func(i *directory.Invitation) directory.Time { return i.Expires },
	isRetention:  true,
	organization: func(i *directory.Invitation) directory.OrganizationID { return i.Organization },
	onErase: func(t *table[*directory.Invitation], e *erasure) {
		t.Delete(e.organization, &directory.Invitation{User: e.user.ID})
	},
	lifeCycle: lifeCycle{moved, notCopied, restored, deleted},
})

// Invitation returns a user's pending invitation. The invitation is kept if the user is deleted and later restored.
func (o *Organization) Invitation(user directory.ResourceID) (*directory.Invitation, bool) {
	return Invitations.get(o, &directory.Invitation{User: user})
}

// PendingInvitations iterates over the invitations that have not been accepted.
func (o *Organization) PendingInvitations() iter.Seq[*directory.Invitation] {
	return Invitations.all(o)
}

// UsersWithPendingInvitation iterates over the users who have a pending invitation and whose user name is one of the
// given email addresses. The addresses must be case-folded.
func (o *Organization) UsersWithPendingInvitation(addresses ...string) iter.Seq[*directory.User] {
	return func(yield func(*directory.User) bool) {
		for _, address := range addresses {
			user, ok := o.UserByName(address)
			if !ok {
				continue
			}
			if _, open := o.Invitation(user.ID); open && !yield(user) {
				return
			}
		}
	}
}

// DropInvitation removes a user's pending invitation but keeps the user. It is called when the user has accepted the
// invitation or is now managed in another way.
func (s *State) DropInvitation(o *Organization, user directory.ResourceID) {
	Invitations.Delete(o, &directory.Invitation{User: user})
}

// RemoveInvitedUser erases an invited user who never signed in. Unlike EraseUser, it does not prevent a later import
// from adding the same person. If another user is about to replace the invited user, pass the replacement as the
// successor.
func (s *State) RemoveInvitedUser(o *Organization, user, successor *directory.User) {
	s.DeleteUser(o, user)
	s.DeleteStaleCredentials(o, user.UserNameKey)
	e := s.newErasure(o, user, successor)
	if s.level >= levels.V0_19 {
		e.recordNames(erasedInvitee)
	}
	e.run()
}

// RememberReferenceID keeps a hash of the reference ID of an invited user who is about to be removed
// because the person has lost access. The product then cannot simply invite them again.
func (s *State) RememberReferenceID(o *Organization, user *directory.User) {
	e := &erasure{state: s, organization: o, user: user}
	e.recordHash(erasedReference, o.ReferenceID(directory.ReferenceUser, string(user.ID)))
}

// expireInvitation erases a user whose invitation has expired, even if that user has already been deleted.
func (s *State) expireInvitation(o *Organization, invitation *directory.Invitation) {
	if user, ok := o.User(invitation.User); ok {
		s.RemoveInvitedUser(o, user, nil)
	} else if deleted, ok := o.DeletedUser(invitation.User); ok {
		s.EraseDeletedUser(o, deleted)
	}
}

func (c *checker) checkInvitations(o *Organization) {
	for invitation := range Invitations.all(o) {
		user, exists := o.User(invitation.User)
		_, deleted := o.DeletedUser(invitation.User)
		c.assert(exists && user.Source == directory.SourceInvited || deleted,
			"an invitation refers to user %s, who does not exist or was not invited", invitation.User)
	}
}
