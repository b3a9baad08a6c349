package fsm

import (
	"bytes"
	"fmt"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// wantLastSignIn checks a user's last sign-in. If there is none, it also checks whether that is known.
func (l *ledger) wantLastSignIn(user int, want directory.Time, isCovered bool) {
	l.Helper()
	o := l.organization("acme")
	u, last := o.UserIncludingDeleted(userID(user)), o.LastSignIns()
	if got := last.OfUser(u); got != want || (want == 0 && last.Covers(u.Created) != isCovered) {
		l.Errorf("user %d last signed in at %d (covered: %t), want %d (%t)", user, got, last.Covers(u.Created), want, isCovered)
	}
}

// signInLater signs a user in a second from now, and returns that time.
func (l *ledger) signInLater(user, n int) directory.Time {
	l.now += 1_000_000
	l.mustApply("acme", l.newSignIn(user, n))
	return l.now
}

// expireSignInLog lets all rows of the sign-in log expire.
func (l *ledger) expireSignInLog() {
	l.Helper()
	l.now += 2 * directory.SignInRetention
	l.sweepAll()
	if rows, _ := l.organization("acme").SignInCounts(); rows > 0 {
		l.Fatalf("the log still has %d rows", rows)
	}
}

// sweepAll applies entries until the ledger has no work left, and returns their number.
func (l *ledger) sweepAll() (entries int) {
	l.Helper()
	for ; l.fsm.View().HasExpiredRecords(l.now); entries++ {
		l.mustApply("", &command.AckMessages{})
	}
	if err := l.fsm.View().Check(); err != nil {
		l.Error(err)
	}
	return entries
}

func newLedgerAtLevel(t *testing.T, level uint64, users int) *ledger {
	l := newLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: level})
	return l.withAcme(users)
}

func TestLastSignIn_outlastsTheLogAndLeavesTheUserUnchanged(t *testing.T) {
	l := newLedgerAtLevel(t, levels.V0_42, 2)
	before, _ := l.organization("acme").User(userID(0))
	l.signInLater(0, 1)
	at := l.signInLater(0, 2)
	l.now += 1_000_000
	l.mustApply("acme", &command.RecordRefusals{Rows: []directory.SignIn{
		{At: l.now, Method: directory.SignInProvider, Reason: "inactive", User: userID(0)},
	}})
	if after, _ := l.organization("acme").User(userID(0)); after != before {
		t.Errorf("a sign-in replaced the user's record: %+v", after)
	}
	l.expireSignInLog()
	l.wantLastSignIn(0, at, true)
	l.wantLastSignIn(1, 0, true)
}

func TestLastSignIn_isFilledFromTheLogInBoundedSteps(t *testing.T) {
	l := newLedgerAtLevel(t, levels.V0_41, 4)
	first := l.signInLater(0, 0)
	l.signInLater(3, 1)
	l.mustApply("acme", createUserCommand(4))
	var last directory.Time
	for n := range 2100 {
		last = l.signInLater(1, 2+n)
	}
	newer := directory.Time(0)
	check := func() {
		t.Helper()
		l.wantLastSignIn(0, first, true)
		l.wantLastSignIn(1, last, true)
		l.wantLastSignIn(2, 0, false) // This user is older than the log's first row.
		l.wantLastSignIn(4, 0, true)
		if newer != 0 {
			l.wantLastSignIn(3, newer, true)
		}
	}
	check()
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_42})
	check()
	newer = l.signInLater(3, 5000)
	if check(); !l.fsm.View().HasExpiredRecords(l.now) {
		t.Fatal("one entry read the whole log")
	}

	var snapshot bytes.Buffer
	if err := l.fsm.View().WriteSnapshot(&snapshot); err != nil {
		t.Fatal(err)
	}
	loaded := *l
	loaded.restart(&snapshot)
	if l.sweepAll() != loaded.sweepAll() || l.fsm.View().Digest() != loaded.fsm.View().Digest() {
		t.Error("a node that loaded a snapshot during the fill has diverged")
	}
	l.expireSignInLog()
	check()
}

func TestLastSignIn_isTheSameFromASearchAndFromAScanOfTheLog(t *testing.T) {
	l := newLedgerAtLevel(t, levels.V0_41, 3)
	l.signInLater(0, 0)
	want := []directory.Time{l.signInLater(0, 1), l.signInLater(1, 2), 0}
	o := l.organization("acme")
	last := o.LastSignIns()
	for i := range 1000 { // The first lookups search, and the others use a scan.
		if got := last.OfUser(o.UserIncludingDeleted(userID(i % 3))); got != want[i%3] {
			t.Fatalf("lookup %d returned %d, want %d", i, got, want[i%3])
		}
	}
}

