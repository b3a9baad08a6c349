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
	pathLogin          = "/login"
	pathStart          = "/login/start"
	pathInitiate       = "/login/initiate/"
	pathLogout         = "/logout"
	pathCallback       = "/signin-oidc"
	regionCookie       = "domicile_region"
	fieldSwitchAccount = "another" // asks the identity provider to let the user choose a different account
	maxInputLength     = 500
	regionMaxAge       = 365 * 24 * time.Hour
)

// getLoginPage handles GET /login, which asks for the region and the email address. An identity provider can also start
// a sign-in here by passing its issuer URL as a query parameter.
func (srv *server) getLoginPage(c *gin.Context) error {
	if c.Request.URL.Query().Has(fieldChallenge) && srv.findProductLogin(c) != "" {
		return srv.resumeFromProduct(c)
	}
	if c.Request.URL.Query().Has(fieldIssuer) {
		return srv.startIdPInitiatedSignIn(c)
	}
	for _, region := range srv.Regions {
		if region.ID == c.Query(fieldAgentRegion) {
			return srv.renderAgentInWrongRegion(c, region.Name)
		}
	}
	if srv.resumeIfSignedIn(c, c.Query("return_to")) {
		return nil
	}
	if c.Query(fieldUnknown) != "" {
		return srv.render(c, http.StatusOK, srv.newLoginPage(c, noticeNotHere))
	}
	if page := srv.findProductLogin(c); page != "" {
		return srv.redirectToProduct(c, page)
	}
	return srv.render(c, http.StatusOK, srv.newLoginPage(c, ""))
}

// newLoginPage returns the page that asks for an email address. The notice must be a fixed string, never user input.
func (srv *server) newLoginPage(c *gin.Context, notice string) ui.SignIn {
	return srv.newLoginPageWithReturnTo(c, notice, c.Request.FormValue("return_to"))
}

// newLoginPageWithReturnTo is like newLoginPage, but takes the return path as an argument.
func (srv *server) newLoginPageWithReturnTo(c *gin.Context, notice, returnTo string) ui.SignIn {
	page := ui.SignIn{
		Frame:      srv.frame("Sign in"),
		Remembered: srv.hasRegionCookie(c),
		Notice:     notice,
	}
	if target := oidc.SanitizeReturnURL(returnTo); target != "/" {
		page.ReturnTo = target
	}
	if hint := c.Query(fieldHint); directory.EmailDomain(normalizeEmail(hint)) != "" {
		page.Email = directory.Truncate(hint, maxInputLength)
	}
	if email := c.Request.PostForm.Get("email"); email != "" { // keep the input so that the user can correct it
		page.Email = directory.Truncate(email, maxInputLength)
	}
	page.Regions = srv.regionLinks(c, loginHintQuery(page.Email), returnTo)
	page.LocalURL, page.BackURL, page.Self = srv.localSignInURL("",
		page.ReturnTo), signInCancellationURL(page.ReturnTo), appendReturnTo(pathLogin, page.ReturnTo)
	return page
}

// newLoginPageWithoutSSO returns the sign-in page for a request that matched no connection. It offers every way that could
// be right: another region, an email with a code or a guest's links, and the root user's page. It never looks up the address, so
// it does not reveal who has a user.
func (srv *server) newLoginPageWithoutSSO(c *gin.Context, request oidc.StartRequest) ui.SignIn {
	page := srv.newLoginPageWithReturnTo(c, noticeUnknownAddress, request.ReturnTo)
	if srv.Local != nil { // breakGlassURL would add the organization's brand, and so reveal that the address belongs to one.
		page.BreakGlassURL = appendReturnTo(breakGlassSignIn.path, page.ReturnTo)
	}
	switch {
	case request.OrganizationSlug != "":
		page.Notice = noticeUnknownOrganization
	case directory.EmailDomain(request.Email) != "" && srv.Local != nil && srv.Local.HasMailServer():
		page.EmailCodeAction, page.HasProductLogin = invitedSignIn.path+"/mail", srv.findProductLogin(c) != ""
	}
	return page
}

