package directory

import (
	"slices"
	"strings"

	"domicile/internal/seal"
)

// WebhookID names an address that events are sent to.
type WebhookID string

// Webhook is an address that events are sent to, each once at least and in their order.
type Webhook struct {
	ID           WebhookID
	Organization OrganizationID // whose events; "": those of the whole region
	WebhookFields
	Secret   seal.Sealed // place: organization, row = id, field = "webhook_secret"
	Previous seal.Sealed // signs too until the rotation is finished; the same place
	Actor    string
	Created  Time
	Modified Time
	Version  uint64
	WebhookProgress
}

// WebhookFields is what is chosen about a webhook. They are those of api.WebhookFields, in the same order.
type WebhookFields struct {
	Name       string
	URL        string
	Types      []string // of events, or how they begin ("user."); none: all
	Paused     bool
	Attributes []string // of people, which it gets
}

// WebhookProgress is how far a webhook has come. It changes without a new version.
type WebhookProgress struct {
	Cursor     EventPosition // of the last event that was taken, or given up
	Failing    Time          // since when the next one is refused; 0: it is not
	Notified   bool          // the people who can fix it were told
	Deliveries []Delivery    // the last ones, oldest first
	Gone       Time          // since when the webhook is paused because its receiver said that it is gone; 0: it did not
	Resume     Time          // nothing is sent before: the receiver asked for that
}

// Delivery is one try to hand over an event.
type Delivery struct {
	Event   EventPosition
	Type    string
	At      Time
	Status  int    // of the answer; 0: there was none
	Took    int    // milliseconds
	Problem string // why there was no answer
}

const (
	// MaxWebhooks bounds those of an organization, and those of the region itself.
	MaxWebhooks = 20
	// MaxDeliveries bounds what is kept of a webhook's tries.
	MaxDeliveries = 50
	// WebhookRetryPeriod is how long one event is tried.
	WebhookRetryPeriod Time = 2 * day
	// WebhookAlertDelay is how long an event is refused until people are told.
	WebhookAlertDelay Time = 15 * 60 * 1_000_000

	maxWebhookURL   = 2000
	maxWebhookTypes = 30
	maxProblem      = 200
)

// logTypes begin the types of events that are rows of an organization's logs. A webhook gets them only if it names them.
var logTypes = []string{"audit.", "sign-in."}

// isLogType reports whether a type, or the beginning of one, is that of a log.
func isLogType(eventType string) bool {
	return slices.ContainsFunc(logTypes, func(log string) bool { return strings.HasPrefix(eventType, log) })
}

// WantsLogs reports whether the webhook is for the logs, too.
func (w *Webhook) WantsLogs() bool { return slices.ContainsFunc(w.Types, isLogType) }

// Wants reports whether the webhook is for events of a type.
func (w *Webhook) Wants(eventType string) bool {
	if len(w.Types) == 0 {
		return !isLogType(eventType)
	}
	return slices.ContainsFunc(w.Types, func(t string) bool {
		return t == eventType || strings.HasSuffix(t, ".") && strings.HasPrefix(eventType, t)
	})
}

// Validate checks what was chosen.
func (w *Webhook) Validate() error {
	switch {
	case w.Name == "" || len(w.Name) > maxNameLength:
		return Errorf(KindInvalid, "name", "%s must have 1 to %d characters", "name", maxNameLength)
	case !strings.HasPrefix(w.URL, "https://") && !strings.HasPrefix(w.URL, "http://") || len(w.URL) > maxWebhookURL:
		return Errorf(KindInvalid, "url", "the address must begin with https and have at most %d characters", maxWebhookURL)
	case len(w.Types) > maxWebhookTypes:
		return Errorf(KindTooLarge, "types", "at most %d types", maxWebhookTypes)
	}
	for _, t := range w.Types {
		if !isLogType(t) && !slices.ContainsFunc(eventNames[1:], func(name string) bool { return name == t || strings.HasSuffix(t, ".") && strings.HasPrefix(name, t) }) {
			return Errorf(KindInvalid, "types", "there are no events of type %q", Truncate(t, maxNameLength))
		}
	}
	return nil
}

// IsGone reports whether a receiver said with an answer that it wants no more events.
func (d *Delivery) IsGone() bool { return d.Status == statusGone }

const statusGone = 410

// WithAttempts returns the progress once something was tried.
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
