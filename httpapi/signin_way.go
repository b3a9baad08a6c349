package httpapi

import (
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/internal/ui"
	"domicile/oidc"
	"domicile/oidc/apps"
)

// Where a person is going travels in the addresses and forms of our own pages (return_to), an application's sealed request
// included, so that a page may wait for days. Only the identity provider's pages do not carry it: for that part of the way a long
// one waits in a cookie that browsers send to one address alone, and a short one leads there. Whatever becomes of that cookie, the
// short one still names the application.
const (
	pathBack           = "/login/back/"
	returnCookie       = "domicile_way"
	returnCookieMaxAge = 24 * time.Hour
	maxShortReturnURL  = 120 // characters of a way that goes to the provider and back as it is

	fieldApp = "app"
)

// returnURL is a way back as it goes to an identity provider.
type returnURL struct {
	short string
	long  string // waits in the cookie of short; empty: short is all of it
}

// shortenReturnURL makes a way that may be long one that can go to a provider.
func (a *server) shortenReturnURL(c *gin.Context, returnTo string) returnURL {
	returnTo = oidc.SanitizeReturnTo(returnTo)
	if len(returnTo) <= maxShortReturnURL || a.Apps == nil || a.Apps.IsUpgrading(c.Request.Context()) {
		return returnURL{short: returnTo}
	}
	query := url.Values{}
	id, demand := a.pendingApplication(c, returnTo)
	for name, value := range map[string]string{fieldApp: string(id), "prompt": promptParam(demand), "max_age": maxAgeParam(demand)} {
		if value != "" {
			query.Set(name, value)
		}
	}
	return returnURL{short: strings.TrimSuffix(pathBack+seal.RandomText(9)+"?"+query.Encode(), "?"), long: returnTo}
}

func promptParam(demand oidc.AuthRequirements) string {
	switch {
	case demand.Login:
		return "login"
	case demand.Select:
		return "select_account"
	}
	return ""
}

func maxAgeParam(demand oidc.AuthRequirements) string {
	if demand.MaxAge == 0 {
		return ""
	}
	return strconv.FormatInt(demand.MaxAge, 10)
}

// pendingApplication says for which application's request a sign-in is that leads to returnTo, and what that request wants of it; nothing
// where it is for none. Nobody gains by changing a short way: what the sign-in was is judged by the request itself.
func (a *server) pendingApplication(c *gin.Context, returnTo string) (directory.ApplicationID, oidc.AuthRequirements) {
	if a.Apps == nil {
		return "", oidc.AuthRequirements{}
	}
	if pending, ok := strings.CutPrefix(returnTo, resumePath); ok {
		id, demand := a.Apps.InspectRequest(a.pendingRequest(c, pending))
		return id, oidc.AuthRequirements(demand)
	}
	return parseShortReturnURL(returnTo)
}

// parseShortReturnURL reads what shorten wrote.
func parseShortReturnURL(short string) (directory.ApplicationID, oidc.AuthRequirements) {
	address, text, _ := strings.Cut(short, "?")
	query, err := url.ParseQuery(text)
	if err != nil || !strings.HasPrefix(address, pathBack) {
		return "", oidc.AuthRequirements{}
	}
	age, _ := strconv.ParseInt(query.Get("max_age"), 10, 64)
	return directory.ApplicationID(query.Get(fieldApp)), oidc.AuthRequirements{
		Login: query.Get("prompt") == "login", Select: query.Get("prompt") == "select_account", MaxAge: max(age, 0),
	}
}

// cookieEscaper escapes what a cookie's value cannot have of a way; to somebody who reads an address both are the same.
var cookieEscaper = strings.NewReplacer(`"`, "%22", ";", "%3B", ",", "%2C")

// setReturnCookie leaves the long part of a way with the browser, or takes it away again.
func (a *server) setReturnCookie(c *gin.Context, short, long string) {
	path, _, _ := strings.Cut(short, "?")
	cookie := &http.Cookie{
		Name: a.returnCookieName(), Value: cookieEscaper.Replace(long), Path: path, MaxAge: int(returnCookieMaxAge.Seconds()),
		Secure: !a.Dev, HttpOnly: true, SameSite: http.SameSiteLaxMode,
	}
	if long == "" {
		cookie.MaxAge = -1
	}
	http.SetCookie(c.Writer, cookie)
}

