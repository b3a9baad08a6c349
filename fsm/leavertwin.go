package fsm

import (
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// This file keeps a leaver from staying in through a second user, whom the identity provider does not manage. An address changes
// hands, so the twin only waits for an owner's answer. See state.Organization.TwinsOf.

// findTwinsOfLeaver returns the twins of a user whom the identity provider removes. Some rename a user in the same request, so it takes
// every record of that user. Call it before an erasure, which deletes the answers about them.
func (tx *txn) findTwinsOfLeaver(o *state.Organization, records ...*directory.User) (found []directory.ResourceID) {
	if tx.state.Level() < levels.V0_43 || !tx.isFromProvider() {
		return nil
	}
	for _, record := range records {
		found = append(found, tx.findTwins(o, record)...)
	}
	return found
}

func (tx *txn) findTwins(o *state.Organization, user *directory.User) (found []directory.ResourceID) {
	for _, twin := range o.TwinsOf(user, tx.state.Level()) {
		found = append(found, twin.ID)
	}
	return found
}

// stopTwinsOfBlocked lets an owner's block reach as far as a deactivation by the identity provider.
// That includes the open invitations that would let the person in as another user.
func (tx *txn) stopTwinsOfBlocked(o *state.Organization, user *directory.User) {
	if tx.state.Level() >= levels.V0_44 {
		tx.cancelInvitations(o, user, append(o.OwnAddressesOf(user), user.Email()))
		tx.stopTwins(o, user.ID, tx.findTwins(o, user))
	}
}

// stopTwins makes a leaver's twins unconfirmed. Call it after the leaver has lost access, because they may have been an owner.
func (tx *txn) stopTwins(o *state.Organization, leaver directory.ResourceID, twins []directory.ResourceID) {
	for _, id := range twins {
		twin, _ := o.User(id)
		isAsked := slices.ContainsFunc(o.TwinQuestionsAbout(id), func(row *directory.Twin) bool { return row.Provisioned == leaver })
		if isAsked || tx.isLastOwner(o, twin) {
			continue
		}
		o.PutTwin(id, leaver, tx.now)
		tx.setRestrictions(o, twin, twin.Restrictions, directory.HoldSettled)
		tx.flushAuditRow()
		tx.audit("user.twin_stopped", string(id), "")
	}
}

// releaseTwins ends the questions that a leaver has caused, once they have access again. It is not enough that SCIM reactivates the
// record, which may now be somebody else's.
func (tx *txn) releaseTwins(o *state.Organization, user *directory.User) {
	if !user.Active {
		return
	}
	for _, row := range o.TwinQuestionsCausedBy(user.ID) {
		o.DeleteTwin(row)
		if twin, ok := o.User(row.User); ok && !o.IsTwinOfLeaver(twin.ID) && !o.HasAskedAbsence(twin.ID) {
			tx.setRestrictions(o, twin, twin.Restrictions&^directory.Unconfirmed, directory.HoldSettled)
		}
	}
}

// separateTwins stores that a user is none of the given SCIM users, whether or not those have left.
func (tx *txn) separateTwins(o *state.Organization, user *directory.User, c *command.ConfirmUser) (command.Result, *directory.Error) {
	var twins []directory.ResourceID
	for _, provisioned := range o.ProvisionedTwinsOf(user, tx.state.Level()) {
		twins = append(twins, provisioned.ID)
	}
	for _, row := range o.TwinQuestionsAbout(user.ID) {
		twins = append(twins, row.Provisioned)
	}
	isUnknown := func(id directory.ResourceID) bool { return !slices.Contains(twins, id) }
	if c.NewID != "" || c.NotBlocked || o.HasAskedAbsence(user.ID) || slices.ContainsFunc(c.NotTwinOf, isUnknown) {
		return command.Result{}, directory.Errorf(directory.KindStale, "", "the question about user %s has changed", user.ID)
	}
	for _, id := range c.NotTwinOf {
		o.PutTwin(user.ID, id, 0)
	}
	// The user's record changes even ahead of a departure, so that only an owner can answer this about an owner.
	tx.setRestrictions(o, user, user.Restrictions&^directory.Unconfirmed, directory.HoldDifferentPerson)
	tx.audit("user.twin_cleared", string(user.ID), "")
	return tx.resultForChange(user.Created), nil
}

// deactivateTwin applies the answer that a user is the person who has left.
func (tx *txn) deactivateTwin(o *state.Organization, user *directory.User) (command.Result, *directory.Error) {
	for _, row := range o.TwinQuestionsAbout(user.ID) {
		o.DeleteTwin(row)
	}
	next := *user
	next.SetStatus(false, user.Restrictions&^directory.Unconfirmed)
	next.SetDocument(directory.WithActive(user.Attributes.Text(), false))
	next.Modified, next.Version = tx.now, tx.seq
	o.PutUser(user, &next)
	recordQuestionForFeed(o, user, &next, directory.HoldSamePerson)
	tx.noteRemovalForGoogle(o, user, user.ExternalID)
	tx.audit("user.twin_deactivated", string(user.ID), "")
	return tx.resultForChange(user.Created), nil
}
