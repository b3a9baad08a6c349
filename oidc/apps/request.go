package apps

import (
	"crypto/sha256"
	"encoding/base64"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"domicile/authserver"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

const (
	methodS256    = "S256"
	challengeSize = sha256.Size
	promptNone    = "none"
	promptLogin   = "login"
	promptSelect  = "select_account"

	// What comes back to the application, or is kept while a person signs in; all of it has to fit a cookie.
	maxState     = 2000
	maxNonce     = 300
	maxLoginHint = 254 // of an e-mail address, RFC 5321 §4.5.3.1
	maxMaxAge    = 10 * 365 * 24 * 3600
)

// request is an authorization request (OpenID Connect Core §3.1.2.1) of an application whose redirect URI it is. It travels,
// sealed, with its person through the pages of the sign-in.
type request struct {
	Application   directory.ApplicationID `json:"app"`
	Redirect      string                  `json:"uri"`
	State         string                  `json:"state,omitempty"`
	Nonce         string                  `json:"nonce,omitempty"`
	Challenge     string                  `json:"pkce"`
	Scopes        []string                `json:"scopes"`
	Silent        bool                    `json:"silent,omitempty"` // prompt=none
	ForceLogin    bool                    `json:"again,omitempty"`  // prompt=login, or max_age=0, which is the same
	SelectAccount bool                    `json:"choose,omitempty"` // prompt=select_account
	MaxAge        int64                   `json:"age,omitempty"`    // max_age, in seconds; 0: no matter
	Subject       directory.ResourceID    `json:"sub,omitempty"`    // of id_token_hint: nobody else is meant
	Received      directory.Time          `json:"iat"`              // when it first came
	Seq           uint64                  `json:"seq"`              // of the ledger then: newer sessions were opened for it
	Expires       directory.Time          `json:"exp"`              // when the application may have forgotten it
	SwitchUser    bool                    `json:"switch,omitempty"` // the identity provider knows the browser as somebody else
	resumed       bool                    // it comes back from a sign-in, or from a page
	expectedUser
}

// validateClientRedirect checks which application asks and whether it may receive the answer at that address. Until both are certain, errors
// are shown to the person only.
func validateClientRedirect(view *state.View, id directory.ApplicationID, redirect string) *authserver.Error {
	application, ok := view.Application(id)
	if !ok {
		return authserver.NewError(authserver.CodeInvalidClient, "there is no application with this client_id in this region")
	}
	if redirect == "" || !application.IsRegisteredURI(application.RedirectURIs, redirect) {
		return authserver.NewError(authserver.CodeInvalidRequest, "redirect_uri is not one of those that were registered for this application")
	}
	return nil
}

// parseRequest takes everything else out of the parameters; what is wrong with it is for the application.
func (s *Service) parseRequest(view *state.View, values url.Values) (*request, *authserver.Error) {
	q := &request{
		Application: directory.ApplicationID(values.Get("client_id")), Redirect: values.Get("redirect_uri"),
		Nonce: values.Get("nonce"), Challenge: values.Get("code_challenge"),
		Received: s.now(), Seq: view.Seq(), Expires: s.fromNow(RequestLifetime),
	}
	if state := values.Get("state"); len(state) <= maxState {
		q.State = state
	} else {
		return q, authserver.NewError(authserver.CodeInvalidRequest, "state has more than %d characters", maxState)
	}
	for _, authErr := range []*authserver.Error{
		q.validateParams(values), q.parseScopes(values.Get("scope")), q.parsePrompt(values.Get("prompt")), q.parseMaxAge(values),
	} {
		if authErr != nil {
			return q, authErr
		}
	}
	if text := values.Get("id_token_hint"); text != "" {
		hint, ok := s.verifyIDTokenHint(view, text)
		if !ok {
			return q, authserver.NewError(authserver.CodeInvalidRequest, "id_token_hint is not an ID token of this issuer")
		}
		q.Subject = hint.Subject
	}
	return q, nil
}

func (q *request) validateParams(values url.Values) *authserver.Error {
	switch {
	case values.Has("request"):
		return authserver.NewError(authserver.CodeNoRequestObject, "request objects are not supported")
	case values.Has("request_uri"):
		return authserver.NewError(authserver.CodeNoRequestURI, "request_uri is not supported")
	case values.Get("response_type") != "code":
		return authserver.NewError(authserver.CodeUnsupportedResponse, "response_type must be code")
	case values.Has("response_mode") && values.Get("response_mode") != "query":
		return authserver.NewError(authserver.CodeInvalidRequest, "response_mode must be query")
	case len(q.Nonce) > maxNonce:
		return authserver.NewError(authserver.CodeInvalidRequest, "nonce has more than %d characters", maxNonce)
	}
	// PKCE is required for every application (RFC 9700 §2.1.1). Without a method the challenge would be the verifier itself
	// (RFC 7636 §4.3), which protects nothing.
	if q.Challenge == "" || values.Get("code_challenge_method") != methodS256 {
		return authserver.NewError(authserver.CodeInvalidRequest, "code_challenge with code_challenge_method S256 is required")
	}
	if raw, err := base64.RawURLEncoding.Strict().DecodeString(q.Challenge); err != nil || len(raw) != challengeSize {
		return authserver.NewError(authserver.CodeInvalidRequest, "code_challenge must be a SHA-256 in base64url: 43 characters")
	}
	return nil
}

// parseScopes keeps the scopes that mean something here; others are ignored (OpenID Connect Core §3.1.2.1).
func (q *request) parseScopes(text string) *authserver.Error {
	requested := strings.Fields(text)
	for _, scope := range allScopes {
		if slices.Contains(requested, scope) {
			q.Scopes = append(q.Scopes, scope)
		}
	}
	if !slices.Contains(q.Scopes, scopeOpenID) {
		return authserver.NewError(authserver.CodeInvalidScope, "scope must contain openid")
	}
	return nil
}

// parsePrompt knows none, login and select_account. Nobody is asked for consent, because applications are the operator's own.
func (q *request) parsePrompt(text string) *authserver.Error {
	prompts := strings.Fields(text)
	for _, prompt := range prompts {
		switch prompt {
		case promptNone:
			q.Silent = true
		case promptLogin:
			q.ForceLogin = true
		case promptSelect:
			q.SelectAccount = true
		case "consent":
		default:
			return authserver.NewError(authserver.CodeInvalidRequest, "prompt must be none, login or select_account")
		}
	}
	if q.Silent && len(prompts) > 1 {
		return authserver.NewError(authserver.CodeInvalidRequest, "prompt none stands alone")
	}
	return nil
}

func (q *request) parseMaxAge(values url.Values) *authserver.Error {
	if !values.Has("max_age") {
		return nil
	}
	age, err := strconv.ParseInt(values.Get("max_age"), 10, 64)
	if err != nil || age < 0 || age > maxMaxAge {
		return authserver.NewError(authserver.CodeInvalidRequest, "max_age must be a number of seconds")
	}
	q.MaxAge, q.ForceLogin = age, q.ForceLogin || age == 0
	return nil
}

// requirements is what the sign-in for a request has to be.
func (q *request) requirements() AuthRequirements {
	return AuthRequirements{Login: q.ForceLogin || q.SwitchUser, Select: q.SelectAccount, MaxAge: q.MaxAge}
}

// clockSkew is tolerated between an identity provider's clock, which stamped auth_time, and ours.
const clockSkew = directory.Time(60_000_000)

// isNewSession reports whether a session was opened since the request came.
func (q *request) isNewSession(session *directory.Session) bool { return session.Seq > q.Seq }

// isSatisfiedBy reports whether a session answers the request. Somebody who took out of the browser what the request demands gets a session
// that does not.
func (q *request) isSatisfiedBy(principal Principal) bool {
	isNew, slack := q.isNewSession(principal.Session), directory.Time(0)
	if isNew {
		slack = clockSkew
	}
	authed := knownAuthTime(principal.Session)
	switch {
	case q.Subject != "" && q.Subject != principal.User.ID:
		return false
	case (q.ForceLogin || q.SelectAccount) && !isNew:
		return false
	case q.ForceLogin && authed < q.Received-slack:
		return false
	}
	return q.MaxAge == 0 || authed >= q.Received-directory.Time(q.MaxAge)*1_000_000-slack
}

// responseURL returns the address of an authorization response: what the application sent as its state is echoed, and the issuer says
// who answers (RFC 9207 §2).
func (s *Service) responseURL(q *request, values url.Values) string {
	if q.State != "" {
		values.Set("state", q.State)
	}
	values.Set("iss", s.issuer)
	return withQuery(q.Redirect, values)
}

// withQuery adds parameters to a registered address, which has no fragment.
func withQuery(uri string, values url.Values) string {
	switch {
	case len(values) == 0:
		return uri
	case strings.HasSuffix(uri, "?"):
		return uri + values.Encode()
	case strings.Contains(uri, "?"):
		return uri + "&" + values.Encode()
	}
	return uri + "?" + values.Encode()
}

// redirectError gives an error the address that tells the application.
func (s *Service) redirectError(q *request, e *authserver.Error) *authserver.Error {
	e.Redirect = s.responseURL(q, url.Values{"error": {string(e.Code)}, "error_description": {e.Detail}})
	return e
}
