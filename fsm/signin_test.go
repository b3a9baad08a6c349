package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// signInLogLines returns the sign-in log, newest first, with the relevant fields of each row formatted as a string.
func (l *ledger) signInLogLines() (rows []string) {
	for row := range l.organization("acme").SignInsAndRefusals() {
		text := fmt.Sprint(row.Method, " ", row.User, " ", row.Reason, row.Session)
		for _, more := range []string{row.Email, row.Reference, row.Agent, row.Address} {
			if more != "" {
				text += " " + more
			}
		}
		if row.Linked {
			text += " linked"
		}
		rows = append(rows, text)
	}
	return rows
}

// Each new session adds a row with the user and the sign-in method. The row for the first sign-in also records that the
// identity was linked to the user.
func TestSignIns_recordOneRowPerSession(t *testing.T) {
	l := newSessionLedger(t, 1)
	l.mustApply("acme", l.signInCommandWithDetails(0, 0))
	l.now++
	l.mustApply("acme", l.signInCommandWithDetails(0, 1))
	l.mustReject("acme", l.signInCommand(0, 1), directory.KindReplayed)
	l.updateAcme(func(f *command.OrganizationFields) { f.BreakGlass = []string{"glass@acme.example"} })
	l.mustApply("acme", &command.ConvertUsers{IDs: []directory.ResourceID{userID(0)}, To: directory.SourceInvited})
	invited := l.localSignInCommand(2, "user.0@acme.example")
	invited.User = userID(0)
	for _, cmd := range []*command.OpenLocalSession{
		invited, l.localSignInCommand(3, "root@acme.example"), l.localSignInCommand(4, "glass@acme.example"),
	} {
		l.mustApply("acme", cmd)
	}
	want := []string{
		"break_glass root-1 session-4 glass@acme.example Safari", "local root-1 session-3 root@acme.example Safari",
		"local user-0 session-2 Safari", "provider user-0 session-1 Firefox 192.0.2.7",
		"provider user-0 session-0 Firefox 192.0.2.7 linked",
	}
	if got := l.signInLogLines(); !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
	for row := range l.organization("acme").SignIns() {
		if row.At == 0 || row.At > l.now || row.Method == directory.SignInProvider && row.Connection != "connection" {
			t.Errorf("row %+v", row)
		}
	}
	l.checkAndReloadFromSnapshot()
}

// The ledger stores the refused sign-ins that services report. If a service sets a field that is reserved for the
// ledger, the ledger overwrites it.
func TestRecordRefusals(t *testing.T) {
	l := newSessionLedger(t, 3)
	l.mustApply("acme", &command.DeleteUser{ID: userID(1)})
	l.mustApply("acme", &command.DeleteUser{ID: userID(2), Erase: true})
	long := strings.Repeat("x", 1000)
	rows := []directory.SignIn{
		{
			At: l.now - 5, Method: directory.SignInProvider, Reason: "not_provisioned", Reference: "4F2A9C01",
			Connection: "connection", Agent: "Firefox", Address: "192.0.2.7",
		},
		{
			At: l.now + 5, Method: directory.SignInProvider, Reason: "inactive", User: userID(0), More: 7, Linked: true,
			Session: "forged", Seq: 1, Ordinal: 99,
		},
		{At: 0, Method: directory.SignInProvider, Reason: "inactive", User: userID(1)},
		{Method: directory.SignInProvider, Reason: "inactive", User: userID(2)},
		{Method: directory.SignInLocal, Reason: "code_wrong", Email: "root@acme.example"},
		{Method: directory.SignInBreakGlass, Reason: "code_wrong", Email: "somebody@acme.example"},
		{Method: directory.SignInProvider, Reason: long, Reference: long, Agent: long, Address: long},
	}
	r := l.mustApply("acme", &command.RecordRefusals{Rows: rows})
	got := slices.Collect(l.organization("acme").Refusals())
	slices.Reverse(got)
	if len(got) != 6 || !r.Changed {
		t.Fatalf("%d rows", len(got))
	}
	dayAgo := l.now - directory.MaxRefusalAge
	for i, want := range []directory.Time{l.now - 5, l.now, dayAgo, dayAgo, dayAgo, dayAgo} {
		if got[i].At != want || got[i].Seq != r.Seq {
			t.Errorf("row %d has seq %d and time %d, want time %d", i, got[i].Seq, got[i].At, want)
		}
	}
	if row := got[1]; row.Linked || row.Session != "" || row.Ordinal != 1 || row.More != 7 {
		t.Errorf("row %+v", row)
	}
	if got[3].Email != "root@acme.example" || got[4].Email != "" {
		t.Errorf("addresses %q and %q", got[3].Email, got[4].Email)
	}
	if cut := got[5]; len(cut.Reason) > 255 || len(cut.Reference) > 255 || len(cut.Agent) > 255 || len(cut.Address) > 255 {
		t.Errorf("long fields were not truncated: %+v", cut)
	}
	if l.mustApply("acme", &command.RecordRefusals{}).Changed ||
		l.mustApply("acme", &command.RecordRefusals{Rows: rows[3:4]}).Changed {
		t.Error("a command that wrote no rows reported a change")
	}
	l.mustReject("acme", &command.RecordRefusals{Rows: []directory.SignIn{{Method: directory.SignInProvider}}},
		directory.KindInvalid)
	l.mustReject("acme", &command.RecordRefusals{Rows: []directory.SignIn{rows[0], {Method: 5, Reason: "x"}}},
		directory.KindInvalid)
	l.mustReject("acme", &command.RecordRefusals{Rows: make([]directory.SignIn, directory.MaxRefusalBatch+1)},
		directory.KindTooLarge)
	l.mustReject("nowhere", &command.RecordRefusals{Rows: rows}, directory.KindNotFound)
	if _, refused := l.organization("acme").SignInCounts(); refused != 6 {
		t.Errorf("%d rows after the rejected commands", refused)
	}
	l.checkAndReloadFromSnapshot()
}

