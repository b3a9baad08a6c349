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

	// postLogoutCookie holds where an application wants a browser that is being signed out at its provider.
	postLogoutCookie = "domicile_goodbye"
)

// authorizeApp answers GET /oidc/authorize: to the application with an answer, or first to the sign-in page.
func (a *server) authorizeApp(c *gin.Context) error {
	values, err := url.ParseQuery(c.Request.URL.RawQuery)
	if err != nil {
		return a.handleAppError(c, &authserver.Error{Code: authserver.CodeInvalidRequest, Detail: "the address cannot be read"})
	}
	if pending := values.Get(fieldResume); pending != "" {
		return a.resumeAuthorization(c, pending, values.Has(fieldAbandon))
	}
	next, err := a.Apps.Authorize(c.Request.Context(), a.sessionToken(c.Request), values)
	return a.continueAuthorization(c, next, err)
}

// resumeAuthorization goes on with a request that waited, or gives it up.
func (a *server) resumeAuthorization(c *gin.Context, pending string, abandon bool) error {
	pending = a.pendingRequest(c, pending)
	if abandon {
		return a.handleAppError(c, a.Apps.Abandon(c.Request.Context(), pending))
	}
	next, err := a.Apps.Resume(c.Request.Context(), a.sessionToken(c.Request), pending)
	return a.continueAuthorization(c, next, err)
}

// continueAuthorization takes the browser to the application, or to a sign-in and back to the request.
func (a *server) continueAuthorization(c *gin.Context, next apps.AuthorizeResult, err error) error {
	switch {
	case err != nil:
		return a.handleAppError(c, err)
	case next.Location != "":
		return redirectExternal(c, next.Location)
	case next.AccountChoice != nil:
		return a.renderAccountChooser(c, next)
	}
	return redirect(c, a.signInURL(next.Target, a.resumeURL(c, next.Request)))
}

// resumeURL is the address at which a request goes on.
func (a *server) resumeURL(c *gin.Context, request string) string {
	if !a.Apps.IsUpgrading(c.Request.Context()) {
		return resumePath + request
	}
	name := seal.RandomText(9)
	a.setCookie(c, a.cookieName(requestCookie+name), request, apps.RequestLifetime)
	return resumePath + name
}

// pendingRequest returns an application's request of which an address has the whole or, from v0.2, the name.
func (a *server) pendingRequest(c *gin.Context, text string) string {
	if len(text) > maxRequestName {
		return text
	}
	return cookieValue(c.Request, a.cookieName(requestCookie+text))
}

// redirectPostToGet makes a GET of a POST that another site may send (OpenID Connect Core §3.1.2.1, RP-Initiated Logout §2): a browser
// brings its session cookie only to the former.
func (a *server) redirectPostToGet(path string) handler {
	return func(c *gin.Context) error {
		if err := c.Request.ParseForm(); err != nil || len(c.Request.PostForm.Encode()) > maxRedirectQuery {
			return a.handleAppError(c, &authserver.Error{Code: authserver.CodeInvalidRequest, Detail: "the form cannot be read, or is too large"})
		}
		return redirect(c, path+"?"+c.Request.PostForm.Encode())
	}
}

const maxRedirectQuery = 16 << 10 // bytes, half of what a request's head may have

// redirectExternal sends the browser to an application.
func redirectExternal(c *gin.Context, location string) error {
	c.Writer.Header().Set("Location", location)
	c.Writer.WriteHeader(http.StatusSeeOther)
	c.Writer.WriteHeaderNow()
	return nil
}

// handleAppError takes an error to the application where that is known to be its own address, and else to the person (RFC 6749
// §4.1.2.1).
func (a *server) handleAppError(c *gin.Context, err error) error {
	authErr, ok := errors.AsType[*authserver.Error](err)
	if !ok {
		if directory.KindOf(err) == directory.KindUnavailable {
			return a.renderUnavailable(c, true)
		}
		return err
	}
	telemetry.EventFrom(c.Request.Context()).SetError(string(authErr.Code))
	if authErr.Redirect != "" {
		return redirectExternal(c, authErr.Redirect)
	}
	return a.render(c, http.StatusBadRequest, ui.Message{
		Frame: a.frame("Cannot continue"), Tone: ui.ToneTrouble, Heading: "The application sent an invalid request",
		Text: ui.ToSentence(authErr.Detail), Advice: "Go back to the application and try again. If it happens again, contact its support.",
		Action: "Your applications", Link: "/",
		Reference: c.Writer.Header().Get("X-Request-Id"),
	})
}

// getAppLogout answers GET /oidc/logout: it ends the session where an ID token of that session confirms the wish, and asks
// otherwise.
func (a *server) getAppLogout(c *gin.Context) error {
	values, err := url.ParseQuery(c.Request.URL.RawQuery)
	if err != nil {
		return a.handleAppError(c, &authserver.Error{Code: authserver.CodeInvalidRequest, Detail: "the address cannot be read"})
	}
	logout, err := a.Apps.Logout(c.Request.Context(), a.sessionToken(c.Request), values)
	if err != nil {
		return a.handleAppError(c, err)
	}
	if !logout.NeedsConfirmation {
		return a.signOut(c, logout)
	}
	if !logout.OtherSession {
		_, _ = a.currentUser(c) // whose brand the page has
	}
	page := ui.LeaveApplication{
		Frame: a.frame("Sign out"), Name: logout.DisplayName, Application: logout.Application, Elsewhere: logout.OtherSession, Action: apps.PathLogout,
		Hidden: []ui.Field{{Name: fieldConfirm, Value: "yes"}},
	}
	app, err := a.findApplication(c, func(place *apps.Link) bool { return string(place.Application) == logout.Parameters.Get("client_id") })
	if err != nil {
		return a.renderUnavailable(c, true)
	}
	page.Back = app.URL
	for _, name := range slices.Sorted(maps.Keys(logout.Parameters)) {
		page.Hidden = append(page.Hidden, ui.Field{Name: name, Value: logout.Parameters.Get(name)})
	}
	return a.render(c, http.StatusOK, page)
}

// postAppLogout answers POST /oidc/logout: the answer to our question, or an application's request as a form.
func (a *server) postAppLogout(c *gin.Context) error {
	if err := c.Request.ParseForm(); err != nil || !c.Request.PostForm.Has(fieldConfirm) {
		return a.redirectPostToGet(apps.PathLogout)(c)
	}
	if !a.isSameOrigin(c.Request) {
		return a.rejectCrossOriginForm(c)
	}
	logout, err := a.Apps.ConfirmLogout(c.Request.Context(), a.sessionToken(c.Request), c.Request.PostForm)
	switch {
	case err != nil:
		return a.handleAppError(c, err)
	case !logout.OtherSession:
		return a.signOut(c, logout)
	case logout.Location != "":
		return redirectExternal(c, logout.Location)
	}
	// The usual page would say that this browser is signed out, although it may have another person's session.
	return a.render(c, http.StatusOK, ui.Message{
		Frame: a.frame("Signed out"), Tone: ui.ToneCalm, Heading: "The application’s session has ended",
		Text: "Anybody who is signed in to this browser stays signed in.", Action: "Your applications", Link: "/",
	})
}

// postLogoutURL returns where an application wants a browser that is back from its provider's logout; empty: nowhere.
func (a *server) postLogoutURL(c *gin.Context) string {
	value := cookieValue(c.Request, a.cookieName(postLogoutCookie))
	if value == "" || a.Apps == nil {
		return ""
	}
	return a.Apps.ResumeLogout(c.Request.Context(), value)
}
