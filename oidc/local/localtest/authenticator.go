package localtest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/fxamacker/cbor/v2"
)

// Authenticator creates and stores passkeys. Tests may change its fields between calls.
type Authenticator struct {
	Origin     string // origin to report in the client data
	Domain     string // relying party ID to use, regardless of the options
	Unverified bool   // if true, responses omit the user-verified flag
	Counter    uint32 // signature counter for the next response; 0 for synced passkeys

	passkeys []*passkey
}

type passkey struct {
	id     []byte
	handle []byte
	key    *ecdsa.PrivateKey
}

// Authenticator data flags (WebAuthn §6.1).
const (
	flagPresent  = 0x01
	flagVerified = 0x04
	flagAttested = 0x40
)

type creationOptions struct {
	Challenge string `json:"challenge"`
	User      struct {
		ID string `json:"id"`
	} `json:"user"`
}

// Create creates a passkey from JSON creation options (WebAuthn §5.1.8) and returns the registration response as JSON.
func (a *Authenticator) Create(options []byte) ([]byte, error) {
	var opts creationOptions
	if err := json.Unmarshal(options, &opts); err != nil {
		return nil, fmt.Errorf("creation options: %w", err)
	}
	handle, err := decodeBase64URL(opts.User.ID)
	if err != nil {
		return nil, fmt.Errorf("user handle: %w", err)
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	created := &passkey{id: make([]byte, 32), handle: handle, key: key}
	_, _ = rand.Read(created.id)
	public, err := created.coseKey()
	if err != nil {
		return nil, err
	}
	data := a.authenticatorData(flagAttested)
	data = append(data, make([]byte, 16)...) // an all-zero AAGUID does not disclose the model
	data = binary.BigEndian.AppendUint16(data, uint16(len(created.id)))
	data = append(append(data, created.id...), public...)
	object, err := cbor.Marshal(map[string]any{"fmt": "none", "attStmt": map[string]any{}, "authData": data})
	if err != nil {
		return nil, err
	}
	a.passkeys = append(a.passkeys, created)
	return marshalCredential(created.id, map[string]any{
		"clientDataJSON":    encodeBase64URL(a.clientData("webauthn.create", opts.Challenge)),
		"attestationObject": encodeBase64URL(object),
		"transports":        []string{"internal"},
	})
}

// Get takes JSON request options (WebAuthn §5.1.10) and signs their challenge with the newest passkey. It returns the
// assertion as JSON.
func (a *Authenticator) Get(options []byte) ([]byte, error) {
	var opts struct {
		Challenge string `json:"challenge"`
	}
	if err := json.Unmarshal(options, &opts); err != nil {
		return nil, fmt.Errorf("request options: %w", err)
	}
	if len(a.passkeys) == 0 {
		return nil, errors.New("no passkeys")
	}
	newest := a.passkeys[len(a.passkeys)-1]
	data := a.authenticatorData(0)
	client := a.clientData("webauthn.get", opts.Challenge)
	clientHash := sha256.Sum256(client)
	digest := sha256.Sum256(append(append([]byte{}, data...), clientHash[:]...))
	signature, err := ecdsa.SignASN1(rand.Reader, newest.key, digest[:])
	if err != nil {
		return nil, err
	}
	return marshalCredential(newest.id, map[string]any{
		"clientDataJSON": encodeBase64URL(client), "authenticatorData": encodeBase64URL(data),
		"signature":  encodeBase64URL(signature),
		"userHandle": encodeBase64URL(newest.handle),
	})
}

// authenticatorData returns the authenticator data up to and including the signature counter (WebAuthn §6.1).
func (a *Authenticator) authenticatorData(flags byte) []byte {
	rpIDHash := sha256.Sum256([]byte(a.Domain))
	flags |= flagPresent
	if !a.Unverified {
		flags |= flagVerified
	}
	return binary.BigEndian.AppendUint32(append(rpIDHash[:], flags), a.Counter)
}

func (a *Authenticator) clientData(ceremony, challenge string) []byte {
	client, _ := json.Marshal(map[string]any{
		"type": ceremony, "challenge": challenge, "origin": a.Origin, "crossOrigin": false,
	})
	return client
}

// coseKey returns the public key in COSE format (RFC 9053 §7.1): key type EC2, algorithm ES256, curve P-256, and the
// coordinates.
func (p *passkey) coseKey() ([]byte, error) {
	point, err := p.key.PublicKey.Bytes() // uncompressed point: 0x04, then x, then y
	if err != nil {
		return nil, err
	}
	return cbor.Marshal(map[int]any{1: 2, 3: -7, -1: 1, -2: point[1:33], -3: point[33:]})
}

func marshalCredential(id []byte, response map[string]any) ([]byte, error) {
	return json.Marshal(map[string]any{
		"id": encodeBase64URL(id), "rawId": encodeBase64URL(id), "type": "public-key", "response": response,
		"clientExtensionResults": map[string]any{},
	})
}

func encodeBase64URL(raw []byte) string           { return base64.RawURLEncoding.EncodeToString(raw) }
func decodeBase64URL(text string) ([]byte, error) { return base64.RawURLEncoding.DecodeString(text) }
