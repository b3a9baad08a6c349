package httpapi

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"domicile/fsm/directory"
	"domicile/httpapi/openapi"
	"domicile/httpapi/pages"
	"domicile/internal/telemetry"
)

// routeHandler is what surrounds one route: everything that can be known before a request comes is worked out once.
type routeHandler struct {
	*server
	route   route
	span    serverSpan
	metrics *telemetry.HTTPClass
	headers []header
}

// header is one response header that is the same for each answer of a route. Its value slice is shared and never grown in
// place: its capacity is its length.
type header struct {
	name  string
	value []string
}

// newRouteHandler makes the gin handler of a route.
func (a *server) newRouteHandler(r route) gin.HandlerFunc {
	if r.doc != nil && r.doc.IsPublic() { // of the others it is known first who asks, see apiRoutes
		r.handler = handler(openapi.RejectUnknownParameters(r.doc, nil, openapi.Handler(r.handler)))
	}
	w := &routeHandler{
		server: a, route: r, span: a.newServerSpan(r),
		metrics: a.Metrics.Class(r.class.name), headers: a.responseHeaders(r.class),
	}
	return w.serve
}

func (w *routeHandler) serve(c *gin.Context) {
	start := w.Now()
	ctx := c.Request.Context()
	if timeout := w.route.class.timeout; timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}
	event := telemetry.NewEvent(c.Request.Method, w.route.path)
	ctx, span := w.startSpan(ctx, w.span.nameFor(c.Request), c.Request, event)
	ctx = telemetry.WithEvent(ctx, event)
	c.Request = c.Request.WithContext(ctx)
	w.metrics.Begin()
	defer func() {
		recovered := recover()
		if recovered != nil {
			w.writeError(c, w.route.class.protocol, w.handlePanic(ctx, recovered))
		}
		status := c.Writer.Status()
		event.SetStatus(status)
		w.span.end(span, c.Request, status)
		took := w.Now().Sub(start)
		w.metrics.Done(c.Request.Method, status, took)
		w.events.Finish(ctx, event, took)
		if recovered != nil && (recovered == http.ErrAbortHandler || c.Writer.Size() > 0 && !c.IsAborted()) {
			panic(http.ErrAbortHandler) // half an answer is out: cut the connection rather than pretend
		}
	}()
	w.prepare(c, telemetry.RequestID(ctx))
	if err := w.route.handler(c); err != nil {
		w.writeError(c, w.route.class.protocol, err)
	}
}

// prepare sets what every answer has, and bounds the body.
func (w *routeHandler) prepare(c *gin.Context, requestID string) {
	h := c.Writer.Header()
	for _, field := range w.headers {
		h[field.name] = field.value
	}
	h["X-Request-Id"] = []string{requestID}
	if w.Ready != nil && w.Ready() != nil {
		h["Connection"] = []string{"close"}
	}
	if c.Request.Body != nil && c.Request.Body != http.NoBody {
		c.Request.Body = http.MaxBytesReader(c.Writer, c.Request.Body, w.route.class.maxBody)
	}
}

// handlePanic logs a panic and returns the error that answers it. The text of a panic may quote a request, so only the
// runtime's own texts are logged.
func (w *routeHandler) handlePanic(ctx context.Context, recovered any) error {
	if recovered != http.ErrAbortHandler {
		text := fmt.Sprintf("%T", recovered)
		if err, ok := recovered.(runtime.Error); ok {
			text = err.Error()
		}
		w.Logger.LogAttrs(ctx, slog.LevelError, "handler panicked", slog.String("route", w.route.path),
			slog.String("fault", text), slog.String("stack", string(debug.Stack())))
	}
	return directory.Errorf(directory.KindInternal, "", "")
}

