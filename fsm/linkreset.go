package fsm

import (
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// resetLinks unlinks the active users at a connection: all of them, or those of one batch.
func resetLinks(tx *txn, o *state.Organization, d *command.DeleteLink) (command.Result, *directory.Error) {
	connection, ok := o.Connection(d.Connection)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "connection %q not found", d.Connection)
	}
	changed := false
	reset := func(user *directory.User, issuer string, kept *directory.Link) {
		isAtConnection := func(l *directory.Link) bool { return l.Connection == connection.ID && l != kept }
		isAtIssuer := func(l *directory.Link) bool { return l.Issuer == issuer }
		// The link of a deactivated user is what keeps that person out.
		changed = user.Active && tx.unlink(o, user, isAtConnection, isAtIssuer) || changed
	}
	if d.Batch == nil {
		for _, user := range slices.Collect(o.AllUsers()) {
			reset(user, connection.Issuer, nil)
		}
	} else {
		tx.firstBatchAt = d.Batch.FirstAt
		for _, listed := range d.Batch.Users {
			if user, ok := o.User(listed.ID); ok {
				reset(user, d.Issuer, findKeptLink(o, connection.ID, listed))
			}
		}
	}
	if !changed {
		return command.Result{}, nil
	}
	if tx.firstBatchAt == 0 {
		tx.audit("link.deleted", string(connection.ID), "all active users")
	}
	return tx.resultForChange(tx.now), nil
}

// findKeptLink returns the link that a user has got since the reset began, or nil. A link that continues a retired one is not kept,
// because the reset contradicts that one.
func findKeptLink(o *state.Organization, connection directory.ConnectionID, listed command.LinkedUser) *directory.Link {
	link, ok := o.LinkOf(listed.ID, connection)
	if !ok || link.Created == listed.LinkCreated || link.Evidence == directory.EvidenceRetiredLink {
		return nil
	}
	return link
}

// reliesOnEndedLink reports whether the service recognized an account by a link, and the user has been unlinked since. Such a sign-in
// would bring the link back.
func (tx *txn) reliesOnEndedLink(o *state.Organization, cmd *command.OpenSession) bool {
	if tx.state.Level() < levels.V0_43 || cmd.Rule != directory.RuleKnownAccount {
		return false
	}
	for link := range o.LinksOf(cmd.User) {
		if link.Issuer == cmd.Issuer {
			return false
		}
	}
	retired := slices.DeleteFunc(o.RetiredLinksOf(cmd.User), func(r *directory.RetiredLink) bool { return r.Issuer != cmd.Issuer })
	stillIdentifies := func(r *directory.RetiredLink) bool { return !r.IsContradicted() }
	return len(retired) > 0 && !slices.ContainsFunc(retired, stillIdentifies)
}

// joinStepsOfEarlierBatches adds users to the steps in which earlier batches have recorded the same loss, and returns the other
// losses. With steps of their own, many batches would evict the organization's older losses.
func (tx *txn) joinStepsOfEarlierBatches(o *state.Organization, losses []accessLoss) (others []accessLoss) {
	if tx.firstBatchAt == 0 {
		return losses
	}
	open, ok := o.OngoingLoss(tx.now, tx.actor)
	if !ok {
		return losses
	}
	numbers := make(map[directory.LossStep]uint32)
	for step := range o.LossSteps(open.Seq) {
		if key := *step; step.At >= tx.firstBatchAt {
			key.Loss, key.Number, key.People, key.At, key.Actor, key.Request = 0, 0, 0, 0, "", ""
			numbers[key] = step.Number
		}
	}
	for _, lost := range losses {
		o.SweepLosses(len(lost.users), tx.now)
		if loss, ok := o.AddToLossStep(open.Seq, numbers[lost.step], lost.users); ok {
			loss.Last = tx.now
			tx.finishAccessLossStep(o, loss, lost.users)
		} else {
			others = append(others, lost)
		}
	}
	return others
}
