package fsm

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// regionModel models the region's outbox messages and applications.
type regionModel struct {
	messages     []directory.Message // messages with the same seq are unordered; see compareMessages
	applications map[directory.ApplicationID]directory.Application
}

func newRegionModel() regionModel {
	return regionModel{applications: make(map[directory.ApplicationID]directory.Application)}
}

// isExpired reports whether a session has exceeded its lifetime or its idle timeout.
func (m *model) isExpired(s directory.Session) bool {
	used := max(s.Seen, s.Created)
	return s.Expires <= m.at || s.Idle > 0 && used+s.Idle <= m.at
}

// endSessions ends the matching sessions. It queues a logout notification for each application that used one of the
// sessions and has a back-channel logout URI.
func (m *model) endSessions(match func(directory.Session) bool) (ended int) {
	for hash, s := range m.sessions {
		if !match(s) {
			continue
		}
		delete(m.sessions, hash)
		ended++
		for _, id := range s.Applications {
			if application, ok := m.applications[id]; ok && application.BackChannelURI != "" {
				m.queueMessage(directory.Message{
					Kind: directory.MessageLogout, Organization: s.Organization, Application: id,
					Subject: string(s.User), Detail: string(s.ID),
				})
			}
		}
	}
	return ended
}

func (m *model) queueMessage(e directory.Message) {
	e.Seq, e.At = m.seq, m.at
	m.messages = append(m.messages, e)
}

// checkSingleUse rejects the command if a single-use value has expired or was already used. It does not mark the value
// as used; the caller does so after its other checks pass.
func (m *model) checkSingleUse(hash directory.Hash, expires directory.Time) {
	_, used := m.transactions[hash]
	rejectIf(used, directory.KindReplayed)
	rejectIf(expires < m.at, directory.KindUnauthenticated)
}

// applyRegionCommand applies the region-wide commands for sessions, messages and applications.
func (m *model) applyRegionCommand(payload command.Payload) command.Result {
	switch p := payload.(type) {
	case *command.TouchSessions:
		changed := false
		for _, use := range p.Uses {
			s, ok := m.sessions[use.Hash]
			at := min(use.At, m.at)
			used := max(s.Seen, s.Created)
			if ok && at > used && at < s.Expires && (s.Idle == 0 || at < used+s.Idle) {
				s.Seen, changed = at, true
				m.sessions[use.Hash] = s
			}
		}
		return command.Result{Changed: changed}
	case *command.AckMessages:
		before := len(m.messages)
		m.messages = slices.DeleteFunc(slices.Clone(m.messages), func(e directory.Message) bool {
			return slices.Contains(p.IDs, directory.MessageID{Seq: e.Seq, Ordinal: e.Ordinal})
		})
		return command.Result{Changed: len(m.messages) < before}
	case *command.PutApplication:
		next := directory.Application{
			ID:           p.ID,
			SecretHash:   p.SecretHash,
			PreviousHash: p.PreviousHash,
			Created:      m.at,
			Modified:     m.at,
			Version:      m.seq,
			ApplicationFields: directory.ApplicationFields{
				Name: p.Name, RedirectURIs: p.RedirectURIs, LogoutURIs: p.LogoutURIs, BackChannelURI: p.BackChannelURI,
			},
		}
		old, existed := m.applications[p.ID]
		rejectIf(existed && p.ExpectVersion == 0, directory.KindConflict)
		rejectIf(existed && p.ExpectVersion != old.Version, directory.KindStale)
		rejectIf(!existed && p.ExpectVersion != 0, directory.KindNotFound)
		if existed {
			next.Created = old.Created
		}
		m.applications[p.ID] = next
		return m.changedResult(next.Created)
	}
	a := payload.(*command.DeleteApplication)
	old, existed := m.applications[a.ID]
	rejectIf(!existed, directory.KindNotFound)
	delete(m.applications, a.ID)
	return m.changedResult(old.Created)
}

// applySessionCommand applies an organization's session, credential and link commands.
func (m *model) applySessionCommand(id directory.OrganizationID, o *modelOrg, payload command.Payload) command.Result {
	switch p := payload.(type) {
	case *command.EndSessions:
		return m.applyEndSessions(id, p)
	case *command.JoinSession:
		return m.addApplicationToSession(id, p)
	case *command.PutSetupLink, *command.PutPasskey, *command.DeletePasskey, *command.PutRecovery, *command.DeleteCredentials:
		return m.applyCredentialsCommand(id, o, payload)
	case *command.OpenLocalSession:
		return m.openLocalSession(id, o, p)
	}
	d := payload.(*command.DeleteLink)
	identity := modelIdentity{d.Connection, d.Issuer, d.Subject}
	user, ok := o.links[identity]
	rejectIf(!ok, directory.KindNotFound)
	delete(o.links, identity)
	m.endSessions(func(s directory.Session) bool {
		return s.Organization == id && s.User == user && s.Connection == d.Connection
	})
	return m.changedResult(o.linkedAt[identity])
}

