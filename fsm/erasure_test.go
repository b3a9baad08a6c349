package fsm

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/fsm/state/statetest"
)

// marker matches any personal data of the person who is erased in these tests.
var (
	markerTexts = []string{"marker", "+4930999"}
	marker      = regexp.MustCompile(`(?i)[ -~]{0,30}(\Q` + strings.Join(markerTexts, `\E|\Q`) + `\E)[ -~]{0,30}`)
)

func newLedgerAt(t *testing.T, level uint64) *ledger {
	l := newLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: level})
	return l.withAcme(2)
}

func personFields(address, externalID, name string) command.UserFields {
	key := directory.Fold(address)
	return command.UserFields{
		Active: true, UserName: address, UserNameKey: key, ExternalID: externalID, DisplayName: name, Emails: []string{key},
		Attributes: fmt.Sprintf(`{"userName":%q,"externalId":%q,"displayName":%q,"title":%q}`, address, externalID,
			name, "Title of "+name),
	}
}

// applyAsSCIMRequest advances the clock by one second and applies a command. It attaches a sync log note, as a SCIM
// request does.
func (l *ledger) applyAsSCIMRequest(p command.Payload, operations string) {
	l.Helper()
	l.now += 1_000_000
	if result := l.applyWithNote(p,
		directory.SyncNote{Method: directory.SyncPatch, Operations: operations}); result.Error != nil {
		l.Fatalf("%s: %v", p.Kind(), result.Error)
	}
}

func (l *ledger) logFailures(rows ...directory.SyncRow) {
	l.Helper()
	for i := range rows {
		rows[i].Status = 400
	}
	l.mustApply("acme", &command.AppendSyncLog{Rows: rows})
}

func (l *ledger) logRefusal(address string, at directory.Time) {
	l.Helper()
	l.mustApply("acme", &command.RecordRefusals{
		Rows: []directory.SignIn{{At: at, Method: directory.SignInProvider, Reason: "unknown", Email: address}},
	})
}

// findPersonalDataMarkers returns all matches of marker in a snapshot of the ledger.
func (l *ledger) findPersonalDataMarkers() []string {
	l.Helper()
	snapshot := statetest.Decoded(l, l.fsm.View())
	if err := l.fsm.View().Check(); err != nil {
		l.Fatal(err)
	}
	// The pattern, which adds the context of a match, takes seconds on a large snapshot.
	if lower := bytes.ToLower(snapshot); !slices.ContainsFunc(markerTexts, func(text string) bool {
		return bytes.Contains(lower, []byte(text))
	}) {
		return nil
	}
	return marker.FindAllString(string(snapshot), -1)
}

