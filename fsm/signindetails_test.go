package fsm

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

const (
	markerAddress = "marker@acme.example"
	markerIssuer  = "https://idp.example"
)

func (l *ledger) refusalWith(user directory.ResourceID, details directory.SignInDetails) *command.RecordRefusals {
	return &command.RecordRefusals{Rows: []directory.SignIn{
		{At: l.now, Method: directory.SignInProvider, Reason: "some", User: user, Details: &details},
	}}
}

// addMarkedUser creates the user "ann", and links her account.
func (l *ledger) addMarkedUser() {
	l.mustApply("acme", &command.CreateUser{
		ID: "ann", Source: directory.SourceSCIM, UserFields: personFields(markerAddress, "marker-id", "Ann Marker"),
	})
	signIn := l.signInCommand(0, 99)
	signIn.User, signIn.Subject = "ann", "marker-sub"
	signIn.Details = &directory.SignInDetails{Account: directory.ReceivedAccount{Issuer: markerIssuer, Subject: "marker-sub", Name: "Ann Marker"}}
	l.mustApply("acme", signIn)
}

func TestErasure_removesPersonFromSignInDetails(t *testing.T) {
	type details = directory.SignInDetails
	type account = directory.ReceivedAccount
	other := userID(0)
	stranger := account{Issuer: markerIssuer, Subject: "stranger", Email: "kim@acme.example", UserNames: []string{"kim"}}
	for name, test := range map[string]struct {
		user      directory.ResourceID
		details   details
		isRemoved bool
		want      *details
		// An erasure keeps no hash of a display name, so only rows that the log already has can lose one.
		isDisplayName bool
	}{
		"typed address":    {details: details{TypedEmail: markerAddress, ProviderError: "access_denied"}, isRemoved: true},
		"received address": {details: details{Account: account{Subject: "new", Email: markerAddress}}, isRemoved: true},
		"user name":        {details: details{Account: account{Subject: "new", UserNames: []string{"x", markerAddress}}}, isRemoved: true},
		"external ID":      {details: details{Account: account{Subject: "new", ExternalID: "marker-id"}}, isRemoved: true},
		"SAML ID":          {details: details{Account: account{Subject: "id:marker-id"}}, isRemoved: true},
		"linked account":   {details: details{Account: account{Issuer: markerIssuer, Subject: "marker-sub"}}, isRemoved: true},
		"in another user's entry": {
			user: other, details: details{Account: account{Subject: "new", UserNames: []string{markerAddress}}},
		},
		"account that was held as another user's": {
			user: other,
			details: details{
				Account: account{Issuer: markerIssuer, Subject: "marker-sub", Name: "A. Marker"}, Candidates: []directory.ResourceID{other},
			},
			want: &details{Candidates: []directory.ResourceID{other}},
		},
		"candidate": {
			user: other, details: details{Account: account{Subject: "marker-new"}, Candidates: []directory.ResourceID{other, "ann"}},
			want: &details{Candidates: []directory.ResourceID{other}},
		},
		"address in the error": {
			details: details{TypedEmail: "kim@acme.example", ProviderError: "denied: The user 'Marker@acme.example' is blocked."},
			want:    &details{TypedEmail: "kim@acme.example"},
		},
		"display name in the error": {details: details{ProviderError: "denied: Ann Marker, you are blocked"}, isDisplayName: true},
		"somebody else": {
			details: details{Account: stranger, ProviderError: "Ann Lee is blocked"},
			want:    &details{Account: stranger, ProviderError: "Ann Lee is blocked"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			check := func(when string, o *state.Organization, copies int) {
				t.Helper()
				rows := slices.DeleteFunc(slices.Collect(o.Refusals()), func(row *directory.SignIn) bool { return row.Reason != "some" })
				if test.isRemoved {
					copies = 0
				}
				differs := func(row *directory.SignIn) bool { return !reflect.DeepEqual(row.Details, test.want) }
				if len(rows) != copies || slices.ContainsFunc(rows, differs) {
					t.Errorf("%s: got %d rows, want %d with the details %+v", when, len(rows), copies, test.want)
				}
			}
			l := newLedgerAt(t, levels.V0_42)
			l.addMarkedUser()
			refusal := l.refusalWith(test.user, test.details)
			l.mustApply("acme", refusal)
			for range 130 { // These seal the row's segment, so that only its filter finds it.
				l.logRefusal("", l.now)
			}
			l.mustApply("acme", &command.DeleteUser{ID: "ann", Erase: true})
			check("after the erasure", l.organization("acme"), 1)
			if !test.isDisplayName {
				l.mustApply("acme", refusal)
				check("after a late row", l.organization("acme"), 2)

				backup := newLedgerAt(t, levels.V0_42)
				backup.mustApply("acme", refusal)
				restored, _ := backup.fsm.View().Fork().WritableOrganization("acme")
				restored.ScrubErasedUsersFromLogs(l.fsm.View())
				check("in a restored log", restored, 1)
			}
			if found := l.findPersonalDataMarkers(); len(found) > 0 {
				t.Errorf("the snapshot has %q", found)
			}
		})
	}
}

func TestOpenSession_logsDetailsOnlyIfItLinksTheAccount(t *testing.T) {
	l := newLedgerAt(t, levels.V0_42)
	details := &directory.SignInDetails{Account: directory.ReceivedAccount{Subject: "user-0", UserNames: []string{"a@b.example", "a"}}}
	for n := range 2 {
		signIn := l.signInCommand(0, n+1)
		signIn.Details = details
		l.mustApply("acme", signIn)
	}
	var snapshot bytes.Buffer
	if err := l.fsm.View().WriteSnapshot(&snapshot); err != nil {
		t.Fatal(err)
	}
	l.restart(&snapshot)
	rows := slices.Collect(l.organization("acme").SignIns())
	if len(rows) != 2 || rows[0].Details != nil || !reflect.DeepEqual(rows[1].Details, details) {
		t.Errorf("the log has %+v", rows)
	}
}

func TestRecordRefusals_limitsTheSizeOfDetails(t *testing.T) {
	l := newLedgerAt(t, levels.V0_42)
	long := func(n int) string { return fmt.Sprint(n, strings.Repeat("x", 5000)) }
	before := l.organization("acme").HistoryBytes()
	l.mustApply("acme", l.refusalWith("", directory.SignInDetails{
		TypedEmail: long(0), ProviderError: long(1), Candidates: slices.Repeat([]directory.ResourceID{userID(0)}, 1000),
		Account: directory.ReceivedAccount{
			Issuer: long(2), Subject: long(3), ExternalID: long(4), Email: long(5), Name: long(6), UserNames: slices.Repeat([]string{long(7)}, 20),
		},
	}))
	if size := l.organization("acme").HistoryBytes() - before; size < directory.MaxProviderError || size > 3<<10 {
		t.Errorf("the row takes %d bytes, want at most 3 KiB", size)
	}
}
