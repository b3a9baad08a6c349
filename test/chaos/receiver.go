package main

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"domicile/admin/events"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// receiver is an application that a webhook tells of an organization. Now and then it answers errors, hangs, or crashes after it has taken an
// event.
type receiver struct {
	cluster *testCluster
	url     string
	checker deliveryChecker // judged at each audit

	mu          sync.Mutex
	rng         *rand.Rand
	arrived     []delivery // since the last audit
	mode        receiverMode
	modeEnd     time.Time // when the mood is over
	stopFailing bool      // it is well from now on
}

// delivery is an event as it came to a receiver.
type delivery struct {
	id, body string
	at       time.Time
}

// receiverMode is how a receiver behaves.
type receiverMode int

const (
	modeHealthy  receiverMode = iota
	modeFailing               // answers 500
	modeHanging               // takes the event, and answers late
	modeCrashing              // takes the event, and hangs up
	numModes
)

// newReceiver starts an application that nodes reach by a name, and over TLS, as they want it.
func newReceiver(n *network, s settings, region string) (*receiver, error) {
	host := region + ".example.com" // httptest has a certificate for it
	address, err := n.addService(host)
	if err != nil {
		return nil, err
	}
	r := &receiver{url: "https://" + host + "/", rng: newRand(s.seed, "receiver-"+region, 0)}
	server := httptest.NewUnstartedServer(r)
	_ = server.Listener.Close()
	if server.Listener, err = net.Listen("tcp", net.JoinHostPort(address, "443")); err != nil {
		return nil, err
	}
	server.StartTLS() // it ends with the run
	caFile := filepath.Join(s.dir, "receivers.pem")
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	if err := os.WriteFile(caFile, certificate, 0o600); err != nil {
		return nil, err
	}
	return r, os.Setenv("SSL_CERT_FILE", caFile) // the nodes inherit it
}

// subscribe makes the webhook.
func (r *receiver) subscribe(ctx context.Context, tc *testCluster, organization string) error {
	r.cluster = tc
	var created api.CreatedWebhook
	fields := map[string]any{"name": "chaos", "url": r.url}
	if err := tc.region.Admin(ctx, tc.region.Nodes[0], http.MethodPost, "/organizations/"+organization+"/webhooks", fields, &created); err != nil {
		return err
	}
	start, err := events.ParseCursor(created.Cursor)
	r.checker = deliveryChecker{organization: organization, start: start, feed: make(map[string]expectedEvent)}
	return err
}

// ServeHTTP takes an event, or does not.
func (r *receiver) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	body, err := io.ReadAll(request.Body)
	if err != nil {
		return
	}
	mode, pause := r.receive(delivery{request.Header.Get("Webhook-Id"), string(body), time.Now()})
	switch mode {
	case modeFailing:
		w.WriteHeader(http.StatusInternalServerError)
	case modeHanging:
		_ = sleep(request.Context(), pause)
	case modeCrashing:
		panic(http.ErrAbortHandler)
	}
}

// receive notes an event unless the receiver does not take it, and returns its mood and how long that lasts.
func (r *receiver) receive(d delivery) (receiverMode, time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if d.at.After(r.modeEnd) {
		r.mode = modeHealthy
		if !r.stopFailing && r.rng.IntN(2000) == 0 {
			r.mode, r.modeEnd = 1+receiverMode(r.rng.IntN(int(numModes-1))), d.at.Add(time.Duration(r.rng.IntN(3000))*time.Millisecond)
		}
	}
	if r.mode != modeFailing {
		r.arrived = append(r.arrived, d)
	}
	return r.mode, r.modeEnd.Sub(d.at)
}

// audit compares what came with the feed. The mirror reads that to its end in between, so that it has all that came.
func (r *receiver) audit(ctx context.Context, m *mirror) {
	r.mu.Lock()
	arrived := r.arrived
	r.arrived = nil
	r.mu.Unlock()
	m.catchUp(ctx)
	for _, d := range arrived {
		if err := r.checker.check(d); err != nil {
			r.cluster.recorder.violationf("WEBHOOK: %v", err)
		}
	}
}

