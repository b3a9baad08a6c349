package webhook_test

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// dedupReceiver is a receiver that follows Standard Webhooks. It drops events whose ID it has already seen, and applies
// all others.
type dedupReceiver struct {
	mu      sync.Mutex
	seen    map[string]bool
	active  map[string]bool
	changes []string // activations and deactivations, in order
	last    string
	reject  func(api.Event) bool
}

func (w *world) newDedupReceiver() (*dedupReceiver, *receiver) {
	d := &dedupReceiver{seen: make(map[string]bool), active: make(map[string]bool)}
	return d, &receiver{URL: w.serve(d)}
}

func (d *dedupReceiver) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	var event api.Event
	_ = json.Unmarshal(body, &event)
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.reject != nil && d.reject(event) {
		w.WriteHeader(http.StatusInternalServerError)
		return
	}
	id := r.Header.Get("Webhook-Id")
	if id != event.ID {
		d.changes = append(d.changes, "the header and the body have different IDs")
	}
	if d.seen[id] {
		return
	}
	d.seen[id] = true
	d.last = event.Type + " " + event.User.ID
	is, was := event.Type != "user.deleted" && *event.User.Active, d.active[event.User.ID]
	if is != was {
		d.changes = append(d.changes, strings.TrimSuffix(event.Type, "d")+"d "+event.User.ID)
	}
	d.active[event.User.ID] = is
}

// waitFor polls until the condition is true. It fails the test if that takes more than 15 seconds.
func (d *dedupReceiver) waitFor(t *testing.T, what string, cond func() bool) {
	t.Helper()
	for range 1500 {
		d.mu.Lock()
		done := cond()
		d.mu.Unlock()
		if done {
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
	t.Fatalf("timed out waiting until %s; last event: %s, changes: %q", what, d.last, d.changes)
}

func (w *world) replaceUser(name, title string, active bool) {
	w.ledger.MustApply(acme, &command.ReplaceUser{ID: directory.ResourceID(name), UserFields: command.UserFields{
		Active: active, UserName: name, UserNameKey: name, DisplayName: title, Attributes: "{}",
	}})
}

// A deactivated user stays deactivated even if the receiver drops duplicates. This works because the early copy of the
// event has its own ID, and the event is later sent again in order.
func TestWebhook_userStaysDeactivatedIfReceiverDropsDuplicates(t *testing.T) {
	runWithFakeClock(t, func(t *testing.T) {
		w := newWorld(t)
		d, r := w.newDedupReceiver()
		poison := map[string]bool{"poison": true, "venom": true}
		d.reject = func(e api.Event) bool { return poison[e.User.ID] }
		w.createUser("ada")
		w.createUser("alan")
		w.createWebhook(t, r, "user.")
		w.createUser("poison")
		w.replaceUser("ada", "Ada", true) // this event reports Ada as active
		w.replaceUser("alan", "Alan", true)
		w.replaceUser("alan", "Alan", false)
		w.createUser("venom")
		w.replaceUser("ada", "Ada", false)
		w.replaceUser("alan", "Alan", true) // Alan is reactivated, so his deactivation must not be expedited
		w.startSenders(t)
		d.waitFor(t, "the deactivation overtakes the rejected event", func() bool { return d.last == "user.deactivated ada" })
		d.mu.Lock()
		delete(poison, "poison")
		d.mu.Unlock()
		// The older event briefly reactivates Ada. The receiver then rejects the next event, which blocks the queue, so the
		// sender resends her deactivation ahead of that event.
		d.waitFor(t, "the older event arrives", func() bool { return slices.Contains(d.changes, "user.updated ada") })
		d.waitFor(t, "the deactivation is expedited again", func() bool { return !d.active["ada"] })
		d.mu.Lock()
		delete(poison, "venom")
		d.mu.Unlock()
		d.waitFor(t, "all events arrive", func() bool { return d.last == "user.activated alan" })
		if d.active["ada"] || !d.active["alan"] || !d.active["poison"] || !d.active["venom"] {
			t.Errorf("final state: %v after %q", d.active, d.changes)
		}
	})
}

// A client that resumes the feed from the ID of an expedited event misses nothing.
func TestWebhook_expeditedEventIDIsValidCursor(t *testing.T) {
	runWithFakeClock(t, func(t *testing.T) {
		w := newWorld(t)
		ids := make(chan string, 100)
		url := w.serve(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
			ids <- r.Header.Get("Webhook-Id")
			rw.WriteHeader(http.StatusInternalServerError)
		}))
		w.createUser("ada")
		w.createWebhook(t, &receiver{URL: url}, "user.")
		w.createUser("poison")
		w.ledger.MustApply(acme, &command.DeleteUser{ID: "ada"})
		w.startSenders(t)
		for id := range ids {
			if !strings.Contains(id, "~") {
				continue
			}
			page, err := w.Events.List(t.Context(), w.call, api.EventQuery{After: id})
			if err != nil || len(page.Events) == 0 || page.Events[0].User.ID != "poison" {
				t.Errorf("after %s: %+v, %v", id, page, err)
			}
			return
		}
	})
}

