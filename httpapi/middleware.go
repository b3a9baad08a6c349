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

	"domicile/console"
	"domicile/fsm/directory"
	"domicile/httpapi/openapi"
	"domicile/internal/telemetry"
)

// routeHandler wraps a route in the common middleware. It precomputes everything that does not depend on the request.
type routeHandler struct {
	server *server
	route  route
	span   serverSpan
	classState
}

// classState is what the routes of one class share.
type classState struct {
	metrics *telemetry.RouteClassMetrics
	headers []staticHeader
}

// staticHeader is a fixed response header of a route class. All of its responses share the same slice of values. This is
// safe because the slice has no spare capacity, so appending to it makes a copy.
type staticHeader struct {
	name  string
	value []string
}

// newRouteHandler returns the gin handler for a route.
func (srv *server) newRouteHandler(r route) gin.HandlerFunc {
	if r.doc != nil && r.doc.IsPublic() { // other API routes validate the query string after authentication; see apiRoutes
		r.handler = handler(openapi.RejectUnknownParameters(r.doc, nil, openapi.Handler(r.handler)))
	}
	rh := &routeHandler{server: srv, route: r, span: srv.newServerSpan(r), classState: srv.stateOfClass(r.class)}
	return rh.serve
}

// stateOfClass returns the state of a route class, and creates it on first use. Only the construction of the router calls it,
// so it needs no lock.
func (srv *server) stateOfClass(cl *routeClass) classState {
	state, ok := srv.classes[cl]
	if !ok {
		if srv.classes == nil {
			srv.classes = make(map[*routeClass]classState)
		}
		state = classState{metrics: srv.Metrics.ForRouteClass(cl.name), headers: srv.responseHeaders(cl)}
		srv.classes[cl] = state
	}
	return state
}

func (rh *routeHandler) serve(c *gin.Context) {
	start := rh.server.Now()
	ctx := c.Request.Context()
	if timeout := rh.route.class.timeout; timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}
	event := telemetry.NewEvent(c.Request.Method, rh.route.path)
	ctx, span := rh.server.startSpan(ctx, rh.span.spanName(c.Request), c.Request, event)
	ctx = telemetry.WithEvent(ctx, event)
	c.Request = c.Request.WithContext(ctx)
	rh.metrics.StartRequest()
	defer func() {
		recovered := recover()
		if recovered != nil {
			rh.server.writeError(c, rh.route.class.protocol, rh.handlePanic(ctx, recovered))
		}
		status := c.Writer.Status()
		event.SetStatus(status)
		rh.span.end(span, c.Request, status)
		took := rh.server.Now().Sub(start)
		rh.metrics.EndRequest(c.Request.Method, status, took)
		rh.server.events.LogEvent(ctx, event, took)
		if recovered != nil && (recovered == http.ErrAbortHandler || c.Writer.Size() > 0 && !c.IsAborted()) {
			panic(http.ErrAbortHandler) // abort the connection so that a partial response does not look complete
		}
	}()
	rh.setHeadersAndLimitBody(c, telemetry.RequestID(ctx))
	if err := rh.route.handler(c); err != nil {
		rh.server.writeError(c, rh.route.class.protocol, err)
	}
}

// setHeadersAndLimitBody sets the common response headers and limits the size of the request body.
func (rh *routeHandler) setHeadersAndLimitBody(c *gin.Context, requestID string) {
	h := c.Writer.Header()
	for _, field := range rh.headers {
		h[field.name] = field.value
	}
	h["X-Request-Id"] = []string{requestID}
	if rh.server.Ready != nil && rh.server.Ready() != nil {
		h["Connection"] = []string{"close"}
	}
	limitBody(c, rh.route.class)
}

// handlePanic logs a panic and returns the error to send to the client. A panic value may contain request data, so only
// its type is logged. Runtime errors, however, are logged in full.
func (rh *routeHandler) handlePanic(ctx context.Context, recovered any) error {
	if recovered != http.ErrAbortHandler {
		text := fmt.Sprintf("%T", recovered)
		if err, ok := recovered.(runtime.Error); ok {
			text = err.Error()
		}
		rh.server.Logger.LogAttrs(ctx, slog.LevelError, "handler panicked", slog.String("route", rh.route.path),
			slog.String("fault", text), slog.String("stack", string(debug.Stack())))
	}
	return directory.Errorf(directory.KindInternal, "", "")
}

