package fsm

import (
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

func TestRemindSecret(t *testing.T) {
	const day = directory.Time(86_400_000_000)
	l := newSessionLedger(t, 0)
	put := func(expires directory.Time) {
		l.mustApply("acme", &command.PutConnection{
			ID: "connection", Issuer: "https://idp.example", ClientID: "client", Enabled: true, SecretExpires: expires,
			ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
		})
	}
	remind := func(stage uint8) bool {
		return l.mustApply("acme", &command.RemindSecret{Connection: "connection", Stage: stage}).Changed
	}
	l.mustReject("nowhere", &command.RemindSecret{Connection: "connection", Stage: 1}, directory.KindNotFound)
	l.mustReject("acme", &command.RemindSecret{Connection: "other", Stage: 1}, directory.KindNotFound)
	if remind(1) {
		t.Error("a reminder was sent for a secret that does not expire")
	}
	expires := l.now + 14*day
	put(expires)
	before, _ := l.fsm.View().Connection("connection")
	if remind(3) || !remind(2) || remind(2) || remind(1) {
		t.Error("want each reminder to be sent once, when it is due")
	}
	after, _ := l.fsm.View().Connection("connection")
	if after.Reminded != 2 || after.Version != before.Version || after.Modified != before.Modified {
		t.Errorf("connection %+v", after)
	}
	if got := l.formatMessages(directory.MessageSecret); got != "acme  connection 2023-11-28T22:13:20Z" {
		t.Errorf("messages %q", got)
	}
	put(l.now + 300*day)
	if remind(4) {
		t.Error("a reminder for the previous secret was sent for the new one")
	}
	l.checkAndReloadFromSnapshot()
}

// ackAllMessages acknowledges all pending outbox messages.
func ackAllMessages(l *ledger) {
	var ids []directory.MessageID
	for message := range l.fsm.View().Messages() {
		ids = append(ids, directory.MessageID{Seq: message.Seq, Ordinal: message.Ordinal})
	}
	l.mustApply("", &command.AckMessages{IDs: ids})
}

func TestAckMessages(t *testing.T) {
	l := newSessionLedger(t, 0)
	ackAllMessages(l)
	for n := range 3 {
		l.mustApply("acme", l.newPutPasskeyCommand("root@acme.example", n))
	}
	waiting := slices.Collect(l.fsm.View().Messages())
	id := func(n int) directory.MessageID {
		return directory.MessageID{Seq: waiting[n].Seq, Ordinal: waiting[n].Ordinal}
	}
	if r := l.mustApply("", &command.AckMessages{IDs: []directory.MessageID{{Seq: 1}, id(1)}}); !r.Changed {
		t.Errorf("result %+v", r)
	}
	if r := l.mustApply("", &command.AckMessages{IDs: []directory.MessageID{id(1)}}); r.Changed {
		t.Errorf("acknowledged again: %+v", r)
	}
	left := slices.Collect(l.fsm.View().Messages())
	if len(left) != 2 || left[0] != waiting[0] || left[1] != waiting[2] {
		t.Errorf("remaining messages: %+v", left)
	}
	l.mustReject("", &command.AckMessages{IDs: make([]directory.MessageID, command.MaxMessageIDs+1)}, directory.KindTooLarge)
	l.checkAndReloadFromSnapshot()
	l.now = waiting[0].At + directory.MessageTTL
	l.mustApply("", &command.AckMessages{})
	if n := l.fsm.View().MessageCount(); n != 0 {
		t.Errorf("%d messages remain after expiry", n)
	}
}

// Every outbox message must have a unique position. This includes messages that are queued during the cleanup of
// expired records, which share the previous command's seq.
func TestMessages_haveUniquePositions(t *testing.T) {
	l := newSessionLedger(t, 1)
	ackAllMessages(l)
	for n := range 3 {
		l.mustApply("acme", l.signInCommandWithDetails(0, n))
		l.mustApply("acme", l.newJoinSessionCommand(n, "notified", n))
	}
	ended := l.mustApply("acme", &command.EndSessions{ID: "session-0"})
	l.fsm = cloneViaSnapshot(t, l.fsm)
	l.now += 600_000_000
	l.mustApply("acme", &command.CloseSession{})
	var ids []directory.MessageID
	for message := range l.fsm.View().Messages() {
		ids = append(ids, directory.MessageID{Seq: message.Seq, Ordinal: message.Ordinal})
	}
	if want := []directory.MessageID{
		{Seq: ended.Seq}, {Seq: ended.Seq, Ordinal: 1}, {Seq: ended.Seq, Ordinal: 2},
	}; !slices.Equal(ids, want) {
		t.Errorf("ids %v, want %v", ids, want)
	}
	l.checkAndReloadFromSnapshot()
}
