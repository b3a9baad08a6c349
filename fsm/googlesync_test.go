package fsm

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

func TestDeleteUser_takesNoReleasedAddressForAGoogleIDFromLevel21(t *testing.T) {
	const name, email = "alee@acme.example", "ann@acme.example"
	for level, want := range map[uint64]bool{command.Level20: false, command.Level21: true} {
		l := newLedger(t).withAcme(0)
		l.mustApply("", &command.RaiseLevel{Level: level})
		l.mustApply("acme", &command.ConnectGoogle{GoogleConsent: directory.GoogleConsent{Customer: "C01"}})
		l.mustApply("acme", &command.BeginGoogleRun{Marks: []command.GoogleMark{{Key: directory.GoogleKey("acme", name)}}})
		l.mustApply("acme", &command.CreateUser{ID: "ann", Source: directory.SourceSCIM, UserFields: command.UserFields{
			Active: true, UserName: name, UserNameKey: name, ExternalID: name, Emails: []string{email}, Attributes: "{}",
		}})
		l.mustApply("acme", &command.DeleteUser{ID: "ann"})
		o := l.organization("acme")
		if got := o.GoogleAccount(email).Excluded; got != want {
			t.Errorf("level %d: kept out by address is %t, want %t", level, got, want)
		}
		if o.IsSyncedFromGoogle(name) {
			t.Errorf("level %d: an address counts as a Google ID", level)
		}
	}
}

func TestConnectGoogle_keepsOutInactiveUsersFromLevel21(t *testing.T) {
	const email = "ann@acme.example"
	for level, want := range map[uint64]bool{command.Level20: false, command.Level21: true} {
		l := newLedger(t).withAcme(0)
		l.mustApply("", &command.RaiseLevel{Level: level})
		l.mustApply("acme", &command.CreateUser{ID: "ann", Source: directory.SourceSCIM, UserFields: command.UserFields{
			UserName: email, UserNameKey: email, Attributes: "{}",
		}})
		l.mustApply("acme", &command.ConnectGoogle{GoogleConsent: directory.GoogleConsent{Customer: "C01"}})
		if got := l.organization("acme").GoogleAccount(email).Excluded; got != want {
			t.Errorf("level %d: kept out is %t, want %t", level, got, want)
		}
	}
}

func TestDeleteUser_remembersAnErasedGoogleIDFromLevel22(t *testing.T) {
	for level, want := range map[uint64]bool{command.Level21: false, command.Level22: true} {
		l := newLedger(t).withAcme(0)
		l.mustApply("", &command.RaiseLevel{Level: level})
		l.mustApply("acme", &command.PutConnection{
			ID: "google", Issuer: directory.GoogleIssuer, ClientID: "client", ClientSecret: []byte("sealed"), Enabled: true,
			ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
		})
		l.mustApply("acme", createInvitedUserCommand(1))
		l.mustApply("acme", &command.PutLink{Connection: "google", Subject: "1001", User: userID(1)})
		l.mustApply("acme", &command.DeleteUser{ID: userID(1), Erase: true})
		l.mustApply("acme", &command.ConnectGoogle{GoogleConsent: directory.GoogleConsent{Customer: "C01"}})
		if got := l.fsm.View().IsGoogleAccountKeptOut(l.organization("acme"), "1001", ""); got != want {
			t.Errorf("level %d: kept out is %t, want %t", level, got, want)
		}
	}
}

func TestDeleteUser_keepsOutTheLinkedAccountOfAUserWithAManagedIDFromLevel24(t *testing.T) {
	for level, want := range map[uint64]bool{command.Level23: false, levels.V0_41: true} {
		l := newLedger(t).withAcme(0)
		l.mustApply("", &command.RaiseLevel{Level: level})
		l.mustApply("acme", &command.PutConnection{
			ID: "google", Issuer: directory.GoogleIssuer, ClientID: "client", ClientSecret: []byte("sealed"), Enabled: true,
			ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
		})
		l.mustApply("acme", &command.ConnectGoogle{GoogleConsent: directory.GoogleConsent{Customer: "C01"}})
		l.mustApply("acme", &command.BeginGoogleRun{Marks: []command.GoogleMark{{Key: directory.GoogleKey("acme", "1002")}}})
		l.mustApply("acme", &command.CreateUser{ID: "ann", Source: directory.SourceSCIM, UserFields: command.UserFields{
			Active: true, UserName: "ann", UserNameKey: "ann", ExternalID: "1002", Attributes: "{}",
		}})
		l.mustApply("acme", &command.PutLink{Connection: "google", Subject: "1001", User: "ann"})
		l.mustApply("acme", &command.DeleteUser{ID: "ann"})
		if got := l.organization("acme").GoogleAccount("1001").Excluded; got != want {
			t.Errorf("level %d: kept out is %t, want %t", level, got, want)
		}
	}
}

func TestRequestGoogleRun_auditsOneReadmittedAccountFromLevel22(t *testing.T) {
	for level, want := range map[uint64]string{command.Level21: "2", command.Level22: "1"} {
		l := newLedger(t).withAcme(0)
		l.mustApply("", &command.RaiseLevel{Level: level})
		l.mustApply("acme", &command.ConnectGoogle{GoogleConsent: directory.GoogleConsent{Customer: "C01"}})
		l.mustApply("acme", &command.RequestGoogleRun{Readmit: []directory.Hash{{1}, {2}}})
		got := ""
		for row := range l.organization("acme").AuditRows() {
			if row.Event == "google.readmitted" {
				got = row.Detail
			}
		}
		if got != want {
			t.Errorf("level %d: the detail is %q, want %q", level, got, want)
		}
	}
}
