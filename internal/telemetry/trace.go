package telemetry

import (
	"context"
	"encoding/binary"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"time"

	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"

	"domicile/internal/egress"
)

// TraceConfig says where spans go. With neither Endpoint nor File, trace ids
// are still made (logs use them) and no span is kept.
type TraceConfig struct {
	Endpoint    string  // full URL for OTLP/HTTP
	File        string  // development and tests: JSON lines, one span a line
	Sample      float64 // fraction [0, 1] of traces exported; error spans always are
	ParentBased bool    // in a continued trace, the caller's decision replaces Sample
	Source      Source

	// Log receives export failures; nil discards them.
	Log *slog.Logger
}

// Tracing owns the span pipeline of a process.
//
// The sampling decision is made once per trace from its id. Spans of sampled
// traces are the SDK's. Spans of other traces are small records that remember
// enough to be exported after all if they end with an error status, so an
// unsampled request that succeeds costs well under a microsecond.
type Tracing struct {
	provider    *sdktrace.TracerProvider // nil: nothing is exported
	file        *os.File
	threshold   uint64
	parentBased bool
	log         *slog.Logger
}

// How long a collector may be down, as during a restart, before spans are dropped. They wait in a queue of maxQueuedSpans; when it is full,
// new ones are dropped.
const (
	attemptTimeout    = 10 * time.Second // for one try
	initialRetryDelay = time.Second      // pause before the second try
	maxRetryDelay     = 10 * time.Second // pause between later ones
	maxRetryTime      = time.Minute      // from the first try to the last
	maxQueuedSpans    = 8192

	// exportTimeout covers all tries, so that it never cuts one short. Pauses can be up to 50 % longer.
	exportTimeout = maxRetryTime + 2*maxRetryDelay + attemptTimeout
)

// NewTracing builds the pipeline. The context bounds the set-up of the
// exporter only. Call Shutdown at the end.
func NewTracing(ctx context.Context, cfg TraceConfig) (*Tracing, error) {
	t := &Tracing{threshold: samplingThreshold(cfg.Sample), parentBased: cfg.ParentBased, log: cfg.Log}
	if t.log == nil {
		t.log = slog.New(slog.DiscardHandler)
	}
	collector, err := egress.NewCollector(cfg.Endpoint)
	if err != nil {
		return nil, err
	}
	exporter, err := t.newExporter(ctx, cfg, collector)
	if err != nil {
		return nil, err
	}
	if exporter == nil {
		return t, nil
	}
	t.provider = sdktrace.NewTracerProvider(
		sdktrace.WithSampler(sdktrace.AlwaysSample()), // tracer.Start decided already
		sdktrace.WithIDGenerator(contextIDGenerator{}),
		sdktrace.WithResource(cfg.Source.resource()),
		sdktrace.WithBatcher(&scrubber{next: exporter, collector: collector, failures: failureLog{subject: "spans", log: t.log}},
			sdktrace.WithBatchTimeout(time.Second),
			sdktrace.WithExportTimeout(exportTimeout),
			sdktrace.WithMaxQueueSize(maxQueuedSpans),
		),
	)
	return t, nil
}

func (t *Tracing) newExporter(ctx context.Context, cfg TraceConfig, collector egress.Collector) (sdktrace.SpanExporter, error) {
	if cfg.File != "" {
		f, err := os.OpenFile(cfg.File, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
		if err != nil {
			return nil, fmt.Errorf("open trace file: %w", err)
		}
		t.file = f
		return newLineExporter(f), nil
	}
	if cfg.Endpoint == "" {
		return nil, nil
	}
	exporter, err := otlptracehttp.New(ctx,
		otlptracehttp.WithEndpointURL(cfg.Endpoint),
		otlptracehttp.WithProxy(collector.Proxy),
		otlptracehttp.WithTimeout(attemptTimeout),
		otlptracehttp.WithRetry(otlptracehttp.RetryConfig{
			Enabled: true, InitialInterval: initialRetryDelay, MaxInterval: maxRetryDelay, MaxElapsedTime: maxRetryTime,
		}),
	)
	if err != nil {
		return nil, fmt.Errorf("open trace exporter: %w", err)
	}
	return exporter, nil
}

// Provider is the OpenTelemetry tracer provider of the process, to be handed
// to packages; it is not installed globally.
func (t *Tracing) Provider() trace.TracerProvider { return provider{tracing: t} }

// Tracer names the package that makes spans.
func (t *Tracing) Tracer(pkg string) trace.Tracer { return t.Provider().Tracer(pkg) }

// Flush exports what has ended so far.
func (t *Tracing) Flush(ctx context.Context) error {
	if t.provider == nil {
		return nil
	}
	return t.provider.ForceFlush(ctx)
}

// Shutdown exports the remaining spans, until ctx ends, and closes the pipeline. An unreachable collector is logged, and is not an
// error.
func (t *Tracing) Shutdown(ctx context.Context) error {
	if t.provider == nil {
		return nil
	}
	err := t.provider.Shutdown(ctx)
	if err != nil && ctx.Err() != nil {
		t.log.Warn("the last spans were not exported in time", "error", err)
		err = nil
	}
	if t.file == nil {
		return err
	}
	if closeErr := t.file.Close(); err == nil {
		err = closeErr
	}
	return err
}

// samplingThreshold maps a fraction to a bound on traceNumber: numbers below it are in.
func samplingThreshold(fraction float64) uint64 {
	switch {
	case fraction >= 1:
		return 1 << 63
	case fraction <= 0:
		return 0
	default:
		return uint64(fraction * (1 << 63))
	}
}

// traceNumber is the 63-bit number that OpenTelemetry's ratio sampler derives
// from a trace id, so that all services agree.
func traceNumber(id trace.TraceID) uint64 {
	return binary.BigEndian.Uint64(id[8:16]) >> 1
}

func newTraceID() (id trace.TraceID) {
	for !id.IsValid() {
		binary.NativeEndian.PutUint64(id[:8], rand.Uint64())
		binary.NativeEndian.PutUint64(id[8:], rand.Uint64())
	}
	return id
}

func newSpanID() (id trace.SpanID) {
	for !id.IsValid() {
		binary.NativeEndian.PutUint64(id[:], rand.Uint64())
	}
	return id
}
