package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"domicile/cmd/domicile/node/config"
	"domicile/internal/release"
	"domicile/internal/seal"
	"domicile/internal/telemetry"
)

// observability is what every package reports to.
type observability struct {
	logger   *slog.Logger
	level    *slog.LevelVar
	output   *telemetry.BufferedWriter
	registry *prometheus.Registry
	tracing  *telemetry.Tracing
	exports  []func(context.Context) error // flush and stop the exporters
}

func observe(ctx context.Context, cfg config.Config, identity seal.Identity) (*observability, error) {
	o := &observability{level: new(slog.LevelVar), registry: telemetry.NewRegistry()}
	if err := o.level.UnmarshalText([]byte(cfg.Log.Level)); err != nil {
		return nil, fmt.Errorf("log.level: %w", err)
	}
	o.output = telemetry.NewBufferedWriter(os.Stderr, telemetry.WriterConfig{})
	o.registry.MustRegister(telemetry.DroppedLines(o.output))
	o.logger = telemetry.NewLogger(o.output, o.level, cfg.Log.Format).With("region", identity.Region, "node", identity.Node)
	source := telemetry.ExportConfig{Version: release.Version(), Region: identity.Region, Node: identity.Node, Log: o.logger}
	if source.Endpoint = cfg.Log.Endpoint; source.Endpoint != "" {
		logger, stop, err := telemetry.ExportLog(ctx, source, o.level)
		if err != nil {
			return nil, errors.Join(fmt.Errorf("log.endpoint: %w", err), o.output.Close())
		}
		o.logger, o.exports = logger, append(o.exports, stop)
	}
	sample := 0.01
	if cfg.Traces.Sample != nil {
		sample = *cfg.Traces.Sample
	}
	var err error
	o.tracing, err = telemetry.NewTracing(ctx, telemetry.TraceConfig{
		Endpoint: cfg.Traces.Endpoint, Sample: sample, File: cfg.Traces.File, Version: release.Version(),
		Region: identity.Region, Node: identity.Node, Log: source.Log,
	})
	if err != nil {
		return nil, errors.Join(err, o.output.Close())
	}
	return o, nil
}

// exportMetrics sends metrics to a collector, if one is configured. All metrics must be registered, and their sources running.
func (o *observability) exportMetrics(ctx context.Context, endpoint string, identity seal.Identity) error {
	if endpoint == "" {
		return nil
	}
	stop, err := telemetry.ExportMetrics(ctx, telemetry.ExportConfig{
		Endpoint: endpoint, Version: release.Version(), Region: identity.Region, Node: identity.Node, Log: o.logger,
	}, o.registry)
	if err != nil {
		return fmt.Errorf("metrics.endpoint: %w", err)
	}
	o.exports = append(o.exports, stop)
	return nil
}

// close flushes what is still buffered.
func (o *observability) close() error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	errs := []error{o.tracing.Shutdown(ctx)}
	for _, stop := range o.exports {
		errs = append(errs, stop(ctx))
	}
	return errors.Join(append(errs, o.output.Close())...)
}
