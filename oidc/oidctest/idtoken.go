package oidctest

import (
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"
)

const tokenLifetime = 5 * time.Minute

// errNoUser means that the user was removed after signing in.
var errNoUser = errors.New("user no longer exists")

// IDToken returns the ID token that the token endpoint would issue for the given subject, including any scripted
// faults. It is intended for tests that do not need a browser. The scopes are openid, email and profile.
func (p *Provider) IDToken(clientID, subject, nonce string) (string, error) {
	return p.buildIDToken(grant{
		client:   clientID,
		subject:  subject,
		sid:      newSecret(),
		nonce:    nonce,
		scopes:   []string{"openid", "email", "profile"},
		authTime: p.now(),
	}, "", "")
}

// buildIDToken builds and signs an ID token. It omits at_hash if accessToken is empty, and c_hash if code is empty.
func (p *Provider) buildIDToken(g grant, accessToken, code string) (string, error) {
	user, ok := p.findUser(bySubject(g.subject))
	if !ok {
		return "", errNoUser
	}
	now := p.now()
	c := claims{
		{"iss", p.issuer},
		{"sub", g.subject},
		{"aud", g.client},
		{"exp", now.Add(tokenLifetime).Unix()},
		{"iat", now.Unix()},
		{"auth_time", g.authTime.Unix()},
		{"sid", g.sid},
		{"amr", []string{"pwd"}},
	}
	if g.nonce != "" {
		c.add("nonce", g.nonce)
	}
	if accessToken != "" {
		c.add("at_hash", p.leftHalfHash(accessToken))
	}
	if code != "" {
		c.add("c_hash", p.leftHalfHash(code))
	}
	for _, m := range userClaims(user, g.scopes) {
		c.set(m.name, m.value)
	}
	p.applyClaimFaults(&c, g.client)
	return p.sign("JWT", c)
}

// leftHalfHash computes an at_hash or c_hash value (OpenID Connect Core, section 3.1.3.6). For EdDSA with Ed25519, the hash
// function is SHA-512.
func (p *Provider) leftHalfHash(value string) string {
	h := sha256.New()
	switch name := p.currentKeyName(); {
	case name == keyName(jose.EdDSA) || strings.HasSuffix(string(name), "512"):
		h = sha512.New()
	case strings.HasSuffix(string(name), "384"):
		h = sha512.New384()
	}
	h.Write([]byte(value))
	return base64.RawURLEncoding.EncodeToString(h.Sum(nil)[:h.Size()/2])
}

// signOptions controls how a payload is signed. Signature faults modify these options.
type signOptions struct {
	key         keyName
	alg         jose.SignatureAlgorithm // if empty, the key's algorithm is used
	typ         string
	kid         string // if empty, the key's ID is used; if noKid, the kid header is omitted
	secret      []byte // if set, sign with this HMAC secret instead of the key
	unpublished bool   // sign with a key that is not published
	crit        bool
}

const noKid = "\x00"

// signatureFaults returns the faults that modify signOptions, in the order in which they are applied.
func signatureFaults() []struct {
	fault Fault
	apply func(*signOptions)
} {
	return []struct {
		fault Fault
		apply func(*signOptions)
	}{
		{SigOtherKey, func(s *signOptions) { s.unpublished = true }},
		{KidMissing, func(s *signOptions) { s.kid = noKid }},
		{KidUnknown, func(s *signOptions) {
			s.kid = newSecret()
			s.unpublished = true
		}},
		{KeyUseEnc, func(s *signOptions) { s.key = keyEnc }},
		{KeyRSA1024, func(s *signOptions) { s.key = keyWeak }},
		{KeyAlgMismatch, func(s *signOptions) {
			s.key = keyName(jose.RS256)
			s.alg = jose.PS256
		}},
		{TypAccessToken, func(s *signOptions) { s.typ = "at+jwt" }},
		{CritUnknown, func(s *signOptions) { s.crit = true }},
	}
}

