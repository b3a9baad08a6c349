package seal

import (
	"bytes"
	"errors"
	"io"
	"testing"
	"time"
)

const statementText = "All data is in\n\n \nIreland.\n"

func mustSign(t testing.TB, node *PeerCredentials, at time.Time) []byte {
	t.Helper()
	var signed bytes.Buffer
	if err := node.WriteStatement(&signed, at, writeStatementText); err != nil {
		t.Fatal(err)
	}
	return signed.Bytes()
}

func writeStatementText(w io.Writer) error {
	_, err := io.WriteString(w, statementText)
	return err
}

func readStatement(node *PeerCredentials, signed []byte) (string, Statement, error) {
	r := NewStatementReader(bytes.NewReader(signed))
	text, _ := io.ReadAll(r) // VerifyStatement reports the error.
	s, err := node.Authorities().VerifyStatement(r)
	return string(text), s, err
}

func TestWriteStatement_doesNotSignIncompleteText(t *testing.T) {
	node := newPeer(t, t.TempDir(), newTestRegion(t, "eu"), "eu-1")
	var file bytes.Buffer
	err := node.WriteStatement(&file, time.Now(), func(w io.Writer) error { return errors.Join(writeStatementText(w), io.ErrClosedPipe) })
	if !errors.Is(err, io.ErrClosedPipe) || file.String() != statementText {
		t.Errorf("got %v and %q", err, &file)
	}
}

func TestVerify_acceptsOnlyAuthenticStatements(t *testing.T) {
	node := newPeer(t, t.TempDir(), newTestRegion(t, "eu"), "eu-1")
	signed := mustSign(t, node, time.Now())
	for _, saved := range [][]byte{
		signed, bytes.TrimSpace(signed), append(bytes.ReplaceAll(signed, []byte("\n"), []byte("\r\n")), "\r\n"...),
	} {
		if text, s, err := readStatement(node, saved); err != nil || text != statementText || s.By.Node != "eu-1" {
			t.Errorf("%q: %+v, %v", saved, s, err)
		}
	}
	for wantErr, forged := range map[string][]byte{
		"changed after": bytes.Replace(signed, []byte("Ireland"), []byte("Iceland"), 1),
		"truncated":     signed[:len(signed)-9],
		"no signature":  []byte(statementText),
		"than 16 MiB":   bytes.Repeat([]byte("x"), MaxStatementLine+1),
		"or edited":     append(bytes.Clone(signed), "And in Ohio.\n"...),
		"not trusted":   mustSign(t, newPeer(t, t.TempDir(), newTestRegion(t, "eu"), "eu-1"), time.Now()),
		"expired":       mustSign(t, node, time.Now().AddDate(5, 0, 0)),
	} {
		_, _, err := readStatement(node, forged)
		assertErrorContains(t, err, wantErr)
	}
}

func FuzzVerifyStatement(f *testing.F) {
	node := newPeer(f, f.TempDir(), newTestRegion(f, "eu"), "eu-1")
	f.Add(mustSign(f, node, time.Now()))
	f.Fuzz(func(t *testing.T, signed []byte) {
		if text, _, err := readStatement(node, signed); err == nil && text != statementText {
			t.Errorf("verified text that the node never signed: %q", text)
		}
	})
}
