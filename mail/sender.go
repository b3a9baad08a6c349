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

// Security specifies how the connection to the mail server is protected.
type Security string

// The supported security modes. The zero value is not valid.
const (
	StartTLS Security = "starttls" // upgrade to TLS (RFC 3207); fails if the server does not offer it
	Implicit Security = "implicit" // TLS from the start of the connection (RFC 8314)
	None     Security = "none"     // unencrypted, for a server on the same host or local network
)

// IsValid reports whether s is a supported security mode.
func (s Security) IsValid() bool { return s == StartTLS || s == Implicit || s == None }

// Config configures a Sender.
type Config struct {
	Server   string // host:port
	Security Security
	// From is the sender, such as "Domicile <no-reply@example.com>". The display name defaults to the name of the
	// region's brand. If an organization has its own brand, its emails always use that brand's name.
	From     string
	Region   string // display name of the region; optional
	Origin   string // origin of the region's pages, such as https://eu.example.com; if empty, emails link to no guide
	Username string // empty to skip authentication
	Password seal.Secret
	OAuth    *OAuth         // if not nil, used instead of Password
	RootCAs  *x509.CertPool // nil to use the system roots
	Now      func() time.Time

	// Brand returns an organization's current brand, or the region's brand if no organization is given. If this field
	// is nil, emails use the ui.Domicile brand.
	Brand func(ctx context.Context, organization string) *ui.Brand
}

// MaxConnections limits the concurrent connections of a Sender. Mail servers allow only a few per client; Microsoft
// 365, for example, allows three.
const MaxConnections = 2

// These timeouts cover the steps for which the SMTP client has no timeout of its own. The client itself waits five
// minutes for each response, or twelve minutes after sending the message data (RFC 5321 §4.5.3.2). With shorter
// timeouts, an email that the server has accepted could be sent again.
const (
	dialTimeout     = 30 * time.Second
	greetingTimeout = 5 * time.Minute
	dataTimeout     = 3 * time.Minute // for writing the message data
	quitTimeout     = 5 * time.Second
)

// Sender submits emails to the mail server, using a new connection for each. It is safe for concurrent use.
type Sender struct {
	config Config
	host   string
	from   *mail.Address
	slots  chan struct{} // semaphore that limits concurrent connections
	dial   func(ctx context.Context, network, address string) (net.Conn, error)
}

// New validates the configuration and returns a Sender. It does not connect to the server.
func New(config Config) (*Sender, error) {
	host, _, err := net.SplitHostPort(config.Server)
	if err != nil || host == "" {
		return nil, fmt.Errorf("mail server %q must have the form host:port", config.Server)
	}
	if !config.Security.IsValid() {
		return nil, fmt.Errorf("unknown security mode %q for the mail server", config.Security)
	}
	if config.Username != "" && config.Security == None {
		return nil, errors.New("mail server authentication requires TLS")
	}
	from, err := mail.ParseAddress(config.From)
	if err != nil {
		return nil, fmt.Errorf("mail sender: %w", err)
	}
	if _, err := ParseAddress(from.Address); err != nil || !isASCII(from.Address) {
		return nil, fmt.Errorf("sender %q must be a plain email address", config.From)
	}
	if config.Brand == nil {
		config.Brand = func(context.Context, string) *ui.Brand { return ui.Domicile }
	}
	dialer := net.Dialer{Timeout: dialTimeout}
	return &Sender{
		config: config, host: host, from: from, slots: make(chan struct{}, MaxConnections), dial: dialer.DialContext,
	}, nil
}

