package phonetest

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"io"
	"net/http"
	"strconv"
	"time"

	"domicile/admin/phone"
)

// NewReceiver returns an HTTP handler that verifies each message and passes it to the given function. A message must have
// a valid Standard Webhooks signature that is at most five minutes old. The secret must come from seal.RandomText, and
// the function must be safe for concurrent use.
func NewReceiver(secret string, handle func(phone.Message)) http.Handler {
	key, _ := base64.RawURLEncoding.DecodeString(secret)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 4<<10))
		if err != nil {
			http.Error(w, "cannot read the request body", http.StatusBadRequest)
			return
		}
		mac := hmac.New(sha256.New, key)
		_, _ = io.WriteString(mac, r.Header.Get("webhook-id")+"."+r.Header.Get("webhook-timestamp")+"."+string(body))
		want := "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))
		timestamp, _ := strconv.ParseInt(r.Header.Get("webhook-timestamp"), 10, 64)
		if !hmac.Equal([]byte(want), []byte(r.Header.Get("webhook-signature"))) ||
			time.Since(time.Unix(timestamp, 0)).Abs() > 5*time.Minute {
			http.Error(w, "invalid signature", http.StatusUnauthorized)
			return
		}
		var m phone.Message
		if err := json.Unmarshal(body, &m); err != nil || m.To == "" {
			http.Error(w, "invalid message", http.StatusBadRequest)
			return
		}
		handle(m)
		w.WriteHeader(http.StatusNoContent)
	})
}
