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

// The return URL is the page to open after sign-in. It may include an application's sealed request. Our links and forms
// carry the URL in the return_to parameter, so a sign-in page still works after being open for days.
//
// A long return URL cannot be passed through the identity provider, so a short URL is passed instead. The long URL is
// stored in a cookie that is scoped to the short URL's path. If the cookie is lost, the short URL still identifies the
// application.
const (
	pathBack           = "/login/back/"
	returnCookie       = "domicile_way"
	returnCookieMaxAge = 24 * time.Hour
	maxShortReturnURL  = 120 // return URLs up to this length are passed through the identity provider unchanged

	fieldApp = "app"
)

// returnURL is the page to open after sign-in, shortened if necessary so that it can be passed through the identity
// provider.
type returnURL struct {
	short string
	long  string // the full URL, which is stored in a cookie; empty if the URL was not shortened
}

// shortenReturnURL converts returnTo to a form that is short enough to pass through the identity provider.
func (srv *server) shortenReturnURL(returnTo string) returnURL {
	returnTo = oidc.SanitizeReturnURL(returnTo)
	if len(returnTo) <= maxShortReturnURL || srv.Apps == nil {
		return returnURL{short: returnTo}
	}
	query := url.Values{}
	id, demand := srv.findPendingApplication(returnTo)
	for name, value := range map[string]string{
		fieldApp: string(id), "prompt": promptParam(demand), "max_age": maxAgeParam(demand),
	} {
		if value != "" {
			query.Set(name, value)
		}
	}
	return returnURL{short: strings.TrimSuffix(pathBack+seal.RandomText(9)+"?"+query.Encode(), "?"), long: returnTo}
}

