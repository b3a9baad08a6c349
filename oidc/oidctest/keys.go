package oidctest

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"fmt"
	"slices"

	"github.com/go-jose/go-jose/v4"
)

// keyName identifies a signing key. A key is named after its algorithm, or after the fault that uses it.
type keyName string

const (
	keyWeak keyName = keyName(KeyRSA1024)
	keyEnc  keyName = keyName(KeyUseEnc)
)

// signingKey is a private key together with its JWK metadata.
type signingKey struct {
	kid     string
	alg     jose.SignatureAlgorithm
	use     string
	private crypto.Signer
}

func (k *signingKey) publicJWK() jose.JSONWebKey {
	return jose.JSONWebKey{Key: k.private.Public(), KeyID: k.kid, Algorithm: string(k.alg), Use: k.use}
}

// SetAlgorithm sets the algorithm for signing future tokens. It can be any RS, PS or ES algorithm, or EdDSA. Previous
// keys remain published.
func (p *Provider) SetAlgorithm(alg jose.SignatureAlgorithm) error {
	if _, err := p.findOrCreateKey(keyName(alg)); err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.algorithm = alg
	return nil
}

// RotateKey generates a new signing key and removes all previous keys from the key set.
func (p *Provider) RotateKey() error {
	p.mu.Lock()
	p.keys = map[keyName]*signingKey{}
	p.mu.Unlock()
	_, err := p.findOrCreateKey(p.currentKeyName())
	return err
}

func (p *Provider) currentKeyName() keyName {
	p.mu.Lock()
	defer p.mu.Unlock()
	return keyName(p.algorithm)
}

// findOrCreateKey returns the named key. Keys are generated on first use, because RSA key generation is slow.
func (p *Provider) findOrCreateKey(name keyName) (*signingKey, error) {
	p.mu.Lock()
	key, ok := p.keys[name]
	p.mu.Unlock()
	if ok {
		return key, nil
	}
	generated, err := p.newKey(name)
	if err != nil {
		return nil, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if key, ok := p.keys[name]; ok {
		return key, nil
	}
	p.keys[name] = generated
	return generated, nil
}

func (p *Provider) newKey(name keyName) (*signingKey, error) {
	key := &signingKey{kid: newSecret(), alg: jose.SignatureAlgorithm(name), use: "sig"}
	var err error
	switch name {
	case keyName(jose.ES256):
		key.private, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	case keyName(jose.ES384):
		key.private, err = ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	case keyName(jose.ES512):
		key.private, err = ecdsa.GenerateKey(elliptic.P521(), rand.Reader)
	case keyName(jose.EdDSA):
		_, key.private, err = ed25519.GenerateKey(rand.Reader)
	case keyName(jose.RS256), keyName(jose.RS384), keyName(jose.RS512),
		keyName(jose.PS256), keyName(jose.PS384), keyName(jose.PS512):
		key.private, err = p.takeRSAKey()
	case keyWeak:
		key.alg = jose.RS256
		key.private, err = rsa.GenerateKey(rand.Reader, 1024)
	case keyEnc:
		key.alg, key.use = jose.ES256, "enc"
		key.private, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	default:
		return nil, fmt.Errorf("test provider cannot sign with %q", name)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot generate %s key: %w", name, err)
	}
	return key, nil
}

// spareRSAKeys holds the RSA keys of closed providers, because generating one takes longer than most tests. No two
// running providers share a key, and no provider gets the same key twice.
var spareRSAKeys = make(chan *rsa.PrivateKey, 32)

// takeRSAKey returns a key that belongs to the provider until it is closed.
func (p *Provider) takeRSAKey() (key *rsa.PrivateKey, err error) {
	select {
	case key = <-spareRSAKeys:
	default:
		if key, err = rsa.GenerateKey(rand.Reader, 2048); err != nil {
			return nil, err
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.rsaKeys = append(p.rsaKeys, key)
	return key, nil
}

// releaseRSAKeys leaves the provider's RSA keys to later providers.
func (p *Provider) releaseRSAKeys() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, key := range p.rsaKeys {
		select {
		case spareRSAKeys <- key:
		default:
		}
	}
	p.rsaKeys = nil
}

// publicKeys returns the published keys in a stable order.
func (p *Provider) publicKeys() []jose.JSONWebKey {
	p.mu.Lock()
	defer p.mu.Unlock()
	names := make([]keyName, 0, len(p.keys))
	for name := range p.keys {
		names = append(names, name)
	}
	slices.Sort(names)
	published := make([]jose.JSONWebKey, len(names))
	for i, name := range names {
		published[i] = p.keys[name].publicJWK()
	}
	return published
}
