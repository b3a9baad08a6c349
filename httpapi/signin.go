package httpapi

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"domicile/fsm/directory"
	"domicile/httpapi/limit"
	"domicile/httpapi/refusals"
	"domicile/internal/telemetry"
	"domicile/internal/ui"
	"domicile/oidc"
)

const (
	pathLogin    = "/login"
	pathStart    = "/login/start"
	pathInitiate = "/login/initiate/"
	pathLogout   = "/logout"
	pathCallback = "/signin-oidc"
	regionCookie = "domicile_region"
	fieldAnother = "another" // account than the one that the provider chose
	fieldRegion  = "region"
	maxTyped     = 500
	regionMaxAge = 365 * 24 * time.Hour
)

// login answers GET /login: in which region, and who. Identity providers are given this address too, to begin a sign-in at:
// then it names an issuer.
func (a *server) login(c *gin.Context) error {
	if c.Request.URL.Query().Has(fieldIssuer) {
		return a.initiate(c)
	}
	if a.goOn(c, c.Query("return_to")) {
		return nil
	}
	notice := ""
	if c.Query(fieldUnknown) != "" {
		notice = noticeNotHere
	}
	return a.show(c, http.StatusOK, a.loginPage(c, notice))
}

// loginPage asks for an address; the notice is one of our own sentences.
func (a *server) loginPage(c *gin.Context, notice string) ui.Login {
	return a.loginPageTo(c, notice, c.Request.FormValue("return_to"))
}

// loginPageTo is loginPage for a sign-in that leads to returnTo.
func (a *server) loginPageTo(c *gin.Context, notice, returnTo string) ui.Login {
	page := ui.Login{
		Frame: a.frame("Sign in"), Regions: a.regionLinks(c, "", returnTo), Remembered: a.remembered(c), Notice: notice,
	}
	if target := oidc.ReturnTo(returnTo); target != "/" {
		page.ReturnTo = target
	}
	if hint := c.Query(fieldHint); directory.EmailDomain(typedAddress(hint)) != "" {
		page.Email = directory.Cut(hint, maxTyped)
	}
	if typed := c.Request.PostForm.Get("email"); typed != "" { // to be mended, not typed again
		page.Email = directory.Cut(typed, maxTyped)
	}
	page.Local, page.Back, page.Self = a.localLink("", page.ReturnTo), wayBack(page.ReturnTo), toward(pathLogin, page.ReturnTo)
	return page
}

// loginOrganization answers GET /login/:slug: an organization's own link, where nobody has to type an address.
func (a *server) loginOrganization(c *gin.Context) error {
	slug := c.Param("slug")
	organization, ok, err := a.SignIn.Organization(c.Request.Context(), slug)
	switch {
	case err != nil:
		return a.unavailable(c, true)
	case !ok:
		return a.show(c, http.StatusNotFound, a.loginPage(c, noticeUnknownOrganization))
	}
	page := a.loginPage(c, "")
	page.Regions = a.regionLinks(c, "/"+organization.Slug, page.ReturnTo)
	page.Organization, page.Slug, page.Plain = organization.Name, organization.Slug, toward(pathLogin, page.ReturnTo)
	page.Self = toward(pathLogin+"/"+organization.Slug, page.ReturnTo)
	page.Local = a.localLink(organization.Slug, page.ReturnTo)
	return a.show(c, http.StatusOK, page)
}

// regionLinks lists the regions. Each other region leads to the application that waits at returnTo, or else to the same page over
// there. Nothing that was asked for here goes with it.
func (a *server) regionLinks(c *gin.Context, path, returnTo string) []ui.Region {
	links := make([]ui.Region, 0, len(a.Regions))
	for _, region := range a.Regions {
		link := cmp.Or(a.beginsIn(c, region, returnTo), region.LoginURL+path)
		links = append(links, ui.Region{ID: region.ID, Name: region.Name, URL: link, Current: region.ID == a.Region.ID})
	}
	return links
}

// remembered reports whether this browser signed in here before. The cookie holds the region's id and nothing else.
func (a *server) remembered(c *gin.Context) bool {
	cookie, err := c.Request.Cookie(a.cookieName(regionCookie))
	return err == nil && cookie.Value == a.Region.ID
}

// startSignIn answers POST /login/start: on to the identity provider.
func (a *server) startSignIn(c *gin.Context) error {
	if !a.sameOrigin(c.Request) {
		return a.refuseForm(c)
	}
	if err := c.Request.ParseForm(); err != nil {
		return directory.Errorf(directory.KindInvalid, "", "the form cannot be read, or is too large")
	}
	form := c.Request.PostForm
	if id := form.Get(fieldRegion); id != "" {
		return a.moveTo(c, id, form.Get("email"), form.Get("return_to"))
	}
	request := oidc.StartRequest{
		Email:            typedAddress(form.Get("email")),
		OrganizationSlug: a.typedOrganization(c, form.Get("organization"), false),
		Connection:       directory.ConnectionID(form.Get("connection")),
		ReturnTo:         form.Get("return_to"),
		Cookies:          c.Request.Cookies(),
	}
	request.Demand = oidc.Demand{Login: form.Get(fieldAnother) == "login", Select: form.Has(fieldAnother)}
	if !request.Demand.Select && a.isAlready(c, request) && a.goOn(c, request.ReturnTo) {
		return nil
	}
	return a.begin(c, request)
}

