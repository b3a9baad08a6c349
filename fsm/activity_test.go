package fsm

import (
	"bytes"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

type activityCounts = [directory.NumActivities]uint64

func newCountingLedger(t *testing.T) *ledger {
	l := newLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_19})
	return l.withAcme(2)
}

// newProviderCommand returns a command as the SCIM service would propose it.
func (l *ledger) newProviderCommand(method directory.SyncMethod, p command.Payload) command.Command {
	c := l.newCommand("acme", p)
	c.Actor, c.Note = "token:1", &directory.SyncNote{Method: method}
	return c
}

func (l *ledger) wantActivity(at directory.Time, want activityCounts) {
	l.Helper()
	if got := l.organization("acme").ActivityOn(at.DaysSinceEpoch()); got != want {
		l.Errorf("the counts are %v, want %v", got, want)
	}
	if err := l.fsm.View().Check(); err != nil {
		l.Error(err)
	}
}

func TestActivity_countsSignInsAndProviderRequests(t *testing.T) {
	l := newCountingLedger(t)
	l.mustApply("acme", l.signInCommand(0, 1))
	l.mustApply("acme", &command.RecordRefusals{Rows: []directory.SignIn{
		{At: l.now, Method: directory.SignInProvider, Reason: "not_provisioned", More: 4},
	}})
	renamed := testUserFields(2, true)
	renamed.DisplayName = "Renamed"
	create := l.newProviderCommand(directory.SyncPost, createUserCommand(2))
	byOwner := l.newProviderCommand(directory.SyncPost, createUserCommand(3))
	byOwner.Actor = "user:owner"
	l.send(create, create, byOwner, // the retry and the owner's action do not count
		l.newProviderCommand(directory.SyncPost, createUserCommand(2)), // rejected
		l.newProviderCommand(directory.SyncPut, &command.ReplaceUser{ID: userID(2), UserFields: renamed}),
		l.newProviderCommand(directory.SyncPut, &command.ReplaceUser{ID: userID(2), UserFields: renamed}), // changes nothing
		l.newProviderCommand(directory.SyncPatch, &command.ReplaceUser{ID: userID(1), UserFields: testUserFields(1, false)}),
		l.newProviderCommand(directory.SyncDelete, &command.DeleteUser{ID: userID(1)}), // already deactivated
		l.newProviderCommand(directory.SyncDelete, &command.DeleteUser{ID: userID(0)}))
	l.mustApply("acme", &command.AppendSyncLog{Rows: []directory.SyncRow{{Actor: "client:1", Status: 400}}})
	want := activityCounts{
		directory.ActivitySignIn: 1, directory.ActivityRefusal: 5, directory.ActivityCreated: 1,
		directory.ActivityUpdated: 2, directory.ActivityDeactivated: 2, directory.ActivityFailed: 1,
	}
	l.wantActivity(l.now, want)

	l.mustApply("acme", &command.EraseUser{ID: userID(0)})
	DryRun(l.fsm.View(), l.newProviderCommand(directory.SyncPost, createUserCommand(4)))
	l.wantActivity(l.now, want)
}

func TestActivity_startsWithV0_19(t *testing.T) {
	l := newLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_11})
	l.withAcme(1).mustApply("acme", l.signInCommand(0, 1))
	if _, started := l.organization("acme").ActivityStart(); started {
		t.Error("activity is counted before v0.19")
	}
	before := l.now
	l.now += directory.StartOfDay(1)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_19})
	if start, _ := l.organization("acme").ActivityStart(); start != l.now {
		t.Errorf("counting began at %d, want %d", start, l.now)
	}
	l.mustApply("acme", &command.AppendSyncLog{Rows: []directory.SyncRow{{At: before, Actor: "token:1", Status: 400}}})
	l.mustApply("acme", l.signInCommand(0, 2))
	l.wantActivity(before, activityCounts{})
	l.wantActivity(l.now, activityCounts{directory.ActivitySignIn: 1})
}

func TestActivity_expiresAfter30Days(t *testing.T) {
	l := newCountingLedger(t)
	first := l.now
	l.mustApply("acme", l.signInCommand(0, 1))
	l.now += directory.StartOfDay(directory.ActivityDays - 1)
	l.mustApply("acme", l.signInCommand(0, 2))
	l.wantActivity(first, activityCounts{directory.ActivitySignIn: 1})
	l.now += directory.StartOfDay(1)
	l.mustApply("acme", &command.AppendSyncLog{Rows: []directory.SyncRow{{At: first, Actor: "token:1", Status: 400}}})
	l.wantActivity(first, activityCounts{})
}

func TestActivity_movesWithOrganizationButIsNotCopied(t *testing.T) {
	source := newCountingLedger(t)
	source.mustApply("acme", source.signInCommand(0, 1))
	for reason, purpose := range map[directory.ArrivalKind]state.ArchivePurpose{
		directory.ArrivalMoved: state.ForSameHost, directory.ArrivalCopied: state.ForTestCopy,
	} {
		var archive bytes.Buffer
		if err := source.fsm.View().WriteArchive(&archive, source.organization("acme"), purpose); err != nil {
			t.Fatal(err)
		}
		l := newLedger(t)
		l.now += directory.StartOfDay(2)
		l.mustApply("", &command.RaiseLevel{Level: levels.V0_19})
		part := directory.PartIDOf(archive.Bytes())
		l.mustApply("acme", &command.StagePart{ID: part, Content: archive.String()})
		l.mustApply("acme", &command.Arrive{Reason: reason, Parts: []directory.PartID{part}})
		wantStart, want := source.now, activityCounts{directory.ActivitySignIn: 1}
		if reason == directory.ArrivalCopied {
			wantStart, want = l.now, activityCounts{}
		}
		if start, _ := l.organization("acme").ActivityStart(); start.DaysSinceEpoch() != wantStart.DaysSinceEpoch() {
			t.Errorf("arrival %d: counting began at %d, want %d", reason, start, wantStart)
		}
		l.wantActivity(source.now, want)
		l.mustApply("acme", &command.DeleteOrganization{})
		if err := l.fsm.View().Check(); err != nil {
			t.Error(err)
		}
	}
}
