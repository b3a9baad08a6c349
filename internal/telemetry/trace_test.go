package telemetry

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"
)

// startTracing starts tracing to a file. The returned function shuts tracing down and returns the exported spans by
// name.
func startTracing(t *testing.T, sample float64) (*Tracing, func() map[string]spanLine) {
	t.Helper()
	file := t.TempDir() + "/spans.jsonl"
	tracing, err := NewTracing(t.Context(), TraceConfig{
		File: file, Sample: sample, Source: Source{Service: "domicile", Region: "eu", Node: "n1"},
	})
	if err != nil {
		t.Fatal(err)
	}
	return tracing, func() map[string]spanLine {
		t.Helper()
		if err := tracing.Shutdown(context.Background()); err != nil {
			t.Fatal(err)
		}
		f, err := os.Open(file)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		spans := map[string]spanLine{}
		for scan := bufio.NewScanner(f); scan.Scan(); {
			var line spanLine
			if err := json.Unmarshal(scan.Bytes(), &line); err != nil {
				t.Fatalf("line %q: %v", scan.Text(), err)
			}
			spans[line.Name] = line
		}
		return spans
	}
}

func TestTracing_exportsSampledSpans(t *testing.T) {
	tracing, read := startTracing(t, 1)
	ctx, root := tracing.Tracer("httpapi").Start(t.Context(), "root", trace.WithSpanKind(trace.SpanKindServer))
	_, child := tracing.Tracer("scim").Start(ctx, "child", trace.WithAttributes(attribute.Int("count", 3)))
	child.RecordError(errors.New("for ada@acme.example"))
	child.SetStatus(codes.Error, "conflict")
	child.End()
	root.End()

	spans := read()
	if len(spans) != 2 {
		t.Fatalf("spans %v", spans)
	}
	got, parent := spans["child"], spans["root"]
	if got.ParentID != parent.SpanID || got.TraceID != parent.TraceID || parent.ParentID != "" {
		t.Errorf("child %+v of %+v", got, parent)
	}
	if parent.SpanID != root.SpanContext().SpanID().String() || !root.SpanContext().IsSampled() {
		t.Errorf("root %+v", parent)
	}
	if !got.Error || got.Reason != "conflict" || got.Attributes["count"] != 3.0 || got.Package != "scim" ||
		len(got.Events) != 1 {
		t.Errorf("child %+v", got)
	}
	if parent.Kind != "server" || parent.Resource["domicile.region"] != "eu" || parent.Resource["service.name"] != "domicile" {
		t.Errorf("root %+v", parent)
	}
}

func TestTracing_exportsUnsampledSpanOnError(t *testing.T) {
	tracing, read := startTracing(t, 0)
	ctx, root := tracing.Tracer("httpapi").Start(t.Context(), "root")
	_, succeeded := tracing.Tracer("scim").Start(ctx, "fine")
	succeeded.SetAttributes(attribute.Bool("x", true))
	succeeded.End()
	_, recovered := tracing.Tracer("scim").Start(ctx, "healed")
	recovered.SetStatus(codes.Error, "x")
	recovered.SetStatus(codes.Ok, "")
	recovered.End()
	ctx2, bad := tracing.Tracer("cluster").Start(ctx, "bad", trace.WithAttributes(attribute.String("a", "start")))
	bad.SetAttributes(attribute.String("b", "late"))
	bad.RecordError(errors.New("for ada@acme.example"))
	bad.SetStatus(codes.Error, "no_leader")
	bad.SetName("renamed")
	bad.End()
	bad.End()
	_, newRoot := tracing.Tracer("cluster").Start(ctx2, "below", trace.WithNewRoot())
	newRoot.SetStatus(codes.Error, "x")
	newRoot.End()
	root.End()
	if root.SpanContext().IsSampled() || root.IsRecording() {
		t.Error("root is sampled")
	}

	spans := read()
	if len(spans) != 2 {
		t.Fatalf("spans %v", spans)
	}
	got := spans["renamed"]
	if got.TraceID != root.SpanContext().TraceID().String() || got.ParentID != root.SpanContext().SpanID().String() ||
		got.SpanID != bad.SpanContext().SpanID().String() {
		t.Errorf("ids %+v", got)
	}
	if !got.Error || got.Reason != "no_leader" || got.Attributes["a"] != "start" || got.Attributes["b"] != "late" ||
		len(got.Events) != 1 {
		t.Errorf("span %+v", got)
	}
	if detached := spans["below"]; detached.ParentID != "" || detached.TraceID == got.TraceID {
		t.Errorf("new root %+v", detached)
	}
}

func TestTracing_honorsSampleRatio(t *testing.T) {
	tracing, read := startTracing(t, 0.25)
	sampled := 0
	for range 2000 {
		ctx, root := tracing.Tracer("x").Start(t.Context(), "root")
		_, child := tracing.Tracer("x").Start(ctx, "child")
		if root.SpanContext().IsSampled() != child.SpanContext().IsSampled() {
			t.Fatal("the child's sampling decision differs from its parent's")
		}
		if root.SpanContext().IsSampled() {
			sampled++
		}
	}
	read()
	if sampled < 350 || sampled > 650 {
		t.Errorf("%d of 2000 sampled, want about 500", sampled)
	}
}

