package cli

import (
	"strings"
	"testing"
	"time"

	"domicile/admin/admintest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

func TestProviderCommand(t *testing.T) {
	t.Parallel()
	s, issuer := newShell(t), admintest.NewIssuer(t)
	if out := s.run("provider", "list"); out != "No identity providers.\n" {
		t.Fatalf("an empty list is %q", out)
	}
	s.run("org", "create", "acme")
	var created api.Connection
	s.runJSON(&created, "connection", "set", "acme", "--issuer", issuer.URL, "--client-id", "x", "--auth-method",
		"private_key_jwt")
	fetched := time.Date(2026, 11, 22, 12, 0, 0, 0, time.UTC)
	for _, put := range []*command.PutProvider{
		{Document: directory.ProviderKeys, Text: "{}", Fetched: directory.Time(fetched.UnixMicro())},
		{
			Document: directory.ProviderMetadata, Text: "{}", Fetched: directory.Time(fetched.UnixMicro()),
			Moves: []directory.EndpointMove{{Endpoint: "jwks_uri", From: "one.example", To: "two.example"}},
		},
	} {
		put.Issuer = issuer.URL
		s.ledger.MustApply("", put)
	}
	const move = "2026-11-22 12:00Z jwks_uri: one.example to two.example"
	if out := collapseSpaces(s.run("provider", "list")); !strings.Contains(out,
		issuer.URL+" 1 2026-11-22 12:00Z 2026-11-22 12:00Z "+move) {
		t.Fatalf("listed\n%s", out)
	}
	out := collapseSpaces(s.run("provider", "show", issuer.URL))
	for _, row := range []string{
		"issuer " + issuer.URL, "keys 2026-11-22 12:00Z", "connections 1", "connection " + created.ID + " of ",
		", enabled moved " + move,
	} {
		if !strings.Contains(out, row) {
			t.Errorf("no %q in\n%s", row, out)
		}
	}
	var got api.Provider
	if s.runJSON(&got, "provider", "show", issuer.URL); len(got.Moves) != 1 || got.ConnectionCount != 1 {
		t.Errorf("got %+v", got)
	}
	s.assertError(1, "identity provider https://unknown.example not found", "provider", "show", "https://unknown.example")
	s.assertError(2, "usage", "provider", "show")
}

func TestConnectionAlgorithmCommand(t *testing.T) {
	t.Parallel()
	s, issuer := newShell(t), admintest.NewIssuer(t)
	s.run("org", "create", "acme")
	var created api.Connection
	s.runJSON(&created, "connection", "set", "acme", "--issuer", issuer.URL, "--client-id", "x", "--auth-method",
		"private_key_jwt")
	s.assertError(2, "exactly one of --accept and --any", "connection", "algorithm", "acme", created.ID)
	s.assertError(2, "exactly one of --accept and --any", "connection", "algorithm", "acme", created.ID, "--any",
		"--accept", "ES256")
	s.assertError(1, "has not used the signing algorithm ES256", "connection", "algorithm", "acme", created.ID,
		"--accept", "ES256")
	if out := collapseSpaces(s.run("connection", "algorithm", "acme", created.ID, "--any")); !strings.Contains(out,
		"algorithm - algorithm offered - ") {
		t.Fatalf("unexpected output:\n%s", out)
	}
}
