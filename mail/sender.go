package mail

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/mail"
	"time"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"

	"domicile/internal/egress"
	"domicile/internal/seal"
	"domicile/internal/ui"
)

// Security is how the connection to the mail server is protected.
type Security string

// The ways; the zero value is none of them.
const (
	StartTLS Security = "starttls" // RFC 3207: in clear until both agree on TLS; a server that does not offer it is refused
	Implicit Security = "implicit" // RFC 8314: TLS from the first byte
	None     Security = "none"     // in clear, for a server on this machine or in this network
)

// Valid reports whether s is one of the ways.
func (s Security) Valid() bool { return s == StartTLS || s == Implicit || s == None }

// Config names the mail server and the sender.
type Config struct {
	Server   string // host:port
	Security Security
	From     string // "Domicile <no-reply@example.com>"; without a name it has the brand's, and an organization's brand comes first
	Region   string // its name, for people; empty: letters name none
	Username string // empty: no authentication
	Password seal.Secret
	OAuth    *OAuth         // authenticates instead of the password; may be nil
	RootCAs  *x509.CertPool // nil: the system's
	Now      func() time.Time

	// Brand returns an organization's current brand, or the region's without an organization; nil: ui.Domicile.
	Brand func(ctx context.Context, organization string) *ui.Brand
}

// MaxConnections bounds how many connections a Sender has at one time. Mail servers allow a client few: Microsoft 365, for one, three.
const MaxConnections = 2

// Timeouts for the steps that the SMTP client's defaults do not cover; those are five minutes for a response, and twelve for the
// response to the whole message (RFC 5321 §4.5.3.2). A shorter timeout would send accepted mails twice.
const (
	dialTimeout     = 30 * time.Second
	greetingTimeout = 5 * time.Minute
	dataTimeout     = 3 * time.Minute // for it to take what is sent
	quitTimeout     = 5 * time.Second
)

// Sender hands letters to the mail server, each over a connection of its own. It is safe for concurrent use.
type Sender struct {
	config Config
	host   string
	from   *mail.Address
	slots  chan struct{} // one for each connection
	dial   func(ctx context.Context, network, address string) (net.Conn, error)
}

// New checks the configuration. Nothing is dialled yet.
func New(config Config) (*Sender, error) {
	host, _, err := net.SplitHostPort(config.Server)
	if err != nil || host == "" {
		return nil, fmt.Errorf("mail server %q: host:port is wanted", config.Server)
	}
	if !config.Security.Valid() {
		return nil, fmt.Errorf("mail server: %q is no kind of protection", config.Security)
	}
	if config.Username != "" && config.Security == None {
		return nil, errors.New("mail server: a password is not sent without TLS")
	}
	from, err := mail.ParseAddress(config.From)
	if err != nil {
		return nil, fmt.Errorf("mail sender: %w", err)
	}
	if _, err := ParseAddress(from.Address); err != nil || !isASCII(from.Address) {
		return nil, fmt.Errorf("mail sender %q: a plain mail address is wanted", config.From)
	}
	if config.Brand == nil {
		config.Brand = func(context.Context, string) *ui.Brand { return ui.Domicile }
	}
	dialer := net.Dialer{Timeout: dialTimeout}
	return &Sender{config: config, host: host, from: from, slots: make(chan struct{}, MaxConnections), dial: dialer.DialContext}, nil
}

// Send sends one letter. It waits for a free connection, and then for the mail server, which may take many minutes; ctx limits both.
// errors.go describes its errors. They contain only the codes of the server's responses.
func (s *Sender) Send(ctx context.Context, m Message) error {
	to, err := ParseAddress(m.To)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrRejected, err)
	}
	select {
	case s.slots <- struct{}{}:
		defer func() { <-s.slots }()
	case <-ctx.Done():
		return fmt.Errorf("wait for a connection to the mail server: %w", ctx.Err())
	}
	f := &frame{s.config.Brand(ctx, string(m.Organization)), s.config.Region}
	from := &mail.Address{Name: cmp.Or(s.from.Name, f.Name), Address: s.from.Address}
	if f.Own {
		from.Name = singleLine(f.Name)
	}
	message, err := m.compose(from, to, s.config.Now(), f)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrRejected, err)
	}
	err = s.deliver(ctx, to, message)
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("hand a letter to the mail server: %w", ctx.Err())
	}
	return err
}