// moveTo sends the browser to another region: by way of the application that waits at returnTo, or else to the sign-in page, with
// the address that was typed here, which the person would type there next.
func (a *server) moveTo(c *gin.Context, id, typed, returnTo string) error {
	for _, region := range a.Regions {
		if region.ID != id {
			continue
		}
		if link := a.beginsIn(c, region, returnTo); link != "" {
			return leave(c, link)
		}
		query := ""
		if email := typedAddress(typed); directory.EmailDomain(email) != "" {
			query = "?" + url.Values{fieldHint: {email}}.Encode()
		}
		return leave(c, region.LoginURL+query)
	}
	return redirect(c, pathLogin)
}

// isAlready reports whether the person who wants to sign in is signed in: in another tab, since this one showed its form.
func (a *server) isAlready(c *gin.Context, request oidc.StartRequest) bool {
	who, err := a.who(c)
	if err != nil {
		return false
	}
	email := directory.Fold(request.Email)
	return email == "" && (request.OrganizationSlug == "" || request.OrganizationSlug == who.Organization.Slug) ||
		email != "" && (email == who.User.Email() || email == directory.Fold(who.User.UserName))
}

// begin sends the browser to the identity provider, or says why not.
func (a *server) begin(c *gin.Context, request oidc.StartRequest) error {
	if err := a.toProvider(c, request); err != nil {
		return a.refuseSignIn(c, err, request)
	}
	return nil
}

// toProvider sends the browser to the identity provider; with an error it has answered nothing.
func (a *server) toProvider(c *gin.Context, request oidc.StartRequest) error {
	way := a.shorten(c, request.ReturnTo)
	_, demand := a.waiting(c, request.ReturnTo)
	demand.Login, demand.Select = demand.Login || request.Demand.Login, demand.Select || request.Demand.Select
	request.Demand = demand
	request.UserAgent, request.Address = c.Request.UserAgent(), c.ClientIP()
	start := request
	start.ReturnTo, start.Beside = way.short, len(way.long)
	redirect, err := a.SignIn.Start(c.Request.Context(), start)
	if err != nil {
		return err
	}
	for _, name := range redirect.Drop {
		a.dropCookie(c, name)
	}
	if way.long != "" {
		a.setWay(c, way.short, way.long)
	}
	a.setTransaction(c, redirect)
	a.setCookie(c, a.cookieName(regionCookie), a.Region.ID, regionMaxAge)
	c.Redirect(http.StatusSeeOther, redirect.URL)
	return nil
}

// finishSignIn answers GET and POST /signin-oidc/:connection, and /signin-oidc for the connections that share it: what the
// identity provider sent back. A POST comes from another site by design (OAuth 2.0 Form Post Response Mode); the
// sign-in transaction's cookie guards it.
func (a *server) finishSignIn(c *gin.Context) error {
	switch {
	case c.Request.Method == http.MethodHead: // looking must not use up the code
		return statusRefusal(http.StatusMethodNotAllowed)
	case isAhead(c.Request): // nor must a browser that only guesses that the person will come here; it asks again then
		return &refusal{status: http.StatusTooEarly, title: http.StatusText(http.StatusTooEarly), detail: "come again with the person"}
	}
	if wait := a.Limiter.Spent(c.ClientIP(), limit.Failure); wait > 0 { // the provider is not asked in vain
		return tooMany(wait, "too many sign-ins from your network have failed; wait a little and try again")
	}
	values := url.Values{} // refused by the service, which counts it
	if err := c.Request.ParseForm(); err == nil {
		values = c.Request.Form
	}
	if c.Request.Method == http.MethodPost && a.comesBare(c.Request, values) {
		return redirect(c, c.Request.URL.EscapedPath()+"?"+values.Encode())
	}
	connection := directory.ConnectionID(c.Param("connection"))
	callback := oidc.Callback{
		Connection: connection, Values: values, Cookies: c.Request.Cookies(),
		UserAgent: c.Request.UserAgent(), Address: c.ClientIP(),
	}
	if name, ok := a.SignIn.TrialOf(callback); ok {
		return a.finishTrial(c, name, callback)
	}
	done, err := a.SignIn.Finish(c.Request.Context(), callback)
	if err != nil {
		a.refuseCallback(c, err, values)
		return a.startOver(c, err, connection)
	}
	a.dropCookie(c, done.TransactionCookie)
	a.dropCookies(c, a.visitCookie())
	a.setCookie(c, a.SignIn.SessionCookie(), done.SessionToken.Reveal(), done.Lifetime)
	a.keepHint(c, done)
	return a.arrive(c, done.ReturnTo)
}