func (m *model) applyEndSessions(id directory.OrganizationID, e *command.EndSessions) command.Result {
	once := e.Once != directory.Hash{}
	if once {
		m.checkSingleUse(e.Once, e.OnceExpiry)
	}
	rejectIf(e.Connection == "" && e.Subject+e.ProviderSID != "", directory.KindInvalid)
	rejectIf(e.All == (e.ID != "" || e.User != "" || e.Connection != ""), directory.KindInvalid)
	matches := func(want, got string) bool { return want == "" || want == got }
	ended := m.endSessions(func(s directory.Session) bool {
		return s.Organization == id && matches(string(e.ID), string(s.ID)) && matches(string(e.User), string(s.User)) &&
			matches(string(e.Connection), string(s.Connection)) && matches(e.Subject, s.Subject) &&
			matches(e.ProviderSID, s.ProviderSID)
	})
	if once {
		m.transactions[e.Once] = e.OnceExpiry
	}
	if !once && ended == 0 {
		return command.Result{}
	}
	return m.changedResult(m.at)
}

func (m *model) addApplicationToSession(id directory.OrganizationID, j *command.JoinSession) command.Result {
	m.checkSingleUse(j.Code, j.CodeExpiry)
	s, ok := m.sessions[j.Session]
	rejectIf(!ok || s.Organization != id || m.isExpired(s), directory.KindUnauthenticated)
	_, ok = m.applications[j.Application]
	rejectIf(!ok, directory.KindNotFound)
	m.transactions[j.Code] = j.CodeExpiry
	if !slices.Contains(s.Applications, j.Application) {
		s.Applications = append(slices.Clone(s.Applications), j.Application)
		m.sessions[j.Session] = s
	}
	return m.changedResult(s.Created)
}

func (m *model) applyCredentialsCommand(id directory.OrganizationID, o *modelOrg, payload command.Payload) command.Result {
	var c directory.Credentials
	change := func(email, handle string) {
		rejectIf(!strings.Contains(email, "@"), directory.KindInvalid)
		owner, known := o.lookupEmail(email)
		rejectIf(!known, directory.KindForbidden)
		var ok bool
		if c, ok = o.credentials[email]; ok {
			return
		}
		for _, org := range m.orgs {
			for _, other := range org.credentials {
				rejectIf(other.Handle == handle, directory.KindConflict)
			}
		}
		c = directory.Credentials{Organization: id, Email: email, User: owner, Handle: handle, Created: m.at}
	}
	useLink := func(by command.Setup) {
		var expires directory.Time
		for _, link := range c.Links {
			if link.Hash == by.Link {
				expires = link.Expires
			}
		}
		rejectIf(by.Link != directory.Hash{} && expires <= m.at, directory.KindStale)
		c.Links = nil
		if by.Link != (directory.Hash{}) && by.Next != (directory.Hash{}) {
			c.Links = []directory.EnrollmentLink{{Hash: by.Next, Expires: expires}}
		}
	}
	switch p := payload.(type) {
	case *command.PutSetupLink:
		rejectIf(p.Hash == directory.Hash{} || p.Expires <= m.at, directory.KindInvalid)
		change(p.Email, p.Handle)
		var links []directory.EnrollmentLink
		for _, link := range append(slices.Clone(c.Links), directory.EnrollmentLink{Hash: p.Hash, Expires: p.Expires}) {
			if link.Expires > m.at && (link.Hash != p.Hash || link.Expires == p.Expires) {
				links = append(links, link)
			}
		}
		if len(links) > directory.MaxEnrollmentLinks {
			links = links[1:]
		}
		c.Links = links
		m.putCredentials(o, c)
		return m.changedResult(c.Created)
	case *command.PutPasskey:
		change(p.Email, p.Handle)
		useLink(p.Setup)
		for _, org := range m.orgs {
			for _, other := range org.credentials {
				rejectIf(modelPasskeyIndex(other, p.ID) >= 0, directory.KindConflict)
			}
		}
		rejectIf(len(c.Passkeys) == directory.MaxPasskeys, directory.KindTooLarge)
		passkey := p.Passkey
		passkey.Created = m.at
		c.Passkeys = append(slices.Clone(c.Passkeys), passkey)
	case *command.DeletePasskey:
		c = o.credentials[p.Email]
		at := modelPasskeyIndex(c, p.ID)
		rejectIf(at < 0, directory.KindNotFound)
		c.Passkeys = slices.Delete(slices.Clone(c.Passkeys), at, at+1)
		c.Links = nil
	case *command.DeleteCredentials:
		var ok bool
		c, ok = o.credentials[p.Email]
		rejectIf(!ok, directory.KindNotFound)
		m.endLocalSessions(id, o, c)
		c.Passkeys = nil
		c.Recovery = nil
		c.Links = nil
	case *command.PutRecovery:
		rejectIf(len(slices.Compact(sortedHashes(p.Hashes))) < len(p.Hashes), directory.KindInvalid)
		for _, org := range m.orgs {
			for _, other := range org.credentials {
				for _, hash := range p.Hashes {
					rejectIf(slices.Contains(other.Recovery, hash) && (org != o || other.Email != p.Email),
						directory.KindConflict)
				}
			}
		}
		change(p.Email, p.Handle)
		useLink(p.Setup)
		c.Recovery = p.Hashes
	}
	m.putCredentials(o, c)
	m.queueMessage(directory.Message{Kind: directory.MessageCredentials, Organization: id, Subject: c.Email})
	return m.changedResult(c.Created)
}

