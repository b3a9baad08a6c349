package fsm

import (
	"cmp"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// restrict gives a user's next record the restrictions that apply to it, and stores the facts that they rest on. The old record
// is nil for a new or restored user. Call it after the last refusal, and before the record is stored.
func (tx *txn) restrict(o *state.Organization, old, next *directory.User) {
	if tx.state.Level() < levels.V0_42 {
		return
	}
	var restrictions directory.Restrictions
	hasNewExternalID := old == nil || old.ExternalID != next.ExternalID
	if o.HasBlock(next.ID) || (hasNewExternalID && o.IsExternalIDBlocked(next.ExternalID)) {
		restrictions |= directory.Blocked
		// After a restore without a copy, the block can have a later externalId than the user, and an edit must not replace it.
		if hasNewExternalID || tx.state.Level() < levels.V0_43 {
			o.PutBlock(next)
		}
		tx.state.RememberBlockedPerson(o, next)
	}
	if tx.trackAbsence(o, old, next) || o.IsTwinOfLeaver(next.ID) {
		restrictions |= directory.Unconfirmed
	}
	next.SetStatus(next.IsActiveAtSource(), restrictions)
	if old != nil && (!old.Active && next.Active || !old.IsActiveAtSource() && next.IsActiveAtSource()) {
		tx.awaitSignIn(o, next.ID)
	}
	tx.updateBreakGlassMarks(o, old, next)
	recordQuestionForFeed(o, old, next, directory.HoldSettled)
	if tx.isFromProvider() && (old == nil || !old.Active) { // Undoing an owner's restore would not stop the twins again.
		tx.releaseTwins(o, next)
	}
}

// trackAbsence reports whether a user has another externalId than at their deactivation, and has not signed in since.
func (tx *txn) trackAbsence(o *state.Organization, old, next *directory.User) (isUnconfirmed bool) {
	absence, stored := o.Absence(next.ID)
	if stored && absence.Cause() == directory.HoldBlockedPerson {
		return true
	}
	if !stored {
		if old == nil || old.ExternalID == "" {
			return false
		}
		changesAsItLeaves := !next.IsActiveAtSource() && next.ExternalID != old.ExternalID
		if old.IsActiveAtSource() && !changesAsItLeaves {
			return false
		}
		absence = &directory.Absence{Former: old}
	}
	// Removing the externalId does not end a question.
	isUnconfirmed = next.ExternalID != absence.Former.ExternalID && (next.ExternalID != "" || absence.Asked != 0)
	switch {
	case isUnconfirmed && absence.Asked == 0:
		o.PutAbsence(&directory.Absence{Former: absence.Former, Asked: tx.now})
	case !isUnconfirmed:
		o.PutAbsence(&directory.Absence{Former: absence.Former})
	}
	return isUnconfirmed
}

// recordQuestionForFeed adds an event if a user starts or stops waiting for an answer. Either record may be nil.
func recordQuestionForFeed(o *state.Organization, old, next *directory.User, outcome directory.HoldOutcome) {
	switch was, is := old != nil && old.AwaitsAnswer(), next != nil && next.AwaitsAnswer(); {
	case is && !was:
		o.RecordHoldForFeed(directory.HoldCreated, string(next.ID), o.QuestionAbout(next).String())
	case was && !is:
		o.RecordHoldForFeed(directory.HoldResolved, string(old.ID), string(outcome))
	}
}

// setRestrictions stores a user with other restrictions, and ends the sessions of one who is inactive afterward. One who is active
// afterward gets their pending invitation, because no email goes to an inactive user.
func (tx *txn) setRestrictions(
	o *state.Organization, old *directory.User, restrictions directory.Restrictions, outcome directory.HoldOutcome,
) {
	if o.IsTwinOfLeaver(old.ID) { // The answer to another question leaves this one open.
		restrictions |= directory.Unconfirmed
	}
	next := *old
	next.SetStatus(old.IsActiveAtSource(), restrictions)
	next.Modified, next.Version = tx.now, tx.seq
	o.PutUser(old, &next)
	if !old.Active && next.Active {
		tx.awaitSignIn(o, next.ID)
	}
	tx.updateBreakGlassMarks(o, old, &next)
	recordQuestionForFeed(o, old, &next, outcome)
	if !next.Active {
		tx.state.DeleteSessionsOf(o, old.Number, nil)
	} else if invitation, pending := o.Invitation(old.ID); pending && !invitation.NoEmail && tx.state.Level() >= levels.V0_43 {
		tx.enqueueMessage(directory.Message{Kind: directory.MessageSetup, Subject: next.UserNameKey})
	}
	if !old.Active {
		tx.releaseTwins(o, &next)
	}
}

func blockUser(tx *txn, o *state.Organization, b *command.BlockUser) (command.Result, *directory.Error) {
	user, ok := o.User(b.ID)
	switch {
	case !ok:
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "user %q not found", b.ID)
	case user.Is(directory.Blocked) == b.Blocked:
		return command.Result{Version: user.Version, Created: user.Created, Modified: user.Modified}, nil
	case !b.Blocked:
		o.LiftBlock(user)
		tx.setRestrictions(o, user, user.Restrictions&^directory.Blocked, directory.HoldSettled)
		tx.settleQuestionsAboutUnblocked(o)
		tx.audit("user.unblocked", string(b.ID), "")
		return tx.resultForChange(user.Created), nil
	case user.Source == directory.SourceRoot:
		return command.Result{}, directory.Errorf(directory.KindForbidden, "", "the root user cannot be blocked")
	case tx.isLastOwner(o, user):
		return command.Result{}, directory.Errorf(directory.KindConflict, "", "this user is the last owner; assign another owner first")
	}
	o.PutBlock(user)
	tx.state.RememberBlockedPerson(o, user)
	tx.setRestrictions(o, user, user.Restrictions|directory.Blocked, directory.HoldRefused)
	tx.audit("user.blocked", string(b.ID), "")
	tx.stopTwinsOfBlocked(o, user)
	return tx.resultForChange(user.Created), nil
}

