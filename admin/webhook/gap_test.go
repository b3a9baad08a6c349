package webhook_test

import (
	"fmt"
	"net/http"
	"testing"

	"domicile/admin/move"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

func TestWebhook_continuesLogsAndNeedsSnapshotAfterEachRestore(t *testing.T) {
	runWithFakeClock(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.newReceiver()
		seen := make(map[string]bool)
		r.reject = func(e api.Event) int {
			if seen[e.ID] {
				return http.StatusNoContent // A receiver accepts a duplicate, and drops it.
			}
			seen[e.ID] = true
			return 0
		}
		w.ledger.MustApply(acme, &command.CreateToken{Tokens: []command.NewToken{{ID: "early", Hash: directory.Hash{9}, Name: "early"}}})
		id := directory.WebhookID(w.createWebhook(t, r, "audit.token.").ID)
		var want []string
		for i := range 2 {
			hook, _ := w.ledger.FSM.View().Webhook(acme, id)
			w.ledger.MustApply(acme, &command.PutWebhook{
				ID: id, ExpectVersion: hook.Version, WebhookFields: hook.WebhookFields, Secret: hook.Secret,
				SetCursor: true, From: move.StaleCursor(hook.Version),
			})
			w.ledger.MustApply(acme, &command.CreateToken{Tokens: []command.NewToken{
				{ID: directory.TokenID(fmt.Sprint(i)), Hash: directory.Hash{byte(i + 1)}, Name: "new"},
			}})
			stop := w.startStoppableSenders(t)
			want = append(want, "snapshot.needed", "audit.token.created")
			r.waitForEvents(t, want...)
			stop()
		}
	})
}
