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

// entranceLink is the address at which a sign-in begins that leads to returnTo. Even one without a page begins at an address of
// ours, which has the limits of sign-ins and is on the host that gets their cookies.
func (a *server) entranceLink(e apps.Entrance, returnTo string) string {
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

// askWho shows the question who goes on. Its answers are links: each has a sealed request, and the one for staying serves this
// person alone.
func (a *server) askWho(c *gin.Context, next apps.Next) error {
	returnTo := a.wayTo(c, next.Request)
	who, err := a.who(c)
	if err != nil { // the session has just ended
		return redirect(c, a.entranceLink(next.Entrance, returnTo))
	}
	page := ui.WhoGoesOn{
		Frame: a.frame("Choose an account"), Application: next.Question.Application, Organization: next.Question.Organization,
		Unknown: next.Entrance.Unknown, Own: who.Organization.Name, Switch: a.entranceLink(next.Entrance, returnTo), Back: wayBack(returnTo),
	}
	page.Self = returnTo
	name, email := shownAs(who)
	page.Person = cmp.Or(email, name)
	if directory.EmailDomain(next.Entrance.Hint) != "" { // anybody can write a link: other texts are not shown
		page.Expected = next.Entrance.Hint
	}
	if next.Question.Stay != "" {
		page.Stay = a.wayTo(c, next.Question.Stay)
	}
	return a.show(c, http.StatusOK, page)
}

// beginsIn is where the application that waits at returnTo begins a sign-in in another region; empty where none waits, or where it
// has no such address. The other region cannot read the request, so the application has to ask anew.
func (a *server) beginsIn(c *gin.Context, region directory.Region, returnTo string) string {
	id, _ := a.waiting(c, returnTo)
	if id == "" {
		return ""
	}
	return a.Apps.BeginsIn(c.Request.Context(), id, region)
}
