package directory

import (
	"slices"

	"domicile/internal/seal"
)

// KeyUse is the purpose of a signing key of the region. A signature for one purpose is never valid for another.
type KeyUse string

const (
	// KeyIDToken signs ID tokens and logout tokens for applications.
	KeyIDToken KeyUse = "id_token"
	// KeyIDTokenRSA signs ID tokens and logout tokens for applications that use RS256.
	KeyIDTokenRSA KeyUse = "id_token_rsa"
	// KeyClientAssertion signs private_key_jwt client assertions for identity providers that fetch the region's public
	// keys.
	KeyClientAssertion KeyUse = "client_assertion"
	// KeyCertificate signs client assertions for identity providers that require an uploaded certificate.
	KeyCertificate KeyUse = "client_certificate"
)

// KeyUses returns all values of KeyUse.
func KeyUses() []KeyUse {
	return []KeyUse{KeyIDToken, KeyClientAssertion, KeyCertificate, KeyIDTokenRSA}
}

// Valid reports whether u is a known key use.
func (u KeyUse) Valid() bool { return slices.Contains(KeyUses(), u) }

// RotationInterval returns how old the newest key for u can get before a new key is created.
func (u KeyUse) RotationInterval() Time {
	if u == KeyCertificate {
		return CertificateLifetime - certificateOverlap
	}
	return keyRotationInterval
}

// Algorithm returns the signing algorithm of keys for u. The certificate is meant for Entra ID, which accepts only RSA
// and documents PS256.
func (u KeyUse) Algorithm() string {
	switch u {
	case KeyCertificate:
		return "PS256"
	case KeyIDTokenRSA:
		return AlgorithmRSA
	}
	return AlgorithmEC
}

// SigningKey is a signing key of the region. It is published when it is created, but starts signing only an hour later,
// so that cached key sets include it by then. It stays published for a day after the next key starts signing. For keys
// with a certificate, see CertificateKeys.
type SigningKey struct {
	ID      string // kid
	Use     KeyUse
	Private seal.Sealed // PKCS #8 PEM, sealed for no organization, the kid and the field "signing_key"
	Public  string      // JWK as canonical JSON; includes x5c and x5t#S256 if the key has a certificate
	Created Time
}

const (
	// CertificateLifetime is the validity period of the certificate of a KeyCertificate key.
	CertificateLifetime = 2 * 365 * day
	// MaxSigningKeys is the maximum number of keys per KeyUse. The oldest key is dropped first.
	MaxSigningKeys = 4
	// MaxSigningKeyText is the maximum size in bytes of each of a key's ID, private key and public key.
	MaxSigningKeyText = 4096

	keyRotationInterval = 30 * day
	keyActivationDelay  = hour
	keyOverlap          = day

	certificateOverlap = 180 * day // gives owners time to upload the next certificate
)

// ActiveSigningKey returns the key to sign with at now. keys must have the same KeyUse and be sorted oldest first. The
// very first key is active immediately.
func ActiveSigningKey(keys []*SigningKey, now Time) (*SigningKey, bool) {
	for i := len(keys) - 1; i >= 0; i-- {
		if now >= keys[i].Created+keyActivationDelay || i == 0 {
			return keys[i], true
		}
	}
	return nil, false
}

// PublishedKeys returns the keys that verifiers may still need at now. keys must have the same KeyUse and be sorted
// oldest first.
func PublishedKeys(keys []*SigningKey, now Time) []*SigningKey {
	for i := range keys {
		if i+1 == len(keys) || now < keys[i+1].Created+keyActivationDelay+keyOverlap {
			return keys[i:]
		}
	}
	return nil
}

// CertificateKeys returns up to two keys whose certificates are valid at now, newest first. keys must be KeyCertificate
// keys, sorted oldest first. Certificates are uploaded manually, so an identity provider may still have only the older
// one.
func CertificateKeys(keys []*SigningKey, now Time) []*SigningKey {
	var certified []*SigningKey
	for _, key := range slices.Backward(keys) {
		if len(certified) < 2 && now < key.Created+CertificateLifetime {
			certified = append(certified, key)
		}
	}
	return certified
}

// CertificateKeysFor returns the result of CertificateKeys in the order in which to try the keys at the connection's
// identity provider. It is not known which certificate was uploaded. The best guess is the one that was current when
// the connection was created, unless the owner has entered an expiry date well past that of the older certificate.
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
