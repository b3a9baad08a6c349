package mail

import (
	"context"
	"errors"
	"net"

	"github.com/emersion/go-smtp"
)

// Probe checks that the mail server accepts the connection, the credentials and the sender address. It names no
// recipient, so no email is sent. Its errors are like those of Send.
func (s *Sender) Probe(ctx context.Context) error {
	err := s.converse(ctx, func(client *smtp.Client, _ net.Conn) error {
		if err := client.Mail(s.from.Address, nil); err != nil {
			return classifyMailFromError(err)
		}
		return nil
	})
	if err != nil && ctx.Err() != nil {
		return errors.New("the mail server did not respond in time")
	}
	return err
}
