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

// TraceConfig configures span export. If neither Endpoint nor File is set, spans are discarded, but trace IDs are still
// generated for the logs.
type TraceConfig struct {
	Endpoint    string  // full URL for OTLP/HTTP
	File        string  // file to which spans are written as JSON lines; for development and tests
	Sample      float64 // fraction of traces to export, in [0, 1]; failed spans are always exported
	ParentBased bool    // when continuing a caller's trace, use its sampling decision instead of Sample
	Source      Source

	// Log receives export failures. If it is nil, they are discarded.
	Log *slog.Logger
}

// Tracing manages the span pipeline of a process.
//
// The sampling decision is made once per trace, based on the trace ID. Sampled traces use the SDK's spans. Other traces
// use lightweight spans, which store just enough to be exported if they end with an error. As a result, tracing a
// successful unsampled request takes well under a microsecond.
type Tracing struct {
	provider    *sdktrace.TracerProvider // nil if export is disabled
	file        *os.File
	threshold   uint64
	parentBased bool
	log         *slog.Logger
}

// These settings determine how long a collector can be down (for example, during a restart) before spans are dropped.
// During the outage, up to maxQueuedSpans spans are queued. New spans are dropped while the queue is full.
const (
	attemptTimeout    = 10 * time.Second // timeout of a single attempt
	initialRetryDelay = time.Second      // delay before the first retry
	maxRetryDelay     = 10 * time.Second // maximum delay between retries
	maxRetryTime      = time.Minute      // maximum time between the first attempt and the last
	maxQueuedSpans    = 8192

	// exportTimeout is long enough for all attempts to finish. Jitter can lengthen a retry delay by up to 50%.
	exportTimeout = maxRetryTime + 2*maxRetryDelay + attemptTimeout
)

// NewTracing creates the span pipeline. The context is used only while setting up the exporter. The caller must call
// Shutdown when done.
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
		sdktrace.WithSampler(sdktrace.AlwaysSample()), // tracer.Start makes the sampling decision
		sdktrace.WithIDGenerator(contextIDGenerator{}),
		sdktrace.WithResource(cfg.Source.toOTelResource()),
		sdktrace.WithBatcher(&scrubbingExporter{
			next: exporter, collector: collector, failures: failureLog{subject: "spans", log: t.log},
		},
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
			return nil, fmt.Errorf("cannot open trace file: %w", err)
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
		return nil, fmt.Errorf("cannot open trace exporter: %w", err)
	}
	return exporter, nil
}

// Provider returns the OpenTelemetry tracer provider to pass to other packages. It is not installed globally.
func (t *Tracing) Provider() trace.TracerProvider { return provider{tracing: t} }

// Tracer returns a tracer for the named package.
func (t *Tracing) Tracer(pkg string) trace.Tracer { return t.Provider().Tracer(pkg) }

// Flush exports all spans that have ended.
func (t *Tracing) Flush(ctx context.Context) error {
	if t.provider == nil {
		return nil
	}
	return t.provider.ForceFlush(ctx)
}

// Shutdown exports the remaining spans and closes the pipeline. If ctx is done first, for example because the collector
// is unreachable, Shutdown logs a warning instead of returning an error.
func (t *Tracing) Shutdown(ctx context.Context) error {
	if t.provider == nil {
		return nil
	}
	err := t.provider.Shutdown(ctx)
	if err != nil && ctx.Err() != nil {
		t.log.Warn("timed out while exporting the remaining spans", "error", err)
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

// samplingThreshold converts a sample rate to a threshold. A trace is sampled if its samplingValue is below the
// threshold.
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

// samplingValue derives a 63-bit number from a trace ID. It uses the same method as OpenTelemetry's ratio sampler, so
// that all services sample the same traces.
func samplingValue(id trace.TraceID) uint64 {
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