func TestLastSignIn_isFilledForFewOrganizationsInEachEntry(t *testing.T) {
	l := newLedgerAtLevel(t, levels.V0_41, 0)
	for i := range 40 {
		slug := fmt.Sprint("org-", i)
		l.mustApply(directory.OrganizationID(slug), &command.CreateOrganization{OrganizationFields: command.OrganizationFields{
			Slug: slug, Name: slug, Profile: directory.ProfileInterop,
		}})
	}
	before := l.organization("org-9")
	if l.mustApply("", &command.RaiseLevel{Level: levels.V0_42}); l.organization("org-9") != before {
		t.Error("raising the level copied an organization")
	}
	l.mustApply("org-9", &command.DeleteOrganization{})
	if entries := l.sweepAll(); entries != 2 {
		t.Errorf("the fill took %d more entries, want 2", entries)
	}
}

func TestLastSignIn_arrivesWithArchivesOfAnyLevelButNotWithTestCopies(t *testing.T) {
	for _, test := range []struct {
		level   uint64
		reason  directory.ArrivalKind
		purpose state.ArchivePurpose
	}{
		{levels.V0_41, directory.ArrivalMoved, state.ForSameHost},
		{levels.V0_41, directory.ArrivalRestored, state.ForRestore},
		{levels.V0_42, directory.ArrivalMoved, state.ForAnotherRegion},
		{levels.V0_42, directory.ArrivalRestored, state.ForRestore},
		{levels.V0_42, directory.ArrivalCopied, state.ForTestCopy},
	} {
		source := newLedgerAtLevel(t, test.level, 2)
		want, isCopy := source.signInLater(0, 1), test.reason == directory.ArrivalCopied
		var archive bytes.Buffer
		if err := source.fsm.View().WriteArchive(&archive, source.organization("acme"), test.purpose); err != nil {
			t.Fatal(err)
		}
		l := newLedger(t)
		l.now = source.now + 1
		l.mustApply("", &command.RaiseLevel{Level: levels.V0_42})
		part := directory.PartIDOf(archive.Bytes())
		l.mustApply("acme", &command.StagePart{ID: part, Content: archive.String()})
		l.mustApply("acme", &command.Arrive{Reason: test.reason, Parts: []directory.PartID{part}})
		l.sweepAll()
		if l.expireSignInLog(); isCopy {
			want = 0
		}
		l.wantLastSignIn(0, want, false)
		l.wantLastSignIn(1, 0, test.level == levels.V0_42 && !isCopy)
	}
}

func TestLastSignIn_isKeptForADeletedUserUntilErasure(t *testing.T) {
	l := newLedgerAtLevel(t, levels.V0_42, 1)
	at := l.signInLater(0, 1)
	l.mustApply("acme", &command.DeleteUser{ID: userID(0)})
	l.wantLastSignIn(0, at, true)
	user := l.organization("acme").UserIncludingDeleted(userID(0))
	l.mustApply("acme", &command.EraseUser{ID: userID(0)})
	if got := l.organization("acme").LastSignIns().OfUser(user); got != 0 {
		t.Errorf("the erased user last signed in at %d", got)
	}
}

func TestLastSignIn_ofBreakGlassAccountIsNotTheRootUsers(t *testing.T) {
	for _, level := range []uint64{levels.V0_41, levels.V0_42} {
		l := newLedgerAtLevel(t, level, 0)
		setBreakGlass := func(address string) {
			fields := command.OrganizationFields(l.organization("acme").Record().OrganizationFields)
			fields.RootEmail, fields.BreakGlass = "root@acme.example", []string{address}
			l.mustApply("acme", &command.UpdateOrganization{OrganizationFields: fields})
		}
		setBreakGlass("old@acme.example")
		l.mustApply("acme", l.localSignInCommand(1, "old@acme.example"))
		setBreakGlass("new@acme.example")
		l.now += 1_000_000
		l.mustApply("acme", l.localSignInCommand(2, "new@acme.example"))
		root, _ := l.organization("acme").RootUser()
		last := l.organization("acme").LastSignIns()
		if last.OfBreakGlass("new@acme.example") != l.now || last.OfBreakGlass("old@acme.example") != 0 || last.OfUser(root) != 0 {
			t.Errorf("level %d: the account has %d, the former one %d, and the root user %d", level, last.OfBreakGlass("new@acme.example"),
				last.OfBreakGlass("old@acme.example"), last.OfUser(root))
		}
	}
}

func TestRepairTime_setsLastSignInsBack(t *testing.T) {
	l := newLedgerAtLevel(t, levels.V0_42, 2)
	real := l.signInLater(0, 1)
	l.jumpAhead(directory.StartOfDay(100))
	l.signInLater(1, 2)
	l.repairTime(real + 5)
	l.wantLastSignIn(0, real, true)
	l.wantLastSignIn(1, real+5, true)
}