func promptParam(demand oidc.AuthRequirements) string {
	switch {
	case demand.ForceLogin:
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

// findPendingApplication returns the application ID and sign-in requirements from the pending authorization request in
// returnTo. It returns zero values if no request is pending. A user could tamper with a shortened return URL, but this
// is harmless because the sign-in is later checked against the sealed request.
func (srv *server) findPendingApplication(returnTo string) (directory.ApplicationID, oidc.AuthRequirements) {
	if srv.Apps == nil {
		return "", oidc.AuthRequirements{}
	}
	if pending, ok := strings.CutPrefix(returnTo, resumePath); ok {
		id, demand := srv.Apps.InspectRequest(pending)
		return id, oidc.AuthRequirements(demand)
	}
	return parseShortReturnURL(returnTo)
}

// parseShortReturnURL parses a URL that shortenReturnURL generated.
func parseShortReturnURL(short string) (directory.ApplicationID, oidc.AuthRequirements) {
	address, text, _ := strings.Cut(short, "?")
	query, err := url.ParseQuery(text)
	if err != nil || !strings.HasPrefix(address, pathBack) {
		return "", oidc.AuthRequirements{}
	}
	age, _ := strconv.ParseInt(query.Get("max_age"), 10, 64)
	return directory.ApplicationID(query.Get(fieldApp)), oidc.AuthRequirements{
		ForceLogin: query.Get("prompt") == "login", Select: query.Get("prompt") == "select_account", MaxAge: max(age, 0),
	}
}

// cookieEscaper percent-encodes the characters of a URL that are not allowed in a cookie value. The escaped URL is
// equivalent to the original.
var cookieEscaper = strings.NewReplacer(`"`, "%22", ";", "%3B", ",", "%2C")

// setReturnCookie stores the long return URL in a cookie that is scoped to the path of the short URL. If the long URL
// is empty, it deletes the cookie.
func (srv *server) setReturnCookie(c *gin.Context, short, long string) {
	path, _, _ := strings.Cut(short, "?")
	cookie := &http.Cookie{
		Name: srv.returnCookieName(), Value: cookieEscaper.Replace(long), Path: path, MaxAge: int(returnCookieMaxAge.Seconds()),
		Secure: !srv.Dev, HttpOnly: true, SameSite: http.SameSiteLaxMode,
	}
	if long == "" {
		cookie.MaxAge = -1
	}
	http.SetCookie(c.Writer, cookie)
}

// returnCookieName returns the name of the cookie that holds the return URL. The name cannot use the __Host- prefix,
// which requires the path "/". Another host in the same domain could therefore set the cookie. This is harmless,
// because that host could already choose a return URL by linking to our sign-in page.
func (srv *server) returnCookieName() string {
	if srv.Dev {
		return returnCookie
	}
	return "__Secure-" + returnCookie
}

// followReturnURL handles GET /login/back/:id. It redirects to the long return URL in the cookie, or to the application
// if the cookie is missing.
func (srv *server) followReturnURL(c *gin.Context) error {
	long := oidc.SanitizeReturnURL(cookieValue(c.Request, srv.returnCookieName()))
	if long == "/" {
		id, _ := srv.findPendingApplication(c.Request.URL.RequestURI())
		return srv.redirectToAppStartPage(c, id)
	}
	srv.setReturnCookie(c, c.Request.URL.Path, "")
	if c.Request.URL.Query().Has(fieldAbandon) {
		if back := signInCancellationURL(long); back != "" {
			long = back
		}
	}
	return redirect(c, long)
}

// signInCancellationURL returns a URL that cancels the sign-in and notifies the requesting application. It returns "" if no
// application requested the sign-in.
func signInCancellationURL(returnTo string) string {
	if !strings.HasPrefix(returnTo, resumePath) && !strings.HasPrefix(returnTo, pathBack) {
		return ""
	}
	separator := "?"
	if strings.Contains(returnTo, "?") {
		separator = "&"
	}
	return returnTo + separator + fieldAbandon + "=yes"
}

// redirectToAppStartPage redirects the user to an application's start page. It is used when the original authorization
// request has been lost.
func (srv *server) redirectToAppStartPage(c *gin.Context, id directory.ApplicationID) error {
	app, err := srv.findApplication(c, "", func(link *apps.ApplicationLink) bool { return link.Application == id })
	switch {
	case err != nil:
		return srv.renderUnavailable(c, true)
	case app.URL == "":
		return redirect(c, "/")
	case app.Registered:
		return redirectToExternalURL(c, app.URL)
	}
	return srv.render(c, http.StatusOK, ui.Message{
		Frame:   srv.frame("Continue"),
		Tone:    ui.ToneCalm,
		Heading: "Continue in the application",
		Text:    "This sign-in has already been completed or has expired. Return to the application and start again.",
		Action:  "Continue",
		Link:    app.URL,
	})
}

// findApplication returns the first application for which match returns true, or the zero value if there is none. If an
// organization is given, the application must be available to it.
func (srv *server) findApplication(
	c *gin.Context, organization directory.OrganizationID, match func(*apps.ApplicationLink) bool,
) (apps.ApplicationLink, error) {
	if srv.Apps == nil {
		return apps.ApplicationLink{}, nil
	}
	applications, err := srv.Apps.ListApplicationLinks(c.Request.Context(), organization)
	for i := range applications {
		if match(&applications[i]) {
			return applications[i], nil
		}
	}
	return apps.ApplicationLink{}, err
}

// redirectAfterSignIn redirects to returnTo, or to the default application if the sign-in has no destination. For
// example, a sign-in from the identity provider's dashboard may have no destination.
// If there is no default application either, it redirects to the path that findHome returns.
func (srv *server) redirectAfterSignIn(
	c *gin.Context, organization directory.OrganizationID, returnTo string, findHome func() string,
) error {
	if returnTo = oidc.SanitizeReturnURL(returnTo); returnTo == "/" {
		// If the lookup fails, fall back to our home page, which also lists the applications.
		app, err := srv.findApplication(c, organization, func(link *apps.ApplicationLink) bool { return link.Default })
		if err == nil && app.URL != "" {
			return redirectToExternalURL(c, app.URL)
		}
		returnTo = findHome()
	}
	return redirect(c, returnTo)
}

// resumeIfSignedIn skips the sign-in if the browser's session already satisfies the pending request in returnTo. This
// can happen if the user has signed in from another tab. It reports whether it redirected the browser.
func (srv *server) resumeIfSignedIn(c *gin.Context, returnTo string) (redirected bool) {
	session := srv.sessionToken(c.Request)
	if session == "" || srv.Apps == nil {
		return false
	}
	if pending, ok := strings.CutPrefix(returnTo, resumePath); ok {
		next, err := srv.Apps.ResumeAuthorization(c.Request.Context(), session, pending)
		if err == nil && next.Confirmation != nil {
			return redirect(c, resumePath+next.Confirmation.Request) == nil
		}
		return err == nil && next.Location != "" && srv.sendAuthorizationResponse(c, next.Location, next.Form) == nil
	}
	return strings.HasPrefix(returnTo, apps.PathStart+"?") && srv.isSignedIn(c) &&
		redirect(c, oidc.SanitizeReturnURL(returnTo)) == nil
}