// seedPersonalData creates the user ann and writes her personal data to every part of the ledger that can hold it.
func (l *ledger) seedPersonalData() {
	l.mustApply("acme", &command.CreateUser{
		ID: "ann", Source: directory.SourceInvited, UserFields: personFields("marker1@acme.example", "", "Marker One"),
	})
	l.mustApply("acme", &command.PutRecovery{Email: "marker1@acme.example", Handle: "handle", Hashes: []directory.Hash{{1}}})
	l.mustApply("acme", &command.PutPhone{User: "ann", Number: "+4930999000"})
	l.mustApply("acme", &command.MoveUser{ID: "ann", UserFields: personFields("marker2@acme.example", "", "Marker Two")})
	l.mustApply("acme", &command.ConvertUsers{IDs: []directory.ResourceID{"ann"}, To: directory.SourceSCIM})
	l.mustApply("acme", &command.PutSCIMID{ID: "ann", SCIMID: "marker-scim"})
	third := personFields("Marker3@acme.example", "marker-id-3", "Marker Three")
	third.Emails = append(third.Emails, "marker3b@acme.example")
	l.applyAsSCIMRequest(&command.ReplaceUser{ID: "ann", UserFields: third},
		`[{"op":"replace","path":"title","value":"marker"}]`)
	l.applyAsSCIMRequest(&command.CreateGroup{ID: "group", Source: directory.SourceSCIM, GroupFields: command.GroupFields{
		DisplayName: "Group", DisplayNameKey: "group", Attributes: `{"displayName":"Group"}`,
	}}, "")
	l.applyAsSCIMRequest(&command.UpdateGroup{ID: "group", Mode: command.MembersDelta, Add: []directory.ResourceID{"ann"}},
		`[{"op":"add","path":"members","value":[{"display":"Marker Three","value":"ann"}]}]`)
	last := personFields("marker4@acme.example", "marker-id-4", "Marker Four")
	l.applyAsSCIMRequest(&command.ReplaceUser{ID: "ann", UserFields: last}, "")
	signIn := l.signInCommand(0, 1)
	signIn.User, signIn.Subject = "ann", "marker-subject"
	l.mustApply("acme", signIn)
	l.logRefusal("marker3b@acme.example", l.now)
	l.logFailures(
		directory.SyncRow{Resource: "User", ID: "ann", Detail: `"marker" is not a boolean`, Document: `{"active":"marker"}`},
		directory.SyncRow{Resource: "User", ID: "marker-scim", Document: `{"nickName":"marker"}`},
		directory.SyncRow{Resource: "User", ID: "marker4@acme.example", Detail: "there is no user marker4@acme.example."},
		directory.SyncRow{
			Resource: "User", Name: "MARKER2@acme.example", Document: `{"title":"marker","userName":"MARKER2@acme.example"}`,
		},
		directory.SyncRow{Resource: "User", SyncNote: directory.SyncNote{Operations: `filter=externalId eq "marker-id-3" and`}},
		directory.SyncRow{
			Resource: "User", ID: userID(0), Name: "user.0@acme.example", Detail: `userName "marker4@acme.example" is taken`,
		},
		directory.SyncRow{Resource: "Group", ID: "group", Name: "Group", Document: `{"members":[{"display":"Marker Four"}]}`},
		directory.SyncRow{
			Resource: "Group", ID: "group", Name: "Group",
			SyncNote: directory.SyncNote{Ignored: []string{"members: marker1@acme.example"}},
		},
		directory.SyncRow{Document: `{"Operations":[{"path":"emails[value eq \"marker3b@acme.example\"]"}]}`},
	)
	l.mustReject("acme", &command.CreateUser{ID: "twin", Source: directory.SourceSCIM, UserFields: last},
		directory.KindConflict)
}

func TestErasure_leavesNoPersonalData(t *testing.T) {
	for name, erase := range map[string]func(*ledger){
		"by an owner": func(l *ledger) {
			l.applyAsSCIMRequest(&command.DeleteUser{ID: "ann"}, "")
			l.applyAsSCIMRequest(&command.EraseUser{ID: "ann"}, "")
		},
		"together with the deletion": func(l *ledger) { l.applyAsSCIMRequest(&command.DeleteUser{ID: "ann", Erase: true}, "") },
		"after 30 days": func(l *ledger) {
			l.applyAsSCIMRequest(&command.DeleteUser{ID: "ann"}, "")
			l.now += directory.DeletedRetention
			l.mustApply("", &command.AckMessages{})
		},
		"on a node that has restarted": func(l *ledger) {
			var snapshot bytes.Buffer
			if err := l.fsm.View().WriteSnapshot(&snapshot); err != nil {
				l.Fatal(err)
			}
			l.restart(&snapshot)
			l.applyAsSCIMRequest(&command.DeleteUser{ID: "ann", Erase: true}, "")
		},
	} {
		for _, level := range []uint64{levels.V0_19, levels.Max} {
			t.Run(fmt.Sprint(name, " at level ", level), func(t *testing.T) { checkErasure(t, level, erase) })
		}
	}
}

// checkErasure checks that the function erases ann, and nobody else.
func checkErasure(t *testing.T, level uint64, erase func(*ledger)) {
	l := newLedgerAt(t, level)
	// This erasure builds the sync log index, which the next erasure must update.
	l.mustApply("acme", &command.DeleteUser{ID: userID(1), Erase: true})
	l.seedPersonalData()
	hashes := l.auditHashes()
	erase(l)
	if found := l.findPersonalDataMarkers(); len(found) > 0 {
		t.Errorf("the snapshot has %q", found)
	}
	if got := l.auditHashes(); len(got) < len(hashes) || !slices.Equal(got[:len(hashes)], hashes) {
		t.Error("the hashes of the audit log have changed")
	}
	if !slices.ContainsFunc(l.syncLog(), func(row *directory.SyncRow) bool {
		return row.ID == userID(0) && row.Name == "user.0@acme.example"
	}) {
		t.Error("a row about another user has lost that user's name")
	}
	if view := l.fsm.View(); !view.IsErased("acme", "ann") || view.IsErased("other", "ann") ||
		!view.IsErasedIdentity("acme", "", "marker-scim") ||
		!view.IsErasedIdentity("acme", "", "", "marker1@acme.example") ||
		view.IsErasedIdentity("other", "", "marker-scim", "marker1@acme.example") {
		t.Error("the erasure must be recorded for this organization and no other")
	}
}

