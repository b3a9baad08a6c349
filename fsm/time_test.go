package fsm

import (
	"bytes"
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

const (
	oneMinute = hour / 60
	oneYear   = 365 * oneDay

	signInExpiry = 15 * oneMinute
)

func newLedgerWithTimeRepair(t *testing.T) *ledger {
	l := newLedger(t).withAcme(2)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_42})
	return l
}

// repairTime sets the ledger's time back, and checks that the state is consistent and survives a snapshot.
func (l *ledger) repairTime(to directory.Time) {
	l.Helper()
	l.mustApply("", &command.RepairTime{To: to})
	l.now = to + 1
	view := l.fsm.View()
	var snapshot bytes.Buffer
	if err := view.WriteSnapshot(&snapshot); err != nil {
		l.Fatal(err)
	}
	if err := view.Check(); err != nil {
		l.Error(err)
	}
	if l.restart(&snapshot); l.fsm.View().Digest() != view.Digest() || view.Timestamp() != to {
		l.Fatalf("the time is %d (want %d), or the digest changed in a snapshot", view.Timestamp(), to)
	}
}

// jumpAhead advances the time as a leader does that notices the jump.
func (l *ledger) jumpAhead(by directory.Time) {
	l.mustApply("", &command.NoteTimeJump{To: l.now + by})
	l.now += by
	l.mustApply("", &command.AckMessages{})
}

// newSignIn is like signInCommand, with the expiry and the era that the services use.
func (l *ledger) newSignIn(user, n int) *command.OpenSession {
	c := l.signInCommand(user, n)
	c.TransactionExpiry, c.Era = l.now+signInExpiry, l.fsm.View().Era()
	return c
}

func (l *ledger) hasSession(n int) bool {
	_, ok := l.fsm.View().Session(testHash(n))
	return ok
}

func TestRepairTime_acceptsOnlySignInsThatBeginAfterward(t *testing.T) {
	for _, ahead := range []directory.Time{20 * oneMinute, 3 * oneYear} {
		l := newLedgerWithTimeRepair(t)
		usedBefore := l.newSignIn(0, 1)
		l.mustApply("acme", usedBefore)
		l.mustApply("acme", &command.CloseSession{Hash: testHash(1)})
		l.now += ahead
		usedAhead := l.newSignIn(0, 2)
		l.mustApply("acme", usedAhead)
		l.now += signInExpiry + 1

		l.repairTime(testEpoch + oneMinute)
		l.mustReject("acme", usedBefore, directory.KindUnauthenticated)
		l.mustReject("acme", usedAhead, directory.KindUnauthenticated)
		l.mustApply("acme", l.newSignIn(0, 3))
		if l.hasSession(1) || l.hasSession(2) || !l.hasSession(3) {
			t.Errorf("%d ahead: only the session from after the repair must exist", ahead)
		}
		l.now = usedAhead.TransactionExpiry - oneMinute // Real time reaches the sign-in from the future.
		l.mustApply("", &command.AckMessages{})
		l.mustReject("acme", usedAhead, directory.KindUnauthenticated)
	}
}

func TestRepairTime_keepsSessionsFromBeforeTheJump(t *testing.T) {
	l := newLedgerWithTimeRepair(t)
	l.mustApply("acme", l.newSignIn(0, 1))
	l.mustApply("acme", l.newSignIn(1, 2))
	l.now += 20 * oneMinute
	l.mustApply("", &command.TouchSessions{Uses: []command.SessionUse{{Hash: testHash(2), At: l.now}}})
	l.repairTime(testEpoch + oneMinute)
	if !l.hasSession(1) || l.hasSession(2) {
		t.Error("only the session that was used in the future must end")
	}
}

func TestRepairTime_shortensKeysFromTheFuture(t *testing.T) {
	l := newLedgerWithTimeRepair(t)
	l.now += oneYear
	l.mustApply("", &command.AckMessages{})
	l.mustApply("", l.newKeyCommand("expired", 1, directory.KeyAPI))
	l.now += hour
	l.mustApply("", &command.AckMessages{})
	l.mustApply("", l.newKeyCommand("valid", 2, directory.KeyAPI))
	l.mustApply("acme", l.newKeyCommand("link", 3, directory.KeySetupLink))
	l.repairTime(testEpoch)
	for n, want := range map[int]directory.Time{1: testEpoch, 2: testEpoch + hour, 3: testEpoch} {
		if key, ok := l.fsm.View().KeyByHash(testHash(n)); ok && key.Expires != want || !ok && want > testEpoch {
			t.Errorf("key %d is %+v, want the expiry %d", n, key, want)
		}
	}
}

