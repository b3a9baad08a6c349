package apps

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"slices"

	"domicile/authserver"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

const (
	grantCode              = "authorization_code"
	grantRefresh           = "refresh_token"
	grantClientCredentials = "client_credentials"
)

// Tokens holds the content of a successful token response (OpenID Connect Core §3.1.3.3).
type Tokens struct {
	Access  seal.Secret
	ID      seal.Secret // empty for a machine client, and for a grant without openid
	Expires int64       // remaining lifetime of the access token, in seconds
	Refresh seal.Secret // empty if the application does not use refresh tokens
	Scopes  []string
}

// IssueTokens handles a token request. It fails with either a KindUnavailable error or an *authserver.Error whose Redirect
// field is empty.
func (s *Service) IssueTokens(ctx context.Context, r authserver.Request) (tokens Tokens, err error) {
	defer s.countRequest("token", &err)
	r.Form, err = selectParamsAndResources(r.Form,
		"grant_type", "client_id", "client_secret", "code", "redirect_uri", "code_verifier", "refresh_token", "scope", "assertion",
		paramClientAssertion, paramClientAssertionType)
	if err != nil {
		return Tokens{}, err
	}
	view, err := s.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return Tokens{}, err
	}
	if client, ok := findMachineClient(view, &r); ok {
		return s.issueMachineToken(view, client, &r)
	}
	application, err := authenticateClient(view, &r)
	if err != nil {
		return Tokens{}, err
	}
	if err := authserver.RequireParams(r.Form, "grant_type"); err != nil {
		return Tokens{}, err
	}
	if application.assertion != nil { // A client repeats a request that gets 503, and its assertion works only once.
		if err := s.checkSigningKeys(view, application.Application); err != nil {
			return Tokens{}, err
		}
	}
	switch r.Form.Get("grant_type") {
	case grantCode:
		return s.redeemCode(ctx, view, application, &r)
	case grantJWTBearer:
		return s.handleAssertionGrant(ctx, view, application, r.Form)
	case grantRefresh:
		return s.handleRefreshGrant(ctx, view, application, &r)
	}
	return Tokens{}, authserver.NewError(authserver.CodeUnsupportedGrant,
		"grant_type must be %s, %s or %s; only machine clients can use %s", grantCode, grantRefresh, grantJWTBearer, grantClientCredentials)
}

// redeemCode handles the authorization_code grant (RFC 6749 §4.1.3).
func (s *Service) redeemCode(
	ctx context.Context, view *state.View, a client, r *authserver.Request,
) (Tokens, error) {
	required := []string{"code"}
	if !r.Form.Has("code_verifier") { // PKCE makes the redirect URI optional (OAuth 2.1 §4.1.3).
		required = append(required, "redirect_uri")
	}
	if err := authserver.RequireParams(r.Form, required...); err != nil {
		return Tokens{}, err
	}
	var c authCode
	if err := openJSON(s.codes, r.Form.Get("code"), a.aad(), &c); err != nil || s.now() >= c.Expires {
		return Tokens{}, authserver.NewError(authserver.CodeInvalidGrant,
			"the authorization code is invalid, has expired, or was issued to another client")
	}
	if authErr := verifyCodeBinding(a.Application, r, &c); authErr != nil {
		return Tokens{}, authErr
	}
	if _, err := s.checkClientKey(ctx, view, a, c.NeedsKey); err != nil {
		return Tokens{}, err
	}
	if opened, ok := view.Session(c.agentGrantHash()); ok { // The user may have signed out since the first use.
		return Tokens{}, s.refuseReusedAgentCode(ctx, a, opened, &c)
	}
	principal, o, ok := s.lookupPrincipal(view, directory.Hash(c.Session))
	if !ok {
		return Tokens{}, newSessionEndedError()
	}
	if !a.IssuesRefreshTokens() {
		c.Scopes = slices.DeleteFunc(c.Scopes, func(scope string) bool { return scope == scopeOffline })
	}
	params, err := s.prepareTokens(view, a, c.grant, r.Form[paramResource])
	if err != nil {
		return Tokens{}, err
	}
	params.nonce = c.Nonce
	if principal.Session, params.seq, err = s.consumeCode(ctx, a, principal.Session, &c); err != nil {
		return Tokens{}, err
	}
	tokens, err := s.mintTokens(view, o, principal, a, params)
	if err != nil || !a.IssuesRefreshTokens() {
		return tokens, err
	}
	if params.api != nil && r.Form.Has(paramResource) {
		c.API = params.api.ID
	}
	tokens.Refresh, err = s.sealRefreshToken(a, refreshToken{
		Session: principal.Session.Hash[:], grant: c.grant, Chain: params.seq, NeedsKey: c.NeedsKey, UsedKey: a.assertion != nil,
	})
	return tokens, err
}