// getOrganizationLoginPage handles GET /login/:slug, an organization's own sign-in page. That page does not ask for an email
// address.
func (srv *server) getOrganizationLoginPage(c *gin.Context) error {
	slug := c.Param("slug")
	organization, ok, err := srv.SignIn.LookupOrganization(c.Request.Context(), slug)
	switch {
	case err != nil:
		return srv.renderUnavailable(c, true)
	case !ok:
		return srv.render(c, http.StatusNotFound, srv.newLoginPage(c, noticeUnknownOrganization))
	}
	page := srv.newLoginPage(c, "")
	page.Regions = srv.regionLinks(c, "/"+organization.Slug, page.ReturnTo)
	page.Organization, page.Slug, page.GenericURL = organization.Name, organization.Slug, appendReturnTo(pathLogin,
		page.ReturnTo)
	page.Self = organizationLoginURL(organization.Slug, page.Email, page.ReturnTo)
	page.LocalURL = srv.localSignInURL(organization.Slug, page.ReturnTo)
	for _, choice := range srv.SignIn.FindConnectionChoices(c.Request.Context(), organization.Slug, normalizeEmail(page.Email)) {
		page.Connections = append(page.Connections, ui.Connection{ID: string(choice.ID), Name: choice.Name})
	}
	return srv.render(c, http.StatusOK, page)
}

// organizationLoginURL returns the path of an organization's sign-in page. The address and the return URL may be empty.
func organizationLoginURL(slug, email, returnTo string) string {
	query := url.Values{"return_to": {returnTo}}
	if directory.EmailDomain(normalizeEmail(email)) != "" { // It selects the identity provider, and the page has no field to enter it again.
		query.Set(fieldHint, email)
	}
	return pathLogin + "/" + slug + buildSafeQuery(query)
}

// regionLinks returns a link to each region's sign-in page, with the given path or query appended. If returnTo refers to an
// application's pending request, the links point to the application instead, so that it can restart the sign-in.
func (srv *server) regionLinks(c *gin.Context, suffix, returnTo string) []ui.Region {
	links := make([]ui.Region, 0, len(srv.Regions))
	for _, region := range srv.Regions {
		link := cmp.Or(srv.agentRegionURL(c, region, returnTo), srv.appSignInURL(c, region, returnTo), region.LoginURL+suffix)
		links = append(links, ui.Region{ID: region.ID, Name: region.Name, URL: link, Current: region.ID == srv.Region.ID})
	}
	return links
}

// loginHintQuery returns the query that fills in an email address on a sign-in page. It returns "" for any other input, which
// could be a password.
func loginHintQuery(input string) string {
	email := normalizeEmail(input)
	if directory.EmailDomain(email) == "" {
		return ""
	}
	return "?" + url.Values{fieldHint: {email}}.Encode()
}

// hasRegionCookie reports whether this browser has signed in to this region before. The cookie contains only the
// region ID.
func (srv *server) hasRegionCookie(c *gin.Context) bool {
	cookie, err := c.Request.Cookie(srv.cookieName(regionCookie))
	return err == nil && cookie.Value == srv.Region.ID
}

// startSignIn handles POST /login/start, which redirects to the identity provider.
func (srv *server) startSignIn(c *gin.Context) error {
	if !srv.isSameOrigin(c.Request) {
		return srv.rejectCrossOriginForm(c)
	}
	if err := c.Request.ParseForm(); err != nil {
		return directory.Errorf(directory.KindInvalid, "", "the form data is malformed or too large")
	}
	form := c.Request.PostForm
	request := oidc.StartRequest{
		Email:            normalizeEmail(form.Get("email")),
		OrganizationSlug: srv.resolveSlug(c, form.Get("organization"), false),
		Connection:       directory.ConnectionID(form.Get("connection")),
		ReturnTo:         form.Get("return_to"),
		Cookies:          c.Request.Cookies(),
	}
	request.Requirements = oidc.AuthRequirements{
		ForceLogin: form.Get(fieldSwitchAccount) == "login", Select: form.Has(fieldSwitchAccount),
	}
	if !request.Requirements.Select && srv.isAlreadySignedIn(c, request) && srv.resumeIfSignedIn(c, request.ReturnTo) {
		return nil
	}
	return srv.chooseProviderAndSignIn(c, request)
}

