package local

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"time"

	"github.com/go-webauthn/webauthn/webauthn"
	"github.com/prometheus/client_golang/prometheus"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
	"domicile/internal/ui"
	"domicile/mail"
)

// Deps is what a Service needs. Proposer, Viewer, Keyring, Identity, Region and SessionPrefix are required.
type Deps struct {
	Proposer      command.Proposer
	Viewer        state.Viewer
	Keyring       *seal.Keyring
	Identity      state.Identity   // region and cluster: bound into all that is sealed
	Region        directory.Region // LoginURL's origin is where passkeys work
	SessionPrefix string           // what session cookies of this region begin with

	// Mail sends an e-mail, which may take minutes. KindInvalid and KindForbidden are permanent errors; after others a code is
	// sent again while it is still valid. nil: there is no mail server, and people who need an e-mail cannot sign in.
	Mail func(ctx context.Context, msg mail.Message) error

	// Record puts a failed try into an organization's log of sign-ins, and does not wait for it. nil: logs and metrics only.
	Record func(organization directory.OrganizationID, row directory.SignIn)

	Language *ui.Language // of mails that are not requested from a browser; nil = English

	Now     func() time.Time // nil = time.Now
	Logger  *slog.Logger     // nil = silent
	Metrics *Metrics         // nil = measured, but not exported
	Dev     bool             // plain-http development: no __Host- prefix
}

// Service signs people in without an identity provider. Safe for concurrent use.
type Service struct {
	deps         Deps
	origin       string // of the sign-in page
	box          *seal.Box
	relyingParty *webauthn.WebAuthn // nil where the sign-in page has no domain
	queue        *emailQueue
}

// New makes a Service.
func New(deps Deps) (*Service, error) {
	if deps.Now == nil {
		deps.Now = time.Now
	}
	if deps.Language == nil {
		deps.Language = ui.New().Languages()[0]
	}
	if deps.Logger == nil {
		deps.Logger = slog.New(slog.DiscardHandler)
	}
	if deps.Metrics == nil {
		deps.Metrics = NewMetrics(prometheus.NewRegistry())
	}
	page, err := url.Parse(deps.Region.LoginURL)
	if err != nil || page.Hostname() == "" {
		return nil, fmt.Errorf("sign-in page %q: an absolute URL is wanted", deps.Region.LoginURL)
	}
	s := &Service{
		deps:   deps,
		origin: strings.ToLower(page.Scheme + "://" + page.Host),
		box:    deps.Keyring.Box("local sign-in", deps.Identity.Region, deps.Identity.Cluster),
		queue:  newEmailQueue(),
	}
	if domain := strings.ToLower(page.Hostname()); !isIPAddress(domain) {
		if s.relyingParty, err = newRelyingParty(domain, s.origin); err != nil {
			return nil, fmt.Errorf("passkeys of %s: %w", domain, err)
		}
	}
	return s, nil
}

// isIPAddress reports whether a host is an IP address: passkeys belong to a domain (Web Authentication §5.1.3).
func isIPAddress(host string) bool {
	_, err := netip.ParseAddr(host)
	return err == nil
}

func (s *Service) now() directory.Time { return directory.Time(s.deps.Now().UnixMicro()) }

// confirmedView returns a view with every write that any node has acknowledged: the first step of a sign-in may have been taken on
// another node. A node that is cut off must return an error.
func (s *Service) confirmedView(ctx context.Context) (*state.View, *Refusal) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return nil, refuse(ReasonUnavailable, err)
	}
	return view, nil
}

// propose puts a command through the log.
func (s *Service) propose(ctx context.Context, org directory.OrganizationID, actor string, p command.Payload) (command.Result, error) {
	result, err := s.deps.Proposer.Propose(ctx, command.Command{Organization: org, Actor: actor, Payload: p})
	if err == nil {
		err = result.Err()
	}
	return result, err
}

// Browser is what is known of the browser that a request came from.
type Browser struct {
	Cookies []*http.Cookie
	Agent   string // family of the browser, such as "Firefox on Linux"
	Address string // from where

	Language *ui.Language // of its pages; nil: the default language of mails
}

func (b *Browser) cookie(name string) (string, bool) {
	for _, cookie := range b.Cookies {
		if cookie.Name == name {
			return cookie.Value, true
		}
	}
	return "", false
}
