package fsm

import (
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// rootKey is the case-folded user name of the root user. It is chosen so that no email address can match it. If another
// user already has this name, the root user's unpredictable ID is appended.
const rootKey = "\x00root"

func openLocalSession(tx *txn, o *state.Organization, ols *command.OpenLocalSession) (command.Result, *directory.Error) {
	if refusal := tx.checkSingleUse(ols.Challenge, ols.ChallengeExpiry, "sign-in"); refusal != nil {
		return command.Result{}, refusal
	}
	if refusal := tx.checkSessionHashUnused(ols.Hash); refusal != nil {
		return command.Result{}, refusal
	}
	kind, refusal := authorizeLocalSignIn(tx, o, ols)
	if refusal != nil {
		return command.Result{}, refusal
	}
	used, refusal := useCredentials(tx, o, ols)
	if refusal != nil {
		return command.Result{}, refusal
	}
	user, _ := o.User(ols.User)
	if kind != directory.AccountInvited {
		if user, refusal = ensureRootUser(tx, o, ols.User); refusal != nil {
			return command.Result{}, refusal
		}
	}
	user = tx.verifyEmailOnLocalSignIn(o, user)
	if used != nil {
		tx.state.PutCredentials(o, used)
	}
	tx.state.UseTransaction(ols.Challenge, ols.ChallengeExpiry)
	session := directory.Session{
		ID: ols.ID, Hash: ols.Hash, Kind: directory.SessionLocal, Expires: tx.now + directory.Time(ols.Lifetime),
	}
	setSessionDetails(&session, &ols.SessionDetails)
	if kind == directory.AccountBreakGlass {
		session.Kind = directory.SessionBreakGlass
		session.Email = ols.Email
		session.Idle = 0
		session.Expires = min(session.Expires, tx.now+directory.BreakGlassLifetime)
		tx.enqueueMessage(directory.Message{Kind: directory.MessageBreakGlass, Subject: ols.Email})
	}
	address := ""
	if kind != directory.AccountInvited {
		address = ols.Email
		tx.audit("session."+session.Kind.String(), address, string(ols.ID))
	}
	tx.logSignIn(o, tx.createSession(o, user, session), address, "", false)
	return tx.changedResult(tx.now), nil
}

func uniqueRootKey(o *state.Organization, id directory.ResourceID) string {
	if _, taken := o.UserByName(rootKey); taken {
		return rootKey + string(id)
	}
	return rootKey
}

// authorizeLocalSignIn returns the kind of account that signs in with the email address. It rejects unknown addresses,
// and invited users who must sign in through the identity provider.
func authorizeLocalSignIn(
	tx *txn, o *state.Organization, ols *command.OpenLocalSession,
) (directory.AccountKind, *directory.Error) {
	kind, user := o.AccountKind(ols.Email)
	if kind == directory.AccountRoot || kind == directory.AccountBreakGlass {
		return kind, nil
	}
	if kind == directory.AccountNone || user.ID != ols.User || !user.Active || o.InvitationExpired(user, tx.now) {
		return 0, directory.Errorf(directory.KindForbidden, "email", "this email address is not allowed to sign in here")
	}
	if o.RequiresSSO(ols.Email) {
		return 0, directory.Errorf(directory.KindForbidden, "email",
			"this email address must sign in through the identity provider")
	}
	if o.IsLockedOut(user, tx.now) {
		return 0, suspendedError()
	}
	return directory.AccountInvited, nil
}

// useCredentials returns the updated credentials after a sign-in. It removes the recovery code that was used, or
// updates the passkey's counter. It returns nil if the sign-in used neither.
func useCredentials(tx *txn, o *state.Organization, ols *command.OpenLocalSession) (*directory.Credentials, *directory.Error) {
	recovery := ols.Recovery != directory.Hash{}
	if !recovery && ols.Passkey == "" {
		return nil, nil
	}
	next := directory.Credentials{}
	if current, ok := o.Credentials(ols.Email); ok {
		next = *current
	}
	next.Modified, next.Version = tx.now, tx.seq
	if recovery {
		index := slices.Index(next.Recovery, ols.Recovery)
		if index < 0 {
			return nil, directory.Errorf(directory.KindForbidden, "recovery", "the recovery code is not valid")
		}
		next.Recovery = slices.Delete(slices.Clone(next.Recovery), index, index+1)
	}
	if ols.Passkey != "" {
		index := passkeyIndex(&next, ols.Passkey)
		if index < 0 {
			return nil, directory.Errorf(directory.KindForbidden, "passkey", "the passkey is not registered for this account")
		}
		next.Passkeys = slices.Clone(next.Passkeys)
		next.Passkeys[index].SignCount, next.Passkeys[index].LastUsed = ols.SignCount, tx.now
	}
	return &next, nil
}

// ensureRootUser returns the organization's root user, updated to the current root address. If the user does not exist
// yet, it is created with the given ID.
func ensureRootUser(tx *txn, o *state.Organization, id directory.ResourceID) (*directory.User, *directory.Error) {
	address := o.Record().RootEmail
	old, exists := o.RootUser()
	switch {
	case exists && !old.Active:
		return nil, directory.Errorf(directory.KindForbidden, "user", "the root user is not active")
	case exists && old.Email() == address:
		return old, nil
	case !exists && (id == "" || o.IDInUse(id)):
		return nil, directory.Errorf(directory.KindConflict, "user", "ID %q is already in use", id)
	}
	next := directory.User{
		ID:          id,
		Source:      directory.SourceRoot,
		Active:      true,
		DisplayName: "Root user",
		Attributes:  directory.Pack("{}"),
		Created:     tx.now,
	}
	if exists {
		next = *old
	} else {
		next.Number, next.UserNameKey = o.NextNumber(), uniqueRootKey(o, id)
	}
	next.UserName = "root"
	next.Emails = nil
	next.Modified = tx.now
	next.Version = tx.seq
	if address != "" {
		next.UserName, next.Emails = address, []string{address}
	}
	o.PutUser(old, &next)
	return &next, nil
}
