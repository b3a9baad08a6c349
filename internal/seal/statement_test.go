package seal

import (
	"bytes"
	"testing"
	"time"
)

const statementText = "All data is in\nIreland.\n"

func mustSign(t testing.TB, node *PeerCredentials, at time.Time) []byte {
	t.Helper()
	signed, err := node.SignStatement([]byte(statementText), at)
	if err != nil {
		t.Fatal(err)
	}
	return signed
}

func TestVerify_acceptsOnlyAuthenticStatements(t *testing.T) {
	node := newPeer(t, t.TempDir(), newTestRegion(t, "eu"), "eu-1")
	signed := mustSign(t, node, time.Now())
	for _, saved := range [][]byte{
		signed, bytes.TrimSpace(signed), append(bytes.ReplaceAll(signed, []byte("\n"), []byte("\r\n")), "\r\n"...),
	} {
		if s, err := node.Authorities().VerifyStatement(saved); err != nil || string(s.Text) != statementText ||
			s.By.Node != "eu-1" {
			t.Errorf("%q: %+v, %v", saved, s, err)
		}
	}
	for wantErr, forged := range map[string][]byte{
		"changed after": bytes.Replace(signed, []byte("Ireland"), []byte("Iceland"), 1),
		"truncated":     signed[:len(signed)-9],
		"or edited":     append(bytes.Clone(signed), "And in Ohio.\n"...),
		"not trusted":   mustSign(t, newPeer(t, t.TempDir(), newTestRegion(t, "eu"), "eu-1"), time.Now()),
		"expired":       mustSign(t, node, time.Now().AddDate(5, 0, 0)),
	} {
		_, err := node.Authorities().VerifyStatement(forged)
		assertErrorContains(t, err, wantErr)
	}
}

func FuzzVerifyStatement(f *testing.F) {
	node := newPeer(f, f.TempDir(), newTestRegion(f, "eu"), "eu-1")
	f.Add(mustSign(f, node, time.Now()))
	f.Fuzz(func(t *testing.T, signed []byte) {
		if s, err := node.Authorities().VerifyStatement(signed); err == nil && string(s.Text) != statementText {
			t.Errorf("verified text that the node never signed: %q", s.Text)
		}
	})
}
