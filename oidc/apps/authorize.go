package apps

import (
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
	// Request is the encrypted authorization request, set if the user must sign in. The caller carries it through the
	// sign-in and then passes it to Resume, however long the sign-in takes. InspectRequest returns its requirements for
	// the sign-in.
	Request string
	// Target is where the sign-in should start.
	Target SignInTarget
	// AccountChoice, if non-nil, must be presented to the user before the sign-in.
	AccountChoice *AccountChoice
}

// AuthRequirements holds an authorization request's requirements for the sign-in (OpenID Connect Core §3.1.2.1).
type AuthRequirements struct {
	Login  bool  // the user must reauthenticate
	Select bool  // the user must select an account
	MaxAge int64 // maximum authentication age in seconds; 0 means no limit
}

// authCode is the content of an authorization code (RFC 6749 §4.1.2). It is encrypted and bound to its application.
type authCode struct {
	ID        string         `json:"id"`
	Session   []byte         `json:"s"` // hash of the session cookie
	Redirect  []byte         `json:"r"` // SHA-256 of the redirect URI that the code was sent to
	Challenge string         `json:"c"` // S256 PKCE challenge (RFC 7636 §4.2)
	Nonce     string         `json:"n,omitempty"`
	Scopes    []string       `json:"p"`
	Expires   directory.Time `json:"exp"`
}

// Authorize handles an authorization request from a browser with the given session cookie. The error is either of
// KindUnavailable or an *authserver.Error, whose Redirect is set if the error may be sent to the application.
func (s *Service) Authorize(ctx context.Context, session string, values url.Values) (AuthorizeResult, error) {
	result, err := s.authorize(ctx, session, values)
	s.countAuthorization("authorize", result, err)
	return result, err
}

func (s *Service) authorize(ctx context.Context, session string, values url.Values) (AuthorizeResult, error) {
	if authErr := authserver.RejectDuplicates(values); authErr != nil {
		return AuthorizeResult{}, authErr
	}
	id := directory.ApplicationID(values.Get("client_id"))
	redirect := values.Get("redirect_uri")
	view, err := s.lookupRegistration(ctx, id, redirect)
	if err != nil {
		return AuthorizeResult{}, err
	}
	q, authErr := s.parseRequest(view, values)
	if authErr != nil {
		return AuthorizeResult{}, s.redirectError(q, authErr)
	}
	if q.expectedUser, err = s.parseExpectedUser(ctx, values); err != nil {
		return AuthorizeResult{}, s.unavailableError(q, err)
	}
	if q.requirements() != (AuthRequirements{}) {
		// Only a session newer than the request can satisfy it, and this node's local view may be missing the latest
		// sessions.
		confirmed, err := s.Viewer.View(ctx, state.Confirmed())
		if err != nil {
			return AuthorizeResult{}, s.unavailableError(q, err)
		}
		q.Seq = confirmed.Seq()
	}
	return s.decide(ctx, q, session)
}

// unavailableError converts err to a temporarily_unavailable response if the request has prompt=none. Otherwise it
// returns err, to be shown to the user.
func (s *Service) unavailableError(q *request, err error) error {
	if q.Silent {
		return s.redirectError(q,
			authserver.NewError(authserver.CodeUnavailable,
				"the service is temporarily unavailable and no session was ended; try again shortly"))
	}
	return err
}

// ErrRequest means that a pending authorization request cannot be decrypted. The user must start again at the
// application.
var ErrRequest = authserver.NewError(authserver.CodeInvalidRequest, "this sign-in link is incomplete or too old")

// Resume continues a pending authorization request after the user has signed in. After RequestLifetime the application
// has probably forgotten the request, so the user is sent to its initiate_login_uri instead, if it has one. Resume
// returns the same errors as Authorize, or ErrRequest.
func (s *Service) Resume(ctx context.Context, session, sealed string) (AuthorizeResult, error) {
	result, err := s.resume(ctx, session, sealed)
	s.countAuthorization("resume", result, err)
	return result, err
}

func (s *Service) resume(ctx context.Context, session, sealed string) (AuthorizeResult, error) {
	q, err := s.loadRequest(ctx, sealed)
	if err != nil {
		return AuthorizeResult{}, err
	}
	q.resumed = true
	result, err := s.decide(ctx, q, session)
	if err != nil || result.Location == "" || s.now() < q.Expires || q.requirements() != (AuthRequirements{}) {
		return result, err
	}
	view, err := s.Viewer.View(ctx, state.Local())
	if err != nil {
		return AuthorizeResult{}, err
	}
	if application, ok := view.Application(q.Application); ok && application.InitiateURI != "" {
		result.Location = s.applicationURL(application)
	}
	return result, nil
}

// Abandon cancels a pending authorization request because the user cannot or does not want to sign in. It always
// returns an error: normally an access_denied error that redirects to the application, and otherwise one of the errors
// of Resume.
func (s *Service) Abandon(ctx context.Context, sealed string) error {
	q, err := s.loadRequest(ctx, sealed)
	if err == nil {
		err = s.redirectError(q, authserver.NewError(authserver.CodeAccessDenied, "the user canceled the sign-in"))
	}
	s.countAuthorization("abandon", AuthorizeResult{}, err)
	return err
}

// InspectRequest returns the application and the sign-in requirements of a pending authorization request. It returns
// zero values for an invalid request, which Resume will reject.
func (s *Service) InspectRequest(sealed string) (directory.ApplicationID, AuthRequirements) {
	q, err := s.openRequest(sealed)
	if err != nil {
		return "", AuthRequirements{}
	}
	return q.Application, q.requirements()
}

