package seal

import (
	"bytes"
	"testing"
	"time"
)

const said = "All data is in\nIreland.\n"

func signedBy(t testing.TB, node *PeerCredentials, at time.Time) []byte {
	t.Helper()
	signed, err := node.Sign([]byte(said), at)
	if err != nil {
		t.Fatal(err)
	}
	return signed
}

func TestStatement(t *testing.T) {
	node := newPeer(t, t.TempDir(), newRegion(t, "eu"), "eu-1")
	signed := signedBy(t, node, time.Now())
	for _, saved := range [][]byte{signed, bytes.TrimSpace(signed), append(bytes.ReplaceAll(signed, []byte("\n"), []byte("\r\n")), "\r\n"...)} {
		if s, err := node.Authorities().Verify(saved); err != nil || string(s.Text) != said || s.By.Node != "eu-1" {
			t.Errorf("%q: %+v, %v", saved, s, err)
		}
	}
	for words, forged := range map[string][]byte{
		"changed after": bytes.Replace(signed, []byte("Ireland"), []byte("Iceland"), 1),
		"cut off":       signed[:len(signed)-9],
		"was added":     append(bytes.Clone(signed), "And in Ohio.\n"...),
		"not trusted":   signedBy(t, newPeer(t, t.TempDir(), newRegion(t, "eu"), "eu-1"), time.Now()),
		"expired":       signedBy(t, node, time.Now().AddDate(5, 0, 0)),
	} {
		_, err := node.Authorities().Verify(forged)
		assertRefused(t, err, words)
	}
}

func FuzzStatement(f *testing.F) {
	node := newPeer(f, f.TempDir(), newRegion(f, "eu"), "eu-1")
	f.Add(signedBy(f, node, time.Now()))
	f.Fuzz(func(t *testing.T, signed []byte) {
		if s, err := node.Authorities().Verify(signed); err == nil && string(s.Text) != said {
			t.Errorf("the node never said %q", s.Text)
		}
	})
}