// Send sends one email. Unless ctx is canceled, Send may block for many minutes while it waits for an available
// connection and then for the mail server. Errors may wrap ErrRejected, ErrDenied, ErrDeferred or ErrUnconfirmed. They
// include the server's status codes, but never the text of its responses.
func (s *Sender) Send(ctx context.Context, m Message) error {
	to, err := ParseAddress(m.To)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrRejected, err)
	}
	select {
	case s.slots <- struct{}{}:
		defer func() { <-s.slots }()
	case <-ctx.Done():
		return fmt.Errorf("canceled while waiting for a connection to the mail server: %w", ctx.Err())
	}
	f := &frame{s.config.Brand(ctx, string(m.Organization)), s.config.Region, s.config.Origin}
	from := &mail.Address{Name: cmp.Or(s.from.Name, f.Name), Address: s.from.Address}
	if f.FromOrganization {
		from.Name = toSingleLine(f.Name)
	}
	message, err := m.compose(from, to, s.config.Now(), f)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrRejected, err)
	}
	err = s.converse(ctx, func(client *smtp.Client, conn net.Conn) error { return s.submit(client, conn, to, message) })
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("cannot send an email to the mail server: %w", ctx.Err())
	}
	return err
}

// converse connects to the mail server, authenticates, and calls send.
func (s *Sender) converse(ctx context.Context, send func(*smtp.Client, net.Conn) error) error {
	conn, err := s.dial(egress.WithConnectionCounting(ctx, egress.ToMail, s.config.Server), "tcp", s.config.Server)
	if err != nil {
		return fmt.Errorf("cannot connect to the mail server: %w", err)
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
	if err := send(client, conn); err != nil {
		return err
	}
	client.CommandTimeout = quitTimeout
	_ = client.Quit() // the server has already accepted everything
	return nil
}

// greet sets up TLS if it is configured, and sends EHLO. To interrupt a step that hangs, the caller closes conn when
// ctx is done.
func (s *Sender) greet(ctx context.Context, conn net.Conn) (*smtp.Client, error) {
	tlsConfig := &tls.Config{ServerName: s.host, MinVersion: tls.VersionTLS12, RootCAs: s.config.RootCAs}
	var client *smtp.Client
	switch s.config.Security {
	case StartTLS:
		secure, err := startTLS(conn, domainOf(s.from.Address), tlsConfig)
		if err != nil {
			return nil, newServerError("cannot start TLS with the mail server", err)
		}
		client = smtp.NewClient(secure)
	case Implicit:
		secure := tls.Client(conn, tlsConfig)
		_ = conn.SetDeadline(time.Now().Add(greetingTimeout)) // the SMTP client sets its own deadlines later
		if err := secure.HandshakeContext(ctx); err != nil {
			return nil, fmt.Errorf("cannot start TLS with the mail server: %w", err)
		}
		client = smtp.NewClient(secure)
	default:
		client = smtp.NewClient(conn)
	}
	if err := client.Hello(domainOf(s.from.Address)); err != nil {
		return nil, newServerError("cannot start an SMTP session with the mail server", err)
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
		return newServerError("cannot authenticate with the mail server", err)
	}
	return nil
}

// submit performs one mail transaction (RFC 5321 §3.3).
func (s *Sender) submit(client *smtp.Client, conn net.Conn, to string, message []byte) error {
	options := &smtp.MailOptions{Size: int64(len(message)), UTF8: !isASCII(to)}
	if supported, _ := client.Extension("SMTPUTF8"); options.UTF8 && !supported {
		return fmt.Errorf("%w: the mail server supports only ASCII email addresses", ErrRejected)
	}
	if err := client.Mail(s.from.Address, options); err != nil {
		return classifyMailFromError(err)
	}
	if err := client.Rcpt(to, nil); err != nil {
		return classifyError("cannot set the recipient address", err)
	}
	body, err := client.Data()
	if err != nil {
		return classifyError("cannot send the message data", err)
	}
	_ = conn.SetDeadline(time.Now().Add(dataTimeout)) // applies until the client starts waiting for the response
	if _, err := body.Write(message); err != nil {
		return newServerError("cannot send the message data", err)
	}
	err = body.Close()
	if _, responded := errors.AsType[*smtp.SMTPError](err); err != nil && !responded {
		return fmt.Errorf("%w: %w", ErrUnconfirmed, err)
	}
	return classifyError("cannot send the message data", err)
}