// isLastOwner reports whether a user is the only active owner of an organization without a root user.
func (tx *txn) isLastOwner(o *state.Organization, user *directory.User) bool {
	return o.Record().RootEmail == "" && o.DeriveAccess(user, tx.now).Role == directory.RoleOwner && !o.HasActiveOwner(user.ID, tx.now)
}

func confirmUser(tx *txn, o *state.Organization, c *command.ConfirmUser) (command.Result, *directory.Error) {
	user, ok := o.User(c.ID)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "user %q not found", c.ID)
	}
	if refusal := checkVersion(c.ExpectVersion, user.Version); refusal != nil {
		return command.Result{}, refusal
	}
	isAboutBlock := o.QuestionAbout(user) == directory.HoldBlockedPerson
	isAboutTwin := o.QuestionAbout(user) == directory.HoldTwinOfLeaver
	answersOtherQuestion := (isAboutBlock || isAboutTwin) && c.NewID != "" || !isAboutBlock && c.NotBlocked
	switch {
	case len(c.NotTwinOf) > 0:
		return tx.separateTwins(o, user, c)
	case answersOtherQuestion, !user.Is(directory.Unconfirmed) && (c.NewID == "" || user.Source != directory.SourceSCIM):
		return command.Result{}, directory.Errorf(directory.KindConflict, "", "user %s is not waiting for an answer", c.ID)
	case isAboutTwin:
		return tx.deactivateTwin(o, user)
	case isAboutBlock:
		return tx.answerAboutBlockedPerson(o, user, c.NotBlocked)
	case c.NewID == "":
		// The user has still not signed in, so a further change of the externalId asks again.
		tx.setRestrictions(o, user, user.Restrictions&^directory.Unconfirmed, directory.HoldSamePerson)
		confirmed, _ := o.User(c.ID)
		o.PutAbsence(&directory.Absence{Former: confirmed})
		tx.audit("user.confirmed", string(c.ID), "")
		return tx.resultForChange(user.Created), nil
	case o.IsIDInUse(c.NewID):
		return command.Result{}, directory.Errorf(directory.KindConflict, "id",
			"ID %s is already used by another user or group", c.NewID)
	}
	tx.splitUser(o, user, formerPerson(o, user), directory.ResourceID(strings.Clone(string(c.NewID))), c.KeepGroups)
	return tx.resultForChange(tx.now), nil
}

