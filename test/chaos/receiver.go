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

	"domicile/events"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// receiver is an application that receives an organization's webhooks. It randomly returns errors, hangs, or crashes
// after accepting an event.
type receiver struct {
	cluster *testCluster
	url     string
	checker deliveryChecker // updated by each audit

	mu          sync.Mutex
	rng         *rand.Rand
	arrived     []delivery // deliveries since the last audit
	mode        receiverMode
	modeEnd     time.Time // when the current mode ends
	stopFailing bool      // if true, no more failures are simulated
}

// delivery is an event as it arrived at a receiver.
type delivery struct {
	id, body string
	at       time.Time
}

// receiverMode is the failure that a receiver currently simulates, if any.
type receiverMode int

const (
	modeHealthy  receiverMode = iota
	modeFailing               // responds with status 500
	modeHanging               // accepts the event and responds late
	modeCrashing              // accepts the event and closes the connection
	numModes
)

// newReceiver starts a receiver. It has a DNS name and uses TLS, because the nodes require both.
func newReceiver(n *network, s settings, region string) (*receiver, error) {
	host := region + ".example.com" // covered by httptest's certificate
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
	server.StartTLS() // runs until the process exits
	caFile := filepath.Join(s.dir, "receivers.pem")
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	if err := os.WriteFile(caFile, certificate, 0o600); err != nil {
		return nil, err
	}
	return r, os.Setenv("SSL_CERT_FILE", caFile) // the nodes inherit this variable
}

// subscribe creates a webhook that sends the organization's events to the receiver.
func (r *receiver) subscribe(ctx context.Context, tc *testCluster, organization string) error {
	r.cluster = tc
	var created api.CreatedWebhook
	fields := map[string]any{"name": "chaos", "url": r.url}
	if err := tc.region.CallAdmin(ctx, tc.region.Nodes[0], http.MethodPost, "/organizations/"+organization+"/webhooks",
		fields, &created); err != nil {
		return err
	}
	start, err := events.ParseCursor(created.Cursor)
	r.checker = deliveryChecker{organization: organization, start: start, feed: make(map[string]expectedEvent)}
	return err
}

// ServeHTTP handles a webhook request according to the receiver's current mode.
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

// receive records a delivery, unless the receiver is in modeFailing. It returns the current mode and how much longer
// that mode lasts.
func (r *receiver) receive(d delivery) (receiverMode, time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if d.at.After(r.modeEnd) {
		r.mode = modeHealthy
		if !r.stopFailing && r.rng.IntN(2000) == 0 {
			r.mode, r.modeEnd = 1+receiverMode(r.rng.IntN(int(numModes-1))), d.at.Add(
				time.Duration(r.rng.IntN(3000))*time.Millisecond)
		}
	}
	if r.mode != modeFailing {
		r.arrived = append(r.arrived, d)
	}
	return r.mode, r.modeEnd.Sub(d.at)
}

// audit compares the feed with the deliveries that arrived since the last audit. It collects the deliveries before it
// lets the mirror catch up, so that the mirror has seen every delivered event.
func (r *receiver) audit(ctx context.Context, m *mirror) {
	r.mu.Lock()
	arrived := r.arrived
	r.arrived = nil
	r.mu.Unlock()
	m.catchUp(ctx)
	for _, d := range arrived {
		if err := r.checker.check(d); err != nil {
			r.cluster.recorder.recordViolationf("WEBHOOK: %v", err)
		}
	}
}

// awaitAllDeliveries stops simulating failures and waits until all events have been delivered.
func (r *receiver) awaitAllDeliveries(ctx context.Context, m *mirror) error {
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
			return fmt.Errorf("%d events were not delivered within %s; the first is %s", len(r.checker.pending),
				finishTimeout, r.checker.pending[0])
		}
	}
}

// finishTimeout is how long a feed consumer may take to catch up after the last fault.
const finishTimeout = time.Minute

// deliveryChecker compares webhook deliveries with the feed.
type deliveryChecker struct {
	organization string
	start        directory.EventPosition
	feed         map[string]expectedEvent // by event ID
	pending      []string                 // IDs of events that have not yet been delivered in order
	repeats      int
	lags         []time.Duration
}

// expectedEvent is an event that the webhook must deliver.
type expectedEvent struct {
	hash   [sha256.Size]byte
	at     time.Time
	urgent bool // the event may be delivered early; if so, it is delivered again later, in order
}

// addExpectedEvent adds an event from the feed to the expected deliveries.
func (c *deliveryChecker) addExpectedEvent(e *api.Event) {
	if position, err := events.ParseCursor(e.ID); err != nil || e.Organization != c.organization || !c.start.Before(position) {
		return
	}
	body, _ := json.Marshal(e)
	urgent := e.Type == "user.deactivated" || e.Type == "user.deleted" || e.Type == "session.ended"
	c.feed[e.ID] = expectedEvent{sha256.Sum256(body), e.Time, urgent}
	c.pending = append(c.pending, e.ID)
}

// minRetainedEvents is the minimum number of events that an organization's feed retains.
const minRetainedEvents = 5000

// skipToSnapshot handles a snapshot.needed event by dropping all pending events up to that event's position. It returns
// an error unless the feed had reached its retention limit when the event was sent.
//
// It is normal for only a few events to be skipped: a webhook that has fallen behind resumes at the oldest retained
// event, which is about to expire.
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

// check records a delivery and returns an error if it is unexpected or out of order.
func (c *deliveryChecker) check(got delivery) error {
	if strings.Contains(got.body, `"type":"snapshot.needed"`) {
		return c.skipToSnapshot(got)
	}
	if _, id, early := strings.Cut(got.id, "~"); early {
		// This is an urgent event that was sent ahead of its turn under a different ID. It is sent again later, in
		// order.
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
