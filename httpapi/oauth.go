package httpapi

import (
	"bytes"
	"errors"
	"mime"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/gin-gonic/gin"

	"domicile/authserver"
	"domicile/fsm/directory"
	"domicile/httpapi/openapi"
	"domicile/internal/telemetry"
	"domicile/internal/ui"
	"domicile/scim/oauth"
)

var (
	protocolOAuth = &errorProtocol{toOAuthHTTPError, writeOAuthError}
	classOAuth    = &routeClass{name: "oauth", protocol: protocolOAuth, maxBody: 64 << 10, timeout: 20 * time.Second}
)

// oauthRoutes returns the routes of the OAuth 2.0 authorization server. Its clients are identity providers. The consent
// page uses the same route class as the sign-in pages.
func (srv *server) oauthRoutes() []route {
	if srv.OAuth == nil {
		return nil
	}
	return []route{
		{http.MethodGet, oauth.PathMetadata, classOAuth, srv.getOAuthMetadata, nil},
		{http.MethodGet, oauth.PathAuthorize, classSignIn, srv.getConsentPage, nil},
		{http.MethodPost, oauth.PathAuthorize, classSignIn, srv.postConsentPage, nil},
		{http.MethodPost, oauth.PathToken, classOAuth, srv.issueOAuthTokens, nil},
		{http.MethodPost, oauth.PathRevoke, classOAuth, srv.revokeOAuthToken, nil},
	}
}

// getOAuthMetadata handles GET /.well-known/oauth-authorization-server (RFC 8414 §3).
func (srv *server) getOAuthMetadata(c *gin.Context) error {
	return openapi.Respond(c, http.StatusOK, srv.OAuth.Metadata())
}

// oauthTokenResponse is a successful access token response (RFC 6749 §5.1).
type oauthTokenResponse struct {
	AccessToken  string `json:"access_token"`
	TokenType    string `json:"token_type"`
	ExpiresIn    int    `json:"expires_in"` // seconds
	RefreshToken string `json:"refresh_token,omitempty"`
	Scope        string `json:"scope"`
}

// issueOAuthTokens handles POST /oauth/token.
func (srv *server) issueOAuthTokens(c *gin.Context) error {
	request, err := parseOAuthRequest(c)
	if err != nil {
		return err
	}
	tokens, err := srv.OAuth.IssueTokens(c.Request.Context(), request)
	if err != nil {
		return err
	}
	return openapi.Respond(c, http.StatusOK, oauthTokenResponse{
		AccessToken: tokens.Access.Reveal(), TokenType: "Bearer", ExpiresIn: int(oauth.AccessTokenTTL.Seconds()),
		RefreshToken: tokens.Refresh.Reveal(), Scope: oauth.Scope,
	})
}

// revokeOAuthToken handles POST /oauth/revoke (RFC 7009 §2.2). The response is empty, whether or not the token existed.
func (srv *server) revokeOAuthToken(c *gin.Context) error {
	request, err := parseOAuthRequest(c)
	if err != nil {
		return err
	}
	if err := srv.OAuth.Revoke(c.Request.Context(), request); err != nil {
		return err
	}
	c.Writer.WriteHeader(http.StatusOK)
	c.Writer.WriteHeaderNow()
	return nil
}

// parseOAuthRequest parses the form that an OAuth client posted.
func parseOAuthRequest(c *gin.Context) (authserver.Request, error) {
	c.Writer.Header().Set("Pragma", "no-cache") // RFC 6749 §5.1
	const form = "application/x-www-form-urlencoded"
	if media, _, err := mime.ParseMediaType(c.GetHeader("Content-Type")); err != nil || media != form {
		return authserver.Request{}, directory.Errorf(directory.KindInvalid, "", "the Content-Type must be %s", form)
	}
	values, err := readOAuthForm(c.Request)
	if err != nil {
		if _, tooLarge := errors.AsType[*http.MaxBytesError](err); tooLarge {
			return authserver.Request{}, err
		}
		return authserver.Request{}, directory.Errorf(directory.KindInvalid, "", "the form data is malformed")
	}
	return authserver.Request{Authorization: c.GetHeader("Authorization"), Form: values}, nil
}

var oauthFormBuffers = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// readOAuthForm parses a request body whose size the route has limited. It allocates less than Request.ParseForm, which matters
// because an API may introspect a token for each of its own requests.
func readOAuthForm(r *http.Request) (url.Values, error) {
	if _, err := url.ParseQuery(r.URL.RawQuery); err != nil {
		return nil, err
	}
	buffer := oauthFormBuffers.Get().(*bytes.Buffer)
	defer oauthFormBuffers.Put(buffer)
	buffer.Reset()
	if _, err := buffer.ReadFrom(r.Body); err != nil {
		return nil, err
	}
	return url.ParseQuery(buffer.String())
}

