package phone

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"domicile/admin/webhook"
	"domicile/internal/egress"
	"domicile/internal/seal"
)

// Webhook sends messages as a JSON POST to the operator's address. They are signed according to Standard Webhooks, so that existing
// libraries can verify them.
type Webhook struct {
	url    string
	key    webhook.Key
	client *http.Client
	now    func() time.Time
}

// NewWebhook returns a Sender. The secret is base64, as from `openssl rand -base64 32`, with or without the prefix whsec_. client makes
// the requests, and sets their timeout.
func NewWebhook(address string, secret seal.Secret, client *egress.Client, now func() time.Time) (*Webhook, error) {
	key, err := webhook.ParseKey(secret)
	if err != nil {
		return nil, fmt.Errorf("the telephone webhook: %w", err)
	}
	return &Webhook{url: address, key: key, client: client.HTTP(), now: now}, nil
}

// retryDelay is between two tries.
const retryDelay = 500 * time.Millisecond

// Send implements Sender. It retries until ctx ends, always with the same id, so that the receiver can detect duplicates.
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

// sendOnce makes one try, and reports whether another one may help.
func (w *Webhook) sendOnce(ctx context.Context, id string, body []byte) (retry bool, err error) {
	resp, err := webhook.Post(ctx, w.client, w.url, []webhook.Key{w.key}, w.now(), webhook.Payload{ID: id, Body: body})
	if err != nil {
		return ctx.Err() == nil, fmt.Errorf("telephone webhook: %w", err)
	}
	switch code := resp.Status; {
	case code >= 200 && code < 300:
		return false, nil
	case code == http.StatusUnprocessableEntity:
		return false, ErrInvalidNumber
	default:
		temporary := code >= 500 || code == http.StatusTooManyRequests || code == http.StatusRequestTimeout
		return temporary, fmt.Errorf("telephone webhook: %w", &egress.StatusError{Code: code})
	}
}