func TestTracing_generatesIDsWithoutExporter(t *testing.T) {
	tracing, err := NewTracing(t.Context(), TraceConfig{Sample: 1})
	if err != nil {
		t.Fatal(err)
	}
	_, span := tracing.Tracer("x").Start(t.Context(), "root")
	span.SetStatus(codes.Error, "x")
	span.End()
	if !span.SpanContext().IsValid() || span.TracerProvider() == nil {
		t.Error("no trace id for logs")
	}
	if err := errors.Join(tracing.Flush(t.Context()), tracing.Shutdown(t.Context())); err != nil {
		t.Error(err)
	}
}

func TestTracing_exportsToCollector(t *testing.T) {
	var received atomic.Pointer[[]byte]
	var status atomic.Int32
	status.Store(200)
	collector := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		received.Store(&body)
		w.WriteHeader(int(status.Load()))
	}))
	t.Cleanup(collector.Close)
	var logged bytes.Buffer
	tracing, err := NewTracing(t.Context(), TraceConfig{
		Endpoint: collector.URL + "/v1/traces", Sample: 0, Source: Source{Node: "n7"},
		Log: slog.New(slog.NewTextHandler(&logged, nil)),
	})
	if err != nil {
		t.Fatal(err)
	}
	fail := func(name string) {
		_, span := tracing.Tracer("x").Start(t.Context(), name)
		span.RecordError(errors.New("for ada@acme.example"))
		span.SetStatus(codes.Error, "internal")
		span.End()
		if err := tracing.Flush(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	fail("first-failure")
	body := received.Load()
	if body == nil || !bytes.Contains(*body, []byte("first-failure")) || !bytes.Contains(*body, []byte("n7")) {
		t.Fatalf("collector got %v", body)
	}
	if bytes.Contains(*body, []byte("ada@")) {
		t.Error("error text was exported")
	}
	status.Store(400)
	fail("second-failure")
	if !strings.Contains(logged.String(), "spans could not be exported") {
		t.Errorf("log %q", logged.String())
	}
	if err := tracing.Shutdown(t.Context()); err != nil {
		t.Error(err)
	}
}

// Sampled spans use the SDK's RecordError, which stores the error message. The message must be removed before export.
func TestTracing_scrubsErrorsFromSampledSpans(t *testing.T) {
	var body atomic.Pointer[[]byte]
	collector := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		b, _ := io.ReadAll(r.Body)
		body.Store(&b)
	}))
	t.Cleanup(collector.Close)
	tracing, err := NewTracing(t.Context(), TraceConfig{Endpoint: collector.URL + "/v1/traces", Sample: 1})
	if err != nil {
		t.Fatal(err)
	}
	_, span := tracing.Tracer("x").Start(t.Context(), "root")
	span.RecordError(errors.New("for ada@acme.example"))
	span.End()
	if err := tracing.Shutdown(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := *body.Load(); bytes.Contains(got, []byte("ada@")) || !bytes.Contains(got, []byte("exception.type")) {
		t.Errorf("exported %q", got)
	}
}

func TestNewTracing_failsIfFileCannotBeOpened(t *testing.T) {
	if _, err := NewTracing(t.Context(), TraceConfig{File: t.TempDir() + "/no/such/dir"}); err == nil {
		t.Error("no error")
	}
}

// No spans are lost when the collector restarts, because the export is retried.
func TestTracing_retriesUntilCollectorRecovers(t *testing.T) {
	var attempts atomic.Int32
	got := make(chan []byte, 1)
	collector := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if attempts.Add(1) == 1 {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		body, _ := io.ReadAll(r.Body)
		got <- body
	}))
	t.Cleanup(collector.Close)
	tracing, err := NewTracing(t.Context(), TraceConfig{Endpoint: collector.URL + "/v1/traces", Sample: 1})
	if err != nil {
		t.Fatal(err)
	}
	_, span := tracing.Tracer("x").Start(t.Context(), "patient")
	span.End()
	if err := tracing.Shutdown(t.Context()); err != nil {
		t.Fatal(err)
	}
	select {
	case body := <-got:
		if !bytes.Contains(body, []byte("patient")) {
			t.Errorf("the collector got %q", body)
		}
	default:
		t.Errorf("the span was dropped after %d attempts", attempts.Load())
	}
}

// If the collector is down, Shutdown still succeeds and logs that spans were lost.
func TestTracing_shutdownSucceedsIfCollectorIsDown(t *testing.T) {
	requests := make(chan struct{}, 100)
	collector := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests <- struct{}{}
		w.WriteHeader(http.StatusServiceUnavailable)
	}))
	t.Cleanup(collector.Close)
	var logged bytes.Buffer
	tracing, err := NewTracing(t.Context(), TraceConfig{
		Endpoint: collector.URL + "/v1/traces", Sample: 1, Log: slog.New(slog.NewTextHandler(&logged, nil)),
	})
	if err != nil {
		t.Fatal(err)
	}
	_, span := tracing.Tracer("x").Start(t.Context(), "late")
	span.End()
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		<-requests
		cancel()
	}()
	if err := tracing.Shutdown(ctx); err != nil {
		t.Error(err)
	}
	if !strings.Contains(logged.String(), "timed out while exporting") {
		t.Errorf("unexpected log output %q", logged.String())
	}
}
