package httpapi

import (
	"context"
	"net/http"
	"net/netip"
	"slices"

	"go.opentelemetry.io/otel/trace"

	"domicile/internal/telemetry"
)

// startSpan starts the span of a request. If the caller is trusted, the span continues the caller's trace. Otherwise
// the span only links to that trace, so that untrusted callers cannot choose trace IDs or force sampling.
func (srv *server) startSpan(
	ctx context.Context, name string, r *http.Request, event *telemetry.Event,
) (context.Context, trace.Span) {
	parent := srv.Tracing.ExtractParent(r.Header)
	switch {
	case !parent.IsValid():
		return srv.tracer.Start(ctx, name, serverSpanOptions...)
	case srv.isTraceparentTrusted(r):
		event.SetRequestID(telemetry.NewRequestID())
		return srv.tracer.Start(srv.Tracing.ContinueTrace(ctx, parent), name, serverSpanOptions...)
	default:
		return srv.tracer.Start(ctx, name,
			append(slices.Clip(serverSpanOptions), trace.WithLinks(trace.Link{SpanContext: parent}))...)
	}
}

// isTraceparentTrusted reports whether the traceparent header comes from a trusted proxy. The operator must opt in with
// TrustForwardedTraces, because most proxies just forward the client's header. The check uses the peer's IP address,
// because the forwarded client IP address may be missing or forged.
func (srv *server) isTraceparentTrusted(r *http.Request) bool {
	peer, err := netip.ParseAddrPort(r.RemoteAddr)
	return err == nil && srv.TrustForwardedTraces &&
		slices.ContainsFunc(srv.TrustedProxies, func(p netip.Prefix) bool { return p.Contains(peer.Addr().Unmap()) })
}
