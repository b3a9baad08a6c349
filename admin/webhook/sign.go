package webhook

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"domicile/internal/seal"
)

// Headers of Standard Webhooks.
const (
	headerID        = "Webhook-Id"
	headerTimestamp = "Webhook-Timestamp"
	headerSignature = "Webhook-Signature"
)

const (
	prefixSecret = "whsec_"
	minKeyLen    = 24 // the minimum of Standard Webhooks, in bytes
)

// Key signs.
type Key []byte

// base64Normalizer also accepts secrets in URL-safe base64.
var base64Normalizer = strings.NewReplacer("-", "+", "_", "/", "=", "")

// ParseKey parses a secret: base64, as from `openssl rand -base64 32`, with or without the prefix whsec_.
func ParseKey(secret seal.Secret) (Key, error) {
	key, err := base64.RawStdEncoding.DecodeString(base64Normalizer.Replace(strings.TrimPrefix(secret.Reveal(), prefixSecret)))
	if err != nil || len(key) < minKeyLen {
		return nil, fmt.Errorf("the secret must be base64 of at least %d bytes; make one with: openssl rand -base64 32", minKeyLen)
	}
	return key, nil
}

// sign adds what receivers check: the signature of each key, over the letter and the time.
func sign(header http.Header, keys []Key, now time.Time, payload Payload) {
	timestamp := strconv.FormatInt(now.Unix(), 10)
	signatures := make([]string, len(keys))
	for i, key := range keys {
		mac := hmac.New(sha256.New, key)
		_, _ = fmt.Fprintf(mac, "%s.%s.%s", payload.ID, timestamp, payload.Body)
		signatures[i] = "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))
	}
	header.Set(headerID, payload.ID)
	header.Set(headerTimestamp, timestamp)
	header.Set(headerSignature, strings.Join(signatures, " "))
}
