package httpapi

import (
	"net/http"

	"github.com/gin-gonic/gin"

	"domicile/internal/ui"
)

// renderResubmitPage responds to a form that was submitted after the session ended. The page preserves the input, so
// that the user can sign in and submit it again.
func (a *server) renderResubmitPage(c *gin.Context) error {
	page := ui.Message{
		Frame: a.frame("Your session has ended"), Tone: ui.ToneNotice, Heading: "Your session has ended",
		Text:   "Your input is still here.",
		Advice: "Sign in in a new tab, then return to this page and submit the form again. If you used a link to get here, open it again.",
		Action: "Sign in in a new tab", Link: withReturnTo(pathLogin, c.Request.URL.RequestURI()), Typed: c.Request.PostForm,
	}
	if c.Param("organization") == "" {
		page.Advice, page.Action = "The command “domicile console” prints a link for the operator. Open it in a new tab, then return to this page and submit the form again.", ""
	}
	return a.render(c, http.StatusUnauthorized, page)
}
