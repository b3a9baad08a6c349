package webhook_test

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"domicile/admin/admintest"
	"domicile/admin/events"
	"domicile/admin/ledger"
	"domicile/admin/webhook"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/seal"
)

// receiver is an application's end of a webhook.
type receiver struct {
	*httptest.Server
	mu      sync.Mutex
	secrets []string
	got     []string // type and person of what was taken
	refuse  func(event api.Event) int
}

func newReceiver(t *testing.T) *receiver {
	r := new(receiver)
	r.Server = httptest.NewServer(r)
	t.Cleanup(r.Close)
	return r
}

func (r *receiver) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	body, _ := io.ReadAll(req.Body)
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, secret := range r.secrets { // all that are good now
		key, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(secret, "whsec_"))
		if err != nil {
			w.WriteHeader(http.StatusInternalServerError)
			return
		}
		mac := hmac.New(sha256.New, key)
		_, _ = io.WriteString(mac, req.Header.Get("webhook-id")+"."+req.Header.Get("webhook-timestamp")+"."+string(body))
		if !slices.Contains(strings.Fields(req.Header.Get("webhook-signature")), "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil))) {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
	}
	var event api.Event
	if json.Unmarshal(body, &event) != nil || event.ID != req.Header.Get("webhook-id") {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	if r.refuse != nil {
		if status := r.refuse(event); status != 0 {
			w.WriteHeader(status)
			return
		}
	}
	line := event.Type
	if event.User != nil {
		line += " " + event.User.ID
	}
	r.got = append(r.got, line)
}

// set changes how the receiver behaves.
func (r *receiver) set(change func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change()
}

// await waits until the receiver has taken events, in their order.
func (r *receiver) await(t *testing.T, want ...string) {
	t.Helper()
	var got []string
	for range 1000 {
		r.set(func() { got = slices.Clone(r.got) })
		if slices.Equal(got, want) {
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
	t.Fatalf("taken: %q, want %q", got, want)
}

type world struct {
	*webhook.Service
	ledger *fsmtest.Ledger
	at     api.At
}

const acme = "acme"

func newWorld(t *testing.T) *world {
	books := admintest.NewLedger(t)
	books.Must(acme, &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: acme, Name: "Acme"}})
	return &world{ledger: books, at: api.At{Organization: acme}, Service: webhook.New(webhook.Deps{
		Ledger: ledger.Ledger{Proposer: books, Viewer: books}, Events: events.New(books), Keyring: seal.GenerateKeyring(),
		Identity: admintest.Identity, HTTP: http.DefaultClient, Dev: true, NewID: seal.NewID, Now: books.Now,
	})}
}

// send lets the service send for as long as the test goes on.
func (w *world) send(t *testing.T) {
	t.Helper()
	w.sendUntil(t)
}

// sendUntil is send for a leader that is stopped.
func (w *world) sendUntil(t *testing.T) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	if err := w.Run(ctx, func() bool { return true }); err != nil {
		t.Fatal(err)
	}
	stop = func() { cancel(); w.Wait() }
	t.Cleanup(stop)
	return stop
}

func (w *world) create(t *testing.T, r *receiver, types ...string) api.CreatedWebhook {
	t.Helper()
	made, err := w.Create(t.Context(), w.at, api.WebhookFields{Name: "Product", URL: r.URL, Types: types})
	if err != nil {
		t.Fatal(err)
	}
	r.set(func() { r.secrets = []string{string(made.Secret)} })
	return made
}

func (w *world) person(name string) {
	w.ledger.Must(acme, &command.CreateUser{ID: directory.ResourceID(name), Source: directory.SourceSCIM, UserFields: command.UserFields{
		Active: true, UserName: name, UserNameKey: name, Attributes: "{}",
	}})
}

// Events are sent in their order, those that are wanted; one that is refused comes again, and nothing passes it but what ends an access.
func TestWebhook_inOrder(t *testing.T) {
	w, r := newWorld(t), newReceiver(t)
	w.person("before")
	made := w.create(t, r, "user.")
	w.send(t)
	w.person("ada")
	w.person("alan")
	r.await(t, "user.created ada", "user.created alan")

	r.set(func() {
		r.refuse = func(e api.Event) int {
			if e.Type == "user.created" {
				return http.StatusInternalServerError
			}
			return 0
		}
	})
	w.person("grace")
	w.ledger.Must(acme, &command.DeleteUser{ID: "ada"})
	r.await(t, "user.created ada", "user.created alan", "user.deleted ada")
	shown, err := w.Get(t.Context(), api.At{Organization: acme, ID: made.ID}, api.None{})
	if err != nil || shown.Failing == nil ||
		!slices.ContainsFunc(shown.Tries, func(d api.Delivery) bool { return d.Status == http.StatusInternalServerError }) {
		t.Errorf("while an event is refused: %+v, %v", shown, err)
	}
	r.set(func() { r.refuse = nil })
	r.await(t, "user.created ada", "user.created alan", "user.deleted ada", "user.created grace", "user.deleted ada")
}

