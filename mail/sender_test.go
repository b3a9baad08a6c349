package mail_test

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"html"
	"net"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/emersion/go-smtp"

	"domicile/internal/seal"
	"domicile/internal/ui"
	"domicile/mail"
	"domicile/mail/mailtest"
)

const sender = "Domicile <no-reply@us.example.com>"

var noon = time.Date(2026, 11, 22, 12, 0, 0, 0, time.UTC)

func testMessage() mail.Message {
	return mail.Message{
		ID: "sync-failures.1", To: "rosa@acme.example", Language: ui.New().Languages()[0], Subject: "A subject",
		Name: "Rosa Lind",
		Text: []string{"One line.", "Another."}, Reason: "You own it.",
	}
}

// newTLSConfig returns a TLS configuration with a certificate for example.com and 127.0.0.1, and a pool that trusts the
// certificate.
func newTLSConfig() (*tls.Config, *x509.CertPool) {
	server := httptest.NewUnstartedServer(nil)
	server.StartTLS()
	defer server.Close()
	pool := x509.NewCertPool()
	pool.AddCert(server.Certificate())
	return &tls.Config{Certificates: server.TLS.Certificates}, pool
}

// startSMTPServer starts an SMTP server and returns its listen address.
func startSMTPServer(t *testing.T, server *smtp.Server, implicit bool) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := listener.Addr().String()
	if implicit {
		listener = tls.NewListener(listener, server.TLSConfig)
	}
	done := make(chan error, 1)
	go func() { done <- server.Serve(listener) }()
	t.Cleanup(func() {
		_ = errors.Join(server.Close(), listener.Close())
		<-done
	}) // the cleanup closes the listener as well as the server, because Serve may not have started yet
	return address
}

