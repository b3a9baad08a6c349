package oidc

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"golang.org/x/oauth2"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
	"domicile/oidc/provider"
)

const maxHint = 254 // of an e-mail address, RFC 5321 §4.5.3.1

// StartRequest says who wants to sign in. Connection wins over OrganizationSlug, which wins over Issuer, which wins over
// Email.
type StartRequest struct {
	Email            string // decides by its domain only, also between an organization's connections, and becomes the login_hint
	OrganizationSlug string
	Connection       directory.ConnectionID
	Issuer           string           // where the provider initiates it (Core §4): alone it must be of one enabled connection only
	LoginHint        string           // that the provider gave; it goes back to the provider and nowhere else
	ReturnTo         string           // where to go afterwards, target_link_uri too; anything unsafe becomes "/"
	Requirements     AuthRequirements // of the application that the sign-in is for
	Cookies          []*http.Cookie   // of the browser, to bound how many sign-ins it has under way
	ExtraCookieBytes int              // bytes of the cookie that waits at ReturnTo, besides all others
	UserAgent        string           // of the browser, of which its family is kept with a refusal
	Address          string           // of the browser, likewise

	retries int // automatic retries, including this one
}

// Redirect is where to send the browser, and the cookie to give it: Secure, HttpOnly, Path=/, SameSite=Lax.
type Redirect struct {
	URL         string
	CookieName  string
	CookieValue string
	CrossSite   bool // the answer is a form that the provider's page posts: SameSite=None instead
	MaxAge      time.Duration
	Drop        []string // names of older cookies to delete
}

// Start begins a sign-in. It does not depend on whether a person exists: only the domain of the address counts. It writes nothing
// except, later, a refusal. The error is a *Refusal.
func (s *Service) Start(ctx context.Context, req StartRequest) (Redirect, error) {
	redirect, refusal := s.start(ctx, req)
	s.deps.Metrics.starts.WithLabelValues(outcomeLabel(refusal)).Inc()
	if refusal != nil {
		s.logRefusal(ctx, "sign-in not started", refusal, req.Connection)
		s.recordRefusal(ctx, refusal, req.Connection, directory.SignIn{
			Method: directory.SignInProvider, Email: directory.Fold(strings.TrimSpace(req.Email)), Agent: BrowserFamily(req.UserAgent), Address: req.Address,
		})
		return Redirect{}, refusal
	}
	return redirect, nil
}

func (s *Service) start(ctx context.Context, req StartRequest) (Redirect, *Refusal) {
	connection, refusal := s.resolveConnection(ctx, req)
	if refusal != nil {
		return Redirect{}, refusal
	}
	meta, refusal := s.metadata(ctx, connection.Issuer)
	if refusal != nil {
		return Redirect{}, refusal.withConnection(connection.ID)
	}
	now, returnTo := s.deps.Now(), SanitizeReturnTo(req.ReturnTo)
	state, err := s.sealState(loginState{
		Connection: connection.ID, ReturnTo: returnTo, SelectAccount: req.Requirements.Select, Retries: req.retries, Started: now.Unix(),
	})
	if err != nil {
		return Redirect{}, refuse(ReasonInternal, err).withConnection(connection.ID)
	}
	t := &transaction{
		Format:            transactionFormat,
		ID:                seal.NewID(),
		Region:            s.deps.Identity.Region,
		Connection:        connection.ID,
		ConnectionVersion: connection.Version,
		Trust:             connection.TrustFingerprint(),
		Issuer:            connection.Issuer,
		State:             state,
		Nonce:             seal.RandomText(32),
		Verifier:          seal.RandomText(32),
		RedirectURI:       s.deps.Region.RedirectURI(connection),
		ReturnTo:          returnTo,
		Fresh:             promptParam(connection, req.Requirements) == promptLogin,
		Started:           now.Unix(),
		Expires:           now.Add(transactionLifetime).Unix(),
	}
	name := s.transactionCookie(t.State)
	value, err := s.sealTransaction(name, t)
	if err != nil {
		return Redirect{}, refuse(ReasonInternal, err).withConnection(connection.ID)
	}
	return Redirect{
		URL:         authorizationURL(meta, connection, t, req),
		CookieName:  name,
		CookieValue: value,
		CrossSite:   connection.ResponseMode == directory.ResponseFormPost,
		MaxAge:      transactionLifetime,
		Drop:        s.CookiesToDrop(req.Cookies, len(name)+len(value)+req.ExtraCookieBytes),
	}, nil
}

