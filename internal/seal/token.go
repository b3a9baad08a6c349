package seal

import (
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"hash/crc32"
	"strings"
)

const (
	base62 = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"

	tokenChars    = 43 // enough base62 characters for 256 bits
	checksumChars = 6  // enough base62 characters for a CRC-32

	// tokenScheme is the prefix of all Domicile tokens. It lets secret scanners recognize them.
	tokenScheme = "dom_"
)

// MintToken generates a token and returns it with its hash. The token has three parts: the given prefix (such as
// "dom_us_"), 43 random base62 characters (256 bits), and a 6-character checksum. The checksum is the base62 CRC-32 of
// the first two parts, and lets secret scanners rule out false positives offline. Show the token once and store only
// the hash.
func MintToken(prefix string) (Secret, [32]byte) {
	body := prefix + randomBase62(tokenChars)
	token := body + tokenChecksum(body)
	return NewSecret(token), HashToken(token)
}

// HashToken returns the SHA-256 hash of the whole token. A fast hash is sufficient because tokens, unlike passwords,
// contain 256 random bits.
func HashToken(s string) [32]byte { return sha256.Sum256([]byte(s)) }

// EqualHash compares two token hashes in constant time.
func EqualHash(a, b [32]byte) bool { return subtle.ConstantTimeCompare(a[:], b[:]) == 1 }

// ParseTokenRegion extracts the region from a token of the form "dom_{region}_…". It is used to tell a client that it has
// called the wrong region. It does not look up or validate the token.
func ParseTokenRegion(s string) (region string, ok bool) {
	rest, ok := strings.CutPrefix(s, tokenScheme)
	if !ok {
		return "", false
	}
	region, _, ok = strings.Cut(rest, "_")
	if !ok || !isValidLabel(region) {
		return "", false
	}
	return region, true
}

// randomBase62 returns n uniformly random base62 characters. It discards random bytes with a value of 248 (4 × 62) or
// more, because they would bias the result toward the start of the alphabet.
func randomBase62(n int) string {
	text := make([]byte, 0, n)
	var pool [64]byte
	for {
		_, _ = rand.Read(pool[:])
		for _, b := range pool {
			if b >= 4*62 {
				continue
			}
			text = append(text, base62[b%62])
			if len(text) == n {
				return string(text)
			}
		}
	}
}

// tokenChecksum returns the CRC-32 (IEEE) of s in base62, most significant digit first and padded with zeros.
func tokenChecksum(s string) string {
	sum := crc32.ChecksumIEEE([]byte(s))
	var digits [checksumChars]byte
	for i := checksumChars - 1; i >= 0; i-- {
		digits[i] = base62[sum%62]
		sum /= 62
	}
	return string(digits[:])
}
