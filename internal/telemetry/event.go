package telemetry

import (
	"context"
	"log/slog"
	"math"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/trace"
)

// Outcome is the verdict on a request, in three words an alert can use.
type Outcome string

// The outcomes. Refused is the caller's fault (4xx), Failed is ours (5xx).
const (
	OutcomeOK      Outcome = "ok"
	OutcomeRefused Outcome = "refused"
	OutcomeFailed  Outcome = "failed"
)

// Event is the one log line of a request; packages fill it in as they handle the request. It holds ids and codes only; there is no
// setter for personal data. Only the request's goroutine may use it, except for SetSeq and SetForwarded, because a request's writes may
// run concurrently. All methods accept a nil receiver, so a package need not check whether there is an event.
type Event struct {
	method       string
	route        string
	organization string
	errorKind    string
	requestID    string // empty: the trace id
	status       int
	seq          atomic.Uint64
	forwarded    atomic.Bool
}

type eventKey struct{}

// NewEvent starts the event of a request. The route is the pattern
// ("/scim/v2/Users/:id"), never the path.
func NewEvent(method, route string) *Event {
	return &Event{method: method, route: route}
}

// WithEvent puts the event in the request's context.
func WithEvent(ctx context.Context, e *Event) context.Context {
	return context.WithValue(ctx, eventKey{}, e)
}

// EventFrom returns the request's event, or nil, on which every method is a
// no-op.
func EventFrom(ctx context.Context) *Event {
	e, _ := ctx.Value(eventKey{}).(*Event)
	return e
}

// SetOrganization records the id of the organization that the request acts for.
func (e *Event) SetOrganization(id string) {
	if e != nil {
		e.organization = id
	}
}

// SetRequestID records the id of a request that does not use its trace id.
func (e *Event) SetRequestID(id string) {
	if e != nil {
		e.requestID = id
	}
}

// SetStatus records the HTTP status that was sent.
func (e *Event) SetStatus(status int) {
	if e != nil {
		e.status = status
	}
}

// SetError records the kind of error: a code from a fixed list, never an error
// text.
func (e *Event) SetError(kind string) {
	if e != nil {
		e.errorKind = kind
	}
}

// SetSeq records the seq of the request's write, or of the last of several.
func (e *Event) SetSeq(seq uint64) {
	if e == nil {
		return
	}
	for last := e.seq.Load(); last < seq && !e.seq.CompareAndSwap(last, seq); {
		last = e.seq.Load()
	}
}

// SetForwarded records that a write went to the leader over the peer link.
func (e *Event) SetForwarded() {
	if e != nil {
		e.forwarded.Store(true)
	}
}

// Outcome is the verdict so far.
func (e *Event) Outcome() Outcome {
	switch {
	case e == nil:
		return OutcomeOK
	case e.status >= 500:
		return OutcomeFailed
	case e.status >= 400:
		return OutcomeRefused
	default:
		return OutcomeOK
	}
}

// EventLogConfig says which events are written; the zero value writes all.
type EventLogConfig struct {
	// Sample is the fraction (0, 1] of successful requests that are logged;
	// 0 means 1. Requests that were refused, failed or slow are always logged.
	Sample float64
	// Slow is the latency from which a request is always logged; 0 = 1 s.
	Slow time.Duration
}

// EventLog writes request events.
type EventLog struct {
	log       *slog.Logger
	threshold uint64 // successful events whose 63-bit number is below this are written
	slow      time.Duration
}

// NewEventLog returns a log that writes to logger at level info.
func NewEventLog(logger *slog.Logger, cfg EventLogConfig) *EventLog {
	if cfg.Sample <= 0 || cfg.Sample > 1 {
		cfg.Sample = 1
	}
	if cfg.Slow <= 0 {
		cfg.Slow = time.Second
	}
	return &EventLog{log: logger, threshold: samplingThreshold(cfg.Sample), slow: cfg.Slow}
}

// Finish writes the event, once, at the end of the request. Sampling follows
// the trace id, so that a sampled trace also has its log line when the two
// fractions are equal.
func (l *EventLog) Finish(ctx context.Context, e *Event, latency time.Duration) {
	if e == nil || !l.shouldLog(ctx, e, latency) || !l.log.Enabled(ctx, slog.LevelInfo) {
		return
	}
	attrs := make([]slog.Attr, 0, 12)
	attrs = append(attrs,
		slog.String("method", e.method),
		slog.String("route", e.route),
		slog.Int("status", e.status),
		slog.String("outcome", string(e.Outcome())),
		slog.Float64("ms", milliseconds(latency)),
	)
	attrs = appendNonEmpty(attrs, "organization", e.organization)
	attrs = appendNonEmpty(attrs, "error", e.errorKind)
	attrs = appendNonEmpty(attrs, "request_id", e.requestID)
	if seq := e.seq.Load(); seq != 0 {
		attrs = append(attrs, slog.Uint64("seq", seq))
	}
	if e.forwarded.Load() {
		attrs = append(attrs, slog.Bool("forwarded", true))
	}
	r := slog.NewRecord(time.Now(), slog.LevelInfo, "request", 0) // a Logger would look up the caller's line, which no log shows
	r.AddAttrs(attrs...)
	_ = l.log.Handler().Handle(ctx, r)
}

func (l *EventLog) shouldLog(ctx context.Context, e *Event, latency time.Duration) bool {
	if e.Outcome() != OutcomeOK || e.errorKind != "" || latency >= l.slow {
		return true
	}
	if l.threshold > math.MaxInt64 {
		return true
	}
	if sc := trace.SpanContextFromContext(ctx); sc.HasTraceID() {
		return traceNumber(sc.TraceID()) < l.threshold
	}
	return rand.Uint64()>>1 < l.threshold
}

func appendNonEmpty(attrs []slog.Attr, key, value string) []slog.Attr {
	if value == "" {
		return attrs
	}
	return append(attrs, slog.String(key, value))
}

// milliseconds keeps microseconds and drops the digits below.
func milliseconds(d time.Duration) float64 {
	return float64(d.Microseconds()) / 1000
}