// However much waits behind an event that is refused, what ends an access passes it at once; and a webhook that was mended is tried at once.
func TestWebhook_passing(t *testing.T) {
	w, r := newWorld(t), newReceiver(t)
	tries := 0
	r.refuse = func(e api.Event) int {
		if e.User != nil && e.User.ID == "poison" {
			tries++
			return http.StatusInternalServerError
		}
		return 0
	}
	made := w.create(t, r, "user.")
	w.person("poison")
	for i := range 250 {
		w.person("p" + strconv.Itoa(i))
	}
	w.send(t)
	w.ledger.Must(acme, &command.DeleteUser{ID: "p0"})
	r.await(t, "user.deleted p0")
	for pausing := false; !pausing; time.Sleep(10 * time.Millisecond) {
		r.set(func() { pausing = tries == 4 }) // the next pause has 4 seconds
	}
	w.ledger.Must(acme, &command.DeleteUser{ID: "p1"})
	began := time.Now()
	r.await(t, "user.deleted p0", "user.deleted p1")
	if _, err := w.Replay(t.Context(), api.At{Organization: acme, ID: made.ID}, api.WebhookReplay{Skip: true}); err != nil {
		t.Fatal(err)
	}
	for got := 0; got < 3; time.Sleep(time.Millisecond) {
		r.set(func() { got = len(r.got) })
	}
	if took := time.Since(began); took > 2*time.Second {
		t.Errorf("it took %s", took)
	}
}

// readingAfter does something right before each read of the ledger.
type readingAfter struct {
	state.Viewer
	do func()
}

func (r readingAfter) View(ctx context.Context, fresh state.Freshness) (*state.View, error) {
	r.do()
	return r.Viewer.View(ctx, fresh)
}

// A deletion passes also if it comes between the sender's look at the webhook and its look at the feed.
func TestWebhook_passingMeanwhile(t *testing.T) {
	w, r := newWorld(t), newReceiver(t)
	r.refuse = func(e api.Event) int {
		if e.Type == "user.created" {
			return http.StatusInternalServerError
		}
		return 0
	}
	w.create(t, r, "user.")
	w.person("ada")
	var reads atomic.Int32
	w.Events = events.New(readingAfter{w.ledger, func() {
		if reads.Add(1) == 2 { // the first one found the event that is refused
			w.ledger.Must(acme, &command.DeleteUser{ID: "ada"})
		}
	}})
	w.send(t)
	r.await(t, "user.deleted ada")
}

