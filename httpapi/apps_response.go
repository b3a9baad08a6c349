package httpapi

import (
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"

	"github.com/gin-gonic/gin"

	"domicile/internal/ui"
)

// sendAuthorizationResponse sends the browser to an application's redirect URI. If form is nil, it responds with a
// redirect. Otherwise it responds with a page that posts the form.
func (srv *server) sendAuthorizationResponse(c *gin.Context, location string, form url.Values) error {
	if form == nil {
		return redirectToExternalURL(c, location)
	}
	target, err := url.Parse(location)
	if err != nil {
		return err
	}
	h := c.Writer.Header()
	// The application may load this page in an iframe to renew a session. The policy has no form-action directive,
	// because browsers would also apply it to the application's own redirects.
	h.Set("Content-Security-Policy", "default-src 'none'; style-src 'self'; img-src 'self'; script-src 'self'; "+
		"base-uri 'none'; frame-ancestors "+frameAncestor(target))
	h.Del("X-Frame-Options")
	// With the default policy, no-referrer, browsers send "Origin: null", which some frameworks reject.
	h.Set("Referrer-Policy", "strict-origin")
	// Unlike render, writePage sets no Cross-Origin-Opener-Policy, which would detach a sign-in popup from its opener.
	return srv.writePage(c, http.StatusOK, ui.FormPost{
		Frame: srv.frame("Returning to the application"), Action: location, Hidden: hiddenFields(form),
	})
}

// frameAncestor returns the origin of a URL as a source in a Content Security Policy. It returns 'none' if the policy's
// syntax cannot express the host, so that a host with a semicolon cannot add directives.
func frameAncestor(u *url.URL) string {
	if !cspHostPattern.MatchString(u.Host) {
		return "'none'"
	}
	return u.Scheme + "://" + u.Host
}

var cspHostPattern = regexp.MustCompile(`^[A-Za-z0-9.-]+(:[0-9]+)?$`)

// hiddenFields converts parameters to the hidden fields of a form, sorted by name.
func hiddenFields(values url.Values) []ui.Field {
	var fields []ui.Field
	for _, name := range slices.Sorted(maps.Keys(values)) {
		fields = append(fields, ui.Field{Name: name, Value: values.Get(name)})
	}
	return fields
}
