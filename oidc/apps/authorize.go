package apps

import (
	"cmp"
	"context"
	"crypto/sha256"
	"net/url"

	"domicile/authserver"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// AuthorizeResult tells the caller where to send the browser after an authorization request.
type AuthorizeResult struct {
	// Location is the application's redirect URI with the authorization response. It is empty if the user must sign in
	// first.
	Location string
	// Form holds the authorization response if the browser must post it to Location. It is nil for a plain redirect.
	Form url.Values
	// Request is the encrypted authorization request. It is set if the user must sign in. The caller stores it and
	// passes it to ResumeAuthorization after the sign-in, however long that takes. Use InspectRequest to read the
	// sign-in requirements.
	Request string
	// Target is where the sign-in should start.
	Target SignInTarget
	// AccountChoice, if non-nil, must be presented to the user before the sign-in.
	AccountChoice *AccountChoice
	// Confirmation, if non-nil, must be presented to the user instead of a sign-in.
	Confirmation *Confirmation
}

// AuthRequirements holds the sign-in requirements of an authorization request (OpenID Connect Core §3.1.2.1).
type AuthRequirements struct {
	ForceLogin bool  // the user must reauthenticate
	Select     bool  // the user must select an account
	MaxAge     int64 // maximum number of seconds since the user authenticated; 0 means no limit
}

// authCode is the content of an authorization code (RFC 6749 §4.1.2). It is encrypted and bound to its client.
type authCode struct {
	ID        string `json:"id"`
	Session   []byte `json:"s"` // hash of the session cookie
	Redirect  []byte `json:"r"` // SHA-256 of the redirect URI that the code was sent to
	Challenge string `json:"c"` // S256 PKCE challenge (RFC 7636 §4.2); empty if the request had none
	Nonce     string `json:"n,omitempty"`
	grant
	Expires directory.Time `json:"exp"`
	Era     directory.Era  `json:"era,omitempty"`
	// NeedsKey is set if the client's document required private_key_jwt at the consent.
	NeedsKey bool `json:"key,omitempty"`
}

// Authorize handles a browser's authorization request, given the value of the browser's session cookie. It fails with
// either a KindUnavailable error or an *authserver.Error. The Redirect field of an *authserver.Error is set if the
// error may be sent to the application.
func (s *Service) Authorize(ctx context.Context, session string, values url.Values) (AuthorizeResult, error) {
	result, err := s.processAuthorization(ctx, session, values)
	s.countAuthorization("authorize", result, err)
	return result, err
}

func (s *Service) processAuthorization(ctx context.Context, session string, values url.Values) (AuthorizeResult, error) {
	values, err := selectParamsAndResources(values, authorizeParams...)
	if err != nil {
		return AuthorizeResult{}, err
	}
	c, err := s.verifyClientRedirect(ctx, values.Get("client_id"), values.Get("redirect_uri"))
	if err != nil {
		return AuthorizeResult{}, err
	}
	r, authErr := s.parseRequest(c, values)
	if authErr != nil {
		return AuthorizeResult{}, s.withErrorRedirect(r, authErr)
	}
	if r.expectedUser, err = s.parseExpectedUser(ctx, values); err != nil {
		return AuthorizeResult{}, s.redirectErrorIfPromptNone(r, err)
	}
	if r.requirements() != (AuthRequirements{}) {
		// Record the ledger's current sequence number, so that sessions opened after this request can be recognized.
		// Use a confirmed (up-to-date) view, because the local view may be missing the latest sessions.
		confirmed, err := s.Viewer.View(ctx, state.Confirmed())
		if err != nil {
			return AuthorizeResult{}, s.redirectErrorIfPromptNone(r, err)
		}
		r.Seq = confirmed.Seq()
	}
	return s.evaluateRequest(ctx, r, session)
}

// redirectErrorIfPromptNone converts err to a temporarily_unavailable response if the request has prompt=none. Otherwise it
// returns err unchanged, and the caller shows the error to the user.
func (s *Service) redirectErrorIfPromptNone(r *request, err error) error {
	if r.Silent {
		return s.withErrorRedirect(r,
			authserver.NewError(authserver.CodeUnavailable,
				"the service is temporarily unavailable, but existing sessions are not affected; try again shortly"))
	}
	return err
}

// ErrRequest means that a pending authorization request cannot be decrypted. The user must start again at the
// application.
var ErrRequest = authserver.NewError(authserver.CodeInvalidRequest, "this sign-in link is incomplete or has expired")

// ResumeAuthorization continues a pending authorization request after the user has signed in. If the request is older
// than RequestLifetime, the application has probably discarded it. In that case, the user is sent to the application's
// initiate_login_uri, if one is registered. ResumeAuthorization fails with ErrRequest or with the same errors as
// Authorize.
func (s *Service) ResumeAuthorization(ctx context.Context, session, sealed string) (AuthorizeResult, error) {
	result, err := s.resumeAuthorization(ctx, session, sealed, false)
	s.countAuthorization("resume", result, err)
	return result, err
}

func (s *Service) resumeAuthorization(ctx context.Context, session, sealed string, confirmed bool) (AuthorizeResult, error) {
	r, err := s.loadRequest(ctx, sealed)
	if err != nil {
		return AuthorizeResult{}, err
	}
	r.resumed, r.confirmed = true, confirmed
	result, err := s.evaluateRequest(ctx, r, session)
	if err != nil || result.Location == "" || s.now() < r.Expires || r.requirements() != (AuthRequirements{}) {
		return result, err
	}
	view, err := s.Viewer.View(ctx, state.Local())
	if err != nil {
		return AuthorizeResult{}, err
	}
	if application, ok := view.Application(r.Application); ok && r.Client == "" && application.InitiateURI != "" {
		result = AuthorizeResult{Location: s.applicationURL(application)}
	}
	return result, nil
}

// CancelAuthorization cancels a pending authorization request because the user cannot or does not want to sign in. It
// always returns an error. Normally this is an access_denied error that redirects to the application, but it can also
// be any error that ResumeAuthorization returns.
func (s *Service) CancelAuthorization(ctx context.Context, sealed string) error {
	r, err := s.loadRequest(ctx, sealed)
	if err == nil {
		err = s.withErrorRedirect(r, authserver.NewError(authserver.CodeAccessDenied, "the user canceled the sign-in"))
	}
	s.countAuthorization("abandon", AuthorizeResult{}, err)
	return err
}

// InspectRequest returns the application and the sign-in requirements of a pending authorization request. It returns
// zero values for an invalid request, which ResumeAuthorization will reject.
func (s *Service) InspectRequest(sealed string) (directory.ApplicationID, AuthRequirements) {
	r, err := s.openRequest(sealed)
	if err != nil {
		return "", AuthRequirements{}
	}
	return r.Application, r.requirements()
}

func (s *Service) openRequest(sealed string) (*request, error) {
	r := new(request)
	if err := openJSON(s.requests, sealed, "", r); err != nil {
		return nil, ErrRequest
	}
	return r, nil
}

// loadRequest decrypts a pending request and checks that its redirect URI is still registered.
func (s *Service) loadRequest(ctx context.Context, sealed string) (*request, error) {
	r, err := s.openRequest(sealed)
	if err != nil {
		return nil, err
	}
	c, err := s.verifyClientRedirect(ctx, cmp.Or(r.Client, string(r.Application)), r.Redirect)
	if err != nil {
		return nil, err
	}
	if c.ID != r.Application { // The operator has moved the client's URL to another application.
		return nil, ErrRequest
	}
	r.claimedName, r.needsKey = c.claimedName, c.needsKey
	return r, nil
}

// evaluateRequest evaluates a request against the browser's session. The outcome is an authorization code, an error for the
// application, a sign-in, an account choice, or a confirmation.
func (s *Service) evaluateRequest(ctx context.Context, r *request, session string) (AuthorizeResult, error) {
	principal, err := s.Resolve(ctx, session)
	signedOut := directory.KindOf(err) == directory.KindUnauthenticated
	if err != nil && !signedOut {
		return AuthorizeResult{}, s.redirectErrorIfPromptNone(r, err)
	}
	view, err := s.Viewer.View(ctx, state.Local())
	switch {
	case err != nil:
		return AuthorizeResult{}, s.redirectErrorIfPromptNone(r, err)
	case signedOut && r.resumed:
		// show the sign-in page, because redirecting to the IdP would loop if the browser drops its session cookie
		return s.requireSignIn(r, SignInTarget{Hint: r.Hint, UnknownOrganization: r.UnknownOrganization})
	case signedOut:
		return s.requireSignIn(r, r.signInTarget(view))
	case !r.isExpectedUser(principal):
		return s.promptForAccount(r, view, principal)
	}
	if reason := principal.denialReason(); reason != "" {
		return AuthorizeResult{}, s.withErrorRedirect(r, authserver.NewError(authserver.CodeAccessDenied, "%s", reason))
	}
	if !r.isSatisfiedBy(principal) {
		return s.requireReauthentication(r, principal.Session, r.reauthTarget(view, principal))
	}
	// These checks come last, so that a user can still choose another account with prompt=select_account.
	application, ok := view.Application(r.Application)
	switch {
	case !ok || !application.AllowsOrganization(principal.Organization.ID):
		return AuthorizeResult{}, s.withErrorRedirect(r, authserver.NewError(authserver.CodeAccessDenied,
			"this application is not available to the user's organization"))
	case principal.Organization.ForbidsApplication(application.ID):
		return AuthorizeResult{}, s.withErrorRedirect(r, authserver.NewError(authserver.CodeAccessDenied,
			"an owner of the user's organization has forbidden this application"))
	case s.needsConfirmation(application, r.Redirect) && !r.confirmed:
		return s.promptForConfirmation(r, view, application, principal)
	}
	return s.issueCode(r, client{Application: application, URL: r.Client}, principal, view.Era())
}

// requireReauthentication starts a new sign-in because the current session does not satisfy the request. If the user
// has already signed in for this request, another attempt would not help, so the application gets an error instead.
//
// There is one exception. Some identity providers never send auth_time, so the session's authentication time may be
// unknown. In that case, the identity provider is asked once to reauthenticate the user.
func (s *Service) requireReauthentication(
	r *request, session *directory.Session, target SignInTarget,
) (AuthorizeResult, error) {
	authTimeUnknown := r.MaxAge > 0 && !r.ForceLogin && knownAuthTime(session) == 0
	switch {
	case authTimeUnknown:
		r.ForceLogin, r.Seq = true, session.Seq
	case r.isNewSession(session):
		return AuthorizeResult{}, s.withErrorRedirect(r, authserver.NewError(authserver.CodeLoginRequired,
			"the user either did not reauthenticate or signed in to an account other than the requested one"))
	}
	return s.requireSignIn(r, target)
}

// requireSignIn returns a result that sends the user to sign in, or a login_required error if the request has
// prompt=none.
func (s *Service) requireSignIn(r *request, target SignInTarget) (AuthorizeResult, error) {
	if r.Silent {
		return AuthorizeResult{}, s.withErrorRedirect(r,
			authserver.NewError(authserver.CodeLoginRequired, "the user is not signed in, or the last sign-in is too old"))
	}
	sealed, err := s.sealRequest(r)
	return AuthorizeResult{Request: sealed, Target: target}, err
}

// sealRequest encrypts a request so that the browser can carry it through the sign-in.
func (s *Service) sealRequest(r *request) (string, error) {
	sealed, err := sealJSON(s.requests, r, "")
	if err != nil {
		return "", err
	}
	if len(sealed) > maxPendingSize {
		return "", s.withErrorRedirect(r,
			authserver.NewError(authserver.CodeInvalidRequest, "the request is too large; use a shorter state parameter"))
	}
	return sealed, nil
}

// maxPendingSize is the maximum size of an encrypted request. The request is sent in a cookie or a URL, so the limit
// leaves room for the cookie's name or the rest of the URL.
const maxPendingSize = maxSealed - 300

// issueCode creates an authorization code and returns the response that delivers it.
func (s *Service) issueCode(r *request, c client, principal Principal, era directory.Era) (AuthorizeResult, error) {
	sum := sha256.Sum256([]byte(r.Redirect))
	text, err := sealJSON(s.codes, authCode{
		ID:        s.NewID(),
		Session:   principal.Session.Hash[:],
		Redirect:  sum[:],
		Challenge: r.Challenge,
		Nonce:     r.Nonce,
		grant:     grant{Scopes: r.Scopes, grantedAPIs: r.grantedAPIs},
		Expires:   s.timeFromNow(CodeLifetime),
		Era:       era,
		NeedsKey:  r.needsKey,
	}, c.aad())
	if err != nil {
		return AuthorizeResult{}, err
	}
	location, form := s.buildResponse(r, url.Values{"code": {text}})
	return AuthorizeResult{Location: location, Form: form}, nil
}

func (s *Service) countAuthorization(request string, result AuthorizeResult, err error) {
	outcome := authserver.OutcomeLabel(err)
	if err == nil && result.Location == "" {
		outcome = "sign_in"
	}
	s.outcomes.WithLabelValues(request, outcome).Inc()
}