func (l *ledger) restart(snapshot *bytes.Buffer) {
	l.Helper()
	l.fsm = newFSM(l.TB)
	if err := l.fsm.Restore(io.NopCloser(snapshot)); err != nil {
		l.Fatal(err)
	}
}

func (l *ledger) auditHashes() (hashes []directory.Hash) {
	for row := range l.organization("acme").AuditRowsFrom(0) {
		hashes = append(hashes, row.Hash())
	}
	return hashes
}

func TestErasure_redactsRowsLoggedLater(t *testing.T) {
	l := newLedgerAt(t, levels.V0_19)
	l.seedPersonalData()
	before := l.now
	l.applyAsSCIMRequest(&command.DeleteUser{ID: "ann", Erase: true}, "")
	l.now += 1_000_000
	l.logRefusal("marker4@acme.example", before)
	l.logFailures(
		directory.SyncRow{At: before, Resource: "User", Name: "marker4@acme.example", Document: `{"title":"marker"}`},
		directory.SyncRow{Resource: "User", ID: "ann", Document: `{"title":"marker"}`},
		directory.SyncRow{Resource: "User", ID: "marker-scim", Document: `{"title":"marker"}`},
		directory.SyncRow{Resource: "Group", ID: "group", Document: `{"members":[{"display":"Marker Four","value":"ann"}]}`},
	)
	if found := l.findPersonalDataMarkers(); len(found) > 0 {
		t.Errorf("the snapshot has %q", found)
	}
	l.logFailures(directory.SyncRow{Resource: "User", Name: "marker4@acme.example"})
	if l.syncLog()[0].Name != "marker4@acme.example" {
		t.Error("a later request for a new user with the same address was not logged")
	}
}

func TestErasure_ignoresNewUserWithSameEmail(t *testing.T) {
	const address = "shared@acme.example"
	for _, deleted := range []bool{false, true} {
		l := newLedgerAt(t, levels.V0_19)
		l.applyAsSCIMRequest(&command.CreateUser{
			ID: "ann", Source: directory.SourceSCIM, UserFields: personFields(address, "marker-id", "Marker"),
		}, "")
		l.logFailures(directory.SyncRow{Resource: "User", Name: address, Document: `{"title":"marker"}`})
		l.applyAsSCIMRequest(&command.DeleteUser{ID: "ann"}, "")
		l.applyAsSCIMRequest(&command.CreateUser{
			ID: "zed", Source: directory.SourceInvited, UserFields: personFields(address, "", "Zed"),
			Invitation: command.Invitation{Confirmed: true},
		}, "")
		l.mustApply("acme", &command.ReplaceUser{ID: "zed", UserFields: personFields(address, "", "Zed Two")})
		if deleted {
			l.mustApply("acme", &command.DeleteUser{ID: "zed"})
		} else {
			l.logRefusal(address, l.now)
			l.logFailures(directory.SyncRow{Resource: "User", Name: address, Document: `{"title":"Zed's"}`})
		}
		since := l.now
		zedRows := func() (all []any) {
			o := l.organization("acme")
			for row := range o.SyncLog() {
				if row.At == since {
					all = append(all, row)
				}
			}
			for row := range o.AuditRows() {
				if row.Subject == "zed" {
					all = append(all, row)
				}
			}
			if !deleted {
				all = append(all, slices.Collect(o.Refusals()), slices.Collect(l.fsm.View().Messages()))
			}
			return all
		}
		want := zedRows()
		l.applyAsSCIMRequest(&command.EraseUser{ID: "ann"}, "")
		if got := zedRows(); !reflect.DeepEqual(got, want) || len(want) < 3 {
			t.Errorf("deleted %t: the rows of the next holder are %+v, want %+v", deleted, got, want)
		}
		if found := l.findPersonalDataMarkers(); len(found) > 0 {
			t.Errorf("deleted %t: the snapshot has %q", deleted, found)
		}
	}
}

