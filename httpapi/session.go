package httpapi

import (
	"net/http"

	"github.com/gin-gonic/gin"

	"domicile/fsm/directory"
	"domicile/httpapi/openapi"
	"domicile/internal/api"
	"domicile/internal/telemetry"
	"domicile/internal/ui"
	"domicile/oidc"
)

// who finds the person behind the request's session cookie; errors as of oidc.Service.Resolve.
func (a *server) who(c *gin.Context) (oidc.Who, error) {
	who, err := a.SignIn.Resolve(c.Request.Context(), a.sessionToken(c.Request))
	if err == nil {
		telemetry.EventFrom(c.Request.Context()).SetOrganization(string(who.Organization.ID))
		c.Set(keySession, string(who.Organization.ID))
	}
	return who, err
}

func (a *server) sessionToken(r *http.Request) string {
	cookie, err := r.Cookie(a.SignIn.SessionCookie())
	if err != nil {
		return ""
	}
	return cookie.Value
}

// getSession answers GET /api/v1/session: 401 when nobody is signed in, 503 when this node cannot know.
func (a *server) getSession(c *gin.Context) error {
	who, err := a.who(c)
	if err != nil {
		return err
	}
	if who.Organization.Suspended { // its owners are signed in to the console, and to nothing that asks here
		return directory.Errorf(directory.KindUnauthenticated, "", "the organization is suspended")
	}
	name, email := shownAs(who)
	return openapi.Answer(c, http.StatusOK, api.Session{
		User: api.SessionUser{ID: string(who.User.ID), UserName: who.User.UserName, DisplayName: name, Email: email},
		Organization: api.SessionOrganization{
			ID: string(who.Organization.ID), Slug: who.Organization.Slug, Name: who.Organization.Name,
		},
		Region: a.Region.ID, Kind: who.Kind.String(), Expires: who.Session.Expires.UTC(),
	})
}

// home answers GET /: who is signed in, where.
func (a *server) home(c *gin.Context) error {
	who, err := a.who(c)
	switch directory.KindOf(err) {
	case 0:
	case directory.KindUnauthenticated:
		return redirect(c, pathLogin)
	default:
		return a.unavailable(c, true)
	}
	if who.Kind == directory.SessionBreakGlass { // who has something to mend
		return a.openConsole(c)
	}
	page := ui.Home{Frame: a.frame("Signed in"), Organization: who.Organization.Name, Suspended: who.Organization.Suspended, Expires: who.Session.Expires.UTC()}
	page.Self = "/"
	if page.Name, page.Email = shownAs(who); page.Email == page.Name {
		page.Email = ""
	}
	if page.Manage, err = a.manageable(c.Request.Context(), who); err != nil {
		return a.unavailable(c, true)
	}
	if a.Apps != nil && !page.Suspended {
		places, err := a.Apps.Places(c.Request.Context())
		if err != nil {
			return a.unavailable(c, true)
		}
		for _, place := range places {
			page.Applications = append(page.Applications, ui.Place{Name: place.Name, Description: place.Description, URL: place.URL})
		}
	}
	return a.show(c, http.StatusOK, page)
}

// shownAs returns name and address of the person who signed in. With a break-glass session that is not the root user, for whom it acts.
func shownAs(who oidc.Who) (name, email string) {
	switch {
	case who.Kind != directory.SessionBreakGlass:
		return nameOf(who.User), who.User.Email()
	case who.Person != nil:
		return nameOf(who.Person), who.Session.Email
	}
	return who.Session.Email, who.Session.Email
}

// nameOf is what to call a person.
func nameOf(user *directory.User) string {
	if user.DisplayName != "" {
		return user.DisplayName
	}
	return user.UserName
}
