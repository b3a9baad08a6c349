package mail_test

import (
	"context"
	"net"
	"strings"
	"testing"

	"domicile/internal/seal"
	"domicile/mail"
	"domicile/mail/mailtest"
)

func TestProbe_checksCredentialsWithoutSending(t *testing.T) {
	settings, pool := newTLSConfig()
	sink := &mailtest.Sink{Login: func(_, password string) bool { return password == "s3cret" }}
	server := sink.Server()
	server.TLSConfig = settings
	address := startSMTPServer(t, server, false)
	for name, tc := range map[string]struct {
		change func(*mail.Config)
		want   string
	}{
		"right password":        {func(*mail.Config) {}, ""},
		"wrong password":        {func(c *mail.Config) { c.Password = seal.NewSecret("wrong") }, "cannot authenticate"},
		"no credentials":        {func(c *mail.Config) { c.Username = "" }, "cannot set the sender address"},
		"untrusted certificate": {func(c *mail.Config) { c.RootCAs = nil }, "certificate"},
		"closed port":           {func(c *mail.Config) { c.Server = unusedListenAddress(t) }, "cannot connect"},
	} {
		config := mail.Config{
			Server: address, Security: mail.StartTLS, RootCAs: pool, Username: "domicile", Password: seal.NewSecret("s3cret"),
		}
		tc.change(&config)
		err := newSender(t, config).Probe(t.Context())
		if (err == nil) != (tc.want == "") || err != nil && !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: got %v, want %q", name, err, tc.want)
		}
	}
	if sent := sink.Messages(); len(sent) > 0 {
		t.Errorf("the probe sent %+v", sent)
	}
}

func TestProbe_givesUpOnSilentServer(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		if conn, err := listener.Accept(); err == nil {
			t.Cleanup(func() { _ = conn.Close() })
		}
		cancel()
	}()
	err = newSender(t, mail.Config{Server: listener.Addr().String(), Security: mail.None}).Probe(ctx)
	if err == nil || !strings.Contains(err.Error(), "did not respond in time") {
		t.Errorf("got %v", err)
	}
}