func (s *Sender) deliver(ctx context.Context, to string, message []byte) error {
	conn, err := s.dial(egress.WithCounting(ctx, egress.ToMail, s.config.Server), "tcp", s.config.Server)
	if err != nil {
		return fmt.Errorf("reach the mail server: %w", err)
	}
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	defer conn.Close()
	client, err := s.greet(ctx, conn)
	if err != nil {
		return err
	}
	if err := s.authenticate(ctx, client); err != nil {
		return err
	}
	if err := s.submit(client, conn, to, message); err != nil {
		return err
	}
	client.CommandTimeout = quitTimeout
	_ = client.Quit() // the letter is already accepted
	return nil
}

// greet sets up the secure connection. If a step hangs, the end of ctx closes conn.
func (s *Sender) greet(ctx context.Context, conn net.Conn) (*smtp.Client, error) {
	tlsConfig := &tls.Config{ServerName: s.host, MinVersion: tls.VersionTLS12, RootCAs: s.config.RootCAs}
	var client *smtp.Client
	switch s.config.Security {
	case StartTLS:
		secure, err := startTLS(conn, domainOf(s.from.Address), tlsConfig)
		if err != nil {
			return nil, serverError("start TLS with the mail server", err)
		}
		client = smtp.NewClient(secure)
	case Implicit:
		secure := tls.Client(conn, tlsConfig)
		_ = conn.SetDeadline(time.Now().Add(greetingTimeout)) // the client sets others from here on
		if err := secure.HandshakeContext(ctx); err != nil {
			return nil, fmt.Errorf("start TLS with the mail server: %w", err)
		}
		client = smtp.NewClient(secure)
	default:
		client = smtp.NewClient(conn)
	}
	if err := client.Hello(domainOf(s.from.Address)); err != nil {
		return nil, serverError("greet the mail server", err)
	}
	return client, nil
}

func (s *Sender) authenticate(ctx context.Context, client *smtp.Client) error {
	if s.config.Username == "" {
		return nil
	}
	if s.config.OAuth != nil {
		return s.config.OAuth.authenticate(ctx, client, s.config.Username, s.config.Now())
	}
	mechanism := sasl.NewPlainClient("", s.config.Username, s.config.Password.Reveal())
	if !client.SupportsAuth(sasl.Plain) && client.SupportsAuth(sasl.Login) {
		mechanism = sasl.NewLoginClient(s.config.Username, s.config.Password.Reveal())
	}
	if err := client.Auth(mechanism); err != nil {
		return serverError("authenticate at the mail server", err)
	}
	return nil
}

// submit is one mail transaction (RFC 5321 §3.3).
func (s *Sender) submit(client *smtp.Client, conn net.Conn, to string, message []byte) error {
	options := &smtp.MailOptions{Size: int64(len(message)), UTF8: !isASCII(to)}
	if supported, _ := client.Extension("SMTPUTF8"); options.UTF8 && !supported {
		return fmt.Errorf("%w: the mail server takes ASCII addresses only", ErrRejected)
	}
	if err := client.Mail(s.from.Address, options); err != nil {
		return classifyMailFromError(err)
	}
	if err := client.Rcpt(to, nil); err != nil {
		return classifyError("name the recipient", err)
	}
	body, err := client.Data()
	if err != nil {
		return classifyError("hand over the letter", err)
	}
	_ = conn.SetDeadline(time.Now().Add(dataTimeout)) // until the client waits for the answer
	if _, err := body.Write(message); err != nil {
		return serverError("hand over the letter", err)
	}
	err = body.Close()
	if _, responded := errors.AsType[*smtp.SMTPError](err); err != nil && !responded {
		return fmt.Errorf("%w: %w", ErrUnconfirmed, err)
	}
	return classifyError("hand over the letter", err)
}
