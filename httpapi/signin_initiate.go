package httpapi

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/gin-gonic/gin"

	"domicile/fsm/directory"
	"domicile/oidc"
)

// The parameters with which a provider begins a sign-in (OpenID Connect Core §4).
const (
	fieldIssuer = "iss"
	fieldHint   = "login_hint"
	fieldTarget = "target_link_uri"
)

// initiateSignIn answers GET and POST /login/initiate/:connection and /login, where a provider begins a sign-in: from its tile for
// us, say. It asks another site by design. What comes of it is a sign-in like any other, begun in this browser now; an answer
// that was not asked for is never taken.
func (a *server) initiateSignIn(c *gin.Context) error {
	if err := c.Request.ParseForm(); err != nil {
		return directory.Errorf(directory.KindInvalid, "", "the form cannot be read, or is too large")
	}
	form := c.Request.Form
	target, err := a.targetLinkPath(c, form.Get(fieldTarget))
	if err != nil {
		return a.renderUnavailable(c, c.Request.Method == http.MethodGet)
	}
	request := oidc.StartRequest{
		Connection: directory.ConnectionID(c.Param("connection")), Issuer: form.Get(fieldIssuer),
		LoginHint: form.Get(fieldHint), ReturnTo: target, Cookies: c.Request.Cookies(),
	}
	if request.Connection == "" && request.Issuer == "" {
		return a.render(c, http.StatusOK, a.newLoginPage(c, ""))
	}
	return a.beginSignIn(c, request)
}

// targetLinkPath returns the path that leads to a target_link_uri; "/" unless that is an address of ours or of an application.
func (a *server) targetLinkPath(c *gin.Context, target string) (string, error) {
	u, err := url.Parse(target)
	if err != nil || a.Apps == nil || strings.EqualFold(u.Scheme+"://"+u.Host, a.loginOrigin()) {
		return oidc.SanitizeReturnTo(strings.TrimPrefix(target, a.loginOrigin())), nil
	}
	target, err = a.safeReturnURL(c, target)
	return toReturnPath(target), err
}

// getClientKeys answers GET /.well-known/client-keys.json: the keys with which providers check our client assertions.
func (a *server) getClientKeys(c *gin.Context) error {
	keys, err := a.SignIn.ClientKeys(c.Request.Context())
	if err != nil {
		return err
	}
	return writeCacheable(c, "application/jwk-set+json", keys)
}

// getClientCertificate answers GET /.well-known/client-certificate.pem: what owners upload at providers that take no key set.
func (a *server) getClientCertificate(c *gin.Context) error {
	certificate, err := a.SignIn.ClientCertificate(c.Request.Context())
	if err != nil {
		return err
	}
	c.Writer.Header()["Content-Disposition"] = []string{`attachment; filename="domicile-` + a.Region.ID + `.pem"`}
	return writeCacheable(c, "application/pem-certificate-chain", certificate) // RFC 8555 §9.1
}

// writeCacheable writes what is the same for everybody, for a while.
func writeCacheable(c *gin.Context, contentType string, text []byte) error {
	h := c.Writer.Header()
	h["Cache-Control"] = []string{"public, max-age=300"}
	h["Content-Type"] = []string{contentType}
	_, _ = c.Writer.Write(text)
	return nil
}
