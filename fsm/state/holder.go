package state

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// This file decides whether what a person holds still works. The answer is derived at each use, so a reactivation brings it back.

// ConsoleRole returns the role with which a user may act in the console, or "" if the user may not.
func (o *Organization) ConsoleRole(user *directory.User, now directory.Time) directory.RoleID {
	isRetiredRoot := user.Source == directory.SourceRoot && o.record.AccountKind(user.Email()) != directory.AccountRoot
	if !user.Active || isRetiredRoot || o.IsLockedOut(user, now) {
		return ""
	}
	return o.DeriveAccess(user, now).Role
}

// HasLostRole reports whether an actor is a user who cannot act with the given role or a higher one.
func (o *Organization) HasLostRole(actor string, role directory.RoleID, now directory.Time) bool {
	if directory.ParseActor(actor).Kind != directory.ActorUser {
		return false
	}
	user, ok := o.UserByActor(actor)
	return !ok || o.ConsoleRole(user, now).Rank() < role.Rank()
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
	if !pending || invitation.Sender == "" {
		return false
	}
	active := *user // An inactive user has no role, but SCIM would still inherit that of the invitation.
	active.SetStatus(true, 0)
	role := o.DeriveAccess(&active, now).Role
	return role.Rank() >= directory.RoleAdministrator.Rank() &&
		(directory.ParseActor(invitation.Sender).Kind == directory.ActorKey || o.HasLostRole(invitation.Sender, role, now))
}
