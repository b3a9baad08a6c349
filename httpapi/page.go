package httpapi

import (
	"bytes"
	"net/http"
	"net/url"
	"strings"

	"github.com/gin-gonic/gin"

	"domicile/internal/ui"
	"domicile/oidc"
)

// defaultPageCSP lets a page show our style sheet and mark and send forms, and nothing else: no script at all, but for our own
// file on the few pages that ask the browser for a passkey (pageCSP adds that). Browsers hold a redirect that answers a form
// against form-action, and the answer to the sign-in form leads to an identity provider: anywhere on https, and in dev on
// http.
func (a *server) defaultPageCSP() string {
	return buildCSP("form-action 'self' " + strings.Join(a.formSchemes(), " ") + "; ")
}

func buildCSP(formAction string) string {
	return "default-src 'none'; style-src 'self'; img-src 'self'; " + formAction + "frame-ancestors 'none'; base-uri 'none'"
}

func (a *server) formSchemes() []string {
	if a.Dev {
		return []string{"https:", "http:"}
	}
	return []string{"https:"}
}

// pageCSP is defaultPageCSP for one page. The redirects after a form of the sign-in or sign-out may end at a mobile or desktop application.
// Where there is one, these pages go without form-action: a list of all schemes could outgrow a header, and would stop no more than
// "https:" does.
func (a *server) pageCSP(c *gin.Context, page ui.Page) string {
	policy := a.defaultPageCSP()
	if _, isConsole := page.(ui.Console); isConsole {
		policy += "; connect-src 'self'" // it fetches itself anew
	} else if a.Apps != nil && a.Apps.UsesOtherSchemes(c.Request.Context(), a.formSchemes()) {
		policy = buildCSP("")
	}
	if ui.UsesScript(page) {
		policy += "; script-src 'self'"
	}
	return policy
}

func (a *server) frame(title string) ui.Frame {
	return ui.Frame{Title: title, Region: a.Region.Name, Brand: a.Brand(), Dev: a.Dev}
}

// render answers with a page.
func (a *server) render(c *gin.Context, status int, page ui.Page) error {
	var body bytes.Buffer
	if err := a.pages.Render(&body, a.language(c), a.applyBrand(c, page)); err != nil {
		return err
	}
	h := c.Writer.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Security-Policy", a.pageCSP(c, page))
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	c.Writer.WriteHeader(status)
	_, _ = c.Writer.Write(body.Bytes()) // a lost client is nobody's error
	return nil
}

// renderUnavailable says that this node cannot know who is signed in. With again, the page asks once more by itself: only where
// asking changes nothing.
func (a *server) renderUnavailable(c *gin.Context, autoRetry bool) error {
	h := c.Writer.Header()
	h.Set("Retry-After", pageRetrySeconds)
	if autoRetry {
		h.Set("Refresh", pageRetrySeconds)
	}
	page := ui.Message{
		Frame: a.frame("Temporarily unavailable"), Tone: ui.ToneTrouble, Heading: "Temporarily unavailable",
		Text: "The service cannot respond right now. This usually takes a few seconds. You are still signed in.",
	}
	page.Action, page.Link = "Try again", oidc.SanitizeReturnTo(c.Request.URL.EscapedPath())
	if autoRetry {
		page.Advice, page.Link = "This page retries automatically.", oidc.SanitizeReturnTo(c.Request.URL.RequestURI())
	}
	return a.render(c, http.StatusServiceUnavailable, page)
}

// rejectCrossOriginForm answers a form that another site sent, or that cannot be read.
func (a *server) rejectCrossOriginForm(c *gin.Context) error {
	return a.render(c, http.StatusForbidden, ui.Message{
		Frame: a.frame("Not accepted"), Tone: ui.ToneTrouble, Heading: "This form was not accepted",
		Text: "It was not sent from one of our pages.", Action: "Go to sign-in", Link: pathLogin,
	})
}

// isSameOrigin reports whether a request that changes something comes from one of our own pages. Browsers say so themselves
// (Fetch Metadata); older ones send an Origin. A client without either is no browser, and brings no cookies of a victim.
func (a *server) isSameOrigin(r *http.Request) bool {
	if site := r.Header.Get("Sec-Fetch-Site"); site != "" {
		return site == "same-origin" || site == "none"
	}
	origin := r.Header.Get("Origin")
	if origin == "" || origin == a.loginOrigin() {
		return true
	}
	u, err := url.Parse(origin)
	return err == nil && u.Host == r.Host // the page was reached by another of our names, a node's own address say
}

// loginOrigin is scheme and authority of the sign-in page, as browsers reach it.
func (a *server) loginOrigin() string {
	u, err := url.Parse(a.Region.LoginURL)
	if err != nil {
		return ""
	}
	return u.Scheme + "://" + u.Host
}

// redirect sends the browser to a path of ours with a GET, whatever this request was (RFC 9110 §15.4.4).
func redirect(c *gin.Context, path string) error {
	if u, err := url.Parse(path); err != nil || u.IsAbs() || u.Host != "" {
		path = "/"
	}
	c.Writer.Header().Set("Location", path)
	c.Writer.WriteHeader(http.StatusSeeOther)
	c.Writer.WriteHeaderNow()
	return nil
}

// getAsset answers GET /static/:file.
func (a *server) getAsset(c *gin.Context) error {
	asset, ok := a.pages.Asset(c.Param("file"))
	if !ok {
		asset, ok = a.Brand().Asset(c.Param("file"))
	}
	return sendAsset(c, asset, ok)
}

// sendAsset answers with an asset, if it was found. A name contains the hash of its content, so browsers need not ask again.
func sendAsset(c *gin.Context, asset ui.Asset, found bool) error {
	if !found {
		return routingError(http.StatusNotFound)
	}
	h := c.Writer.Header()
	h.Set("Content-Type", asset.ContentType)
	h.Set("Cache-Control", "public, max-age=31536000, immutable")
	if strings.HasPrefix(asset.ContentType, "image/svg") { // drawings have styles and pictures of their own; opened by itself, one can do nothing
		h.Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; img-src data:; sandbox")
	}
	_, _ = c.Writer.Write(asset.Body)
	return nil
}
