package seal

import (
	"bufio"
	"bytes"
	"cmp"
	"crypto"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"time"
)

// ErrChanged is returned if a Statement's signature does not match its text.
var ErrChanged = errors.New("the file was changed after it was signed")

var errNoSignature = errors.New("no signature found at the end of the file; the file may have been truncated or edited")

// signature is the last line of a signed Statement, encoded as JSON. Appending this line keeps the text and its
// signature in one human-readable file.
type signature struct {
	At          time.Time `json:"signed_at"`
	Certificate []byte    `json:"certificate"`
	Signature   []byte    `json:"signature"`
}

// bytesToSign returns the input to the signature algorithm. The node's key is also used for TLS, so the input starts
// with a prefix that never occurs in a TLS message. This prevents a signature made for one purpose from being accepted
// for the other.
func (s *signature) bytesToSign(text hash.Hash) []byte {
	return fmt.Appendf(nil, "domicile statement 1\n%s\n%x\n", s.At.Format(time.RFC3339Nano), text.Sum(nil))
}

var statementAlgorithms = map[x509.PublicKeyAlgorithm]struct {
	signature x509.SignatureAlgorithm
	hash      crypto.Hash
}{
	x509.ECDSA: {x509.ECDSAWithSHA256, crypto.SHA256}, x509.RSA: {x509.SHA256WithRSA, crypto.SHA256},
	x509.Ed25519: {x509.PureEd25519, 0},
}

// WriteStatement writes a text to w, followed by a line with its signature by the node's key. The text must end with a newline. If
// writeText fails, no signature is written. The key is the one that is current at the start, so it was valid at the given time.
func (p *PeerCredentials) WriteStatement(w io.Writer, now time.Time, writeText func(io.Writer) error) error {
	pair, text := p.loadLatestFiles().pair, sha256.New()
	if err := writeText(io.MultiWriter(w, text)); err != nil {
		return err
	}
	s := signature{At: now.UTC().Truncate(time.Second), Certificate: pair.Leaf.Raw}
	var err error
	s.Signature, err = crypto.SignMessage(pair.PrivateKey.(crypto.Signer), rand.Reader, s.bytesToSign(text),
		statementAlgorithms[pair.Leaf.PublicKeyAlgorithm].hash)
	if err != nil {
		return fmt.Errorf("sign: %w", err)
	}
	return json.NewEncoder(w).Encode(s)
}

// Statement says which node signed a text, and when.
type Statement struct {
	By Identity
	At time.Time
}

// MaxStatementLine limits the memory of a StatementReader. It is far above the longest line that a node writes.
const MaxStatementLine = 16 << 20

var errLineTooLong = fmt.Errorf("a line is longer than %d MiB, so no node wrote this file", MaxStatementLine>>20)

// StatementReader reads the text of a signed file, with line feeds as line endings and without the signature. The text cannot be
// trusted until VerifyStatement has succeeded.
type StatementReader struct {
	lines *bufio.Scanner
	hash  hash.Hash
	held  []byte       // the last line that is not blank, which may be the signature, and the blank lines after it
	text  bytes.Buffer // hashed, but not yet returned
	err   error
}

// NewStatementReader returns a reader for a signed file.
func NewStatementReader(signed io.Reader) *StatementReader {
	r := &StatementReader{lines: bufio.NewScanner(signed), hash: sha256.New()}
	r.lines.Buffer(make([]byte, 64<<10), MaxStatementLine)
	return r
}

// Read implements io.Reader.
func (r *StatementReader) Read(p []byte) (int, error) {
	for r.text.Len() == 0 {
		if r.err != nil {
			return 0, r.err
		}
		r.err = r.readLine()
	}
	return r.text.Read(p)
}

func (r *StatementReader) readLine() error {
	if !r.lines.Scan() {
		if errors.Is(r.lines.Err(), bufio.ErrTooLong) {
			return errLineTooLong
		}
		return cmp.Or(r.lines.Err(), io.EOF)
	}
	line := r.lines.Bytes()
	if len(bytes.TrimRight(line, " \t")) > 0 {
		r.hash.Write(r.held)
		r.text.Write(r.held)
		r.held = r.held[:0]
	}
	if r.held = append(append(r.held, line...), '\n'); len(r.held) > MaxStatementLine {
		return errLineTooLong
	}
	return nil
}

// VerifyStatement reads the rest of a statement, and checks that it was signed by a node of the cluster. The node's certificate must
// have been valid at the time of signing, and must not be revoked.
func (a *Authorities) VerifyStatement(r *StatementReader) (Statement, error) {
	if _, err := io.Copy(io.Discard, r); err != nil {
		return Statement{}, err
	}
	var s signature
	jsonErr := json.Unmarshal(r.held, &s)
	leaf, err := x509.ParseCertificate(s.Certificate)
	if jsonErr != nil || err != nil {
		return Statement{}, errNoSignature
	}
	// Check the signature before the certificate chain. That way, a modified file is reported as modified, no matter
	// which CA file is used.
	if leaf.CheckSignature(statementAlgorithms[leaf.PublicKeyAlgorithm].signature, s.bytesToSign(r.hash), s.Signature) != nil {
		return Statement{}, ErrChanged
	}
	node, err := a.verify(leaf, x509.ExtKeyUsageAny, s.At)
	if err != nil {
		return Statement{}, fmt.Errorf("the signer is not trusted: %w", err)
	}
	return Statement{node, s.At}, nil
}
