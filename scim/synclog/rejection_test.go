package synclog

import (
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

func TestRecordRejection_writesOnceAtFirstAndThenOncePerCycle(t *testing.T) {
	r := newManualRecorder(t, "acme", "idle")
	for _, token := range []command.NewToken{{ID: "old", Hash: directory.Hash{1}}, {ID: "new", Hash: directory.Hash{2}}} {
		r.MustApply("acme", &command.CreateToken{Tokens: []command.NewToken{token}})
	}
	r.MustApply("acme", &command.RevokeToken{ID: "old"})
	r.takeCommands()
	for second := range 50 {
		for _, org := range []directory.OrganizationID{"acme", "idle", "nowhere", ""} {
			r.RecordRejection(r.FSM.View(), org, directory.Hash{1})
			r.RecordRejection(r.FSM.View(), org, directory.Hash{9, byte(second)})
		}
		r.tick()
	}
	if writes := len(r.takeCommands()); writes != 1 || len(r.rejections) != 2 {
		t.Errorf("%d writes and %d buffered keys within a cycle, want 1 and 2", writes, len(r.rejections))
	}
	r.Flush(t.Context())
	r.Flush(t.Context())
	o, _ := r.FSM.View().Organization("acme")
	if writes, contact := len(r.takeCommands()), o.SyncContact(); writes != 1 || contact.RejectedRequests != 100 || !contact.IsRejected() ||
		len(r.rejections) != 0 {
		t.Errorf("after two cycles: %d writes, %d buffered keys, contact %+v", writes, len(r.rejections), contact)
	}
}

func TestRecordRejection_isWrittenWithTheValidRequestsThatFollowedIt(t *testing.T) {
	r := newManualRecorder(t, "acme")
	for _, token := range []command.NewToken{{ID: "old", Hash: directory.Hash{1}}, {ID: "new", Hash: directory.Hash{2}}} {
		r.MustApply("acme", &command.CreateToken{Tokens: []command.NewToken{token}})
	}
	r.MustApply("acme", &command.RevokeToken{ID: "old"})
	r.RecordRejection(r.FSM.View(), "acme", directory.Hash{1})
	r.Advance(time.Millisecond)
	r.RecordTokenUse("acme", "new", directory.Time(r.Now().UnixMicro()), "")
	r.tick()
	if o, _ := r.FSM.View().Organization("acme"); o.SyncContact().LastRejected == 0 || o.SyncContact().IsRejected() {
		t.Errorf("contact = %+v, want a rejection that is resolved", o.SyncContact())
	}
}

func TestExpediteTokenUse_reportsActiveTokenWithTheNextTick(t *testing.T) {
	r := newManualRecorder(t, "acme")
	for i, expedite := range []bool{true, false, true} {
		r.takeCommands()
		r.RecordTokenUse("acme", "token", directory.Time(i+1), "")
		if expedite {
			r.ExpediteTokenUse("token")
		}
		r.tick()
		if wrote := len(r.takeCommands()) == 1; wrote != expedite {
			t.Errorf("use %d: wrote %t, want %t", i, wrote, expedite)
		}
	}
}
