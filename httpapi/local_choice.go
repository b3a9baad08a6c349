package httpapi

import (
	"net/http"
	"net/url"

	"github.com/gin-gonic/gin"

	"domicile/fsm/directory"
	"domicile/internal/ui"
	"domicile/oidc"
	"domicile/oidc/local"
)

const pathChooseOrganization = pathLocal + "/organization"

func (srv *server) choiceCookieName() string { return srv.cookieName(local.ChoiceCookie) }

// getOrganizationChooser handles GET /login/local/organization. It lists the organizations of a user who has just entered
// an emailed code.
func (srv *server) getOrganizationChooser(c *gin.Context) error {
	returnTo := oidc.SanitizeReturnURL(c.Query("return_to"))
	application, _ := srv.findPendingApplication(returnTo)
	choices, err := srv.Local.ListOrganizations(c.Request.Context(), srv.browserFromRequest(c), application)
	if err != nil {
		return srv.renderChoiceRefusal(c, err, returnTo)
	}
	page := ui.OrganizationChooser{
		Frame:     srv.frame("Choose an organization"),
		Action:    pathChooseOrganization,
		Email:     choices.Email,
		Truncated: choices.Truncated,
		ReturnTo:  returnTo,
		BackURL:   appendReturnTo(pathLocal, returnTo),
		CancelURL: signInCancellationURL(returnTo),
	}
	page.Self = appendReturnTo(pathChooseOrganization, returnTo)
	for _, o := range choices.Organizations {
		choice := ui.OrganizationChoice{
			ID: string(o.ID), Name: o.Name, Slug: o.Slug, Pending: o.Pending, Suspended: o.Suspended, Excluded: o.Excluded,
		}
		if o.RequiresSSO {
			choice.SSOURL = pathLogin + "/" + o.Slug +
				buildSafeQuery(url.Values{"return_to": {returnTo}, fieldHint: {choices.Email}})
		}
		page.Organizations = append(page.Organizations, choice)
	}
	return srv.render(c, http.StatusOK, page)
}

// chooseOrganization handles POST /login/local/organization.
func (srv *server) chooseOrganization(c *gin.Context) error {
	formValue, handled, err := srv.parseForm(c)
	if handled {
		return err
	}
	done, err := srv.Local.ChooseOrganization(c.Request.Context(), srv.browserFromRequest(c),
		directory.OrganizationID(formValue("organization_id")))
	if err != nil {
		return srv.renderChoiceRefusal(c, err, formValue("return_to"))
	}
	return srv.finishLocalSignIn(c, done, formValue("return_to"))
}

// renderChoiceRefusal renders a refusal that links back to the list of organizations, or to the sign-in page if the user
// needs a new code.
func (srv *server) renderChoiceRefusal(c *gin.Context, err error, returnTo string) error {
	if localRefusalClass(err) == local.ClassExpired {
		return srv.renderLocalRefusal(c, err, pathLocal, returnTo)
	}
	return srv.renderLocalRefusal(c, err, pathChooseOrganization, returnTo)
}