// bearerToken reads the token of RFC 6750 §2.1; the scheme ignores letter case (RFC 9110 §11.1).
func bearerToken(r *http.Request) (string, bool) {
	scheme, token, ok := strings.Cut(r.Header.Get("Authorization"), " ")
	if !ok || !strings.EqualFold(scheme, "Bearer") {
		return "", false
	}
	token = strings.TrimSpace(token)
	return token, token != ""
}

// responseHeaders returns the headers that every answer of a class has.
func (a *server) responseHeaders(cl *routeClass) []header {
	fixed := map[string]string{
		"X-Content-Type-Options": "nosniff",
	}
	switch {
	case cl.protocol == protocolSCIM: // for machines: no page, no referrer, nothing to frame
		fixed["Cache-Control"] = "no-store"
	case cl == classStatic:
		fixed["Content-Security-Policy"] = "default-src 'none'"
	case cl == classSignIn || cl == classConsole || cl == classUnmatched:
		fixed["Cache-Control"] = "no-store"
		fixed["Content-Security-Policy"] = a.defaultPageCSP()
		fixed["X-Frame-Options"] = "DENY"
		fixed["Referrer-Policy"] = "no-referrer"
	default:
		fixed["Cache-Control"] = "no-store"
		fixed["Content-Security-Policy"] = "default-src 'none'; frame-ancestors 'none'"
		fixed["Referrer-Policy"] = "no-referrer"
	}
	if a.secure {
		fixed["Strict-Transport-Security"] = "max-age=31536000"
	}
	var headers []header
	for name, value := range fixed {
		headers = append(headers, header{name, slices.Clip([]string{value})})
	}
	return headers
}

// handleUnmatched answers what no route matches, in the protocol that its path belongs to.
func (a *server) handleUnmatched(engine *gin.Engine) {
	newHandler := func(status int) gin.HandlerFunc {
		handlers := make(map[string]*routeHandler)
		for _, root := range []string{scimRoot, apiRoot, "/"} {
			cl := *classUnmatched
			cl.protocol = protocolForRoot(root)
			handle := func(c *gin.Context) error {
				if status == http.StatusNotFound && isConsolePathWithSlash(c.Request) {
					return redirect(c, strings.TrimRight(c.Request.URL.EscapedPath(), "/"))
				}
				return routingError(status)
			}
			handlers[root] = &routeHandler{
				server: a, route: route{path: root + "*", class: &cl, handler: handle}, span: a.newServerSpan(route{path: root}),
				metrics: a.Metrics.Class(cl.name), headers: a.responseHeaders(classUnmatched),
			}
		}
		return func(c *gin.Context) { handlers[pathRoot(c.Request.URL.Path)].serve(c) }
	}
	engine.NoRoute(newHandler(http.StatusNotFound))
	engine.NoMethod(newHandler(http.StatusMethodNotAllowed))
}

// isConsolePathWithSlash reports whether somebody asks for a page of the console with a slash at the end, as people type addresses.
func isConsolePathWithSlash(r *http.Request) bool {
	path := r.URL.Path
	return r.Method == http.MethodGet && strings.HasSuffix(path, "/") && (strings.HasPrefix(path, pathConsole+"/") || strings.HasPrefix(path, pages.Root("")+"/"))
}

const apiRoot = "/api/"

// pathRoot returns the root of the URLs that a path belongs to.
func pathRoot(path string) string {
	for _, root := range []string{scimRoot, apiRoot} {
		if strings.HasPrefix(path, root) || path == strings.TrimSuffix(root, "/") {
			return root
		}
	}
	return "/"
}

// routingError answers what HTTP itself refuses.
func routingError(status int) *httpError {
	detail := "this page does not exist"
	if status == http.StatusMethodNotAllowed {
		detail = "this address does not know the method; Allow lists those that it knows"
	}
	return &httpError{status: status, title: http.StatusText(status), detail: detail}
}

// retrySeconds returns a whole number of seconds for Retry-After, at least one.
func retrySeconds(d time.Duration) int {
	return max(1, int((d+time.Second-1)/time.Second))
}
