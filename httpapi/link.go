package httpapi

import (
	"net/http"

	"github.com/gin-gonic/gin"

	"domicile/fsm/directory"
	"domicile/httpapi/pages"
	"domicile/internal/ui"
)

// linkCookieName returns the name of the cookie that authenticates a browser after it has opened a link.
func (ser *server) linkCookieName() string { return ser.cookieName("domicile_visit") }

// getLink handles GET /enter/:secret. A setup link takes effect immediately. A console link works only once, so the
// user must click a button to redeem it. Without that step, an email scanner or a link preview could consume the link.
func (ser *server) getLink(c *gin.Context) error {
	link, err := ser.Console.FindLink(c.Request.Context(), c.Param("secret"))
	switch {
	case err != nil:
		return ser.renderLinkError(c, err)
	case !link.Once && c.Request.Method == http.MethodGet:
		return ser.redeemLink(c)
	}
	return ser.render(c, http.StatusOK, ui.Message{
		Frame:   ser.frame("Open the console"),
		Tone:    ui.ToneCalm,
		Heading: "Open the console in this browser",
		Text:    "This browser will have operator permissions for 12 hours.",
		Advice:  "The link works once. If you did not request it, close this page.",
		Action:  "Open the console",
		Send:    c.Request.URL.EscapedPath(),
	})
}

// postLink handles POST /enter/:secret.
func (ser *server) postLink(c *gin.Context) error {
	if _, handled, err := ser.parseForm(c); handled {
		return err
	}
	return ser.redeemLink(c)
}

func (ser *server) redeemLink(c *gin.Context) error {
	link, cookie, lifetime, err := ser.Console.RedeemLink(c.Request.Context(), c.Param("secret"))
	if err != nil {
		return ser.renderLinkError(c, err)
	}
	ser.setCookie(c, ser.linkCookieName(), cookie, lifetime)
	if link.Organization == "" {
		return redirect(c, pages.Root(""))
	}
	return redirect(c, pages.Home(pages.OrganizationPages, link.Caller, link.Organization))
}

// renderLinkError renders a page that explains why a link cannot be used.
func (ser *server) renderLinkError(c *gin.Context, err error) error {
	if kind := directory.KindOf(err); kind != directory.KindUnauthenticated && kind != directory.KindReplayed &&
		kind != directory.KindNotFound {
		return ser.renderUnavailable(c, c.Request.Method == http.MethodGet)
	}
	return ser.render(c, http.StatusNotFound, ui.Message{
		Frame: ser.frame("Link expired"), Tone: ui.ToneTrouble, Heading: "This link is no longer valid",
		Text: "It was already used, has expired, or was revoked.", Advice: "Ask the sender for a new one.",
	})
}
