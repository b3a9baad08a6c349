package fsm

import (
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

func createUser(tx *txn, o *state.Organization, c *command.CreateUser) (command.Result, *directory.Error) {
	if !c.Source.Valid() || c.Source == directory.SourceJIT && tx.state.Level() < levels.V0_2 {
		return command.Result{}, directory.Errorf(directory.KindInvalid, "source", "invalid source %d", c.Source)
	}
	if o.IsIDInUse(c.ID) {
		return command.Result{}, directory.Errorf(directory.KindConflict, "id",
			"ID %s is already used by another user or group", c.ID)
	}
	if refusal := tx.checkImportConflicts(o, c); refusal != nil {
		return command.Result{}, refusal
	}
	if refusal := tx.checkJustInTimeDuplicates(o, c); refusal != nil {
		return command.Result{}, refusal
	}
	if refusal := tx.checkNoSecondUser(o, c); refusal != nil {
		return command.Result{}, refusal
	}
	replaced, refusal := tx.findReplacedUsers(o, c)
	if refusal != nil {
		return command.Result{}, refusal
	}
	if !slices.ContainsFunc(replaced, func(u *directory.User) bool { return u.UserNameKey == c.UserNameKey }) {
		if refusal := checkUserNameAvailable(o, &c.UserFields, c.ID); refusal != nil {
			return command.Result{}, refusal
		}
	}
	grants, refusal := tx.resolveInvitationGrants(o, &c.Invitation)
	if refusal != nil {
		return command.Result{}, refusal
	}
	if refusal := checkInvitationOptions(o, &c.Invitation, replaced); refusal != nil {
		return command.Result{}, refusal
	}
	user := newUserRecord(tx, c.ID, &c.UserFields)
	user.Source, user.Created = c.Source, tx.now
	if refusal := tx.checkRootEmailNotReused(o, nil, user); refusal != nil {
		return command.Result{}, refusal
	}
	user.Number = o.NextNumber()
	user.EmailUnverified = c.EmailUnverified
	for _, old := range replaced {
		tx.supersedeUser(o, old, user)
	}
	tx.restrict(o, nil, user)
	tx.askAboutBlockedPersons(o, user, o.BlockedPersonsLike(user))
	o.PutUser(nil, user)
	tx.bindProvisionedUser(o, user)
	if c.ReferenceID != "" {
		o.PutReference(directory.Reference{
			Kind: directory.ReferenceUser, ID: strings.Clone(string(user.ID)), Value: strings.Clone(c.ReferenceID),
		})
	}
	for _, grant := range grants {
		grant.User = user.Number
		tx.addGrant(o, grant)
	}
	if tx.importing {
		tx.recordImportedUser(o, user)
	} else {
		tx.createInvitation(o, user, &c.Invitation)
	}
	tx.subject = userSyncSubject(user, c.Attributes)
	if user.Source == directory.SourceInvited && tx.state.Level() >= levels.V0_2 && !c.NoEmail && !user.Is(directory.Unconfirmed) {
		tx.enqueueMessage(directory.Message{Kind: directory.MessageSetup, Subject: user.UserNameKey})
	}
	tx.auditUserCreated(user, replaced, c)
	return tx.resultForChange(tx.now), nil
}

// auditUserCreated records a new user in the audit log. Users that the identity provider creates are recorded only if
// they replace existing users.
func (tx *txn) auditUserCreated(user *directory.User, replaced []*directory.User, c *command.CreateUser) {
	var ids []string
	for _, old := range replaced {
		ids = append(ids, string(old.ID))
	}
	event, detail := "", ""
	switch {
	case len(ids) > 0:
		event, detail = "user.replaced", "took the place of "+strings.Join(ids, ", ")
	case user.Source == directory.SourceJIT:
		event, detail = "user.created", "at the first sign-in"
	case user.Source == directory.SourceInvited && tx.state.Level() >= levels.V0_11:
		event = "user.invited"
	default:
		return
	}
	changes := auditDiff(tx, nil, user, userAuditValues)
	if c.ReferenceID != "" {
		changes = append(changes, directory.AuditChange{Field: "reference_id", New: c.ReferenceID})
	}
	if tx.state.Level() >= levels.V0_43 {
		changes = append(changes, auditDiff(tx, nil, &c.Invitation, invitationAuditValues)...)
	}
	tx.audit(event, string(user.ID), detail, changes...)
}

func replaceUser(tx *txn, o *state.Organization, u *command.ReplaceUser) (command.Result, *directory.Error) {
	if u.ReturnAs != "" {
		return returnUser(tx, o, u)
	}
	old, ok := o.User(u.ID)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "user %q not found", u.ID)
	}
	if refusal := checkVersion(u.ExpectVersion, old.Version); refusal != nil {
		return command.Result{}, refusal
	}
	if u.UserNameKey != old.UserNameKey {
		if refusal := checkUserNameAvailable(o, &u.UserFields, u.ID); refusal != nil {
			return command.Result{}, refusal
		}
	}
	next := newUserRecord(tx, u.ID, &u.UserFields)
	next.Source = old.Source
	if refusal := tx.checkRootEmailNotReused(o, old, next); refusal != nil {
		return command.Result{}, refusal
	}
	if u.Adopt {
		tx.endAccessBeforeTakeover(o, old, &u.UserFields)
	}
	adopted := u.Adopt && old.Source != directory.SourceRoot &&
		tx.changeUserSource(o, []directory.ResourceID{u.ID}, directory.SourceSCIM) > 0
	if adopted {
		old, _ = o.User(u.ID)
		tx.audit("user.handed_over", string(u.ID), "", directory.AuditChange{Field: "source", New: "scim"})
	}
	next.Source = old.Source
	next.Number = old.Number
	next.Created = old.Created
	if u.VerifyEmail {
		markLinksVerified(o, u.ID)
	}
	next.EmailUnverified = !u.VerifyEmail && isEmailUnverified(o, old, next.Email())
	tx.restrict(o, old, next)
	if equalUsers(old, next) && !adopted {
		tx.subject = userSyncSubject(old, u.Attributes)
		return command.Result{Version: old.Version, Created: old.Created, Modified: old.Modified}, nil
	}
	o.PutUser(old, next)
	tx.bindProvisionedUser(o, next)
	tx.releaseFormerNames(o, old)
	tx.subject = userSyncSubject(next, u.Attributes)
	if next.Source == directory.SourceInvited && next.Email() != old.Email() && tx.state.Level() >= levels.V0_41 {
		tx.state.DeleteSessionsOf(o, old.Number, nil) // the previous email address may belong to someone else
	}
	if old.Active && !next.Active {
		tx.state.DeleteSessionsOf(o, old.Number, nil)
	}
	if old.IsActiveAtSource() && !next.IsActiveAtSource() {
		tx.deactivatedUser = true
		tx.noteRemovalForGoogle(o, old, next.ExternalID)
		if !u.KeepInvitations {
			tx.cancelInvitations(o, old, old.Emails)
		}
		tx.recordProviderLoss(o, directory.LossStep{Cause: directory.LossDeactivated}, directory.LostActiveStatus, old)
		tx.stopTwins(o, u.ID, tx.findTwinsOfLeaver(o, old, next))
	}
	tx.auditManual("user.changed", string(u.ID), "", auditDiff(tx, old, next, userAuditValues)...)
	return tx.resultForChange(old.Created), nil
}

