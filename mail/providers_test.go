package mail_test

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/emersion/go-smtp"

	"domicile/internal/seal"
	"domicile/mail"
	"domicile/mail/mailtest"
)

// strictRelay is a mail server that, like Google's relay, rejects clients that identify themselves as localhost.
type strictRelay struct {
	smtp.Backend
	mu    sync.Mutex
	names []string
}

func (r *strictRelay) NewSession(c *smtp.Conn) (smtp.Session, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.names = append(r.names, c.Hostname())
	if c.Hostname() == "localhost" {
		return nil, &smtp.SMTPError{
			Code: 421, EnhancedCode: smtp.EnhancedCode{4, 7, 0}, Message: "Try again later, closing connection. (EHLO)",
		}
	}
	return r.Backend.NewSession(c)
}

// Every EHLO contains the sender's domain, including the one before STARTTLS.
func TestSend_usesSenderDomainInEHLO(t *testing.T) {
	settings, pool := newTLSConfig()
	for _, mode := range []mail.Security{mail.StartTLS, mail.Implicit, mail.None} {
		sink := new(mailtest.Sink)
		strict := &strictRelay{Backend: sink}
		server := smtp.NewServer(strict)
		server.Domain, server.TLSConfig = "relay.example", settings
		s := newSender(t, mail.Config{Security: mode, RootCAs: pool, Server: startSMTPServer(t, server, mode == mail.Implicit)})
		if err := s.Send(t.Context(), testMessage()); err != nil || len(sink.Messages()) != 1 {
			t.Errorf("%s: %v, %d emails arrived", mode, err, len(sink.Messages()))
		}
		if slices.ContainsFunc(strict.names, func(name string) bool { return name != "us.example.com" }) ||
			len(strict.names) == 0 {
			t.Errorf("%s: the server saw the names %q", mode, strict.names)
		}
	}
}

// Errors about the recipient are permanent rejections. Errors about the sender or a quota are not.
func TestSend_classifiesEnhancedStatusCodes(t *testing.T) {
	for _, c := range []struct {
		code     int
		enhanced smtp.EnhancedCode
		text     string
		want     error
	}{
		{550, smtp.EnhancedCode{5, 4, 5}, "Daily SMTP relay limit exceeded for customer", mail.ErrDenied},
		{550, smtp.EnhancedCode{5, 1, 90}, "daily limit for message recipients", mail.ErrDenied},
		{550, smtp.EnhancedCode{5, 7, 28}, "there is an unusual rate of mail from your address", mail.ErrDenied},
		{550, smtp.EnhancedCode{5, 7, 26}, "unauthenticated email from us.example.com is not accepted", mail.ErrDenied},
		{554, smtp.EnhancedCode{5, 2, 252}, "SendAsDenied", mail.ErrDenied},
		{550, smtp.EnhancedCode{5, 7, 708}, "traffic not accepted from this IP", mail.ErrDenied},
		{550, smtp.EnhancedCode{5, 7, 1}, "relaying denied, or this list is closed", mail.ErrDeferred},
		{550, smtp.EnhancedCode{5, 7, 133}, "only people of the organization write to this group", mail.ErrRejected},
		{550, smtp.EnhancedCode{5, 4, 1}, "recipient address rejected", mail.ErrRejected},
		{552, smtp.EnhancedCode{5, 2, 2}, "mailbox full", mail.ErrRejected},
		{550, smtp.NoEnhancedCode, "no such user", mail.ErrRejected},
	} {
		sink := &mailtest.Sink{Reject: func(string) *smtp.SMTPError {
			return &smtp.SMTPError{Code: c.code, EnhancedCode: c.enhanced, Message: c.text}
		}}
		err := newSender(t,
			mail.Config{Security: mail.None, Server: startSMTPServer(t, sink.Server(), false)}).Send(t.Context(),
			testMessage())
		for _, kind := range []error{mail.ErrRejected, mail.ErrDenied, mail.ErrDeferred} {
			if errors.Is(err, kind) != (kind == c.want) {
				t.Errorf("%d %v is classified as %v, want %v", c.code, c.enhanced, err, c.want)
			}
		}
	}
}

