package mail

import (
	"context"
	"errors"
	"fmt"

	"domicile/internal/egress"
)

// Probe checks that the mail server accepts the connection, the credentials and the sender address. It names no
// recipient, so no email is sent. Its errors are like those of Send.
func (s *Sender) Probe(ctx context.Context) error {
	err := s.probe(ctx)
	if err != nil && ctx.Err() != nil {
		return errors.New("the mail server did not respond in time")
	}
	return err
}

func (s *Sender) probe(ctx context.Context) error {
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
	if err := client.Mail(s.from.Address, nil); err != nil {
		return classifyMailFromError(err)
	}
	_ = client.Quit() // The server has already accepted everything.
	return nil
}
