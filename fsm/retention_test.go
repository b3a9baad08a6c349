package fsm

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/fsm/state/statetest"
	"domicile/fsm/wire"
	"domicile/internal/collections"
)

// sendMany applies n commands in large entries.
func (l *ledger) sendMany(n int, payload func(i int) command.Payload) {
	l.Helper()
	for start := 0; start < n; start += 500 {
		var commands []command.Command
		for i := start; i < min(n, start+500); i++ {
			commands = append(commands, l.newCommand("acme", payload(i)))
		}
		for _, result := range l.send(commands...) {
			if result.Error != nil {
				l.Fatal(result.Error)
			}
		}
	}
}

// signInMany signs in the first two users. Each keeps only 50 sessions, so most sign-ins also end one.
func (l *ledger) signInMany(n int) {
	l.sendMany(n, func(i int) command.Payload { return l.signInCommand(i%2, int(l.index)) })
}

func (l *ledger) renameMany(n int) {
	l.sendMany(n, func(i int) command.Payload {
		fields := testUserFields(0, true)
		fields.DisplayName = fmt.Sprint("Name ", l.index)
		return &command.ReplaceUser{ID: userID(0), UserFields: fields}
	})
}

// waitIdle lets time pass in a region that writes only what the leader's sweeper does.
func (l *ledger) waitIdle(duration directory.Time) {
	l.Helper()
	l.now += duration
	for entries := 0; l.fsm.View().HasExpiredRecords(l.now); entries++ {
		if l.mustApply("", &command.AckMessages{}); entries == 1000 {
			l.Fatal("the sweep does not end")
		}
	}
}

func (l *ledger) setRetention(fields command.SettingsFields) {
	l.mustApply("", &command.PutSettings{ExpectVersion: l.fsm.View().Settings().Version, SettingsFields: fields})
}

func (l *ledger) assertSignIns(when string, want int) {
	l.Helper()
	if got, _ := l.organization("acme").SignInCounts(); got != want {
		l.Errorf("%s, the log has %d sign-ins, want %d", when, got, want)
	}
}

func (l *ledger) assertUserAuditRows(when string, want int) {
	l.Helper()
	if _, got := l.organization("acme").AuditChainStart(directory.ChainBulk); got != want {
		l.Errorf("%s, the audit log has %d rows about users, want %d", when, got, want)
	}
}

func days(n int64) directory.Time { return directory.StartOfDay(n) }

// The organization of newLedgerAt has two users.
const (
	baseSignIns = directory.BaseSignInLimit + 3
	moreRows    = 2 * directory.LogRowsPerUser
)

func TestRetention_keepsMoreSignInsForNinetyDays(t *testing.T) {
	l := newLedgerAt(t, levels.V0_19)
	l.signInMany(baseSignIns + 10)
	l.assertSignIns("before v0.41", baseSignIns)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_41})
	l.now += days(10)
	l.signInMany(moreRows + 10)
	l.assertSignIns("after the upgrade", baseSignIns+moreRows)
	l.waitIdle(days(80) - 1)
	l.assertSignIns("before 90 days", baseSignIns+moreRows)
	l.waitIdle(1 + directory.ExpiryDelay)
	l.assertSignIns("after 90 days", baseSignIns)
	l.waitIdle(days(275))
	l.assertSignIns("after a year", moreRows+10)
	l.waitIdle(days(10))
	l.assertSignIns("a year after the last sign-in", 0)
}

func TestRetention_keepsMoreAuditRowsForOneYear(t *testing.T) {
	l := newLedgerAt(t, levels.V0_41)
	l.renameMany(directory.MaxAuditRows + moreRows + 10)
	l.assertUserAuditRows("at first", directory.MaxAuditRows+moreRows)
	l.mustApply("acme", &command.DeleteUser{ID: userID(1), Erase: true})
	l.waitIdle(days(365) - 1)
	l.assertUserAuditRows("after the deletion of a user", directory.MaxAuditRows+moreRows)
	l.waitIdle(days(3650))
	l.assertUserAuditRows("after ten years", directory.MaxAuditRows)
	cloneViaSnapshot(t, l.fsm) // checks the chain
}

