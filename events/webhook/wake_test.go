package webhook_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"runtime"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	"weak"

	"domicile/events"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// beforeEachView makes the senders and the feed call a hook before they read the ledger.
func (w *world) beforeEachView(do func()) {
	w.Viewer = hookedViewer{w.ledger, do}
	w.Events = events.New(w.Viewer)
}

func (w *world) runSenders(t *testing.T, isLeader func() bool) {
	t.Helper()
	if err := w.Run(t.Context(), isLeader); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.Wait)
}

func always() bool { return true }

// wantPromptly checks that the receiver has accepted the given events well before any timeout could have woken a sender.
func (r *receiver) wantPromptly(t *testing.T, want ...string) {
	t.Helper()
	time.Sleep(50 * time.Millisecond)
	r.withLock(func() {
		if !slices.Equal(r.got, want) {
			t.Errorf("accepted %q, want %q", r.got, want)
		}
	})
}

func TestSenders_ignoreWritesToOtherOrganizations(t *testing.T) {
	// countViews returns the number of views that are taken during a minute with a write every 100 ms.
	countViews := func(t *testing.T, webhooks int, failing bool) (count int32) {
		runWithFakeClock(t, func(t *testing.T) {
			w := newWorld(t)
			var views atomic.Int32
			w.beforeEachView(func() { views.Add(1) })
			r, _ := w.newFixedResponseReceiver(http.StatusServiceUnavailable, "Retry-After", "3600")
			for i := range webhooks {
				id := directory.OrganizationID(fmt.Sprint("other", i))
				w.ledger.MustApply(id, &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: string(id)}})
				w.call.Organization = string(id)
				w.createWebhook(t, r)
				if failing {
					w.ledger.MustApply(id, &command.CreateUser{ID: "ada", Source: directory.SourceSCIM,
						UserFields: command.UserFields{UserName: "ada", UserNameKey: "ada", Attributes: "{}"}})
				}
			}
			w.startSenders(t)
			time.Sleep(1500 * time.Millisecond)
			views.Store(0)
			for i := range 600 {
				w.createUser(fmt.Sprint("user", i))
				time.Sleep(100 * time.Millisecond)
			}
			count = views.Load()
		})
		return count
	}
	for _, failing := range []bool{false, true} {
		if one, many := countViews(t, 1, failing), countViews(t, 50, failing); many != one {
			t.Errorf("failing %t: %d views with 50 webhooks, and %d with one", failing, many, one)
		}
	}
}

func TestSender_wakesForEachKindOfChange(t *testing.T) {
	move := func(w *world) {
		for _, to := range []directory.MoveState{
			directory.MoveRequested, directory.MoveConsented, directory.MoveFrozen, directory.MoveLeft,
		} {
			w.ledger.MustApply(acme, &command.StepMove{To: to})
		}
	}
	remove := func(w *world) { w.ledger.MustApply(acme, &command.DeleteOrganization{}) }
	for name, c := range map[string]struct {
		organization, eventType string
		change                  func(*world)
		want                    string
	}{
		"an event":              {acme, "user.created", func(w *world) { w.createUser("ada") }, "user.created ada"},
		"an event for a region": {"", "user.created", func(w *world) { w.createUser("ada") }, "user.created ada"},
		"a log entry": {acme, "audit.move.requested", func(w *world) {
			w.ledger.MustApply(acme, &command.StepMove{To: directory.MoveRequested})
		}, "audit.move.requested"},
		"a log entry of the region": {"", "audit.role.changed", func(w *world) {
			w.ledger.MustApply("", &command.PutRole{ID: "billing", RoleFields: directory.RoleFields{Name: "Billing"}})
		}, "audit.role.changed"},
		"a move":     {acme, "user.created", move, "organization.moved"},
		"a deletion": {"", "organization.deleted", remove, "organization.deleted"},
	} {
		t.Run(name, func(t *testing.T) {
			runWithFakeClock(t, func(t *testing.T) {
				w := newWorld(t)
				r := w.newReceiver()
				w.call = api.Call{Caller: api.Caller{Authority: api.Operator}, Organization: c.organization}
				w.createWebhook(t, r, c.eventType)
				w.startSenders(t)
				time.Sleep(time.Minute + 300*time.Millisecond)
				c.change(w)
				r.wantPromptly(t, c.want)
			})
		})
	}
}

