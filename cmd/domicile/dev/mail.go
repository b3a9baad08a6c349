package dev

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"time"

	"github.com/emersion/go-smtp"

	"domicile/admin/phone"
	"domicile/admin/phone/phonetest"
	"domicile/cmd/domicile/node/config"
	"domicile/mail/mailtest"
	"domicile/test/region"
)

// smtpAddr returns the mail sink's SMTP listen address. The sink receives all emails from both regions and displays
// them on a web page at inboxAddr.
func (o *Options) smtpAddr() string  { return region.LoopbackAddress(o.BasePort + 225) }
func (o *Options) inboxAddr() string { return region.LoopbackAddress(o.BasePort + 226) }

// mailConfig returns the node configuration for sending email to the mail sink.
func (o *Options) mailConfig(rl regionLayout) config.Mail {
	return config.Mail{
		SMTP: o.smtpAddr(), TLS: "none", From: fmt.Sprintf("Domicile <no-reply@%s.domicile.example>", rl.id),
		Operators: []string{fmt.Sprintf("operator@%s.domicile.example", rl.id)},
	}
}

// phoneConfig returns the node configuration for sending text messages to the mail sink's webhook.
func (o *Options) phoneConfig() config.Phone {
	return config.Phone{Webhook: "http://" + o.inboxAddr() + phonePath, SecretFile: o.phoneSecretFile()}
}

const phonePath = "/phone"

func (o *Options) phoneSecretFile() string { return filepath.Join(o.Dir, "phone-secret") }

func (in *installation) startMail() error {
	secret, err := region.LoadOrCreateSecret(in.phoneSecretFile())
	if err != nil {
		return err
	}
	sink := new(mailtest.Sink)
	smtpListener, err := net.Listen("tcp", in.smtpAddr())
	if err != nil {
		return fmt.Errorf("cannot start the mail sink: %w", err)
	}
	inbox, err := net.Listen("tcp", in.inboxAddr())
	if err != nil {
		return fmt.Errorf("cannot start the mail sink: %w", err)
	}
	server := sink.Server()
	go func() { in.reportFatalError(server.Serve(smtpListener)) }()
	in.stopFuncs = append(in.stopFuncs, func() { _ = server.Close() })
	pages := http.NewServeMux()
	pages.Handle("/", sink.Handler())
	pages.Handle("POST "+phonePath, phonetest.NewReceiver(secret.Reveal(), func(m phone.Message) {
		sink.Add(mailtest.Message{
			Received: time.Now().UTC(), From: "Domicile", To: []string{m.To}, Subject: "Text message", Body: m.Text,
		})
	}))
	in.serve(inbox, pages)
	in.manifest.Mail = MailManifest{SMTP: smtpListener.Addr().String(), Inbox: "http://" + inbox.Addr().String()}
	return nil
}

// ignoreClosedError returns nil if err only reports that a listener or server was closed, and err otherwise.
func ignoreClosedError(err error) error {
	if errors.Is(err, net.ErrClosed) || errors.Is(err, http.ErrServerClosed) || errors.Is(err, smtp.ErrServerClosed) {
		return nil
	}
	return err
}
