package fsm

import (
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

const (
	maxAddress = 320 // bytes of an e-mail address, RFC 3696 errata 1690 and generously so
	maxHandle  = 64  // bytes of a WebAuthn user handle
	maxAAGUID  = 16
)

func putSetupLink(tx *applying, o *state.Organization, p *command.PutSetupLink) (command.Result, *directory.Error) {
	switch {
	case p.Hash == directory.Hash{}:
		return command.Result{}, directory.Errorf(directory.KindInvalid, "hash", "a set-up link needs a hash")
	case p.Expires <= tx.now || p.Expires > tx.now+directory.MaxLinkLife:
		return command.Result{}, directory.Errorf(directory.KindInvalid, "expires", "a set-up link works for a week at the most")
	}
	next, refusal := credentialsOf(tx, o, p.Email, p.Handle)
	if refusal != nil {
		return command.Result{}, refusal
	}
	works := slices.DeleteFunc(slices.Clone(next.Links), func(l directory.SetupLink) bool {
		return l.Hash == p.Hash || l.Expires <= tx.now
	})
	works = append(works, directory.SetupLink{Hash: p.Hash, Expires: p.Expires})
	next.Links = works[max(0, len(works)-directory.MaxSetupLinks):]
	next.Modified, next.Version = tx.now, tx.seq
	tx.state.PutCredentials(o, &next)
	tx.tell("credentials.link_made", p.Email, "")
	return tx.changed(next.Created), nil
}

// follow uses up the set-up link by which credentials are changed. The others are void then: what they were mailed for has been
// done.
func follow(c *directory.Credentials, by command.Setup, now directory.Time) *directory.Error {
	link, works := c.SetupLink(by.Link, now)
	if by.Link != (directory.Hash{}) && !works {
		return directory.Errorf(directory.KindStale, "link", "the set-up link was used, has expired, or newer ones were mailed")
	}
	c.Links = nil
	if works && by.Next != (directory.Hash{}) {
		c.Links = []directory.SetupLink{{Hash: by.Next, Expires: link.Expires}}
	}
	return nil
}

func putPasskey(tx *applying, o *state.Organization, p *command.PutPasskey) (command.Result, *directory.Error) {
	if refusal := passkeyFits(p); refusal != nil {
		return command.Result{}, refusal
	}
	next, refusal := credentialsOf(tx, o, p.Email, p.Handle)
	if refusal != nil {
		return command.Result{}, refusal
	}
	if refusal := follow(&next, p.Setup, tx.now); refusal != nil {
		return command.Result{}, refusal
	}
	if _, taken := tx.state.CredentialsByPasskey(p.ID); taken {
		return command.Result{}, directory.Errorf(directory.KindConflict, "passkey", "the passkey is registered already")
	}
	if len(next.Passkeys) >= directory.MaxPasskeys {
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "passkey",
			"at most %d passkeys; delete one first", directory.MaxPasskeys)
	}
	passkey := p.Passkey
	passkey.Created, passkey.LastUsed = tx.now, 0
	next.Passkeys = append(slices.Clone(next.Passkeys), passkey)
	if next.User != "" {
		tx.state.DropInvitation(o, next.User)
	}
	tx.tell("credentials.passkey_added", p.Email, "")
	return tx.keep(o, &next, "passkey added"), nil
}

func passkeyFits(p *command.PutPasskey) *directory.Error {
	switch {
	case p.ID == "" || len(p.ID) > directory.MaxPasskeyID:
		return directory.Errorf(directory.KindInvalid, "passkey", "a passkey's id has 1 to %d bytes", directory.MaxPasskeyID)
	case p.PublicKey == "" || len(p.PublicKey) > directory.MaxPasskeyKey:
		return directory.Errorf(directory.KindInvalid, "passkey", "a passkey's public key has 1 to %d bytes", directory.MaxPasskeyKey)
	case len(p.Name) > directory.MaxPasskeyName:
		return directory.Errorf(directory.KindInvalid, "name", "a passkey's name has at most %d characters", directory.MaxPasskeyName)
	case len(p.AAGUID) > maxAAGUID:
		return directory.Errorf(directory.KindInvalid, "aaguid", "an AAGUID has %d bytes", maxAAGUID)
	}
	return nil
}

func deletePasskey(tx *applying, o *state.Organization, p *command.DeletePasskey) (command.Result, *directory.Error) {
	var next directory.Credentials
	if present, ok := o.Credentials(p.Email); ok {
		next = *present
	}
	index := passkeyIndex(&next, p.ID)
	if index < 0 {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "there is no such passkey")
	}
	next.Passkeys = slices.Delete(slices.Clone(next.Passkeys), index, index+1)
	next.Links = nil
	tx.tell("credentials.passkey_deleted", p.Email, "")
	return tx.keep(o, &next, "passkey deleted"), nil
}

// passkeyIndex finds a passkey by its raw id; -1: there is none.
func passkeyIndex(c *directory.Credentials, id string) int {
	return slices.IndexFunc(c.Passkeys, func(p directory.Passkey) bool { return p.ID == id })
}

