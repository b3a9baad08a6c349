package state

import (
	"iter"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/record"
	"domicile/fsm/wire"
)

// Invitations are the open ones, by person.
var Invitations = declare(table[*directory.Invitation]{
	frame: frameInvitation, fields: record.Invitation,
	order:        func(a, b *directory.Invitation) bool { return a.User < b.User },
	end:          func(i *directory.Invitation) directory.Time { return i.Expires },
	organization: func(i *directory.Invitation) directory.OrganizationID { return i.Organization },
})

// Invitation finds the open invitation of a person, who may be deleted and restored meanwhile.
func (o *Organization) Invitation(user directory.ResourceID) (*directory.Invitation, bool) {
	return Invitations.get(o, &directory.Invitation{User: user})
}

// Invited iterates over the people who have an open invitation and one of these folded addresses as user name.
func (o *Organization) Invited(addresses ...string) iter.Seq[*directory.User] {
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

// RemoveInvited removes somebody who was invited and never came, with all that was given to them.
func (s *State) RemoveInvited(o *Organization, user *directory.User) {
	s.DeleteUser(o, user)
	s.ForgetCredentials(o, user.UserNameKey)
	s.Forget(o, user)
}

// Forget drops what is kept of a user as long as it may be restored.
func (s *State) Forget(o *Organization, user *directory.User) {
	if o.touchErased(user); s.level >= wire.SeventhLevel {
		erased.Put(s, &directory.ErasedUser{User: directory.ResourceID(strings.Clone(string(user.ID))), At: s.at})
	}
	o.forgetImport(user.ID)
	s.forgetLogs(o, user)
	s.ForgetGrants(o, user.Number)
	s.DropInvitation(o, user.ID)
	o.ForgetPhone(user.Number)
	o.forgetReference(user)
}

// endInvitation removes somebody who did not come in time, deleted or not.
func (s *State) endInvitation(o *Organization, invitation *directory.Invitation) {
	if user, ok := o.User(invitation.User); ok {
		s.RemoveInvited(o, user)
	} else if deleted, ok := o.DeletedUser(invitation.User); ok {
		s.EraseDeleted(o, deleted)
	}
}

func (c *checker) invited(o *Organization) {
	for invitation := range Invitations.all(o) {
		user, there := o.User(invitation.User)
		_, deleted := o.DeletedUser(invitation.User)
		c.holds(there && user.Source == directory.SourceInvited || deleted, "user %s is invited and is not there", invitation.User)
	}
}