func TestRepairTime_keepsOrderOfConnectionsAndSigningKeys(t *testing.T) {
	l := newLedgerWithTimeRepair(t)
	previous := ""
	add := func(id string) {
		l.mustApply("", &command.PutSigningKey{ID: id, Use: directory.AllKeyUses()[0], Private: []byte("p"), Public: "p", Expect: previous})
		l.mustApply("acme", &command.PutConnection{
			ID: directory.ConnectionID(id), Issuer: "https://idp.example/" + id, ClientID: "client",
			ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
		})
		previous, l.now = id, l.now+1
	}
	l.now += oneYear
	add("c")
	add("b")
	l.repairTime(testEpoch + hour)
	add("a")
	var ids []string
	var last directory.Time
	for _, key := range l.fsm.View().SigningKeys(directory.AllKeyUses()[0]) {
		connection, _ := l.organization("acme").Connection(directory.ConnectionID(key.ID))
		if connection.Created <= last || max(connection.Created, key.Created) > l.now {
			t.Errorf("%s: the connection was created at %d, and the key at %d", key.ID, connection.Created, key.Created)
		}
		ids, last = append(ids, key.ID), connection.Created
	}
	if !slices.Equal(ids, []string{"c", "b", "a"}) {
		t.Errorf("the keys are in the order %v", ids)
	}
}

func TestRepairTime_restartsRetentionOfUsersFromTheFuture(t *testing.T) {
	l := newLedgerWithTimeRepair(t)
	l.now += oneYear
	for i := 2; i <= 4; i++ {
		l.mustApply("acme", createUserCommand(i))
	}
	l.mustApply("acme", &command.DeleteUser{ID: userID(3)})
	l.mustApply("acme", &command.DeleteUser{ID: userID(4)})
	l.repairTime(testEpoch + hour)
	if user := l.storedUser(userID(2)); max(user.Created, user.Modified) > l.now {
		t.Errorf("the user was created at %d, and modified at %d", user.Created, user.Modified)
	}
	l.mustApply("acme", &command.RestoreUser{ID: userID(3)})
	if restored := l.eventsOfKind(directory.UserRestored); len(restored) != 1 {
		t.Errorf("the feed reports %v as restored", restored)
	}
	l.waitIdle(directory.DeletedRetention)
	if _, ok := l.organization("acme").DeletedUser(userID(4)); ok {
		t.Error("the deleted user was not erased after the retention period")
	}
}

func TestRepairTime_keepsEventsInOrderWhileFeedMayHaveThem(t *testing.T) {
	l := newLedgerWithTimeRepair(t)
	l.now += oneYear
	future := l.now
	l.mustApply("acme", createUserCommand(2))
	l.repairTime(testEpoch + hour)
	row := &directory.EventRow{ID: userID(2)}
	row.Kind, row.Seq, row.At = directory.UserDeactivated, l.fsm.View().Seq()+1, l.now
	for l.now < future+2*directory.DeletionDelay {
		l.waitIdle(directory.MaxTimeJump)
	}
	if shown := l.fsm.View().EventTime(row); shown <= future {
		t.Errorf("an event after the repair shows the time %d, and one before it %d", shown, future)
	}
}

func TestRepairTime_isAuditedAndKeepsTimesOfLogRows(t *testing.T) {
	l := newLedgerWithTimeRepair(t)
	l.now += oneYear
	l.mustApply("", &command.KeepNode{Name: "us-1"})
	l.repairTime(testEpoch + hour)
	times := make(map[string]directory.Time)
	for row := range l.fsm.View().RegionAuditRows() {
		times[row.Event] = row.At
	}
	if times["member.kept"] != testEpoch+oneYear || times["time.repaired"] != testEpoch+hour {
		t.Errorf("the audit log has the times %v", times)
	}
}

