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

// keeper is a receiver that keeps the rules of Standard Webhooks: it drops what has an id that it knows, and else believes what comes.
type keeper struct {
	mu      sync.Mutex
	seen    map[string]bool
	active  map[string]bool
	changes []string // of who is active, in their order
	last    string
	refuse  func(api.Event) bool
}

func newKeeper(t *testing.T) (*keeper, *receiver) {
	k := &keeper{seen: make(map[string]bool), active: make(map[string]bool)}
	server := httptest.NewServer(k)
	t.Cleanup(server.Close)
	return k, &receiver{Server: server}
}

func (k *keeper) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	var event api.Event
	_ = json.Unmarshal(body, &event)
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.refuse != nil && k.refuse(event) {
		w.WriteHeader(http.StatusInternalServerError)
		return
	}
	id := r.Header.Get("Webhook-Id")
	if id != event.ID {
		k.changes = append(k.changes, "an event has two ids")
	}
	if k.seen[id] {
		return
	}
	k.seen[id] = true
	k.last = event.Type + " " + event.User.ID
	is, was := event.Type != "user.deleted" && *event.User.Active, k.active[event.User.ID]
	if is != was {
		k.changes = append(k.changes, strings.TrimSuffix(event.Type, "d")+"d "+event.User.ID)
	}
	k.active[event.User.ID] = is
}

// until waits for something to be so.
func (k *keeper) until(t *testing.T, what string, so func() bool) {
	t.Helper()
	for range 1500 {
		k.mu.Lock()
		done := so()
		k.mu.Unlock()
		if done {
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
	t.Fatalf("never: %s; last came %s, changes %q", what, k.last, k.changes)
}

func (w *world) replace(name, title string, active bool) {
	w.ledger.Must(acme, &command.ReplaceUser{ID: directory.ResourceID(name), UserFields: command.UserFields{
		Active: active, UserName: name, UserNameKey: name, DisplayName: title, Attributes: "{}",
	}})
}

// A deactivated person stays so at a receiver that drops duplicates: an early copy has its own id, and the event is sent again in its turn.
func TestField_surroundings01_lastWord(t *testing.T) {
	w := newWorld(t)
	k, r := newKeeper(t)
	poison := map[string]bool{"poison": true, "venom": true}
	k.refuse = func(e api.Event) bool { return poison[e.User.ID] }
	w.person("ada")
	w.person("alan")
	w.create(t, r, "user.")
	w.person("poison")
	w.replace("ada", "Ada", true) // says that she is active
	w.replace("alan", "Alan", true)
	w.replace("alan", "Alan", false)
	w.person("venom")
	w.replace("ada", "Ada", false)
	w.replace("alan", "Alan", true) // comes back: nothing passes that would take that away
	w.send(t)
	k.until(t, "the deactivation passes the refused event", func() bool { return k.last == "user.deactivated ada" })
	k.mu.Lock()
	delete(poison, "poison")
	k.mu.Unlock()
	// The older event makes her active for a moment, while the next one is refused: the deactivation passes again.
	k.until(t, "the older event comes", func() bool { return slices.Contains(k.changes, "user.updated ada") })
	k.until(t, "the deactivation passes again", func() bool { return !k.active["ada"] })
	k.mu.Lock()
	delete(poison, "venom")
	k.mu.Unlock()
	k.until(t, "all events come", func() bool { return k.last == "user.activated alan" })
	if k.active["ada"] || !k.active["alan"] || !k.active["poison"] || !k.active["venom"] {
		t.Errorf("at its end: %v after %q", k.active, k.changes)
	}
}

// A reader that continues the feed from the id of an early copy misses nothing.
func TestEarly_isAPlace(t *testing.T) {
	w := newWorld(t)
	ids := make(chan string, 100)
	server := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		ids <- r.Header.Get("Webhook-Id")
		rw.WriteHeader(http.StatusInternalServerError)
	}))
	t.Cleanup(server.Close)
	w.person("ada")
	w.create(t, &receiver{Server: server}, "user.")
	w.person("poison")
	w.ledger.Must(acme, &command.DeleteUser{ID: "ada"})
	w.send(t)
	for id := range ids {
		if !strings.Contains(id, "~") {
			continue
		}
		page, err := w.Events.List(t.Context(), w.at, api.EventQuery{After: id})
		if err != nil || len(page.Events) == 0 || page.Events[0].User.ID != "poison" {
			t.Errorf("after %s: %+v, %v", id, page, err)
		}
		return
	}
}

