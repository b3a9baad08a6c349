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

// fieldUnknown has the sign-in page say that the organization of an application's request is not in this region.
const fieldUnknown = "unknown"

// signInURL is the address at which a sign-in begins that leads to returnTo. Even one without a page begins at an address of
// ours, which has the limits of sign-ins and is on the host that gets their cookies.
func (a *server) signInURL(e apps.SignInTarget, returnTo string) string {
	path, query := pathLogin, url.Values{"return_to": {returnTo}}
	switch {
	case e.Connection != "":
		path, query = pathInitiate+url.PathEscape(string(e.Connection)), url.Values{fieldTarget: {returnTo}}
	case e.Local && a.Local != nil:
		path = pathLocal
		query.Set("organization", e.Organization)
	case e.Organization != "":
		path += "/" + e.Organization
	case e.Unknown:
		query.Set(fieldUnknown, "organization")
	}
	if e.Hint != "" {
		query.Set(fieldHint, e.Hint)
	}
	return path + "?" + query.Encode()
}

// renderAccountChooser shows the question who goes on. Its answers are links: each has a sealed request, and the one for staying serves this
// person alone.
func (a *server) renderAccountChooser(c *gin.Context, next apps.AuthorizeResult) error {
	returnTo := a.resumeURL(c, next.Request)
	principal, err := a.currentUser(c)
	if err != nil { // the session has just ended
		return redirect(c, a.signInURL(next.Target, returnTo))
	}
	page := ui.ChooseAccount{
		Frame: a.frame("Choose an account"), Application: next.AccountChoice.Application, Organization: next.AccountChoice.Organization,
		Unknown: next.Target.Unknown, Own: principal.Organization.Name, Switch: a.signInURL(next.Target, returnTo), Back: abandonURL(returnTo),
	}
	page.Self = returnTo
	name, email := displayIdentity(principal)
	page.Person = cmp.Or(email, name)
	if directory.EmailDomain(next.Target.Hint) != "" { // anybody can write a link: other texts are not shown
		page.Expected = next.Target.Hint
	}
	if next.AccountChoice.ContinueRequest != "" {
		page.Stay = a.resumeURL(c, next.AccountChoice.ContinueRequest)
	}
	return a.render(c, http.StatusOK, page)
}

// appSignInURL is where the application that waits at returnTo begins a sign-in in another region; empty where none waits, or where it
// has no such address. The other region cannot read the request, so the application has to ask anew.
func (a *server) appSignInURL(c *gin.Context, region directory.Region, returnTo string) string {
	id, _ := a.pendingApplication(c, returnTo)
	if id == "" {
		return ""
	}
	return a.Apps.InitiateLoginURL(c.Request.Context(), id, region)
}
