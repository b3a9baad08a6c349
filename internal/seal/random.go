package seal

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base32"
	"encoding/base64"
	"encoding/hex"
	"strings"
	"time"
)

// crypto/rand.Read never fails: it fills the slice or crashes the process. So nothing here returns an error.

// NewID returns a random UUID, version 4 (RFC 9562): 36 characters in lower case.
func NewID() string {
	var id [16]byte
	_, _ = rand.Read(id[:])
	return formatUUID(id, 4)
}

// DeriveID returns the UUID, version 8, that the same words always make.
func DeriveID(parts ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(parts, "\n")))
	return formatUUID([16]byte(sum[:16]), 8)
}

func formatUUID(id [16]byte, version byte) string {
	id[6] = id[6]&0x0f | version<<4
	id[8] = id[8]&0x3f | 0x80

	var text [36]byte
	hex.Encode(text[0:8], id[0:4])
	hex.Encode(text[9:13], id[4:6])
	hex.Encode(text[14:18], id[6:8])
	hex.Encode(text[19:23], id[8:10])
	hex.Encode(text[24:36], id[10:16])
	text[8], text[13], text[18], text[23] = '-', '-', '-', '-'
	return string(text[:])
}

// NewRequestID returns 128 random bits that name one write across all its retries.
func NewRequestID() [16]byte {
	var id [16]byte
	_, _ = rand.Read(id[:])
	return id
}

// RandomText returns n random bytes as base64url without padding: an OIDC state or nonce, a PKCE verifier (RFC 7636
// wants 43 to 128 characters: n = 32 gives 43), or an id. It never begins with a hyphen: on a command line that would be a
// flag.
func RandomText(n int) string {
	raw := make([]byte, n)
	for {
		_, _ = rand.Read(raw)
		if text := base64.RawURLEncoding.EncodeToString(raw); !strings.HasPrefix(text, "-") {
			return text
		}
	}
}

// RandomBase32 returns n random bytes as lower-case base32 without padding, for texts that people copy and letter case may
// not survive: a DNS record.
func RandomBase32(n int) string {
	raw := make([]byte, n)
	_, _ = rand.Read(raw)
	return strings.ToLower(base32.StdEncoding.WithPadding(base32.NoPadding).EncodeToString(raw))
}

// Jitter returns d, up to a tenth shorter or longer, so that jobs do not run in lockstep.
func Jitter(d time.Duration) time.Duration {
	const parts = 256
	part := time.Duration(NewRequestID()[0])
	return d - d/10 + d/5*part/parts
}