// getConsentPage handles GET /oauth/authorize, the page on which an owner approves a client.
func (srv *server) getConsentPage(c *gin.Context) error {
	prompt, err := srv.OAuth.Authorize(c.Request.Context(), c.Request.URL.Query())
	if err != nil {
		return srv.handleConsentError(c, err)
	}
	return srv.render(c, http.StatusOK, srv.newConsentPage(prompt, ""))
}

// postConsentPage handles POST /oauth/authorize. It redirects to the client, or shows the page again if the approval code
// is invalid.
func (srv *server) postConsentPage(c *gin.Context) error {
	if !srv.isSameOrigin(c.Request) {
		return srv.rejectCrossOriginForm(c)
	}
	if err := c.Request.ParseForm(); err != nil {
		return directory.Errorf(directory.KindInvalid, "", "the form data is malformed or too large")
	}
	values := c.Request.PostForm
	location, err := srv.OAuth.CompleteAuthorization(c.Request.Context(), values)
	if errors.Is(err, oauth.ErrApproval) {
		prompt, authorizeErr := srv.OAuth.Authorize(c.Request.Context(), values)
		if authorizeErr != nil {
			return srv.handleConsentError(c, authorizeErr)
		}
		return srv.render(c, http.StatusForbidden, srv.newConsentPage(prompt, ui.ToSentence(oauth.ErrApproval.Detail)))
	}
	if err != nil {
		return srv.handleConsentError(c, err)
	}
	c.Redirect(http.StatusSeeOther, location)
	return nil
}

func (srv *server) newConsentPage(q *oauth.ConsentRequest, notice string) ui.OAuthConsent {
	page := ui.OAuthConsent{
		Frame: srv.frame("Connect"), Client: q.Client, Organization: q.Organization, Host: q.Redirect.Host, Notice: notice,
	}
	page.Hidden = hiddenFields(q.Parameters)
	return page
}

// handleConsentError sends an error to the OAuth client if the client's redirect URI has been validated. Otherwise it
// shows the error to the user (RFC 6749 §4.1.2.1).
func (srv *server) handleConsentError(c *gin.Context, err error) error {
	authErr, ok := errors.AsType[*authserver.Error](err)
	if !ok {
		return err
	}
	telemetry.EventFrom(c.Request.Context()).SetError(string(authErr.Code))
	if authErr.Redirect != "" {
		c.Redirect(http.StatusSeeOther, authErr.Redirect)
		return nil
	}
	return srv.render(c, http.StatusBadRequest, ui.Message{
		Frame:     srv.frame("Connection failed"),
		Tone:      ui.ToneTrouble,
		Heading:   "The connection failed",
		Text:      ui.ToSentence(authErr.Detail),
		Advice:    "Check that the client settings in your identity provider match the settings in the console, then start again from your identity provider.",
		Guide:     "docs/customers/idp/README.md#oauth-20-instead-of-a-token",
		Reference: c.Writer.Header().Get("X-Request-Id"),
	})
}

// oauthErrorResponse is the body of an OAuth 2.0 error response (RFC 6749 §5.2).
type oauthErrorResponse struct {
	Error       string `json:"error"`
	Description string `json:"error_description,omitempty"`
}

// toOAuthHTTPError is like toHTTPError, but sets the title to an OAuth 2.0 error code.
func toOAuthHTTPError(err error) *httpError {
	if authErr, ok := errors.AsType[*authserver.Error](err); ok {
		httpErr := &httpError{
			status: http.StatusBadRequest, kind: directory.KindInvalid, title: string(authErr.Code), detail: authErr.Detail,
		}
		switch authErr.Code {
		case authserver.CodeInvalidClient:
			httpErr.status = http.StatusUnauthorized
			httpErr.kind = directory.KindUnauthenticated
			httpErr.challenge = `Basic realm="domicile"`
		case authserver.CodeInsufficientScope:
			httpErr.status, httpErr.kind = http.StatusForbidden, directory.KindForbidden
			httpErr.challenge = `Bearer realm="domicile", error="insufficient_scope"`
		case authserver.CodeInvalidToken:
			httpErr.status = http.StatusUnauthorized
			httpErr.kind = directory.KindUnauthenticated
		}
		return httpErr
	}
	httpErr := *toHTTPError(err)
	switch {
	case httpErr.status == http.StatusServiceUnavailable, httpErr.status == http.StatusTooManyRequests:
		httpErr.title = "temporarily_unavailable"
	case httpErr.status >= http.StatusInternalServerError:
		httpErr.title = "server_error"
	default:
		httpErr.title = string(authserver.CodeInvalidRequest)
	}
	return &httpErr
}

func writeOAuthError(_ *server, c *gin.Context, httpErr *httpError, _ string) {
	openapi.WriteJSON(c, httpErr.status, "application/json",
		oauthErrorResponse{Error: httpErr.title, Description: httpErr.detail})
}
