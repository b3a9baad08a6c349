package state

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// This file decides whether what a person holds still works. The answer is derived at each use, so it comes back with the person.

// returns holds the users whom only the identity provider has brought back. A leaver who has kept a SCIM credential can do that too.
var returns = declareUserMarks(frameReturn)

// AwaitSignIn keeps what a user holds stopped until EndReturn is called.
func (o *Organization) AwaitSignIn(user directory.ResourceID) {
	returns.Put(o, newUserMark(user))
}

// EndReturn records that a user has signed in.
func (o *Organization) EndReturn(user directory.ResourceID) {
	if o.awaitsSignIn(user) {
		returns.Delete(o, &directory.UserMark{User: user})
	}
}

func (o *Organization) awaitsSignIn(user directory.ResourceID) bool {
	if returns.Count(o) == 0 {
		return false
	}
	_, ok := returns.get(o, &directory.UserMark{User: user})
	return ok
}

// ConsoleRole returns the role with which a user may act in the console, or "" if the user may not.
func (o *Organization) ConsoleRole(user *directory.User, now directory.Time) directory.RoleID {
	isRetiredRoot := user.Source == directory.SourceRoot && o.record.AccountKind(user.Email()) != directory.AccountRoot
	if !user.Active || isRetiredRoot || o.IsLockedOut(user, now) {
		return ""
	}
	return o.DeriveAccess(user, now).Role
}

// HasLostRole reports whether an actor is a person who cannot answer for the given role or a higher one.
func (o *Organization) HasLostRole(actor string, role directory.RoleID, now directory.Time) bool {
	if directory.ParseActor(actor).Kind != directory.ActorUser {
		return actor == directory.ActorFormerRoot
	}
	user, ok := o.UserByActor(actor)
	return !ok || o.awaitsSignIn(user.ID) || o.ConsoleRole(user, now).Rank() < role.Rank()
}

// HolderOf returns the user or the operator who answers for a key: whoever adopted it, or else the first of its creators.
func (t *tables) HolderOf(key *directory.Key) string { return t.CreatorsOf(key)[0] }

// PersonBehind returns the holder if an actor is a key or a setup link, and otherwise the actor.
func (t *tables) PersonBehind(organization directory.OrganizationID, actor string) string {
	if key, ok := t.KeyByActor(organization, actor); ok {
		return t.HolderOf(key)
	}
	return actor
}

// KeyStatus returns the status of a key or a setup link. The caller must check its expiry.
func (t *tables) KeyStatus(key *directory.Key, now directory.Time) directory.KeyStatus {
	o, ok := t.Organization(key.Organization)
	if !ok || t.level < levels.V0_43 {
		return directory.KeyActive
	}
	switch holder := t.HolderOf(key); {
	case !o.HasLostRole(holder, directory.RoleOwner, now):
		return directory.KeyActive
	case now < key.GraceEnds && !o.HasBlock(directory.ResourceID(directory.ParseActor(holder).ID)):
		return directory.KeyStopping
	}
	return directory.KeyStopped
}

// InactiveKeys returns an organization's unexpired keys and setup links that have stopped or will stop.
func (t *tables) InactiveKeys(organization directory.OrganizationID, now directory.Time) []*directory.Key {
	return slices.DeleteFunc(slices.Collect(t.KeysOf(organization)), func(key *directory.Key) bool {
		return key.Expired(now) || t.KeyStatus(key, now) == directory.KeyActive
	})
}

// IsKeyStatusUnannounced reports whether an unexpired key's status has changed since the owners were last told.
func (t *tables) IsKeyStatusUnannounced(key *directory.Key, now directory.Time) bool {
	return !key.Expired(now) && t.KeyStatus(key, now) != key.Announced
}

// CanAcceptInvitation reports whether nothing about a pending invitation keeps the user from signing in.
func (o *Organization) CanAcceptInvitation(user *directory.User, now directory.Time) bool {
	invitation, pending := o.Invitation(user.ID)
	return !pending || !invitation.Expired(now) && !o.IsInvitationStopped(user, now)
}

// IsInvitationStopped reports whether a user has a pending invitation as owner or administrator that its sender could not send now.
func (o *Organization) IsInvitationStopped(user *directory.User, now directory.Time) bool {
	invitation, pending := o.Invitation(user.ID)
	if !pending || invitation.Sender.Creator == "" {
		return false
	}
	active := *user // An inactive user has no role, but SCIM would still inherit that of the invitation.
	active.SetStatus(true, 0)
	role := o.DeriveAccess(&active, now).Role
	return role.Rank() >= directory.RoleAdministrator.Rank() &&
		(invitation.Sender.IsRevoked() || o.HasLostRole(invitation.Sender.Creator, role, now))
}