func changeUserEmail(tx *txn, o *state.Organization, u *command.MoveUser) (command.Result, *directory.Error) {
	if deleted, ok := o.DeletedUser(u.ID); ok && deleted.Seq == u.ExpectVersion && tx.state.Level() >= levels.V0_43 {
		return changeDeletedUserEmail(tx, o, deleted, &u.UserFields)
	}
	old, ok := o.User(u.ID)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "user %q not found", u.ID)
	}
	if refusal := checkVersion(u.ExpectVersion, old.Version); refusal != nil {
		return command.Result{}, refusal
	}
	if refusal := tx.validateEmailChange(o, old, &u.UserFields); refusal != nil {
		return command.Result{}, refusal
	}
	next := newUserRecord(tx, u.ID, &u.UserFields)
	next.Source = old.Source
	next.Number = old.Number
	next.Created = old.Created
	next.Active = true
	if refusal := tx.checkRootEmailNotReused(o, old, next); refusal != nil {
		return command.Result{}, refusal
	}
	next.EmailUnverified = isEmailUnverified(o, old, next.Email())
	tx.restrict(o, old, next)
	o.PutUser(old, next)
	tx.releaseFormerNames(o, old)
	tx.state.DeleteSessionsOf(o, old.Number, nil) // the previous email address may belong to someone else
	invitation, pending := o.Invitation(u.ID)
	if pending {
		resent := *invitation
		resent.Sent = tx.now
		state.Invitations.Put(o, &resent)
		if !u.KeepSender {
			tx.adoptInvitation(o, u.ID)
		}
	} else if old.Email() != "" {
		tx.enqueueMessage(directory.Message{Kind: directory.MessageUserEmailChanged, Subject: old.Email()})
	}
	if next.Source == directory.SourceInvited && (!pending || !invitation.NoEmail) {
		tx.enqueueMessage(directory.Message{Kind: directory.MessageSetup, Subject: next.UserNameKey})
	}
	tx.subject = userSyncSubject(next, u.Attributes)
	tx.audit("user.moved", string(u.ID), "", auditDiff(tx, old, next, userAuditValues)...)
	return tx.resultForChange(old.Created), nil
}