func newSender(t *testing.T, config mail.Config) *mail.Sender {
	t.Helper()
	config.From, config.Now = sender, func() time.Time { return noon }
	s, err := mail.New(config)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestSend_deliversInEachSecurityMode(t *testing.T) {
	settings, pool := newTLSConfig()
	for _, mode := range []mail.Security{mail.StartTLS, mail.Implicit, mail.None} {
		t.Run(string(mode), func(t *testing.T) {
			sink := &mailtest.Sink{}
			config := mail.Config{Security: mode, RootCAs: pool}
			if mode != mail.None {
				sink.Login = func(username, password string) bool { return username == "domicile" && password == "s3cret" }
				config.Username, config.Password = "domicile", seal.NewSecret("s3cret")
			}
			server := sink.Server()
			server.TLSConfig = settings
			config.Server = startSMTPServer(t, server, mode == mail.Implicit)
			if err := newSender(t, config).Send(t.Context(), testMessage()); err != nil {
				t.Fatal(err)
			}
			letters := sink.Messages()
			if len(letters) != 1 {
				t.Fatalf("%d emails arrived, want 1", len(letters))
			}
			l := letters[0]
			if l.From != "no-reply@us.example.com" || !slices.Equal(l.To, []string{"rosa@acme.example"}) ||
				l.Subject != "A subject" ||
				l.Body != "Hello Rosa Lind,\n\nOne line.\n\nAnother.\n\n-- \nYou own it.\nDomicile\n" ||
				!strings.Contains(l.HTML, ">Another.</p>") {
				t.Errorf("received %+v", l)
			}
			for name, want := range map[string]string{
				"From": `"Domicile" <no-reply@us.example.com>`, "To": "<rosa@acme.example>",
				"Date":       "Sun, 22 Nov 2026 12:00:00 +0000",
				"Message-Id": "<sync-failures.1@us.example.com>", "Auto-Submitted": "auto-generated",
				"Content-Type": `multipart/alternative; boundary="=_part"`,
			} {
				if got := l.Header.Get(name); got != want {
					t.Errorf("%s is %q, want %q", name, got, want)
				}
			}
		})
	}
}

// Email content cannot inject another message, recipient or header. Every string is escaped and stays on one line.
func TestSend_preventsInjection(t *testing.T) {
	sink := &mailtest.Sink{}
	s := newSender(t, mail.Config{Security: mail.None, Server: startSMTPServer(t, sink.Server(), false)})
	const name = "Eve\r\n.\r\n--=_part\r\nContent-Type: text/html\r\n\r\n<script>alert(1)</script><a href=\"https://evil.example\">\u202e\xff & Sons"
	nasty := testMessage()
	nasty.Subject = "hello\r\nBcc: mallory@evil.example\r\n\r\nbody\x00 é \u2028"
	nasty.Name, nasty.Text, nasty.Code, nasty.TextAfterButton, nasty.Reason = name, []string{name, strings.Repeat("long ",
		1000)}, name, []string{name}, name
	nasty.Facts = []mail.Fact{{Title: name, Text: name}}
	nasty.Button = mail.Button{Title: name, URL: "javascript:alert(1)"}
	if err := s.Send(t.Context(), nasty); err != nil {
		t.Fatal(err)
	}
	letters := sink.Messages()
	if len(letters) != 1 || len(letters[0].To) != 1 {
		t.Fatalf("received %+v", letters)
	}
	l := letters[0]
	if l.Header.Get("Bcc") != "" || len(l.Header) != 8 || !strings.HasPrefix(l.Subject, "hello  Bcc: mallory@evil.example") {
		t.Errorf("headers are %v, the subject %q", l.Header, l.Subject)
	}
	const sanitized = "Eve  .  --=_part  Content-Type: text/html    <script>alert(1)</script><a href=\"https://evil.example\"> \ufffd & Sons"
	if n := strings.Count(l.Body, sanitized); n != 8 || strings.Contains(l.Body, "\r") {
		t.Errorf("the text has the name %d times:\n%q", n, l.Body)
	}
	if n := strings.Count(l.HTML, html.EscapeString(sanitized)); n != 8 {
		t.Errorf("the HTML has the name %d times:\n%s", n, l.HTML)
	}
	for _, forbidden := range []string{"<script", "javascript:", `<a href="https://evil`, "\u202e"} {
		if strings.Contains(l.HTML, forbidden) {
			t.Errorf("the HTML has %q:\n%s", forbidden, l.HTML)
		}
	}
}

func TestSend_rejectsInvalidAddresses(t *testing.T) {
	s := newSender(t, mail.Config{Security: mail.None, Server: "127.0.0.1:1"}) // never contacted
	for _, to := range []string{
		"", "rosa", "rosa@", "@acme.example", "a@b.example, c@d.example", "Rosa <rosa@acme.example>",
		"rosa@acme.example\r\nDATA",
		"<rosa@acme.example>", "rosa @acme.example", "rosa@acme.example>", "\"a\r\nb\"@acme.example", "rosa@acme.example ",
	} {
		l := testMessage()
		l.To = to
		if err := s.Send(t.Context(), l); !errors.Is(err, mail.ErrRejected) {
			t.Errorf("%q: %v", to, err)
		}
	}
	l := testMessage()
	l.ID = "a>\r\nBcc: x"
	if err := s.Send(t.Context(), l); !errors.Is(err, mail.ErrRejected) {
		t.Errorf("invalid ID: %v", err)
	}
}

func TestSend_reportsFailuresWithoutPersonalData(t *testing.T) {
	settings, pool := newTLSConfig()
	replyWith := func(code int) func(string) *smtp.SMTPError {
		return func(to string) *smtp.SMTPError {
			return &smtp.SMTPError{Code: code, EnhancedCode: smtp.EnhancedCode{code / 100, 1, 1}, Message: "no " + to}
		}
	}
	plain := func(refuse func(string) *smtp.SMTPError) string {
		return startSMTPServer(t, (&mailtest.Sink{Reject: refuse}).Server(), false)
	}
	locked := (&mailtest.Sink{Login: func(string, string) bool { return false }}).Server()
	locked.TLSConfig = settings
	unnamed := (&mailtest.Sink{}).Server()
	unnamed.TLSConfig = settings
	ascii := (&mailtest.Sink{}).Server()
	ascii.EnableSMTPUTF8 = false
	for name, tc := range map[string]struct {
		config   mail.Config
		to       string
		rejected bool
		want     string
	}{
		"unknown recipient": {mail.Config{Security: mail.None, Server: plain(replyWith(550))}, "", true, "550 5.1.1"},
		"temporary failure": {mail.Config{Security: mail.None, Server: plain(replyWith(450))}, "", false, "450 4.1.1"},
		"connection refused": {
			mail.Config{Security: mail.None, Server: unusedListenAddress(t)}, "", false, "connect to the mail server",
		},
		"no STARTTLS": {mail.Config{Security: mail.StartTLS, Server: plain(nil)}, "", false, "STARTTLS"},
		"unknown authority": {
			mail.Config{Security: mail.StartTLS, Server: startSMTPServer(t, unnamed, false)}, "", false, "certificate",
		},
		"wrong password": {mail.Config{
			Security: mail.StartTLS, RootCAs: pool,
			Server: startSMTPServer(t, locked, false), Username: "u",
			Password: seal.NewSecret("p4ssword"),
		}, "", false,
			"authenticate with the mail server: the mail server responded with 535"},
		"ASCII only": {
			mail.Config{Security: mail.None, Server: startSMTPServer(t, ascii, false)}, "rösa@acme.example", true, "ASCII",
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := testMessage()
			if tc.to != "" {
				l.To = tc.to
			}
			err := newSender(t, tc.config).Send(t.Context(), l)
			if err == nil || errors.Is(err, mail.ErrRejected) != tc.rejected || !strings.Contains(err.Error(), tc.want) {
				t.Errorf("error is %v, want %q, rejected %t", err, tc.want, tc.rejected)
			}
			if err != nil && (strings.Contains(err.Error(), "rosa") || strings.Contains(err.Error(), "p4ssword")) {
				t.Errorf("the error contains a name or a secret: %v", err)
			}
		})
	}
}

