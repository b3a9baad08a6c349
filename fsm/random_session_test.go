package fsm

import (
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// sessionCommand returns a random command for sessions, local sign-in, attempt counters or outbox messages.
func (w *generator) sessionCommand(org directory.OrganizationID) command.Payload {
	user, _ := w.preferExisting(org, w.resource(), w.group())
	switch n := w.IntN(44); {
	case n < 5:
		return w.endSessions(org, user)
	case n < 9:
		return w.touchSessions(org)
	case n < 14:
		return &command.JoinSession{
			Session: w.anySession(org), Application: w.application(), Code: w.hash(250),
			CodeExpiry: w.now + directory.Time(w.IntN(20_000_000)) - 1_000_000,
		}
	case n < 16:
		return w.countAttempt()
	case n < 20:
		p := &command.PutPasskey{Email: w.address(org), Handle: w.name("handle", 12), Passkey: directory.Passkey{
			ID: w.name("key", 20), PublicKey: w.name("public", 9), SignCount: uint32(w.IntN(9)), Name: "key",
		}}
		p.Setup = w.setup(org, p.Email)
		return p
	case n < 21:
		return &command.PutSetupLink{
			Email: w.address(org), Handle: w.name("handle", 12), Hash: w.hash(60),
			Expires: w.now + directory.Time(w.IntN(60_000_000)) - 1_000_000,
		}
	case n < 22:
		return w.deletePasskey(org)
	case n < 23 && w.IntN(4) == 0:
		return &command.DeleteCredentials{Email: w.address(org)}
	case n < 25:
		p := &command.PutRecovery{Email: w.address(org), Handle: w.name("handle", 12)}
		p.Setup = w.setup(org, p.Email)
		for range w.IntN(4) {
			p.Hashes = append(p.Hashes, w.hash(40))
		}
		return p
	case n < 34:
		return w.openLocal(org)
	case n < 35:
		return w.deleteLink(org, user)
	case n < 36:
		return w.algorithmCommand(org)
	case n < 37:
		return &command.RemindSecret{
			Connection: directory.ConnectionID(w.name(string(org)+"-connection", 2)), Stage: uint8(w.IntN(5)),
		}
	case n < 38:
		return w.putApplication()
	case n < 39 && w.IntN(3) == 0:
		return &command.DeleteApplication{ID: w.application()}
	case n < 40:
		return w.ackMessages()
	default:
		return w.recordRefusals(org)
	}
}

func (w *generator) application() directory.ApplicationID {
	return directory.ApplicationID(w.name("application", 3))
}

func (w *generator) putApplication() *command.PutApplication {
	p := &command.PutApplication{
		ID: w.application(),
		ApplicationFields: directory.ApplicationFields{
			Name: w.name("App ", 3), RedirectURIs: []string{"https://app.example/callback"},
		},
	}
	if w.IntN(3) > 0 {
		p.BackChannelURI = "https://app.example/logout"
	}
	if current, ok := w.view.Application(p.ID); ok {
		p.ExpectVersion = w.expectedVersion(current.Version)
	}
	return p
}

// anySession returns a session hash. It usually belongs to the organization, but may be another organization's or
// unknown.
func (w *generator) anySession(org directory.OrganizationID) directory.Hash {
	for o := range w.view.Organizations() {
		for s := range o.Sessions() {
			if o.Record().ID == org && w.IntN(2) == 0 || w.IntN(9) == 0 {
				return s.Hash
			}
		}
	}
	return w.hash(120)
}

// address returns an email address that the organization knows, or sometimes an arbitrary one.
func (w *generator) address(org directory.OrganizationID) string {
	if o, ok := w.view.Organization(org); ok && w.IntN(4) > 0 {
		known := slices.Clone(o.Record().BreakGlass)
		for credentials := range o.AllCredentials() {
			known = append(known, credentials.Email)
		}
		if root := o.Record().RootEmail; root != "" {
			known = append(known, root, root)
		}
		if len(known) > 0 {
			return known[w.IntN(len(known))]
		}
	}
	return w.name("mail", 6) + "@d0.example"
}

// setup returns a command.Setup that usually uses one of the address's enrollment links, and otherwise an unknown link
// or none.
func (w *generator) setup(org directory.OrganizationID, email string) (by command.Setup) {
	if o, ok := w.view.Organization(org); ok && w.IntN(3) > 0 {
		if credentials, ok := o.Credentials(email); ok && len(credentials.Links) > 0 {
			by.Link = credentials.Links[w.IntN(len(credentials.Links))].Hash
		}
	}
	if w.IntN(9) == 0 {
		by.Link = w.hash(60)
	}
	if w.IntN(2) == 0 {
		by.Next = w.hash(60)
	}
	return by
}

func (w *generator) countAttempt() *command.CountAttempt {
	p := &command.CountAttempt{Expires: w.now + directory.Time(w.IntN(60_000_000)) - 1_000_000, Void: w.IntN(2) == 0}
	for range w.IntN(3) {
		p.Counts = append(p.Counts, command.AttemptCount{Key: w.hash(6), Limit: w.IntN(6)})
	}
	return p
}

func (w *generator) endSessions(org directory.OrganizationID, user directory.ResourceID) *command.EndSessions {
	p := &command.EndSessions{Cause: "test"}
	session, ok := w.view.Session(w.anySession(org))
	if !ok {
		session = &directory.Session{ID: "session1", User: user, Subject: "subject"}
	}
	for range 1 + w.IntN(2) {
		switch w.IntN(6) {
		case 0:
			p.ID = session.ID
		case 1:
			p.User = session.User
		case 2:
			p.Connection = session.Connection
		case 3:
			p.Connection, p.Subject = session.Connection, session.Subject
		case 4:
			p.Connection, p.ProviderSID = session.Connection, session.ProviderSID
		case 5:
			p.All = w.IntN(3) == 0
		}
	}
	if w.IntN(3) == 0 {
		p.Once, p.OnceExpiry = w.hash(250), w.now+directory.Time(w.IntN(20_000_000))-1_000_000
	}
	return p
}

func (w *generator) touchSessions(org directory.OrganizationID) *command.TouchSessions {
	p := new(command.TouchSessions)
	for range w.IntN(4) {
		p.Uses = append(p.Uses, command.SessionUse{
			Hash: w.anySession(org), At: w.now + directory.Time(w.IntN(4_000_000)) - 3_000_000,
		})
	}
	return p
}

// sessionDetails returns random details for a new session.
func (w *generator) sessionDetails() command.SessionDetails {
	details := command.SessionDetails{
		Methods: []string{"pwd", w.name("amr", 3)}, Agent: "Firefox", Address: w.name("192.0.2.", 9),
	}
	if w.IntN(2) == 0 {
		details.Idle = directory.Time(w.IntN(20_000_000))
	}
	return details
}

func (w *generator) openLocal(org directory.OrganizationID) *command.OpenLocalSession {
	p := &command.OpenLocalSession{
		ID: w.sessionID(), Hash: w.hash(120), Email: w.address(org), User: w.resource(),
		Challenge: w.hash(250), ChallengeExpiry: w.now + directory.Time(w.IntN(20_000_000)) - 1_000_000,
		Lifetime: int64(w.IntN(60_000_000)), SessionDetails: w.sessionDetails(),
	}
	o, ok := w.view.Organization(org)
	if !ok {
		return p
	}
	credentials, ok := o.Credentials(p.Email)
	switch n := w.IntN(8); {
	case n == 0:
		p.Recovery = w.hash(40)
	case n == 1:
		p.Passkey = "key0"
	case n == 2 && ok && len(credentials.Recovery) > 0:
		p.Recovery = credentials.Recovery[0]
	case n == 3 && ok && len(credentials.Passkeys) > 0:
		p.Passkey, p.SignCount = credentials.Passkeys[0].ID, uint32(w.IntN(9))
	case n > 5:
		for invited := range o.Users(directory.SourceInvited, 0) {
			p.Email, p.User = invited.UserNameKey, invited.ID
		}
	}
	return p
}

func (w *generator) deletePasskey(org directory.OrganizationID) *command.DeletePasskey {
	p := &command.DeletePasskey{Email: w.address(org), ID: w.name("key", 20)}
	if o, ok := w.view.Organization(org); ok && w.IntN(4) > 0 {
		if credentials, ok := o.Credentials(p.Email); ok && len(credentials.Passkeys) > 0 {
			p.ID = credentials.Passkeys[w.IntN(len(credentials.Passkeys))].ID
		}
	}
	return p
}

func (w *generator) deleteLink(org directory.OrganizationID, user directory.ResourceID) *command.DeleteLink {
	p := &command.DeleteLink{Connection: "org0-connection0", Issuer: "https://idp0", Subject: w.subject(user)}
	if o, ok := w.view.Organization(org); ok {
		for link := range o.LinksOf(user) {
			p.Connection = link.Connection
			p.Issuer = link.Issuer
			p.Subject = link.Subject
		}
	}
	return p
}

// ackMessages returns a command that acknowledges some pending messages, and sometimes one that does not exist.
func (w *generator) ackMessages() *command.AckMessages {
	p := new(command.AckMessages)
	for message := range w.view.Messages() {
		if w.IntN(3) == 0 {
			p.IDs = append(p.IDs, directory.MessageID{Seq: message.Seq, Ordinal: message.Ordinal})
		}
	}
	if w.IntN(3) == 0 {
		p.IDs = append(p.IDs, directory.MessageID{Seq: 1 + w.Uint64N(w.view.Seq()+1), Ordinal: 7})
	}
	return p
}
