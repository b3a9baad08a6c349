package fsm

import (
	"fmt"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// This file records what a command takes away from people, so that an owner can restore it, and raises the alarm if it is much at once. It
// never refuses the command.

// recordProviderLoss records what the identity provider takes from people: their membership of a group, or their account (see directory.LossFact).
func (tx *txn) recordProviderLoss(o *state.Organization, cause directory.LossStep, target directory.Number, users ...*directory.User) {
	if !tx.isFromProvider() || len(users) == 0 {
		return
	}
	tx.appendToLoss(o, cause, target, users)
	for _, user := range users {
		tx.lost = append(tx.lost, user.Number)
	}
}

// recordMembershipLoss is lose for the members of a group. It leaves out people for whom groups do not count.
func (tx *txn) recordMembershipLoss(o *state.Organization, group directory.Number, members []directory.Number) {
	if !tx.isFromProvider() {
		return
	}
	users := make([]*directory.User, 0, len(members))
	for _, number := range members {
		if user, ok := o.UserByNumber(number); ok && o.Rules().GroupsApplyTo(user) {
			users = append(users, user)
		}
	}
	cause := directory.LossStep{Cause: directory.LossGroupDeleted, Group: group}
	if _, exists := o.GroupByNumber(group); exists {
		cause.Cause = directory.LossLeft
	}
	if g, ok := o.ResolveGroup(group); ok {
		cause.GroupName = g.DisplayName
	}
	tx.recordProviderLoss(o, cause, group, users...)
}

// isFromProvider reports whether the identity provider sent the command. Before the fourth level it is always false.
func (tx *txn) isFromProvider() bool {
	return tx.state.Level() >= command.FourthLevel && directory.IsProviderActor(tx.actor)
}

// appendToLoss adds a step to the actor's open loss, or to a new one. All users lose the same.
func (tx *txn) appendToLoss(o *state.Organization, step directory.LossStep, target directory.Number, users []*directory.User) {
	o.SweepLosses(len(users)+64, tx.now) // the work is bounded by the size of the command
	loss := directory.Loss{Seq: tx.seq, Begun: tx.now, Actor: tx.actor}
	if open, ok := o.OpenLoss(tx.now, tx.actor); ok {
		loss = *open
	}
	loss.Last = tx.now
	if tx.state.Level() >= command.SixthLevel {
		step.At, step.Actor, step.Request = tx.now, strings.Clone(tx.actor), strings.Clone(tx.request)
		o.AddLossStep(&loss, &step, len(users))
	}
	for _, user := range users {
		fact := directory.LossFact{User: user.Number, Group: target, Step: step.Number}
		o.AddLossFact(&loss, fact)
		if !loss.Notified && user.Active && !(fact.IsMembership() && o.Rules().Settings().Waiting) { // the others had no access by it
			o.AddRecentLoss(user.Number, target == directory.LostAccount, tx.now)
		}
	}
	o.PutLoss(&loss)
	if !loss.Notified {
		tx.alertOnMassLoss(o, &loss)
	}
}

// alertOnMassLoss mails owner and operator if too many people lost something lately. These people are not counted again.
func (tx *txn) alertOnMassLoss(o *state.Organization, loss *directory.Loss) {
	guard := o.Rules().Settings().Guard.WithDefaults()
	affected, deleted := o.CountRecentLosses(tx.now - guard.Window)
	total := o.UserCount(directory.SourceSCIM) + deleted
	if !directory.IsProviderActor(loss.Actor) { // a person can also take access from people who were not provisioned
		total += o.UserCount(directory.SourceInvited) + o.UserCount(directory.SourceJIT)
	}
	if !guard.IsExceeded(affected, total) {
		return
	}
	o.UpdateLoss(loss.Seq, func(l *directory.Loss) { l.Notified = true })
	o.ResetRecentLosses()
	tx.enqueueMessage(directory.Message{Kind: directory.MessageLoss, Subject: fmt.Sprint(loss.Seq), Detail: fmt.Sprintf("%d of %d people", affected, total)})
}
