package telemetry

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"time"

	"go.opentelemetry.io/otel/trace"
)

// The test compares raw lines because a JSON parser would hide duplicate keys.
func TestNewLogger_renamesDuplicateKeys(t *testing.T) {
	traced := trace.ContextWithSpanContext(t.Context(),
		trace.NewSpanContext(trace.SpanContextConfig{TraceID: trace.TraceID{15: 1}}))
	const id = `"trace_id":"00000000000000000000000000000001"`
	for name, c := range map[string]struct {
		log  func(*slog.Logger)
		want string // the rest of the line after time, level and message
	}{
		"no conflict": {func(l *slog.Logger) { l.Info("m", "seq", 1) }, `"seq":1`},
		"built-in keys": {
			func(l *slog.Logger) { l.Info("m", "level", 3, "time", "2s", "msg", "x") },
			`"attr_level":3,"attr_time":"2s","attr_msg":"x"`,
		},
		"the trace": {
			func(l *slog.Logger) { l.InfoContext(traced, "m", "trace_id", "x") }, `"attr_trace_id":"x",` + id,
		},
		"With a built-in key": {func(l *slog.Logger) { l.With("level", 3).Info("m") }, `"attr_level":3`},
		"With and the line": {
			func(l *slog.Logger) { l.With("node", "us-1").Info("m", "node", "us-2") }, `"node":"us-1","attr_node":"us-2"`,
		},
		"With twice": {
			func(l *slog.Logger) { l.With("node", "us-1").With("node", "us-2").Info("m") }, `"node":"us-1","attr_node":"us-2"`,
		},
		"one line, three times": {
			func(l *slog.Logger) { l.Info("m", "a", 1, "a", 2, "a", 3) }, `"a":1,"attr_a":2,"attr_attr_a":3`,
		},
		"a group is an object": {
			func(l *slog.Logger) { l.Info("m", slog.Group("raft", "level", 3)) }, `"raft":{"level":3}`,
		},
		"a group named like a key": {
			func(l *slog.Logger) { l.Info("m", slog.Group("level", "of", 3)) }, `"attr_level":{"of":3}`,
		},
		"an open group": {
			func(l *slog.Logger) { l.With("a", 1).WithGroup("g").With("level", 3).Info("m", "a", 2) },
			`"a":1,"g":{"level":3,"a":2}`,
		},
		"a key twice in a group": {
			func(l *slog.Logger) { l.WithGroup("g").With("a", 1).Info("m", "a", 2) }, `"g":{"a":1,"attr_a":2}`,
		},
		"an open group, and traced": {
			func(l *slog.Logger) { l.WithGroup("level").InfoContext(traced, "m", "a", 1) }, `"attr_level":{"a":1,` + id + `}`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			var out bytes.Buffer
			c.log(NewLogger(&out, new(slog.LevelVar), FormatJSON))
			_, got, _ := bytes.Cut(out.Bytes(), []byte(`"msg":"m",`))
			if want := c.want + "}\n"; string(got) != want {
				t.Errorf("got  %swant %s", got, want)
			}
		})
	}
}

// Durations include their unit in JSON output.
func TestNewLogger_formatsDurations(t *testing.T) {
	var out bytes.Buffer
	NewLogger(&out, new(slog.LevelVar), "json").Info("stopping", "delay", 1500*time.Millisecond,
		slog.Group("disk", "running", 2*time.Second))
	if line := out.String(); !strings.Contains(line, `"delay":"1.5s"`) || !strings.Contains(line, `"running":"2s"`) {
		t.Errorf("the line is %s", line)
	}
}
