package fsm

import (
	"fmt"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// The code in this file records the access that users lose as a result of a command, so that an owner can restore it.
// It also sends an alert if many users are affected at once. It never rejects a command.

// recordProviderLoss records that the identity provider deactivated or deleted users, or removed them from a group.
// What they lost is identified by target: either a group number or one of the special values documented on
// directory.LossFact.
func (tx *txn) recordProviderLoss(
	o *state.Organization, cause directory.LossStep, target directory.Number, users ...*directory.User,
) {
	if !tx.isFromProvider() || len(users) == 0 {
		return
	}
	tx.appendToLoss(o, cause, target, users)
	for _, user := range users {
		tx.lost = append(tx.lost, user.Number)
	}
}

// recordMembershipLoss calls recordProviderLoss for the members that were removed from a group. It skips users who get
// no access from groups.
func (tx *txn) recordMembershipLoss(o *state.Organization, group directory.Number, members []directory.Number) {
	if !tx.isFromProvider() {
		return
	}
	users := make([]*directory.User, 0, len(members))
	for _, number := range o.WithoutWithheld(group, members) { // A restore would give the others what they never had.
		if user, ok := o.UserByNumber(number); ok && o.Rules().SCIMGroupsApplyTo(user) {
			users = append(users, user)
		}
	}
	tx.recordProviderLoss(o, membershipLossStep(o, group), group, users...)
}

func membershipLossStep(o *state.Organization, group directory.Number) directory.LossStep {
	cause := directory.LossStep{Cause: directory.LossGroupDeleted, Group: group}
	if _, exists := o.GroupByNumber(group); exists {
		cause.Cause = directory.LossRemovedFromGroup
	}
	if g, ok := o.ResolveGroup(group); ok {
		cause.GroupName = g.DisplayName
	}
	return cause
}

// isFromProvider reports whether the identity provider sent the command. It always returns false before v0.5.
func (tx *txn) isFromProvider() bool {
	return tx.state.Level() >= levels.V0_5 && directory.IsProviderActor(tx.actor)
}

// appendToLoss adds a step to the actor's ongoing loss record, and starts a new record if there is none. A step records
// that all of the given users lost the same access.
func (tx *txn) appendToLoss(o *state.Organization, step directory.LossStep, target directory.Number, users []*directory.User) {
	loss := tx.beginLossStep(o, &step, len(users))
	for _, user := range users {
		fact := directory.LossFact{User: user.Number, Group: target, Step: step.Number}
		o.AddLossFact(loss, fact)
		// Count only users who actually lose access.
		if !loss.Notified && user.Active && !(fact.IsMembership() && o.Rules().Settings().Waiting) {
			o.AddRecentLoss(user.Number, target == directory.LostAccount, tx.now)
		}
	}
	o.PutLoss(loss)
	if !loss.Notified {
		tx.alertOnMassLoss(o, loss, nil)
	}
}

// beginLossStep numbers and stores a step. It returns a copy of the step's loss, which the caller must store.
func (tx *txn) beginLossStep(o *state.Organization, step *directory.LossStep, users int) *directory.Loss {
	o.SweepLosses(users+64, tx.now) // keep the cleanup work proportional to the size of the command
	loss := directory.Loss{Seq: tx.seq, Begun: tx.now, Actor: tx.actor}
	if open, ok := o.OngoingLoss(tx.now, tx.actor); ok {
		loss = *open
	}
	loss.Last = tx.now
	if tx.state.Level() >= levels.V0_11 {
		step.At, step.Actor, step.Request = tx.now, strings.Clone(tx.actor), strings.Clone(tx.request)
		o.AddLossStep(&loss, step, users)
	}
	return &loss
}

// alertOnMassLoss emails the owner and the operator if too many users have recently lost access. Users who were counted
// for one alert are not counted again for the next. The sorted list of pending users counts as if AddRecentLoss had been called
// for them. The result reports whether an alert was sent.
func (tx *txn) alertOnMassLoss(o *state.Organization, loss *directory.Loss, pending []directory.Number) bool {
	guard := o.Rules().Settings().Guard.WithDefaults()
	affected, deleted := o.CountRecentLosses(tx.now - guard.Window)
	counted, restored := o.CountRecentLossesAmong(pending) // A pending user exists, so an earlier deletion was undone.
	affected += len(pending) - counted
	total := o.UserCount(directory.SourceSCIM) + deleted - restored
	if !directory.IsProviderActor(loss.Actor) { // a manual change can also affect users who were not provisioned
		total += o.UserCount(directory.SourceInvited) + o.UserCount(directory.SourceJIT)
	}
	if !guard.IsExceeded(affected, total) {
		return false
	}
	o.UpdateLoss(loss.Seq, func(l *directory.Loss) { l.Notified = true })
	o.ResetRecentLosses()
	tx.enqueueMessage(directory.Message{
		Kind: directory.MessageLoss, Subject: fmt.Sprint(loss.Seq), Detail: fmt.Sprintf("%d of %d people", affected, total),
	})
	return true
}
