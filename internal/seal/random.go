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

// The functions in this file return no errors, because crypto/rand.Read either fills the slice or crashes the process.

// NewID returns a random version 4 UUID (RFC 9562) as 36 lowercase characters.
func NewID() string {
	var id [16]byte
	_, _ = rand.Read(id[:])
	return formatUUID(id, 4)
}

// DeriveID returns a version 8 UUID that is derived deterministically from parts.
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

// NewRequestID returns 128 random bits that identify a write across all of its retries.
func NewRequestID() [16]byte {
	var id [16]byte
	_, _ = rand.Read(id[:])
	return id
}

// RandomText returns n random bytes as unpadded base64url, for use as an ID, an OIDC state or nonce, or a PKCE
// verifier. RFC 7636 requires a verifier of 43 to 128 characters, and n = 32 yields 43. The result never starts with a
// hyphen, which would look like a flag on a command line.
func RandomText(n int) string {
	raw := make([]byte, n)
	for {
		_, _ = rand.Read(raw)
		if text := base64.RawURLEncoding.EncodeToString(raw); !strings.HasPrefix(text, "-") {
			return text
		}
	}
}

// RandomBase32 returns n random bytes as unpadded lowercase base32. Use it where case may not be preserved, such as in
// DNS records.
func RandomBase32(n int) string {
	raw := make([]byte, n)
	_, _ = rand.Read(raw)
	return strings.ToLower(base32.StdEncoding.WithPadding(base32.NoPadding).EncodeToString(raw))
}

// Jitter returns d adjusted randomly by up to 10% in either direction, so that jobs do not run in lockstep.
func Jitter(d time.Duration) time.Duration {
	const parts = 256
	part := time.Duration(NewRequestID()[0])
	return d - d/10 + d/5*part/parts
}
