package httpapi

import (
	"context"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"go.opentelemetry.io/otel/trace"

	"domicile/internal/telemetry"
)

// startSpan starts the span of a request. It continues the trace of a trusted caller. The trace of any other caller is only
// linked, so that nobody can choose trace ids or force sampling.
func (a *server) startSpan(ctx context.Context, name string, r *http.Request, event *telemetry.Event) (context.Context, trace.Span) {
	parent := a.Tracing.Parent(r.Header)
	switch {
	case !parent.IsValid():
		return a.tracer.Start(ctx, name, serverKind...)
	case a.trustsTrace(r):
		event.SetRequestID(telemetry.NewRequestID())
		return a.tracer.Start(a.Tracing.Continue(ctx, parent), name, serverKind...)
	default:
		return a.tracer.Start(ctx, name, append(slices.Clip(serverKind), trace.WithLinks(trace.Link{SpanContext: parent}))...)
	}
}

// trustsTrace reports whether only trusted machines can have written the traceparent header. Most proxies pass on their
// client's header, so the client must be trusted too, unless the operator says that the proxies replace it.
func (a *server) trustsTrace(r *http.Request) bool {
	peer, err := netip.ParseAddrPort(r.RemoteAddr)
	if err != nil || !a.isTrustedProxy(peer.Addr()) {
		return false
	}
	if a.TrustForwardedTraces {
		return true
	}
	for _, line := range r.Header[a.ClientHeader] {
		for hop := range strings.SplitSeq(line, ",") {
			if address, err := netip.ParseAddr(strings.TrimSpace(hop)); err != nil || !a.isTrustedProxy(address) {
				return false
			}
		}
	}
	return true
}

func (a *server) isTrustedProxy(address netip.Addr) bool {
	return slices.ContainsFunc(a.TrustedProxies, func(p netip.Prefix) bool { return p.Contains(address.Unmap()) })
}
