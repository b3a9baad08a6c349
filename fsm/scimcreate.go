package fsm

import (
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// This file applies a SCIM create that means a user who is already there; see state.Organization.DecideCreate.

// decideCreate returns whom the identity provider means if it creates a user with the given fields.
func (tx *txn) decideCreate(o *state.Organization, f *command.UserFields) (state.CreateCase, []*directory.User) {
	return o.DecideCreate(&state.SCIMCreate{
		UserNameKey: f.UserNameKey, Emails: f.Emails, ExternalID: f.ExternalID,
		Level: tx.state.Level(), FromGoogle: tx.actor == directory.GoogleActor,
	})
}

// checkNoSecondUser refuses a new user for a person whose user SCIM must take over or bring back. The service then does that. It
// cannot check first, because it creates users without a confirmed view.
func (tx *txn) checkNoSecondUser(o *state.Organization, c *command.CreateUser) *directory.Error {
	if tx.state.Level() < levels.V0_43 || c.Source != directory.SourceSCIM || !tx.isFromProvider() {
		return nil
	}
	if found, users := tx.decideCreate(o, &c.UserFields); found == state.CreateTakenOver || found == state.CreateReturned {
		return directory.Errorf(directory.KindConflict, "userName", "this person already has a user (%s)", users[0].ID)
	}
	return nil
}

// endAccessBeforeTakeover ends the ways into a user that the identity provider has not vouched for. Whoever holds them would
// otherwise get the groups of the person whom SCIM describes. Call it before the user's source changes.
func (tx *txn) endAccessBeforeTakeover(o *state.Organization, user *directory.User, sent *command.UserFields) {
	if tx.state.Level() < levels.V0_43 || !tx.isFromProvider() {
		return
	}
	if found, users := tx.decideCreate(o, sent); found != state.CreateTakenOver || !slices.Contains(users, user) {
		return
	}
	if user.Source == directory.SourceInvited {
		tx.state.DeleteSessionsOf(o, user.Number, nil)
	}
	if link := o.GoogleLinkOf(user.ID); link != nil && link.Subject == o.GoogleAccountOf(user) && !isDescribedBy(link, sent) {
		o.UnbindGoogleUser(user.ID)
	}
	for _, link := range slices.Collect(o.LinksOf(user.ID)) {
		if !isDescribedBy(link, sent) {
			tx.endLink(o, link, directory.RetiredByTakeover, false)
		}
	}
	for _, retired := range o.RetiredLinksOf(user.ID) {
		// A link that ended with its connection would still sign its account in.
		if retired.Cause == directory.RetiredWithConnection && !isDescribedBy(&retired.Link, sent) {
			next := *retired
			next.Cause = directory.RetiredByTakeover
			state.RetiredLinks.Put(o, &next)
		}
	}
}

// isDescribedBy reports whether a link's account has the externalId, the user name or an address that SCIM has sent.
func isDescribedBy(link *directory.Link, sent *command.UserFields) bool {
	values := []string{link.Account.Email}
	for _, subject := range []string{link.Subject, link.Account.Other.Subject} {
		values = append(values, subject)
		for _, kind := range []string{directory.SubjectID, directory.SubjectName, directory.SubjectAddress} {
			if value, ok := strings.CutPrefix(subject, kind); ok {
				values = append(values, value)
			}
		}
	}
	return slices.ContainsFunc(values, func(value string) bool {
		name := directory.LowerASCII(value)
		return value != "" && (value == sent.ExternalID || name == sent.UserNameKey || slices.Contains(sent.Emails, name))
	})
}

// returnUser brings back a user whom the identity provider has deactivated or deleted, and now creates again. To the identity
// provider this is a new resource, so it has a new SCIM ID and no groups.
func returnUser(tx *txn, o *state.Organization, u *command.ReplaceUser) (command.Result, *directory.Error) {
	found, users := tx.decideCreate(o, &u.UserFields)
	if found != state.CreateReturned || users[0].ID != u.ID {
		return command.Result{}, directory.Errorf(directory.KindStale, "", "the request no longer means user %s", u.ID)
	}
	former := users[0]
	deactivated, _ := o.User(u.ID) // It is nil if the user was deleted.
	next := newUserRecord(tx, u.ID, &u.UserFields)
	next.Source, next.Number, next.Created = former.Source, former.Number, former.Created
	next.EmailUnverified = isEmailUnverified(o, former, next.Email())
	if refusal := tx.checkReturn(o, u, deactivated, next); refusal != nil {
		return command.Result{}, refusal
	}
	if deleted, ok := o.DeletedUser(u.ID); ok {
		state.DeletedUsers.Delete(o, deleted)
		tx.trackAbsence(o, former, next) // A deactivation before the deletion counts until the next sign-in.
	}
	tx.applyBlocksOfOthers(o, next)
	tx.restrict(o, deactivated, next)
	tx.awaitSignIn(o, next.ID)
	o.PutUser(deactivated, next)
	tx.releaseFormerNames(o, former)
	o.ReissueSCIMID(next.ID, u.ReturnAs)
	changes := auditDiff(tx, deactivated, next, userAuditValues)
	if wasOwner := tx.dropAccessOnReturn(o, next); wasOwner {
		changes = append(changes, directory.AuditChange{Field: "role", Old: string(directory.RoleOwner)})
	}
	tx.subject = userSyncSubject(next, u.Attributes)
	tx.audit("user.returned", string(u.ID), "", changes...)
	return tx.resultForChange(former.Created), nil
}

// applyBlocksOfOthers treats a returning user like a new one, because the person may have been blocked as another user since they
// left. Call it before restrict, which derives the user's status from what it stores.
func (tx *txn) applyBlocksOfOthers(o *state.Organization, user *directory.User) {
	if o.HasBlock(user.ID) || o.IsExternalIDBlocked(user.ExternalID) {
		o.PutBlock(user)
		return
	}
	absence, ok := o.Absence(user.ID)
	isAsked := ok && absence.Asked != 0
	if blocked := o.BlockedPersonsLike(user); len(blocked) > 0 && !isAsked {
		o.PutAbsence(&directory.Absence{Former: user, Asked: tx.now, Blocked: blocked})
	}
}

func (tx *txn) checkReturn(o *state.Organization, u *command.ReplaceUser, old, next *directory.User) *directory.Error {
	if refusal := asRefusal(directory.ValidateSCIMID(u.ReturnAs)); refusal != nil {
		return refusal
	}
	if _, taken := o.ResolveSCIMID(false, u.ReturnAs); taken || o.IsIDInUse(directory.ResourceID(u.ReturnAs)) {
		return directory.Errorf(directory.KindConflict, "id", "ID %s is already used by another user or group", u.ReturnAs)
	}
	if refusal := checkUserNameAvailable(o, &u.UserFields, u.ID); refusal != nil {
		return refusal
	}
	return tx.checkRootEmailNotReused(o, old, next)
}

// dropAccessOnReturn removes a user's groups, whatever substitutes for groups, and the manual owner role. It reports whether the
// user had that role.
func (tx *txn) dropAccessOnReturn(o *state.Organization, user *directory.User) (wasOwner bool) {
	touchParentGroups(tx, o, user.Number)
	for _, group := range slices.Collect(o.GroupsOf(user.Number)) {
		o.RemoveMember(group, user.Number)
	}
	for connection := range o.Connections() {
		tx.state.RevokeSignInGroups(o, connection.ID, user.Number)
	}
	o.RemoveMembershipsRestoredFrom(0, user.Number)
	for _, grant := range slices.Collect(o.GrantsOf(user.Number)) {
		if isOwner := grant.Team == "" && grant.Role == directory.RoleOwner; isOwner || grant.Converted {
			tx.state.DropGrant(o, grant)
			wasOwner = wasOwner || isOwner
		}
	}
	tx.state.DropStaleOverrides(o, user.Number)
	return wasOwner
}