// If an identity provider keeps sending the ID of a manager who was erased long ago, the sync log must still show why
// those requests failed.
func TestErasure_keepsFailureReasonsOfOtherUsers(t *testing.T) {
	const (
		reason  = `there is no attribute "nickname2"`
		manager = `{"manager":{"displayName":"Marker Four","value":"ann"}}`
	)
	other := directory.SyncRow{Resource: "User", ID: userID(0), Name: "user.0@acme.example", Document: manager}
	withDetail := func(row directory.SyncRow, detail string) directory.SyncRow {
		row.Detail = detail
		return row
	}
	for name, c := range map[string]struct {
		row  directory.SyncRow
		want string
	}{
		"a failed deactivation": {withDetail(other, directory.NotDeactivated+reason), directory.NotDeactivated + reason},
		"a failed deactivation that quotes the person": {
			withDetail(other, directory.NotDeactivated+`userName "marker4@acme.example" is taken`),
			directory.NotDeactivated + directory.Erased,
		},
		"a new report": {
			directory.SyncRow{Resource: "User", Name: "new@acme.example", Document: manager, Detail: reason}, reason,
		},
		"a group": {
			directory.SyncRow{Resource: "Group", ID: "group", Name: "Group", Document: manager, Detail: reason}, reason,
		},
	} {
		for _, late := range []bool{false, true} {
			l := newLedgerAt(t, levels.V0_19)
			l.seedPersonalData()
			c.row.At, c.row.Request = l.now, "wanted"
			if !late {
				l.logFailures(c.row)
			}
			l.applyAsSCIMRequest(&command.DeleteUser{ID: "ann", Erase: true}, "")
			if late {
				l.logFailures(c.row)
			}
			rows := l.syncLog()
			row := rows[slices.IndexFunc(rows, func(row *directory.SyncRow) bool { return row.Request == "wanted" })]
			if row.Name != c.row.Name || row.Detail != c.want {
				t.Errorf("%s, late %t: name %q and detail %q, want %q and %q", name, late, row.Name, row.Detail,
					c.row.Name, c.want)
			}
			if found := l.findPersonalDataMarkers(); len(found) > 0 {
				t.Errorf("%s, late %t: the snapshot has %q", name, late, found)
			}
		}
	}
}

func TestErasure_ignoresOtherUsersWithSameName(t *testing.T) {
	const name, reason = "John Smith", "title must be a string"
	l := newLedgerAt(t, levels.V0_19)
	for _, id := range []directory.ResourceID{"first", "second"} {
		l.applyAsSCIMRequest(&command.CreateUser{
			ID: id, Source: directory.SourceSCIM, UserFields: personFields(string(id)+"@acme.example", "", name),
		}, "")
	}
	l.logFailures(directory.SyncRow{
		Resource: "User", Name: "third@acme.example", Detail: reason, Document: `{"displayName":"` + name + `"}`,
	})
	second := l.syncLog()[1]
	l.mustApply("acme", &command.DeleteUser{ID: "first", Erase: true})
	rows := l.syncLog()
	if third := rows[0]; third.Name != "third@acme.example" || third.Detail != reason {
		t.Errorf("the failed request for a user with the same name is now %+v", third)
	}
	if !reflect.DeepEqual(rows[1], second) || second.Document == "" {
		t.Errorf("the row of a user with the same name is %+v, want %+v", rows[1], second)
	}
}

func TestErasure_findsARequestByAUserNameThatIsAColleaguesAlias(t *testing.T) {
	l := newLedgerAt(t, levels.V0_41)
	colleague := personFields("bob@acme.example", "", "Bob")
	colleague.Emails = append(colleague.Emails, "dan@acme.example")
	l.mustApply("acme", &command.CreateUser{ID: "bob", Source: directory.SourceSCIM, UserFields: colleague})
	l.mustApply("acme", &command.CreateUser{ID: "dan", Source: directory.SourceSCIM, UserFields: personFields("dan@acme.example", "", "Dan")})
	l.logFailures(directory.SyncRow{At: l.now, Resource: "User", Name: "dan@acme.example", Document: `{"title":"marker"}`})
	if len(l.findPersonalDataMarkers()) == 0 {
		t.Fatal("the request was not logged")
	}
	l.mustApply("acme", &command.DeleteUser{ID: "dan", Erase: true})
	if left := l.findPersonalDataMarkers(); len(left) > 0 {
		t.Errorf("the snapshot has %q", left)
	}
}

