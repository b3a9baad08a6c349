package oidc

import (
	"cmp"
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
	"domicile/oidc/match"
	"domicile/oidc/provider"
)

const maxHint = match.MaxAddress

// StartRequest holds the parameters for starting a sign-in. The connection is selected by the first of these fields
// that is set: Connection, OrganizationSlug, Issuer, Email.
type StartRequest struct {
	Email            string // sent as login_hint; its domain also selects among an organization's connections
	OrganizationSlug string
	Connection       directory.ConnectionID
	// Issuer is set for an IdP-initiated sign-in (OpenID Connect Core §4). If no other field selects the connection,
	// exactly one enabled connection must have this issuer.
	Issuer           string
	LoginHint        string           // supplied by the IdP, and sent only to that IdP
	ReturnTo         string           // URL to open after sign-in, such as the IdP's target_link_uri; unsafe values become "/"
	Requirements     AuthRequirements // requirements of the application that requested the sign-in
	Cookies          []*http.Cookie   // request cookies, for the browser's session and its other sign-ins
	ExtraCookieBytes int              // size of the cookie in which the caller stores a long return URL, if any
	UserAgent        string           // User-Agent header; the browser family is recorded with a refusal
	Address          string           // client IP address; recorded with a refusal
	// IsUnprompted is set if neither the person nor an application asked for the sign-in, so that it may be part of a loop.
	IsUnprompted bool

	retries int            // number of automatic retries, including this one
	session directory.Hash // transaction.Session of the sign-in that is retried, whose callback may lack the session cookie
}

// Redirect holds the URL to send the browser to, and the cookie that tracks the sign-in. The caller must set the cookie
// with the attributes Secure, HttpOnly, Path=/ and SameSite=Lax.
type Redirect struct {
	URL         string
	Form        url.Values // if not nil, the browser must post this form to URL
	CookieName  string
	CookieValue string
	CrossSite   bool // the cookie needs SameSite=None, because the IdP responds with a form post
	MaxAge      time.Duration
	Drop        []string // names of older cookies to delete
	StartCount  string   // if not empty, the value for the cookie named by StartCountCookieName
}

// StartSignIn begins a sign-in. It looks only at the email address's domain, so the result does not reveal whether a
// user exists. StartSignIn does not write to the ledger. Refusals are buffered and written later. Any error is a
// *Refusal.
func (s *Service) StartSignIn(ctx context.Context, req StartRequest) (Redirect, error) {
	redirect, refusal := s.buildSignInRedirect(ctx, req)
	s.deps.Metrics.starts.WithLabelValues(outcomeLabel(refusal)).Inc()
	if refusal != nil {
		s.logRefusal(ctx, "failed to start sign-in", refusal, req.Connection)
		refusal.logDetails.TypedEmail = typedEmail(req.Email)
		s.recordRefusal(ctx, refusal, req.Connection, directory.SignIn{
			Method:  directory.SignInProvider,
			Email:   directory.Fold(strings.TrimSpace(req.Email)),
			Agent:   BrowserFamily(req.UserAgent),
			Address: req.Address,
		})
		return Redirect{}, refusal
	}
	return redirect, nil
}

func (s *Service) buildSignInRedirect(ctx context.Context, req StartRequest) (Redirect, *Refusal) {
	connection, refusal := s.resolveConnection(ctx, req)
	if refusal != nil {
		return Redirect{}, refusal
	}
	count, refusal := s.countStart(connection, req)
	if refusal != nil {
		return Redirect{}, refusal.withConnection(connection.ID)
	}
	t := s.newTransaction(connection, req.ReturnTo)
	t.Era, t.TypedEmail = state.LookupEra(ctx, s.deps.Viewer), typedEmail(req.Email)
	var redirect Redirect
	if connection.IsSAML() {
		redirect, refusal = s.buildSAMLRequest(connection, t, req)
	} else {
		redirect, refusal = s.buildOIDCRequest(ctx, connection, t, req)
	}
	if refusal != nil {
		return Redirect{}, refusal.withConnection(connection.ID)
	}
	if redirect.CrossSite {
		t.Session = cmp.Or(s.findSessionHash(req.Cookies), req.session)
	}
	name := s.transactionCookieName(t.State)
	value, err := s.sealTransaction(name, t)
	if err != nil {
		return Redirect{}, newRefusal(ReasonInternal, err).withConnection(connection.ID)
	}
	redirect.CookieName, redirect.CookieValue, redirect.StartCount = name, value, count
	redirect.Drop = s.SelectCookiesToDelete(req.Cookies, len(name)+len(value)+len(count)+req.ExtraCookieBytes)
	return redirect, nil
}

