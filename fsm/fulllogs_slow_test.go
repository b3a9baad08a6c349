//go:build slow

package fsm

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/test/tier"
)

// busyLedger writes so much to an organization that every log and the feed overflow, and erases people in between.
type busyLedger struct {
	*ledger
	*rand.Rand
	users   []int // the users that exist
	created int
	entries [][]byte
}

func newBusyLedger(t *testing.T, level uint64) *busyLedger {
	l := &busyLedger{ledger: newLedger(t), Rand: rand.New(rand.NewPCG(level, 52))}
	l.mustApply("", &command.RaiseLevel{Level: level})
	l.mustApply("", &command.PutSettings{SettingsFields: command.SettingsFields{EventMegabytes: 1}})
	l.withAcme(0)
	return l
}

func (l *busyLedger) someUser() int { return l.users[l.IntN(len(l.users))] }

// someName returns the address of a user who exists, was erased, or was never created.
func (l *busyLedger) someName() string { return testUserFields(l.IntN(l.created+20), true).UserName }

// recently returns a time up to two days ago.
func (l *busyLedger) recently() directory.Time {
	return l.now - directory.Time(l.IntN(8)/7*l.IntN(48*3600))*1_000_000
}

func (l *busyLedger) newSCIMCommand(p command.Payload) command.Command {
	c := l.newCommand("acme", p)
	c.Actor, c.Note = "token:2819c223-7f76-453a-919d-413861904646", &directory.SyncNote{
		Method: directory.SyncPut, Request: fmt.Sprintf("%032x", l.Uint64()), Client: "Okta", Changes: []string{"title"},
	}
	return c
}

func (l *busyLedger) newReplacement() command.Payload {
	i := l.someUser()
	fields := testUserFields(i, true)
	fields.DisplayName = fmt.Sprint("Name ", l.IntN(100))
	fields.Attributes = fmt.Sprintf(`{"displayName":%q,"manager":%q}`, fields.DisplayName, l.someName())
	return &command.ReplaceUser{ID: userID(i), UserFields: fields}
}

func (l *busyLedger) newSyncRows() command.Payload {
	rows := make([]directory.SyncRow, 60)
	for i := range rows {
		rows[i] = directory.SyncRow{At: l.recently(), Resource: "User", Name: l.someName()}
		if l.IntN(3) > 0 {
			rows[i].Status, rows[i].Detail = 409, fmt.Sprintf("userName %q is taken", l.someName())
			rows[i].ID, rows[i].Document = userID(l.IntN(l.created+20)), fmt.Sprintf(`{"userName":%q}`, l.someName())
		}
	}
	return &command.AppendSyncLog{Rows: rows}
}

func (l *busyLedger) newRefusals() command.Payload {
	rows := make([]directory.SignIn, 40)
	for i := range rows {
		rows[i] = directory.SignIn{At: l.recently(), Method: directory.SignInProvider, Reason: "unknown", Email: l.someName()}
		if l.IntN(3) == 0 {
			rows[i].User = userID(l.someUser())
		}
	}
	return &command.RecordRefusals{Rows: rows}
}

// step applies one entry.
func (l *busyLedger) step() {
	l.now += directory.Time(l.IntN(3*3600)) * 1_000_000
	if n := len(l.entries); n%230 == 229 {
		l.now += directory.StartOfDay([]int64{20, 350}[n/230%2])
	}
	var commands []command.Command
	for len(l.users) < 40 {
		commands = append(commands, l.newSCIMCommand(createUserCommand(l.created)))
		l.users, l.created = append(l.users, l.created), l.created+1
	}
	for range 30 {
		signIn := l.signInCommand(l.someUser(), int(l.index))
		signIn.Address = fmt.Sprintf("192.0.2.%d", l.IntN(256))
		commands = append(commands, l.newCommand("acme", signIn), l.newCommand("acme", l.newReplacement()),
			l.newCommand("acme", l.newReplacement()), l.newSCIMCommand(l.newReplacement()), l.newSCIMCommand(l.newReplacement()))
	}
	commands = append(commands, l.newSCIMCommand(l.newSyncRows()), l.newCommand("acme", l.newRefusals()))
	if l.IntN(12) == 0 {
		i := l.IntN(len(l.users))
		commands = append(commands, l.newSCIMCommand(&command.DeleteUser{ID: userID(l.users[i]), Erase: l.IntN(2) == 0}))
		l.users = append(l.users[:i], l.users[i+1:]...)
	}
	l.entries = append(l.entries, l.encodeEntry(commands...))
	for i, result := range apply(l, l.fsm, l.index, l.entries[len(l.entries)-1]) {
		if result.Error != nil {
			l.Fatalf("%s: %v", commands[i].Payload.Kind(), result.Error)
		}
	}
}

// The golden replays are too short to fill a log. These digests come from v0.22, which kept rows in trees.
func TestFullLogs_keepDigestsOfReleasedLevel(t *testing.T) {
	t.Parallel()
	const path = "testdata/full_logs_14.digests"
	l := newBusyLedger(t, levels.V0_19)
	var got strings.Builder
	const allSteps = 480
	steps := tier.Count(240, allSteps) // The time first jumps at step 229.
	for i := range steps {
		if l.step(); i%20 == 19 {
			fmt.Fprintf(&got, "%x\n", l.fsm.View().Digest())
		}
		if i == steps*5/8 {
			l.fsm = cloneViaSnapshot(t, l.fsm)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil || got.String() != string(want[:len(want)*steps/allSteps]) {
		t.Errorf("the digests differ from %s (%v):\n%s", path, err, &got)
	}
}

// Before v0.41, each node cuts its segments in other places. That must never show in a digest. The golden digest also freezes the
// formats and keys of all logs.
func TestFullLogs_areEqualOnUpgradedAndLoadedNodes(t *testing.T) {
	t.Parallel()
	l := newBusyLedger(t, levels.V0_19)
	var loaded *FSM
	for i := range 320 {
		if i == 190 {
			loaded = cloneViaSnapshot(t, l.fsm)
			raise := l.encodeEntry(l.newCommand("", &command.RaiseLevel{Level: levels.V0_41}))
			apply(t, l.fsm, l.index, raise)
			apply(t, loaded, l.index, raise)
		}
		if l.step(); loaded == nil {
			continue
		}
		if apply(t, loaded, l.index, l.entries[i]); i%10 == 0 && loaded.View().Digest() != l.fsm.View().Digest() {
			t.Fatalf("the digests differ after entry %d", i)
		}
		if i%60 == 0 {
			loaded = cloneViaSnapshot(t, loaded)
		}
	}
	const path = "testdata/full_logs_24.digests"
	got := fmt.Appendf(nil, "%x\n", loaded.View().Digest())
	if want, err := os.ReadFile(path); err != nil || string(got) != string(want) {
		t.Errorf("the digest differs from %s (%v): %s", path, err, got)
	}
}
