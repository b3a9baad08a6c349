package telemetry

import (
	"context"
	"fmt"
	"sync"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"
	"go.opentelemetry.io/otel/trace/embedded"
)

// maxUnsampledAttributes limits how many attributes an unsampled span stores. It also limits the number of recorded
// errors.
const maxUnsampledAttributes = 32

// provider is a TracerProvider whose tracers make the sampling decision before calling the SDK. Leaving the decision to
// the SDK would allocate a full span for every operation, because even an unsampled span must be exported if it fails.
type provider struct {
	embedded.TracerProvider
	tracing *Tracing
}

func (p provider) Tracer(name string, options ...trace.TracerOption) trace.Tracer {
	t := &tracer{tracing: p.tracing}
	if p.tracing.provider != nil {
		t.sdk = p.tracing.provider.Tracer(name, options...)
	}
	return t
}

type tracer struct {
	embedded.Tracer
	tracing *Tracing
	sdk     trace.Tracer // nil if export is disabled
}

func (t *tracer) Start(ctx context.Context, name string, options ...trace.SpanStartOption) (context.Context, trace.Span) {
	if ctx == nil {
		ctx = context.Background()
	}
	parent := trace.SpanContextFromContext(ctx)
	if len(options) > 0 {
		if cfg := trace.NewSpanStartConfig(options...); cfg.NewRoot() {
			parent = trace.SpanContext{}
		}
	}
	ids := trace.SpanContextConfig{TraceID: parent.TraceID(), SpanID: newSpanID()}
	sampled := parent.IsSampled()
	if !parent.IsValid() {
		ids.TraceID = newTraceID()
		sampled = samplingValue(ids.TraceID) < t.tracing.threshold
	}
	if sampled && t.sdk != nil {
		ids.TraceFlags = trace.FlagsSampled
		ctx = context.WithValue(ctx, idsKey{}, ids)
		return t.sdk.Start(ctx, name, options...)
	}
	span := &unsampledSpan{
		tracer:  t,
		name:    name,
		context: trace.NewSpanContext(ids),
		parent:  parent,
		options: options,
		start:   time.Now(),
	}
	return trace.ContextWithSpan(ctx, span), span
}

// unsampledSpan is a lightweight span in a trace that is not sampled. If it ends with an error, it is converted to an
// SDK span with the same IDs and timestamps.
type unsampledSpan struct {
	embedded.Span
	tracer  *tracer
	context trace.SpanContext
	parent  trace.SpanContext
	options []trace.SpanStartOption
	start   time.Time

	mu         sync.Mutex
	name       string               // guarded by mu
	attributes []attribute.KeyValue // guarded by mu
	errorTypes []string             // guarded by mu
	reason     string               // guarded by mu
	failed     bool                 // guarded by mu
	ended      bool                 // guarded by mu
}

// End exports the span if it failed, and discards it otherwise.
func (s *unsampledSpan) End(options ...trace.SpanEndOption) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended {
		return
	}
	s.ended = true
	if !s.failed || s.tracer.sdk == nil {
		return
	}
	ids := trace.SpanContextConfig{TraceID: s.context.TraceID(), SpanID: s.context.SpanID(), TraceFlags: trace.FlagsSampled}
	ctx := context.WithValue(context.Background(), idsKey{}, ids)
	if s.parent.IsValid() {
		ctx = trace.ContextWithSpanContext(ctx, s.parent)
	}
	start := append([]trace.SpanStartOption{trace.WithTimestamp(s.start)}, s.options...)
	_, span := s.tracer.sdk.Start(ctx, s.name, start...)
	span.SetAttributes(s.attributes...)
	for _, name := range s.errorTypes {
		span.AddEvent("exception", trace.WithAttributes(attribute.String("exception.type", name)))
	}
	span.SetStatus(codes.Error, s.reason)
	span.End(options...)
}

// SpanContext returns the IDs of the span, with the sampled flag unset.
func (s *unsampledSpan) SpanContext() trace.SpanContext { return s.context }

// IsRecording returns false, so that callers can skip work that is only needed for tracing.
func (s *unsampledSpan) IsRecording() bool { return false }

// SetStatus records whether the span failed, and why.
func (s *unsampledSpan) SetStatus(code codes.Code, reason string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch code {
	case codes.Error:
		s.failed, s.reason = true, reason
	case codes.Ok:
		s.failed, s.reason = false, ""
	}
}

// RecordError records only the type of err, because its message may contain personal data.
func (s *unsampledSpan) RecordError(err error, _ ...trace.EventOption) {
	if err == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.errorTypes) < maxUnsampledAttributes {
		s.errorTypes = append(s.errorTypes, fmt.Sprintf("%T", err))
	}
}

// SetAttributes stores attributes, up to a total of 32.
func (s *unsampledSpan) SetAttributes(attrs ...attribute.KeyValue) {
	s.mu.Lock()
	defer s.mu.Unlock()
	remaining := maxUnsampledAttributes - len(s.attributes)
	s.attributes = append(s.attributes, attrs[:min(remaining, len(attrs))]...)
}

// SetName renames the span.
func (s *unsampledSpan) SetName(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.name = name
}

// AddEvent does nothing, because unsampled spans do not store events.
func (s *unsampledSpan) AddEvent(string, ...trace.EventOption) {}

// AddLink does nothing, because unsampled spans do not store links.
func (s *unsampledSpan) AddLink(trace.Link) {}

// TracerProvider returns the provider that created the span.
func (s *unsampledSpan) TracerProvider() trace.TracerProvider {
	return provider{tracing: s.tracer.tracing}
}

// idsKey is the context key for the trace.SpanContextConfig that contextIDGenerator reads.
type idsKey struct{}

// contextIDGenerator supplies the SDK with the trace and span IDs that the tracer stored in the context.
type contextIDGenerator struct{}

func (contextIDGenerator) NewIDs(ctx context.Context) (trace.TraceID, trace.SpanID) {
	if ids, ok := ctx.Value(idsKey{}).(trace.SpanContextConfig); ok {
		return ids.TraceID, ids.SpanID
	}
	return newTraceID(), newSpanID()
}

func (contextIDGenerator) NewSpanID(ctx context.Context, id trace.TraceID) trace.SpanID {
	if ids, ok := ctx.Value(idsKey{}).(trace.SpanContextConfig); ok && ids.TraceID == id {
		return ids.SpanID
	}
	return newSpanID()
}
