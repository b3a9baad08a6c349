package jobs

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/emersion/go-smtp"

	"domicile/fsm/directory"
)

// greylist has the mail sink put one address off until a moment. It counts how often one is asked for that is not there.
func (w *testEnv) greylist(address string, until time.Time) (unknown *atomic.Int64) {
	unknown = new(atomic.Int64)
	w.sink.Reject = func(to string) *smtp.SMTPError {
		if to == "gone@acme.example" {
			unknown.Add(1)
			return &smtp.SMTPError{Code: 550, EnhancedCode: smtp.EnhancedCode{5, 1, 1}, Message: "no such person"}
		}
		if to != address || !w.Now().Before(until) {
			return nil
		}
		return &smtp.SMTPError{Code: 450, EnhancedCode: smtp.EnhancedCode{4, 2, 0}, Message: "greylisted"}
	}
	return unknown
}

// An address that the mail server puts off gets its mail when it is taken, and keeps neither another address of the same message
// nor another message waiting.
func TestOutbox_retriesGreylistedAddress(t *testing.T) {
	w := newTestEnv(t)
	unknown := w.greylist("ana@acme.example", w.Now().Add(5*time.Minute))
	defer w.startMailServer()()
	w.createOrganization("acme", "rosa@acme.example")
	w.createOrganization("beta", "bo@beta.example")
	o := w.newOutbox(nil)
	w.setBreakGlass("acme", "rosa@acme.example", "ana@acme.example", "gone@acme.example")
	w.setBreakGlass("beta", "bo@beta.example", "bea@beta.example")
	w.runOutbox(o)
	w.checkRecipients("at once", "bea@beta.example", "bo@beta.example", "rosa@acme.example")
	for range 12 * 60 {
		w.Advance(time.Second)
		w.runOutbox(o)
	}
	w.checkRecipients("after the greylisting", "ana@acme.example", "bea@beta.example", "bo@beta.example", "rosa@acme.example")
	if w.pendingMessages() != 1 || unknown.Load() != 1 {
		t.Errorf("%d messages wait, an unknown address was asked for %d times", w.pendingMessages(), unknown.Load())
	}
}

// Owners whose mail is put off hear of failures when it is taken, and the others at once.
func TestFailureNotifier_retriesGreylistedAddress(t *testing.T) {
	w := newTestEnv(t)
	w.greylist("rosa@acme.example", w.Now().Add(5*time.Minute))
	defer w.startMailServer()()
	w.createOrganization("acme", "rosa@acme.example")
	w.createOrganization("beta", "bo@beta.example")
	f := &failureNotifier{Deps: w.deps()}
	w.addFailures("acme", directory.SyncRow{})
	w.addFailures("beta", directory.SyncRow{})
	w.runNotifier(f)
	w.Advance(time.Minute)
	w.runNotifier(f)
	w.checkRecipients("at once", "bo@beta.example")
	for range 60 {
		w.Advance(jobPollInterval)
		w.runNotifier(f)
	}
	w.checkRecipients("after the greylisting", "bo@beta.example", "rosa@acme.example")
}

// startDisconnectingServer is a mail server that takes each letter and goes away without a word. It counts them.
func startDisconnectingServer(t *testing.T) (address string, received *atomic.Int64) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	received = new(atomic.Int64)
	serve := func(conn net.Conn) {
		defer conn.Close()
		fmt.Fprint(conn, "220 hello\r\n")
		for lines := bufio.NewScanner(conn); lines.Scan(); {
			if lines.Text() != "DATA" {
				fmt.Fprint(conn, "250 well\r\n")
				continue
			}
			fmt.Fprint(conn, "354 go on\r\n")
			for lines.Scan() && lines.Text() != "." {
			}
			received.Add(1)
			return
		}
	}
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go serve(conn)
		}
	}()
	return listener.Addr().String(), received
}

// Where the mail server does not say whether it took a notice, its reader gets it a few times at most, and not every few minutes.
func TestEmails_unconfirmedAreRarelyResent(t *testing.T) {
	w := newTestEnv(t)
	address, received := startDisconnectingServer(t)
	w.address = address
	w.createOrganization("acme", "rosa@acme.example")
	o, f := w.newOutbox(nil), &failureNotifier{Deps: w.deps()}
	w.setBreakGlass("acme", "rosa@acme.example", "ana@acme.example")
	w.addFailures("acme", directory.SyncRow{})
	for range 24 * 60 {
		w.Advance(time.Minute)
		w.runOutbox(o)
		w.runNotifier(f)
	}
	// Each at once and after 1, 2, 4 and 8 hours more.
	if n := received.Load(); n != 3*5 {
		t.Errorf("three mails were sent %d times in a day", n)
	}
}

// Somebody who had too many set-up mails just now gets the next one later; the mail server is well.
func TestOutbox_delaysRateLimitedEnrollmentEmail(t *testing.T) {
	err := directory.Errorf(directory.KindTooLarge, "email", "too many")
	w := newTestEnv(t)
	defer w.startMailServer()()
	w.createOrganization("acme", "rosa@acme.example")
	o := w.newOutbox(func(d *Deps) {
		d.Setup = func(_ context.Context, _ directory.OrganizationID, _ string) error { return err }
	})
	w.runOutbox(o)
	if w.pendingMessages() != 1 || o.queues[""].wait != 0 {
		t.Errorf("%d messages wait, the mail server is left alone for %v", w.pendingMessages(), o.queues[""].wait)
	}
}
