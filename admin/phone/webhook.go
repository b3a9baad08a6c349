package phone

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"domicile/events/webhook"
	"domicile/internal/egress"
	"domicile/internal/seal"
)

// Webhook is a Sender that posts each message as JSON to a URL that the operator configures. Requests are signed
// according to the Standard Webhooks specification, so existing libraries can verify them.
type Webhook struct {
	url    string
	key    webhook.Key
	client *http.Client
	now    func() time.Time
}

// NewWebhook returns a Webhook that posts to the given URL. The secret is base64-encoded, like the output of `openssl
// rand -base64 32`, and may have the prefix whsec_. The client determines the timeout of each request.
func NewWebhook(address string, secret seal.Secret, client *egress.Client, now func() time.Time) (*Webhook, error) {
	key, err := webhook.ParseKey(secret)
	if err != nil {
		return nil, fmt.Errorf("invalid phone webhook secret: %w", err)
	}
	return &Webhook{url: address, key: key, client: client.HTTPClient(), now: now}, nil
}

// retryDelay is the time between two attempts.
const retryDelay = 500 * time.Millisecond

// Send implements Sender. It retries temporary failures until ctx is done. Every attempt has the same ID, so the
// receiver can detect duplicates.
func (w *Webhook) Send(ctx context.Context, m Message) error {
	body, err := json.Marshal(m)
	if err != nil {
		return err
	}
	for {
		retry, err := w.sendOnce(ctx, m.ID, body)
		if !retry {
			return err
		}
		timer := time.NewTimer(retryDelay)
		select {
		case <-timer.C:
		case <-ctx.Done():
			timer.Stop()
			return err
		}
	}
}

// sendOnce makes one delivery attempt and reports whether it should be retried.
func (w *Webhook) sendOnce(ctx context.Context, id string, body []byte) (retry bool, err error) {
	resp, err := webhook.Post(ctx, w.client, w.url, []webhook.Key{w.key}, w.now(), webhook.Payload{ID: id, Body: body})
	if err != nil {
		return ctx.Err() == nil, fmt.Errorf("phone webhook: %w", err)
	}
	switch code := resp.Status; {
	case code >= 200 && code < 300:
		return false, nil
	case code == http.StatusUnprocessableEntity:
		return false, ErrInvalidNumber
	default:
		temporary := code >= 500 || code == http.StatusTooManyRequests || code == http.StatusRequestTimeout
		return temporary, fmt.Errorf("phone webhook: %w", &egress.StatusError{Code: code})
	}
}