// consumeCode marks a code as used, and returns the session and the seq of its tokens.
func (s *Service) consumeCode(ctx context.Context, a client, browser *directory.Session, c *authCode) (*directory.Session, uint64, error) {
	if !a.AgentGrants {
		seq, err := s.addApplicationToSession(ctx, a, browser, c)
		return browser, seq, err
	}
	opened, err := s.openAgentGrant(ctx, a, browser, c)
	if err != nil {
		return nil, 0, err
	}
	return opened, opened.Seq, nil
}

// hash identifies the code in the ledger.
func (c *authCode) hash() directory.Hash { return sha256.Sum256([]byte("application code " + c.ID)) }

func newCodeReusedError() *authserver.Error {
	return authserver.NewError(authserver.CodeInvalidGrant, "the authorization code has already been used")
}

func newSessionEndedError() *authserver.Error {
	return authserver.NewError(authserver.CodeInvalidGrant, "the session for this authorization code has ended")
}

// verifyCodeBinding checks that a token request comes from the client that received the code. A redirect URI must be
// the same (RFC 6749 §4.1.3), and the PKCE verifier must match the challenge (RFC 7636 §4.6).
func verifyCodeBinding(a *directory.Application, r *authserver.Request, c *authCode) *authserver.Error {
	redirect := sha256.Sum256([]byte(r.Form.Get("redirect_uri")))
	if r.Form.Has("redirect_uri") && subtle.ConstantTimeCompare(redirect[:], c.Redirect) != 1 {
		return authserver.NewError(authserver.CodeInvalidGrant, "redirect_uri does not match the authorization request")
	}
	return verifyChallenge(a, c.Challenge, r.Form.Get("code_verifier"))
}

// addApplicationToSession consumes the authorization code and registers the application to be notified when the session
// ends. It returns the command's sequence number in the ledger.
func (s *Service) addApplicationToSession(
	ctx context.Context, a client, session *directory.Session, c *authCode,
) (uint64, error) {
	code := c.hash()
	result, err := s.proposeAsApplication(ctx, a, session, &command.JoinSession{
		Session: session.Hash, Application: a.ID, CodeExpiry: c.Expires, Era: c.Era,
		Code: code, Chain: a.RefreshTokens && a.IsPublic(),
	})
	switch directory.KindOf(err) {
	case directory.KindReplayed:
		if err := s.revokeTokensOfCode(ctx, a, session, code); err != nil {
			return 0, err
		}
		return 0, newCodeReusedError()
	case directory.KindUnauthenticated, directory.KindNotFound:
		return 0, newSessionEndedError()
	}
	return result.Seq, err
}

// proposeAsApplication proposes a session command with the application as the actor.
func (s *Service) proposeAsApplication(
	ctx context.Context, a client, session *directory.Session, p command.Payload,
) (command.Result, error) {
	result, err := s.Proposer.Propose(ctx, command.Command{
		Organization: session.Organization, Actor: "application:" + string(a.ID), Payload: p,
	})
	return result, cmp.Or(err, result.Err())
}

// lookupTokenPrincipal is like lookupPrincipal, but also returns false if the application's tokens with the given seq
// have been revoked, or if the application is no longer available to the user's organization.
func (s *Service) lookupTokenPrincipal(
	view *state.View, session []byte, a *directory.Application, seq uint64,
) (Principal, *state.Organization, bool) {
	principal, o, ok := s.lookupPrincipal(view, directory.Hash(session))
	return principal, o, ok && isAvailableTo(a, principal.Organization) && !principal.Session.AreTokensRevoked(a.ID, seq)
}

// isAvailableTo reports whether an application's tokens work in an organization. A ban ends agent grants, and must also stop the
// tokens that belong to browser sessions, because the operator can turn agent grants on and off.
func isAvailableTo(a *directory.Application, org *directory.Organization) bool {
	return a.AllowsOrganization(org.ID) && !org.ForbidsApplication(a.ID)
}

// lookupPrincipal returns the principal and organization for a session cookie hash. It returns false if the session
// has ended or cannot be used with applications.
func (s *Service) lookupPrincipal(view *state.View, hash directory.Hash) (Principal, *state.Organization, bool) {
	session, ok := view.Session(hash)
	if !ok || session.Expired(s.now()) {
		return Principal{}, nil, false
	}
	o, ok := view.Organization(session.Organization)
	if !ok {
		return Principal{}, nil, false
	}
	user, ok := o.UserByNumber(session.UserNumber)
	if !ok || !user.Active {
		return Principal{}, nil, false
	}
	principal := Principal{User: user, Organization: o.Record(), Session: session}
	return principal, o, principal.denialReason() == ""
}