// An event that ends one person's access does not wait for another's, even if that is refused too; and the log has every attempt.
func TestWebhook_passingRefused(t *testing.T) {
	w, r := newWorld(t), newReceiver(t)
	healed := false
	r.refuse = func(e api.Event) int {
		if e.User != nil && (e.User.ID == "poison" || e.User.ID == "ill" && !healed) {
			return http.StatusInternalServerError
		}
		return 0
	}
	made := w.create(t, r, "user.deleted")
	for _, name := range []string{"poison", "ill", "ada"} {
		w.person(name)
		w.ledger.Must(acme, &command.DeleteUser{ID: directory.ResourceID(name)})
	}
	w.send(t)
	r.await(t, "user.deleted ada")
	r.set(func() { healed = true })
	r.await(t, "user.deleted ada", "user.deleted ill")
	for range 1000 {
		shown, err := w.Get(t.Context(), api.At{Organization: acme, ID: made.ID}, api.None{})
		if err != nil {
			t.Fatal(err)
		}
		if slices.ContainsFunc(shown.Tries, func(d api.Delivery) bool { return d.Status == http.StatusOK }) {
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
	t.Error("the log has no try that passed")
}

// The next leader tries at once, and then as seldom as the last one did.
func TestWebhook_nextLeader(t *testing.T) {
	w, r := newWorld(t), newReceiver(t)
	tries := make(chan time.Time, 100)
	r.refuse = func(api.Event) int {
		tries <- time.Now()
		return http.StatusInternalServerError
	}
	w.create(t, r, "user.")
	w.person("ada")
	ctx, leave := context.WithCancel(t.Context())
	if err := w.Run(ctx, func() bool { return true }); err != nil {
		t.Fatal(err)
	}
	<-tries
	<-tries // by then the ledger knows that the first one was refused
	leave()
	w.Wait()
	w.ledger.Advance(time.Minute)
	w.send(t)
	<-tries
	select {
	case <-tries:
		t.Error("tried again within two seconds, after a minute in which it was refused")
	case <-time.After(2 * time.Second):
	}
}

// A receiver that is down keeps no other one waiting.
func TestWebhook_oneIsDown(t *testing.T) {
	w, down, up := newWorld(t), newReceiver(t), newReceiver(t)
	w.create(t, down)
	w.create(t, up, "user.created")
	down.Close()
	w.send(t)
	w.person("ada")
	up.await(t, "user.created ada")
}

// While a secret is rotated events are signed with both; a replay sends events again, and a refused one can be passed over.
func TestWebhook_rotateAndReplay(t *testing.T) {
	w, r := newWorld(t), newReceiver(t)
	made := w.create(t, r, "user.created")
	at := api.At{Organization: acme, ID: made.ID}
	w.send(t)
	w.person("ada")
	r.await(t, "user.created ada")
	rotated, err := w.RotateSecret(t.Context(), at, api.None{})
	if err != nil || !rotated.Rotating || rotated.Secret == made.Secret {
		t.Fatalf("%+v, %v", rotated, err)
	}
	if _, err := w.RotateSecret(t.Context(), at, api.None{}); directory.KindOf(err) != directory.KindConflict {
		t.Errorf("a second rotation: %v", err)
	}
	r.set(func() { r.secrets = append(r.secrets, string(rotated.Secret)) })
	w.person("alan")
	r.await(t, "user.created ada", "user.created alan")
	if _, err := w.FinishRotation(t.Context(), at, api.None{}); err != nil {
		t.Fatal(err)
	}
	r.set(func() { r.secrets = r.secrets[1:] })
	if _, err := w.Replay(t.Context(), at, api.WebhookReplay{Skip: true}); directory.KindOf(err) != directory.KindConflict {
		t.Errorf("nothing is refused, and %v", err)
	}
	if _, err := w.Replay(t.Context(), at, api.WebhookReplay{}); directory.KindOf(err) != directory.KindInvalid {
		t.Errorf("nothing is said, and %v", err)
	}
	if _, err := w.Replay(t.Context(), at, api.WebhookReplay{After: made.Cursor}); err != nil {
		t.Fatal(err)
	}
	w.person("grace")
	r.await(t, "user.created ada", "user.created alan", "user.created ada", "user.created alan", "user.created grace")
	if tried, err := w.Test(t.Context(), at, api.None{}); err != nil || tried.Status != http.StatusOK || tried.Type != "webhook.test" {
		t.Errorf("a test event: %+v, %v", tried, err)
	}
}

// Invalid webhooks.
func TestWebhook_refused(t *testing.T) {
	w := newWorld(t)
	for name, c := range map[string]struct {
		in    api.WebhookFields
		field string
	}{
		"no name":          {api.WebhookFields{URL: "https://product.example"}, "name"},
		"no address":       {api.WebhookFields{Name: "x"}, "url"},
		"no host":          {api.WebhookFields{Name: "x", URL: "https:///events"}, "url"},
		"a file":           {api.WebhookFields{Name: "x", URL: "file:///etc/passwd"}, "url"},
		"no such type":     {api.WebhookFields{Name: "x", URL: "https://product.example", Types: []string{"user.born"}}, "types"},
		"half a beginning": {api.WebhookFields{Name: "x", URL: "https://product.example", Types: []string{"user"}}, "types"},
	} {
		_, err := w.Create(t.Context(), w.at, c.in)
		if refused, ok := err.(*directory.Error); !ok || refused.Kind != directory.KindInvalid || refused.Field != c.field {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := w.Get(t.Context(), api.At{Organization: acme, ID: "none"}, api.None{}); directory.KindOf(err) != directory.KindNotFound {
		t.Errorf("one that is not there: %v", err)
	}
}
