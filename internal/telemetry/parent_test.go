package telemetry

import (
	"context"
	"net/http"
	"strings"
	"testing"
)

const sampledParent = "00-0123456789abcdef0123456789abcdef-0123456789abcdef-01"

func TestExtractParent_ignoresHeaderIfExportIsDisabled(t *testing.T) {
	if parent := new(Tracing).ExtractParent(http.Header{"Traceparent": {sampledParent}}); parent.IsValid() {
		t.Errorf("got %v", parent)
	}
}

func FuzzExtractParent(f *testing.F) {
	tracing, err := NewTracing(f.Context(), TraceConfig{File: f.TempDir() + "/spans"})
	if err != nil {
		f.Fatal(err)
	}
	f.Cleanup(func() { _ = tracing.Shutdown(context.Background()) })
	f.Add(sampledParent)
	f.Add("01" + sampledParent[2:] + "-more")
	f.Add("00-00000000000000000000000000000000-0123456789abcdef-01")
	f.Fuzz(func(t *testing.T, value string) {
		parent := tracing.ExtractParent(http.Header{"Traceparent": {value}, "Tracestate": {"user=rosa"}})
		if value == sampledParent && !parent.IsSampled() {
			t.Fatal("a valid header was ignored")
		}
		if parent.IsValid() &&
			(!strings.Contains(value, parent.TraceID().String()+"-"+parent.SpanID().String()) ||
				parent.TraceState().Len() > 0) {
			t.Fatalf("%q became %v", value, parent)
		}
		if tracing.ExtractParent(http.Header{"Traceparent": {value, value}}).IsValid() {
			t.Fatal("a repeated header was accepted")
		}
	})
}