func TestRetention_operatorCanLowerOnlyTheAddition(t *testing.T) {
	l := newLedgerAt(t, levels.V0_41)
	l.signInMany(baseSignIns + 100)
	l.renameMany(directory.MaxAuditRows + 100)
	l.waitIdle(days(8))
	l.setRetention(command.SettingsFields{SignInDays: 7, AuditDays: 9})
	l.waitIdle(0)
	l.assertSignIns("with 7 days", baseSignIns)
	l.assertUserAuditRows("with 9 days", directory.MaxAuditRows+100)
	l.setRetention(command.SettingsFields{SignInDays: -1, AuditDays: -1})
	l.signInMany(5)
	l.waitIdle(0)
	l.assertSignIns("without the addition", baseSignIns)
	l.assertUserAuditRows("without the addition", directory.MaxAuditRows)
	for _, fields := range []command.SettingsFields{{SignInDays: 91}, {AuditDays: 366}, {AuditDays: -2}} {
		l.mustReject("", &command.PutSettings{ExpectVersion: l.fsm.View().Settings().Version, SettingsFields: fields}, directory.KindInvalid)
	}
}

func TestRetention_historyOfIdleOrganizationExpires(t *testing.T) {
	for level, isKept := range map[uint64]bool{levels.V0_19: true, levels.V0_41: false} {
		l := newLedgerAt(t, level)
		l.signInMany(1)
		l.logRefusal("marker@acme.example", l.now)
		l.logFailures(directory.SyncRow{Resource: "User", Name: "marker@acme.example", Document: `{"title":"marker"}`})
		l.waitIdle(days(1)) // The session ends.
		l.mustApply("gone", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: "gone", Name: "Gone"}})
		l.mustApply("gone", &command.DeleteOrganization{})
		l.waitIdle(days(30) + directory.ExpiryDelay)
		o := l.organization("acme")
		events := collections.Count(l.fsm.View().Feed().After(l.fsm.View().Feed().DroppedUpTo))
		if events > 0 != isKept || o.SyncCounts().Rows > 0 != isKept || collections.Count(o.SignInsAndRefusals()) != 2 {
			t.Errorf("level %d: after 30 days, there are %d events and %d sync rows", level, events, o.SyncCounts().Rows)
		}
		if l.waitIdle(days(335)); len(l.findPersonalDataMarkers()) > 0 != isKept {
			t.Errorf("level %d: after a year, the ledger has %q", level, l.findPersonalDataMarkers())
		}
	}
}

func TestErasure_removesEvictedRowsFromSegments(t *testing.T) {
	l := newLedgerAt(t, levels.V0_41)
	l.mustApply("acme", &command.CreateUser{ID: "ann", Source: directory.SourceSCIM, UserFields: personFields("ann@acme.example", "", "Ann")})
	const address = "198.51.100.77"
	signIn := l.signInCommand(0, 0)
	signIn.User, signIn.Subject, signIn.Address = "ann", "ann", address
	l.mustApply("acme", signIn)
	l.setRetention(command.SettingsFields{SignInDays: -1})
	l.signInMany(baseSignIns + 1)
	l.mustApply("acme", &command.DeleteUser{ID: "ann"})
	ann := l.organization("acme").UserIncludingDeleted("ann")
	if collections.Count(l.organization("acme").SignInsOf(ann)) > 0 || !bytes.Contains(statetest.Decoded(t, l.fsm.View()), []byte(address)) {
		t.Fatal("the test needs a row that is evicted, but still in its segment")
	}
	if l.mustApply("acme", &command.EraseUser{ID: "ann"}); bytes.Contains(statetest.Decoded(t, l.fsm.View()), []byte(address)) {
		t.Error("the ledger still has the erased person's IP address")
	}
}

