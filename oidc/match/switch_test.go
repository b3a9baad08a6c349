package match

import (
	"fmt"
	"testing"
	"time"

	"domicile/fsm"
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// newSample returns a test sign-in through the connection, as if it had another issuer.
func (l *ledger) newSample(id Identity) *Sample {
	view := l.FSM.View()
	stored, _ := view.Connection(connection)
	next := *stored
	next.Issuer, next.JustInTime = "https://next.example", true
	return &Sample{view, &next, id, Decide(view, &next, &id)}
}

func newAccount(sub, address string) Identity {
	return Identity{
		IDs: []directory.AccountID{{Source: directory.SourceSub, Subject: sub}}, ExternalID: sub, Emails: []string{address}, EmailVerified: true,
	}
}

func TestCheckSwitch_acceptsAnyExistingUserIfNoAccountCanBeTheTesters(t *testing.T) {
	l := newLedger(t)
	l.addUser(directory.SourceSCIM, "ann", "", true, "ann@acme.example")
	l.addUser(directory.SourceInvited, "bob@acme.example", "", true, "bob@acme.example")
	l.addUser(directory.SourceInvited, "guest@other.example", "", true, "guest@other.example")
	l.addUser(directory.SourceRoot, "root@acme.example", "", true, "root@acme.example")
	for tester, want := range map[directory.ResourceID]bool{
		"root@acme.example": true, "guest@other.example": true, "": true, "ann": true, "bob@acme.example": false,
	} {
		if got := l.newSample(newAccount("1", "ann@acme.example")).CheckSwitch(l.FSM.View(), tester); got.Passed != want {
			t.Errorf("%q as ann: passed = %t", tester, got.Passed)
		}
		if l.newSample(newAccount("2", "new@acme.example")).CheckSwitch(l.FSM.View(), tester).Passed {
			t.Errorf("%q passes as a new user", tester)
		}
	}
}

func TestCheckSwitch_expectsTheTestersDomainForEveryone(t *testing.T) {
	l := newLedger(t)
	l.addUser(directory.SourceSCIM, "ann", "id-ann", true, "ann@acme.example")
	l.addUser(directory.SourceInvited, "bob@acme.example", "", true, "bob@acme.example")
	got := l.newSample(newAccount("id-ann", "ann@tenant.example")).CheckSwitch(l.FSM.View(), "ann")
	if !got.Passed || len(got.Unmatched) != 1 || got.Unmatched[0].Refusal != NewcomerDomain {
		t.Errorf("the report is %+v", got)
	}
}

// The organization has as many deleted users as the ledger keeps, because a decision looks at them too.
func BenchmarkLargeOrganization(b *testing.B) {
	const users = 100_000
	l := newLedger(b)
	for i := range users + directory.MaxDeletedUsers {
		address, id := fmt.Sprintf("user%d@acme.example", i), fmt.Sprintf("%020d", i)
		if l.addUser(directory.SourceJIT, address, id, true, address); i >= users {
			l.mustApply(&command.DeleteUser{ID: directory.ResourceID(address)})
			continue
		}
		l.openSession(address, id)
		l.Clock.Advance(time.Millisecond)
	}
	view := l.FSM.View()
	o, _ := view.Organization(acme)
	b.Run("switch", func(b *testing.B) {
		for b.Loop() {
			_, after := fsm.DryRun(view, command.Command{Organization: acme, Payload: &command.PutConnection{
				ID: connection, Issuer: "https://next.example", ClientID: "client", Enabled: true,
				ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic, JustInTime: true},
			}})
			next, _ := after.Connection(connection)
			id := newAccount("new", "user0@acme.example")
			sample := &Sample{after, next, id, Decide(after, next, &id)}
			if got := sample.CheckSwitch(view, "user0@acme.example"); len(got.Unmatched) != users-1+directory.MaxDeletedUsers {
				b.Fatalf("%d users are unmatched", len(got.Unmatched))
			}
		}
	})
	b.Run("links", func(b *testing.B) {
		for b.Loop() {
			checker := NewLinkChecker(view, o)
			for link := range o.Links() {
				checker.Check(link)
			}
		}
	})
}
