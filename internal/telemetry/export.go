package telemetry

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"

	"domicile/internal/egress"
)

// scrubbingExporter removes error messages from spans before they are exported. It logs export failures itself instead of
// passing them to the SDK's global error handler.
type scrubbingExporter struct {
	next      sdktrace.SpanExporter
	collector egress.Collector
	failures  failureLog
}

func (s *scrubbingExporter) ExportSpans(ctx context.Context, spans []sdktrace.ReadOnlySpan) error {
	clean := make([]sdktrace.ReadOnlySpan, len(spans))
	for i, span := range spans {
		clean[i] = scrubbedSpan{span}
	}
	s.failures.recordExportResult(s.next.ExportSpans(s.collector.WithConnectionCounting(ctx), clean), len(spans))
	return nil
}

func (s *scrubbingExporter) Shutdown(ctx context.Context) error { return s.next.Shutdown(ctx) }

// scrubbedSpan omits the messages of recorded errors, which may contain request data.
type scrubbedSpan struct{ sdktrace.ReadOnlySpan }

func (s scrubbedSpan) Events() []sdktrace.Event {
	events := s.ReadOnlySpan.Events()
	if len(events) == 0 {
		return events
	}
	clean := make([]sdktrace.Event, len(events))
	for i, e := range events {
		attrs := make([]attribute.KeyValue, 0, len(e.Attributes))
		for _, a := range e.Attributes {
			if a.Key != "exception.message" {
				attrs = append(attrs, a)
			}
		}
		e.Attributes = attrs
		clean[i] = e
	}
	return clean
}

// lineExporter writes one JSON object per span.
type lineExporter struct{ out *bufio.Writer }

func newLineExporter(w io.Writer) *lineExporter { return &lineExporter{out: bufio.NewWriter(w)} }

// spanLine is the JSON format of one line in TraceConfig.File.
type spanLine struct {
	Name       string         `json:"name"`
	Package    string         `json:"room"`
	Kind       string         `json:"kind"`
	TraceID    string         `json:"trace_id"`
	SpanID     string         `json:"span_id"`
	ParentID   string         `json:"parent_id,omitempty"`
	Start      time.Time      `json:"start"`
	Ms         float64        `json:"ms"`
	Error      bool           `json:"error,omitempty"`
	Reason     string         `json:"reason,omitempty"`
	Attributes map[string]any `json:"attributes,omitempty"`
	Resource   map[string]any `json:"resource,omitempty"`
	Events     []string       `json:"events,omitempty"`
	Links      []spanLink     `json:"links,omitempty"`
}

type spanLink struct {
	TraceID string `json:"trace_id"`
	SpanID  string `json:"span_id"`
}

// ExportSpans writes a batch of spans. The SDK never calls it concurrently.
func (e *lineExporter) ExportSpans(_ context.Context, spans []sdktrace.ReadOnlySpan) error {
	enc := json.NewEncoder(e.out)
	for _, span := range spans {
		if err := enc.Encode(toSpanLine(span)); err != nil {
			return err
		}
	}
	return e.out.Flush()
}

func (e *lineExporter) Shutdown(context.Context) error { return e.out.Flush() }

func toSpanLine(span sdktrace.ReadOnlySpan) spanLine {
	line := spanLine{
		Name:       span.Name(),
		Package:    span.InstrumentationScope().Name,
		Kind:       span.SpanKind().String(),
		TraceID:    span.SpanContext().TraceID().String(),
		SpanID:     span.SpanContext().SpanID().String(),
		Start:      span.StartTime().UTC(),
		Ms:         toMilliseconds(span.EndTime().Sub(span.StartTime())),
		Error:      span.Status().Code == codes.Error,
		Reason:     span.Status().Description,
		Attributes: attributesToMap(span.Attributes()),
		Resource:   attributesToMap(span.Resource().Attributes()),
	}
	if span.Parent().HasSpanID() {
		line.ParentID = span.Parent().SpanID().String()
	}
	for _, e := range span.Events() {
		line.Events = append(line.Events, e.Name)
	}
	for _, link := range span.Links() {
		line.Links = append(line.Links, spanLink{link.SpanContext.TraceID().String(), link.SpanContext.SpanID().String()})
	}
	return line
}

func attributesToMap(attrs []attribute.KeyValue) map[string]any {
	if len(attrs) == 0 {
		return nil
	}
	m := make(map[string]any, len(attrs))
	for _, a := range attrs {
		m[string(a.Key)] = a.Value.AsInterface()
	}
	return m
}
