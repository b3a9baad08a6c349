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

// pause is between two tries.
const pause = 500 * time.Millisecond

// Send implements Sender. It retries until ctx ends, always with the same id, so that the receiver can detect duplicates.
func (w *Webhook) Send(ctx context.Context, m Message) error {
	body, err := json.Marshal(m)
	if err != nil {
		return err
	}
	for {
		again, err := w.try(ctx, m.ID, body)
		if !again {
			return err
		}
		timer := time.NewTimer(pause)
		select {
		case <-timer.C:
		case <-ctx.Done():
			timer.Stop()
			return err
		}
	}
}

// try makes one try, and reports whether another one may help.
func (w *Webhook) try(ctx context.Context, id string, body []byte) (again bool, err error) {
	answer, err := webhook.Post(ctx, w.client, w.url, []webhook.Key{w.key}, w.now(), webhook.Letter{ID: id, Body: body})
	if err != nil {
		return ctx.Err() == nil, fmt.Errorf("telephone webhook: %w", err)
	}
	switch code := answer.Status; {
	case code >= 200 && code < 300:
		return false, nil
	case code == http.StatusUnprocessableEntity:
		return false, ErrNumber
	default:
		passes := code >= 500 || code == http.StatusTooManyRequests || code == http.StatusRequestTimeout
		return passes, fmt.Errorf("telephone webhook: %w", &egress.StatusError{Code: code})
	}
}