// chooseProviderAndSignIn is like startProviderSignIn, but lets the user choose if the request fits several connections.
func (srv *server) chooseProviderAndSignIn(c *gin.Context, request oidc.StartRequest) error {
	namesOnlyOrganization := request.Connection == "" && request.OrganizationSlug != ""
	if namesOnlyOrganization && srv.SignIn.FindConnectionChoices(c.Request.Context(), request.OrganizationSlug, request.Email) != nil {
		return redirect(c, organizationLoginURL(request.OrganizationSlug, request.Email, request.ReturnTo))
	}
	return srv.startProviderSignIn(c, request)
}

// isAlreadySignedIn reports whether the user who is starting a sign-in already has a session in this browser. This
// happens if the user signed in from another tab after the form was loaded.
func (srv *server) isAlreadySignedIn(c *gin.Context, request oidc.StartRequest) bool {
	principal, err := srv.currentUser(c)
	if err != nil {
		return false
	}
	email := directory.Fold(request.Email)
	return email == "" && (request.OrganizationSlug == "" || request.OrganizationSlug == principal.Organization.Slug) ||
		email != "" && (email == principal.User.Email() || email == directory.Fold(principal.User.UserName))
}

// startProviderSignIn redirects the browser to the identity provider, or renders an error page.
func (srv *server) startProviderSignIn(c *gin.Context, request oidc.StartRequest) error {
	if err := srv.redirectToProvider(c, request); err != nil {
		return srv.renderSignInRefusal(c, err, request)
	}
	return nil
}

// redirectToProvider redirects the browser to the identity provider. If it returns an error, it has not written a
// response.
func (srv *server) redirectToProvider(c *gin.Context, request oidc.StartRequest) error {
	target := srv.shortenReturnURL(request.ReturnTo)
	_, demand := srv.findPendingApplication(request.ReturnTo)
	demand.ForceLogin = demand.ForceLogin || request.Requirements.ForceLogin
	demand.Select = demand.Select || request.Requirements.Select
	request.Requirements = demand
	request.UserAgent, request.Address = c.Request.UserAgent(), c.ClientIP()
	start := request
	start.ReturnTo, start.ExtraCookieBytes = target.short, len(target.long)
	redirect, err := srv.SignIn.StartSignIn(c.Request.Context(), start)
	if err != nil {
		srv.deleteCookiesIfSet(c, srv.SignIn.StartCountCookieName())
		return err
	}
	if redirect.StartCount != "" {
		srv.setTransactionCookie(c, oidc.Redirect{
			CookieName: srv.SignIn.StartCountCookieName(), CookieValue: redirect.StartCount, MaxAge: oidc.StartCountLifetime, CrossSite: true,
		})
	}
	for _, name := range redirect.Drop {
		srv.deleteCookie(c, name)
	}
	if target.long != "" {
		srv.setReturnCookie(c, target.short, target.long)
	}
	srv.setCookie(c, srv.cookieName(regionCookie), srv.Region.ID, regionMaxAge)
	return srv.sendToProvider(c, redirect)
}

// finishSignIn handles the identity provider's callback, which is a GET or POST to /signin-oidc/:connection, or to
// /signin-oidc if the connection uses the shared redirect URI. A POST callback is cross-site by design (OAuth 2.0 Form
// Post Response Mode), and is protected by the sign-in's transaction cookie.
func (srv *server) finishSignIn(c *gin.Context) error {
	if err := checkNavigation(c.Request); err != nil {
		return err
	}
	if err := srv.checkFailureLimit(c); err != nil { // check before contacting the identity provider
		return err
	}
	values := url.Values{} // if parsing fails, the empty values are rejected later and count as a failed sign-in
	if err := c.Request.ParseForm(); err == nil {
		values = c.Request.Form
	}
	if c.Request.Method == http.MethodPost && srv.shouldRetryAsGet(c.Request, values) {
		return redirect(c, c.Request.URL.EscapedPath()+"?"+values.Encode())
	}
	return srv.completeCallback(c, newCallback(c, values))
}

