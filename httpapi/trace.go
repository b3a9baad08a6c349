package httpapi

import (
	"net/http"
	"slices"
	"strconv"
	"strings"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
	"go.opentelemetry.io/otel/trace"
)

// serverSpanOptions begins the span of a request.
var serverSpanOptions = []trace.SpanStartOption{trace.WithSpanKind(trace.SpanKindServer)}

// serverSpan is what the span of a request says, by OpenTelemetry's conventions for HTTP servers. What they have and may name a
// person or hold a secret is left out: the client's address and user agent, the query, and in the path whatever is no part of
// the route.
type serverSpan struct {
	name       string // empty where no route matches: the method names the span
	attributes []attribute.KeyValue
}

// newServerSpan describes the requests of a route; one without a method stands for paths that no route has.
func (a *server) newServerSpan(r route) serverSpan {
	scheme := "http"
	if a.secure {
		scheme = "https"
	}
	if r.method == "" {
		return serverSpan{attributes: []attribute.KeyValue{semconv.URLScheme(scheme), semconv.URLPath(r.path + redacted)}}
	}
	return serverSpan{name: r.method + " " + r.path, attributes: []attribute.KeyValue{
		semconv.URLScheme(scheme), semconv.URLPath(redactParameters(r.path)), semconv.HTTPRoute(r.path),
	}}
}

// redacted is what the conventions put in the place of what is not for everybody.
const redacted = "REDACTED"

// redactParameters returns the path of a route with nothing in the places of its parameters.
func redactParameters(path string) string {
	parts := strings.Split(path, "/")
	for i, part := range parts {
		if at := strings.IndexAny(part, ":*"); at >= 0 {
			parts[i] = part[:at] + redacted
		}
	}
	return strings.Join(parts, "/")
}

func (s *serverSpan) nameFor(r *http.Request) string {
	if s.name != "" {
		return s.name
	}
	if _, known := knownMethods[r.Method]; known {
		return r.Method
	}
	return "HTTP"
}

// knownMethods are those that the conventions know. The text of another one is the client's own.
var knownMethods = map[string]attribute.KeyValue{
	http.MethodGet: semconv.HTTPRequestMethodGet, http.MethodHead: semconv.HTTPRequestMethodHead,
	http.MethodPost: semconv.HTTPRequestMethodPost, http.MethodPut: semconv.HTTPRequestMethodPut,
	http.MethodPatch: semconv.HTTPRequestMethodPatch, http.MethodDelete: semconv.HTTPRequestMethodDelete,
	http.MethodOptions: semconv.HTTPRequestMethodOptions, http.MethodConnect: semconv.HTTPRequestMethodConnect,
	http.MethodTrace: semconv.HTTPRequestMethodTrace,
}

func methodAttribute(r *http.Request) attribute.KeyValue {
	if method, ok := knownMethods[r.Method]; ok {
		return method
	}
	return semconv.HTTPRequestMethodOther
}

// end ends the span of a request that was answered. A span that nobody will see is not described.
func (s *serverSpan) end(span trace.Span, r *http.Request, status int) {
	failed := status >= http.StatusInternalServerError
	if failed || span.IsRecording() {
		span.SetAttributes(append(slices.Clip(s.attributes), methodAttribute(r), semconv.HTTPResponseStatusCode(status))...)
	}
	if failed {
		span.SetAttributes(semconv.ErrorTypeKey.String(strconv.Itoa(status)))
		span.SetStatus(codes.Error, "") // the status code says why
	}
	span.End()
}
