package oauth

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"net/url"

	"domicile/authserver"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

const (
	methodS256    = "S256"
	challengeSize = sha256.Size
	maxState      = 4000
)

// forwardedParams lists the request parameters that the authorization form submits along with the user's decision.
var forwardedParams = []string{
	"response_type", "client_id", "redirect_uri", "scope", "state", "code_challenge", "code_challenge_method",
}

// Form fields that the authorization page adds to the request parameters.
const (
	// FieldApproval holds the approval code that IssueApprovalCode issued.
	FieldApproval = "approval"
	// FieldDeny is present if the user denied the request. Its value is ignored.
	FieldDeny = "deny"
)

// ConsentRequest is a validated authorization request that the user can approve or deny.
type ConsentRequest struct {
	Organization string     // organization name
	Client       string     // client name
	Redirect     *url.URL   // where the response is sent; the page should show its host
	Parameters   url.Values // request parameters that the form must submit with the user's decision

	client           *directory.SCIMClient
	explicitRedirect bool
	challenge        string
}

// Authorize validates an authorization request (RFC 6749 §4.1.1). For an invalid request, it returns an
// *authserver.Error. The error's Redirect field is set if the error can be sent to the client. If this node cannot
// serve requests, the error has KindUnavailable.
func (s *Service) Authorize(ctx context.Context, values url.Values) (q *ConsentRequest, err error) {
	defer s.recordRequestOutcome("authorize", &err)
	view, err := s.confirmedView(ctx)
	if err != nil {
		return nil, err
	}
	return s.validateAuthorization(view, values)
}

// ErrApproval means that an approval code was rejected. The user can enter another one.
var ErrApproval = directory.Errorf(directory.KindForbidden, FieldApproval,
	"this approval code is not valid. Each code works only once, for one client, and expires after %d minutes",
	int(ApprovalTTL.Minutes()))

// CompleteAuthorization completes an authorization request with the user's decision. It returns the URL that delivers
// the authorization code to the client. If the user denied the request, CompleteAuthorization returns an access_denied
// error with Redirect set. It can also return ErrApproval or any error that Authorize returns.
func (s *Service) CompleteAuthorization(ctx context.Context, values url.Values) (location string, err error) {
	defer s.recordRequestOutcome("decide", &err)
	view, err := s.confirmedView(ctx)
	if err != nil {
		return "", err
	}
	q, err := s.validateAuthorization(view, values)
	if err != nil {
		return "", err
	}
	if values.Has(FieldDeny) {
		return "", s.withRedirect(q, authserver.NewError(authserver.CodeAccessDenied, "the owner did not approve the request"))
	}
	var a approval
	err = decryptForClient(s.approvals, q.client, values.Get(FieldApproval), &a)
	if err != nil || s.now() >= a.Expires || a.Era != view.Era() || view.IsTransactionUsed(a.replayHash()) {
		return "", ErrApproval
	}
	sum := sha256.Sum256([]byte(q.Redirect.String()))
	text, err := s.codes.SealJSON(authorizationCode{
		Approval: a, Redirect: sum[:], ExplicitRedirect: q.explicitRedirect, Challenge: q.challenge,
		Expires: s.now() + directory.Time(CodeTTL.Microseconds()),
	}, clientAAD(q.client))
	return s.responseURL(q, url.Values{"code": {text}}), err
}

// validateAuthorization validates an authorization request. Errors that occur before the redirect URI has been verified
// are shown to the user. Later errors are sent to the client in a redirect.
func (s *Service) validateAuthorization(view *state.View, values url.Values) (*ConsentRequest, error) {
	if err := authserver.RejectDuplicateParams(values); err != nil {
		return nil, err
	}
	client, ok := view.SCIMClient(directory.SCIMClientID(values.Get("client_id")))
	if !ok {
		return nil, authserver.NewError(authserver.CodeInvalidClient, "no client with this ID exists in this region")
	}
	redirect, err := resolveRedirectURI(client, values.Get("redirect_uri"))
	if err != nil {
		return nil, err
	}
	q := &ConsentRequest{
		Client: client.Name, Redirect: redirect, Parameters: make(url.Values), client: client,
		explicitRedirect: values.Get("redirect_uri") != "", challenge: values.Get("code_challenge"),
	}
	for _, name := range forwardedParams {
		if values.Has(name) {
			q.Parameters.Set(name, values.Get(name))
		}
	}
	if len(values.Get("state")) > maxState {
		q.Parameters.Del("state")
		return nil, s.withRedirect(q,
			authserver.NewError(authserver.CodeInvalidRequest, "state must be at most %d characters", maxState))
	}
	if oauthErr := validateResponseTypeAndPKCE(values); oauthErr != nil {
		return nil, s.withRedirect(q, oauthErr)
	}
	if oauthErr := checkSCIMEnabled(view, client.Organization); oauthErr != nil {
		return nil, s.withRedirect(q, oauthErr)
	}
	o, _ := view.Organization(client.Organization)
	q.Organization = o.Record().Name
	return q, nil
}

// resolveRedirectURI returns the redirect URI for a request. The URI must exactly match one of the client's registered
// URIs (RFC 9700 §2.1). A client with only one registered URI may omit the parameter (RFC 6749 §3.1.2.3).
func resolveRedirectURI(scimclient *directory.SCIMClient, uri string) (*url.URL, error) {
	if uri == "" && len(scimclient.RedirectURIs) == 1 {
		uri = scimclient.RedirectURIs[0]
	}
	if !scimclient.HasRedirectURI(uri) {
		return nil, authserver.NewError(authserver.CodeInvalidRequest, "redirect_uri is not registered for this client")
	}
	parsed, err := url.Parse(uri)
	if err != nil {
		return nil, authserver.NewError(authserver.CodeInvalidRequest, "redirect_uri is not a valid URL")
	}
	return parsed, nil
}

// validateResponseTypeAndPKCE validates the response_type and code challenge parameters.
func validateResponseTypeAndPKCE(values url.Values) *authserver.Error {
	if values.Get("response_type") != "code" {
		return authserver.NewError(authserver.CodeUnsupportedResponse, "response_type must be \"code\"")
	}
	challenge := values.Get("code_challenge")
	method := values.Get("code_challenge_method")
	if challenge == "" && method == "" {
		return nil
	}
	// The default method is "plain" (RFC 7636 §4.3). It offers no protection, because the challenge equals the
	// verifier.
	if method != methodS256 {
		return authserver.NewError(authserver.CodeInvalidRequest, "code_challenge_method must be S256")
	}
	if raw, err := base64.RawURLEncoding.Strict().DecodeString(challenge); err != nil || len(raw) != challengeSize {
		return authserver.NewError(authserver.CodeInvalidRequest,
			"code_challenge must be a base64url-encoded SHA-256 hash (43 characters)")
	}
	return nil
}

// withRedirect sets e.Redirect to the URL that reports the error to the client, and returns e.
func (s *Service) withRedirect(q *ConsentRequest, e *authserver.Error) *authserver.Error {
	e.Redirect = s.responseURL(q, url.Values{"error": {string(e.Code)}, "error_description": {e.Detail}})
	return e
}

// responseURL returns the URL of an authorization response. It echoes the client's state parameter, and identifies the
// issuer (RFC 9207 §2).
func (s *Service) responseURL(q *ConsentRequest, values url.Values) string {
	if q.Parameters.Has("state") {
		values.Set("state", q.Parameters.Get("state"))
	}
	values.Set("iss", s.Region.URL)
	location := *q.Redirect
	if location.RawQuery != "" {
		location.RawQuery += "&"
	}
	location.RawQuery += values.Encode()
	return location.String()
}
