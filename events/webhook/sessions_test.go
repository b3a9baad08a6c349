package webhook_test

import (
	"encoding/binary"
	"fmt"
	"net/http"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// overflowSessions ends more of ada's sessions than the feed keeps.
func (w *world) overflowSessions() {
	w.ledger.MustApply("", &command.PutSettings{SettingsFields: command.SettingsFields{EventMegabytes: 1}})
	connection := w.ledger.MustApply(acme, &command.PutConnection{
		ID: "connection", Issuer: "https://idp.example", ClientID: "client", Enabled: true,
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
	})
	w.ledger.MustApplyMany(acme, 3700, func(i int) command.Payload {
		var hash directory.Hash
		binary.BigEndian.PutUint64(hash[:], uint64(i+1))
		return &command.OpenSession{
			ID: directory.SessionID(fmt.Sprint(i)), Hash: hash, User: "ada", Connection: "connection", ConnectionVersion: connection.Version,
			Transaction: hash, TransactionExpiry: connection.Modified + 600_000_000, Lifetime: 3600_000_000,
			Issuer: "https://idp.example", Subject: "ada",
		}
	})
}

func TestWebhook_needsSnapshotOnlyForSessionsThatItSubscribesTo(t *testing.T) {
	runWithFakeClock(t, func(t *testing.T) {
		w := newWorld(t)
		users, sessions := w.newReceiver(), w.newReceiver()
		w.createWebhook(t, users, "user.")
		hook := w.createWebhook(t, sessions, "user.", "session.ended")
		w.createUser("ada")
		w.overflowSessions()
		// A replay must not move the webhook past the gap without a word.
		w.replayFromOldest(t, hook)
		sessions.reject = func(e api.Event) int {
			if e.Type == "session.ended" {
				return http.StatusGone // pauses the webhook, so that the test need not wait for thousands of events
			}
			return 0
		}
		w.startSenders(t)
		users.waitForEvents(t, "user.created ada")
		sessions.waitForEvents(t, "snapshot.needed")
	})
}