// formerPerson returns whom a reused record stood for. If SCIM has overwritten an active user, only the link still describes them.
func formerPerson(o *state.Organization, user *directory.User) *directory.User {
	if user.Is(directory.Unconfirmed) {
		absence, _ := o.Absence(user.ID)
		return absence.Former
	}
	person := directory.Person{UserName: user.UserName, Email: user.Email()}
	for link := range o.LinksOf(user.ID) {
		person.DisplayName = link.Account.Name
	}
	former := *user
	former.ExternalID, former.DisplayName = "", cmp.Or(person.DisplayName, user.UserName)
	former.Emails = user.Emails[:min(len(user.Emails), 1)]
	former.SetDocument(person.Document())
	return &former
}

// splitUser deletes the person whom a reused record stood for, and creates a user for the person whom it stands for now. Links,
// grants and the reference ID stay with the deleted user. A block applies to both, because it may have been meant for either.
func (tx *txn) splitUser(o *state.Organization, current, former *directory.User, id directory.ResourceID, keepGroups []directory.ResourceID) {
	scimID, groups := o.SCIMID(current.ID), tx.groupsOfSuccessor(o, current, keepGroups)
	recordQuestionForFeed(o, current, nil, directory.HoldDifferentPerson)
	touchParentGroups(tx, o, current.Number)
	tx.state.DeleteUser(o, current)
	o.EndAbsence(current.ID) // The event of the deletion needs the former person.

	user := newUserRecord(tx, id, new(command.UserFieldsOf(current)))
	user.Source, user.Number, user.Created = current.Source, o.NextNumber(), tx.now
	tx.restrict(o, nil, user)
	tx.askAboutBlockedPersons(o, user, o.BlockedPersonsLike(user))
	o.PutUser(nil, user)
	for _, group := range groups {
		o.AddMember(group, user.Number, tx.membershipStartTime())
	}

	leaver := newUserRecord(tx, current.ID, new(command.UserFieldsOf(former).WithActive(false)))
	leaver.Source, leaver.Number, leaver.Created = current.Source, current.Number, current.Created
	leaver.EmailUnverified = former.EmailUnverified
	tx.restrict(o, nil, leaver)
	tx.state.ExcludeFromGoogleSync(o, leaver)
	tx.state.MarkBreakGlassAccounts(o, leaver)
	retainDeletedUser(tx, o, leaver, nil)

	// The deleted user needs another SCIM ID, in case an owner restores them.
	leaverID := directory.ResourceID(strings.Clone(string(current.ID)))
	state.Imports.Put(o, &directory.ImportRecord{Organization: tx.organizationID, ID: leaverID, SCIMID: "former-" + string(leaverID)})
	state.Imports.Put(o, &directory.ImportRecord{Organization: tx.organizationID, ID: id, SCIMID: strings.Clone(scimID)})
	tx.audit("user.replaced", string(id), "took the place of "+string(current.ID), auditDiff(tx, nil, user, userAuditValues)...)
}

// groupsOfSuccessor returns the groups of a reused record that its new person keeps. The identity provider may only have failed to
// remove the former person, so a group that grants more than the default role needs an owner's choice.
func (tx *txn) groupsOfSuccessor(o *state.Organization, user *directory.User, chosen []directory.ResourceID) []directory.Number {
	return slices.DeleteFunc(slices.Collect(o.GroupsOf(user.Number)), func(number directory.Number) bool {
		group, ok := o.GroupByNumber(number)
		switch {
		case !ok || tx.state.Level() < levels.V0_43:
			return false
		case group.IsFromSignIn(): // Only the former person has signed in.
			return true
		case slices.Contains(chosen, group.ID):
			return false
		}
		roles, teams := o.Rules().RolesAboveDefault(group)
		return len(roles)+len(teams) > 0
	})
}
