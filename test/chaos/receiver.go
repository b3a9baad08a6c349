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
	side *side
	url  string
	post deliveries // judged at each audit

	mu      sync.Mutex
	rng     *rand.Rand
	arrived []letter // since the last audit
	mood    mood
	until   time.Time // when the mood is over
	calm    bool      // it is well from now on
}

// letter is an event as it came to a receiver.
type letter struct {
	id, text string
	at       time.Time
}

// mood is how a receiver behaves.
type mood int

const (
	well     mood = iota
	failing       // answers 500
	hanging       // takes the event, and answers late
	crashing      // takes the event, and hangs up
	moods
)

// newReceiver starts an application that nodes reach by a name, and over TLS, as they want it.
func newReceiver(n *network, s settings, region string) (*receiver, error) {
	host := region + ".example.com" // httptest has a certificate for it
	address, err := n.addService(host)
	if err != nil {
		return nil, err
	}
	r := &receiver{url: "https://" + host + "/", rng: random(s.seed, "receiver-"+region, 0)}
	server := httptest.NewUnstartedServer(r)
	_ = server.Listener.Close()
	if server.Listener, err = net.Listen("tcp", net.JoinHostPort(address, "443")); err != nil {
		return nil, err
	}
	server.StartTLS() // it ends with the run
	authority := filepath.Join(s.dir, "receivers.pem")
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	if err := os.WriteFile(authority, certificate, 0o600); err != nil {
		return nil, err
	}
	return r, os.Setenv("SSL_CERT_FILE", authority) // the nodes inherit it
}

// subscribe makes the webhook.
func (r *receiver) subscribe(ctx context.Context, s *side, organization string) error {
	r.side = s
	var made api.CreatedWebhook
	fields := map[string]any{"name": "chaos", "url": r.url}
	if err := s.region.Admin(ctx, s.region.Nodes[0], http.MethodPost, "/organizations/"+organization+"/webhooks", fields, &made); err != nil {
		return err
	}
	began, err := events.ParseCursor(made.Cursor)
	r.post = deliveries{organization: organization, began: began, feed: make(map[string]sent)}
	return err
}

// ServeHTTP takes an event, or does not.
func (r *receiver) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	body, err := io.ReadAll(request.Body)
	if err != nil {
		return
	}
	mood, pause := r.feel(letter{request.Header.Get("Webhook-Id"), string(body), time.Now()})
	switch mood {
	case failing:
		w.WriteHeader(http.StatusInternalServerError)
	case hanging:
		_ = rest(request.Context(), pause)
	case crashing:
		panic(http.ErrAbortHandler)
	}
}

// feel notes an event unless the receiver does not take it, and returns its mood and how long that lasts.
func (r *receiver) feel(l letter) (mood, time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if l.at.After(r.until) {
		r.mood = well
		if !r.calm && r.rng.IntN(2000) == 0 {
			r.mood, r.until = 1+mood(r.rng.IntN(int(moods-1))), l.at.Add(time.Duration(r.rng.IntN(3000))*time.Millisecond)
		}
	}
	if r.mood != failing {
		r.arrived = append(r.arrived, l)
	}
	return r.mood, r.until.Sub(l.at)
}

// audit compares what came with the feed. The mirror reads that to its end in between, so that it has all that came.
func (r *receiver) audit(ctx context.Context, m *mirror) {
	r.mu.Lock()
	arrived := r.arrived
	r.arrived = nil
	r.mu.Unlock()
	m.catchUp(ctx)
	for _, l := range arrived {
		if err := r.post.take(l); err != nil {
			r.side.score.fault("WEBHOOK: %v", err)
		}
	}
}

// finish waits until everything has come.
func (r *receiver) finish(ctx context.Context, m *mirror) error {
	r.mu.Lock()
	r.calm = true
	r.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, finishTimeout)
	defer cancel()
	for {
		r.audit(ctx, m)
		if len(r.post.due) == 0 {
			return nil
		}
		if rest(ctx, 100*time.Millisecond) != nil {
			return fmt.Errorf("%d events did not come in %s, the first is %s", len(r.post.due), finishTimeout, r.post.due[0])
		}
	}
}

// finishTimeout is how long a webhook may take for what is left, when nothing is struck any more.
const finishTimeout = time.Minute

// deliveries compares what comes to a webhook with the feed.
type deliveries struct {
	organization string
	began        directory.EventPosition
	feed         map[string]sent // by id
	due          []string        // ids of those that did not come in their turn yet
	repeats      int
	lags         []time.Duration
}

// sent is an event that has to come.
type sent struct {
	text   [sha256.Size]byte
	at     time.Time
	urgent bool // it may pass others, and comes again
}

// tell adds an event of the feed.
func (d *deliveries) tell(e *api.Event) {
	if place, err := events.ParseCursor(e.ID); err != nil || e.Organization != d.organization || !d.began.Before(place) {
		return
	}
	text, _ := json.Marshal(e)
	urgent := e.Type == "user.deactivated" || e.Type == "user.deleted" || e.Type == "session.ended"
	d.feed[e.ID] = sent{sha256.Sum256(text), e.Time, urgent}
	d.due = append(d.due, e.ID)
}

// minKept is how many events an organization's feed keeps at least.
const minKept = 5000

// passOver drops the events up to the position of a snapshot.needed. That event is justified only if the feed was full when it was
// sent. It may skip few events, because a webhook that has fallen behind continues at the oldest event, which expires next.
func (d *deliveries) passOver(l letter) error {
	lost, err := events.ParseCursor(l.id)
	if err != nil {
		return err
	}
	d.due = slices.DeleteFunc(d.due, func(due string) bool {
		place, _ := events.ParseCursor(due)
		return !lost.Before(place)
	})
	kept := 0
	for kept < len(d.due) && !d.feed[d.due[kept]].at.After(l.at) {
		kept++
	}
	if kept < minKept {
		return fmt.Errorf("a snapshot is needed already, although the feed keeps only %d events", kept)
	}
	return nil
}

// take says what is wrong with an event that came.
func (d *deliveries) take(l letter) error {
	if strings.Contains(l.text, `"type":"snapshot.needed"`) {
		return d.passOver(l)
	}
	if _, id, passed := strings.Cut(l.id, "~"); passed { // under an id of its own; it comes again in its turn
		due, known := d.feed[id]
		if !known || !due.urgent || due.text != sha256.Sum256([]byte(strings.Replace(l.text, l.id, id, 1))) {
			return fmt.Errorf("%s passed others: %s", l.id, l.text)
		}
		return nil
	}
	due, known := d.feed[l.id]
	turn := slices.Index(d.due, l.id)
	switch {
	case !known:
		return fmt.Errorf("the feed has no event %s: %s", l.id, l.text)
	case due.text != sha256.Sum256([]byte(l.text)):
		return fmt.Errorf("the feed has another event %s: %s", l.id, l.text)
	case turn < 0:
		d.repeats++
	default:
		late := d.due[:turn]
		d.due = d.due[turn+1:]
		d.lags = append(d.lags, l.at.Sub(due.at))
		if len(late) > 0 {
			return fmt.Errorf("%s passed %d others, the first is %s", l.id, len(late), late[0])
		}
	}
	return nil
}
