package apps

import (
	"context"
	"crypto/sha256"
	"net/url"

	"domicile/authserver"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// AuthorizeResult is where a browser with an authorization request goes.
type AuthorizeResult struct {
	// Location is an address of the application: the answer. Empty: the person has to sign in first.
	Location string
	// Request is then to travel with the person through the sign-in, and to be given to Resume afterwards, however long it took.
	// Demand says what the sign-in has to be.
	Request string
	// Target is where that sign-in begins.
	Target SignInTarget
	// AccountChoice is to be answered before it; nil: there is none.
	AccountChoice *AccountChoice
}

// AuthRequirements is what a request wants of the sign-in for it (OpenID Connect Core §3.1.2.1).
type AuthRequirements struct {
	Login  bool  // the person has to authenticate again
	Select bool  // the person is to choose an account
	MaxAge int64 // seconds since the person authenticated; 0: no matter
}

// authCode is an authorization code (RFC 6749 §4.1.2), sealed for its application.
type authCode struct {
	ID        string         `json:"id"`
	Session   []byte         `json:"s"` // hash of its cookie
	Redirect  []byte         `json:"r"` // SHA-256 of the redirect URI that got it
	Challenge string         `json:"c"` // S256 (RFC 7636 §4.2)
	Nonce     string         `json:"n,omitempty"`
	Scopes    []string       `json:"p"`
	Expires   directory.Time `json:"exp"`
}

// Authorize answers an authorization request of a browser with this session cookie. Errors: *authserver.Error, with Redirect where the
// application may be told; KindUnavailable.
func (s *Service) Authorize(ctx context.Context, session string, values url.Values) (AuthorizeResult, error) {
	result, err := s.authorize(ctx, session, values)
	s.countAuthorization("authorize", result, err)
	return result, err
}

func (s *Service) authorize(ctx context.Context, session string, values url.Values) (AuthorizeResult, error) {
	if authErr := authserver.RejectDuplicates(values); authErr != nil {
		return AuthorizeResult{}, authErr
	}
	id, redirect := directory.ApplicationID(values.Get("client_id")), values.Get("redirect_uri")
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
		// Only a session newer than the request can answer it, and this node may not know the newest yet.
		confirmed, err := s.Viewer.View(ctx, state.Confirmed())
		if err != nil {
			return AuthorizeResult{}, s.unavailableError(q, err)
		}
		q.Seq = confirmed.Seq()
	}
	return s.decide(ctx, q, session)
}

// unavailableError sends the error to the application if the request is silent, and otherwise shows it to the person.
func (s *Service) unavailableError(q *request, err error) error {
	if q.Silent {
		return s.redirectError(q, authserver.NewError(authserver.CodeUnavailable, "try again in a moment; nobody was signed out"))
	}
	return err
}

// ErrRequest says that a request that was kept cannot be read, and that the person has to begin at the application.
var ErrRequest = authserver.NewError(authserver.CodeInvalidRequest, "the address that brought you here is incomplete, or very old")

// Resume continues the request that Authorize returned after the person has signed in. After RequestLifetime the application has
// most likely forgotten the request, and the person is sent back to start again if the application says where. Errors: those of
// Authorize, and ErrRequest.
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

// Abandon gives up a request that was kept, because its person cannot or will not sign in. It gives an error always: those of
// Resume, one of which tells the application.
func (s *Service) Abandon(ctx context.Context, sealed string) error {
	q, err := s.loadRequest(ctx, sealed)
	if err == nil {
		err = s.redirectError(q, authserver.NewError(authserver.CodeAccessDenied, "the person went back without signing in"))
	}
	s.countAuthorization("abandon", AuthorizeResult{}, err)
	return err
}

// InspectRequest says of which application a request that was kept is, and what the sign-in for it has to be. Of one that cannot be read it
// says nothing: Resume refuses it.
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

// loadRequest opens a request that was kept, if its application still has that redirect URI.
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

// lookupRegistration returns a view in which the application has this redirect URI.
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

// decide returns a code, an error for the application, a request to sign in, or the question who goes on.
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
	case signedOut && q.resumed: // a page, or a browser that loses its session would go to the identity provider for ever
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

// reauthenticate asks for a new sign-in if the current session does not meet the request. If the person has already signed in for this
// request, another sign-in would not help, and the application gets an error. There is one exception: if only the time of
// authentication is missing, the identity provider may be one that never sends it. It is then told to authenticate the person
// now.
func (s *Service) reauthenticate(q *request, session *directory.Session, target SignInTarget) (AuthorizeResult, error) {
	authTimeUnknown := q.MaxAge > 0 && !q.ForceLogin && knownAuthTime(session) == 0
	switch {
	case authTimeUnknown:
		q.ForceLogin, q.Seq = true, session.Seq
	case q.isNewSession(session):
		return AuthorizeResult{}, s.redirectError(q, authserver.NewError(authserver.CodeLoginRequired,
			"the person who signed in was not asked to authenticate again, or is not the one that was meant"))
	}
	return s.requireSignIn(q, target)
}

// requireSignIn asks the person to sign in.
func (s *Service) requireSignIn(q *request, target SignInTarget) (AuthorizeResult, error) {
	if q.Silent {
		return AuthorizeResult{}, s.redirectError(q, authserver.NewError(authserver.CodeLoginRequired, "nobody is signed in in this browser, or not recently enough"))
	}
	sealed, err := s.sealRequest(q)
	return AuthorizeResult{Request: sealed, Target: target}, err
}

// sealRequest seals a request for its way through the browser.
func (s *Service) sealRequest(q *request) (string, error) {
	sealed, err := sealJSON(s.requests, q, "")
	if err != nil {
		return "", err
	}
	if len(sealed) > maxPendingSize {
		return "", s.redirectError(q, authserver.NewError(authserver.CodeInvalidRequest, "the request is too large: shorten state"))
	}
	return sealed, nil
}

// maxPendingSize leaves room for the name of a cookie, and for the rest of an address.
const maxPendingSize = maxSealed - 300

// issueCode makes the code.
func (s *Service) issueCode(q *request, principal Principal) (string, error) {
	sum := sha256.Sum256([]byte(q.Redirect))
	text, err := sealJSON(s.codes, authCode{
		ID: s.NewID(), Session: principal.Session.Hash[:], Redirect: sum[:], Challenge: q.Challenge, Nonce: q.Nonce, Scopes: q.Scopes,
		Expires: s.fromNow(CodeLifetime),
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
