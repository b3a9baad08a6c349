package directory

import (
	"slices"
	"strings"

	"domicile/internal/seal"
)

// WebhookID identifies a webhook.
type WebhookID string

// Webhook is a URL that receives events. Events are delivered in order and at least once.
type Webhook struct {
	ID           WebhookID
	Organization OrganizationID // organization whose events are sent; empty for the whole region
	WebhookFields
	Secret   seal.Sealed // signing secret, sealed for this organization and webhook (see WebhookID.SecretRow)
	Previous seal.Sealed // previous signing secret, sealed like Secret; during a rotation, events are signed with both
	// HeaderValue is the value of a log stream's header, sealed for WebhookID.HeaderRow. It is removed when URL or HeaderName changes.
	HeaderValue seal.Sealed
	// ClientSecret is a log stream's OAuth client secret, sealed for WebhookID.ClientSecretRow. It is removed when URL or OAuth changes.
	ClientSecret seal.Sealed
	Actor        string
	Authors      Authors
	Created      Time
	Modified     Time
	Version      uint64
	WebhookProgress
}

// WebhookFields holds the configurable fields of a webhook.
type WebhookFields struct {
	Name       string
	URL        string
	Types      []string // event types to send, or prefixes such as "user."; see SubscribesTo for an empty list
	Paused     bool
	Attributes []string // user attributes that the webhook receives

	Format     StreamFormat // empty unless the webhook is a log stream
	HeaderName string       // name of the header that carries a log stream's credential
	OAuth      StreamOAuth  // zero unless a log stream authenticates with client credentials
}

// WebhookProgress holds the delivery state of a webhook. Changing it does not change the webhook's version.
type WebhookProgress struct {
	Cursor     EventPosition // position of the last event that was delivered or skipped
	Failing    Time          // when delivery of the next event started failing; 0 if it is not failing
	Notified   bool          // whether a notification about the failure was sent
	Deliveries []Delivery    // most recent attempts, oldest first
	Gone       Time          // when the webhook was paused because the receiver returned 410 Gone; 0 otherwise
	Resume     Time          // earliest time of the next attempt, as requested by the receiver
	Pruned     PrunedEntries // only for a log stream
	Outages    []Outage      // most recent past outages, oldest first
}

// Delivery is one attempt to deliver an event.
type Delivery struct {
	Event          EventPosition
	Type           string
	At             Time
	Status         int // HTTP status; 0 if there was no response
	DurationMillis int
	Problem        string // why there was no response, or what the response means; never a part of its body
	Entries        int    // size of a log stream's batch, whose last position is Event

	// Start is the cursor from which the webhook sends this event or batch. The ledger sets it from v0.43 on, and a move removes it.
	Start    EventPosition
	HasStart bool
}

const (
	// MaxWebhooks is the maximum number of webhooks per organization. The same limit applies to region-level webhooks.
	MaxWebhooks = 20
	// MaxDeliveries is the number of delivery attempts that are kept per webhook.
	MaxDeliveries = 50
	// WebhookRetryPeriod is how long a failed event delivery is retried.
	WebhookRetryPeriod Time = 2 * day
	// WebhookAlertDelay is how long a delivery must keep failing before a notification is sent.
	WebhookAlertDelay Time = 15 * 60 * 1_000_000

	maxWebhookURL   = 2000
	maxWebhookTypes = 30
	maxProblem      = 200
)

// logTypes lists the type prefixes of log events, which correspond to rows in an organization's logs. A webhook
// receives these events only if it subscribes to them explicitly.
var logTypes = []string{"audit.", "sign-in."}

// isLogEventType reports whether an event type or type prefix refers to log events.
func isLogEventType(eventType string) bool {
	return slices.ContainsFunc(logTypes, func(log string) bool { return strings.HasPrefix(eventType, log) })
}

// SubscribesToLogs reports whether the webhook subscribes to any log events.
func (w *Webhook) SubscribesToLogs() bool {
	return w.receivesEverything() || slices.ContainsFunc(w.Types, isLogEventType)
}

func (w *Webhook) receivesEverything() bool { return w.IsStream() && len(w.Types) == 0 }

// SubscribesTo reports whether the webhook subscribes to events of the given type. For a log stream, an empty list of types
// includes everything. For an ordinary webhook, it does not include log events. Nor does it include submitted requests or held
// sign-ins, so that existing receivers get no new type after an upgrade.
func (w *Webhook) SubscribesTo(eventType string) bool {
	if w.receivesEverything() {
		return true
	}
	if len(w.Types) == 0 {
		return !isLogEventType(eventType) && !slices.Contains(eventNames[ConnectionRequestSubmittedEvent:], eventType)
	}
	return slices.ContainsFunc(w.Types, func(t string) bool {
		return t == eventType || strings.HasSuffix(t, ".") && strings.HasPrefix(eventType, t)
	})
}

// Validate checks the webhook's configurable fields.
func (w *Webhook) Validate() error { return w.ValidateWithEventsUpTo(EventKind(len(eventNames) - 1)) }

// ValidateWithEventsUpTo is like Validate, but treats the kinds of events after the given one as unknown, as an older
// release does.
func (w *Webhook) ValidateWithEventsUpTo(newest EventKind) error {
	switch {
	case w.Name == "" || len(w.Name) > maxNameLength:
		return Errorf(KindInvalid, "name", "%s must be 1 to %d characters long", "name", maxNameLength)
	case !strings.HasPrefix(w.URL, "https://") && !strings.HasPrefix(w.URL, "http://") || len(w.URL) > maxWebhookURL:
		return Errorf(KindInvalid, "url", "the URL must use https and be at most %d characters long", maxWebhookURL)
	case len(w.Types) > maxWebhookTypes:
		return Errorf(KindTooLarge, "types", "at most %d event types are allowed", maxWebhookTypes)
	}
	for _, t := range w.Types {
		if !isLogEventType(t) &&
			!slices.ContainsFunc(eventNames[1:newest+1], func(name string) bool {
				return name == t || strings.HasSuffix(t, ".") && strings.HasPrefix(name, t)
			}) {
			return Errorf(KindInvalid, "types", "unknown event type %q", Truncate(t, maxNameLength))
		}
	}
	return w.validateStream()
}

// OutdatedSkipError is the error for a skip of an event or batch that no longer blocks its webhook.
func OutdatedSkipError() *Error {
	return Errorf(KindConflict, "", "nothing was skipped, because the event or batch is no longer the one that is failing")
}

// IsAccepted reports whether the receiver responded with a 2xx status.
func (d *Delivery) IsAccepted() bool { return d.Status >= 200 && d.Status < 300 }

// IsGone reports whether the receiver responded with 410 Gone, which means that it wants no more events.
func (d *Delivery) IsGone() bool { return d.Status == statusGone }

const statusGone = 410

// WithAttempts returns a copy of p with the given cursor and failure time, and with the given attempts appended to
// Deliveries.
func (p WebhookProgress) WithAttempts(cursor EventPosition, failing Time, attempts []Delivery) WebhookProgress {
	if failing == 0 {
		p.Notified = false
	}
	p.Cursor, p.Failing = cursor, failing
	p.Deliveries = slices.Concat(p.Deliveries, attempts)
	p.Deliveries = slices.Clone(p.Deliveries[max(0, len(p.Deliveries)-MaxDeliveries):])
	for i := range p.Deliveries {
		p.Deliveries[i].Type = Truncate(p.Deliveries[i].Type, maxNameLength)
		p.Deliveries[i].Problem = Truncate(p.Deliveries[i].Problem, maxProblem)
	}
	return p
}