// changeDeletedUserEmail lets sign-ins recognize a leaver under a new address. It sends no event and no email.
func changeDeletedUserEmail(
	tx *txn, o *state.Organization, deleted *directory.DeletedUser, f *command.UserFields,
) (command.Result, *directory.Error) {
	if len(f.Emails) != 1 || !looksLikeEmail(f.Emails[0]) {
		return command.Result{}, directory.Errorf(directory.KindInvalid, "email", "the email address is not valid")
	}
	old, next := deleted.User, *deleted.User
	next.UserName, next.UserNameKey, next.DisplayName, next.Emails = f.UserName, f.UserNameKey, f.DisplayName, f.Emails
	next.SetDocument(f.Attributes)
	tx.state.RenameDeletedUser(o, deleted, &next)
	tx.audit("user.moved", string(old.ID), "", auditDiff(tx, old, &next, userAuditValues)...)
	return tx.resultForChange(old.Created), nil
}

// validateEmailChange checks that a user's email address can be changed. The new address must not be in use. It also
// must not belong to a user whom the identity provider recently deactivated or deleted, because only an owner's
// invitation can readmit that user.
func (tx *txn) validateEmailChange(o *state.Organization, user *directory.User, f *command.UserFields) *directory.Error {
	if user.Source == directory.SourceRoot || !user.Active {
		return directory.Errorf(directory.KindConflict, "",
			"this operation cannot change the email address of the root user or a deactivated user")
	}
	if len(f.Emails) != 1 || !looksLikeEmail(f.Emails[0]) {
		return directory.Errorf(directory.KindInvalid, "email", "the email address is not valid")
	}
	address := f.Emails[0]
	holder, taken := o.UserByName(address)
	taken = taken && holder.ID != user.ID || o.Record().AccountKind(address) != directory.AccountNone
	for other := range o.UsersByEmail(address) {
		taken = taken || other.ID != user.ID
	}
	if taken {
		return directory.Errorf(directory.KindConflict, "email", "this email address is already in use in the organization")
	}
	if action := tx.findRecentDeprovisioning(o, address); action != "" {
		return directory.Errorf(directory.KindConflict, "email",
			"the identity provider recently %s a user with this email address; send an invitation instead", action)
	}
	return checkUserNameAvailable(o, f, user.ID)
}

