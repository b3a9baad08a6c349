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

// startTLS starts in clear text and returns the TLS connection (RFC 3207). smtp.NewClientStartTLS would introduce itself as localhost until
// then, which some servers refuse, such as Google's relay.
func startTLS(conn net.Conn, name string, settings *tls.Config) (net.Conn, error) {
	_ = conn.SetDeadline(time.Now().Add(greetPatience)) // the client sets others from here on
	text := textproto.NewConn(conn)
	ask := func(want int, format string, words ...any) (string, error) {
		if format != "" {
			if err := text.PrintfLine(format, words...); err != nil {
				return "", err
			}
		}
		_, said, err := text.ReadResponse(want)
		return said, answerOf(err)
	}
	if _, err := ask(220, ""); err != nil {
		return nil, err
	}
	_ = conn.SetDeadline(time.Now().Add(greetPatience))
	offers, err := ask(250, "EHLO %s", name)
	if err != nil {
		return nil, err
	}
	_, offers, _ = strings.Cut(offers, "\n") // the first line is its name
	if !strings.Contains("\n"+strings.ToUpper(offers)+"\n", "\nSTARTTLS\n") {
		return nil, errors.New("it does not offer STARTTLS")
	}
	if _, err := ask(220, "STARTTLS"); err != nil {
		return nil, err
	}
	if text.R.Buffered() > 0 { // injected by a man in the middle
		return nil, errors.New("it said something before TLS began")
	}
	return &greeted{Conn: tls.Client(conn, settings), greeting: strings.NewReader("220 \r\n")}, nil
}

// greeted is a connection whose greeting was already read, for a client that still expects one.
type greeted struct {
	net.Conn
	greeting *strings.Reader
}

// Read implements net.Conn.
func (g *greeted) Read(p []byte) (int, error) {
	if n, err := g.greeting.Read(p); !errors.Is(err, io.EOF) {
		return n, err
	}
	return g.Conn.Read(p)
}

// answerOf converts a refusal to the error type that the SMTP client returns.
func answerOf(err error) error {
	refused, ok := errors.AsType[*textproto.Error](err)
	if !ok {
		return err
	}
	answer := &smtp.SMTPError{Code: refused.Code, Message: refused.Msg}
	if e := &answer.EnhancedCode; !strings.Contains(refused.Msg, ".") {
		*e = smtp.NoEnhancedCode
	} else if n, _ := fmt.Sscanf(refused.Msg, "%d.%d.%d", &e[0], &e[1], &e[2]); n < len(e) {
		*e = smtp.NoEnhancedCode
	}
	return answer
}
