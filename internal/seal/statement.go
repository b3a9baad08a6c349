package seal

import (
	"bytes"
	"crypto"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"time"
)

// ErrChanged is returned if a Statement's signature does not match its text.
var ErrChanged = errors.New("the file was changed after it was signed")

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
func (s *signature) bytesToSign(text []byte) []byte {
	return fmt.Appendf(nil, "domicile statement 1\n%s\n%x\n", s.At.Format(time.RFC3339Nano), sha256.Sum256(text))
}

var statementAlgorithms = map[x509.PublicKeyAlgorithm]struct {
	signature x509.SignatureAlgorithm
	hash      crypto.Hash
}{
	x509.ECDSA: {x509.ECDSAWithSHA256, crypto.SHA256}, x509.RSA: {x509.SHA256WithRSA, crypto.SHA256},
	x509.Ed25519: {x509.PureEd25519, 0},
}

// SignStatement signs text with the node's key and returns the text followed by a signature line. The text must end with a
// newline.
func (p *PeerCredentials) SignStatement(text []byte, now time.Time) ([]byte, error) {
	pair := p.loadLatestFiles().pair
	s := signature{At: now.UTC().Truncate(time.Second), Certificate: pair.Leaf.Raw}
	var err error
	s.Signature, err = crypto.SignMessage(pair.PrivateKey.(crypto.Signer), rand.Reader, s.bytesToSign(text),
		statementAlgorithms[pair.Leaf.PublicKeyAlgorithm].hash)
	if err != nil {
		return nil, fmt.Errorf("sign: %w", err)
	}
	line, err := json.Marshal(s)
	return append(append(text, line...), '\n'), err
}

// Statement is text that a node has signed with its private key.
type Statement struct {
	Text []byte
	By   Identity
	At   time.Time
}

// VerifyStatement checks that a statement was signed by a node of the cluster. The node's certificate must have been valid at
// the time of signing, and must not be revoked.
func (a *Authorities) VerifyStatement(signed []byte) (Statement, error) {
	text, last := splitStatement(signed)
	var s signature
	jsonErr := json.Unmarshal(last, &s)
	leaf, err := x509.ParseCertificate(s.Certificate)
	if jsonErr != nil || err != nil {
		return Statement{}, errors.New("no signature found at the end of the file; the file may have been truncated or edited")
	}
	// Check the signature before the certificate chain. That way, a modified file is reported as modified, no matter
	// which CA file is used.
	if leaf.CheckSignature(statementAlgorithms[leaf.PublicKeyAlgorithm].signature, s.bytesToSign(text), s.Signature) != nil {
		return Statement{}, ErrChanged
	}
	node, err := a.verify(leaf, x509.ExtKeyUsageAny, s.At)
	if err != nil {
		return Statement{}, fmt.Errorf("the signer is not trusted: %w", err)
	}
	return Statement{text, node, s.At}, nil
}

// UnverifiedText returns the text of a statement without verifying it. Use it only to explain why Verify failed.
func UnverifiedText(signed []byte) []byte {
	text, _ := splitStatement(signed)
	return text
}

func splitStatement(signed []byte) (text, signature []byte) {
	signed = bytes.TrimRight(bytes.ReplaceAll(signed, []byte("\r\n"), []byte("\n")), " \t\n")
	end := bytes.LastIndexByte(signed, '\n') + 1
	return signed[:end], signed[end:]
}