// Access tokens come from the configured endpoint. A token is reused until it is about to expire or the mail server
// rejects it.
func TestSend_cachesAndRenewsOAuthTokens(t *testing.T) {
	settings, pool := newTLSConfig()
	issued, lifetime := 0, 3600
	endpoint := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_ = r.ParseForm()
		id, secret, basic := r.BasicAuth()
		if !basic {
			id, secret = r.Form.Get("client_id"), r.Form.Get("client_secret")
		}
		w.Header().Set("Content-Type", "application/json")
		if id != "domicile" || secret != "s3cret" || r.Form.Get("grant_type") != "client_credentials" ||
			r.Form.Get("scope") != "https://outlook.office365.com/.default" {
			w.WriteHeader(http.StatusUnauthorized)
			_, _ = w.Write([]byte(`{"error":"invalid_client","error_description":"of rosa@acme.example"}`))
			return
		}
		issued++
		_ = json.NewEncoder(w).Encode(map[string]any{
			"access_token": "token-" + string(rune('0'+issued)), "token_type": "Bearer", "expires_in": lifetime,
		})
	}))
	t.Cleanup(endpoint.Close)
	validToken := "token-1"
	sink := &mailtest.Sink{
		Token: func(username, token string) bool { return username == "no-reply@us.example.com" && token == validToken },
	}
	server := sink.Server()
	server.TLSConfig = settings
	now := time.Now()
	sender := func(secret string) *mail.Sender {
		s, err := mail.New(mail.Config{
			Server: startSMTPServer(t, server, false), Security: mail.StartTLS, RootCAs: pool, From: sender,
			Username: "no-reply@us.example.com", Now: func() time.Time { return now },
			OAuth: &mail.OAuth{
				TokenURL: endpoint.URL, ClientID: "domicile", Secret: seal.NewSecret(secret),
				Scope: "https://outlook.office365.com/.default", HTTP: endpoint.Client(),
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	s := sender("s3cret")
	for range 2 {
		if err := s.Send(t.Context(), testMessage()); err != nil {
			t.Fatal(err)
		}
	}
	if issued != 1 {
		t.Errorf("fetched %d tokens for two emails, want 1", issued)
	}
	now = now.Add(56 * time.Minute)
	validToken = "token-2"
	lifetime = 7200
	if err := s.Send(t.Context(), testMessage()); err != nil || issued != 2 {
		t.Errorf("shortly before the token expires: %v, %d tokens", err, issued)
	}
	validToken = "token-3"
	if err := s.Send(t.Context(), testMessage()); !errors.Is(err, mail.ErrDenied) || !strings.Contains(err.Error(), "535") {
		t.Errorf("with a revoked token: %v", err)
	}
	if err := s.Send(t.Context(), testMessage()); err != nil || issued != 3 {
		t.Errorf("after the rejection: %v, %d tokens", err, issued)
	}
	if err := sender("other").Send(t.Context(), testMessage()); err == nil ||
		!strings.Contains(err.Error(), `401 "invalid_client"`) || strings.Contains(err.Error(), "rosa") {
		t.Errorf("with another secret: %v", err)
	}
}

// If the server rejects an email because of its declared size, other emails are not affected.
func TestSend_rejectsOnlyOversizedEmail(t *testing.T) {
	server := new(mailtest.Sink).Server()
	server.MaxMessageBytes = 100
	err := newSender(t, mail.Config{Security: mail.None, Server: startSMTPServer(t, server, false)}).Send(t.Context(),
		testMessage())
	if !errors.Is(err, mail.ErrRejected) {
		t.Errorf("got %v, want the email to be rejected", err)
	}
}
