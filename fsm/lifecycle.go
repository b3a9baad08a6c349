package fsm

import (
	"fmt"
	"strconv"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// retainDeletedUser stores a deleted user and their group memberships for as long as the organization's delete policy
// requires.
func retainDeletedUser(tx *txn, o *state.Organization, user *directory.User, groups []directory.Number) {
	deleted := &directory.DeletedUser{
		Organization: tx.organizationID, User: user, Groups: groups, Seq: tx.seq,
		Deleted: tx.now, Expires: tx.now + directory.DeletedRetention, Actor: tx.actor,
	}
	if o.Record().DeletePolicy == directory.PolicyDeactivate {
		deleted.Expires = 0
	}
	tx.state.PutDeletedUser(o, deleted)
}

func restoreUser(tx *txn, o *state.Organization, u *command.RestoreUser) (command.Result, *directory.Error) {
	deleted, ok := o.DeletedUser(u.ID)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "deleted user %q not found", u.ID)
	}
	if holder, taken := o.UserByName(deleted.User.UserNameKey); taken {
		return command.Result{}, directory.Errorf(directory.KindConflict, "userName",
			"the user name %q now belongs to user %s; rename that user first", deleted.User.UserName, holder.ID)
	}
	if other := o.GoogleSuccessorOf(deleted.User); other != nil && tx.state.Level() >= levels.V0_43 {
		return command.Result{}, directory.Errorf(directory.KindConflict, "",
			"this user's Google account now belongs to user %s; delete that user first", other.ID)
	}
	if refusal := tx.checkRootEmailNotReused(o, nil, deleted.User); refusal != nil {
		return command.Result{}, refusal
	}
	user := *deleted.User
	user.Modified, user.Version = tx.now, tx.seq
	state.DeletedUsers.Delete(o, deleted)
	tx.restrict(o, nil, &user)
	tx.awaitSignIn(o, user.ID)
	o.PutUser(nil, &user)
	for _, number := range deleted.Groups {
		if group, ok := o.GroupByNumber(number); ok && o.CanRejoin(group, user.Number) {
			o.AddMember(number, user.Number, tx.membershipStartTime())
			bumpGroupVersion(tx, o, group)
		}
	}
	tx.state.DropStaleOverrides(o, user.Number)
	tx.subject = userSyncSubject(&user, user.Attributes.Text())
	tx.audit("user.restored", string(u.ID), "", auditDiff(tx, nil, &user, userAuditValues)...)
	return tx.resultForChange(user.Created), nil
}

func eraseUser(tx *txn, o *state.Organization, u *command.EraseUser) (command.Result, *directory.Error) {
	deleted, ok := o.DeletedUser(u.ID)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "deleted user %q not found", u.ID)
	}
	tx.state.ExcludeFromGoogleSync(o, deleted.User)
	tx.state.EraseDeletedUser(o, deleted)
	tx.restartGoogleRunAfterErasure(o)
	tx.subject = userSyncSubject(deleted.User, "")
	tx.audit("user.erased", string(u.ID), "")
	return tx.resultForChange(deleted.User.Created), nil
}

func convertUsers(tx *txn, o *state.Organization, c *command.ConvertUsers) (command.Result, *directory.Error) {
	if refusal := validateConversion(o, c.IDs, c.To); refusal != nil {
		return command.Result{}, refusal
	}
	converted := tx.changeUserSource(o, c.IDs, c.To)
	tx.subject = syncSubject{resource: "User"}
	if len(c.IDs) == 1 {
		user, _ := o.User(c.IDs[0])
		tx.subject = userSyncSubject(user, "")
	}
	if converted == 0 {
		return command.Result{}, nil
	}
	var subject string
	var changes []directory.AuditChange
	if tx.state.Level() >= levels.V0_19 {
		subject, changes = string(tx.subject.id), []directory.AuditChange{{Field: "source", New: "invited"}}
		if c.To == directory.SourceSCIM {
			changes[0].New = "scim"
		}
	}
	tx.audit("users.converted", subject, strconv.Itoa(converted), changes...)
	return tx.resultForChange(tx.now), nil
}