// newFixedResponseReceiver returns a receiver that always responds with the given status and headers. The returned channel
// receives the time of each request. If a header value is a duration, it is added to the current time and sent as a
// date.
func (w *world) newFixedResponseReceiver(status int, header ...string) (*receiver, chan time.Time) {
	requests := make(chan time.Time, 100)
	url := w.serve(http.HandlerFunc(func(rw http.ResponseWriter, _ *http.Request) {
		requests <- time.Now()
		for i := 0; i < len(header); i += 2 {
			value := header[i+1]
			if in, err := time.ParseDuration(value); err == nil {
				value = time.Now().Add(in).UTC().Format(http.TimeFormat)
			}
			rw.Header().Set(header[i], value)
		}
		rw.WriteHeader(status)
	}))
	return &receiver{URL: url}, requests
}

// After a 410 response, the webhook is paused and its owner is notified. A single update resumes it.
func TestWebhook_pausesAfter410Response(t *testing.T) {
	runWithFakeClock(t, func(t *testing.T) {
		w := newWorld(t)
		r, requests := w.newFixedResponseReceiver(http.StatusGone)
		created := w.createWebhook(t, r, "user.")
		call := api.Call{Organization: acme, ID: created.ID}
		w.createUser("ada")
		w.startSenders(t)
		<-requests
		var hook api.Webhook
		for range 500 {
			if hook, _ = w.Get(t.Context(), call, api.None{}); hook.GoneSince != nil {
				break
			}
			time.Sleep(10 * time.Millisecond)
		}
		if hook.GoneSince == nil || !hook.Paused {
			t.Fatalf("after 410: %+v", hook)
		}
		notifications := 0
		for m := range w.ledger.FSM.View().Messages() {
			if m.Kind == directory.MessageWebhook && m.Subject == created.ID && m.Detail == directory.DetailGone {
				notifications++
			}
		}
		if notifications != 1 {
			t.Errorf("the owner was notified %d times, want 1", notifications)
		}
		w.createUser("alan")
		select {
		case <-requests:
			t.Error("an event was sent after the 410 response")
		case <-time.After(time.Minute):
		}
		resume, err := api.NewPatch[api.WebhookInput](map[string]bool{"paused": false})
		if err != nil {
			t.Fatal(err)
		}
		if hook, err = w.Update(t.Context(), call, resume); err != nil || hook.GoneSince != nil || hook.FailingSince != nil ||
			hook.Paused || hook.Cursor != created.Cursor {
			t.Errorf("after resuming: %+v, %v", hook, err)
		}
		w.startSenders(t)
		<-requests
	})
}

// Retry-After delays all events, including those that end access, and survives a leader change. Updating the webhook
// ends the wait.
func TestWebhook_honorsRetryAfter(t *testing.T) {
	for name, c := range map[string]struct {
		status   int
		after    string
		minDelay time.Duration
	}{
		"seconds":         {http.StatusTooManyRequests, "3", 3 * time.Second},
		"a date":          {http.StatusServiceUnavailable, "4s", 3 * time.Second}, // dates are truncated to seconds
		"an hour":         {http.StatusServiceUnavailable, "3600", time.Hour},
		"above the limit": {http.StatusTooManyRequests, "99999999999999999999", time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			runWithFakeClock(t, func(t *testing.T) {
				w := newWorld(t)
				r, requests := w.newFixedResponseReceiver(c.status, "Retry-After", c.after)
				w.createUser("ada")
				created := w.createWebhook(t, r, "user.")
				call := api.Call{Organization: acme, ID: created.ID}
				w.createUser("alan")
				stop := w.startStoppableSenders(t)
				first := <-requests
				var hook api.Webhook
				for range 500 {
					if hook, _ = w.Get(t.Context(), call, api.None{}); hook.ResumeAt != nil {
						break
					}
					time.Sleep(10 * time.Millisecond)
				}
				if hook.ResumeAt == nil || hook.ResumeAt.Sub(w.Now()) > c.minDelay+time.Second {
					t.Fatalf("resumes at %v, want a delay of %s", hook.ResumeAt, c.minDelay)
				}
				stop()
				w.ledger.MustApply(acme, &command.DeleteUser{ID: "ada"}) // would normally be expedited
				w.startStoppableSenders(t)                               // simulates the next leader
				if c.minDelay == time.Hour {
					select {
					case <-requests:
						t.Error("retried before the hour had passed")
					case <-time.After(time.Hour - time.Minute):
					}
					if _, err := w.Replay(t.Context(), call, api.WebhookReplay{After: created.Cursor}); err != nil {
						t.Fatal(err)
					}
					<-requests
					return
				}
				if second := <-requests; second.Sub(first) < c.minDelay || second.Sub(first) > c.minDelay+3*time.Second {
					t.Errorf("retried after %s, want %s", second.Sub(first), c.minDelay)
				}
			})
		})
	}
}

