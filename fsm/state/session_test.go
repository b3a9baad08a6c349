package state

import (
	"bytes"
	"fmt"
	"testing"

	"domicile/fsm/directory"
)

// addSessionData adds two sessions, credentials, an attempt counter and an outbox message. One session is a break-glass
// session of the root user. The other is an SSO session that has a session ID from the identity provider.
func addSessionData(s *State, o *Organization) {
	root := &directory.User{
		ID: "root", Number: o.NextNumber(), Source: directory.SourceRoot, Active: true, UserNameKey: "\x00root",
	}
	o.PutUser(nil, root)
	Sessions.Put(o, &directory.Session{
		ID: "glass", Hash: directory.Hash{20}, Organization: "acme", User: "root", UserNumber: root.Number, Expires: 9999,
		Kind: directory.SessionBreakGlass, Email: "glass@acme.example", Seq: 1,
	})
	Sessions.Put(o, &directory.Session{
		ID: "named", Hash: directory.Hash{21}, Organization: "acme", User: "user-1", UserNumber: 2, Connection: "connection",
		Created: 900, Expires: 9999, Idle: 500, Seen: 950, Subject: "subject", ProviderSID: "sid",
		Methods: []string{"pwd"}, Context: "acr",
		AuthTime: 899, Agent: "Firefox", Address: "192.0.2.7", Applications: []directory.ApplicationID{"gone", "told"}, Seq: 1,
	})
	s.PutCredentials(o, &directory.Credentials{
		Organization: "acme", Email: "glass@acme.example", Handle: "handle", Created: 900, Modified: 901, Version: 1,
		Passkeys: []directory.Passkey{
			{
				ID: "key", PublicKey: "cose", SignCount: 7, Flags: 0x45, AAGUID: "model", Name: "laptop", Created: 900,
				LastUsed: 950,
			}, {ID: "second"},
		},
		Recovery: []directory.Hash{{22}, {23}}, Links: []directory.EnrollmentLink{{Hash: directory.Hash{24}, Expires: 9999}},
	})
	Attempts.Put(s, &directory.AttemptCounter{Key: directory.Hash{24}, Tries: 2, Expires: 3000})
	s.AddMessage(directory.Message{
		Kind: directory.MessageCredentials, Organization: "acme", Subject: "glass@acme.example", Detail: "passkey added",
	})
}

func TestSessionQueries_returnStoredRecords(t *testing.T) {
	s, o := newSampleState(t)
	sessionIDs := func(subject, sid string) (ids string) {
		for _, session := range o.ConnectionSessions("connection", subject, sid) {
			ids += string(session.ID) + " "
		}
		return ids
	}
	var all []directory.SessionID
	for session := range o.Sessions() {
		all = append(all, session.ID)
	}
	byID, _ := s.SessionByID("named")
	handle, _ := s.CredentialsByHandle("handle")
	key, _ := s.CredentialsByPasskey("second")
	code, _ := s.CredentialsByRecoveryCode(directory.Hash{23})
	creds, _ := o.Credentials("glass@acme.example")
	attempt, _ := s.AttemptCounter(directory.Hash{24})
	root, _ := o.RootUser()
	for name, c := range map[string]struct{ got, want string }{
		"sessions":                       {fmt.Sprint(all, Sessions.Count(o)), "[session named glass] 3"},
		"all sessions of the connection": {sessionIDs("", ""), "session named "},
		"by subject":                     {sessionIDs("subject", ""), "named "},
		"by sid":                         {sessionIDs("", "sid"), "named "},
		"by subject and sid":             {sessionIDs("subject", "sid"), "named "},
		"by wrong subject":               {sessionIDs("other", "sid"), ""},
		"by wrong sid":                   {sessionIDs("subject", "other"), ""},
		"by id":                          {fmt.Sprint(byID.Hash == directory.Hash{21}), "true"},
		"credentials": {
			fmt.Sprint(handle == creds, key == creds, code == creds, o.CredentialsCount()), "true true true 1",
		},
		"attempt": {fmt.Sprint(attempt.Tries, Attempts.Count(s)), "2 1"},
		"root":    {string(root.ID), "root"},
	} {
		if c.got != c.want {
			t.Errorf("%s: %q, want %q", name, c.got, c.want)
		}
	}
}

