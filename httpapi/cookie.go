package httpapi

import (
	"net/http"
	"time"

	"github.com/gin-gonic/gin"

	"domicile/oidc"
)

// cookieName returns the full name of a cookie; plain-http development has to do without the prefix.
func (a *server) cookieName(name string) string {
	if a.Dev {
		return name
	}
	return "__Host-" + name
}

func (a *server) setCookie(c *gin.Context, name, value string, age time.Duration) {
	http.SetCookie(c.Writer, &http.Cookie{
		Name: name, Value: value, Path: "/", MaxAge: int(age.Seconds()),
		Secure: !a.Dev, HttpOnly: true, SameSite: http.SameSiteLaxMode,
	})
}

// setTransactionCookie leaves a sign-in under way with the browser. Where the provider answers with a form on a page of its own,
// browsers send the cookie along only if it is for other sites too; plain-http development has to do without.
func (a *server) setTransactionCookie(c *gin.Context, redirect oidc.Redirect) {
	site := http.SameSiteLaxMode
	if redirect.CrossSite && !a.Dev {
		site = http.SameSiteNoneMode
	}
	http.SetCookie(c.Writer, &http.Cookie{
		Name: redirect.CookieName, Value: redirect.CookieValue, Path: "/", MaxAge: int(redirect.MaxAge.Seconds()),
		Secure: !a.Dev, HttpOnly: true, SameSite: site,
	})
}

func (a *server) deleteCookie(c *gin.Context, name string) { a.setCookie(c, name, "", -time.Second) }

// deleteCookiesIfSet drops those that the browser has.
func (a *server) deleteCookiesIfSet(c *gin.Context, names ...string) {
	for _, name := range names {
		if hasCookie(c.Request, name) {
			a.deleteCookie(c, name)
		}
	}
}

func hasCookie(r *http.Request, name string) bool {
	_, err := r.Cookie(name)
	return err == nil
}
