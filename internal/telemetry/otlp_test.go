package telemetry

import (
	"bytes"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
)

// fakeCollector records exported data, or responds with 404 while it is down.
type fakeCollector struct {
	*httptest.Server
	mu       sync.Mutex
	paths    map[string]string // maps each path to the last request body received
	down     bool
	rejected int // number of requests while it was down
}

func newFakeCollector(t *testing.T) *fakeCollector {
	c := &fakeCollector{paths: make(map[string]string)}
	c.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.down {
			c.rejected++
			w.WriteHeader(http.StatusNotFound)
			return
		}
		c.paths[r.URL.Path] = string(body)
		w.Header().Set("Content-Type", "application/x-protobuf")
	}))
	t.Cleanup(c.Close)
	return c
}

func (c *fakeCollector) setDown(down bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.down = down
}

// A URL without a path gets the default path for traces, metrics or logs, as OTEL_EXPORTER_OTLP_ENDPOINT does. Other
// URLs are used unchanged.
func TestExport_addsDefaultURLPath(t *testing.T) {
	for given, want := range map[string]string{
		"http://host:4318": "http://host:4318/v1/traces", "http://host:4318/": "http://host:4318/v1/traces",
		"https://host/v1/traces": "https://host/v1/traces", "https://host/in?key=1": "https://host/in?key=1",
	} {
		if got := withDefaultPath(given, "/v1/traces"); got != want {
			t.Errorf("%s: got %s, want %s", given, got, want)
		}
	}
	c := newFakeCollector(t)
	tracing, err := NewTracing(t.Context(), TraceConfig{
		Endpoint: ResolveSettings(FileSettings{Traces: c.URL}, nil).Traces, Sample: 1,
	})
	if err != nil {
		t.Fatal(err)
	}
	_, span := tracing.Tracer("test").Start(t.Context(), "one")
	span.End()
	if err := tracing.Shutdown(t.Context()); err != nil || c.paths["/v1/traces"] == "" || len(c.paths) != 1 {
		t.Errorf("error %v, collector received %v", err, c.paths)
	}
}

// A collector outage produces only two log lines, no matter how long it lasts: one at the start and one at the end.
func TestExport_logsOutageOnce(t *testing.T) {
	c := newFakeCollector(t)
	var log bytes.Buffer
	tracing, err := NewTracing(t.Context(), TraceConfig{
		Endpoint: c.URL, Sample: 1, Log: slog.New(slog.NewTextHandler(&log, nil)),
	})
	if err != nil {
		t.Fatal(err)
	}
	exportSpans := func(n int) {
		for range n {
			_, span := tracing.Tracer("test").Start(t.Context(), "one")
			span.End()
			if err := tracing.Flush(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
	}
	exportSpans(1)
	c.setDown(true)
	exportSpans(5)
	c.setDown(false)
	exportSpans(3)
	lines := strings.Split(strings.TrimSpace(log.String()), "\n")
	if len(lines) != 2 || !strings.Contains(lines[0], "spans could not be exported") ||
		!strings.Contains(lines[1], "spans exported again") || !strings.Contains(lines[1], "lost=5") {
		t.Errorf("unexpected log output:\n%s", log.String())
	}
	if err := tracing.Shutdown(t.Context()); err != nil {
		t.Error(err)
	}
}

// Metrics and logs are exported to a collector, and a failing collector does not block shutdown.
func TestExport_sendsMetricsAndLogs(t *testing.T) {
	c := newFakeCollector(t)
	var output bytes.Buffer
	level := new(slog.LevelVar)
	localLog := NewLogger(&output, level, FormatJSON)
	config := ExportConfig{Endpoint: c.URL + "/v1/metrics", Source: Source{Node: "us-1"}, Log: localLog}
	stopMetrics, err := StartMetricExport(t.Context(), config, NewRegistry())
	if err != nil {
		t.Fatal(err)
	}
	logger, stopLog, err := StartLogExport(t.Context(), ExportConfig{Endpoint: c.URL + "/v1/logs", Log: localLog}, level)
	if err != nil {
		t.Fatal(err)
	}
	logger.With("organization", "acme").Info("for both")
	logger.Debug("for nobody")
	for _, stop := range []func() error{
		func() error { return stopMetrics(t.Context()) }, func() error { return stopLog(t.Context()) },
	} {
		if err := stop(); err != nil {
			t.Error(err)
		}
	}
	if got := c.paths["/v1/metrics"]; !strings.Contains(got, "domicile_build_info") || !strings.Contains(got, "us-1") {
		t.Errorf("exported metrics: %q", got)
	}
	if got := c.paths["/v1/logs"]; !strings.Contains(got, "for both") || !strings.Contains(got, "acme") ||
		strings.Contains(got, "for nobody") {
		t.Errorf("exported log lines: %q", got)
	}
	if !strings.Contains(output.String(), "for both") {
		t.Errorf("local log: %q", output.String())
	}
	c.setDown(true)
	if stopMetrics, err = StartMetricExport(t.Context(), config, NewRegistry()); err != nil {
		t.Fatal(err)
	}
	if err := stopMetrics(t.Context()); err != nil || c.rejected != 1 ||
		!strings.Contains(output.String(), "metrics could not be exported") {
		t.Errorf("without a collector: %v after %d attempts", err, c.rejected)
	}
}