// resolveConnection finds the connection to sign in through. If this node does not know it, it takes a confirmed view, because it may have
// been created on another node a moment ago.
func (s *Service) resolveConnection(ctx context.Context, req StartRequest) (*directory.Connection, *Refusal) {
	for _, freshness := range []state.Freshness{state.Local(), state.Confirmed()} {
		view, err := s.deps.Viewer.View(ctx, freshness)
		if err != nil {
			return nil, refuse(ReasonUnavailable, err)
		}
		if connection, ok := findConnection(view, req); ok {
			if !planAllowsSignIn(view, connection) {
				return nil, refuse(ReasonPlan, nil).withConnection(connection.ID)
			}
			return connection, nil
		}
	}
	return nil, refuse(ReasonNoConnection, nil)
}

// planAllowsSignIn reports whether the plan of a connection's organization includes sign-in.
func planAllowsSignIn(view *state.View, connection *directory.Connection) bool {
	o, ok := view.Organization(connection.Organization)
	return ok && view.Settings().Allows(o.Record().Plan).SignIn
}

// findConnection picks the connection: enabled, and for the address's domain where the organization has several.
func findConnection(view *state.View, req StartRequest) (*directory.Connection, bool) {
	switch {
	case req.Connection != "":
		connection, ok := view.Connection(req.Connection)
		return connection, ok && connection.Enabled && (req.Issuer == "" || req.Issuer == connection.Issuer)
	case req.OrganizationSlug == "" && req.Issuer != "":
		return findConnectionByIssuer(view, req.Issuer)
	}
	var o *state.Organization
	var ok bool
	domain := emailDomain(req.Email)
	if req.OrganizationSlug != "" {
		o, ok = view.OrganizationBySlug(req.OrganizationSlug)
	} else if domain != "" {
		o, ok = view.OrganizationByDomain(domain)
	}
	if !ok {
		return nil, false
	}
	return o.ConnectionFor(domain)
}

// findConnectionByIssuer finds the one enabled connection to an issuer. If several organizations use that issuer, it cannot tell
// which one the person belongs to.
func findConnectionByIssuer(view *state.View, issuer string) (*directory.Connection, bool) {
	if !view.ProviderUsed(issuer) {
		return nil, false
	}
	var found *directory.Connection
	for connection := range view.AllConnections() {
		if connection.Issuer != issuer || !connection.Enabled {
			continue
		}
		if found != nil {
			return nil, false
		}
		found = connection
	}
	return found, found != nil
}

// loginHint returns the account that the provider should expect. It is empty if the provider should ask, because Entra ID does not ask
// if it also gets a hint.
func loginHint(connection *directory.Connection, req StartRequest) string {
	hint := req.LoginHint
	if hint == "" && emailDomain(req.Email) != "" {
		hint = strings.TrimSpace(req.Email)
	}
	if len(hint) > maxHint || !utf8.ValidString(hint) || strings.ContainsFunc(hint, unicode.IsControl) ||
		req.Requirements.Select || promptParam(connection, req.Requirements) == promptSelect {
		return ""
	}
	return hint
}

// authorizationURL is the authentication request (Core §3.1.2.1, RFC 7636). Parameters that the provider's own endpoint
// URL carries are kept.
func authorizationURL(meta *provider.Metadata, connection *directory.Connection, t *transaction, req StartRequest) string {
	query := url.Values{
		"response_type":         {"code"},
		"client_id":             {connection.ClientID},
		"redirect_uri":          {t.RedirectURI},
		"scope":                 {scopeParam(connection)},
		"state":                 {t.State},
		"nonce":                 {t.Nonce},
		"code_challenge":        {oauth2.S256ChallengeFromVerifier(t.Verifier)},
		"code_challenge_method": {"S256"},
	}
	optional := map[string]string{
		"login_hint":    loginHint(connection, req),
		"response_mode": string(connection.ResponseMode),
		"prompt":        promptParam(connection, req.Requirements),
		"acr_values":    strings.Join(connection.ACRValues, " "),
	}
	if age := maxAgeParam(connection, req.Requirements); age > 0 {
		optional["max_age"] = strconv.FormatInt(age, 10)
	}
	for name, value := range optional {
		if value != "" {
			query.Set(name, value)
		}
	}
	separator := "?"
	if strings.Contains(meta.AuthorizationEndpoint, "?") {
		separator = "&"
	}
	return meta.AuthorizationEndpoint + separator + query.Encode()
}

// scopeParam joins what every sign-in needs with the connection's own, each once.
func scopeParam(connection *directory.Connection) string {
	list := []string{"openid", "profile", "email"}
	seen := map[string]bool{"openid": true, "profile": true, "email": true}
	for _, scope := range connection.Scopes {
		if !seen[scope] {
			seen[scope] = true
			list = append(list, scope)
		}
	}
	return strings.Join(list, " ")
}
