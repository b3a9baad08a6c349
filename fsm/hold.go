package fsm

import (
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

func holdSignIn(tx *txn, o *state.Organization, h *command.HoldSignIn) (command.Result, *directory.Error) {
	if refusal := tx.checkHold(o, h); refusal != nil {
		return command.Result{}, refusal
	}
	old, exists := o.HoldOf(h.Connection, h.Subject)
	if exists && old.Asks(&h.HeldAccount, h.Cause, h.Candidates) {
		next := *old
		next.Last = tx.now
		o.PutHold(&next)
		return command.Result{Version: old.Version, Changed: true, Created: old.First, Modified: tx.now}, nil
	}
	if !exists && o.HoldCount() >= directory.MaxHolds {
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "",
			"an organization can have at most %d held sign-ins", directory.MaxHolds)
	}
	hold := &directory.Hold{
		Organization: tx.organizationID, ID: directory.HoldID(h.Connection, h.Subject), HeldAccount: h.HeldAccount,
		Cause: h.Cause, Candidates: h.Candidates, First: tx.now, Last: tx.now, Version: tx.seq,
	}
	if exists && !old.Declined {
		hold.First = old.First
	} else {
		o.RecordHoldForFeed(directory.HoldCreated, hold.ID, hold.Cause.String())
	}
	o.PutHold(hold)
	return tx.resultForChange(hold.First), nil
}

func (tx *txn) checkHold(o *state.Organization, h *command.HoldSignIn) *directory.Error {
	connection, ok := o.Connection(h.Connection)
	isCurrent := ok && connection.Version == h.ConnectionVersion && connection.Issuer == h.Issuer
	isErased := func(id directory.ResourceID) bool { return o.UserIncludingDeleted(id) == nil }
	isAboutErased := h.Cause == directory.HoldErasedAccount && tx.state.Level() >= levels.V0_43
	hasCause := isAboutErased || h.Cause != 0 && !h.Cause.IsAboutUser() && h.Cause <= directory.HoldGoogleAccount
	hasCandidates := (isAboutErased || len(h.Candidates) > 0) && len(h.Candidates) <= directory.MaxHoldCandidates &&
		(h.Cause != directory.HoldDuplicate || len(h.Candidates) == 2)
	switch {
	case !h.IsStorable() || !hasCause || !hasCandidates:
		return directory.Errorf(directory.KindInvalid, "", "the held sign-in is not valid")
	case !isCurrent || slices.ContainsFunc(h.Candidates, isErased):
		return directory.Errorf(directory.KindStale, "", "the connection changed during the sign-in")
	}
	return nil
}

// findHold returns the hold that an answer is meant for.
func findHold(o *state.Organization, id string, version uint64) (*directory.Hold, *directory.Error) {
	hold, ok := o.Hold(id)
	if !ok {
		return nil, directory.Errorf(directory.KindNotFound, "", "held sign-in %q not found", id)
	}
	return hold, checkVersion(version, hold.Version)
}

// settleHold ends the hold of an account that has signed in. A duplicate's account signs in while its question is open.
func settleHold(o *state.Organization, connection directory.ConnectionID, subject string) {
	if hold, ok := o.HoldOf(connection, subject); ok && hold.Cause != directory.HoldDuplicate {
		o.EndHold(hold, directory.HoldSettled)
	}
}

func declineHold(tx *txn, o *state.Organization, d *command.DeclineHold) (command.Result, *directory.Error) {
	hold, refusal := findHold(o, d.ID, d.ExpectVersion)
	switch {
	case refusal != nil:
		return command.Result{}, refusal
	case d.Refuse:
		return tx.refuseAccount(o, hold)
	case hold.Declined:
		return command.Result{Version: hold.Version}, nil
	}
	if refusal := checkDeclinedLimit(o, hold); refusal != nil {
		return command.Result{}, refusal
	}
	tx.declineAccount(o, hold, tx.now, tx.actor)
	next := *hold
	next.Declined, next.Version = true, tx.seq
	if tx.state.Level() >= levels.V0_43 && isAskedBySignIn(hold) { // The rules read the stored answer.
		o.EndHold(hold, directory.HoldDifferentPerson)
	} else {
		o.PutHold(&next)
		o.RecordHoldForFeed(directory.HoldResolved, hold.ID, string(directory.HoldDifferentPerson))
	}
	tx.audit("account.declined", hold.ID, hold.Cause.String())
	return tx.resultForChange(hold.First), nil
}