func TestWebhook_ignoresInvalidRetryAfter(t *testing.T) {
	runWithFakeClock(t, func(t *testing.T) {
		w := newWorld(t)
		r, requests := w.newFixedResponseReceiver(http.StatusTooManyRequests, "Retry-After", "tomorrow")
		w.createWebhook(t, r, "user.")
		w.createUser("ada")
		w.startSenders(t)
		first, second := <-requests, <-requests
		if delay := second.Sub(first); delay < 900*time.Millisecond || delay > 1100*time.Millisecond {
			t.Errorf("retried after %s, want the usual first delay of a second", delay)
		}
	})
}

// The result of a delivery reports the target of a redirect, without its credentials and query.
func TestWebhook_reportsRedirectTargetWithoutSecrets(t *testing.T) {
	w := newWorld(t)
	// Like the egress client, this client does not follow redirects.
	w.HTTP.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	target := w.newReceiver()
	r, _ := w.newFixedResponseReceiver(http.StatusMovedPermanently, "Location",
		strings.Replace(target.URL, "//", "//us:er@", 1)+"/events?key=1")
	created := w.createWebhook(t, r)
	delivery, err := w.SendTestEvent(t.Context(), api.Call{Organization: acme, ID: created.ID}, api.None{})
	if err != nil || delivery.Status != http.StatusMovedPermanently ||
		delivery.Problem != "redirected to "+target.URL+"/events" {
		t.Errorf("%+v, %v", delivery, err)
	}
}

// A URL with a username or password is rejected when a webhook is created or updated. An existing webhook with such a
// URL can still be paused.
func TestWebhook_rejectsCredentialsInURL(t *testing.T) {
	w := newWorld(t)
	r := w.newReceiver()
	created := w.createWebhook(t, r)
	for _, address := range []string{
		strings.Replace(r.URL, "//", "//user:password@", 1) + "/events", strings.Replace(r.URL, "//", "//user@", 1),
	} {
		_, err := w.Create(t.Context(), w.call, api.WebhookInput{WebhookFields: api.WebhookFields{Name: "x", URL: address}})
		patch, _ := api.NewPatch[api.WebhookInput](map[string]string{"url": address})
		_, updateErr := w.Update(t.Context(), api.Call{Organization: acme, ID: created.ID}, patch)
		for _, err := range []error{err, updateErr} {
			if apiErr, ok := err.(*directory.Error); !ok || apiErr.Field != "url" ||
				!strings.Contains(apiErr.Error(), "password") {
				t.Errorf("%s: %v", address, err)
			}
		}
	}
	w.ledger.MustApply(acme, &command.PutWebhook{
		ID: "old", Secret: []byte("x"),
		WebhookFields: directory.WebhookFields{Name: "Old", URL: strings.Replace(r.URL, "//", "//user:password@", 1)},
	})
	patch, _ := api.NewPatch[api.WebhookInput](map[string]bool{"paused": true})
	if paused, err := w.Update(t.Context(), api.Call{Organization: acme, ID: "old"}, patch); err != nil || !paused.Paused {
		t.Errorf("pausing an existing webhook: %+v, %v", paused, err)
	}
}

// The signature covers the raw body, not the re-encoded JSON, which may escape characters differently. The manual must
// mention this.
func TestWebhook_signsRawBody(t *testing.T) {
	w := newWorld(t)
	secret := make(chan []byte, 1)
	valid := make(chan [2]bool, 1) // whether the signature matches the raw body, and whether it matches the re-encoded JSON
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		var reencoded bytes.Buffer
		var event any
		_ = json.Unmarshal(body, &event)
		plain := json.NewEncoder(&reencoded)
		plain.SetEscapeHTML(false)
		_ = plain.Encode(event)
		key := <-secret
		check := func(body []byte) bool {
			mac := hmac.New(sha256.New, key)
			_, _ = io.WriteString(mac, r.Header.Get("webhook-id")+"."+r.Header.Get("webhook-timestamp")+"."+string(body))
			return r.Header.Get("webhook-signature") == "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil))
		}
		valid <- [2]bool{
			check(body) && bytes.Contains(body, []byte(`R\u0026D \u003cx\u003e`)), check(bytes.TrimSpace(reencoded.Bytes())),
		}
	}))
	t.Cleanup(server.Close)
	w.HTTP = server.Client()
	w.createUser("ada")
	created := w.createWebhook(t, &receiver{URL: server.URL}, "user.")
	key, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(string(created.Secret), "whsec_"))
	if err != nil {
		t.Fatal(err)
	}
	secret <- key
	w.replaceUser("ada", "R&D <x>", true)
	w.startSenders(t)
	if got := <-valid; !got[0] || got[1] {
		t.Errorf("signature valid for the raw body: %t, for the re-encoded body: %t", got[0], got[1])
	}
	manual, err := os.ReadFile("../../docs/apps/webhooks.md")
	if err != nil || !bytes.Contains(manual, []byte("**raw body**")) {
		t.Errorf("the manual does not mention the raw body: %v", err)
	}
}