// The result of an erasure must not depend on when the sync log index was built. Nodes build it at different times: a
// restart rebuilds it, and dry runs and rolled-back commands index only a copy of the log.
func TestErasure_doesNotDependOnSyncLogIndex(t *testing.T) {
	l := newLedgerAt(t, levels.V0_19)
	l.mustApply("acme", &command.DeleteUser{ID: userID(1), Erase: true})
	l.seedPersonalData()
	l.mustApply("acme", &command.ConvertUsers{IDs: []directory.ResourceID{"ann"}, To: directory.SourceInvited})
	l.mustApply("acme", &command.ChangeGrants{Put: []command.Grant{{User: "ann", Role: directory.RoleOwner}}})
	erase := l.newCommand("acme", &command.DeleteUser{ID: "ann", Erase: true})
	view, traces := l.fsm.View(), l.syncLog()
	if result, _ := DryRun(view, erase); result.Error != nil {
		t.Fatal(result.Error)
	}
	erase.ProtectOwners = true
	if result := l.send(erase)[0]; result.Error == nil || result.Error.Kind != directory.KindForbidden {
		t.Fatalf("erasing an owner: %v", result.Error)
	}
	if err := errors.Join(view.Check(), l.fsm.View().Check()); err != nil || !reflect.DeepEqual(l.syncLog(), traces) ||
		l.fsm.View().IsErased("acme", "ann") {
		t.Fatalf("a dry run or rolled-back erasure changed the state: %v", err)
	}

	restarted := *l
	restarted.fsm = cloneViaSnapshot(t, l.fsm)
	for _, l := range []*ledger{l, &restarted} {
		l.applyAsSCIMRequest(&command.DeleteUser{ID: "ann", Erase: true}, "")
		if found := l.findPersonalDataMarkers(); len(found) > 0 {
			t.Errorf("the snapshot has %q", found)
		}
	}
	if l.fsm.View().Digest() != restarted.fsm.View().Digest() {
		t.Error("the restarted node has a different digest")
	}
}

func TestErasure_coversExpiredInvitations(t *testing.T) {
	l := newLedgerAt(t, levels.V0_19)
	invite := func(id directory.ResourceID, address string) {
		l.mustApply("acme", &command.CreateUser{
			ID: id, Source: directory.SourceInvited, UserFields: personFields(address, "", address),
			Invitation: command.Invitation{Expires: l.now + oneDay},
		})
		l.logRefusal(address, l.now)
	}
	invite("expires", "marker@acme.example")
	invite("yields", "bob@acme.example")
	l.applyAsSCIMRequest(&command.CreateUser{
		ID: "bob", Source: directory.SourceSCIM, UserFields: personFields("bob@acme.example", "", "Bob"),
	}, "")
	l.now += oneDay
	l.mustApply("", &command.AckMessages{})
	if found := l.findPersonalDataMarkers(); len(found) > 0 {
		t.Errorf("the snapshot has %q", found)
	}
	if refusals := slices.Collect(l.organization("acme").Refusals()); len(refusals) != 1 {
		t.Errorf("refusals = %+v, want only that of the user whom the identity provider took over", refusals)
	}
	if l.fsm.View().IsErasedIdentity("acme", "", "", "marker@acme.example", "bob@acme.example") {
		t.Error("users whose invitation ended are marked as erased, so they cannot be imported")
	}
}

func TestErasure_keepsExpiredInvitationOutOfLateAndRestoredLogs(t *testing.T) {
	const address = "marker@acme.example"
	for level, wantRows := range map[uint64]int{levels.V0_11: 1, levels.V0_19: 0} {
		l := newLedgerAt(t, level)
		before := l.now
		l.logRefusal(address, before)
		restored, _ := l.fsm.View().Fork().WritableOrganization("acme")
		l.mustApply("acme", &command.CreateUser{
			ID: "expires", Source: directory.SourceInvited, UserFields: personFields(address, "", address),
			Invitation: command.Invitation{Expires: l.now + oneDay},
		})
		l.now += oneDay
		l.mustApply("", &command.AckMessages{})

		restored.ScrubErasedUsersFromLogs(l.fsm.View())
		if rows := slices.Collect(restored.Refusals()); len(rows) != wantRows {
			t.Errorf("level %d: the restored log has %d rows, want %d", level, len(rows), wantRows)
		}
		l.logRefusal(address, before)
		l.logFailures(directory.SyncRow{At: before, Resource: "User", Name: address})
		if found := l.findPersonalDataMarkers(); (len(found) > 0) != (wantRows > 0) {
			t.Errorf("level %d: the snapshot has %q", level, found)
		}
		l.now += oneDay
		l.logRefusal(address, l.now)
		if rows := slices.Collect(l.organization("acme").Refusals()); len(rows) != wantRows+1 {
			t.Errorf("level %d: the log has %d rows after a new refusal, want %d", level, len(rows), wantRows+1)
		}
		if l.fsm.View().IsErasedIdentity("acme", "", "", address) {
			t.Errorf("level %d: the user cannot be imported", level)
		}
	}
}

