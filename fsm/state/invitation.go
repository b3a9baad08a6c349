package state

import (
	"iter"

	"domicile/fsm/directory"
	"domicile/fsm/record"
)

// Invitations are the open ones, by person.
var Invitations = declareTable(table[*directory.Invitation]{
	frame: frameInvitation, fields: record.Invitation,
	order:        func(a, b *directory.Invitation) bool { return a.User < b.User },
	expiry:       func(i *directory.Invitation) directory.Time { return i.Expires },
	organization: func(i *directory.Invitation) directory.OrganizationID { return i.Organization },
	onErase: func(t *table[*directory.Invitation], e *erasure) {
		t.Delete(e.organization, &directory.Invitation{User: e.user.ID})
	},
})

// Invitation finds the open invitation of a person, who may be deleted and restored meanwhile.
func (o *Organization) Invitation(user directory.ResourceID) (*directory.Invitation, bool) {
	return Invitations.get(o, &directory.Invitation{User: user})
}

// InvitedUsers iterates over the people who have an open invitation and one of these folded addresses as user name.
func (o *Organization) InvitedUsers(addresses ...string) iter.Seq[*directory.User] {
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

// DropInvitation ends a person's open invitation and nothing else: the person came, or is somebody else's affair.
func (s *State) DropInvitation(o *Organization, user directory.ResourceID) {
	Invitations.Delete(o, &directory.Invitation{User: user})
}

// RemoveInvited erases somebody who was invited and never came. Nobody asked for that, so an import may still add the person. heir is the user
// who is about to take their place, or nil.
func (s *State) RemoveInvited(o *Organization, user, successor *directory.User) {
	s.DeleteUser(o, user)
	s.DeleteStaleCredentials(o, user.UserNameKey)
	s.newErasure(o, user, successor).run()
}

// expireInvitation removes somebody who did not come in time, deleted or not.
func (s *State) expireInvitation(o *Organization, invitation *directory.Invitation) {
	if user, ok := o.User(invitation.User); ok {
		s.RemoveInvited(o, user, nil)
	} else if deleted, ok := o.DeletedUser(invitation.User); ok {
		s.EraseDeleted(o, deleted)
	}
}

func (c *checker) checkInvitations(o *Organization) {
	for invitation := range Invitations.all(o) {
		user, exists := o.User(invitation.User)
		_, deleted := o.DeletedUser(invitation.User)
		c.assert(exists && user.Source == directory.SourceInvited || deleted, "user %s is invited and is not there", invitation.User)
	}
}