// refuseAccount also ends the sessions that the account may have opened before it was held.
func (tx *txn) refuseAccount(o *state.Organization, hold *directory.Hold) (command.Result, *directory.Error) {
	if o.RefusedAccountCount() >= directory.MaxRefusedAccounts {
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "",
			"an organization can have at most %d refused accounts", directory.MaxRefusedAccounts)
	}
	id := directory.RefusedAccountID(hold.Issuer, hold.Subject, &hold.Account)
	state.RefusedAccounts.Put(o, &directory.RefusedAccount{ID: id, Email: hold.Account.Email, Created: tx.now, Actor: tx.actor})
	if link, ok := o.Link(hold.Connection, hold.Issuer, hold.Subject); ok {
		user, _ := o.User(link.User)
		tx.noteSignInUser(o, user)
		tx.state.DeleteSessionsOf(o, user.Number, func(s *directory.Session) bool { return s.Connection == link.Connection })
	}
	o.EndHold(hold, directory.HoldRefused)
	if hold.Cause == directory.HoldGoogleAccount {
		tx.restartGoogleRun(o)
	}
	tx.audit("account.refused", id, hold.Cause.String())
	return tx.resultForChange(tx.now), nil
}

func allowAccount(tx *txn, o *state.Organization, a *command.AllowAccount) (command.Result, *directory.Error) {
	if account, ok := o.DeclinedAccount(a.ID); ok {
		o.AllowDeclinedAccount(account)
		tx.audit("account.allowed", account.ID, "")
		return tx.resultForChange(account.Created), nil
	}
	if hold, ok := o.Hold(a.ID); ok && hold.Declined {
		o.EndHold(hold, directory.HoldSettled)
		if account, ok := o.DeclinedAccount(hold.DeclinedID()); ok { // The caller has the ID from before the upgrade.
			o.AllowDeclinedAccount(account)
		}
		tx.audit("account.allowed", hold.ID, "")
		return tx.resultForChange(hold.First), nil
	}
	account, ok := state.RefusedAccounts.Delete(o, &directory.RefusedAccount{ID: a.ID})
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "refused account %q not found", a.ID)
	}
	tx.audit("account.allowed", account.ID, "")
	return tx.resultForChange(account.Created), nil
}

func remindHolds(tx *txn, o *state.Organization, _ *command.RemindHolds) (command.Result, *directory.Error) {
	facts := o.IdentityFacts()
	if tx.now < facts.Reminded+directory.HoldReminderInterval {
		return command.Result{}, nil
	}
	facts.Reminded = tx.now
	o.PutIdentityFacts(facts)
	tx.enqueueMessage(directory.Message{Kind: directory.MessageHolds})
	return tx.resultForChange(tx.now), nil
}

func allowTakeover(tx *txn, o *state.Organization, _ *command.AllowTakeover) (command.Result, *directory.Error) {
	facts := o.IdentityFacts()
	if facts.TakeoverAllowed {
		return command.Result{}, nil
	}
	facts.TakeoverAllowed = true
	o.PutIdentityFacts(facts)
	tx.audit("organization.takeover_allowed", "", "")
	return tx.resultForChange(tx.now), nil
}

// checkJustInTimeDuplicates rejects a SCIM user for whom a just-in-time user exists. The SCIM service then takes that user over.
func (tx *txn) checkJustInTimeDuplicates(o *state.Organization, c *command.CreateUser) *directory.Error {
	if tx.state.Level() < levels.V0_42 || c.Source != directory.SourceSCIM || !tx.isFromProvider() {
		return nil
	}
	if users := o.JustInTimeUsersNamed(c.UserNameKey, c.Emails); len(users) > 0 {
		return directory.Errorf(directory.KindConflict, "userName",
			"a just-in-time user (%s) already has this user name or email address", users[0].ID)
	}
	return nil
}

func noteNewIDs(tx *txn, o *state.Organization, n *command.NoteNewIDs) (command.Result, *directory.Error) {
	facts := o.IdentityFacts()
	if slices.Contains(facts.ClientsWithNewIDs, n.Client) {
		return command.Result{}, nil
	}
	clients := append(slices.Clone(facts.ClientsWithNewIDs), directory.Client{
		Connection: directory.ConnectionID(strings.Clone(string(n.Connection))),
		Issuer:     strings.Clone(n.Issuer), ClientID: strings.Clone(n.ClientID),
	})
	facts.ClientsWithNewIDs = clients[max(0, len(clients)-directory.MaxClientsWithNewIDs):]
	o.PutIdentityFacts(facts)
	return tx.resultForChange(tx.now), nil
}
