package jobs

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/emersion/go-smtp"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/test/wait"
)

// receiver is a local server that acts as an application's back-channel logout endpoint. It records the session IDs
// that it accepts.
type receiver struct {
	*httptest.Server
	broken   atomic.Bool   // if true, requests get status 500
	stuck    chan struct{} // if not nil, requests block until it is closed
	requests atomic.Int64

	mu   sync.Mutex
	sids []string
}

func newReceiver(t *testing.T) *receiver {
	t.Helper()
	r := new(receiver)
	r.Server = httptest.NewServer(r)
	t.Cleanup(r.Close)
	return r
}

func (r *receiver) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	r.requests.Add(1)
	if r.stuck != nil {
		select {
		case <-r.stuck:
		case <-req.Context().Done():
			return
		}
	}
	if r.broken.Load() {
		w.WriteHeader(http.StatusInternalServerError)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sids = append(r.sids, req.FormValue("sid"))
}

func (r *receiver) receivedSIDs() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Sorted(slices.Values(r.sids))
}

// newLogoutFunc returns a Deps.Logout function that posts each logout to its application's receiver.
func newLogoutFunc(receivers map[directory.ApplicationID]*receiver) func(context.Context, *directory.Message) error {
	return func(ctx context.Context, m *directory.Message) error {
		form := url.Values{"sid": {m.Detail}}.Encode()
		req, err := http.NewRequestWithContext(ctx, http.MethodPost, receivers[m.Application].URL, strings.NewReader(form))
		if err != nil {
			return err
		}
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		_, _ = io.Copy(io.Discard, resp.Body)
		if resp.StatusCode != http.StatusOK {
			return fmt.Errorf("status %d", resp.StatusCode)
		}
		return nil
	}
}

// newOutbox returns one node's outbox without a scheduler. If configure is not nil, it may modify the dependencies.
func (env *testEnv) newOutbox(configure func(*Deps)) *outbox {
	env.Helper()
	deps := env.deps()
	if configure != nil {
		configure(&deps)
	}
	return newOutbox(deps)
}

// runOutbox runs the outbox once and waits for the deliveries that it starts.
func (env *testEnv) runOutbox(o *outbox) {
	env.Helper()
	if err := o.run(env.Context()); err != nil {
		env.Errorf("the job failed: %v", err)
	}
	o.wait()
}

func (env *testEnv) countPendingMessages() int { return env.FSM.View().MessageCount() }

func (env *testEnv) setBreakGlassEmails(org directory.OrganizationID, root string, addresses ...string) {
	env.Helper()
	env.MustApply(org, &command.UpdateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: string(org), Name: "The " + string(org), RootEmail: root, Profile: directory.ProfileInterop,
		Domains: []string{string(org) + ".example"}, BreakGlass: addresses,
	}})
}

// newFastScheduler returns a scheduler that runs only the outbox job, at a very short interval.
func newFastScheduler(deps Deps) *Scheduler {
	c := New(deps)
	c.jobs = c.jobs[:1]
	c.jobs[0].interval = 5 * time.Millisecond
	return c
}

// When the list of break-glass addresses changes, the removed addresses are notified too. Each address gets one email,
// and then the message is acknowledged.
func TestOutbox_emailsEachRecipientOnce(t *testing.T) {
	env := newTestEnv(t)
	defer env.startMailServer()()
	env.createOrganization("acme", "rosa@acme.example")
	o := env.newOutbox(nil)
	env.setBreakGlassEmails("acme", "rosa@acme.example", "ana@acme.example", "rosa@acme.example")
	env.setBreakGlassEmails("acme", "rosa@acme.example", "bo@acme.example")
	for range 5 {
		env.runOutbox(o)
		env.Advance(time.Second)
	}
	// The first change is emailed to the new break-glass addresses. The second is emailed to both the new and the
	// previous ones.
	env.checkRecipients("in the end", "ana@acme.example", "bo@acme.example", "bo@acme.example", "rosa@acme.example",
		"rosa@acme.example")
	if env.countPendingMessages() != 0 || len(o.deliveries) != 0 || env.ackCommands.Load() != 1 {
		t.Errorf("%d messages are pending, %d are tracked, %d commands acknowledged them", env.countPendingMessages(),
			len(o.deliveries), env.ackCommands.Load())
	}
	if n := counterValue(t, o.Metrics.messages.WithLabelValues("break_glass_list", outcomeDelivered)); n != 2 {
		t.Errorf("%v counted as delivered", n)
	}
}

