package directory

import (
	"slices"

	"domicile/internal/seal"
)

// KeyUse is what a signing key of the region is for: a signature made for one use never counts for another.
type KeyUse string

const (
	// KeyIDToken signs ID tokens and logout tokens for applications.
	KeyIDToken KeyUse = "id_token"
	// KeyIDTokenRSA signs them for applications that chose RS256.
	KeyIDTokenRSA KeyUse = "id_token_rsa"
	// KeyClientAssertion signs the client assertions of private_key_jwt, for providers that fetch our keys.
	KeyClientAssertion KeyUse = "client_assertion"
	// KeyCertificate signs them for providers that had our certificate uploaded.
	KeyCertificate KeyUse = "client_certificate"
)

// KeyUses lists the uses.
func KeyUses() []KeyUse {
	return []KeyUse{KeyIDToken, KeyClientAssertion, KeyCertificate, KeyIDTokenRSA}
}

// Valid reports whether u is one of the uses.
func (u KeyUse) Valid() bool { return slices.Contains(KeyUses(), u) }

// RotationInterval is the age of the newest key of a use at which another one is made.
func (u KeyUse) RotationInterval() Time {
	if u == KeyCertificate {
		return CertificateLifetime - certificateOverlap
	}
	return keyRotationInterval
}

// Algorithm is what keys of a use sign with. Entra ID, for which the certificate is, takes RSA only, and documents PS256.
func (u KeyUse) Algorithm() string {
	switch u {
	case KeyCertificate:
		return "PS256"
	case KeyIDTokenRSA:
		return AlgorithmRSA
	}
	return AlgorithmEC
}

// SigningKey is a key of the region. It is published from its Created on, signs from an hour later on, so that those who keep key
// sets know it by then, and stays published for a day after the next key signs. What a certificate's key does, Certified tells.
type SigningKey struct {
	ID      string // kid
	Use     KeyUse
	Private seal.Sealed // PKCS #8 PEM; place: organization "", row = kid, field = "signing_key"
	Public  string      // JWK, canonical JSON; with x5c and x5t#S256 where there is a certificate
	Created Time
}

const (
	// CertificateLifetime is how long the certificate of a key of KeyCertificate is valid.
	CertificateLifetime = 2 * 365 * day
	// MaxSigningKeys bounds the keys of one use; the oldest goes.
	MaxSigningKeys = 4
	// MaxSigningKeyText bounds the id and each half of a key, in bytes.
	MaxSigningKeyText = 4096

	keyRotationInterval = 30 * day
	keyActivationDelay  = hour
	keyOverlap          = day

	certificateOverlap = 180 * day // for owners to upload the next certificate
)

// ActiveSigningKey picks, of the keys of one use with the oldest first, the one to sign with now. The first key of all signs at once.
func ActiveSigningKey(keys []*SigningKey, now Time) (*SigningKey, bool) {
	for i := len(keys) - 1; i >= 0; i-- {
		if now >= keys[i].Created+keyActivationDelay || i == 0 {
			return keys[i], true
		}
	}
	return nil, false
}

// PublishedKeys picks, of the keys of one use with the oldest first, those whose signatures may still be checked.
func PublishedKeys(keys []*SigningKey, now Time) []*SigningKey {
	for i := range keys {
		if i+1 == len(keys) || now < keys[i+1].Created+keyActivationDelay+keyOverlap {
			return keys[i:]
		}
	}
	return nil
}

// CertificateKeys picks, of the keys of KeyCertificate with the oldest first, those whose certificates are valid, the newest first:
// at most two. People upload certificates when they find the time, so a provider may still have the older one only.
func CertificateKeys(keys []*SigningKey, now Time) []*SigningKey {
	var certified []*SigningKey
	for _, key := range slices.Backward(keys) {
		if len(certified) < 2 && now < key.Created+CertificateLifetime {
			certified = append(certified, key)
		}
	}
	return certified
}

// CertificateKeysFor returns the keys of Certified in the order in which to try them at a connection's provider. Nobody knows which
// certificate is there; it is likely to be the one of the time when the connection was made, unless its owner has told an end
// that the older one does not reach.
func CertificateKeysFor(c *Connection, keys []*SigningKey, now Time) []*SigningKey {
	certified := CertificateKeys(keys, now)
	if len(certified) < 2 {
		return certified
	}
	newest, older := certified[0], certified[1]
	renewed := c.SecretExpires > older.Created+CertificateLifetime+certificateOverlap
	if c.Created < newest.Created && !renewed {
		return []*SigningKey{older, newest}
	}
	return certified
}