// An erased user is removed from the sign-in log, regardless of what caused the erasure. A deleted user stays in the
// log until the user can no longer be restored.
func TestSignIns_areRemovedOnErasure(t *testing.T) {
	for name, erase := range map[string]func(l *ledger){
		"at once": func(l *ledger) { l.mustApply("acme", &command.DeleteUser{ID: userID(0), Erase: true}) },
		"later":   func(l *ledger) { l.mustApply("acme", &command.EraseUser{ID: userID(0)}) },
		"by expiry": func(l *ledger) {
			l.now += directory.DeletedRetention
			l.mustApply("acme", createUserCommand(9))
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newSessionLedger(t, 2)
			for i := range 2 {
				l.mustApply("acme", l.signInCommand(i, i))
				l.mustApply("acme", &command.RecordRefusals{
					Rows: []directory.SignIn{
						{At: l.now, Method: directory.SignInProvider, Reason: "inactive", User: userID(i)},
					},
				})
			}
			if name != "at once" {
				l.mustApply("acme", &command.DeleteUser{ID: userID(0)})
				if got := len(l.signInLogLines()); got != 4 {
					t.Errorf("%d rows while the user may be restored", got)
				}
			}
			erase(l)
			if got, want := l.signInLogLines(), []string{
				"provider user-1 inactive", "provider user-1 session-1 linked",
			}; !slices.Equal(got, want) {
				t.Errorf("%q, want %q", got, want)
			}
			l.checkAndReloadFromSnapshot()
		})
	}
}

// There is no sign-in log at level 1.
func TestSignIns_areNotLoggedAtLevel1(t *testing.T) {
	l := newLedger(t).withAcme(1)
	l.mustApply("acme", l.signInCommand(0, 0))
	if got := l.signInLogLines(); len(got) > 0 {
		t.Errorf("%q in a ledger of level 1", got)
	}
}

// A user who is created at sign-in appears in the audit log. A user who is provisioned through SCIM does not.
func TestAudit_recordsUsersCreatedAtSignIn(t *testing.T) {
	l := newLedger(t).raiseToLevel2().withAcme(1)
	l.mustApply("acme", &command.CreateUser{ID: "new", Source: directory.SourceJIT, UserFields: testUserFields(5, true)})
	if got, want := l.auditLines()[0], "user.created new at the first sign-in"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	if got := l.auditLines()[1]; !strings.HasPrefix(got, "connection.") {
		t.Errorf("%q", got)
	}
}