// When an email address is set up for local sign-in, its enrollment email is retried until the mail server accepts it.
// The email is dropped if the address is no longer eligible.
func TestOutbox_retriesEnrollmentWhileRecipientIsEligible(t *testing.T) {
	env := newTestEnv(t)
	defer env.startMailServer()()
	var calls []string
	results := []error{
		directory.Unavailable(time.Second, nil, "no mail server"),
		nil,
		directory.Errorf(directory.KindInvalid, "email", "an outsider"),
	}
	o := env.newOutbox(func(d *Deps) {
		d.Setup = func(_ context.Context, organization directory.OrganizationID, address string) error {
			calls = append(calls, string(organization)+" "+address)
			return results[len(calls)-1]
		}
	})
	env.createOrganization("acme", "rosa@acme.example")
	wait.Until(t, "it is acknowledged", func() bool {
		env.runOutbox(o)
		env.Advance(time.Second)
		return env.countPendingMessages() == 0
	})
	env.setBreakGlassEmails("acme", "rosa@acme.example", "ana@acme.example")
	wait.Until(t, "the second address is processed", func() bool {
		env.runOutbox(o)
		env.Advance(time.Second)
		return len(calls) == 3
	})
	if want := []string{
		"acme rosa@acme.example", "acme rosa@acme.example", "acme ana@acme.example",
	}; !slices.Equal(calls, want) {
		t.Errorf("Setup was called with %v, want %v", calls, want)
	}
}

// When the root user's email address changes, the previous address gets a notice that offers a way to undo the change.
// The message is dropped once the change can no longer be undone.
func TestOutbox_notifiesPreviousRootAddress(t *testing.T) {
	env := newTestEnv(t)
	defer env.startMailServer()()
	env.createOrganization("acme", "rosa@acme.example")
	env.MustApply("acme", &command.PutRecovery{Email: "rosa@acme.example", Handle: "h", Hashes: []directory.Hash{{1}}})
	env.MustApply("acme", &command.MoveRoot{
		From: "rosa@acme.example", To: "it@acme.example", Challenge: directory.Hash{2},
		ChallengeExpiry: toLedgerTime(env.Now().Add(time.Minute)),
	})
	o, _ := env.FSM.View().Organization("acme")
	var seqs []uint64
	jobs := env.newOutbox(func(d *Deps) {
		d.Moved = func(_ context.Context, _ directory.OrganizationID, seq uint64) error {
			seqs = append(seqs, seq)
			return directory.Errorf(directory.KindNotFound, "", "taken back already")
		}
	})
	wait.Until(t, "it is acknowledged", func() bool {
		env.runOutbox(jobs)
		env.Advance(time.Second)
		return env.countPendingMessages() == 0
	})
	if want := o.Record().RootMoves[0].Seq; len(seqs) != 1 || seqs[0] != want {
		t.Errorf("Moved was called with %v, want %d", seqs, want)
	}
}

// Messages that have no recipient or no means of delivery are counted as not sent. They are acknowledged in batches of
// limited size.
func TestOutbox_acknowledgesUndeliverableMessages(t *testing.T) {
	env := newTestEnv(t)
	env.createOrganization("acme", "")
	for i := range command.MaxMessageIDs + 1 {
		env.setBreakGlassEmails("acme", "", fmt.Sprintf("a%d@acme.example", i%2))
	}
	env.createApplications("shop")
	env.queueLogouts("shop", 1)
	env.address = "127.0.0.1:1"
	o := env.newOutbox(func(d *Deps) { d.Mailer = nil })
	wait.Until(t, "all are acknowledged", func() bool {
		env.runOutbox(o)
		return env.countPendingMessages() == 0
	})
	if env.ackCommands.Load() != 3 { // each change to the break-glass addresses also queues an email to the new address
		t.Errorf("%d commands acknowledged %d messages", env.ackCommands.Load(), 2*(command.MaxMessageIDs+1)+1)
	}
	lists := counterValue(t, o.Metrics.messages.WithLabelValues("break_glass_list", outcomeNotSent))
	logouts := counterValue(t, o.Metrics.messages.WithLabelValues("logout", outcomeNotSent))
	if lists != command.MaxMessageIDs+1 || logouts != 1 {
		t.Errorf("%v lists and %v logouts counted as not sent", lists, logouts)
	}
}

// cutOffProposer fails every command while its node is cut off from the others.
type cutOffProposer struct {
	command.Proposer
	isCutOff *atomic.Bool
}

func (p cutOffProposer) Propose(ctx context.Context, c command.Command) (command.Result, error) {
	if p.isCutOff.Load() {
		return command.Result{}, returnUnavailableError(c)
	}
	return p.Proposer.Propose(ctx, c)
}

