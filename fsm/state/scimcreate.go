package state

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// SCIMCreate describes a request of the identity provider to create a user.
type SCIMCreate struct {
	UserNameKey string
	Emails      []string // case-folded, primary address first
	ExternalID  string
	Level       uint64 // of the ledger
	// FromGoogle is set for the Google sync, which knows each user's account and has already decided whom to take over.
	FromGoogle bool
}

// CreateCase says whom a SCIMCreate means. docs/reference/directory-sync.md lists the cases under the same names.
type CreateCase string

// Values of CreateCase.
const (
	CreateImported    CreateCase = "imported"
	CreateReactivated CreateCase = "reactivated"
	CreateTakenOver   CreateCase = "taken over"
	CreateInvitation  CreateCase = "open invitation"
	CreateReturned    CreateCase = "returned"
	CreateNew         CreateCase = "new"
)

// createCases is the decision: the first case that finds a user wins. A leaver comes last, because their return would leave a
// present user with the same name beside them, whom SCIM could not deactivate.
var createCases = [...]struct {
	name CreateCase
	find func(*Organization, *SCIMCreate) []*directory.User
}{
	{CreateImported, (*Organization).findImported},
	{CreateReactivated, (*Organization).findReactivated},
	{CreateTakenOver, (*Organization).findTakenOver},
	{CreateInvitation, (*Organization).findOpenInvitations},
	{CreateReturned, (*Organization).findReturned},
}

// DecideCreate returns the existing or deleted users whom a request to create a user means, and the case that found them. The ledger
// calls it to refuse a second user for a person, and the SCIM service to choose what to write instead.
func (o *Organization) DecideCreate(c *SCIMCreate) (CreateCase, []*directory.User) {
	for _, createCase := range createCases {
		if users := createCase.find(o, c); len(users) > 0 {
			return createCase.name, users
		}
	}
	return CreateNew, nil
}

func (o *Organization) findImported(c *SCIMCreate) []*directory.User {
	if user, ok := o.FindUserAwaitingSCIM(c.UserNameKey, c.Emails); ok {
		return []*directory.User{user}
	}
	return nil
}

// findReactivated returns the deactivated SCIM user who has both the user name and the externalId.
func (o *Organization) findReactivated(c *SCIMCreate) []*directory.User {
	user, ok := o.UserByName(c.UserNameKey)
	if ok && user.Source == directory.SourceSCIM && !user.IsActiveAtSource() && c.ExternalID != "" && user.ExternalID == c.ExternalID {
		return []*directory.User{user}
	}
	return nil
}

// findTakenOver returns the just-in-time users, and the users who have accepted an invitation, with the user name or the primary address.
func (o *Organization) findTakenOver(c *SCIMCreate) []*directory.User {
	if c.FromGoogle {
		return nil
	}
	users := o.JustInTimeUsersNamed(c.UserNameKey, c.Emails)
	if c.Level < levels.V0_43 {
		return users
	}
	invited := o.activeUsersNamed(directory.SourceInvited, c.UserNameKey, c.Emails)
	return append(users, slices.DeleteFunc(invited, func(user *directory.User) bool { return !o.hasAcceptedInvitation(user) })...)
}

// findOpenInvitations returns the invited users whom the new user replaces.
func (o *Organization) findOpenInvitations(c *SCIMCreate) []*directory.User {
	if Invitations.Count(o) == 0 {
		return nil
	}
	return slices.Collect(o.UsersWithPendingInvitation(slices.Compact(primaryNames(c.UserNameKey, c.Emails))...))
}

// findReturned returns the only user with the lifelong externalId whom the identity provider has deactivated or deleted, unless an
// active user has that ID too. A blocked user counts as active.
func (o *Organization) findReturned(c *SCIMCreate) (leavers []*directory.User) {
	if c.Level < levels.V0_43 || c.FromGoogle || c.ExternalID == "" {
		return nil
	}
	for user := range o.UsersByExternalID(c.ExternalID) {
		if user.IsActiveAtSource() {
			return nil
		}
		if user.Source == directory.SourceSCIM {
			leavers = append(leavers, user)
		}
	}
	for deleted := range o.DeletedUsersByName(c.ExternalID) {
		// A deletion by an owner is the owner's to undo.
		if user := deleted.User; user.ExternalID == c.ExternalID && user.Source == directory.SourceSCIM && directory.IsProviderActor(deleted.Actor) {
			leavers = append(leavers, user)
		}
	}
	if len(leavers) != 1 || !directory.IsLifelongID(c.ExternalID) {
		return nil
	}
	return leavers
}
