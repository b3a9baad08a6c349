package local

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/emersion/go-smtp"
	"github.com/prometheus/client_golang/prometheus"

	"domicile/fsm/directory"
	"domicile/mail"
	"domicile/mail/mailtest"
)

// mailServer lets codes go by a real mail server.
func (h *harness) mailServer(sink *mailtest.Sink) {
	h.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		h.Fatal(err)
	}
	server, done := sink.Server(), make(chan error, 1)
	go func() { done <- server.Serve(listener) }()
	h.Cleanup(func() { _, _ = server.Close(), listener.Close(); <-done })
	sender, err := mail.New(mail.Config{Server: listener.Addr().String(), Security: mail.None, From: "no-reply@eu.example.com", Now: h.Now})
	if err != nil {
		h.Fatal(err)
	}
	h.deps.Mail = sender.Send
}

func (h *harness) askCode(address string) (Cookie, error) {
	return h.MailCode(h.Context(), MailRequest{Email: address, Organization: "acme"})
}

// A mail server that is busy, or wants us to come back, gets the code again; one that knows nobody of that name does not.
func TestCode_mailedAgain(t *testing.T) {
	h := newHarness(t)
	var asked, unknown atomic.Int64
	sink := &mailtest.Sink{Refuse: func(to string) *smtp.SMTPError {
		if to == staffAddress {
			unknown.Add(1)
			return &smtp.SMTPError{Code: 550, EnhancedCode: smtp.EnhancedCode{5, 1, 1}, Message: "no such person"}
		}
		if asked.Add(1) <= 3 {
			return &smtp.SMTPError{Code: 450, EnhancedCode: smtp.EnhancedCode{4, 2, 0}, Message: "come back later"}
		}
		return nil
	}}
	h.mailServer(sink)
	h.queue.again = time.Millisecond
	if _, err := h.askCode(staffAddress); err != nil {
		t.Fatal(err)
	}
	cookie, err := h.askCode(guestAddress)
	if err != nil {
		t.Fatal(err)
	}
	h.queue.work.Wait()
	letters := sink.Letters()
	if len(letters) != 1 || asked.Load() != 4 || unknown.Load() != 1 {
		t.Fatalf("%d letters came, after %d tries; %d to somebody who is unknown", len(letters), asked.Load(), unknown.Load())
	}
	if _, err := h.CheckCode(t.Context(), visit(cookie), mailedCode.FindStringSubmatch(letters[0].Body)[1]); err != nil {
		t.Errorf("the code does not work: %v", err)
	}
}

// A code is mailed again as long as it works, and no longer; a node that stops does not wait for that.
func TestCode_mailedAsLongAsItWorks(t *testing.T) {
	for name, tc := range map[string]struct {
		stop   bool
		lasted time.Duration
	}{"to the end": {false, challengeLifetime}, "until the node stops": {true, 0}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				tries := 0
				s := &Service{queue: newMailQueue(), deps: Deps{
					Logger: silent(), Metrics: NewMetrics(prometheus.NewRegistry()),
					Mail: func(context.Context, mail.Letter) error { tries++; return errors.New("come back later") },
				}}
				began := time.Now()
				s.queue.enter()
				s.sendCode(t.Context(), mail.Letter{}, challengeLifetime)
				synctest.Wait()
				if tc.stop {
					s.Wait(t.Context())
				}
				s.queue.work.Wait()
				if lasted := time.Since(began); lasted != tc.lasted || !tc.stop && tries < 20 || len(s.queue.slots) != 0 {
					t.Errorf("%d tries in %v, %d letters are left", tries, lasted, len(s.queue.slots))
				}
			})
		})
	}
}

// Where no code can be mailed, the answer says so for known and unknown addresses alike, and no address's allowance is used up.
func TestCode_queueFull(t *testing.T) {
	h := newHarness(t)
	h.queue.slots = make(chan struct{}, 2)
	var once sync.Once
	open := make(chan struct{})
	deliver := h.deps.Mail
	h.deps.Mail = func(ctx context.Context, letter mail.Letter) error { <-open; return deliver(ctx, letter) }
	defer once.Do(func() { close(open) })
	for range 2 {
		if _, err := h.askCode(guestAddress); err != nil {
			t.Fatal(err)
		}
	}
	refused := func(when string) {
		t.Helper()
		for _, address := range []string{guestAddress, staffAddress, "nobody@acme.example"} {
			if _, err := h.askCode(address); classOf(err) != ClassMail {
				t.Errorf("%s: %s gets %v", when, address, err)
			}
		}
	}
	for range maxMails {
		refused("with a full queue")
	}
	once.Do(func() { close(open) })
	h.queue.work.Wait()
	h.mail()
	if _, err := h.askCode(staffAddress); err != nil {
		t.Errorf("afterwards: %v", err)
	}
	h.mailed(staffAddress)
	h.deps.Mail = nil
	refused("without a mail server")
}

// A mail server that looks at a set-up mail for longer than a request lasts is not cut off, and its caller hears how it is.
func TestMailSetup_slowMailServer(t *testing.T) {
	h := newHarness(t)
	open := make(chan struct{})
	deliver := h.deps.Mail
	h.deps.Mail = func(ctx context.Context, letter mail.Letter) error {
		select {
		case <-open:
			return deliver(ctx, letter)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	err := h.mailSetup(ctx, acme, guestAddress, "operator")
	if fault, ok := errors.AsType[*directory.Error](err); !ok || fault.Kind != directory.KindUnavailable || fault.Detail == "" {
		t.Errorf("the caller hears %v", err)
	}
	close(open)
	if letters := h.mail(); len(letters) != 1 {
		t.Errorf("%d letters came", len(letters))
	}
}

func silent() *slog.Logger { return slog.New(slog.DiscardHandler) }

func classOf(err error) Class {
	if refusal, ok := errors.AsType[*Refusal](err); ok {
		return refusal.Reason.Class()
	}
	return ClassInternal
}
