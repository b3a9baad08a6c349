package httpapi

import (
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"domicile/oidc"
)

const (
	// hostRedirectCookie says that this browser was just sent to the sign-in page's host.
	hostRedirectCookie = "domicile_moved"
	hostRedirectMaxAge = 5 * time.Second
)

// requireLoginHost is a handler of a page where a sign-in begins. Providers send browsers back to the sign-in page's host, passkeys work
// there alone, and cookies stay on the host that set them: somebody who comes by another of our names goes there first. A proxy that
// puts a name of its own into Host would have a browser go in circles; it is served where it is when it comes again at once.
func (a *server) requireLoginHost(next handler) handler {
	return func(c *gin.Context) error {
		if !a.isOtherHost(c.Request) || hasCookie(c.Request, a.cookieName(hostRedirectCookie)) {
			return next(c)
		}
		a.setCookie(c, a.cookieName(hostRedirectCookie), "yes", hostRedirectMaxAge)
		return redirectExternal(c, a.loginOrigin()+c.Request.URL.EscapedPath()+safeQuery(c.Request.URL.Query()))
	}
}

// isOtherHost reports whether a browser asks for a page at another host than the sign-in page's. Ports do not matter, to cookies
// neither.
func (a *server) isOtherHost(r *http.Request) bool {
	page, err := url.Parse(a.Region.LoginURL)
	host := (&url.URL{Host: r.Host}).Hostname()
	return err == nil && host != "" && !strings.EqualFold(host, page.Hostname())
}

// redirectToParent answers GET where forms are posted to, which browsers ask for when somebody goes to the address that they show: it leads
// to the page above, which has the form.
func (a *server) redirectToParent(c *gin.Context) error {
	path := c.Request.URL.EscapedPath()
	return redirect(c, path[:strings.LastIndexByte(path, '/')]+safeQuery(c.Request.URL.Query()))
}

// safeQuery returns a query as it goes on to another page of ours: without a way back that leads away from here.
func safeQuery(query url.Values) string {
	if oidc.SanitizeReturnTo(query.Get("return_to")) == "/" {
		query.Del("return_to")
	}
	if len(query) == 0 {
		return ""
	}
	return "?" + query.Encode()
}
