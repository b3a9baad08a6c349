package httpapi

import (
	"cmp"
	"net/http"
	"net/url"

	"github.com/gin-gonic/gin"

	"domicile/fsm/directory"
	"domicile/internal/ui"
	"domicile/oidc/apps"
)

// fieldUnknown is a query parameter of the sign-in page. If it is set, the page explains that the requested
// organization is not in this region.
const fieldUnknown = "unknown"

// signInURL returns a URL that starts a sign-in for the given target and then redirects to returnTo. The URL always
// points to this service rather than directly to an identity provider, so that the sign-in rate limits apply and
// cookies are set on the right host.
func (srv *server) signInURL(e apps.SignInTarget, returnTo string) string {
	path, query := pathLogin, url.Values{"return_to": {returnTo}}
	switch {
	case e.Connection != "":
		path = pathInitiate + url.PathEscape(string(e.Connection))
		query = url.Values{fieldTarget: {returnTo}}
	case e.Local && srv.Local != nil:
		path = pathLocal
		query.Set("organization", e.Organization)
	case e.Organization != "":
		path += "/" + e.Organization
	case e.UnknownOrganization:
		query.Set(fieldUnknown, "organization")
	}
	if e.Hint != "" {
		query.Set(fieldHint, e.Hint)
	}
	return path + "?" + query.Encode()
}

// renderAccountChooser asks the user to choose an account. Each choice is a link that contains a sealed authorization
// request. Only the signed-in user can use the link that continues with the current account.
func (srv *server) renderAccountChooser(c *gin.Context, next apps.AuthorizeResult) error {
	returnTo := resumePath + next.Request
	principal, err := srv.currentUser(c)
	if err != nil { // the session has just ended
		return redirect(c, srv.signInURL(next.Target, returnTo))
	}
	page := ui.AccountChooser{
		Frame:               srv.frame("Choose an account"),
		Application:         next.AccountChoice.Application,
		Organization:        next.AccountChoice.Organization,
		UnknownOrganization: next.Target.UnknownOrganization,
		CurrentOrganization: principal.Organization.Name,
		SwitchURL:           srv.signInURL(next.Target, returnTo),
		BackURL:             signInCancellationURL(returnTo),
	}
	page.Self = returnTo
	name, email := displayNameAndEmail(principal)
	page.CurrentUser = cmp.Or(email, name)
	// Anyone can craft a link, so show the hint only if it is an email address.
	if directory.EmailDomain(next.Target.Hint) != "" {
		page.ExpectedEmail = next.Target.Hint
	}
	if next.AccountChoice.ContinueRequest != "" {
		page.ContinueURL = resumePath + next.AccountChoice.ContinueRequest
	}
	return srv.render(c, http.StatusOK, page)
}

// appSignInURL returns the URL at which an application starts a new sign-in in another region. A new sign-in is needed
// because the other region cannot read the pending authorization request in returnTo. The result is "" if no request is
// pending or the application has no such URL.
func (srv *server) appSignInURL(c *gin.Context, region directory.Region, returnTo string) string {
	id, _ := srv.findPendingApplication(returnTo)
	if id == "" {
		return ""
	}
	return srv.Apps.InitiateLoginURL(c.Request.Context(), id, region)
}
