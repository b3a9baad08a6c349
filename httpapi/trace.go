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

// serverSpanOptions are the options for starting a request's span.
var serverSpanOptions = []trace.SpanStartOption{trace.WithSpanKind(trace.SpanKindServer)}

// serverSpan holds the name and attributes of a route's spans, following the OpenTelemetry conventions for HTTP
// servers. It omits attributes that could identify a user or contain a secret: the client's IP address, the user agent,
// the query, and path parameters.
type serverSpan struct {
	name       string // empty if no route matches, in which case the span is named after the HTTP method
	attributes []attribute.KeyValue
}

// newServerSpan returns the span name and attributes for a route. For requests that match no route, r has an empty
// method.
func (srv *server) newServerSpan(r route) serverSpan {
	scheme := "http"
	if srv.secure {
		scheme = "https"
	}
	if r.method == "" {
		return serverSpan{attributes: []attribute.KeyValue{semconv.URLScheme(scheme), semconv.URLPath(r.path + redacted)}}
	}
	return serverSpan{name: r.method + " " + r.path, attributes: []attribute.KeyValue{
		semconv.URLScheme(scheme), semconv.URLPath(redactParameters(r.path)), semconv.HTTPRoute(r.path),
	}}
}

// redacted is the placeholder that the OpenTelemetry conventions use for sensitive values.
const redacted = "REDACTED"

// redactParameters replaces each parameter in a route's path with the placeholder.
func redactParameters(path string) string {
	parts := strings.Split(path, "/")
	for i, part := range parts {
		if at := strings.IndexAny(part, ":*"); at >= 0 {
			parts[i] = part[:at] + redacted
		}
	}
	return strings.Join(parts, "/")
}

func (s *serverSpan) spanName(r *http.Request) string {
	if s.name != "" {
		return s.name
	}
	if _, known := knownMethods[r.Method]; known {
		return r.Method
	}
	return "HTTP"
}

// knownMethods maps the HTTP methods in the OpenTelemetry conventions to their attributes. Other methods are arbitrary
// client input and are not recorded.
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

// end finishes the span for a completed request. It sets attributes only if the span is recording or the request
// failed.
func (s *serverSpan) end(span trace.Span, r *http.Request, status int) {
	failed := status >= http.StatusInternalServerError
	if failed || span.IsRecording() {
		span.SetAttributes(append(slices.Clip(s.attributes), methodAttribute(r), semconv.HTTPResponseStatusCode(status))...)
	}
	if failed {
		span.SetAttributes(semconv.ErrorTypeKey.String(strconv.Itoa(status)))
		span.SetStatus(codes.Error, "") // the HTTP status code already describes the error
	}
	span.End()
}