// returnCookieName has no __Host- prefix, with which a cookie is sent everywhere. Another host of the domain could plant one: it would say
// no more than a link to us can.
func (a *server) returnCookieName() string {
	if a.Dev {
		return returnCookie
	}
	return "__Secure-" + returnCookie
}

// followReturnURL answers GET /login/back/:id: on with the way that waits there or, where it is gone, to its application.
func (a *server) followReturnURL(c *gin.Context) error {
	long := oidc.SanitizeReturnTo(cookieValue(c.Request, a.returnCookieName()))
	if long == "/" {
		id, _ := a.pendingApplication(c, c.Request.URL.RequestURI())
		return a.restartApplication(c, id)
	}
	a.setReturnCookie(c, c.Request.URL.Path, "")
	if c.Request.URL.Query().Has(fieldAbandon) {
		if back := abandonURL(long); back != "" {
			long = back
		}
	}
	return redirect(c, long)
}

// abandonURL leads from a sign-in that came to nothing back to the application that wanted it, to tell it so; empty where it was for
// nobody's request.
func abandonURL(returnTo string) string {
	if !strings.HasPrefix(returnTo, resumePath) && !strings.HasPrefix(returnTo, pathBack) {
		return ""
	}
	separator := "?"
	if strings.Contains(returnTo, "?") {
		separator = "&"
	}
	return returnTo + separator + fieldAbandon + "=yes"
}

// restartApplication leads to where an application begins, because what the person was doing there is lost.
func (a *server) restartApplication(c *gin.Context, id directory.ApplicationID) error {
	app, err := a.findApplication(c, func(place *apps.Link) bool { return place.Application == id })
	switch {
	case err != nil:
		return a.renderUnavailable(c, true)
	case app.URL == "":
		return redirect(c, "/")
	case app.Registered:
		return redirectExternal(c, app.URL)
	}
	return a.render(c, http.StatusOK, ui.Message{
		Frame: a.frame("Continue"), Tone: ui.ToneCalm, Heading: "Continue in the application",
		Text: "This sign-in was already completed, or took too long. Start again in the application.", Action: "Continue", Link: app.URL,
	})
}

// findApplication finds the first application that is meant; a place without an address where there is none.
func (a *server) findApplication(c *gin.Context, match func(*apps.Link) bool) (apps.Link, error) {
	if a.Apps == nil {
		return apps.Link{}, nil
	}
	applications, err := a.Apps.Links(c.Request.Context())
	for i := range applications {
		if match(&applications[i]) {
			return applications[i], nil
		}
	}
	return apps.Link{}, err
}

// redirectAfterSignIn ends a sign-in where the person was going; somebody who came for nothing in particular, from the tile of an identity provider
// say, goes to the default application.
func (a *server) redirectAfterSignIn(c *gin.Context, returnTo string) error {
	if returnTo = oidc.SanitizeReturnTo(returnTo); returnTo == "/" {
		// Where it cannot be known, our own page has the applications too.
		if app, err := a.findApplication(c, func(place *apps.Link) bool { return place.Default }); err == nil && app.URL != "" {
			return redirectExternal(c, app.URL)
		}
	}
	return redirect(c, returnTo)
}

// resumeIfSignedIn sends a browser on whose session does for what it is waiting for: another tab has signed in meanwhile, say.
func (a *server) resumeIfSignedIn(c *gin.Context, returnTo string) (redirected bool) {
	session := a.sessionToken(c.Request)
	if session == "" || a.Apps == nil {
		return false
	}
	if pending, ok := strings.CutPrefix(returnTo, resumePath); ok {
		next, err := a.Apps.Resume(c.Request.Context(), session, a.pendingRequest(c, pending))
		return err == nil && next.Location != "" && redirectExternal(c, next.Location) == nil
	}
	return strings.HasPrefix(returnTo, apps.PathStart+"?") && a.isSignedIn(c) && redirect(c, oidc.SanitizeReturnTo(returnTo)) == nil
}
