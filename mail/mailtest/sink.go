package mailtest

import (
	"bytes"
	"encoding/json"
	"errors"
	"html/template"
	"io"
	"mime"
	"mime/multipart"
	"mime/quotedprintable"
	"net/http"
	"net/mail"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"
)

// maxMessages is the number of messages that a Sink keeps. Older messages are discarded.
const maxMessages = 500

// Message is an email that a Sink has received.
type Message struct {
	Received time.Time   `json:"received"`
	From     string      `json:"from"`
	To       []string    `json:"to"`
	Subject  string      `json:"subject"`
	Body     string      `json:"body"` // decoded plain text part
	HTML     string      `json:"html,omitempty"`
	Header   mail.Header `json:"-"`
}

// Sink is an SMTP backend that stores messages in memory. The zero value accepts all messages and requires no
// authentication.
type Sink struct {
	// Login, if non-nil, validates a username and password. Clients must then authenticate before they send a message.
	// Set it before starting the server.
	Login func(username, password string) bool
	// Token, if non-nil, validates a username and access token (XOAUTH2). Clients must then authenticate before they
	// send a message. Set it before starting the server.
	Token func(username, token string) bool
	// Reject, if non-nil, is called for each recipient. It returns the error to reply with, or nil to accept the
	// recipient. It must be safe for concurrent use. Set it before starting the server.
	Reject func(to string) *smtp.SMTPError

	mu       sync.Mutex
	messages []Message
}

// Server returns a new SMTP server that delivers to the sink. The caller provides the listener and, optionally, a TLS
// configuration.
func (s *Sink) Server() *smtp.Server {
	server := smtp.NewServer(s)
	server.Domain = "localhost"
	server.MaxMessageBytes = 1 << 20
	server.MaxRecipients = 50
	server.EnableSMTPUTF8 = true
	server.ReadTimeout = 10 * time.Second
	server.WriteTimeout = 10 * time.Second
	server.ErrorLog = discardLogger{} // do not log client disconnects
	return server
}

type discardLogger struct{}

func (discardLogger) Printf(string, ...any) {}
func (discardLogger) Println(...any)        {}

// Messages returns the received messages, oldest first.
func (s *Sink) Messages() []Message {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.messages)
}

// Add stores a message that did not arrive over SMTP.
func (s *Sink) Add(m Message) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.messages = append(s.messages, m)
	if extra := len(s.messages) - maxMessages; extra > 0 {
		s.messages = slices.Delete(s.messages, 0, extra)
	}
}

// Handler returns an HTTP handler that serves the messages. GET / returns a web page, and GET /messages returns JSON
// for tests.
func (s *Sink) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /messages", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(append([]Message{}, s.Messages()...))
	})
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; frame-src 'self'")
		_ = inboxPage.Execute(w, s.Messages())
	})
	mux.HandleFunc("GET /html/{number}", func(w http.ResponseWriter, r *http.Request) {
		messages := s.Messages()
		i, err := strconv.Atoi(r.PathValue("number"))
		if err != nil || i < 0 || i >= len(messages) {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; img-src data:")
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		_, _ = io.WriteString(w, strings.Replace(messages[i].HTML, "<head>", `<head><base target="_top">`, 1))
	})
	return mux
}

var inboxPage = template.Must(template.New("inbox").Parse(`<!doctype html><meta charset="utf-8"><title>Mail sink</title>
<meta name="color-scheme" content="light dark">
<style>body{font:16px/1.5 system-ui;max-width:48rem;margin:3rem auto;padding:0 1rem}pre{white-space:pre-wrap;overflow-wrap:anywhere}
iframe{width:100%;height:36rem;border:1px solid #8888}h2{margin:3rem 0 0}</style>
<h1>Mail sink</h1>{{range $i, $letter := .}}<h2>{{.Subject}}</h2><p>to {{range .To}}{{.}} {{end}}</p>
{{if .HTML}}<iframe title="HTML" src="/html/{{$i}}"></iframe><details><summary>Text</summary><pre>{{.Body}}</pre></details>{{else}}<pre>{{.Body}}</pre>{{end}}
{{else}}<p>No emails yet.</p>{{end}}`))

// NewSession implements smtp.Backend.
func (s *Sink) NewSession(*smtp.Conn) (smtp.Session, error) {
	return &session{sink: s, authenticated: s.Login == nil && s.Token == nil}, nil
}

// session holds the state of one SMTP connection.
type session struct {
	sink          *Sink
	authenticated bool
	from          string
	to            []string
}

