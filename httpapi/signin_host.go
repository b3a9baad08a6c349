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
	// hostRedirectCookie marks a browser that was just redirected to the host of the sign-in page.
	hostRedirectCookie = "domicile_moved"
	hostRedirectMaxAge = 5 * time.Second
)

// requireLoginHost wraps the handler of a page that starts a sign-in. It redirects requests for any of our other host
// names to the sign-in host. Sign-in works only on that host, because identity providers redirect back to it, and
// passkeys and cookies are bound to it.
//
// A proxy that rewrites the Host header would cause a redirect loop. To prevent this, a browser that was just
// redirected is not redirected again.
func (srv *server) requireLoginHost(next handler) handler {
	return func(c *gin.Context) error {
		if !srv.isNonLoginHost(c.Request) || hasCookie(c.Request, srv.cookieName(hostRedirectCookie)) {
			return next(c)
		}
		srv.setCookie(c, srv.cookieName(hostRedirectCookie), "yes", hostRedirectMaxAge)
		return redirectToExternalURL(c, srv.loginOrigin()+c.Request.URL.EscapedPath()+buildSafeQuery(c.Request.URL.Query()))
	}
}

// isNonLoginHost reports whether the request's host differs from the sign-in host. It ignores the port, because cookies
// are not port-specific.
func (srv *server) isNonLoginHost(r *http.Request) bool {
	page, err := url.Parse(srv.Region.LoginURL)
	host := (&url.URL{Host: r.Host}).Hostname()
	return err == nil && host != "" && !strings.EqualFold(host, page.Hostname())
}

// redirectToParentPage redirects to the parent path, which shows the form. It handles GET requests for URLs that accept
// only form submissions. Such requests occur when a user opens the URL from the browser's address bar.
func (srv *server) redirectToParentPage(c *gin.Context) error {
	path := c.Request.URL.EscapedPath()
	return redirect(c, path[:strings.LastIndexByte(path, '/')]+buildSafeQuery(c.Request.URL.Query()))
}

// buildSafeQuery returns a query string, including the leading "?", for a link to one of our pages. It omits the return_to
// parameter if that parameter points to another site or to the home page.
func buildSafeQuery(query url.Values) string {
	if oidc.SanitizeReturnURL(query.Get("return_to")) == "/" {
		query.Del("return_to")
	}
	if len(query) == 0 {
		return ""
	}
	return "?" + query.Encode()
}
