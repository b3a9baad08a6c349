package cli

import (
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// newGoogleShell returns an organization that is connected to Google. Its consent cannot be decrypted, so no request reaches Google.
func newGoogleShell(t *testing.T) *reviewShell {
	t.Parallel()
	s := newShell(t)
	var org api.Organization
	s.runJSON(&org, "org", "create", "acme", "--domain", "acme.example", "--root-email", "rosa@acme.example")
	r := &reviewShell{s, directory.OrganizationID(org.ID)}
	s.ledger.MustApply(r.org, &command.PutConnection{
		ID: "google", Issuer: directory.GoogleIssuer, ClientID: "client", Enabled: true, ClientSecret: []byte("sealed"),
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthPost},
	})
	s.ledger.MustApply(r.org, &command.CreateUser{ID: "ann", Source: directory.SourceJIT, UserFields: newAccountFields("ann", "", true)})
	s.ledger.MustApply(r.org, &command.ConnectGoogle{GoogleConsent: directory.GoogleConsent{
		Connection: "google", ClientID: "client", Customer: "C0acme", Token: []byte("sealed"), Administrator: "ann@acme.example",
		Expires: directory.Time(time.Date(2040, 1, 10, 8, 0, 0, 0, time.UTC).UnixMicro()),
	}})
	return r
}

func (s *reviewShell) wantGoogleOutput(commandLine string, texts ...string) {
	s.t.Helper()
	out := collapseSpaces(s.run(strings.Fields("google " + commandLine)...))
	for _, text := range texts {
		if !strings.Contains(out, text) {
			s.t.Errorf("the output of %q lacks %q: %s", commandLine, text, out)
		}
	}
}

func TestGoogleGet_showsTheErrorAndTheConsent(t *testing.T) {
	s := newGoogleShell(t)
	s.wantGoogleOutput("get acme", "problems consent_expires", "consent expires 2040-01-10 08:00Z", "administrator ann@acme.example (active user)")
	s.ledger.MustApply(s.org, &command.ReportGoogleRun{GoogleReport: directory.GoogleReport{
		Failure: directory.GoogleDenied, Error: directory.GoogleError{Status: 403, Reason: "accessNotConfigured"},
	}})
	s.wantGoogleOutput("get acme", "error 403 accessNotConfigured", "cause api_disabled")
}

func TestGoogleFindings_nameEachSubjectAndItsRepair(t *testing.T) {
	s := newGoogleShell(t)
	s.wantGoogleOutput("findings acme", "The last run has no findings.")
	var report directory.GoogleReport
	report.Findings[directory.FoundSuspended] = directory.GoogleFindings{Count: 5, IDs: []string{"ann", directory.RootFindingID}}
	report.Findings[directory.FoundDeletedGroup].Add("03fw", directory.GoogleSubject{GroupName: "Sales"})
	s.ledger.MustApply(s.org, &command.ReportGoogleRun{GoogleReport: report})
	s.wantGoogleOutput("findings acme", "suspended_has_access ann@acme.example - ann domicile user block", "suspended_has_access rosa@acme.example",
		"domicile org update --root-email", "suspended_has_access (3 not listed)", "deleted_group Sales - 03fw deselect the group")

	report.Findings[directory.FoundKeptOut].Add("", directory.GoogleSubject{Account: directory.GoogleKey(s.org, "sam")})
	s.ledger.MustApply(s.org, &command.ReportGoogleRun{GoogleReport: report})
	s.wantGoogleOutput("findings acme", "kept_out (1 not listed) - - Google could not be read")
}

func TestGoogleFindings_haveARepairForEveryKind(t *testing.T) {
	for kind := range directory.NumGoogleFindings {
		if googleRepairs[kind.String()] == "" {
			t.Errorf("%s has no repair", kind)
		}
	}
}

func TestGoogleSelect_replacesAndClearsPatterns(t *testing.T) {
	s := newGoogleShell(t)
	s.wantGoogleOutput("select acme --everybody=false --pattern team-* --pattern app-*", "patterns app-*, team-*")
	s.wantGoogleOutput("select acme --everybody", "patterns app-*, team-*")
	s.wantGoogleOutput("select acme --pattern=", "patterns -")
}