// validateConversion validates a request to change the users' source, which determines who manages them. It rejects
// unknown users, the root user and unsupported target sources.
func validateConversion(o *state.Organization, ids []directory.ResourceID, to directory.Source) *directory.Error {
	if len(ids) > directory.MaxConvert {
		return directory.Errorf(directory.KindTooLarge, "ids", "at most %d users can be converted in one request",
			directory.MaxConvert)
	}
	if to != directory.SourceSCIM && to != directory.SourceInvited {
		return directory.Errorf(directory.KindInvalid, "to",
			"cannot convert users to source %d; users can be converted only to SCIM users or invited users", to)
	}
	for _, id := range ids {
		user, ok := o.User(id)
		if !ok {
			return directory.Errorf(directory.KindInvalid, "ids", "user %q not found in this organization", id)
		}
		if user.Source == directory.SourceRoot {
			return directory.Errorf(directory.KindInvalid, "ids", "user %q is the root user and cannot be converted", id)
		}
	}
	return nil
}

// changeUserSource sets the source of the given users and returns the number of users that changed. If the identity
// provider stops managing a user, the access that the user had from groups is converted to grants. Those grants are
// removed if the identity provider starts managing the user again.
func (tx *txn) changeUserSource(o *state.Organization, ids []directory.ResourceID, to directory.Source) int {
	converted := 0
	for _, id := range ids {
		user, _ := o.User(id)
		if user.Source == to {
			continue
		}
		next := *user
		next.Source = to
		next.Modified = tx.now
		next.Version = tx.seq
		if tx.state.Level() >= levels.V0_5 && user.Source == directory.SourceSCIM {
			tx.convertGroupAccessToGrants(o, user)
			// Drop any memberships that an owner restored, because they have been converted to grants too.
			o.RemoveMembershipsRestoredFrom(0, user.Number)
		}
		if to == directory.SourceSCIM {
			tx.endSignInGroupsAtTakeover(o, user)
			tx.dropUnverifiedLinks(o, user)
			next.EmailUnverified = false
		}
		if user.Source == directory.SourceSCIM && !user.IsActiveAtSource() { // From now on, an owner decides whether the user returns.
			tx.state.ExcludeFromGoogleSync(o, user)
		}
		o.PutUser(user, &next)
		tx.state.EnforceAgentRules(o.AgentGrantsOf(user.Number))
		if next.Source == directory.SourceSCIM {
			tx.dropConvertedGrants(o, &next)
		}
		if o.IsInvitationStopped(user, tx.now) {
			tx.removeGrant(o, &directory.Grant{User: user.Number}) // Nobody vouches for the role, as in supersedeUser.
		}
		tx.state.DropInvitation(o, user.ID)
		preventProviderTakeover(o, user.ID)
		if user.Source == directory.SourceSCIM && tx.state.Level() >= levels.V0_43 {
			o.NoteTakenBack(user.ID)
		}
		tx.releaseFormerNames(o, user)
		touchParentGroups(tx, o, user.Number) // SCIM lists only provisioned users as members, so the user's groups change too
		converted++
	}
	return converted
}

func renameUsers(tx *txn, o *state.Organization, _ *command.RenameUsers) (command.Result, *directory.Error) {
	renames, collisions := o.PlanRenames()
	if len(collisions) > 0 {
		return command.Result{}, renameCollisionError(collisions)
	}
	tx.subject = syncSubject{resource: "User"}
	if len(renames) == 0 {
		return command.Result{}, nil
	}
	old := make([]*directory.User, len(renames))
	next := make([]*directory.User, len(renames))
	for i, rename := range renames {
		old[i], next[i] = rename.User, applyRename(tx, rename)
	}
	o.RenameUsers(old, next)
	for _, user := range old {
		tx.releaseFormerNames(o, user)
	}
	tx.audit("users.renamed", "", strconv.Itoa(len(next)))
	return tx.resultForChange(tx.now), nil
}

func applyRename(tx *txn, rename directory.UserRename) *directory.User {
	user := *rename.User
	user.UserName, user.UserNameKey = rename.To, rename.To
	document, _ := directory.ReplaceUserName(user.Attributes.Text(), user.UserName)
	user.SetDocument(document)
	user.Modified, user.Version = tx.now, tx.seq
	return &user
}

// renameCollisionError returns the refusal for a rename with collisions. The message lists the first few of them.
func renameCollisionError(collisions []directory.RenameCollision) *directory.Error {
	const maxListed = 5
	var list []string
	for _, c := range collisions[:min(len(collisions), maxListed)] {
		list = append(list, fmt.Sprintf("%s (user %s, held by user %s)", c.Address, c.User.ID, c.With.ID))
	}
	text := strings.Join(list, ", ")
	if more := len(collisions) - len(list); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return directory.Errorf(directory.KindConflict, "userName", "%d user names are already taken by other users: %s",
		len(collisions), text)
}