// lookupEmail reports whether an email address belongs to the root user, a break-glass account or an invited user.
// For an invited user, it also returns the user ID. The root user and break-glass accounts take precedence.
func (o *modelOrg) lookupEmail(email string) (invited directory.ResourceID, known bool) {
	if email != "" && email == o.record.RootEmail || slices.Contains(o.record.BreakGlass, email) {
		return "", true
	}
	for _, u := range o.users {
		if u.UserNameKey == email && u.Source == directory.SourceInvited {
			return u.ID, true
		}
	}
	return "", false
}

// dropOrphanedRecords deletes credentials if their email address no longer has an account or now belongs to a different
// invited user. It also deletes the sign-in log rows of unknown users.
func (m *model) dropOrphanedRecords() {
	for _, o := range m.orgs {
		o.dropSignInsOfUnknownUsers()
		maps.DeleteFunc(o.credentials, func(email string, c directory.Credentials) bool {
			invited, known := o.lookupEmail(email)
			return !known || invited != "" && invited != c.User
		})
	}
}

// endLocalSessions ends the local and break-glass sessions for the email address of the given credentials.
func (m *model) endLocalSessions(id directory.OrganizationID, o *modelOrg, c directory.Credentials) {
	root, _ := o.oldestRootUser()
	invited, _ := o.lookupEmail(c.Email)
	m.endSessions(func(s directory.Session) bool {
		switch {
		case s.Organization != id || s.Kind == directory.SessionSSO:
			return false
		case s.Kind == directory.SessionBreakGlass:
			return s.Email == c.Email
		case s.User == root.ID && c.Email == o.record.RootEmail:
			return true
		default:
			return s.User == invited || s.User == c.User
		}
	})
}

func (m *model) putCredentials(o *modelOrg, c directory.Credentials) {
	c.Modified, c.Version = m.at, m.seq
	delete(o.credentials, c.Email)
	if len(c.Passkeys)+len(c.Recovery)+len(c.Links) > 0 {
		o.credentials[c.Email] = c
	}
}

func modelPasskeyIndex(c directory.Credentials, id string) int {
	return slices.IndexFunc(c.Passkeys, func(p directory.Passkey) bool { return p.ID == id })
}

func sortedHashes(hashes []directory.Hash) []directory.Hash {
	return slices.SortedFunc(slices.Values(hashes), func(a, b directory.Hash) int {
		return strings.Compare(string(a[:]), string(b[:]))
	})
}

func (m *model) openLocalSession(id directory.OrganizationID, o *modelOrg, cmd *command.OpenLocalSession) command.Result {
	m.checkSingleUse(cmd.Challenge, cmd.ChallengeExpiry)
	_, taken := m.sessions[cmd.Hash]
	rejectIf(taken, directory.KindConflict)
	root := cmd.Email != "" && cmd.Email == o.record.RootEmail
	glass := !root && slices.Contains(o.record.BreakGlass, cmd.Email)
	user := o.users[cmd.User]
	if !root && !glass {
		rejectIf(!user.Active || user.Source != directory.SourceInvited || user.UserNameKey != cmd.Email,
			directory.KindForbidden)
		for _, c := range o.connections {
			rejectIf(o.record.SignIn.RequireSSO && c.Enabled &&
				slices.Contains(o.record.Domains, directory.EmailDomain(cmd.Email)), directory.KindForbidden)
		}
	}
	c := o.credentials[cmd.Email]
	code := slices.Index(c.Recovery, cmd.Recovery)
	key := modelPasskeyIndex(c, cmd.Passkey)
	rejectIf(cmd.Recovery != directory.Hash{} && code < 0 || cmd.Passkey != "" && key < 0, directory.KindForbidden)
	if root || glass {
		owner, exists := o.oldestRootUser()
		rejectIf(exists && !owner.Active, directory.KindForbidden)
		rejectIf(!exists && o.isIDTaken(cmd.User), directory.KindConflict)
		user = m.ensureRootUser(o, owner, cmd.User)
	}
	if code >= 0 {
		c.Recovery = slices.Delete(slices.Clone(c.Recovery), code, code+1)
	}
	if key >= 0 {
		c.Passkeys = slices.Clone(c.Passkeys)
		c.Passkeys[key].SignCount, c.Passkeys[key].LastUsed = cmd.SignCount, m.at
	}
	if code >= 0 || key >= 0 {
		m.putCredentials(o, c)
	}
	m.transactions[cmd.Challenge] = cmd.ChallengeExpiry
	s := directory.Session{
		ID: cmd.ID, Hash: cmd.Hash, Organization: id, User: user.ID, UserNumber: user.Number, Created: m.at,
		Expires: m.at + directory.Time(cmd.Lifetime), Kind: directory.SessionLocal,
	}
	m.setSessionDetails(&s, cmd.SessionDetails)
	if glass {
		s.Kind, s.Email, s.Idle, s.Expires = directory.SessionBreakGlass, cmd.Email, 0, min(s.Expires, m.at+3600_000_000)
		m.queueMessage(directory.Message{Kind: directory.MessageBreakGlass, Organization: id, Subject: cmd.Email})
	}
	if m.level < 2 {
		s.Seq = 0
	}
	m.sessions[cmd.Hash] = s
	address := ""
	if root || glass {
		address = cmd.Email
	}
	m.recordSignIn(o, s, address, false)
	return m.changedResult(m.at)
}