// The event is written just before the first read of the ledger, then just before the second, and so on.
func TestSender_missesNoEventThatRacesWithRead(t *testing.T) {
	for read := range int32(9) {
		runWithFakeClock(t, func(t *testing.T) {
			w := newWorld(t)
			r := w.newReceiver()
			w.createWebhook(t, r, "user.created")
			var reads atomic.Int32
			written := make(chan struct{})
			w.beforeEachView(func() {
				if reads.Add(1) == read+1 {
					w.createUser("ada")
					close(written)
				}
			})
			w.startSenders(t)
			<-written
			r.wantPromptly(t, "user.created ada")
		})
	}
}

func TestSender_wakesWhenSnapshotIsInstalled(t *testing.T) {
	runWithFakeClock(t, func(t *testing.T) {
		w, leader := newWorld(t), newWorld(t)
		r := w.newReceiver()
		w.createWebhook(t, r, "user.created")
		install := func(from, to *world) {
			var snapshot bytes.Buffer
			if err := from.ledger.FSM.View().WriteSnapshot(&snapshot); err != nil {
				t.Fatal(err)
			}
			if err := to.ledger.FSM.Restore(io.NopCloser(&snapshot)); err != nil {
				t.Fatal(err)
			}
		}
		install(w, leader)
		w.startSenders(t)
		time.Sleep(time.Minute + 300*time.Millisecond)
		leader.createUser("ada")
		install(leader, w)
		r.wantPromptly(t, "user.created ada")
	})
}

func TestSender_sendsOnlyWhileNodeIsLeader(t *testing.T) {
	runWithFakeClock(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.newReceiver()
		w.createWebhook(t, r, "user.created")
		var deposed atomic.Bool
		isLeader := func() bool { return !deposed.Load() }
		w.runSenders(t, isLeader)
		synctest.Wait()
		deposed.Store(true)
		w.createUser("ada")
		r.wantPromptly(t)
		w.Wait()
		deposed.Store(false)
		w.runSenders(t, isLeader)
		r.wantPromptly(t, "user.created ada")
	})
}

func TestSender_continuesAfterLedgerWasUnavailable(t *testing.T) {
	runWithFakeClock(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.newReceiver()
		w.createWebhook(t, r, "user.created")
		w.startSenders(t)
		synctest.Wait()
		w.ledger.SetUnavailable(true)
		w.createUser("ada")
		time.Sleep(time.Minute)
		w.ledger.SetUnavailable(false)
		r.wantPromptly(t, "user.created ada")
	})
}

func TestRun_followsChangesToWebhooks(t *testing.T) {
	runWithFakeClock(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.newReceiver()
		w.runSenders(t, always)
		call := api.Call{Organization: acme, ID: w.createWebhook(t, r, "user.created").ID}
		setPaused := func(paused bool) {
			patch, _ := api.NewPatch[api.WebhookInput](map[string]bool{"paused": paused})
			if _, err := w.Update(t.Context(), call, patch); err != nil {
				t.Fatal(err)
			}
		}
		w.runSenders(t, always)
		w.createUser("ada")
		r.wantPromptly(t, "user.created ada")
		setPaused(true)
		w.Wait()
		w.createUser("alan")
		w.runSenders(t, always)
		r.wantPromptly(t, "user.created ada")
		setPaused(false)
		w.runSenders(t, always)
		r.wantPromptly(t, "user.created ada", "user.created alan")
		w.ledger.MustApply(acme, &command.DeleteOrganization{})
		w.Wait()
	})
}

// A sender may wait for months, and a view keeps all data that has been replaced since.
func TestSenders_keepNoViewWhileWaiting(t *testing.T) {
	runWithFakeClock(t, func(t *testing.T) {
		w := newWorld(t)
		failing, _ := w.newFixedResponseReceiver(http.StatusServiceUnavailable, "Retry-After", "3600")
		w.createWebhook(t, failing)
		w.createWebhook(t, w.newReceiver())
		w.createUser("ada")
		var views []weak.Pointer[state.View]
		w.startSenders(t)
		for _, id := range []directory.RoleID{"billing", "support"} {
			time.Sleep(2 * time.Second)
			views = append(views, weak.Make(w.ledger.FSM.View()))
			w.ledger.MustApply("", &command.PutRole{ID: id, RoleFields: directory.RoleFields{Name: string(id)}})
		}
		time.Sleep(2 * time.Second)
		runtime.GC()
		for i, view := range views {
			if view.Value() != nil {
				t.Errorf("view %d is still in memory", i)
			}
		}
	})
}
