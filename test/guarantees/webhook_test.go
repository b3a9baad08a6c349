package guarantees

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"net/http"
	"strings"
	"time"
)

// A delivery is a request that the webhook receiver got.
type delivery struct {
	header http.Header
	body   []byte
}

// isSignedWith reports whether the delivery has a valid Standard Webhooks signature for the secret.
func (d delivery) isSignedWith(secret string) bool {
	key, isWebhookSecret := strings.CutPrefix(secret, "whsec_")
	if !isWebhookSecret {
		return false
	}
	mac := hmac.New(sha256.New, must(base64.StdEncoding.DecodeString(key)))
	mac.Write([]byte(d.header.Get("Webhook-Id") + "." + d.header.Get("Webhook-Timestamp") + "."))
	mac.Write(d.body)
	return strings.Contains(d.header.Get("Webhook-Signature"), base64.StdEncoding.EncodeToString(mac.Sum(nil)))
}

func (w *world) takeDeliveries() []delivery {
	w.mu.Lock()
	defer w.mu.Unlock()
	taken := w.deliveries
	w.deliveries = nil
	return taken
}

// checkWebhookSecrets sends a test event to each webhook and checks that it is not signed with a retired secret.
func (t *turn) checkWebhookSecrets() {
	for _, hook := range t.now.resources["webhook"] {
		t.takeDeliveries()
		t.admin(t.region, do.TestWebhook.Spec, nil, t.id, hook.id())
		received := t.takeDeliveries()
		if len(received) == 0 {
			t.fail(availability, "a test event did not arrive", "%s", hook.id())
		}
		for secret := range t.retired {
			if received[len(received)-1].isSignedWith(secret) {
				t.fail(revocations, "a replaced webhook secret is used again", "%s", hook.id())
			}
		}
	}
}

// deliverWebhooks runs the leader's senders until all webhooks in the region have received their events, and checks the
// deliveries.
func (t *turn) deliverWebhooks() {
	t.operation = "delivering webhooks"
	t.trace = append(t.trace, "the webhooks of "+t.region.ID+" are delivered")
	t.takeDeliveries()
	ctx, cancel := context.WithTimeout(t.t.Context(), time.Minute)
	senders := t.region.services.Console.Webhooks
	defer senders.Wait()
	defer cancel()
	must(0, senders.Run(ctx, func() bool { return true }))
	for _, o := range t.organizations {
		for o.region == t.region && !o.deleted && t.hasUndeliveredEvents(o) {
			if time.Sleep(time.Millisecond); ctx.Err() != nil {
				t.fail(feed, "a webhook did not receive its events", "%s", o.slug)
			}
		}
	}
	for _, d := range t.takeDeliveries() {
		for _, o := range t.organizations {
			t.checkWithheld(o, "a webhook", d.body)
			for _, marker := range o.forgotten {
				if bytes.Contains(d.body, []byte(marker)) {
					t.fail(erasure, "a webhook received data of an erased person", "%s", d.body)
				}
			}
		}
	}
}

func (w *world) hasUndeliveredEvents(o *organization) bool {
	for _, hook := range w.admin(o.region, do.ListWebhooks.Spec, nil, o.id).json().objects("webhooks") {
		rest := w.send(o.region, operator, http.MethodGet,
			operationPath(do.ListEvents.Spec, o.id)+"?page_size=1&after="+hook.str("cursor"), nil)
		if !hook.is("paused") && (!rest.ok() || len(rest.json().objects("events")) > 0) {
			return true
		}
	}
	return false
}
