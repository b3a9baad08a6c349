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

// currentUser finds the person behind the request's session cookie; errors as of oidc.Service.Resolve.
func (a *server) currentUser(c *gin.Context) (oidc.Principal, error) {
	principal, err := a.SignIn.Resolve(c.Request.Context(), a.sessionToken(c.Request))
	if err == nil {
		telemetry.EventFrom(c.Request.Context()).SetOrganization(string(principal.Organization.ID))
		c.Set(keySessionOrganization, string(principal.Organization.ID))
	}
	return principal, err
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
	principal, err := a.currentUser(c)
	if err != nil {
		return err
	}
	if principal.Organization.Suspended { // its owners are signed in to the console, and to nothing that asks here
		return directory.Errorf(directory.KindUnauthenticated, "", "the organization is suspended")
	}
	name, email := displayIdentity(principal)
	return openapi.Respond(c, http.StatusOK, api.Session{
		User: api.SessionUser{ID: string(principal.User.ID), UserName: principal.User.UserName, DisplayName: name, Email: email},
		Organization: api.SessionOrganization{
			ID: string(principal.Organization.ID), Slug: principal.Organization.Slug, Name: principal.Organization.Name,
		},
		Region: a.Region.ID, Kind: principal.Kind.String(), Expires: principal.Session.Expires.UTC(),
	})
}

// getHome answers GET /: who is signed in, where.
func (a *server) getHome(c *gin.Context) error {
	principal, err := a.currentUser(c)
	switch directory.KindOf(err) {
	case 0:
	case directory.KindUnauthenticated:
		return redirect(c, pathLogin)
	default:
		return a.renderUnavailable(c, true)
	}
	if principal.Kind == directory.SessionBreakGlass { // who has something to mend
		return a.openConsole(c)
	}
	page := ui.Home{Frame: a.frame("Signed in"), Organization: principal.Organization.Name, Suspended: principal.Organization.Suspended, Expires: principal.Session.Expires.UTC()}
	page.Self = "/"
	if page.Name, page.Email = displayIdentity(principal); page.Email == page.Name {
		page.Email = ""
	}
	if page.Manage, err = a.managementLinks(c.Request.Context(), principal); err != nil {
		return a.renderUnavailable(c, true)
	}
	if a.Apps != nil && !page.Suspended {
		applications, err := a.Apps.Links(c.Request.Context())
		if err != nil {
			return a.renderUnavailable(c, true)
		}
		for _, app := range applications {
			page.Applications = append(page.Applications, ui.Destination{Name: app.Name, Description: app.Description, URL: app.URL})
		}
	}
	return a.render(c, http.StatusOK, page)
}

// displayIdentity returns name and address of the person who signed in. With a break-glass session that is not the root user, for whom it acts.
func displayIdentity(principal oidc.Principal) (name, email string) {
	switch {
	case principal.Kind != directory.SessionBreakGlass:
		return displayName(principal.User), principal.User.Email()
	case principal.Person != nil:
		return displayName(principal.Person), principal.Session.Email
	}
	return principal.Session.Email, principal.Session.Email
}

// displayName is what to call a person.
func displayName(user *directory.User) string {
	if user.DisplayName != "" {
		return user.DisplayName
	}
	return user.UserName
}