// AuthMechanisms implements smtp.AuthSession.
func (s *session) AuthMechanisms() []string {
	if s.sink.Token != nil {
		return []string{"XOAUTH2"}
	}
	if s.sink.Login == nil {
		return nil
	}
	return []string{sasl.Plain}
}

// Auth implements smtp.AuthSession.
func (s *session) Auth(string) (sasl.Server, error) {
	if s.sink.Token != nil {
		return &xoauth2Server{session: s}, nil
	}
	return sasl.NewPlainServer(func(_, username, password string) error {
		if s.authenticated = s.sink.Login(username, password); !s.authenticated {
			return smtp.ErrAuthFailed
		}
		return nil
	}), nil
}

// xoauth2Server implements the server side of the XOAUTH2 SASL mechanism.
type xoauth2Server struct {
	*session
	rejected bool
}

// Next implements sasl.Server.
func (s *xoauth2Server) Next(response []byte) (challenge []byte, done bool, err error) {
	if s.rejected {
		return nil, false, smtp.ErrAuthFailed
	}
	username, token, _ := strings.Cut(strings.TrimPrefix(string(response), "user="), "\x01auth=Bearer ")
	if s.authenticated = s.sink.Token(username, strings.TrimSuffix(token, "\x01\x01")); s.authenticated {
		return nil, true, nil
	}
	s.rejected = true
	return []byte(`{"status":"401"}`), false, nil
}

// Mail implements smtp.Session.
func (s *session) Mail(from string, _ *smtp.MailOptions) error {
	if !s.authenticated {
		return smtp.ErrAuthRequired
	}
	s.from = from
	return nil
}

// Rcpt implements smtp.Session.
func (s *session) Rcpt(to string, _ *smtp.RcptOptions) error {
	if s.sink.Reject != nil {
		if err := s.sink.Reject(to); err != nil {
			return err
		}
	}
	s.to = append(s.to, to)
	return nil
}

// Data implements smtp.Session.
func (s *session) Data(r io.Reader) error {
	unreadable := &smtp.SMTPError{Code: 554, Message: "invalid message"}
	message, err := mail.ReadMessage(r)
	if err != nil {
		return unreadable
	}
	text, html, err := readBody(message)
	if err != nil {
		return unreadable
	}
	subject, err := new(mime.WordDecoder).DecodeHeader(message.Header.Get("Subject"))
	if err != nil {
		return unreadable
	}
	s.sink.Add(Message{
		Received: time.Now().UTC(), From: s.from, To: s.to, Subject: subject,
		Body: text, HTML: html, Header: message.Header,
	})
	return nil
}

// readBody returns the plain text and HTML bodies of a message.
func readBody(message *mail.Message) (text, html string, err error) {
	mediaType, parameters, err := mime.ParseMediaType(message.Header.Get("Content-Type"))
	if err != nil {
		return "", "", err
	}
	if mediaType == "text/plain" { // older releases send only plain text
		body, err := io.ReadAll(quotedprintable.NewReader(message.Body))
		return strings.ReplaceAll(string(body), "\r\n", "\n"), "", err
	}
	return readParts(multipart.NewReader(message.Body, parameters["boundary"]))
}

// readParts returns the plain text and HTML bodies of a multipart message. It inlines attached images into the HTML as
// data URLs.
func readParts(parts *multipart.Reader) (text, html string, err error) {
	for {
		part, err := parts.NextPart() // decodes quoted-printable
		if errors.Is(err, io.EOF) {
			return text, html, nil
		}
		if err != nil {
			return "", "", err
		}
		body, err := io.ReadAll(part)
		if err != nil {
			return "", "", err
		}
		content := strings.ReplaceAll(string(body), "\r\n", "\n")
		switch mediaType, parameters, _ := mime.ParseMediaType(part.Header.Get("Content-Type")); mediaType {
		case "multipart/related":
			if _, html, err = readParts(multipart.NewReader(bytes.NewReader(body), parameters["boundary"])); err != nil {
				return "", "", err
			}
		case "text/html":
			html = content
		case "text/plain":
			text = content
		default:
			id := strings.Trim(part.Header.Get("Content-ID"), "<>")
			html = strings.ReplaceAll(html, "cid:"+id, "data:"+mediaType+";base64,"+strings.ReplaceAll(content, "\n", ""))
		}
	}
}

// Reset implements smtp.Session.
func (s *session) Reset() { s.from, s.to = "", nil }

// Logout implements smtp.Session.
func (*session) Logout() error { return nil }
