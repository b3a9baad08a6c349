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
	minKey       = 24 // the minimum of Standard Webhooks, in bytes
)

// Key signs.
type Key []byte

// eitherAlphabet also accepts secrets in URL-safe base64.
var eitherAlphabet = strings.NewReplacer("-", "+", "_", "/", "=", "")

// ParseKey parses a secret: base64, as from `openssl rand -base64 32`, with or without the prefix whsec_.
func ParseKey(secret seal.Secret) (Key, error) {
	key, err := base64.RawStdEncoding.DecodeString(eitherAlphabet.Replace(strings.TrimPrefix(secret.Reveal(), prefixSecret)))
	if err != nil || len(key) < minKey {
		return nil, fmt.Errorf("the secret must be base64 of at least %d bytes; make one with: openssl rand -base64 32", minKey)
	}
	return key, nil
}

// sign adds what receivers check: the signature of each key, over the letter and the time.
func sign(header http.Header, keys []Key, now time.Time, letter Letter) {
	at := strconv.FormatInt(now.Unix(), 10)
	signatures := make([]string, len(keys))
	for i, key := range keys {
		mac := hmac.New(sha256.New, key)
		_, _ = fmt.Fprintf(mac, "%s.%s.%s", letter.ID, at, letter.Body)
		signatures[i] = "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))
	}
	header.Set(headerID, letter.ID)
	header.Set(headerTimestamp, at)
	header.Set(headerSignature, strings.Join(signatures, " "))
}
