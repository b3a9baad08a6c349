package apps

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"encoding/json"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/cryptosigner"
)

type deterministicSigner struct{ crypto.Signer }

func (s deterministicSigner) Sign(_ io.Reader, digest []byte, options crypto.SignerOpts) ([]byte, error) {
	return s.Signer.Sign(nil, digest, options)
}

func TestSignJWT_producesSameBytesAsGoJOSE(t *testing.T) {
	ecKey, ecErr := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	rsaKey, rsaErr := rsa.GenerateKey(rand.Reader, 2048)
	if err := errors.Join(ecErr, rsaErr); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		algorithm jose.SignatureAlgorithm
		key       crypto.Signer
		tokens    int
	}{
		{jose.ES256, ecKey, 1500}, // one in 128 signatures needs padding
		{jose.RS256, rsaKey, 3},
	} {
		signer, err := jose.NewSigner(jose.SigningKey{Algorithm: c.algorithm, Key: cryptosigner.Opaque(deterministicSigner{c.key})},
			new(jose.SignerOptions).WithType(typeAccessToken).WithHeader("kid", "key-1"))
		if err != nil {
			t.Fatal(err)
		}
		for n := range c.tokens {
			claims := map[string]string{"name": "Zoë <" + strings.Repeat("x", n)}
			payload, _ := json.Marshal(claims)
			signed, err := signer.Sign(payload)
			if err != nil {
				t.Fatal(err)
			}
			want, _ := signed.CompactSerialize()
			if got, err := signJWT(c.key, string(c.algorithm), "key-1", typeAccessToken, claims); err != nil || got != want {
				t.Fatalf("%s: got %s, %v; want %s", c.algorithm, got, err, want)
			}
		}
	}
}