// With the seed, the erased values could be guessed from their digests.
func TestErasure_dropsSeedOfAuditSalts(t *testing.T) {
	l := newLedgerAt(t, levels.V0_41)
	l.renameMany(1)
	before := l.organization("acme").LastAuditRow(directory.ChainBulk)
	l.mustApply("acme", &command.DeleteUser{ID: userID(0), Erase: true})
	after := slices.Collect(l.organization("acme").FindAuditRows(state.RowsOfSeq(before.Seq)))[0]
	stored := statetest.Decoded(t, l.fsm.View())
	if before.Seed == [16]byte{} || bytes.Contains(stored, before.Seed[:]) || after.Hash() != before.Hash() {
		t.Errorf("the row was %+v, and is %+v", before, after)
	}
	for i, salt := range before.Salts() {
		if after.Salts()[i].Erased && bytes.Contains(stored, salt.Bytes[:]) {
			t.Errorf("the ledger still has salt %d", i)
		}
	}
}

func TestSweep_erasesFewerUsersAtOnceIfTheyHaveManySignIns(t *testing.T) {
	l := newLedgerAt(t, levels.V0_41)
	l.signInMany(600)
	l.mustApply("acme", &command.DeleteUser{ID: userID(0)})
	l.mustApply("acme", &command.DeleteUser{ID: userID(1)})
	l.now += directory.DeletedRetention
	for _, want := range []int{1, 0} {
		if l.mustApply("", &command.AckMessages{}); state.DeletedUsers.Count(l.organization("acme")) != want {
			t.Errorf("%d deleted users are left, want %d", state.DeletedUsers.Count(l.organization("acme")), want)
		}
	}
}

func TestSnapshot_storesUserOfNewestEventOnlyOnce(t *testing.T) {
	l := newLedgerAt(t, levels.V0_19)
	l.applyAsSCIMRequest(&command.ReplaceUser{ID: userID(0), UserFields: personFields("first@acme.example", "", "First")}, "")
	l.applyAsSCIMRequest(&command.ReplaceUser{ID: userID(0), UserFields: personFields("second@acme.example", "", "Second")}, "")
	count := func(name string) int { return bytes.Count(takeSnapshot(t, l.fsm), []byte("Title of "+name)) }
	first, second := count("First"), count("Second")
	loaded := &ledger{TB: t, fsm: cloneViaSnapshot(t, l.fsm), now: l.now, index: l.index} // Its event has its own copy of the user.
	for _, node := range []*ledger{l, loaded} {
		node.mustApply("", &command.RaiseLevel{Level: levels.V0_41})
	}
	if count("First") != first || count("Second") != second-1 || loaded.fsm.View().Digest() != l.fsm.View().Digest() {
		t.Errorf("the snapshot has the records %d and %d times, or the nodes differ", count("First"), count("Second"))
	}
	var names []string
	for row := range cloneViaSnapshot(t, l.fsm).View().Feed().After(directory.EventPosition{}) {
		if row.Kind == directory.UserUpdated {
			names = append(names, row.User.DisplayName)
		}
	}
	if !slices.Equal(names, []string{"First", "Second"}) {
		t.Errorf("the loaded events have the names %q", names)
	}
}

func TestImportArchive_rejectsHistoryThatCannotBeContinued(t *testing.T) {
	l := newLedgerAt(t, levels.V0_41)
	archive := encodeArchive(t, l.fsm.View(), l.organization("acme"))
	// The header ends with the level, the seq and the time.
	level := bytes.Index(archive, []byte(testIdentity.Cluster)) + len(testIdentity.Cluster)
	for name, damage := range map[string][]byte{"rows ahead of the seq": {levels.V0_41, 1}, "segments before v0.41": {levels.V0_19}} {
		damaged := bytes.Clone(archive)
		copy(damaged[level:], damage)
		if _, err := state.ReadArchive(bytes.NewReader(damaged), "acme", levels.V0_41); !errors.Is(err, wire.ErrMalformed) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
