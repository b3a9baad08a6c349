package fsm

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// Suspending an organization ends all of its sessions in the same command. Afterward, only owners can sign in. Resuming
// the organization restores access. Both changes appear in the audit log.
func TestUpdateOrganization_suspensionEndsSessions(t *testing.T) {
	l := newSessionLedger(t, 2)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_5})
	l.mustApply("acme", &command.ChangeGrants{Put: []command.Grant{{User: userID(1), Role: directory.RoleOwner}}})
	l.mustApply("acme", &command.CreateUser{ID: "guest", Source: directory.SourceInvited, UserFields: command.UserFields{
		Active: true, UserName: "guest@elsewhere.example", UserNameKey: "guest@elsewhere.example",
		Emails: []string{"guest@elsewhere.example"}, Attributes: "{}",
	}})
	local := func(n int, email string, user directory.ResourceID) *command.OpenLocalSession {
		return &command.OpenLocalSession{
			ID: directory.SessionID(email), Hash: testHash(n), Email: email, User: user, Challenge: testHash(n),
			ChallengeExpiry: l.now + 600_000_000, Lifetime: 3600_000_000,
		}
	}
	l.mustApply("acme", l.signInCommand(0, 0))
	l.mustApply("acme", l.signInCommand(1, 1))
	l.mustApply("acme", &command.JoinSession{
		Session: testHash(0), Application: "notified", Code: testHash(100), CodeExpiry: l.now + 60_000_000,
	})
	fields := command.OrganizationFields{
		Slug: "acme", Name: "Acme", Domains: []string{"acme.example"}, Profile: directory.ProfileInterop,
		RootEmail: "root@acme.example", Suspended: true,
	}
	l.mustApply("acme", &command.UpdateOrganization{OrganizationFields: fields})
	if sessions, logouts := l.formatSessions(), l.formatMessages(directory.MessageLogout); sessions != "" ||
		logouts != "acme notified user-0 session-0" {
		t.Errorf("remaining sessions: %q; logouts sent to applications: %q", sessions, logouts)
	}
	l.checkAndReloadFromSnapshot()
	l.mustReject("acme", l.signInCommand(0, 2), directory.KindForbidden)
	l.mustReject("acme", local(3, "guest@elsewhere.example", "guest"), directory.KindForbidden)
	l.mustApply("acme", l.signInCommand(1, 4))
	l.mustApply("acme", local(5, "root@acme.example", "root"))
	fields.Suspended = false
	l.mustApply("acme", &command.UpdateOrganization{OrganizationFields: fields})
	l.mustApply("acme", l.signInCommand(0, 2))
	l.mustApply("acme", local(3, "guest@elsewhere.example", "guest"))
	l.checkAndReloadFromSnapshot()
	for _, want := range []string{"organization.resumed acme suspended", "organization.suspended acme suspended"} {
		found := 0
		for _, row := range l.auditLines() {
			if row == want {
				found++
			}
		}
		if found != 1 {
			t.Errorf("%q appears %d times in the audit log, want 1", want, found)
		}
	}
}
