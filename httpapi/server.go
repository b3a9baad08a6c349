package httpapi

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"time"

	"github.com/gin-gonic/gin"
	"go.opentelemetry.io/otel/trace"

	"domicile/admin"
	"domicile/admin/brand"
	"domicile/admin/phone"
	"domicile/fsm/directory"
	"domicile/httpapi/limit"
	"domicile/internal/collections"
	"domicile/internal/telemetry"
	"domicile/internal/ui"
	"domicile/oidc"
	"domicile/oidc/apps"
	"domicile/oidc/local"
	"domicile/scim"
	"domicile/scim/oauth"
)

// Deps is what the HTTP layer needs: the services, and what it does around them. Zero values are stated where they are allowed.
type Deps struct {
	SCIM    *scim.Engine
	SignIn  *oidc.Service
	Console *admin.Service
	OAuth   *oauth.Service // nil: identity providers use bearer tokens only
	Apps    *apps.Service  // nil: no application asks who is signed in
	Local   *local.Service // nil: nobody signs in without an identity provider
	Phone   *phone.Service // nil: nobody sets a telephone number
	Limiter *limit.Limiter // of SCIM requests; nil: no limits

	Region            directory.Region   // this one
	Regions           []directory.Region // all that the sign-in page offers
	OperatorTokenHash func() [32]byte    // SHA-256 of the token of /api/v1 as it is at the time; nil or zero refuses everybody
	Brand             func() *ui.Brand   // as it is at the time; nil: Domicile
	TrustedProxies    []netip.Prefix     // who may say which client a request comes from; none by default
	ClientHeader      string             // where they say it; empty: X-Forwarded-For
	Dev               bool

	// TrustForwardedTraces says that the trusted proxies never pass on a client's traceparent header.
	TrustForwardedTraces bool

	// Ready is asked at each request whether this node should get more of them; it must not block. While it answers an
	// error, requests are still served, but connections are closed so that clients go elsewhere. nil: always ready.
	Ready func() error

	Logger  *slog.Logger
	Events  telemetry.EventLogConfig
	Metrics *telemetry.HTTPMetrics
	Tracing *telemetry.Tracing
	Now     func() time.Time
}

// api carries what handlers need.
type server struct {
	Deps
	events  *telemetry.EventLog
	pages   *ui.Pages
	brands  brand.Finder
	tracer  trace.Tracer
	secure  bool                   // browsers reach us over https
	openAPI func() ([]byte, error) // written when somebody asks for it first
}

// handler answers one request, or returns why it does not: a *refusal, a *directory.Error, or a fault of ours.
type handler func(c *gin.Context) error

// New builds the handler of the public listener.
func New(deps Deps) (http.Handler, error) {
	switch {
	case deps.SCIM == nil || deps.SignIn == nil || deps.Console == nil:
		return nil, errors.New("httpapi: a service is missing")
	case deps.Logger == nil || deps.Metrics == nil || deps.Tracing == nil || deps.Now == nil:
		return nil, errors.New("httpapi: the logger, metrics, tracing or clock is missing")
	case deps.Region.ID == "" || deps.Region.URL == "":
		return nil, errors.New("httpapi: the region has no id or URL")
	}
	if deps.OperatorTokenHash == nil {
		deps.OperatorTokenHash = func() (none [32]byte) { return none }
	}
	if deps.Brand == nil {
		deps.Brand = func() *ui.Brand { return ui.Domicile }
	}
	deps.ClientHeader = http.CanonicalHeaderKey(cmp.Or(deps.ClientHeader, defaultClientHeader))
	a := &server{
		Deps:   deps,
		events: telemetry.NewEventLog(deps.Logger, deps.Events),
		pages:  ui.New(),
		brands: brand.Finder{Viewer: deps.Console.Viewer, Region: deps.Brand},
		tracer: deps.Tracing.Tracer("httpapi"),
		secure: strings.HasPrefix(deps.Region.URL, "https://"),
	}
	engine, err := a.newRouter()
	if err != nil {
		return nil, fmt.Errorf("httpapi: %w", err)
	}
	return requestNormalizer{legacySCIMPaths{engine, a.SCIM}, a.ClientHeader}, nil
}

func (a *server) newRouter() (*gin.Engine, error) {
	gin.SetMode(gin.ReleaseMode)
	engine := gin.New()
	engine.RedirectTrailingSlash = false
	engine.HandleMethodNotAllowed = true
	engine.UseRawPath = true                          // an escaped slash in an id is part of the id, not a way to another route
	engine.RemoteIPHeaders = []string{a.ClientHeader} // a client could send any other
	if err := engine.SetTrustedProxies(collections.Map(a.TrustedProxies, netip.Prefix.String)); err != nil {
		return nil, fmt.Errorf("trusted proxies: %w", err)
	}
	routes := a.routes()
	a.openAPI = sync.OnceValues(func() ([]byte, error) { return buildOpenAPI(routes, a.Region) })
	for _, r := range routes {
		engine.Handle(r.method, r.path, a.newRouteHandler(r))
		if r.method == http.MethodGet { // RFC 9110 §9.1: a resource that answers GET answers HEAD
			r.method = http.MethodHead
			engine.Handle(r.method, r.path, a.newRouteHandler(r))
		}
	}
	a.handleUnmatched(engine)
	return engine, nil
}

// requestNormalizer mends what IdPs make of a base URL that was pasted with a slash at its end: SCIM paths lose doubled and trailing
// slashes before they are routed. And what proxies say of a client's address is written in one way.
type requestNormalizer struct {
	next         http.Handler
	clientHeader string
}

const scimRoot = "/scim/"

func (t requestNormalizer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	normalizeClientHeader(r.Header, t.clientHeader)
	path := r.URL.Path
	if strings.HasPrefix(path, scimRoot) && (strings.Contains(path, "//") || path[len(path)-1] == '/') {
		r.URL.Path, r.URL.RawPath = cleanSlashes(path), cleanSlashes(r.URL.RawPath)
	}
	t.next.ServeHTTP(w, r)
}

func cleanSlashes(path string) string {
	for strings.Contains(path, "//") {
		path = strings.ReplaceAll(path, "//", "/")
	}
	return strings.TrimSuffix(path, "/")
}

// Bounds of the public server. Classes of routes have their own for what they do.
const (
	// readHeaderTimeout is for a TLS handshake, and for the headers of a request: on a bad line the same packet is lost thrice, and
	// sent again after 1, 3 and 7 seconds.
	readHeaderTimeout = 15 * time.Second
	readTimeout       = 30 * time.Second
	writeTimeout      = time.Minute
	// idleTimeout is longer than balancers and identity providers keep a connection that nobody uses: most for one or two minutes,
	// Google Cloud for ten. Of one that we end first they may lose a request.
	idleTimeout = 11 * time.Minute
)

// NewServer wraps the handler in a server whose bounds fit the route classes: slow clients lose their connection.
func NewServer(h http.Handler, logger *slog.Logger) *http.Server {
	return &http.Server{
		Handler:           h,
		ReadHeaderTimeout: readHeaderTimeout,
		ReadTimeout:       readTimeout,
		WriteTimeout:      writeTimeout,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    32 << 10,
		ErrorLog:          slog.NewLogLogger(logger.Handler(), slog.LevelDebug), // failed handshakes
	}
}