// checkNavigation rejects a request that must not consume a single-use URL, because the user would not see the response.
func checkNavigation(r *http.Request) error {
	switch {
	case r.Method == http.MethodHead:
		return routingError(http.StatusMethodNotAllowed)
	case isPrefetch(r): // The browser repeats the request on navigation.
		return &httpError{
			status: http.StatusTooEarly, title: http.StatusText(http.StatusTooEarly), detail: "this page cannot be prefetched",
		}
	}
	return nil
}

func (srv *server) checkFailureLimit(c *gin.Context) error {
	if wait := srv.Limiter.Peek(c.ClientIP(), limit.Failure); wait > 0 {
		return rateLimitError(wait, "too many failed sign-ins from your network; wait a moment and try again")
	}
	return nil
}

func newCallback(c *gin.Context, values url.Values) oidc.Callback {
	return oidc.Callback{
		Connection: directory.ConnectionID(c.Param("connection")), Values: values, Cookies: c.Request.Cookies(),
		UserAgent: c.Request.UserAgent(), Address: c.ClientIP(),
	}
}

// completeCallback finishes a sign-in or a test sign-in of either protocol, or a consent at Google.
func (srv *server) completeCallback(c *gin.Context, callback oidc.Callback) error {
	if name, ok := srv.SignIn.FindTestSignIn(callback); ok {
		return srv.finishTestSignIn(c, name, callback)
	}
	if page, ok := srv.SignIn.FindConsent(callback); ok {
		return srv.finishGoogleConsent(c, page, callback)
	}
	done, err := srv.SignIn.FinishSignIn(c.Request.Context(), callback)
	if err != nil {
		srv.recordCallbackFailure(c, err, callback.Values)
		return srv.handleFailedCallback(c, err, callback.Connection)
	}
	srv.deleteCookie(c, done.TransactionCookie)
	// A sign-in in another tab must see the new session in order to replace it. Once its cookie has SameSite=Lax, its response is
	// posted again with all cookies; see consumeSAMLResponse.
	for _, cookie := range srv.SignIn.FindPendingSAMLCookies(callback) {
		srv.setCookie(c, cookie.Name, cookie.Value, oidc.SAMLCookieLifetime)
	}
	if callback.IsDecodedSAMLResponse() { // Only now, because a person who gives up at the identity provider leaves its session as it was.
		srv.deleteCookiesIfSet(c, srv.SignIn.SignedOutCookieName())
	}
	srv.deleteCookiesIfSet(c, srv.linkCookieName(), srv.choiceCookieName())
	srv.setCookie(c, srv.SignIn.SessionCookieName(), done.SessionToken.Reveal(), done.Lifetime)
	srv.setLogoutHint(c, done)
	return srv.redirectAfterSignIn(c, done.Organization, done.ReturnTo, func() string { return "/" })
}

// isPrefetch reports whether r is a speculative request from the browser. See the Sec-Purpose header in the Fetch
// standard.
func isPrefetch(r *http.Request) bool {
	return strings.HasPrefix(r.Header.Get("Sec-Purpose"), "prefetch")
}

// shouldRetryAsGet reports whether a POST callback should be retried as a GET request because it lacks the transaction
// cookie.
//
// The cookie can be missing for two reasons. First, a cross-site POST includes only SameSite=None cookies, and
// development mode cannot set those over plain HTTP. Second, the form may have been posted twice. In that case, the GET
// request includes the session cookie if the user is already signed in.
//
// Forms that contain tokens are never retried, so that tokens do not appear in URLs.
func (srv *server) shouldRetryAsGet(r *http.Request, values url.Values) bool {
	return !hasCookie(r, srv.SignIn.TransactionCookieName(values)) && values.Get("state") != "" &&
		!values.Has("id_token") && !values.Has("access_token") && len(values.Encode()) <= maxRedirectQuery
}

