package httpapi

import (
	"errors"
	"maps"
	"net/http"
	"net/url"
	"slices"

	"github.com/gin-gonic/gin"

	"domicile/authserver"
	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/internal/telemetry"
	"domicile/internal/ui"
	"domicile/oidc/apps"
)

const (
	fieldResume  = "resume"
	fieldAbandon = "abandon"
	fieldConfirm = "confirm"
	resumePath   = apps.PathAuthorize + "?" + fieldResume + "="

	// requestCookie is where v0.2 keeps an application's request, of which the address has a short name only. While a region is
	// upgraded people go from node to node.
	requestCookie  = "domicile_request_"
	maxRequestName = 16

	// goodbyeCookie holds where an application wants a browser that is being signed out at its provider.
	goodbyeCookie = "domicile_goodbye"
)

// authorizeApp answers GET /oidc/authorize: to the application with an answer, or first to the sign-in page.
func (a *server) authorizeApp(c *gin.Context) error {
	values, err := url.ParseQuery(c.Request.URL.RawQuery)
	if err != nil {
		return a.refuseApp(c, &authserver.Error{Code: authserver.CodeInvalidRequest, Detail: "the address cannot be read"})
	}
	if kept := values.Get(fieldResume); kept != "" {
		return a.resumeApp(c, kept, values.Has(fieldAbandon))
	}
	next, err := a.Apps.Authorize(c.Request.Context(), a.sessionToken(c.Request), values)
	return a.answerApp(c, next, err)
}

// resumeApp goes on with a request that waited, or gives it up.
func (a *server) resumeApp(c *gin.Context, kept string, abandon bool) error {
	kept = a.requestOf(c, kept)
	if abandon {
		return a.refuseApp(c, a.Apps.Abandon(c.Request.Context(), kept))
	}
	next, err := a.Apps.Resume(c.Request.Context(), a.sessionToken(c.Request), kept)
	return a.answerApp(c, next, err)
}

// answerApp takes the browser to the application, or to a sign-in and back to the request.
func (a *server) answerApp(c *gin.Context, next apps.Next, err error) error {
	switch {
	case err != nil:
		return a.refuseApp(c, err)
	case next.Location != "":
		return leave(c, next.Location)
	case next.Question != nil:
		return a.askWho(c, next)
	}
	return redirect(c, a.entranceLink(next.Entrance, a.wayTo(c, next.Request)))
}

// wayTo is the address at which a request goes on.
func (a *server) wayTo(c *gin.Context, request string) string {
	if !a.Apps.Upgrading(c.Request.Context()) {
		return resumePath + request
	}
	name := seal.RandomText(9)
	a.setCookie(c, a.cookieName(requestCookie+name), request, apps.RequestLife)
	return resumePath + name
}

// requestOf returns an application's request of which an address has the whole or, from v0.2, the name.
func (a *server) requestOf(c *gin.Context, text string) string {
	if len(text) > maxRequestName {
		return text
	}
	return cookieValue(c.Request, a.cookieName(requestCookie+text))
}

// again makes a GET of a POST that another site may send (OpenID Connect Core §3.1.2.1, RP-Initiated Logout §2): a browser
// brings its session cookie only to the former.
func (a *server) again(path string) handler {
	return func(c *gin.Context) error {
		if err := c.Request.ParseForm(); err != nil || len(c.Request.PostForm.Encode()) > maxRepeated {
			return a.refuseApp(c, &authserver.Error{Code: authserver.CodeInvalidRequest, Detail: "the form cannot be read, or is too large"})
		}
		return redirect(c, path+"?"+c.Request.PostForm.Encode())
	}
}

const maxRepeated = 16 << 10 // bytes, half of what a request's head may have

// leave sends the browser to an application.
func leave(c *gin.Context, location string) error {
	c.Writer.Header().Set("Location", location)
	c.Writer.WriteHeader(http.StatusSeeOther)
	c.Writer.WriteHeaderNow()
	return nil
}