func TestErasure_clearsTheAddressInALateOrRestoredRowAboutAnotherUser(t *testing.T) {
	const address = "marker@acme.example"
	l := newLedgerAt(t, levels.V0_41)
	refusal := &command.RecordRefusals{
		Rows: []directory.SignIn{{At: l.now, Method: directory.SignInProvider, Reason: "foreign_user", User: userID(0), Email: address}},
	}
	l.mustApply("acme", refusal)
	restored, _ := l.fsm.View().Fork().WritableOrganization("acme")
	l.mustApply("acme", &command.CreateUser{ID: "ann", Source: directory.SourceSCIM, UserFields: personFields(address, "", "Ann")})
	l.mustApply("acme", &command.DeleteUser{ID: "ann", Erase: true})
	restored.ScrubErasedUsersFromLogs(l.fsm.View())
	if rows := slices.Collect(restored.Refusals()); len(rows) != 1 || rows[0].Email != "" || rows[0].User != userID(0) {
		t.Errorf("the restored log has %+v", rows)
	}
	l.mustApply("acme", refusal)
	current, _ := l.fsm.View().Organization("acme")
	if rows := slices.Collect(current.Refusals()); len(rows) != 2 || rows[0].Email != "" || rows[1].Email != "" {
		t.Errorf("the log has %+v", rows)
	}
}

func TestErasure_findsAnExternalIDInALateRequest(t *testing.T) {
	l := newLedgerAt(t, levels.V0_41)
	fields := personFields("ann@acme.example", "marker-id", "Ann")
	l.mustApply("acme", &command.CreateUser{ID: "ann", Source: directory.SourceSCIM, UserFields: fields})
	before := l.now
	l.mustApply("acme", &command.DeleteUser{ID: "ann", Erase: true})
	l.logFailures(directory.SyncRow{At: before, Resource: "User", Name: "lee", Document: `{"externalId":"marker-id"}`})
	if found := l.findPersonalDataMarkers(); len(found) > 0 {
		t.Errorf("the snapshot has %q", found)
	}
}

func TestErasure_findsEmailsStoredBeforeUpgrade(t *testing.T) {
	l := newLedgerAt(t, levels.V0_11)
	l.mustApply("acme", &command.CreateUser{
		ID: "ann", Source: directory.SourceInvited, UserFields: personFields("marker1@acme.example", "", "Marker"),
	})
	l.mustApply("acme", &command.PutRecovery{Email: "marker1@acme.example", Handle: "handle", Hashes: []directory.Hash{{1}}})
	for _, address := range []string{"Marker2@acme.example", "marker3@acme.example"} {
		l.applyAsSCIMRequest(&command.ReplaceUser{ID: "ann", UserFields: personFields(address, "", "Marker")}, "")
		l.logRefusal(directory.Fold(address), l.now)
	}
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_19})
	l.applyAsSCIMRequest(&command.DeleteUser{ID: "ann", Erase: true}, "")
	if found := l.findPersonalDataMarkers(); len(found) > 0 {
		t.Errorf("the snapshot has %q", found)
	}
}