func deleteUser(tx *txn, o *state.Organization, d *command.DeleteUser) (command.Result, *directory.Error) {
	user, ok := o.User(d.ID)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "user %q not found", d.ID)
	}
	if refusal := checkVersion(d.ExpectVersion, user.Version); refusal != nil {
		return command.Result{}, refusal
	}
	if user.Source == directory.SourceRoot && tx.state.Level() >= levels.V0_2 {
		return command.Result{}, directory.Errorf(directory.KindForbidden, "", "the root user cannot be deleted")
	}
	tx.noteRemovalForGoogle(o, user, user.ExternalID)
	twins := tx.findTwinsOfLeaver(o, user)
	tx.removeUser(o, user, d.Erase)
	tx.deactivatedUser = user.Active
	tx.recordProviderLoss(o, directory.LossStep{Cause: directory.LossDeleted}, directory.LostAccount, user)
	if !d.KeepInvitations {
		tx.cancelInvitations(o, user, user.Emails)
	}
	tx.stopTwins(o, d.ID, twins)
	tx.subject = userSyncSubject(user, "")
	if d.Erase {
		tx.restartGoogleRunAfterErasure(o)
		tx.auditManual("user.erased", string(d.ID), "")
	} else {
		tx.auditManual("user.deleted", string(d.ID), "", auditDiff(tx, user, nil, userAuditValues)...)
	}
	return tx.resultForChange(user.Created), nil
}

// removeUser deletes a user. The user can be restored later unless erase is true.
func (tx *txn) removeUser(o *state.Organization, user *directory.User, erase bool) {
	groups := slices.Collect(o.GroupsOf(user.Number))
	touchParentGroups(tx, o, user.Number)
	recordQuestionForFeed(o, user, nil, directory.HoldSettled)
	tx.state.DeleteUser(o, user)
	tx.state.MarkBreakGlassAccounts(o, user)
	tx.releaseFormerNames(o, user)
	if erase {
		tx.state.EraseUser(o, user)
	} else {
		retainDeletedUser(tx, o, user, groups)
	}
}

// touchParentGroups updates the version of every group that contains the given member. Call it when the member leaves those
// groups, or becomes visible or hidden in their member lists.
func touchParentGroups(tx *txn, o *state.Organization, member directory.Number) {
	for _, number := range slices.Collect(o.GroupsOf(member)) {
		if group, ok := o.GroupByNumber(number); ok {
			bumpGroupVersion(tx, o, group)
		}
	}
}

func checkUserNameAvailable(o *state.Organization, f *command.UserFields, id directory.ResourceID) *directory.Error {
	if holder, taken := o.UserByName(f.UserNameKey); taken && holder.ID != id {
		return directory.Errorf(directory.KindConflict, "userName", "userName %q is already used by user %s",
			f.UserName, holder.ID)
	}
	return nil
}

func newUserRecord(tx *txn, id directory.ResourceID, f *command.UserFields) *directory.User {
	user := &directory.User{
		ID: id, Active: f.Active, UserName: f.UserName, UserNameKey: f.UserNameKey, ExternalID: f.ExternalID,
		DisplayName: f.DisplayName, Emails: f.Emails, Modified: tx.now, Version: tx.seq,
	}
	user.SetDocument(f.Attributes)
	return user
}

func equalUsers(a, b *directory.User) bool {
	return a.Active == b.Active && a.Restrictions == b.Restrictions &&
		a.UserName == b.UserName && a.UserNameKey == b.UserNameKey &&
		a.ExternalID == b.ExternalID && a.DisplayName == b.DisplayName && a.Attributes == b.Attributes &&
		slices.Equal(a.Emails, b.Emails) && a.EmailUnverified == b.EmailUnverified
}