func TestCheck_detectsInconsistentSessions(t *testing.T) {
	session := func(s *State) *directory.Session {
		found, _ := s.SessionByID("named")
		return found
	}
	change := func(change func(*directory.Session)) func(*State, *Organization) {
		return func(s *State, o *Organization) {
			next := *session(s)
			change(&next)
			Sessions.Put(o, &next)
		}
	}
	changeCredentials := func(change func(*directory.Credentials)) func(*State, *Organization) {
		return func(s *State, o *Organization) {
			found, _ := o.Credentials("glass@acme.example")
			next := *found
			change(&next)
			s.PutCredentials(o, &next)
		}
	}
	for name, corrupt := range map[string]func(*State, *Organization){
		"session with a future seq":             change(func(s *directory.Session) { s.Seq = 2 }),
		"session with an invalid kind":          change(func(s *directory.Session) { s.Kind = 9 }),
		"local session with a connection":       change(func(s *directory.Session) { s.Kind = directory.SessionLocal }),
		"break-glass session of a regular user": change(func(s *directory.Session) { s.Kind = directory.SessionBreakGlass }),
		"SSO session without a connection": func(s *State, o *Organization) {
			Sessions.Put(o, &directory.Session{
				ID: "x", Hash: directory.Hash{30}, Organization: "acme", User: "user-1", UserNumber: 2,
			})
		},
		"too many applications": change(func(s *directory.Session) {
			s.Applications = make([]directory.ApplicationID, 51)
		}),
		"credentials in the wrong organization": changeCredentials(func(c *directory.Credentials) { c.Organization = "other" }),
		"credentials with a future version":     changeCredentials(func(c *directory.Credentials) { c.Version = 9 }),
		"empty credentials": func(_ *State, o *Organization) {
			credentials.Put(o, &directory.Credentials{Email: "x", Organization: "acme"})
		},
		"credentials without an account": func(_ *State, o *Organization) { o.record.BreakGlass = nil },
		"too many codes": changeCredentials(func(c *directory.Credentials) {
			c.Recovery = make([]directory.Hash, 11)
		}),
		"attempt count of zero": func(s *State, _ *Organization) {
			Attempts.Put(s, &directory.AttemptCounter{Expires: 9000})
		},
		"message with a future seq": func(s *State, _ *Organization) {
			messages.Put(s, &directory.Message{Seq: 9, Kind: 1})
		},
		"message without a kind": func(s *State, _ *Organization) { s.AddMessage(directory.Message{}) },
	} {
		s, _ := newSampleState(t)
		if err := s.Publish().Check(); err != nil {
			t.Fatal(err)
		}
		o, _ := s.WritableOrganization("acme")
		corrupt(s, o)
		if s.Publish().Check() == nil {
			t.Errorf("%s: Check did not detect the inconsistency", name)
		}
	}
}

// A level 1 snapshot must not contain any fields or frames that were introduced in level 2.
func TestSnapshot_levelOneFormatIsUnchanged(t *testing.T) {
	s := New(testIdentity)
	s.PutOrganization(&directory.Organization{ID: "acme", OrganizationFields: directory.OrganizationFields{Slug: "acme"}})
	session := directory.Session{
		ID: "s", Hash: directory.Hash{2}, Organization: "acme", User: "u", UserNumber: 1, Connection: "c", Created: 5,
		Expires: 9,
	}
	o, _ := s.WritableOrganization("acme")
	Sessions.Put(o, &session)
	want := append([]byte{frameSession, 51, 1, 's'}, session.Hash[:]...)
	want = append(want, 4, 'a', 'c', 'm', 'e', 1, 'u', 1, 1, 'c', 10, 18)
	want[1] = byte(len(want) - 2)
	data := takeSnapshot(t, s)
	if !bytes.Contains(data, want) {
		t.Errorf("the session's frame changed: %x", data)
	}
	restored, err := Restore(bytes.NewReader(data), testIdentity, 1)
	if err != nil {
		t.Fatal(err)
	}
	if got, _ := restored.Session(session.Hash); fmt.Sprint(*got) != fmt.Sprint(session) {
		t.Errorf("restored %+v", got)
	}
}

func TestBeginEntry_removesExpiredSessionData(t *testing.T) {
	s, _ := newSampleState(t)
	for _, c := range []struct {
		at                           directory.Time
		sessions, attempts, messages int
	}{{1449, 3, 1, 1}, {1450, 2, 1, 1}, {2999, 2, 1, 1}, {3000, 2, 0, 1}, {9999, 0, 0, 1}} {
		s.BeginEntry(c.at)
		view := s.Publish()
		if view.SessionCount() != c.sessions || Attempts.Count(view) != c.attempts || view.MessageCount() != c.messages {
			t.Errorf("at %d: %d sessions, %d attempts, %d messages", c.at, view.SessionCount(), Attempts.Count(view),
				view.MessageCount())
		}
		if err := view.Check(); err != nil {
			t.Error(err)
		}
	}
	s.BeginEntry(1000 + directory.MessageTTL)
	if s.MessageCount() != 1 {
		t.Error("the latest command's messages were swept before the next command")
	}
	s.NextSeq()
	s.BeginEntry(999 + directory.MessageTTL)
	if s.MessageCount() != 0 {
		t.Error("an expired message was not swept")
	}
}

func TestAddMessage_dropsOldestAtLimit(t *testing.T) {
	s := New(testIdentity)
	for range directory.MaxMessages/2 + 5 {
		s.NextSeq()
		s.AddMessage(directory.Message{Kind: directory.MessageLogout})
		s.AddMessage(directory.Message{Kind: directory.MessageLogout})
	}
	if oldest, _ := messages.first(s); s.MessageCount() != directory.MaxMessages || oldest.Seq != 6 || oldest.Ordinal != 0 {
		t.Errorf("got %d messages, starting at %d.%d", s.MessageCount(), oldest.Seq, oldest.Ordinal)
	}
	if newest, _ := messages.last(s); newest.Ordinal != 1 {
		t.Errorf("the newest message is at %d.%d", newest.Seq, newest.Ordinal)
	}
}
