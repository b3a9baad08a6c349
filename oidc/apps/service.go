package apps

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"domicile/authserver"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

const (
	// TokenLifetime is the life of ID tokens and access tokens: how long an application may be wrong about a session.
	TokenLifetime = 2 * time.Minute
	// CodeLifetime is how long an authorization code may be exchanged; RFC 6749 §4.1.2 wants it short.
	CodeLifetime = time.Minute
	// RequestLifetime is for how long an application is expected to remember an authorization request.
	RequestLifetime = 15 * time.Minute
)

// Principal is the person behind a session. The records are shared and immutable.
type Principal struct {
	User         *directory.User
	Organization *directory.Organization
	Session      *directory.Session
}

// denialReason says why a session opens the console and no application; empty: it opens them.
func (p *Principal) denialReason() string {
	switch {
	case p.Session.Kind == directory.SessionBreakGlass:
		return "an emergency session is for the settings of the connection only"
	case p.Organization.Suspended:
		return "the organization is suspended: its owners can use the console only"
	}
	return ""
}

// Deps is what a Service needs; all of it but Registry is required.
type Deps struct {
	Proposer command.Proposer
	Viewer   state.Viewer
	Keyring  *seal.Keyring
	Identity state.Identity   // region and cluster: bound into all that is sealed
	Region   directory.Region // its URL makes the issuer; browsers come to the origin of its LoginURL
	HTTP     *http.Client     // the guarded way out to applications (egress); redirects must be off
	// Resolve finds the user of a session cookie. The error is a *directory.Error: KindUnauthenticated if the cookie is not
	// valid, KindUnavailable if this node cannot know.
	Resolve  func(ctx context.Context, cookie string) (Principal, error)
	Touch    func(*directory.Session) // notes that a session is not idle
	NewID    func() string            // seal.NewID
	Now      func() time.Time
	Registry prometheus.Registerer // nil: not measured
}

// Service is the service for applications. It is safe for concurrent use.
type Service struct {
	Deps
	issuer    string
	origin    string // as browsers reach us
	requests  *seal.Box
	logouts   *seal.Box
	codes     *seal.Box
	tokens    *seal.Box
	refreshes *seal.Box
	keys      signerCache
	outcomes  *prometheus.CounterVec
}

// New makes a Service.
func New(deps Deps) *Service {
	box := func(purpose string) *seal.Box {
		return deps.Keyring.Box(purpose, deps.Identity.Region, deps.Identity.Cluster)
	}
	s := &Service{
		Deps: deps, issuer: deps.Region.URL + directory.PathIssuer, origin: originOf(deps.Region.LoginURL),
		requests: box("application request"), logouts: box("application farewell"),
		codes: box("application code"), tokens: box("application access token"), refreshes: box("application refresh token"),
		outcomes: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "domicile_app_requests_total",
			Help: "Requests of applications and of people on their way to them, by what was asked for and outcome (ok, " +
				"sign_in, unavailable, or the error code).",
		}, []string{"request", "outcome"}),
	}
	if deps.Registry != nil {
		deps.Registry.MustRegister(s.outcomes)
	}
	return s
}

func (s *Service) now() directory.Time { return directory.Time(s.Now().UnixMicro()) }

// IsUpgrading reports whether nodes of v0.2 may still serve the region. They find an application's request in a cookie only.
func (s *Service) IsUpgrading(ctx context.Context) bool {
	view, err := s.Viewer.View(ctx, state.Local())
	return err == nil && view.Level() < command.ThirdLevel
}

// fromNow returns the time d from now.
func (s *Service) fromNow(d time.Duration) directory.Time {
	return s.now() + directory.Time(d.Microseconds())
}

// countRequest counts a request by its outcome; it is deferred with the address of the error.
func (s *Service) countRequest(request string, err *error) {
	s.outcomes.WithLabelValues(request, authserver.Outcome(*err)).Inc()
}

// findInView looks something up in this node's memory, and only if it is not there in a confirmed view: it may have been made on
// another node a moment ago. Errors: KindUnavailable.
func (s *Service) findInView(ctx context.Context, match func(*state.View) bool) (*state.View, bool, error) {
	view, err := s.Viewer.View(ctx, state.Local())
	if err != nil || match(view) {
		return view, err == nil, err
	}
	view, err = s.Viewer.View(ctx, state.Confirmed())
	return view, err == nil && match(view), err
}

// originOf cuts an absolute URL down to scheme and authority, in lower case and without the scheme's own port (RFC 6454 §4);
// empty for what is no address of the web.
func originOf(rawURL string) string {
	u, err := url.Parse(rawURL)
	if err != nil || u.Host == "" || u.Hostname() == "" {
		return ""
	}
	scheme, host := strings.ToLower(u.Scheme), strings.ToLower(u.Host)
	switch scheme {
	case "https":
		host = strings.TrimSuffix(host, ":443")
	case "http":
		host = strings.TrimSuffix(host, ":80")
	default:
		return ""
	}
	return scheme + "://" + host
}