func (s *Service) newTransaction(connection *directory.Connection, returnTo string) *transaction {
	now := s.deps.Now()
	return &transaction{
		Format:      transactionFormat,
		ID:          seal.NewID(),
		Region:      s.deps.Identity.Region,
		Connection:  connection.ID,
		Trust:       connection.TrustFingerprint(),
		Issuer:      connection.Issuer,
		RedirectURI: s.deps.Region.RedirectURI(connection),
		ReturnTo:    SanitizeReturnURL(returnTo),
		Started:     now.Unix(),
		Expires:     now.Add(transactionLifetime).Unix(),
	}
}

// buildOIDCRequest completes the transaction of an OpenID Connect sign-in, and returns where to send the browser.
func (s *Service) buildOIDCRequest(
	ctx context.Context, connection *directory.Connection, t *transaction, req StartRequest,
) (Redirect, *Refusal) {
	meta, refusal := s.fetchMetadata(ctx, connection.Issuer)
	if refusal != nil {
		return Redirect{}, refusal
	}
	state, err := s.sealState(loginState{
		Connection:    connection.ID,
		ReturnTo:      t.ReturnTo,
		SelectAccount: req.Requirements.Select,
		Retries:       req.retries,
		Started:       t.Started,
	})
	if err != nil {
		return Redirect{}, newRefusal(ReasonInternal, err)
	}
	if marker := s.legacyMarker(connection); marker != "" {
		state = marker + "." + state
	}
	t.State, t.Nonce, t.Verifier = state, seal.RandomText(32), seal.RandomText(32)
	t.Fresh = promptParam(connection, req.Requirements) == promptLogin
	return Redirect{
		URL:       buildAuthorizationURL(meta, connection, t, req),
		CrossSite: connection.ResponseMode == directory.ResponseFormPost,
		MaxAge:    transactionLifetime,
	}, nil
}

// resolveConnection returns the connection to sign in through. If the local view has no match, it tries a confirmed
// view, because the connection may have just been created on another node.
func (s *Service) resolveConnection(ctx context.Context, req StartRequest) (*directory.Connection, *Refusal) {
	for _, freshness := range []state.Freshness{state.Local(), state.Confirmed()} {
		view, err := s.deps.Viewer.View(ctx, freshness)
		if err != nil {
			return nil, newRefusal(ReasonUnavailable, err)
		}
		if connection, ok := findConnection(view, req); ok {
			if !planAllowsSignIn(view, connection) {
				return nil, newRefusal(ReasonPlan, nil).withConnection(connection.ID)
			}
			return connection, nil
		}
	}
	return nil, newRefusal(ReasonNoConnection, nil)
}

// planAllowsSignIn reports whether single sign-on is included in the plan of the connection's organization.
func planAllowsSignIn(view *state.View, connection *directory.Connection) bool {
	o, ok := view.Organization(connection.Organization)
	return ok && view.Settings().EffectivePlan(o.Record().Plan).SignIn
}

// findConnection returns the enabled connection that matches req. If the organization has several connections, the
// domain of the email address determines which one is used.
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
	domain := match.EmailDomain(req.Email)
	if req.OrganizationSlug != "" {
		o, ok = view.OrganizationBySlug(req.OrganizationSlug)
	} else if domain != "" {
		o, ok = view.OrganizationByDomain(domain)
	}
	if !ok {
		return nil, false
	}
	return o.ConnectionForDomain(domain)
}

// findConnectionByIssuer returns the enabled connection with the given issuer. It returns false if several connections
// share the issuer, because the user's organization would be ambiguous.
func findConnectionByIssuer(view *state.View, issuer string) (*directory.Connection, bool) {
	var found *directory.Connection
	for connection := range view.ConnectionsByIssuer(issuer) {
		if !connection.Enabled {
			continue
		}
		if found != nil {
			return nil, false
		}
		found = connection
	}
	return found, found != nil
}

// loginHint returns the login_hint parameter. It returns "" if the user must select an account, because Entra ID skips
// account selection when it receives a hint.
func loginHint(connection *directory.Connection, req StartRequest) string {
	hint := req.LoginHint
	if hint == "" && match.EmailDomain(req.Email) != "" {
		hint = strings.TrimSpace(req.Email)
	}
	isMalformed := len(hint) > maxHint || !utf8.ValidString(hint) || strings.ContainsFunc(hint, unicode.IsControl)
	if isMalformed || req.Requirements.Select || promptParam(connection, req.Requirements) == promptSelect {
		return ""
	}
	return hint
}

// buildAuthorizationURL returns the URL of the authentication request (OpenID Connect Core §3.1.2.1, RFC 7636). It preserves
// any query parameters of the authorization endpoint.
func buildAuthorizationURL(meta *provider.Metadata, connection *directory.Connection, t *transaction, req StartRequest) string {
	query := url.Values{
		"response_type":         {"code"},
		"client_id":             {connection.ClientID},
		"redirect_uri":          {t.registeredRedirectURI(connection)},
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

// scopeParam returns the scope parameter: the default scopes followed by the connection's additional scopes, without
// duplicates.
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
