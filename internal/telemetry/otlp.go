package telemetry

import (
	"context"
	"log/slog"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
	"go.opentelemetry.io/contrib/bridges/otelslog"
	bridge "go.opentelemetry.io/contrib/bridges/prometheus"
	"go.opentelemetry.io/otel/exporters/otlp/otlplog/otlploghttp"
	"go.opentelemetry.io/otel/exporters/otlp/otlpmetric/otlpmetrichttp"
	sdklog "go.opentelemetry.io/otel/sdk/log"
	"go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"

	"domicile/internal/egress"
)

// ExportConfig configures the export of metrics or logs to a collector.
type ExportConfig struct {
	Endpoint string // full URL for OTLP/HTTP
	Source   Source
	Log      *slog.Logger // local logger, also used to report export failures
}

// failureLog logs one line when exports start failing and another when they recover.
type failureLog struct {
	subject string
	log     *slog.Logger

	mu   sync.Mutex
	lost int // items lost in the current outage; 0 while exports succeed
}

func (f *failureLog) recordExportResult(err error, count int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case err == nil && f.lost > 0:
		f.log.Info(f.subject+" exported again", "lost", f.lost)
		f.lost = 0
	case err != nil && f.lost == 0:
		f.log.Warn(f.subject+" could not be exported because the collector was unreachable or rejected the request",
			"error", err)
		fallthrough
	case err != nil:
		f.lost += max(count, 1)
	}
}

// StartMetricExport sends the gatherer's metrics to a collector once a minute, until the returned stop function is called.
func StartMetricExport(
	ctx context.Context, cfg ExportConfig, gatherer prometheus.Gatherer,
) (stop func(context.Context) error, err error) {
	collector, err := egress.NewCollector(cfg.Endpoint)
	if err != nil {
		return nil, err
	}
	exporter, err := otlpmetrichttp.New(ctx,
		otlpmetrichttp.WithEndpointURL(cfg.Endpoint), otlpmetrichttp.WithProxy(collector.Proxy),
		otlpmetrichttp.WithTimeout(attemptTimeout))
	if err != nil {
		return nil, err
	}
	reader := metric.NewPeriodicReader(&metricExporter{exporter, collector, failureLog{subject: "metrics", log: cfg.Log}},
		metric.WithProducer(bridge.NewMetricProducer(bridge.WithGatherer(gatherer))))
	provider := metric.NewMeterProvider(metric.WithReader(reader), metric.WithResource(cfg.Source.toOTelResource()))
	return ignoreStopError(provider.Shutdown), nil
}

// ignoreStopError wraps an exporter's stop function and discards its error. An unreachable collector should not make
// shutdown fail.
func ignoreStopError(stop func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		_ = stop(ctx)
		return nil
	}
}

type metricExporter struct {
	metric.Exporter
	collector egress.Collector
	failures  failureLog
}

// Export implements metric.Exporter.
func (e *metricExporter) Export(ctx context.Context, metrics *metricdata.ResourceMetrics) error {
	e.failures.recordExportResult(e.Exporter.Export(e.collector.WithConnectionCounting(ctx), metrics), 1)
	return nil
}

// StartLogExport returns a logger that writes both to cfg.Log and to a collector.
func StartLogExport(
	ctx context.Context, cfg ExportConfig, level slog.Leveler,
) (logger *slog.Logger, stop func(context.Context) error, err error) {
	collector, err := egress.NewCollector(cfg.Endpoint)
	if err != nil {
		return nil, nil, err
	}
	exporter, err := otlploghttp.New(ctx,
		otlploghttp.WithEndpointURL(cfg.Endpoint), otlploghttp.WithProxy(collector.Proxy),
		otlploghttp.WithTimeout(attemptTimeout))
	if err != nil {
		return nil, nil, err
	}
	provider := sdklog.NewLoggerProvider(
		sdklog.WithProcessor(sdklog.NewBatchProcessor(&logExporter{
			exporter, collector, failureLog{subject: "log lines", log: cfg.Log},
		})),
		sdklog.WithResource(cfg.Source.toOTelResource()))
	handler := levelFilter{otelslog.NewHandler("domicile", otelslog.WithLoggerProvider(provider)), level}
	return slog.New(slog.NewMultiHandler(cfg.Log.Handler(), handler)), ignoreStopError(provider.Shutdown), nil
}

type logExporter struct {
	sdklog.Exporter
	collector egress.Collector
	failures  failureLog
}

// Export implements sdklog.Exporter.
func (e *logExporter) Export(ctx context.Context, records []sdklog.Record) error {
	e.failures.recordExportResult(e.Exporter.Export(e.collector.WithConnectionCounting(ctx), records), len(records))
	return nil
}

// levelFilter is a slog.Handler that drops records below a minimum level.
type levelFilter struct {
	slog.Handler
	level slog.Leveler
}

// Enabled implements slog.Handler.
func (l levelFilter) Enabled(_ context.Context, level slog.Level) bool {
	return level >= l.level.Level()
}

// WithAttrs implements slog.Handler.
func (l levelFilter) WithAttrs(attrs []slog.Attr) slog.Handler {
	return levelFilter{l.Handler.WithAttrs(attrs), l.level}
}

// WithGroup implements slog.Handler.
func (l levelFilter) WithGroup(name string) slog.Handler {
	return levelFilter{l.Handler.WithGroup(name), l.level}
}
