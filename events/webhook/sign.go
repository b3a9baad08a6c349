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

// Header names defined by Standard Webhooks.
const (
	headerID        = "Webhook-Id"
	headerTimestamp = "Webhook-Timestamp"
	headerSignature = "Webhook-Signature"
)

const (
	prefixSecret = "whsec_"
	minKeyLen    = 24 // in bytes, as required by Standard Webhooks
)

// Key is an HMAC key for signing webhook requests.
type Key []byte

// base64Normalizer converts URL-safe or padded base64 to unpadded standard base64.
var base64Normalizer = strings.NewReplacer("-", "+", "_", "/", "=", "")

// ParseKey parses a base64-encoded secret, such as the output of `openssl rand -base64 32`. The prefix whsec_ is
// optional.
func ParseKey(secret seal.Secret) (Key, error) {
	key, err := base64.RawStdEncoding.DecodeString(base64Normalizer.Replace(strings.TrimPrefix(secret.Reveal(), prefixSecret)))
	if err != nil || len(key) < minKeyLen {
		return nil, fmt.Errorf("the secret must be a base64-encoded value of at least %d bytes; run 'openssl rand -base64 32' to generate one", minKeyLen)
	}
	return key, nil
}

// sign sets the ID, timestamp and signature headers. It adds one signature for each key, computed over the ID, the
// timestamp and the body.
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
