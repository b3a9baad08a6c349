package fsm

import (
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

func moveRoot(tx *applying, o *state.Organization, p *command.MoveRoot) (command.Result, *directory.Error) {
	if p.Back != 0 {
		return takeRootBack(tx, o, p.Back)
	}
	if refusal := tx.unused(p.Challenge, p.ChallengeExpiry, "code"); refusal != nil {
		return command.Result{}, refusal
	}
	old, moves := o.Record(), o.Record().RootMovesAt(tx.now)
	held, ok := o.Credentials(old.RootEmail)
	switch {
	case p.From == "" || p.From != old.RootEmail:
		return command.Result{}, directory.Errorf(directory.KindStale, "", "the root user has another address by now")
	case !directory.IsASCII(p.To) || directory.Fold(p.To) != p.To || len(p.To) > maxAddress || directory.EmailDomain(p.To) == "":
		return command.Result{}, directory.Errorf(directory.KindInvalid, "email", "this is not an e-mail address")
	case !ok || len(held.Passkeys)+len(held.Recovery) == 0: // nobody could sign in any more
		return command.Result{}, directory.Errorf(directory.KindConflict, "credentials", "the root user has neither passkey nor recovery code")
	case !o.FreeForRoot(p.To), tx.state.Level() >= command.TenthLevel && o.AddressInUse(p.To):
		return command.Result{}, directory.Errorf(directory.KindConflict, "email", "this address is somebody's in the organization")
	case len(moves) >= directory.MaxRootMoves:
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "email", "the address was changed %d times within a week", len(moves))
	}
	tx.state.UseTransaction(p.Challenge, p.ChallengeExpiry)
	kept := *held
	kept.Email, kept.Links, kept.Modified, kept.Version = p.To, nil, tx.now, tx.seq
	drop(tx, o, old.RootEmail)
	next := giveRoot(tx, old, p.To, append(moves, directory.RootMove{Seq: tx.seq, From: old.RootEmail, At: tx.now}))
	tx.state.PutCredentials(o, &kept)
	if next.AccountKind(old.RootEmail) == directory.AccountBreakGlass { // which starts without credentials
		tx.message(directory.Message{Kind: directory.MessageSetup, Subject: old.RootEmail})
	}
	tx.message(directory.Message{Kind: directory.MessageRootMoved, Subject: old.RootEmail, Detail: p.To})
	tx.tell("root.moved", p.To, p.From)
	return tx.changed(old.Created), nil
}

// reserveRootAddress refuses to give the root user's address to another user, who could not sign in with it. old is nil for a new user.
// Users who have the address already can still be changed, so that the identity provider can deactivate them.
func (tx *applying) reserveRootAddress(o *state.Organization, old, next *directory.User) *directory.Error {
	root := o.Record().RootEmail
	if tx.state.Level() < command.TenthLevel || next.Source == directory.SourceRoot || !next.HasAddress(root) || old != nil && old.HasAddress(root) {
		return nil
	}
	return directory.Errorf(directory.KindConflict, "email", directory.RootAddressReserved)
}

// takeRootBack gives the root user the address before a change again. Who made that change may have added passkeys before it, and the
// address alone must not open the account: so all credentials go, and somebody who knows the holder mails a new set-up link.
func takeRootBack(tx *applying, o *state.Organization, seq uint64) (command.Result, *directory.Error) {
	old, moves := o.Record(), o.Record().RootMovesAt(tx.now)
	i := slices.IndexFunc(moves, func(m directory.RootMove) bool { return m.Seq == seq })
	if i < 0 {
		return command.Result{}, directory.Errorf(directory.KindStale, "", "this change is older than a week, or does not count any more")
	}
	endLocalSessions(tx, o, &directory.Credentials{Email: old.RootEmail}) // even if it has come back to the same address
	drop(tx, o, old.RootEmail, moves[i].From)
	giveRoot(tx, old, moves[i].From, moves[:i])
	tx.tell("root.taken_back", moves[i].From, "")
	tx.message(directory.Message{Kind: directory.MessageRootTakenBack, Subject: moves[i].From, Detail: old.RootEmail})
	return tx.changed(old.Created), nil
}

// giveRoot writes another address of the root user, and ends the user's sessions: a stolen one must not take the account along, and
// applications learn the address at the next sign-in.
func giveRoot(tx *applying, old *directory.Organization, address string, moves []directory.RootMove) *directory.Organization {
	next := *old
	next.RootEmail, next.RootMoves, next.Modified, next.Version = address, moves, tx.now, tx.seq
	tx.state.PutOrganization(&next)
	signOut(tx, old, &next)
	if o, refusal := tx.organization(); refusal == nil {
		if root, ok := o.RootUser(); ok && root.Active {
			_, _ = rootUser(tx, o, root.ID)
		}
	}
	return &next
}

// drop removes all that addresses sign in with.
func drop(tx *applying, o *state.Organization, addresses ...string) {
	for _, address := range addresses {
		tx.state.PutCredentials(o, &directory.Credentials{Organization: o.Record().ID, Email: address})
	}
}