// answering is a receiver that says the same each time, and notes when it was asked.
func answering(t *testing.T, status int, header ...string) (*receiver, chan time.Time) {
	asked := make(chan time.Time, 100)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		asked <- time.Now()
		for i := 0; i < len(header); i += 2 {
			value := header[i+1]
			if in, err := time.ParseDuration(value); err == nil {
				value = time.Now().Add(in).UTC().Format(http.TimeFormat)
			}
			w.Header().Set(header[i], value)
		}
		w.WriteHeader(status)
	}))
	t.Cleanup(server.Close)
	return &receiver{Server: server}, asked
}

// A receiver that answers 410 gets nothing more; its owner is told, and restarts it in one step.
func TestField_surroundings02_gone(t *testing.T) {
	w := newWorld(t)
	r, asked := answering(t, http.StatusGone)
	made := w.create(t, r, "user.")
	at := api.At{Organization: acme, ID: made.ID}
	w.person("ada")
	w.send(t)
	<-asked
	var shown api.Webhook
	for range 500 {
		if shown, _ = w.Get(t.Context(), at, api.None{}); shown.Gone != nil {
			break
		}
		time.Sleep(10 * time.Millisecond)
	}
	if shown.Gone == nil || !shown.Paused {
		t.Fatalf("after 410: %+v", shown)
	}
	told := 0
	for m := range w.ledger.FSM.View().Messages() {
		if m.Kind == directory.MessageWebhook && m.Subject == made.ID && m.Detail == directory.DetailGone {
			told++
		}
	}
	if told != 1 {
		t.Errorf("its owner is told %d times", told)
	}
	w.person("alan")
	select {
	case <-asked:
		t.Error("it gets events after 410")
	case <-time.After(1500 * time.Millisecond):
	}
	started, err := api.Named[api.WebhookFields](map[string]bool{"paused": false})
	if err != nil {
		t.Fatal(err)
	}
	if shown, err = w.Update(t.Context(), at, started); err != nil || shown.Gone != nil || shown.Failing != nil || shown.Paused || shown.Cursor != made.Cursor {
		t.Errorf("started again: %+v, %v", shown, err)
	}
	w.send(t)
	<-asked
}

// A receiver that asks for a pause gets it, from the next leader too, whatever happens meanwhile; a change of the webhook ends the
// pause.
func TestField_surroundings02_retryAfter(t *testing.T) {
	for name, c := range map[string]struct {
		status int
		after  string
		least  time.Duration
	}{
		"seconds":        {http.StatusTooManyRequests, "3", 3 * time.Second},
		"a date":         {http.StatusServiceUnavailable, "4s", 3 * time.Second}, // dates have whole seconds
		"an hour":        {http.StatusServiceUnavailable, "3600", time.Hour},
		"beyond a bound": {http.StatusTooManyRequests, "99999999999999999999", time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			r, asked := answering(t, c.status, "Retry-After", c.after)
			w.person("ada")
			made := w.create(t, r, "user.")
			at := api.At{Organization: acme, ID: made.ID}
			w.person("alan")
			stop := w.sendUntil(t)
			first := <-asked
			var shown api.Webhook
			for range 500 {
				if shown, _ = w.Get(t.Context(), at, api.None{}); shown.Resume != nil {
					break
				}
				time.Sleep(10 * time.Millisecond)
			}
			if shown.Resume == nil || shown.Resume.Sub(w.Now()) > c.least+time.Second {
				t.Fatalf("the pause is %v, want %s", shown.Resume, c.least)
			}
			stop()
			w.ledger.Must(acme, &command.DeleteUser{ID: "ada"}) // would pass at once
			w.sendUntil(t)                                      // the next leader
			if c.least == time.Hour {
				select {
				case <-asked:
					t.Error("it was asked again at once")
				case <-time.After(2500 * time.Millisecond):
				}
				if _, err := w.Replay(t.Context(), at, api.WebhookReplay{After: made.Cursor}); err != nil {
					t.Fatal(err)
				}
				<-asked
				return
			}
			if again := <-asked; again.Sub(first) < c.least || again.Sub(first) > c.least+3*time.Second {
				t.Errorf("it was asked again after %s, want %s", again.Sub(first), c.least)
			}
		})
	}
}