func putRecovery(tx *applying, o *state.Organization, p *command.PutRecovery) (command.Result, *directory.Error) {
	if refusal := recoveryFits(tx, p); refusal != nil {
		return command.Result{}, refusal
	}
	next, refusal := credentialsOf(tx, o, p.Email, p.Handle)
	if refusal != nil {
		return command.Result{}, refusal
	}
	if refusal := follow(&next, p.Setup, tx.now); refusal != nil {
		return command.Result{}, refusal
	}
	next.Recovery = p.Hashes
	tx.tell("credentials.recovery_changed", p.Email, "")
	return tx.keep(o, &next, "recovery codes replaced"), nil
}

// recoveryFits wants few codes, each once and nobody else's.
func recoveryFits(tx *applying, p *command.PutRecovery) *directory.Error {
	if len(p.Hashes) > directory.MaxRecoveryCodes {
		return directory.Errorf(directory.KindTooLarge, "recovery", "at most %d recovery codes", directory.MaxRecoveryCodes)
	}
	for i, hash := range p.Hashes {
		if hash == (directory.Hash{}) || slices.Contains(p.Hashes[:i], hash) {
			return directory.Errorf(directory.KindInvalid, "recovery", "recovery codes must differ")
		}
	}
	for _, hash := range p.Hashes {
		holder, taken := tx.state.CredentialsByRecovery(hash)
		if taken && (holder.Organization != tx.organizationID || holder.Email != p.Email) {
			return directory.Errorf(directory.KindConflict, "recovery", "make other recovery codes")
		}
	}
	return nil
}

func deleteCredentials(tx *applying, o *state.Organization, p *command.DeleteCredentials) (command.Result, *directory.Error) {
	present, ok := o.Credentials(p.Email)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "this address has neither passkey nor recovery code")
	}
	tx.signInOf = accountAt(o, p.Email)
	endLocalSessions(tx, o, present)
	next := directory.Credentials{Organization: present.Organization, Email: present.Email, Created: present.Created}
	tx.tell("credentials.deleted", p.Email, "")
	return tx.keep(o, &next, "passkeys and recovery codes deleted"), nil
}

// endLocalSessions ends the sessions that an address opened here: as what it is, and as the invited person that it was.
func endLocalSessions(tx *applying, o *state.Organization, held *directory.Credentials) {
	local := func(s *directory.Session) bool { return s.Kind == directory.SessionLocal }
	if invited, ok := o.User(held.User); ok {
		tx.state.DeleteSessionsOf(o, invited.Number, local)
	}
	switch kind, user := o.AccountKind(held.Email); {
	case user == nil:
	case kind == directory.AccountBreakGlass:
		tx.state.DeleteSessionsOf(o, user.Number, func(s *directory.Session) bool { return s.Kind == directory.SessionBreakGlass && s.Email == held.Email })
	default:
		tx.state.DeleteSessionsOf(o, user.Number, local)
	}
}

// forgetName follows every change or deletion of a user. It drops the credentials of a name that the user no longer has, and records that
// name for a later erasure.
func (tx *applying) forgetName(o *state.Organization, old *directory.User) {
	tx.state.NoteFormerNames(o, old)
	if old.Source == directory.SourceInvited {
		tx.state.ForgetCredentials(o, old.UserNameKey)
	}
}

// isAddress reports whether a text may be an e-mail address. Services, which have Unicode tables, look closer.
func isAddress(text string) bool {
	local, domain, _ := strings.Cut(text, "@")
	return local != "" && domain != "" && len(text) <= maxAddress
}

// credentialsOf returns an address's credentials, or what new ones begin with.
func credentialsOf(tx *applying, o *state.Organization, email, handle string) (directory.Credentials, *directory.Error) {
	if !isAddress(email) {
		return directory.Credentials{}, directory.Errorf(directory.KindInvalid, "email", "this is not an e-mail address")
	}
	kind, user := o.AccountKind(email)
	if kind == directory.AccountNone || kind == directory.AccountInvited && o.Lapsed(user, tx.now) {
		return directory.Credentials{}, directory.Errorf(directory.KindForbidden, "email", "this address is nothing to the organization")
	}
	if present, ok := o.Credentials(email); ok {
		return *present, nil
	}
	next := directory.Credentials{Organization: tx.organizationID, Email: email, Handle: handle, Created: tx.now}
	if kind == directory.AccountInvited {
		next.User = directory.ResourceID(strings.Clone(string(user.ID))) // not to keep the whole record alive
	}
	if handle == "" || len(handle) > maxHandle {
		return directory.Credentials{}, directory.Errorf(directory.KindInvalid, "handle", "a user handle has 1 to %d bytes", maxHandle)
	}
	if _, taken := tx.state.CredentialsByHandle(handle); taken {
		return directory.Credentials{}, directory.Errorf(directory.KindConflict, "handle", "the user handle is taken")
	}
	if o.CredentialsCount() >= directory.MaxCredentials {
		return directory.Credentials{}, directory.Errorf(directory.KindTooLarge, "",
			"at most %d addresses of an organization have credentials", directory.MaxCredentials)
	}
	return next, nil
}

// keep writes changed credentials and lets their owner know.
func (tx *applying) keep(o *state.Organization, next *directory.Credentials, what string) command.Result {
	next.Modified, next.Version = tx.now, tx.seq
	tx.state.PutCredentials(o, next)
	tx.message(directory.Message{Kind: directory.MessageCredentials, Subject: next.Email, Detail: what})
	return tx.changed(next.Created)
}
