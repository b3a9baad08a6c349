package telemetry

import (
	"context"
	"io"
	"log/slog"
	"slices"

	"go.opentelemetry.io/otel/trace"
)

// Log formats accepted by NewLogger.
const (
	FormatJSON = "json"
	FormatText = "text"
)

const traceIDKey = "trace_id"

// NewLogger creates the process logger. It writes JSON lines unless the format is FormatText. The log level can be
// changed at run time. If a record's context carries a span, the record gets a trace_id attribute. A key that
// duplicates a built-in or earlier key is prefixed with "attr_". For example, "level" becomes "attr_level".
func NewLogger(w io.Writer, level *slog.LevelVar, format string) *slog.Logger {
	opts := &slog.HandlerOptions{Level: level} // avoid ReplaceAttr, because it forces slog's slow path for every line
	builtIn := []string{slog.TimeKey, slog.LevelKey, slog.MessageKey, traceIDKey}
	if format == FormatText {
		return slog.New(lineHandler{slog.NewTextHandler(w, opts), builtIn})
	}
	return slog.New(lineHandler{slog.NewJSONHandler(w, opts), builtIn})
}

// formatDurations replaces duration values with strings such as "1.5s", because JSON would otherwise show a number
// without a unit. It reports whether any attribute was changed.
func formatDurations(attrs []slog.Attr) (changed bool) {
	for i := range attrs {
		switch value := attrs[i].Value.Resolve(); value.Kind() {
		case slog.KindDuration:
			attrs[i].Value = slog.StringValue(value.Duration().String())
			changed = true
		case slog.KindGroup:
			if group := slices.Clone(value.Group()); formatDurations(group) {
				attrs[i].Value, changed = slog.GroupValue(group...), true
			}
		}
	}
	return changed
}

// lineHandler adds the trace ID to each log line. It also renames duplicate keys, because a log parser would keep only
// one value per key.
type lineHandler struct {
	slog.Handler
	usedKeys []string // keys already used in the current group, or at the top level if no group is open
}

func (h lineHandler) Handle(ctx context.Context, r slog.Record) error {
	attrs := make([]slog.Attr, 0, 16) // avoids a heap allocation, since every request logs a line
	r.Attrs(func(attr slog.Attr) bool {
		attrs = append(attrs, attr)
		return true
	})
	renamed := h.renameDuplicates(attrs)
	if formatDurations(attrs) || renamed {
		r = slog.NewRecord(r.Time, r.Level, r.Message, r.PC)
		r.AddAttrs(attrs...)
	}
	if sc := trace.SpanContextFromContext(ctx); sc.HasTraceID() {
		r.AddAttrs(slog.String(traceIDKey, sc.TraceID().String()))
	}
	return h.Handler.Handle(ctx, r)
}

func (h lineHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	attrs = slices.Clone(attrs)
	h.renameDuplicates(attrs)
	formatDurations(attrs)
	usedKeys := slices.Clone(h.usedKeys)
	for _, attr := range attrs {
		usedKeys = append(usedKeys, attr.Key)
	}
	return lineHandler{h.Handler.WithAttrs(attrs), usedKeys}
}

func (h lineHandler) WithGroup(name string) slog.Handler {
	group := []slog.Attr{{Key: name}}
	h.renameDuplicates(group)
	return lineHandler{h.Handler.WithGroup(group[0].Key), []string{traceIDKey}}
}

// renameDuplicates adds the prefix "attr_" to each key that the handler or an earlier attribute already uses. It
// reports whether it renamed any key.
func (h lineHandler) renameDuplicates(attrs []slog.Attr) (renamed bool) {
	for i := range attrs {
		attr := &attrs[i]
		same := func(other slog.Attr) bool { return other.Key == attr.Key }
		for attr.Key != "" && (slices.Contains(h.usedKeys, attr.Key) || slices.ContainsFunc(attrs[:i], same)) {
			attr.Key, renamed = "attr_"+attr.Key, true
		}
	}
	return renamed
}
