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

// initiate answers GET and POST /login/initiate/:connection and /login, where a provider begins a sign-in: from its tile for
// us, say. It asks another site by design. What comes of it is a sign-in like any other, begun in this browser now; an answer
// that was not asked for is never taken.
func (a *server) initiate(c *gin.Context) error {
	if err := c.Request.ParseForm(); err != nil {
		return directory.Errorf(directory.KindInvalid, "", "the form cannot be read, or is too large")
	}
	form := c.Request.Form
	target, err := a.targetOf(c, form.Get(fieldTarget))
	if err != nil {
		return a.unavailable(c, c.Request.Method == http.MethodGet)
	}
	request := oidc.StartRequest{
		Connection: directory.ConnectionID(c.Param("connection")), Issuer: form.Get(fieldIssuer),
		LoginHint: form.Get(fieldHint), ReturnTo: target, Cookies: c.Request.Cookies(),
	}
	if request.Connection == "" && request.Issuer == "" {
		return a.show(c, http.StatusOK, a.loginPage(c, ""))
	}
	return a.begin(c, request)
}

// targetOf returns the path that leads to a target_link_uri; "/" unless that is an address of ours or of an application.
func (a *server) targetOf(c *gin.Context, target string) (string, error) {
	u, err := url.Parse(target)
	if err != nil || a.Apps == nil || strings.EqualFold(u.Scheme+"://"+u.Host, a.loginOrigin()) {
		return oidc.ReturnTo(strings.TrimPrefix(target, a.loginOrigin())), nil
	}
	target, err = a.returnOf(c, target)
	return asPath(target), err
}

// clientKeys answers GET /.well-known/client-keys.json: the keys with which providers check our client assertions.
func (a *server) clientKeys(c *gin.Context) error {
	keys, err := a.SignIn.ClientKeys(c.Request.Context())
	if err != nil {
		return err
	}
	return publish(c, "application/jwk-set+json", keys)
}

// clientCertificate answers GET /.well-known/client-certificate.pem: what owners upload at providers that take no key set.
func (a *server) clientCertificate(c *gin.Context) error {
	certificate, err := a.SignIn.ClientCertificate(c.Request.Context())
	if err != nil {
		return err
	}
	c.Writer.Header()["Content-Disposition"] = []string{`attachment; filename="domicile-` + a.Region.ID + `.pem"`}
	return publish(c, "application/pem-certificate-chain", certificate) // RFC 8555 §9.1
}

// publish writes what is the same for everybody, for a while.
func publish(c *gin.Context, contentType string, text []byte) error {
	h := c.Writer.Header()
	h["Cache-Control"] = []string{"public, max-age=300"}
	h["Content-Type"] = []string{contentType}
	_, _ = c.Writer.Write(text)
	return nil
}