func (m *model) setSessionDetails(s *directory.Session, d command.SessionDetails) {
	s.Idle = d.Idle
	s.Methods = d.Methods
	s.Agent = d.Agent
	s.Address = d.Address
	s.Seq = m.seq
}

func (o *modelOrg) oldestRootUser() (root directory.User, ok bool) {
	for _, u := range o.users {
		if u.Source == directory.SourceRoot && (!ok || u.Number < root.Number) {
			root, ok = u, true
		}
	}
	return root, ok
}

// ensureRootUser creates the root user, or updates the root user's email address to match the organization's record.
func (m *model) ensureRootUser(o *modelOrg, root directory.User, id directory.ResourceID) directory.User {
	if root.Number > 0 && root.Email() == o.record.RootEmail {
		return root
	}
	if root.Number == 0 {
		root = directory.User{
			ID: id, Number: o.next, Source: directory.SourceRoot, Active: true, UserNameKey: "\x00root",
			DisplayName: "Root user",
			Attributes:  directory.PackDocument("{}"), Created: m.at,
		}
		o.next++
	}
	root.UserName = "root"
	root.Emails = nil
	root.Modified = m.at
	root.Version = m.seq
	if address := o.record.RootEmail; address != "" {
		root.UserName, root.Emails = address, []string{address}
	}
	o.users[root.ID] = root
	return root
}

func (m *model) compareRegionState(v *state.View) error {
	applications := make(map[directory.ApplicationID]directory.Application)
	for application := range v.Applications() {
		applications[application.ID] = *application
	}
	if !reflect.DeepEqual(applications, m.applications) {
		return fmt.Errorf("applications %+v, the model has %+v", applications, m.applications)
	}
	for id, o := range m.orgs {
		d, _ := v.Organization(id)
		credentials := make(map[string]directory.Credentials)
		for c := range d.AllCredentials() {
			credentials[c.Email] = *c
		}
		if !equalCredentials(credentials, o.credentials) {
			return fmt.Errorf("credentials %+v, the model has %+v", credentials, o.credentials)
		}
	}
	return m.compareMessages(v)
}

// equalCredentials compares credentials, treating empty and nil slices as equal.
func equalCredentials(a, b map[string]directory.Credentials) bool {
	return maps.EqualFunc(a, b, func(a, b directory.Credentials) bool { return fmt.Sprint(a) == fmt.Sprint(b) })
}

// compareMessages compares the view's messages with the model's. It ignores each message's ordinal and human-readable
// details, because the model does not predict them. If the messages match, the model adopts the view's copies.
func (m *model) compareMessages(v *state.View) error {
	var got []directory.Message
	for message := range v.Messages() {
		got = append(got, *message)
	}
	normalize := func(list []directory.Message) []directory.Message {
		list = slices.Clone(list)
		for i := range list {
			list[i].Ordinal = 0
			if list[i].Kind != directory.MessageLogout {
				list[i].Detail = ""
			}
		}
		slices.SortFunc(list, func(a, b directory.Message) int {
			return cmp.Or(cmp.Compare(a.Seq, b.Seq), strings.Compare(fmt.Sprint(a), fmt.Sprint(b)))
		})
		return list
	}
	if !slices.Equal(normalize(got), normalize(m.messages)) {
		return fmt.Errorf("messages %+v, the model has %+v", normalize(got), normalize(m.messages))
	}
	m.messages = got
	return nil
}