// sign signs c and serializes it as a token with the given typ header. It injects any configured faults into the
// header, signature and serialization.
func (p *Provider) sign(typ string, c claims) (string, error) {
	payload, err := c.MarshalJSON()
	if err != nil {
		return "", fmt.Errorf("marshal claims: %w", err)
	}
	switch {
	case p.shouldInject(AlgNone):
		return newUnsignedToken("none", payload), nil
	case p.shouldInject(AlgNoneMixed):
		return newUnsignedToken("nOnE", payload), nil
	case p.shouldInject(AlgHS256Public):
		return p.signWithPublicKey(payload)
	}
	s := signOptions{key: p.currentKeyName(), typ: typ}
	for _, f := range signatureFaults() {
		if p.shouldInject(f.fault) {
			f.apply(&s)
		}
	}
	signed, err := p.signPayload(s, payload)
	if err != nil {
		return "", err
	}
	switch {
	case p.shouldInject(JSONSerialized):
		return signed.FullSerialize(), nil
	case p.shouldInject(SigBad):
		return p.corruptSignature(signed)
	case p.shouldInject(PayloadSwapped):
		return p.tamperWithPayload(signed, c)
	}
	return signed.CompactSerialize()
}

func (p *Provider) signPayload(s signOptions, payload []byte) (*jose.JSONWebSignature, error) {
	key, err := p.findOrCreateKey(s.key)
	if err != nil {
		return nil, err
	}
	kid := key.kid
	if s.unpublished {
		if key, err = p.newKey(s.key); err != nil {
			return nil, err
		}
	}
	switch s.kid {
	case "":
	case noKid:
		kid = ""
	default:
		kid = s.kid
	}
	if s.alg == "" {
		s.alg = key.alg
	}
	signingKey := jose.SigningKey{Algorithm: s.alg, Key: jose.JSONWebKey{Key: key.private, KeyID: kid}}
	if s.secret != nil {
		signingKey = jose.SigningKey{Algorithm: jose.HS256, Key: jose.JSONWebKey{Key: s.secret, KeyID: kid}}
	}
	opts := (&jose.SignerOptions{}).WithType(jose.ContentType(s.typ))
	if s.crit {
		opts = opts.WithHeader("crit", []string{"x-unknown"}).WithHeader("x-unknown", true)
	}
	signer, err := jose.NewSigner(signingKey, opts)
	if err != nil {
		return nil, fmt.Errorf("create signer: %w", err)
	}
	signed, err := signer.Sign(payload)
	if err != nil {
		return nil, fmt.Errorf("sign: %w", err)
	}
	return signed, nil
}

// signWithPublicKey signs payload with HS256, using the RSA public key as the secret. This simulates an algorithm
// confusion attack.
func (p *Provider) signWithPublicKey(payload []byte) (string, error) {
	key, err := p.findOrCreateKey(keyName(jose.RS256))
	if err != nil {
		return "", err
	}
	der, err := x509.MarshalPKIXPublicKey(key.private.Public())
	if err != nil {
		return "", fmt.Errorf("cannot marshal public key: %w", err)
	}
	secret := pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der})
	signed, err := p.signPayload(signOptions{key: keyName(jose.RS256), typ: "JWT", secret: secret}, payload)
	if err != nil {
		return "", err
	}
	return signed.CompactSerialize()
}

func (p *Provider) corruptSignature(signed *jose.JSONWebSignature) (string, error) {
	token, err := signed.CompactSerialize()
	if err != nil {
		return "", err
	}
	dot := strings.LastIndexByte(token, '.')
	signature, err := base64.RawURLEncoding.DecodeString(token[dot+1:])
	if err != nil {
		return "", err
	}
	signature[0] ^= 0xff
	return token[:dot+1] + base64.RawURLEncoding.EncodeToString(signature), nil
}

func (p *Provider) tamperWithPayload(signed *jose.JSONWebSignature, c claims) (string, error) {
	token, err := signed.CompactSerialize()
	if err != nil {
		return "", err
	}
	c.set("sub", "another-subject")
	payload, err := c.MarshalJSON()
	if err != nil {
		return "", err
	}
	parts := strings.Split(token, ".")
	parts[1] = base64.RawURLEncoding.EncodeToString(payload)
	return strings.Join(parts, "."), nil
}

func newUnsignedToken(alg string, payload []byte) string {
	header, _ := json.Marshal(map[string]string{"alg": alg, "typ": "JWT"}) // marshaling strings cannot fail
	return base64.RawURLEncoding.EncodeToString(header) + "." + base64.RawURLEncoding.EncodeToString(payload) + "."
}
