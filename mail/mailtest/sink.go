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

// maxMessages bounds what a sink remembers; older letters go.
const maxMessages = 500

// Message is one message in the sink.
type Message struct {
	Received time.Time   `json:"received"`
	From     string      `json:"from"`
	To       []string    `json:"to"`
	Subject  string      `json:"subject"`
	Body     string      `json:"body"` // its text, decoded
	HTML     string      `json:"html,omitempty"`
	Header   mail.Header `json:"-"`
}

// Sink is the memory behind the server. The zero value takes everything from everybody.
type Sink struct {
	// Login, if set, must accept name and password before a letter is accepted. Set it before the server runs.
	Login func(username, password string) bool
	// Token, if set, must accept name and access token (XOAUTH2) before a letter is accepted. Set it before the server runs.
	Token func(username, token string) bool
	// Reject, if set, gives the answer to a recipient, nil to take the letter; it is set before the server runs. It must be
	// safe for concurrent use.
	Reject func(to string) *smtp.SMTPError

	mu       sync.Mutex
	messages []Message
}

// Server makes an SMTP server that fills the sink; the caller gives it a listener, and may give it a TLS configuration.
func (s *Sink) Server() *smtp.Server {
	server := smtp.NewServer(s)
	server.Domain = "localhost"
	server.MaxMessageBytes = 1 << 20
	server.MaxRecipients = 50
	server.EnableSMTPUTF8 = true
	server.ReadTimeout = 10 * time.Second
	server.WriteTimeout = 10 * time.Second
	server.ErrorLog = discardLogger{} // of clients that go away
	return server
}

type discardLogger struct{}

func (discardLogger) Printf(string, ...any) {}
func (discardLogger) Println(...any)        {}

// Messages lists what came, oldest first.
func (s *Sink) Messages() []Message {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.messages)
}

// Add stores a letter that did not arrive by SMTP.
func (s *Sink) Add(m Message) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.messages = append(s.messages, m)
	if extra := len(s.messages) - maxMessages; extra > 0 {
		s.messages = slices.Delete(s.messages, 0, extra)
	}
}

// Handler shows the letters: GET / for people, GET /messages for tests.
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
{{else}}<p>No mail yet.</p>{{end}}`))

// NewSession implements smtp.Backend.
func (s *Sink) NewSession(*smtp.Conn) (smtp.Session, error) {
	return &session{sink: s, authenticated: s.Login == nil && s.Token == nil}, nil
}

// session is one SMTP conversation.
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

// xoauth2Server is the server's side of XOAUTH2.
type xoauth2Server struct {
	*session
	rejected bool
}

// Next implements sasl.Server.
func (b *xoauth2Server) Next(response []byte) (challenge []byte, done bool, err error) {
	if b.rejected {
		return nil, false, smtp.ErrAuthFailed
	}
	username, token, _ := strings.Cut(strings.TrimPrefix(string(response), "user="), "\x01auth=Bearer ")
	if b.authenticated = b.sink.Token(username, strings.TrimSuffix(token, "\x01\x01")); b.authenticated {
		return nil, true, nil
	}
	b.rejected = true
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
	unreadable := &smtp.SMTPError{Code: 554, Message: "the message cannot be read"}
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

// readBody returns what a message says as text and as HTML.
func readBody(message *mail.Message) (text, html string, err error) {
	mediaType, parameters, err := mime.ParseMediaType(message.Header.Get("Content-Type"))
	if err != nil {
		return "", "", err
	}
	if mediaType == "text/plain" { // of a release that wrote no HTML
		body, err := io.ReadAll(quotedprintable.NewReader(message.Body))
		return strings.ReplaceAll(string(body), "\r\n", "\n"), "", err
	}
	return readParts(multipart.NewReader(message.Body, parameters["boundary"]))
}

// readParts puts pictures into the HTML that shows them, as data URLs.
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
