package jobs

import (
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

const operatorAddress = "ops@example.com"

// newGoogleEnv returns an organization whose sync has started with the consent of Ann. Each user has the given role.
func newGoogleEnv(t *testing.T, root string, roles map[string]directory.RoleID, expires directory.Time) *holdEnv {
	env := &holdEnv{testEnv: newTestEnv(t)}
	t.Cleanup(env.startMailServer())
	env.MustApply("acme", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: "acme", Name: "Acme", RootEmail: root, Profile: directory.ProfileInterop, SCIM: directory.SCIMActive,
	}})
	env.putConnection("acme", &command.PutConnection{
		ID: "google", Issuer: directory.GoogleIssuer, ClientID: "client", Enabled: true,
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthPost},
	})
	for name, role := range roles {
		id, address := directory.ResourceID(name), name+"@acme.example"
		env.MustApply("acme", &command.CreateUser{ID: id, Source: directory.SourceJIT, UserFields: command.UserFields{
			Active: true, UserName: address, UserNameKey: address, Emails: []string{address}, Attributes: "{}",
		}})
		env.MustApply("acme", &command.ChangeGrants{Put: []command.Grant{{User: id, Role: role}}})
	}
	env.MustApply("acme", &command.ConnectGoogle{GoogleConsent: directory.GoogleConsent{
		Connection: "google", ClientID: "client", Customer: "C0acme", Token: []byte("sealed"), Administrator: "ann@acme.example", Expires: expires,
	}})
	env.report(directory.GoogleReport{Plan: "first"})
	env.MustApply("acme", &command.RequestGoogleRun{Approve: "first"})
	env.outbox = env.newOutbox(func(d *Deps) { d.Operators = []string{operatorAddress} })
	return env
}

func (env *holdEnv) report(report directory.GoogleReport) {
	env.MustApply("acme", &command.ReportGoogleRun{GoogleReport: report})
}

// wantGoogleEmails delivers the outbox, and checks that exactly the recipients, who must be sorted, get the given texts.
func (env *holdEnv) wantGoogleEmails(recipients []string, texts ...string) {
	env.Helper()
	env.runOutbox(env.outbox)
	env.runOutbox(env.outbox)
	var got []string
	for _, email := range env.sink.Messages() {
		got = append(got, email.To...)
		for _, text := range texts {
			if body := strings.Join(strings.Fields(email.Body), " "); !strings.Contains(body, text) {
				env.Errorf("the email to %v lacks %q: %s", email.To, text, body)
			}
		}
	}
	if slices.Sort(got); !slices.Equal(got, recipients) {
		env.Errorf("the recipients are %v, want %v", got, recipients)
	}
}

func TestGoogleEmail_reachesSomebodyWhoIsStillThere(t *testing.T) {
	const ann, bob, rosa = "ann@acme.example", "bob@acme.example", "rosa@acme.example"
	const owner, administrator = directory.RoleOwner, directory.RoleAdministrator
	type roles = map[string]directory.RoleID
	suspended := func(id string) (report directory.GoogleReport) {
		report.Findings[directory.FoundSuspended].Add(id, directory.GoogleSubject{})
		return report
	}
	denied := directory.GoogleReport{Failure: directory.GoogleDenied, Error: directory.GoogleError{Status: 400, Reason: "invalid_grant"}}
	for name, test := range map[string]struct {
		root      string
		roles     roles
		report    directory.GoogleReport
		to, texts []string
	}{
		"suspended user": {
			rosa, roles{"ann": owner, "bob": administrator}, suspended("bob"), []string{ann, rosa}, []string{"Still active: " + bob},
		},
		"suspended root user": {
			rosa, roles{"ann": owner, "bob": administrator}, suspended(directory.RootFindingID),
			[]string{ann}, []string{"Still active: " + rosa, "change the root address"},
		},
		"suspended root user without another owner": {
			rosa, roles{"bob": administrator}, suspended(directory.RootFindingID),
			[]string{bob, operatorAddress}, []string{"Still active: " + rosa},
		},
		"consent of one of the owners": {
			rosa, roles{"ann": owner, "bob": administrator}, denied,
			[]string{ann, rosa}, []string{"Consent given by: " + ann, "400 invalid_grant", "block them"},
		},
		"consent of the only owner": {
			"", roles{"ann": owner, "bob": administrator}, denied, []string{ann, bob, operatorAddress}, []string{"Consent given by: " + ann},
		},
		"a disabled API, and the only owner's consent": {
			"", roles{"ann": owner, "bob": administrator},
			directory.GoogleReport{Failure: directory.GoogleDenied, Error: directory.GoogleError{Status: 403, Reason: "accessNotConfigured"}},
			[]string{ann}, []string{"403 accessNotConfigured"},
		},
		"consent of the root user": {ann, nil, denied, []string{ann, operatorAddress}, []string{ann + " is the root user"}},
	} {
		t.Run(name, func(t *testing.T) {
			env := newGoogleEnv(t, test.root, test.roles, 0)
			env.report(test.report)
			env.wantGoogleEmails(test.to, test.texts...)
		})
	}
}

func TestGoogleEmail_saysWhenTheConsentExpires(t *testing.T) {
	env := newGoogleEnv(t, "rosa@acme.example", nil, toLedgerTime(time.Date(2026, 11, 29, 12, 0, 0, 0, time.UTC)))
	env.wantGoogleEmails([]string{"rosa@acme.example"}, "make the app Internal", "Expires: Nov 29, 2026")
}

func TestHoldReminder_saysThatOnlyTheGoogleSyncAsks(t *testing.T) {
	env := newGoogleEnv(t, "rosa@acme.example", map[string]directory.RoleID{"bob": directory.RoleAdministrator}, 0)
	connection, _ := env.FSM.View().Connection("google")
	env.MustApply("acme", &command.BeginGoogleRun{Run: "run", Questions: []command.HoldSignIn{{
		HeldAccount:       directory.NewGoogleHeldAccount("google", "1", "bob@acme.example", "Bob"),
		ConnectionVersion: connection.Version, Cause: directory.HoldGoogleAccount, Candidates: []directory.ResourceID{"bob"},
	}}})
	env.wantEmail(time.Hour, "get no user and no groups", "Questions of the Google Workspace sync: 1", "/console/acme/held-sign-ins")
}
