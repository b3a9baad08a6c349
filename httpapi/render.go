package httpapi

import (
	"bytes"
	"cmp"
	"html/template"
	"log/slog"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/gin-gonic/gin"

	"domicile/fsm/directory"
	"domicile/httpapi/openapi"
	"domicile/httpapi/pages"
	"domicile/internal/api"
	"domicile/internal/telemetry"
	"domicile/internal/ui"
	"domicile/oidc"
	"domicile/scim"
)

// protocol is how one service speaks of what it refuses.
type protocol struct {
	refusal func(err error) *refusal                                      // what an error is there
	say     func(a *server, c *gin.Context, r *refusal, requestID string) // how it is written
}

// protocols of the three services.
var (
	protocolSCIM    = &protocol{scimRefusalOf, saySCIM}
	protocolProblem = &protocol{refusalOf, sayProblem}
	protocolPage    = &protocol{refusalOf, sayPage}
)

// protocolAt returns the protocol below a root.
func protocolAt(root string) *protocol {
	switch root {
	case scimRoot:
		return protocolSCIM
	case apiRoot:
		return protocolProblem
	default:
		return protocolPage
	}
}

// refuse answers with what err is in the protocol, unless an answer has begun.
func (a *server) refuse(c *gin.Context, p *protocol, err error) {
	r := p.refusal(err)
	ctx := c.Request.Context()
	if r.kind != 0 {
		telemetry.EventFrom(ctx).SetError(cmp.Or(r.scimType, r.kind.String()))
	}
	if r.kind == directory.KindInternal && r.cause != nil {
		a.Logger.LogAttrs(ctx, slog.LevelError, "request failed", slog.String("route", c.FullPath()),
			slog.Any("error", r.cause))
	}
	if c.Writer.Written() {
		return
	}
	c.Abort()
	h := c.Writer.Header()
	if r.status == http.StatusServiceUnavailable || r.retryAfter > 0 {
		h.Set("Retry-After", strconv.Itoa(retrySeconds(r.retryAfter)))
	}
	if r.status == http.StatusUnauthorized {
		h.Set("WWW-Authenticate", cmp.Or(r.challenge, challenge(c.Request)))
	}
	p.say(a, c, r, h.Get("X-Request-Id"))
}

// challenge is RFC 6750 §3: it names an error only where a token was given.
func challenge(r *http.Request) string {
	if _, given := bearer(r); given {
		return `Bearer realm="domicile", error="invalid_token"`
	}
	return `Bearer realm="domicile"`
}

func sayProblem(_ *server, c *gin.Context, r *refusal, requestID string) {
	p := api.Problem{
		Type: "about:blank", Title: r.title, Status: r.status, Detail: r.detail, Field: r.field, Also: r.otherFaults(), RequestID: requestID, Preview: r.preview,
	}
	if r.kind != 0 {
		p.Type = "urn:domicile:problem:" + strings.ReplaceAll(r.kind.String(), " ", "-")
	}
	openapi.WriteJSON(c, r.status, "application/problem+json", p)
}

func saySCIM(_ *server, c *gin.Context, r *refusal, _ string) {
	fault := scim.Fault{Status: r.status, ScimType: r.scimType, Detail: r.detail}
	c.Writer.Header()["Content-Type"] = []string{answerType(c.Request)}
	c.Writer.WriteHeader(r.status)
	_, _ = c.Writer.Write(fault.Body())
}

func sayPage(a *server, c *gin.Context, r *refusal, requestID string) {
	tone := ui.ToneNotice
	if r.status >= http.StatusInternalServerError {
		tone = ui.ToneTrouble
	}
	var page bytes.Buffer
	action, link, typed := "Go to sign-in", pathLogin, url.Values(nil)
	switch path := c.Request.URL.Path; {
	case !strings.HasPrefix(path, pathConsole+"/") && !strings.HasPrefix(path, pages.Root("")):
	case r.status >= http.StatusTooManyRequests && c.Request.PostForm != nil: // it passes, and the form is there to be sent again
		action, typed = "", c.Request.PostForm
	case r.status == http.StatusServiceUnavailable:
		action, link = "Try again", oidc.ReturnTo(c.Request.URL.EscapedPath())
	default: // whoever got there is signed in
		action, link = "Back to the console", pathConsole
	}
	err := a.pages.Render(&page, a.language(c), a.branded(c, ui.Message{
		Frame: a.frame(r.title),
		Tone:  tone, Heading: r.title, Text: r.translate(a.language(c)), Reference: requestID, Action: action, Link: link, Typed: typed,
	}))
	if err != nil {
		page.WriteString(template.HTMLEscapeString(r.title)) // the plainest page works when nothing else does
	}
	c.Writer.Header()["Content-Type"] = []string{"text/html; charset=utf-8"}
	c.Writer.WriteHeader(r.status)
	_, _ = c.Writer.Write(page.Bytes())
}
