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

// greylistRecipient makes the mail sink defer emails to one recipient until the given time. The sink also rejects
// gone@acme.example as unknown. The returned counter tracks the delivery attempts to that unknown recipient.
func (env *testEnv) greylistRecipient(address string, until time.Time) (unknown *atomic.Int64) {
	unknown = new(atomic.Int64)
	env.sink.Reject = func(to string) *smtp.SMTPError {
		if to == "gone@acme.example" {
			unknown.Add(1)
			return &smtp.SMTPError{Code: 550, EnhancedCode: smtp.EnhancedCode{5, 1, 1}, Message: "no such person"}
		}
		if to != address || !env.Now().Before(until) {
			return nil
		}
		return &smtp.SMTPError{Code: 450, EnhancedCode: smtp.EnhancedCode{4, 2, 0}, Message: "greylisted"}
	}
	return unknown
}

// A deferred email is delivered once the mail server accepts it. Meanwhile, it does not delay other recipients or other
// messages.
func TestOutbox_retriesGreylistedAddress(t *testing.T) {
	env := newTestEnv(t)
	unknown := env.greylistRecipient("ana@acme.example", env.Now().Add(5*time.Minute))
	defer env.startMailServer()()
	env.createOrganization("acme", "rosa@acme.example")
	env.createOrganization("beta", "bo@beta.example")
	o := env.newOutbox(nil)
	env.setBreakGlassEmails("acme", "rosa@acme.example", "ana@acme.example", "gone@acme.example")
	env.setBreakGlassEmails("beta", "bo@beta.example", "bea@beta.example")
	env.runOutbox(o)
	env.checkRecipients("at once", "bea@beta.example", "bo@beta.example", "rosa@acme.example")
	for range 12 * 60 {
		env.Advance(time.Second)
		env.runOutbox(o)
	}
	env.checkRecipients("after the greylisting", "ana@acme.example", "bea@beta.example", "bo@beta.example", "rosa@acme.example")
	if env.countPendingMessages() != 1 || unknown.Load() != 1 {
		t.Errorf("%d messages are pending, and the unknown address was tried %d times", env.countPendingMessages(),
			unknown.Load())
	}
}

// If the mail server defers the email to one owner, that email is retried until it is accepted. Other owners are
// notified immediately.
func TestFailureNotifier_retriesGreylistedAddress(t *testing.T) {
	env := newTestEnv(t)
	env.greylistRecipient("rosa@acme.example", env.Now().Add(5*time.Minute))
	defer env.startMailServer()()
	env.createOrganization("acme", "rosa@acme.example")
	env.createOrganization("beta", "bo@beta.example")
	f := &failureNotifier{Deps: env.deps()}
	env.addFailures("acme", directory.SyncRow{})
	env.addFailures("beta", directory.SyncRow{})
	env.runNotifier(f)
	env.Advance(time.Minute)
	env.runNotifier(f)
	env.checkRecipients("at once", "bo@beta.example")
	for range 60 {
		env.Advance(jobPollInterval)
		env.runNotifier(f)
	}
	env.checkRecipients("after the greylisting", "bo@beta.example", "rosa@acme.example")
}

// startDisconnectingServer starts a mail server that reads each email and then disconnects without confirming receipt.
// It returns the server's address and a counter of received emails.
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

// If the mail server does not confirm an email, the email is resent only a few times a day, not every few minutes.
func TestEmails_limitRetriesOfUnconfirmedDeliveries(t *testing.T) {
	env := newTestEnv(t)
	address, received := startDisconnectingServer(t)
	env.address = address
	env.createOrganization("acme", "rosa@acme.example")
	o, f := env.newOutbox(nil), &failureNotifier{Deps: env.deps()}
	env.setBreakGlassEmails("acme", "rosa@acme.example", "ana@acme.example")
	env.addFailures("acme", directory.SyncRow{})
	for range 24 * 60 {
		env.Advance(time.Minute)
		env.runOutbox(o)
		env.runNotifier(f)
	}
	// Each email is sent immediately and after delays of 1, 2, 4 and 8 hours.
	if n := received.Load(); n != 3*5 {
		t.Errorf("three emails were sent a total of %d times in a day", n)
	}
}

// If a recipient has recently received too many enrollment emails, the next one is delayed. This does not trigger a
// backoff for the whole mail server.
func TestOutbox_delaysRateLimitedEnrollmentEmail(t *testing.T) {
	err := directory.Errorf(directory.KindTooLarge, "email", "too many")
	env := newTestEnv(t)
	defer env.startMailServer()()
	env.createOrganization("acme", "rosa@acme.example")
	o := env.newOutbox(func(d *Deps) {
		d.Setup = func(_ context.Context, _ directory.OrganizationID, _ string) error { return err }
	})
	env.runOutbox(o)
	if env.countPendingMessages() != 1 || o.queues[""].wait != 0 {
		t.Errorf("%d messages are pending, and the mail server backoff is %v", env.countPendingMessages(), o.queues[""].wait)
	}
}