func (s *Service) openRequest(sealed string) (*request, error) {
	q := new(request)
	if err := openJSON(s.requests, sealed, "", q); err != nil {
		return nil, ErrRequest
	}
	return q, nil
}

// loadRequest decrypts a pending request and checks that its redirect URI is still registered.
func (s *Service) loadRequest(ctx context.Context, sealed string) (*request, error) {
	q, err := s.openRequest(sealed)
	if err != nil {
		return nil, err
	}
	if _, err := s.lookupRegistration(ctx, q.Application, q.Redirect); err != nil {
		return nil, err
	}
	return q, nil
}

// lookupRegistration returns a view in which the redirect URI is registered for the application, or an error if it is
// not registered.
func (s *Service) lookupRegistration(ctx context.Context, id directory.ApplicationID, redirect string) (*state.View, error) {
	var authErr *authserver.Error
	view, ok, err := s.findInView(ctx, func(view *state.View) bool {
		authErr = validateClientRedirect(view, id, redirect)
		return authErr == nil
	})
	switch {
	case err != nil:
		return nil, err
	case !ok:
		return nil, authErr
	}
	return view, nil
}

// decide evaluates a request against the browser's session. The outcome is an authorization code, an error for the
// application, a sign-in, or an account choice.
func (s *Service) decide(ctx context.Context, q *request, session string) (AuthorizeResult, error) {
	principal, err := s.Resolve(ctx, session)
	signedOut := directory.KindOf(err) == directory.KindUnauthenticated
	if err != nil && !signedOut {
		return AuthorizeResult{}, s.unavailableError(q, err)
	}
	view, err := s.Viewer.View(ctx, state.Local())
	switch {
	case err != nil:
		return AuthorizeResult{}, s.unavailableError(q, err)
	case signedOut && q.resumed: // show a page, or a browser that drops its session cookie would loop through the IdP
		return s.requireSignIn(q, SignInTarget{Hint: q.Hint, Unknown: q.Unknown})
	case signedOut:
		return s.requireSignIn(q, q.signInTarget(view))
	case !q.isExpectedUser(principal):
		return s.promptAccountChoice(q, view, principal)
	}
	if reason := principal.denialReason(); reason != "" {
		return AuthorizeResult{}, s.redirectError(q, authserver.NewError(authserver.CodeAccessDenied, "%s", reason))
	}
	if !q.isSatisfiedBy(principal) {
		return s.reauthenticate(q, principal.Session, q.reauthTarget(view, principal))
	}
	location, err := s.issueCode(q, principal)
	return AuthorizeResult{Location: location}, err
}

// reauthenticate starts a new sign-in because the current session does not satisfy the request. If the user has already
// signed in for this request, another attempt would not help, so the application gets an error instead.
//
// The exception is a session with an unknown authentication time, since some identity providers never send auth_time.
// In that case the identity provider is asked once to reauthenticate the user.
func (s *Service) reauthenticate(q *request, session *directory.Session, target SignInTarget) (AuthorizeResult, error) {
	authTimeUnknown := q.MaxAge > 0 && !q.ForceLogin && knownAuthTime(session) == 0
	switch {
	case authTimeUnknown:
		q.ForceLogin, q.Seq = true, session.Seq
	case q.isNewSession(session):
		return AuthorizeResult{}, s.redirectError(q, authserver.NewError(authserver.CodeLoginRequired,
			"the user was not reauthenticated, or is not the requested user"))
	}
	return s.requireSignIn(q, target)
}

// requireSignIn returns a result that sends the user to sign in, or a login_required error if the request has
// prompt=none.
func (s *Service) requireSignIn(q *request, target SignInTarget) (AuthorizeResult, error) {
	if q.Silent {
		return AuthorizeResult{}, s.redirectError(q,
			authserver.NewError(authserver.CodeLoginRequired, "the user is not signed in, or did not sign in recently enough"))
	}
	sealed, err := s.sealRequest(q)
	return AuthorizeResult{Request: sealed, Target: target}, err
}

// sealRequest encrypts a request so that the browser can carry it through the sign-in.
func (s *Service) sealRequest(q *request) (string, error) {
	sealed, err := sealJSON(s.requests, q, "")
	if err != nil {
		return "", err
	}
	if len(sealed) > maxPendingSize {
		return "", s.redirectError(q,
			authserver.NewError(authserver.CodeInvalidRequest, "the request is too large; use a shorter state parameter"))
	}
	return sealed, nil
}

// maxPendingSize is the maximum size of an encrypted request. It leaves room for the cookie name or the rest of the
// URL.
const maxPendingSize = maxSealed - 300

// issueCode creates an authorization code and returns the redirect URL that delivers it.
func (s *Service) issueCode(q *request, principal Principal) (string, error) {
	sum := sha256.Sum256([]byte(q.Redirect))
	text, err := sealJSON(s.codes, authCode{
		ID:        s.NewID(),
		Session:   principal.Session.Hash[:],
		Redirect:  sum[:],
		Challenge: q.Challenge,
		Nonce:     q.Nonce,
		Scopes:    q.Scopes,
		Expires:   s.fromNow(CodeLifetime),
	}, string(q.Application))
	if err != nil {
		return "", err
	}
	return s.responseURL(q, url.Values{"code": {text}}), nil
}

func (s *Service) countAuthorization(request string, result AuthorizeResult, err error) {
	outcome := authserver.Outcome(err)
	if err == nil && result.Location == "" {
		outcome = "sign_in"
	}
	s.outcomes.WithLabelValues(request, outcome).Inc()
}