// handleFailedCallback responds to a failed callback and recovers where possible. If the callback is a duplicate, the
// user keeps the existing session. If the sign-in state was lost, it starts a new sign-in, which the identity provider
// completes without prompting the user. For any other failure, it shows an error page.
func (srv *server) handleFailedCallback(c *gin.Context, err error, connection directory.ConnectionID) error {
	refusal, ok := errors.AsType[*oidc.Refusal](err)
	if !ok {
		return err
	}
	telemetry.EventFrom(c.Request.Context()).SetError(string(refusal.Reason))
	_, demand := srv.findPendingApplication(refusal.ReturnTo)
	switch {
	case refusals.IsPossibleDuplicateCallback(refusal) && demand == (oidc.AuthRequirements{}) && srv.isSignedIn(c):
		return redirect(c, oidc.SanitizeReturnURL(refusal.ReturnTo))
	case refusal.Retry != nil:
		retry := *refusal.Retry
		retry.Cookies = c.Request.Cookies()
		if srv.redirectToProvider(c, retry) == nil {
			return nil
		}
	}
	return srv.renderSignInRefusal(c, err, oidc.StartRequest{Connection: connection})
}

// recordCallbackFailure deletes the transaction cookie of a failed sign-in, and counts the failure against the client's
// rate limit.
//
// Failures caused by an unavailable region are not counted. After such a failure, the cookie is kept if the
// authorization code is still unused, so that the callback can be retried.
func (srv *server) recordCallbackFailure(c *gin.Context, err error, values url.Values) {
	refusal, _ := errors.AsType[*oidc.Refusal](err)
	unavailable := directory.KindOf(err) == directory.KindUnavailable
	if unavailable && (refusal == nil || !refusal.CodeUsed) {
		return
	}
	if name := srv.SignIn.TransactionCookieName(values); hasCookie(c.Request, name) {
		srv.deleteCookie(c, name)
	}
	if !unavailable && (refusal == nil || refusal.Reason != oidc.ReasonSAMLReauthenticate) {
		srv.Limiter.Charge(c.ClientIP(), limit.Failure)
	}
}

// isSignedIn reports whether the request has a valid session. It returns false if this node cannot check the session.
func (srv *server) isSignedIn(c *gin.Context) bool {
	token := srv.sessionToken(c.Request)
	if token == "" {
		return false
	}
	_, err := srv.SignIn.ResolveSession(c.Request.Context(), token)
	return err == nil
}

// renderSignInRefusal renders the page for a refused sign-in. The page shows a reference ID and a fixed message that
// depends on the class of the refusal.
func (srv *server) renderSignInRefusal(c *gin.Context, err error, request oidc.StartRequest) error {
	refusal, ok := errors.AsType[*oidc.Refusal](err)
	if !ok {
		return err
	}
	telemetry.EventFrom(c.Request.Context()).SetError(string(refusal.Reason))
	class := refusal.Reason.Class()
	if class == oidc.ClassUnknown {
		return srv.render(c, http.StatusNotFound, srv.newLoginPageWithoutSSO(c, request))
	}
	setBrandOrganization(c,
		cmp.Or(string(refusal.Connection), string(request.Connection), request.OrganizationSlug,
			directory.EmailDomain(request.Email)))
	response := refusals.SignInPage(refusal)
	page := response.Message
	page.Frame = srv.frame(page.Heading)
	page.Reference = cmp.Or(refusal.HoldReference, refusal.Reference)
	returnTo := oidc.SanitizeReturnURL(cmp.Or(refusal.ReturnTo, request.ReturnTo))
	page.BackURL = signInCancellationURL(returnTo)
	if class == oidc.ClassNotProvisioned || class == oidc.ClassHeld {
		page.Account = refusal.Account
	}
	// Everybody gets the link, so that the page does not reveal which accounts can use it.
	providerFails := class == oidc.ClassProvider && page.Tone == ui.ToneTrouble
	if page.Account != "" || providerFails {
		page.BreakGlassURL = srv.breakGlassURL(c, returnTo)
	}
	if page.Link == "" {
		page.Link = pathLogin + buildSafeQuery(url.Values{"return_to": {returnTo}})
		connection := string(cmp.Or(request.Connection, refusal.Connection))
		page.ReturnTo = returnTo
		if class != oidc.ClassInvalid && class != oidc.ClassNotProvisioned {
			page.RetryConnection = connection
		}
		if refusals.CanRetryWithAnotherAccount(refusal) {
			page.SwitchConnection = connection
			page.ForceLogin = refusal.SelectAccount
		}
	}
	if response.Status == http.StatusServiceUnavailable {
		c.Writer.Header().Set("Retry-After", pageRetrySeconds)
	}
	return srv.render(c, response.Status, page)
}