// refuseApp takes an error to the application where that is known to be its own address, and else to the person (RFC 6749
// §4.1.2.1).
func (a *server) refuseApp(c *gin.Context, err error) error {
	fault, ok := errors.AsType[*authserver.Error](err)
	if !ok {
		if directory.KindOf(err) == directory.KindUnavailable {
			return a.unavailable(c, true)
		}
		return err
	}
	telemetry.EventFrom(c.Request.Context()).SetError(string(fault.Code))
	if fault.Redirect != "" {
		return leave(c, fault.Redirect)
	}
	return a.show(c, http.StatusBadRequest, ui.Message{
		Frame: a.frame("Cannot continue"), Tone: ui.ToneTrouble, Heading: "The application sent an invalid request",
		Text: ui.Sentence(fault.Detail), Advice: "Go back to the application and try again. If it happens again, contact its support.",
		Action: "Your applications", Link: "/",
		Reference: c.Writer.Header().Get("X-Request-Id"),
	})
}

// leaveApp answers GET /oidc/logout: it ends the session where an ID token of that session confirms the wish, and asks
// otherwise.
func (a *server) leaveApp(c *gin.Context) error {
	values, err := url.ParseQuery(c.Request.URL.RawQuery)
	if err != nil {
		return a.refuseApp(c, &authserver.Error{Code: authserver.CodeInvalidRequest, Detail: "the address cannot be read"})
	}
	bye, err := a.Apps.Logout(c.Request.Context(), a.sessionToken(c.Request), values)
	if err != nil {
		return a.refuseApp(c, err)
	}
	if !bye.Ask {
		return a.part(c, bye)
	}
	if !bye.Elsewhere {
		_, _ = a.who(c) // whose brand the page has
	}
	page := ui.LeaveApplication{
		Frame: a.frame("Sign out"), Name: bye.Person, Application: bye.Application, Elsewhere: bye.Elsewhere, Action: apps.PathLogout,
		Hidden: []ui.Field{{Name: fieldConfirm, Value: "yes"}},
	}
	place, err := a.placeOf(c, func(place *apps.Place) bool { return string(place.Application) == bye.Parameters.Get("client_id") })
	if err != nil {
		return a.unavailable(c, true)
	}
	page.Back = place.URL
	for _, name := range slices.Sorted(maps.Keys(bye.Parameters)) {
		page.Hidden = append(page.Hidden, ui.Field{Name: name, Value: bye.Parameters.Get(name)})
	}
	return a.show(c, http.StatusOK, page)
}

// confirmLeave answers POST /oidc/logout: the answer to our question, or an application's request as a form.
func (a *server) confirmLeave(c *gin.Context) error {
	if err := c.Request.ParseForm(); err != nil || !c.Request.PostForm.Has(fieldConfirm) {
		return a.again(apps.PathLogout)(c)
	}
	if !a.sameOrigin(c.Request) {
		return a.refuseForm(c)
	}
	bye, err := a.Apps.ConfirmLogout(c.Request.Context(), a.sessionToken(c.Request), c.Request.PostForm)
	switch {
	case err != nil:
		return a.refuseApp(c, err)
	case !bye.Elsewhere:
		return a.part(c, bye)
	case bye.Location != "":
		return leave(c, bye.Location)
	}
	// The usual page would say that this browser is signed out, although it may have another person's session.
	return a.show(c, http.StatusOK, ui.Message{
		Frame: a.frame("Signed out"), Tone: ui.ToneCalm, Heading: "The application’s session has ended",
		Text: "Anybody who is signed in to this browser stays signed in.", Action: "Your applications", Link: "/",
	})
}

// onward returns where an application wants a browser that is back from its provider's logout; empty: nowhere.
func (a *server) onward(c *gin.Context) string {
	kept := cookieValue(c.Request, a.cookieName(goodbyeCookie))
	if kept == "" || a.Apps == nil {
		return ""
	}
	return a.Apps.Onward(c.Request.Context(), kept)
}