// Beside a redirect stands where it leads, without what may be secret in that.
func TestField_surroundings02_redirect(t *testing.T) {
	w := newWorld(t)
	w.HTTP = &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }} // as the guarded way out
	there := newReceiver(t)
	r, _ := answering(t, http.StatusMovedPermanently, "Location", strings.Replace(there.URL, "//", "//us:er@", 1)+"/events?key=1")
	made := w.create(t, r)
	tried, err := w.Test(t.Context(), api.At{Organization: acme, ID: made.ID}, api.None{})
	if err != nil || tried.Status != http.StatusMovedPermanently || tried.Problem != "the answer leads to "+there.URL+"/events" {
		t.Errorf("%+v, %v", tried, err)
	}
}

// An address with a name and password is refused at once, also where a webhook is changed; one that has it already can be paused.
func TestField_surroundings03(t *testing.T) {
	w, r := newWorld(t), newReceiver(t)
	made := w.create(t, r)
	for _, address := range []string{strings.Replace(r.URL, "//", "//user:password@", 1) + "/events", strings.Replace(r.URL, "//", "//user@", 1)} {
		_, err := w.Create(t.Context(), w.at, api.WebhookFields{Name: "x", URL: address})
		patch, _ := api.Named[api.WebhookFields](map[string]string{"url": address})
		_, changed := w.Update(t.Context(), api.At{Organization: acme, ID: made.ID}, patch)
		for _, err := range []error{err, changed} {
			if refused, ok := err.(*directory.Error); !ok || refused.Field != "url" || !strings.Contains(refused.Error(), "password") {
				t.Errorf("%s: %v", address, err)
			}
		}
	}
	w.ledger.Must(acme, &command.PutWebhook{ID: "old", Secret: []byte("x"), WebhookFields: directory.WebhookFields{Name: "Old", URL: strings.Replace(r.URL, "//", "//user:password@", 1)}})
	patch, _ := api.Named[api.WebhookFields](map[string]bool{"paused": true})
	if paused, err := w.Update(t.Context(), api.At{Organization: acme, ID: "old"}, patch); err != nil || !paused.Paused {
		t.Errorf("pausing an old one: %+v, %v", paused, err)
	}
}

// Signatures are over the body as it comes, in which JSON escapes some characters, and the manual says so.
func TestField_surroundings05_rawBody(t *testing.T) {
	w := newWorld(t)
	secret := make(chan []byte, 1)
	right := make(chan [2]bool, 1) // over the raw body, and over the same JSON serialized again
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		var anew bytes.Buffer
		var event any
		_ = json.Unmarshal(body, &event)
		plain := json.NewEncoder(&anew)
		plain.SetEscapeHTML(false)
		_ = plain.Encode(event)
		key := <-secret
		check := func(body []byte) bool {
			mac := hmac.New(sha256.New, key)
			_, _ = io.WriteString(mac, r.Header.Get("webhook-id")+"."+r.Header.Get("webhook-timestamp")+"."+string(body))
			return r.Header.Get("webhook-signature") == "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil))
		}
		right <- [2]bool{check(body) && bytes.Contains(body, []byte(`R\u0026D \u003cx\u003e`)), check(bytes.TrimSpace(anew.Bytes()))}
	}))
	t.Cleanup(server.Close)
	w.person("ada")
	made := w.create(t, &receiver{Server: server}, "user.")
	key, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(string(made.Secret), "whsec_"))
	if err != nil {
		t.Fatal(err)
	}
	secret <- key
	w.replace("ada", "R&D <x>", true)
	w.send(t)
	if got := <-right; !got[0] || got[1] {
		t.Errorf("the signature is right over the raw body: %t, over another: %t", got[0], got[1])
	}
	manual, err := os.ReadFile("../../docs/events.md")
	if err != nil || !bytes.Contains(manual, []byte("**raw body**")) {
		t.Errorf("the manual does not say it: %v", err)
	}
}
