package telemetry

import (
	"context"
	"net/http"

	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"
)

// ExtractParent returns the span context from a request's traceparent header (W3C Trace Context). The result is invalid if the
// header is missing, repeated or malformed, or if this node does not export spans. The tracestate header is ignored
// because it can contain arbitrary text.
func (t *Tracing) ExtractParent(header http.Header) trace.SpanContext {
	if t == nil || t.provider == nil {
		return trace.SpanContext{}
	}
	values := header["Traceparent"]
	if len(values) != 1 {
		return trace.SpanContext{}
	}
	carrier := propagation.MapCarrier{"traceparent": values[0]}
	return trace.SpanContextFromContext(propagation.TraceContext{}.Extract(context.Background(), carrier))
}

// ContinueTrace returns a context in which new spans become part of a trusted caller's trace.
func (t *Tracing) ContinueTrace(ctx context.Context, parent trace.SpanContext) context.Context {
	if !t.parentBased {
		parent = parent.WithTraceFlags(parent.TraceFlags().WithSampled(samplingValue(parent.TraceID()) < t.threshold))
	}
	return trace.ContextWithRemoteSpanContext(ctx, parent)
}

// NewRequestID returns a new request ID. Use it instead of the trace ID when several requests may share one trace.
func NewRequestID() string { return newTraceID().String() }

// RequestID returns the X-Request-Id of the current request, or "" if ctx has none.
func RequestID(ctx context.Context) string {
	if e := EventFrom(ctx); e != nil && e.requestID != "" {
		return e.requestID
	}
	if span := trace.SpanContextFromContext(ctx); span.HasTraceID() {
		return span.TraceID().String()
	}
	return ""
}