func TestRepairTime_isNotUndoneByRequestsInFlight(t *testing.T) {
	l := newLedgerWithTimeRepair(t)
	l.now += oneYear
	applied, late := l.newCommand("acme", createUserCommand(2)), l.newCommand("acme", createUserCommand(3))
	first := l.send(applied)[0]
	l.repairTime(testEpoch)

	l.now = testEpoch + oneYear + 1
	results := l.send(applied, late)
	if results[0].Seq != first.Seq || results[1].Error == nil || results[1].Error.Kind != directory.KindExpired {
		t.Errorf("got %+v, want the remembered result and an expired deadline", results)
	}
	if at := l.fsm.View().Timestamp(); at != testEpoch {
		t.Errorf("the time is %d, want %d", at, testEpoch)
	}
	l.now = testEpoch + 2*oneMinute
	if retry := l.send(applied)[0]; retry.Seq == first.Seq {
		t.Error("a result from the future is still remembered")
	}
}

func TestRepairTime_changesNothingUnlessTheLedgerIsAhead(t *testing.T) {
	l := newLedgerWithTimeRepair(t)
	for _, to := range []directory.Time{0, l.now - directory.MinTimeRepair, l.now + hour} {
		if result := l.mustApply("", &command.RepairTime{To: to}); result.Changed || l.fsm.View().Timestamp() != l.now {
			t.Errorf("a repair to %d changed the ledger", to)
		}
	}
}

func TestRepairTime_leavesRandomLedgersConsistent(t *testing.T) {
	for seed := range uint64(8) {
		l, gen := newLedger(t), newGenerator(seed)
		l.mustApply("", &command.RaiseLevel{Level: levels.V0_42})
		for range 300 {
			data, _ := gen.nextEntry(l.fsm.View())
			l.index++
			apply(t, l.fsm, l.index, data)
		}
		before := l.fsm.View()
		digest := before.Digest()
		l.now, l.index = before.Timestamp(), 1<<40
		l.repairTime(testEpoch - hour)
		if before.Digest() != digest || l.fsm.View().SessionCount() != 0 {
			t.Errorf("seed %d: the repair changed an earlier view, or kept a session", seed)
		}
	}
}

func TestTimeJump_delaysDeletionsForADay(t *testing.T) {
	const jump = 3 * oneYear
	endings := map[string]struct {
		end    func(*ledger)
		isKept bool
	}{
		"a day passes":         {func(l *ledger) { l.waitIdle(hour) }, false},
		"the time is repaired": {func(l *ledger) { l.repairTime(testEpoch + oneDay) }, true},
	}
	for name, ending := range endings {
		t.Run(name, func(t *testing.T) {
			l := newLedgerWithTimeRepair(t)
			assertKept := func(when string, want bool) {
				_, hasUser := l.organization("acme").DeletedUser(userID(1))
				signIns, _ := l.organization("acme").SignInCounts()
				if hasUser != want || (signIns == 1) != want {
					t.Errorf("%s: the deleted user exists: %t, and the log has %d sign-ins", when, hasUser, signIns)
				}
			}
			l.mustApply("acme", l.newSignIn(0, 1))
			l.mustApply("acme", &command.DeleteUser{ID: userID(1)})
			if view := l.fsm.View(); !view.MayDeleteBackups(l.now+oneDay) || view.MayDeleteBackups(l.now+jump) {
				t.Error("only a clock that has jumped must keep backups from being deleted")
			}
			l.jumpAhead(jump)
			l.waitIdle(23 * hour)
			assertKept("during the delay", true)
			if l.hasSession(1) || l.fsm.View().MayDeleteBackups(l.now) {
				t.Error("sessions must expire during the delay, and backups must not")
			}
			ending.end(l)
			l.waitIdle(0)
			assertKept("afterward", ending.isKept)
			if view := l.fsm.View(); view.DeletionsDelayedUntil(l.now) != 0 || !view.MayDeleteBackups(l.now) {
				t.Error("deletions are still delayed")
			}
		})
	}
}

func TestRepairTime_keepsKeysAndTokensThatOnlyTheJumpHadExpired(t *testing.T) {
	l := newLedgerWithTimeRepair(t)
	token := bearerTokenCommand("token", 1)
	token.Tokens[0].Expires = l.now + oneDay
	l.mustApply("acme", token)
	l.mustApply("", l.newKeyCommand("old", 2, directory.KeyAPI))
	l.jumpAhead(oneYear)
	l.mustApply("", l.newKeyCommand("new", 3, directory.KeyAPI))
	l.repairTime(testEpoch + oneMinute)
	_, hasToken := l.fsm.View().TokenByHash(testHash(1))
	if _, hasKey := l.fsm.View().KeyByHash(testHash(2)); !hasKey || !hasToken {
		t.Errorf("the key exists: %t, and the token: %t", hasKey, hasToken)
	}
}