// bearerToken returns the bearer token of a request (RFC 6750 §2.1). The scheme is case-insensitive (RFC 9110 §11.1).
func bearerToken(r *http.Request) (string, bool) {
	scheme, token, ok := strings.Cut(r.Header.Get("Authorization"), " ")
	if !ok || !strings.EqualFold(scheme, "Bearer") {
		return "", false
	}
	token = strings.TrimSpace(token)
	return token, token != ""
}

// pageClasses lists the route classes whose responses are pages for a browser.
var pageClasses = []*routeClass{classSignIn, classConsole, classConsoleForm, classGuides, classUnmatched}

// responseHeaders returns the headers that are set on every response in a route class.
func (srv *server) responseHeaders(cl *routeClass) []staticHeader {
	fixed := map[string]string{
		"X-Content-Type-Options": "nosniff",
	}
	switch {
	case cl.protocol == protocolSCIM: // SCIM clients are not browsers, so they need no referrer or frame policy
		fixed["Cache-Control"] = "no-store"
	case cl == classStatic:
		fixed["Content-Security-Policy"] = "default-src 'none'"
	case slices.Contains(pageClasses, cl):
		fixed["Cache-Control"] = "no-store"
		fixed["Content-Security-Policy"] = srv.defaultPageCSP()
		fixed["X-Frame-Options"] = "DENY"
		fixed["Referrer-Policy"] = "no-referrer"
	default:
		fixed["Cache-Control"] = "no-store"
		fixed["Content-Security-Policy"] = "default-src 'none'; frame-ancestors 'none'"
		fixed["Referrer-Policy"] = "no-referrer"
	}
	if srv.secure {
		fixed["Strict-Transport-Security"] = "max-age=31536000"
	}
	var headers []staticHeader
	for name, value := range fixed {
		headers = append(headers, staticHeader{name, slices.Clip([]string{value})})
	}
	return headers
}

// registerFallbackHandlers installs the handlers for requests that match no route. The path determines the format of the error
// response.
func (srv *server) registerFallbackHandlers(engine *gin.Engine) {
	newHandler := func(status int) gin.HandlerFunc {
		handlers := make(map[string]*routeHandler)
		for _, root := range []string{scimRoot, apiRoot, "/"} {
			cl := *classUnmatched
			cl.protocol = errorProtocolForRoot(root)
			handle := func(c *gin.Context) error {
				if status == http.StatusNotFound && isConsolePathWithTrailingSlash(c.Request) {
					return redirect(c, strings.TrimRight(c.Request.URL.EscapedPath(), "/"))
				}
				return routingError(status)
			}
			handlers[root] = &routeHandler{
				server:     srv,
				route:      route{path: root + "*", class: &cl, handler: handle},
				span:       srv.newServerSpan(route{path: root}),
				classState: srv.stateOfClass(classUnmatched),
			}
		}
		return func(c *gin.Context) { handlers[pathRoot(c.Request.URL.Path)].serve(c) }
	}
	engine.NoRoute(newHandler(http.StatusNotFound))
	engine.NoMethod(newHandler(http.StatusMethodNotAllowed))
}

// isConsolePathWithTrailingSlash reports whether r is a GET request for a console path with a trailing slash. Users often type
// such URLs.
func isConsolePathWithTrailingSlash(r *http.Request) bool {
	path := r.URL.Path
	return r.Method == http.MethodGet && strings.HasSuffix(path, "/") &&
		(strings.HasPrefix(path, pathConsole+"/") || strings.HasPrefix(path, console.RootURL("")+"/"))
}

const apiRoot = "/api/"

// pathRoot returns the root prefix of a path: scimRoot, apiRoot or "/".
func pathRoot(path string) string {
	for _, root := range []string{scimRoot, apiRoot} {
		if strings.HasPrefix(path, root) || path == strings.TrimSuffix(root, "/") {
			return root
		}
	}
	return "/"
}

// routingError returns the error for status 404 or 405.
func routingError(status int) *httpError {
	detail := "this page does not exist"
	if status == http.StatusMethodNotAllowed {
		detail = "this URL does not support the request method. The Allow header lists the supported methods"
	}
	return &httpError{status: status, title: http.StatusText(status), detail: detail}
}

// retryAfterSeconds rounds d up to whole seconds for the Retry-After header. The result is at least 1.
func retryAfterSeconds(d time.Duration) int {
	return max(1, int((d+time.Second-1)/time.Second))
}
