package httpapi

import (
	"net/http"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"domicile/fsm/directory"
	"domicile/httpapi/limit"
	"domicile/httpapi/openapi"
	"domicile/oidc/apps"
)

var (
	classApps = &routeClass{name: "apps", protocol: protocolOAuth, maxBody: 64 << 10, timeout: 20 * time.Second}
	// classVerify is for the authentication check that reverse proxies make for each of their requests. The body is not
	// read.
	classVerify = &routeClass{name: "verify", protocol: protocolOAuth, maxBody: 0}
)

// appRoutes returns the routes for applications: the OpenID Connect provider and the forward authentication endpoint
// for reverse proxies.
func (a *server) appRoutes() []route {
	if a.Apps == nil {
		return nil
	}
	routes := []route{
		{http.MethodGet, apps.PathMetadata, classApps, a.withCORS(a.getOIDCMetadata), nil},
		{http.MethodGet, apps.PathKeys, classApps, a.withCORS(a.getJWKS), nil},
		{http.MethodGet, apps.PathAuthorize, classSignIn, a.withThrottle(limit.Client, a.authorizeApp), nil},
		{http.MethodPost, apps.PathAuthorize, classSignIn, a.redirectPostToGet(apps.PathAuthorize), nil},
		{http.MethodPost, apps.PathToken, classApps, a.withThrottle(limit.Client, a.withCORS(a.issueAppTokens)), nil},
		{http.MethodOptions, apps.PathToken, classApps, a.handlePreflight, nil},
		{http.MethodPost, apps.PathReferenceID, classApps, a.withThrottle(limit.Client, a.setReferenceID), nil},
		{http.MethodGet, apps.PathUserinfo, classApps, a.withCORS(a.getUserinfo), nil},
		{http.MethodPost, apps.PathUserinfo, classApps, a.withCORS(a.getUserinfo), nil},
		{http.MethodOptions, apps.PathUserinfo, classApps, a.handlePreflight, nil},
		{http.MethodGet, apps.PathLogout, classSignIn, a.withThrottle(limit.Client, a.getAppLogout), nil},
		{http.MethodPost, apps.PathLogout, classSignIn, a.withThrottle(limit.Client, a.postAppLogout), nil},
		{http.MethodGet, apps.PathStart, classSignIn, a.withThrottle(limit.Client, a.startProxySignIn), nil},
	}
	return append(routes, a.verifyRoutes()...)
}

// withCORS allows scripts from any origin to read the response. This is safe because the response depends only on what
// the script sends, not on cookies.
func (a *server) withCORS(next handler) handler {
	return func(c *gin.Context) error {
		c.Writer.Header()["Access-Control-Allow-Origin"] = []string{"*"}
		return next(c)
	}
}

// handlePreflight handles a CORS preflight request (Fetch §4.8).
func (a *server) handlePreflight(c *gin.Context) error {
	h := c.Writer.Header()
	h.Set("Access-Control-Allow-Origin", "*")
	h.Set("Access-Control-Allow-Methods", "GET, POST")
	h.Set("Access-Control-Allow-Headers", "Authorization, Content-Type")
	h.Set("Access-Control-Max-Age", "3600")
	return openapi.RespondNoContent(c)
}

// a key is published an hour before its first use, so max-age must be well below that
const keysCacheControl = "public, max-age=300"

// getOIDCMetadata handles GET /oidc/.well-known/openid-configuration.
func (a *server) getOIDCMetadata(c *gin.Context) error {
	c.Writer.Header().Set("Cache-Control", keysCacheControl)
	return openapi.Respond(c, http.StatusOK, a.Apps.Metadata())
}

// getJWKS handles GET /oidc/jwks.
func (a *server) getJWKS(c *gin.Context) error {
	keys, err := a.Apps.KeySet(c.Request.Context())
	if err != nil {
		return err
	}
	c.Writer.Header().Set("Cache-Control", keysCacheControl)
	return openapi.Respond(c, http.StatusOK, keys)
}

// oidcTokenResponse is a successful token response (OpenID Connect Core §3.1.3.3).
type oidcTokenResponse struct {
	AccessToken string `json:"access_token"`
	TokenType   string `json:"token_type"`
	ExpiresIn   int64  `json:"expires_in"` // seconds
	IDToken     string `json:"id_token"`
	Scope       string `json:"scope"`
	Refresh     string `json:"refresh_token,omitempty"`
}

// issueAppTokens handles POST /oidc/token.
func (a *server) issueAppTokens(c *gin.Context) error {
	request, err := parseOAuthRequest(c)
	if err != nil {
		return err
	}
	tokens, err := a.Apps.Token(c.Request.Context(), request)
	if err != nil {
		return err
	}
	return openapi.Respond(c, http.StatusOK, oidcTokenResponse{
		AccessToken: tokens.Access.Reveal(), TokenType: "Bearer", ExpiresIn: tokens.Expires, IDToken: tokens.ID.Reveal(),
		Scope: strings.Join(tokens.Scopes, " "), Refresh: tokens.Refresh.Reveal(),
	})
}

// getUserinfo handles GET and POST /oidc/userinfo (OpenID Connect Core §5.3). It responds with 401 if the session has
// ended, and with 503 if this node cannot check the session.
func (a *server) getUserinfo(c *gin.Context) error {
	token, ok := bearerToken(c.Request)
	if !ok {
		return directory.Errorf(directory.KindUnauthenticated, "",
			"an access token is required; send it as Authorization: Bearer <token>")
	}
	claims, err := a.Apps.Userinfo(c.Request.Context(), token)
	if err != nil {
		return err
	}
	return openapi.Respond(c, http.StatusOK, claims)
}

// setReferenceID handles POST /oidc/reference-id.
func (a *server) setReferenceID(c *gin.Context) error {
	request, err := parseOAuthRequest(c)
	if err == nil {
		err = a.Apps.SetReferenceID(c.Request.Context(), request)
	}
	if err != nil {
		return err
	}
	return openapi.RespondNoContent(c)
}