// unusedListenAddress returns a loopback address that nothing listens on.
func unusedListenAddress(t *testing.T) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	return listener.Addr().String()
}

// If the server stops responding at any step, Send returns as soon as its context is done.
func TestSend_returnsWhenContextIsCanceled(t *testing.T) {
	replies := []string{"220 hello\r\n", "250 hello\r\n", "250 sender\r\n", "250 recipient\r\n", "354 go on\r\n", ""}
	for step := range replies {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		var silent atomic.Bool
		go func() {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			defer conn.Close()
			lines := bufio.NewScanner(conn)
			for i, reply := range replies {
				if i == step {
					silent.Store(true)
					cancel()
				} else if !silent.Load() {
					fmt.Fprint(conn, reply)
				}
				if !lines.Scan() {
					return
				}
			}
		}()
		err = newSender(t, mail.Config{Security: mail.None, Server: listener.Addr().String()}).Send(ctx, testMessage())
		if !errors.Is(err, context.Canceled) {
			t.Errorf("silent at step %d: %v", step, err)
		}
		cancel()
		_ = listener.Close()
	}
}

func TestNew_rejectsInvalidConfig(t *testing.T) {
	good := mail.Config{Server: "mail.example.com:587", Security: mail.StartTLS, From: sender}
	for name, change := range map[string]func(*mail.Config){
		"no port":               func(c *mail.Config) { c.Server = "mail.example.com" },
		"no host":               func(c *mail.Config) { c.Server = ":25" },
		"unknown security mode": func(c *mail.Config) { c.Security = "tls" },
		"no sender":             func(c *mail.Config) { c.From = "" },
		"two senders":           func(c *mail.Config) { c.From = "a@x.example, b@x.example" },
		"password in the clear": func(c *mail.Config) { c.Security, c.Username = mail.None, "u" },
	} {
		c := good
		change(&c)
		if _, err := mail.New(c); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
	if _, err := mail.New(good); err != nil {
		t.Error(err)
	}
}

// FuzzMessage_injection checks that no input produces an additional email, recipient or header.
func FuzzMessage_injection(f *testing.F) {
	f.Add("rosa@acme.example", "subject", "text\n.\n")
	f.Add("a\r\n@b.example", "s\r\nBcc: x@y.example", "\r\n.\r\nQUIT\r\n")
	f.Fuzz(func(t *testing.T, to, subject, text string) {
		sink := &mailtest.Sink{}
		s := newSender(t, mail.Config{Security: mail.None, Server: startSMTPServer(t, sink.Server(), false)})
		err := s.Send(t.Context(), mail.Message{
			ID: "1", To: to, Language: ui.New().Languages()[0], Subject: subject, Text: []string{text},
		})
		letters := sink.Messages()
		if err != nil && len(letters) != 0 || err == nil && (len(letters) != 1 || len(letters[0].Header) != 8 ||
			!slices.Equal(letters[0].To, []string{to})) {
			t.Errorf("%v, received %+v", err, letters)
		}
	})
}

// Send classifies each SMTP error as temporary or permanent, and as affecting one email or all emails.
func TestSend_classifiesResponses(t *testing.T) {
	kinds := []error{mail.ErrRejected, mail.ErrDenied, mail.ErrDeferred, mail.ErrUnconfirmed}
	for _, tc := range []struct {
		code     int
		enhanced smtp.EnhancedCode
		want     error // nil for a temporary failure of the whole server
	}{
		{450, smtp.EnhancedCode{4, 2, 0}, mail.ErrDeferred}, // greylisting
		{451, smtp.EnhancedCode{4, 7, 1}, mail.ErrDeferred}, // greylisting, with the code that some other servers use
		{452, smtp.EnhancedCode{4, 2, 2}, mail.ErrDeferred}, // a full mailbox
		{452, smtp.EnhancedCode{4, 3, 1}, nil},              // a full disk
		{432, smtp.EnhancedCode{4, 3, 2}, nil},              // too many connections
		{421, smtp.EnhancedCode{4, 7, 0}, nil},              // the server is closing the connection
		{530, smtp.EnhancedCode{5, 7, 0}, mail.ErrDenied},   // authentication required
		{550, smtp.EnhancedCode{5, 1, 1}, mail.ErrRejected},
	} {
		sink := &mailtest.Sink{Reject: func(string) *smtp.SMTPError {
			return &smtp.SMTPError{Code: tc.code, EnhancedCode: tc.enhanced, Message: "no"}
		}}
		err := newSender(t,
			mail.Config{Security: mail.None, Server: startSMTPServer(t, sink.Server(), false)}).Send(t.Context(),
			testMessage())
		if err == nil {
			t.Errorf("%d: the email was accepted", tc.code)
		}
		for _, kind := range kinds {
			if errors.Is(err, kind) != (kind == tc.want) {
				t.Errorf("%d %v is classified as %v, want %v", tc.code, tc.enhanced, err, tc.want)
			}
		}
	}
}

// Concurrent calls to Send stay within the connection limit, and all emails arrive.
func TestSend_limitsConcurrentConnections(t *testing.T) {
	const count = 20
	var open, peak atomic.Int64
	sink := &mailtest.Sink{Reject: func(string) *smtp.SMTPError {
		peak.Store(max(peak.Load(), open.Add(1)))
		time.Sleep(time.Millisecond)
		open.Add(-1)
		return nil
	}}
	s := newSender(t, mail.Config{Security: mail.None, Server: startSMTPServer(t, sink.Server(), false)})
	var wg sync.WaitGroup
	for range count {
		wg.Go(func() {
			if err := s.Send(t.Context(), testMessage()); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	if n := len(sink.Messages()); n != count || peak.Load() > mail.MaxConnections {
		t.Errorf("%d emails arrived over %d concurrent connections", n, peak.Load())
	}
}
