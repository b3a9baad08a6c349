package httpapi

import (
	"net/http"
	"time"

	"github.com/gin-gonic/gin"

	"domicile/oidc"
)

// cookieName adds the __Host- prefix to a cookie name. It omits the prefix in development mode, because the prefix is
// not allowed over plain HTTP.
func (srv *server) cookieName(name string) string {
	if srv.Dev {
		return name
	}
	return "__Host-" + name
}

func (srv *server) setCookie(c *gin.Context, name, value string, age time.Duration) {
	http.SetCookie(c.Writer, &http.Cookie{
		Name: name, Value: value, Path: "/", MaxAge: int(age.Seconds()),
		Secure: !srv.Dev, HttpOnly: true, SameSite: http.SameSiteLaxMode,
	})
}

// setTransactionCookie stores the state of a pending sign-in in a cookie. Some identity providers respond with a
// cross-site form POST, and browsers include the cookie in such a request only if it has SameSite=None. That setting is
// unavailable in development mode, which uses plain HTTP.
func (srv *server) setTransactionCookie(c *gin.Context, redirect oidc.Redirect) {
	site := http.SameSiteLaxMode
	if redirect.CrossSite && !srv.Dev {
		site = http.SameSiteNoneMode
	}
	http.SetCookie(c.Writer, &http.Cookie{
		Name: redirect.CookieName, Value: redirect.CookieValue, Path: "/", MaxAge: int(redirect.MaxAge.Seconds()),
		Secure: !srv.Dev, HttpOnly: true, SameSite: site,
	})
}

func (srv *server) deleteCookie(c *gin.Context, name string) {
	srv.setCookie(c, name, "", -time.Second)
}

// deleteCookiesIfSet deletes the named cookies, skipping any that the request does not include.
func (srv *server) deleteCookiesIfSet(c *gin.Context, names ...string) {
	for _, name := range names {
		if hasCookie(c.Request, name) {
			srv.deleteCookie(c, name)
		}
	}
}

func hasCookie(r *http.Request, name string) bool {
	_, err := r.Cookie(name)
	return err == nil
}
