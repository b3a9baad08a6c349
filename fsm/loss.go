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

// lose records what the identity provider takes from people: their membership of a group, or their account (see directory.Lost).
func (tx *applying) lose(o *state.Organization, why directory.Taking, what directory.Number, users ...*directory.User) {
	if !tx.byProvider() || len(users) == 0 {
		return
	}
	tx.keepLoss(o, why, what, users)
	for _, user := range users {
		tx.lost = append(tx.lost, user.Number)
	}
}

// loseMembers is lose for the members of a group. It leaves out people for whom groups do not count.
func (tx *applying) loseMembers(o *state.Organization, group directory.Number, members []directory.Number) {
	if !tx.byProvider() {
		return
	}
	users := make([]*directory.User, 0, len(members))
	for _, number := range members {
		if user, ok := o.UserByNumber(number); ok && o.Rules().Provisions(user) {
			users = append(users, user)
		}
	}
	why := directory.Taking{Cause: directory.LossGroupDeleted, Group: group}
	if _, there := o.GroupByNumber(group); there {
		why.Cause = directory.LossLeft
	}
	if left, ok := o.GroupInPlace(group); ok {
		why.GroupName = left.DisplayName
	}
	tx.lose(o, why, group, users...)
}

// byProvider reports whether the identity provider sent the command. Before the fourth level it is always false.
func (tx *applying) byProvider() bool {
	return tx.state.Level() >= command.FourthLevel && directory.ByProvider(tx.actor)
}

// keepLoss adds a step to the actor's open loss, or to a new one. All users lose the same.
func (tx *applying) keepLoss(o *state.Organization, taking directory.Taking, what directory.Number, users []*directory.User) {
	o.SweepLosses(len(users)+64, tx.now) // the work is bounded by the size of the command
	loss := directory.Loss{Seq: tx.seq, Begun: tx.now, Actor: tx.actor}
	if open, ok := o.OpenLoss(tx.now, tx.actor); ok {
		loss = *open
	}
	loss.Last = tx.now
	if tx.state.Level() >= command.SixthLevel {
		taking.At, taking.Actor, taking.Request = tx.now, strings.Clone(tx.actor), strings.Clone(tx.request)
		o.PutTaking(&loss, &taking, len(users))
	}
	for _, user := range users {
		fact := directory.Lost{User: user.Number, Group: what, Taking: taking.Number}
		o.Lose(&loss, fact)
		if !loss.Told && user.Active && !(fact.OfGroup() && o.Rules().Settings().Waiting) { // the others had no access by it
			o.NoteLately(user.Number, what == directory.LostAccount, tx.now)
		}
	}
	o.PutLoss(&loss)
	if !loss.Told {
		tx.tellOfLoss(o, &loss)
	}
}

// tellOfLoss mails owner and operator if too many people lost something lately. These people are not counted again.
func (tx *applying) tellOfLoss(o *state.Organization, loss *directory.Loss) {
	guard := o.Rules().Settings().Guard.InForce()
	people, gone := o.CountLately(tx.now - guard.Window)
	all := o.UserCount(directory.SourceSCIM) + gone
	if !directory.ByProvider(loss.Actor) { // a person can also take access from people who were not provisioned
		all += o.UserCount(directory.SourceInvited) + o.UserCount(directory.SourceJIT)
	}
	if !guard.IsMuch(people, all) {
		return
	}
	o.ChangeLoss(loss.Seq, func(l *directory.Loss) { l.Told = true })
	o.ForgetLately()
	tx.message(directory.Message{Kind: directory.MessageLoss, Subject: fmt.Sprint(loss.Seq), Detail: fmt.Sprintf("%d of %d people", people, all)})
}