// If a leader delivered a message but could not acknowledge it, the next leader delivers it again. No message is lost,
// and no message is redelivered after it has been acknowledged.
func TestOutbox_newLeaderRedeliversUnacknowledgedMessages(t *testing.T) {
	env := newTestEnv(t)
	env.address = "127.0.0.1:1"
	shop := newReceiver(t)
	env.createApplications("shop")
	sids := env.queueLogouts("shop", 20)
	var leader atomic.Int64
	var isCutOff atomic.Bool // The first leader stays cut off, because a run that it has started may outlast its leadership.
	node := func(number int64) *Scheduler {
		deps := env.deps()
		if number == 1 {
			deps.Proposer = cutOffProposer{env, &isCutOff}
		}
		deps.Mailer, deps.Logout = nil, newLogoutFunc(map[directory.ApplicationID]*receiver{"shop": shop, "wiki": shop})
		deps.IsLeader = func() bool { return leader.Load() == number }
		return newFastScheduler(deps)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	for number := range int64(2) {
		running.Go(func() { node(number + 1).Run(ctx) })
	}
	isCutOff.Store(true)
	leader.Store(1)
	wait.Until(t, "the first leader delivers", func() bool { return len(shop.receivedSIDs()) == 20 })
	leader.Store(2)
	wait.Until(t, "the second leader acknowledges it", func() bool { return env.countPendingMessages() == 0 })
	twice := shop.receivedSIDs()
	if got := slices.Compact(slices.Clone(twice)); !slices.Equal(got, slices.Sorted(slices.Values(sids))) || len(twice) != 40 {
		t.Errorf("%d deliveries of %v", len(twice), got)
	}
	isCutOff.Store(false)
	leader.Store(1)
	env.createApplications("wiki")
	env.queueLogouts("wiki", 1)
	wait.Until(t, "the first leader takes over again", func() bool { return env.countPendingMessages() == 0 })
	if n := len(shop.receivedSIDs()); n != 41 {
		t.Errorf("%d deliveries in the end", n)
	}
	cancel()
	running.Wait()
}

// An application that never responds does not delay other applications, emails or the shutdown of the node.
func TestOutbox_slowReceiverDoesNotBlockOthers(t *testing.T) {
	env := newTestEnv(t)
	defer env.startMailServer()()
	slow, quick := newReceiver(t), newReceiver(t)
	slow.stuck = make(chan struct{})
	env.createApplications("slow", "quick")
	env.queueLogouts("slow", 50)
	sids := env.queueLogouts("quick", 50)
	env.setBreakGlassEmails("acme", "", "ana@acme.example")
	deps := env.deps()
	deps.Logout = newLogoutFunc(map[directory.ApplicationID]*receiver{"slow": slow, "quick": quick})
	c := newFastScheduler(deps)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		c.Run(ctx)
		close(done)
	}()
	wait.Until(t, "the other messages are delivered, and the slow receiver gets requests", func() bool {
		return len(quick.receivedSIDs()) == len(sids) && len(env.sink.Messages()) == 1 && env.countPendingMessages() == 50 &&
			slow.requests.Load() >= queueWorkers
	})
	if n := slow.requests.Load(); n != queueWorkers || len(slow.receivedSIDs()) != 0 {
		t.Errorf("the slow receiver got %d concurrent requests", n)
	}
	cancel()
	<-done
	close(slow.stuck)
}

// A failing receiver is retried with exponential backoff, and the number of retries does not depend on how many
// messages are pending. When the receiver recovers, it gets all pending messages.
func TestOutbox_backsOffFromFailingReceiver(t *testing.T) {
	env := newTestEnv(t)
	env.address = "127.0.0.1:1"
	shop := newReceiver(t)
	shop.broken.Store(true)
	env.createApplications("shop")
	sids := env.queueLogouts("shop", 30)
	var log strings.Builder
	o := env.newOutbox(func(d *Deps) {
		d.Logout = newLogoutFunc(map[directory.ApplicationID]*receiver{"shop": shop})
		d.Logger = slog.New(slog.NewTextHandler(&log, nil))
	})
	for range 3600 {
		env.runOutbox(o)
		env.Advance(time.Second)
	}
	// Each worker sends one request immediately. After that, one request is retried after delays of 1, 2, 4 … 512
	// seconds, and then every ten minutes.
	if n := shop.requests.Load(); n < 12 || n > 25 {
		t.Errorf("got %d requests in an hour", n)
	}
	if n := counterValue(t, o.Metrics.messages.WithLabelValues("logout", outcomeFailed)); int64(n) != shop.requests.Load() {
		t.Errorf("%v failures counted of %d", n, shop.requests.Load())
	}
	shop.broken.Store(false)
	env.Advance(2 * maxRetryDelay)
	for range 3 {
		env.runOutbox(o)
		env.Advance(time.Second)
	}
	if got := shop.receivedSIDs(); !slices.Equal(got, slices.Sorted(slices.Values(sids))) || env.countPendingMessages() != 0 {
		t.Errorf("%d of %d arrived, %d are pending", len(got), len(sids), env.countPendingMessages())
	}
	if !strings.Contains(log.String(), "application=shop") || !strings.Contains(log.String(), "kind=logout") {
		t.Errorf("unexpected log output:\n%.1000s", log.String())
	}
}

