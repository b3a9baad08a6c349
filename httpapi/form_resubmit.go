package httpapi

import (
	"net/http"

	"github.com/gin-gonic/gin"

	"domicile/internal/ui"
)

// renderResubmitPage responds to a form that was submitted after the session ended. The page preserves the input, so
// that the user can sign in and submit it again.
func (srv *server) renderResubmitPage(c *gin.Context) error {
	page := ui.Message{
		Frame:     srv.frame("Your session has ended"),
		Tone:      ui.ToneNotice,
		Heading:   "Your session has ended",
		Text:      "The information you entered has not been lost.",
		Advice:    "Sign in again in a new tab, then return to this page and resubmit the form. If you originally signed in with a link, open that link in the new tab.",
		Action:    "Sign in again in a new tab",
		Link:      appendReturnTo(pathLogin, c.Request.URL.RequestURI()),
		Submitted: c.Request.PostForm,
	}
	if c.Param("organization") == "" {
		page.Advice = "Run “domicile console” to get an operator link. Open the link in a new tab, then return to this page and resubmit the form."
		page.Action = ""
	}
	return srv.render(c, http.StatusUnauthorized, page)
}
