package httpapi

import (
	"context"
	"net/http"
	"net/netip"
	"slices"

	"go.opentelemetry.io/otel/trace"

	"domicile/internal/telemetry"
)

// startSpan starts the span of a request. It continues the trace of a trusted caller. The trace of any other caller is only
// linked, so that nobody can choose trace ids or force sampling.
func (a *server) startSpan(ctx context.Context, name string, r *http.Request, event *telemetry.Event) (context.Context, trace.Span) {
	parent := a.Tracing.Parent(r.Header)
	switch {
	case !parent.IsValid():
		return a.tracer.Start(ctx, name, serverSpanOptions...)
	case a.trustsTrace(r):
		event.SetRequestID(telemetry.NewRequestID())
		return a.tracer.Start(a.Tracing.Continue(ctx, parent), name, serverSpanOptions...)
	default:
		return a.tracer.Start(ctx, name, append(slices.Clip(serverSpanOptions), trace.WithLinks(trace.Link{SpanContext: parent}))...)
	}
}

// trustsTrace reports whether a trusted proxy wrote the traceparent header. Only the operator can know that: most proxies pass on
// their client's header. The client's address proves nothing, because a proxy may omit it or pass on a forged one.
func (a *server) trustsTrace(r *http.Request) bool {
	peer, err := netip.ParseAddrPort(r.RemoteAddr)
	return err == nil && a.TrustForwardedTraces &&
		slices.ContainsFunc(a.TrustedProxies, func(p netip.Prefix) bool { return p.Contains(peer.Addr().Unmap()) })
}
