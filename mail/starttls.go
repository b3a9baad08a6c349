package mail

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/textproto"
	"strings"
	"time"

	"github.com/emersion/go-smtp"
)

// startTLS upgrades an unencrypted SMTP connection to TLS (RFC 3207). It replaces smtp.NewClientStartTLS, which sends
// "EHLO localhost" before the upgrade. Some servers, such as Google's relay, reject that host name.
func startTLS(conn net.Conn, name string, tlsConfig *tls.Config) (net.Conn, error) {
	_ = conn.SetDeadline(time.Now().Add(greetingTimeout)) // the SMTP client sets its own deadlines later
	text := textproto.NewConn(conn)
	exchange := func(want int, format string, args ...any) (string, error) {
		if format != "" {
			if err := text.PrintfLine(format, args...); err != nil {
				return "", err
			}
		}
		_, reply, err := text.ReadResponse(want)
		return reply, toSMTPError(err)
	}
	if _, err := exchange(220, ""); err != nil {
		return nil, err
	}
	_ = conn.SetDeadline(time.Now().Add(greetingTimeout))
	extensions, err := exchange(250, "EHLO %s", name)
	if err != nil {
		return nil, err
	}
	_, extensions, _ = strings.Cut(extensions, "\n") // the first line is the server's name
	if !strings.Contains("\n"+strings.ToUpper(extensions)+"\n", "\nSTARTTLS\n") {
		return nil, errors.New("the server does not support STARTTLS")
	}
	if _, err := exchange(220, "STARTTLS"); err != nil {
		return nil, err
	}
	if text.R.Buffered() > 0 { // buffered data could have been injected by a man in the middle
		return nil, errors.New("the server sent unexpected data before the TLS handshake")
	}
	return &greetedConn{Conn: tls.Client(conn, tlsConfig), greeting: strings.NewReader("220 \r\n")}, nil
}

// greetedConn wraps a connection whose SMTP greeting was already read. It supplies a placeholder greeting, because the
// SMTP client expects one.
type greetedConn struct {
	net.Conn
	greeting *strings.Reader
}

// Read implements net.Conn.
func (g *greetedConn) Read(p []byte) (int, error) {
	if n, err := g.greeting.Read(p); !errors.Is(err, io.EOF) {
		return n, err
	}
	return g.Conn.Read(p)
}

// toSMTPError converts a textproto.Error to the error type that the SMTP client returns. Other errors are returned
// unchanged.
func toSMTPError(err error) error {
	protoErr, ok := errors.AsType[*textproto.Error](err)
	if !ok {
		return err
	}
	reply := &smtp.SMTPError{Code: protoErr.Code, Message: protoErr.Msg}
	if e := &reply.EnhancedCode; !strings.Contains(protoErr.Msg, ".") {
		*e = smtp.NoEnhancedCode
	} else if n, _ := fmt.Sscanf(protoErr.Msg, "%d.%d.%d", &e[0], &e[1], &e[2]); n < len(e) {
		*e = smtp.NoEnhancedCode
	}
	return reply
}