// An upgrade must preserve stored data, so it does not remove rows that an earlier erasure left behind.
func TestUpgrade_doesNotRepeatErasure(t *testing.T) {
	l := newLedgerAt(t, levels.V0_11)
	l.applyAsSCIMRequest(&command.CreateUser{
		ID: "ann", Source: directory.SourceSCIM, UserFields: personFields("marker1@acme.example", "marker", "Marker"),
	}, "")
	l.applyWithNote(&command.DeleteUser{ID: "ann", Erase: true}, directory.SyncNote{Method: directory.SyncErase})
	before := slices.Collect(l.organization("acme").SyncLog())
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_19})
	if after := slices.Collect(l.organization("acme").SyncLog()); len(l.findPersonalDataMarkers()) == 0 ||
		!reflect.DeepEqual(before, after) {
		t.Error("the upgrade has changed the sync log")
	}
	if !l.fsm.View().IsErased("acme", "ann") {
		t.Error("the record of the erasure was lost")
	}
}

// Before v0.19, erasing a person in a test copy also marked their ID as erased in the original organization. After
// the upgrade, the person must no longer count as erased there.
func TestLegacyTestCopy_erasureLeavesOriginalIntact(t *testing.T) {
	for _, level := range []uint64{levels.V0_11, levels.V0_19} {
		l := newLedgerAt(t, levels.V0_11)
		var archive bytes.Buffer
		if err := l.fsm.View().WriteArchive(&archive, l.organization("acme"), state.ForSameHost); err != nil {
			t.Fatal(err)
		}
		l.mustApply("acme", &command.DeleteUser{ID: userID(0), Erase: true})
		l.mustApply("acme", &command.DeleteOrganization{})
		l.mustApply("", &command.RaiseLevel{Level: level})
		part := directory.PartIDOf(archive.Bytes())
		l.mustApply("acme", &command.StagePart{ID: part, Content: archive.String()})
		l.mustApply("acme", &command.Arrive{Reason: directory.ArrivalMoved, Parts: []directory.PartID{part}})
		l.mustApply("", &command.RaiseLevel{Level: levels.V0_19})
		if l.fsm.View().IsErased("acme", userID(0)) {
			t.Errorf("arrived at level %d: the real person counts as erased", level)
		}
	}
}

// The sync log index stays correct when rows expire or their stored documents are dropped.
func TestErasure_worksAfterSyncLogRowsExpire(t *testing.T) {
	l := newLedgerAt(t, levels.V0_19)
	for round := range 3 {
		for i := range 40 {
			l.logFailures(directory.SyncRow{
				Resource: "User", ID: userID(0), Document: fmt.Sprintf(`{"title":"%d %7000d"}`, round, i),
			})
		}
		l.applyAsSCIMRequest(&command.CreateUser{
			ID: userID(5 + round), Source: directory.SourceSCIM, UserFields: personFields("marker@acme.example", "", ""),
		}, "")
		l.applyAsSCIMRequest(&command.DeleteUser{ID: userID(5 + round), Erase: true}, "")
		if found := l.findPersonalDataMarkers(); len(found) > 0 {
			t.Errorf("round %d: the snapshot has %q", round, found)
		}
		l.now += 20 * oneDay
	}
}

func TestFormerNames_dropsOldestAtLimit(t *testing.T) {
	l := newLedgerAt(t, levels.V0_19)
	for i := range directory.MaxFormerNames + 2 {
		next := testUserFields(0, true)
		next.Emails = []string{fmt.Sprintf("former-%d@acme.example", i)}
		c := l.newCommand("acme", &command.ReplaceUser{ID: userID(0), UserFields: next})
		c.Actor = "token:1"
		l.send(c)
	}
	l.mustApply("acme", &command.DeleteUser{ID: userID(0), Erase: true})
	if view := l.fsm.View(); view.IsErasedIdentity("acme", "", "", "former-0@acme.example") ||
		!view.IsErasedIdentity("acme", "", "", "former-1@acme.example") {
		t.Error("want the oldest name to be dropped and the next one to be kept")
	}
}

func TestRetry_redactsValuesInCachedError(t *testing.T) {
	l := newLedgerAt(t, levels.V0_19)
	c := l.newCommand("acme", &command.CreateUser{
		ID: "twin", Source: directory.SourceSCIM, UserFields: testUserFields(0, true),
	})
	first, retry := l.send(c)[0], l.send(c)[0]
	if first.Error.Detail != `userName "user.0@acme.example" is already used by user user-0` ||
		retry.Error.Detail != `userName "…" is already used by user user-0` ||
		retry.Seq != first.Seq || retry.Error.Kind != first.Error.Kind || retry.Error.Field != first.Error.Field {
		t.Errorf("first %+v, retry %+v", first.Error, retry.Error)
	}
}