// isAhead reports whether a browser fetches a page before anybody wants to see it (Fetch, Sec-Purpose).
func isAhead(r *http.Request) bool {
	return strings.HasPrefix(r.Header.Get("Sec-Purpose"), "prefetch")
}

// comesBare reports whether a form of the provider's page came without the cookie of its sign-in, and may be asked for again with GET.
// To a form of another site browsers add only cookies with SameSite=None, which development without encryption cannot set, and a
// second form comes after the first has used the cookie up: then the others tell who is signed in. Tokens stay out of addresses.
func (a *server) comesBare(r *http.Request, values url.Values) bool {
	return !hasCookie(r, a.SignIn.TransactionCookie(values)) && values.Get("state") != "" &&
		!values.Has("id_token") && !values.Has("access_token") && len(values.Encode()) <= maxRepeated
}

// startOver answers a callback that signed nobody in: where the sign-in was only lost, or came twice, the person goes on, by a new
// attempt if need be, which the provider answers by itself; all others are told.
func (a *server) startOver(c *gin.Context, err error, connection directory.ConnectionID) error {
	refusal, ok := errors.AsType[*oidc.Refusal](err)
	if !ok {
		return err
	}
	_, demand := a.waiting(c, refusal.ReturnTo)
	switch {
	case refusals.ComesAgain(refusal) && demand == (oidc.Demand{}) && a.signedIn(c):
		return redirect(c, oidc.ReturnTo(refusal.ReturnTo))
	case refusal.Again != nil:
		again := *refusal.Again
		again.Cookies = c.Request.Cookies()
		if a.toProvider(c, again) == nil {
			return nil
		}
	}
	return a.refuseSignIn(c, err, oidc.StartRequest{Connection: connection})
}

// refuseCallback deletes the cookie of a sign-in that finishes nothing any more, and counts the failure. Where we are the ones
// who could not, and the code is still unused, the same callback may come again.
func (a *server) refuseCallback(c *gin.Context, err error, values url.Values) {
	refusal, _ := errors.AsType[*oidc.Refusal](err)
	ours := directory.KindOf(err) == directory.KindUnavailable
	if ours && (refusal == nil || !refusal.Spent) {
		return
	}
	if name := a.SignIn.TransactionCookie(values); hasCookie(c.Request, name) {
		a.dropCookie(c, name)
	}
	if !ours {
		a.Limiter.Charge(c.ClientIP(), limit.Failure)
	}
}

// signedIn reports whether this browser has a session that this node knows to be open.
func (a *server) signedIn(c *gin.Context) bool {
	token := a.sessionToken(c.Request)
	if token == "" {
		return false
	}
	_, err := a.SignIn.Resolve(c.Request.Context(), token)
	return err == nil
}

// refuseSignIn shows why nobody was signed in: a fixed text by class of reason, and a reference.
func (a *server) refuseSignIn(c *gin.Context, err error, request oidc.StartRequest) error {
	refusal, ok := errors.AsType[*oidc.Refusal](err)
	if !ok {
		return err
	}
	telemetry.EventFrom(c.Request.Context()).SetError(string(refusal.Reason))
	class := refusal.Reason.Class()
	if class == oidc.ClassUnknown {
		notice := noticeUnknownAddress
		if request.OrganizationSlug != "" {
			notice = noticeUnknownOrganization
		}
		return a.show(c, http.StatusNotFound, a.loginPageTo(c, notice, request.ReturnTo))
	}
	about(c, cmp.Or(string(refusal.Connection), string(request.Connection), request.OrganizationSlug, directory.EmailDomain(request.Email)))
	said := refusals.OfSignIn(refusal)
	page := said.Message
	page.Frame = a.frame(page.Heading)
	page.Reference = refusal.Reference
	returnTo := oidc.ReturnTo(cmp.Or(refusal.ReturnTo, request.ReturnTo))
	page.Back = wayBack(returnTo)
	if page.Link == "" {
		page.Link = pathLogin + harmless(url.Values{"return_to": {returnTo}})
		connection := string(cmp.Or(request.Connection, refusal.Connection))
		page.ReturnTo = returnTo
		if class != oidc.ClassInvalid && class != oidc.ClassNotProvisioned {
			page.Retry = connection
		}
		if refusals.AnotherMay(refusal) {
			page.Another, page.Login = connection, refusal.Chosen
		}
	}
	if said.Status == http.StatusServiceUnavailable {
		c.Writer.Header().Set("Retry-After", retryPage)
	}
	return a.show(c, said.Status, page)
}
