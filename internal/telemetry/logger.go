package telemetry

import (
	"context"
	"io"
	"log/slog"
	"slices"

	"go.opentelemetry.io/otel/trace"
)

// Log formats of NewLogger.
const (
	FormatJSON = "json"
	FormatText = "text"
)

const traceIDKey = "trace_id"

// NewLogger builds the process logger: JSON lines unless format is
// FormatText. The level can be changed while running. Records logged with a
// context that carries a span get its trace_id. An attribute whose key the line
// has already, such as "level" or one of With, is written as "attr_level".
func NewLogger(w io.Writer, level *slog.LevelVar, format string) *slog.Logger {
	opts := &slog.HandlerOptions{Level: level} // a ReplaceAttr would force slog's slow path for each line
	builtIn := []string{slog.TimeKey, slog.LevelKey, slog.MessageKey, traceIDKey}
	if format == FormatText {
		return slog.New(lineHandler{slog.NewTextHandler(w, opts), builtIn})
	}
	return slog.New(lineHandler{slog.NewJSONHandler(w, opts), builtIn})
}

// formatDurations writes durations as people do, "1.5s": JSON would have a number without a unit. It reports whether there were any.
func formatDurations(attrs []slog.Attr) (changed bool) {
	for i := range attrs {
		switch value := attrs[i].Value.Resolve(); value.Kind() {
		case slog.KindDuration:
			attrs[i].Value, changed = slog.StringValue(value.Duration().String()), true
		case slog.KindGroup:
			if group := slices.Clone(value.Group()); formatDurations(group) {
				attrs[i].Value, changed = slog.GroupValue(group...), true
			}
		}
	}
	return changed
}

// lineHandler links logs with traces, and makes the keys of a line unique: a parser would keep only one of two values with the same
// key.
type lineHandler struct {
	slog.Handler
	usedKeys []string // keys of the group that is open, at first the line itself
}

func (h lineHandler) Handle(ctx context.Context, r slog.Record) error {
	attrs := make([]slog.Attr, 0, 16) // on the stack: every request has a line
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

// renameDuplicates gives a free key to each attribute whose key the line or an earlier attribute already uses. It reports whether there were any.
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
