package seal

import (
	"crypto/ecdh"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"errors"
)

// ErrPublicKey is returned if a string is not a valid cluster public key.
var ErrPublicKey = errors.New("invalid cluster public key")

// PublicKey returns the X25519 public key that other clusters use to encrypt data for this cluster. The key is derived
// from the active root key.
func (k *Keyring) PublicKey(id Identity) string {
	roots := k.roots.Load()
	return encodePublicKey(deriveExchangeKey(roots.keys[roots.active], id))
}

// SharedBox returns a Box that this cluster shares with one other cluster. An intermediary that relays the messages
// cannot read them.
//
// The last two arguments are the public keys of this cluster and the other cluster. This cluster's key may predate a
// key rotation. SharedBox returns ErrUnknownKey if that key does not match any root key, and ErrPublicKey if the other
// cluster's key is invalid.
func (k *Keyring) SharedBox(id Identity, own, other string) (*Box, error) {
	raw, decodeErr := base64.RawURLEncoding.Strict().DecodeString(other)
	public, err := ecdh.X25519().NewPublicKey(raw)
	if decodeErr != nil || err != nil {
		return nil, ErrPublicKey
	}
	for _, root := range k.roots.Load().keys {
		private := deriveExchangeKey(root, id)
		if encodePublicKey(private) != own {
			continue
		}
		secret, err := private.ECDH(public)
		if err != nil {
			return nil, ErrPublicKey
		}
		extracted, err := hkdf.Extract(sha256.New, secret, nil)
		if err != nil {
			return nil, err
		}
		key := [keySize]byte(extracted)
		return newKeyring(deriveKeyID(key), map[keyID][keySize]byte{deriveKeyID(key): key}).Box("exchange",
			min(own, other), max(own, other)), nil
	}
	return nil, ErrUnknownKey
}

func deriveExchangeKey(root [keySize]byte, id Identity) *ecdh.PrivateKey {
	key, err := ecdh.X25519().NewPrivateKey(hkdfExpand(root[:],
		string(joinLengthPrefixed("domicile exchange", id.Region, id.Cluster)), keySize))
	if err != nil {
		panic(err) // any 32 bytes are a valid key
	}
	return key
}

func encodePublicKey(key *ecdh.PrivateKey) string {
	return base64.RawURLEncoding.EncodeToString(key.PublicKey().Bytes())
}