// No email is lost while the mail server is down, and the log contains no personal data.
func TestOutbox_deliversAfterMailServerOutage(t *testing.T) {
	env := newTestEnv(t)
	stop := env.startMailServer()
	stop()
	var log strings.Builder
	env.createOrganization("acme", "rosa@acme.example")
	o := env.newOutbox(func(d *Deps) { d.Logger = slog.New(slog.NewTextHandler(&log, nil)) })
	env.setBreakGlassEmails("acme", "rosa@acme.example", "ana@acme.example")
	for range 60 {
		env.runOutbox(o)
		env.Advance(time.Second)
	}
	defer env.startMailServer()()
	env.Advance(2 * maxRetryDelay)
	env.runOutbox(o)
	env.runOutbox(o)
	env.checkRecipients("when the server is back", "ana@acme.example", "rosa@acme.example")
	if env.countPendingMessages() != 0 {
		t.Errorf("%d messages are still pending", env.countPendingMessages())
	}
	if text := log.String(); strings.Contains(text, "@") || strings.Contains(text, "The acme") ||
		!strings.Contains(text, "organization=acme") {
		t.Errorf("unexpected log output:\n%.1000s", text)
	}
}

// A rejected recipient does not delay other recipients or messages. The outbox gives up on that recipient after two
// days.
func TestOutbox_abandonsRejectedRecipientAfterTwoDays(t *testing.T) {
	env := newTestEnv(t)
	refused := 0
	env.sink.Reject = func(to string) *smtp.SMTPError {
		if to != "gone@acme.example" {
			return nil
		}
		refused++
		return &smtp.SMTPError{Code: 550, Message: "no such person as " + to}
	}
	defer env.startMailServer()()
	env.createOrganization("acme", "rosa@acme.example")
	var log strings.Builder
	o := env.newOutbox(func(d *Deps) { d.Logger = slog.New(slog.NewTextHandler(&log, nil)) })
	env.setBreakGlassEmails("acme", "rosa@acme.example", "gone@acme.example")
	for range 47 * 12 {
		env.runOutbox(o)
		env.Advance(5 * time.Minute)
	}
	if env.countPendingMessages() != 1 {
		t.Errorf("%d messages are pending after 47 hours", env.countPendingMessages())
	}
	for range 12 {
		env.runOutbox(o)
		env.Advance(5 * time.Minute)
	}
	env.checkRecipients("with one rejected address", "rosa@acme.example")
	if refused != 7 || env.countPendingMessages() != 0 {
		// Attempts happen immediately, after delays of 1, 2, 4, 8 and 16 hours, and just before the message expires.
		t.Errorf("tried %d times, %d messages are pending", refused, env.countPendingMessages())
	}
	if n := counterValue(t, o.Metrics.messages.WithLabelValues("break_glass_list", outcomeGivenUp)); n != 1 {
		t.Errorf("%v counted as given up", n)
	}
	if strings.Contains(log.String(), "@") {
		t.Errorf("unexpected log output:\n%.1000s", log.String())
	}
}

// A panic during delivery is treated as a failure of the receiver.
func TestOutbox_retriesAfterPanic(t *testing.T) {
	env := newTestEnv(t)
	env.address = "127.0.0.1:1"
	env.createApplications("shop")
	env.queueLogouts("shop", 1)
	broken := true
	o := env.newOutbox(func(d *Deps) {
		d.Logout = func(context.Context, *directory.Message) error {
			if broken {
				panic("no")
			}
			return nil
		}
	})
	env.runOutbox(o)
	broken = false
	env.Advance(2 * time.Second)
	env.runOutbox(o)
	env.runOutbox(o)
	if env.countPendingMessages() != 0 {
		t.Error("the message was not delivered after a panic")
	}
}
