package fsm

import (
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// This file keeps a blocked person from returning as a new user. An address changes hands, so a match only asks the owners.

// askAboutBlockedPersons makes a new user unconfirmed if they match blocked people. Call it after restrict, and before the record
// is stored.
func (tx *txn) askAboutBlockedPersons(o *state.Organization, user *directory.User, blocked []directory.ResourceID) {
	if len(blocked) == 0 || user.Is(directory.Blocked) {
		return
	}
	user.SetStatus(user.IsActiveAtSource(), directory.Unconfirmed)
	o.PutAbsence(&directory.Absence{Former: user, Asked: tx.now, Blocked: blocked})
	recordQuestionForFeed(o, nil, user, directory.HoldSettled)
}

// answerAboutBlockedPerson activates a user who is somebody else, and otherwise blocks them.
func (tx *txn) answerAboutBlockedPerson(o *state.Organization, user *directory.User, isOther bool) (command.Result, *directory.Error) {
	absence, _ := o.Absence(user.ID)
	o.EndAbsence(user.ID)
	if isOther {
		tx.setRestrictions(o, user, user.Restrictions&^directory.Unconfirmed, directory.HoldDifferentPerson)
		tx.audit("user.cleared", string(user.ID), "")
		return tx.resultForChange(user.Created), nil
	}
	tx.setRestrictions(o, user, user.Restrictions&^directory.Unconfirmed|directory.Blocked, directory.HoldSamePerson)
	o.PutBlock(user)
	// With several blocked people, the answer does not say whose hashes an unblocking may end.
	if _, exists := o.User(absence.Blocked[0]); !exists && len(absence.Blocked) == 1 {
		o.MoveBlockedPerson(absence.Blocked[0], user.ID)
	}
	tx.state.RememberBlockedPerson(o, user)
	tx.audit("user.blocked", string(user.ID), "")
	tx.stopTwinsOfBlocked(o, user)
	return tx.resultForChange(user.Created), nil
}

// settleQuestionsAboutUnblocked ends the questions about users who match nobody who is still blocked.
func (tx *txn) settleQuestionsAboutUnblocked(o *state.Organization) {
	for _, absence := range slices.Collect(o.AskedAbsences()) {
		user, exists := o.User(absence.Former.ID)
		if exists && absence.Cause() == directory.HoldBlockedPerson && !slices.ContainsFunc(absence.Blocked, o.HasBlock) {
			o.EndAbsence(user.ID)
			tx.setRestrictions(o, user, user.Restrictions&^directory.Unconfirmed, directory.HoldSettled)
		}
	}
}
