package httpapi

import (
	"errors"
	"strings"

	"github.com/gin-gonic/gin"

	"domicile/console"
	"domicile/fsm/directory"
	"domicile/internal/google"
	"domicile/internal/ui"
	"domicile/oidc"
	"domicile/scim/googlesync"
)

// startGoogleConsent sends the browser to Google. It returns to the given page of the organization's console.
func (srv *server) startGoogleConsent(c *gin.Context, req *console.Request, returnPath string) error {
	if _, err := srv.Console.Authorize(console.GoogleConsentOperation, req.NewCall()); err != nil {
		return err
	}
	connection, err := srv.GoogleSync.PrepareConsent(c.Request.Context(), req.NewCall())
	if err != nil {
		return err
	}
	redirect, err := srv.SignIn.StartConsent(c.Request.Context(), connection, google.Scopes, "/"+req.Organization.Slug+returnPath)
	if err != nil {
		return explainConsentRefusal(err)
	}
	return srv.sendToProvider(c, redirect)
}

// finishGoogleConsent handles the callback of a consent. Whoever started it must still be signed in, and have the permission.
func (srv *server) finishGoogleConsent(c *gin.Context, target string, callback oidc.Callback) error {
	slug, path, _ := strings.Cut(strings.TrimPrefix(target, "/"), "/")
	c.AddParam("organization", slug)
	page := &console.GoogleSyncPage
	req, handled, err := srv.authorizePage(c, page)
	if handled || err != nil {
		return err
	}
	if _, err := srv.Console.Authorize(console.GoogleConsentOperation, req.NewCall()); err != nil {
		return err
	}
	srv.deleteCookie(c, srv.SignIn.TransactionCookieName(callback.Values))
	consent, err := srv.SignIn.FinishConsent(c.Request.Context(), callback)
	if err == nil {
		err = srv.GoogleSync.Connect(c.Request.Context(), req.NewCall(), googlesync.Consent(consent))
	}
	if err != nil {
		return srv.renderConsentFailure(c, req, "/"+path, explainConsentRefusal(err))
	}
	return srv.redirectWithFlash(c, req, page, console.Result{Text: console.GoogleConnectedText, Redirect: "/" + path})
}

// renderConsentFailure renders a page that leads back to where the consent began. nextPath is the page that would have followed.
func (srv *server) renderConsentFailure(c *gin.Context, req *console.Request, nextPath string, err error) error {
	page, httpErr := &console.GoogleConsentFailurePage, toHTTPError(err)
	data, loadErr := page.Show(req)
	if loadErr != nil {
		return err
	}
	content := srv.wrapInLayout(c, console.OrganizationPages, page, req, ui.Console{
		File: page.File, Data: data, Errors: []ui.FormError{{Text: httpErr.translate(req.Language)}},
	})
	content.Self = req.URL(console.FindGoogleConsentStart(nextPath)) // The callback's URL works only once.
	return srv.render(c, httpErr.status, content)
}

// explainConsentRefusal converts the refusal of a consent to an error for a form.
func explainConsentRefusal(err error) error {
	if refusal, ok := errors.AsType[*oidc.Refusal](err); ok {
		return directory.Errorf(directory.KindConflict, "", "the consent at Google was not completed (%s); try again", string(refusal.Reason))
	}
	return err
}