// finish waits until everything has come.
func (r *receiver) finish(ctx context.Context, m *mirror) error {
	r.mu.Lock()
	r.stopFailing = true
	r.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, finishTimeout)
	defer cancel()
	for {
		r.audit(ctx, m)
		if len(r.checker.pending) == 0 {
			return nil
		}
		if sleep(ctx, 100*time.Millisecond) != nil {
			return fmt.Errorf("%d events did not come in %s, the first is %s", len(r.checker.pending), finishTimeout, r.checker.pending[0])
		}
	}
}

// finishTimeout is how long a webhook may take for what is left, when nothing is struck any more.
const finishTimeout = time.Minute

// deliveryChecker compares what comes to a webhook with the feed.
type deliveryChecker struct {
	organization string
	start        directory.EventPosition
	feed         map[string]expectedEvent // by id
	pending      []string                 // ids of those that did not come in their turn yet
	repeats      int
	lags         []time.Duration
}

// expectedEvent is an event that has to come.
type expectedEvent struct {
	hash   [sha256.Size]byte
	at     time.Time
	urgent bool // it may pass others, and comes again
}

// expect adds an event of the feed.
func (c *deliveryChecker) expect(e *api.Event) {
	if position, err := events.ParseCursor(e.ID); err != nil || e.Organization != c.organization || !c.start.Before(position) {
		return
	}
	body, _ := json.Marshal(e)
	urgent := e.Type == "user.deactivated" || e.Type == "user.deleted" || e.Type == "session.ended"
	c.feed[e.ID] = expectedEvent{sha256.Sum256(body), e.Time, urgent}
	c.pending = append(c.pending, e.ID)
}

// minRetainedEvents is how many events an organization's feed keeps at least.
const minRetainedEvents = 5000

// skipToSnapshot drops the events up to the position of a snapshot.needed. That event is justified only if the feed was full when it was
// sent. It may skip few events, because a webhook that has fallen behind continues at the oldest event, which expires next.
func (c *deliveryChecker) skipToSnapshot(got delivery) error {
	lost, err := events.ParseCursor(got.id)
	if err != nil {
		return err
	}
	c.pending = slices.DeleteFunc(c.pending, func(id string) bool {
		position, _ := events.ParseCursor(id)
		return !lost.Before(position)
	})
	retained := 0
	for retained < len(c.pending) && !c.feed[c.pending[retained]].at.After(got.at) {
		retained++
	}
	if retained < minRetainedEvents {
		return fmt.Errorf("a snapshot is needed already, although the feed keeps only %d events", retained)
	}
	return nil
}

// check says what is wrong with an event that came.
func (c *deliveryChecker) check(got delivery) error {
	if strings.Contains(got.body, `"type":"snapshot.needed"`) {
		return c.skipToSnapshot(got)
	}
	if _, id, early := strings.Cut(got.id, "~"); early { // under an id of its own; it comes again in its turn
		want, known := c.feed[id]
		if !known || !want.urgent || want.hash != sha256.Sum256([]byte(strings.Replace(got.body, got.id, id, 1))) {
			return fmt.Errorf("%s passed others: %s", got.id, got.body)
		}
		return nil
	}
	want, known := c.feed[got.id]
	index := slices.Index(c.pending, got.id)
	switch {
	case !known:
		return fmt.Errorf("the feed has no event %s: %s", got.id, got.body)
	case want.hash != sha256.Sum256([]byte(got.body)):
		return fmt.Errorf("the feed has another event %s: %s", got.id, got.body)
	case index < 0:
		c.repeats++
	default:
		skipped := c.pending[:index]
		c.pending = c.pending[index+1:]
		c.lags = append(c.lags, got.at.Sub(want.at))
		if len(skipped) > 0 {
			return fmt.Errorf("%s passed %d others, the first is %s", got.id, len(skipped), skipped[0])
		}
	}
	return nil
}
