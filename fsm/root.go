package fsm

import (
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

func changeRootEmail(tx *txn, o *state.Organization, r *command.MoveRoot) (command.Result, *directory.Error) {
	if r.RevertSeq != 0 {
		return revertRootEmail(tx, o, r.RevertSeq)
	}
	if refusal := tx.checkSingleUse(r.Challenge, r.ChallengeExpiry, r.Era, "code"); refusal != nil {
		return command.Result{}, refusal
	}
	old := o.Record()
	moves := o.Record().RevertibleRootEmailChanges(tx.now)
	creds, ok := o.Credentials(old.RootEmail)
	switch {
	case r.From == "" || r.From != old.RootEmail:
		return command.Result{}, directory.Errorf(directory.KindStale, "",
			"the root user's email address was changed by another request")
	case !directory.IsASCII(r.To) || directory.Fold(r.To) != r.To || len(r.To) > maxAddress ||
		directory.EmailDomain(r.To) == "":
		return command.Result{}, directory.Errorf(directory.KindInvalid, "email", "the email address is not valid")
	case !ok || len(creds.Passkeys)+len(creds.Recovery) == 0: // without credentials, the change would lock out the root user
		return command.Result{}, directory.Errorf(directory.KindConflict, "credentials",
			"the root user has no passkeys or recovery codes")
	case !o.IsEmailAvailableForRoot(r.To), tx.state.Level() >= levels.V0_19 && o.IsEmailInUse(r.To):
		return command.Result{}, directory.Errorf(directory.KindConflict, "email",
			"this email address is already in use in the organization")
	case len(moves) >= directory.MaxRootEmailChanges:
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "email",
			"the root user's email address has already been changed %d times in the past week; try again later", len(moves))
	}
	tx.state.MarkTransactionUsed(r.Challenge, r.ChallengeExpiry)
	nextCreds := *creds
	nextCreds.Email = r.To
	nextCreds.Links = nil
	nextCreds.Modified = tx.now
	nextCreds.Version = tx.seq
	clearCredentials(tx, o, old.RootEmail)
	next := setRootEmail(tx, old, r.To,
		append(moves, directory.RootEmailChange{Seq: tx.seq, From: old.RootEmail, At: tx.now}))
	tx.state.PutCredentials(o, &nextCreds)
	if next.AccountKind(old.RootEmail) == directory.AccountBreakGlass {
		// Send an enrollment link, because the old email address is now a break-glass address without credentials.
		tx.enqueueMessage(directory.Message{Kind: directory.MessageSetup, Subject: old.RootEmail})
	}
	tx.enqueueMessage(directory.Message{Kind: directory.MessageRootEmailChanged, Subject: old.RootEmail, Detail: r.To})
	tx.audit("root.moved", r.To, r.From)
	return tx.resultForChange(old.Created), nil
}

// checkRootEmailNotReused prevents another user from being given the root user's email address, because they could not
// sign in with it. A user who already has the address can still be updated, so that deactivation keeps working. The old
// record is nil if the user is new.
func (tx *txn) checkRootEmailNotReused(o *state.Organization, old, next *directory.User) *directory.Error {
	if tx.state.Level() < levels.V0_19 || next.Source == directory.SourceRoot {
		return nil
	}
	hasRootAddress := func(user *directory.User) bool { return user != nil && user.HasEmailAddress(o.Record().RootEmail) }
	if !hasRootAddress(next) || hasRootAddress(old) {
		return nil
	}
	return directory.Errorf(directory.KindConflict, "email", directory.RootAddressReserved)
}

// revertRootEmail reverts the change with the given seq, restoring the root user's previous email address. It also
// deletes the root user's credentials and stops its keys, because whoever made the change may have added some.
//
// It sends no enrollment link, because access to the mailbox alone must not unlock the account. The link must come from
// someone who can confirm the account holder's identity.
func revertRootEmail(tx *txn, o *state.Organization, seq uint64) (command.Result, *directory.Error) {
	old := o.Record()
	moves := o.Record().RevertibleRootEmailChanges(tx.now)
	i := slices.IndexFunc(moves, func(m directory.RootEmailChange) bool { return m.Seq == seq })
	if i < 0 {
		return command.Result{}, directory.Errorf(directory.KindStale, "",
			"this change cannot be reverted because it is more than a week old or no longer applies")
	}
	// End the sessions even if reverting does not change the email address.
	endLocalSessions(tx, o, &directory.Credentials{Email: old.RootEmail})
	clearCredentials(tx, o, old.RootEmail, moves[i].From)
	tx.disownRootUser(o)
	setRootEmail(tx, old, moves[i].From, moves[:i])
	tx.audit("root.taken_back", moves[i].From, "")
	tx.enqueueMessage(directory.Message{
		Kind: directory.MessageRootEmailReverted, Subject: moves[i].From, Detail: old.RootEmail,
	})
	return tx.resultForChange(old.Created), nil
}

// setRootEmail changes the root user's email address and ends the user's sessions, so that a stolen session does not
// carry over to the new address. The user must then sign in again, which gives applications the new address.
func setRootEmail(
	tx *txn, old *directory.Organization, address string, moves []directory.RootEmailChange,
) *directory.Organization {
	next := *old
	next.RootEmail = address
	next.RootMoves = moves
	next.Modified = tx.now
	next.Version = tx.seq
	tx.state.PutOrganization(&next)
	endSessionsForRemovedEmails(tx, old, &next)
	if o, refusal := tx.writableOrganization(); refusal == nil {
		if root, ok := o.RootUser(); ok && root.Active {
			_, _ = ensureRootUser(tx, o, root.ID)
		}
	}
	return &next
}

// clearCredentials deletes all credentials of the given email addresses.
func clearCredentials(tx *txn, o *state.Organization, addresses ...string) {
	for _, address := range addresses {
		tx.state.PutCredentials(o, &directory.Credentials{Organization: o.Record().ID, Email: address})
	}
}
