package fsm

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

func TestDeleteUser_takesNoReleasedAddressForAGoogleID(t *testing.T) {
	const name, email = "alee@acme.example", "ann@acme.example"
	l := newLedger(t).withAcme(0)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_41})
	l.mustApply("acme", &command.ConnectGoogle{GoogleConsent: directory.GoogleConsent{Customer: "C01"}})
	l.mustApply("acme", &command.BeginGoogleRun{Marks: []command.GoogleMark{{Key: directory.GoogleKey("acme", name)}}})
	l.mustApply("acme", &command.CreateUser{ID: "ann", Source: directory.SourceSCIM, UserFields: command.UserFields{
		Active: true, UserName: name, UserNameKey: name, ExternalID: name, Emails: []string{email}, Attributes: "{}",
	}})
	l.mustApply("acme", &command.DeleteUser{ID: "ann"})
	o := l.organization("acme")
	if !o.GoogleAccount(email).Excluded {
		t.Error("the account is not kept out")
	}
	if o.IsSyncedFromGoogle(name) {
		t.Error("an address counts as a Google ID")
	}
}

func TestConnectGoogle_keepsOutInactiveUsers(t *testing.T) {
	const email = "ann@acme.example"
	l := newLedger(t).withAcme(0)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_41})
	l.mustApply("acme", &command.CreateUser{ID: "ann", Source: directory.SourceSCIM, UserFields: command.UserFields{
		UserName: email, UserNameKey: email, Attributes: "{}",
	}})
	l.mustApply("acme", &command.ConnectGoogle{GoogleConsent: directory.GoogleConsent{Customer: "C01"}})
	if !l.organization("acme").GoogleAccount(email).Excluded {
		t.Error("the account is not kept out")
	}
}

func TestDeleteUser_remembersAnErasedGoogleID(t *testing.T) {
	l := newLedger(t).withAcme(0)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_41})
	l.mustApply("acme", &command.PutConnection{
		ID: "google", Issuer: directory.GoogleIssuer, ClientID: "client", ClientSecret: []byte("sealed"), Enabled: true,
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
	})
	l.mustApply("acme", createInvitedUserCommand(1))
	l.mustApply("acme", &command.PutLink{Connection: "google", Subject: "1001", User: userID(1)})
	l.mustApply("acme", &command.DeleteUser{ID: userID(1), Erase: true})
	l.mustApply("acme", &command.ConnectGoogle{GoogleConsent: directory.GoogleConsent{Customer: "C01"}})
	if !l.fsm.View().IsGoogleAccountKeptOut(l.organization("acme"), "1001", "") {
		t.Error("the account is not kept out")
	}
}

func TestDeleteUser_keepsOutTheLinkedAccountOfAUserWithAManagedID(t *testing.T) {
	l := newLedger(t).withAcme(0)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_41})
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
	if !l.organization("acme").GoogleAccount("1001").Excluded {
		t.Error("the account is not kept out")
	}
}

func TestRequestGoogleRun_auditsOneReadmittedAccount(t *testing.T) {
	l := newLedger(t).withAcme(0)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_41})
	l.mustApply("acme", &command.ConnectGoogle{GoogleConsent: directory.GoogleConsent{Customer: "C01"}})
	l.mustApply("acme", &command.RequestGoogleRun{Readmit: []directory.Hash{{1}, {2}}})
	got := ""
	for row := range l.organization("acme").AuditRows() {
		if row.Event == "google.readmitted" {
			got = row.Detail
		}
	}
	if got != "1" {
		t.Errorf("the detail is %q, want 1", got)
	}
}
