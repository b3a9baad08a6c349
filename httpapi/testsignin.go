package httpapi

import (
	"errors"
	"net/http"
	"strings"

	"github.com/gin-gonic/gin"

	"domicile/fsm/directory"
	"domicile/httpapi/pages"
	"domicile/internal/ui"
	"domicile/oidc"
)

// startTestSignIn redirects the browser to the identity provider of a connection or connection request for a test
// sign-in. The test runs on a temporary ledger in which the connection is active.
func (a *server) startTestSignIn(c *gin.Context, v *pages.Request, test *pages.TestSignInSetup) error {
	v.ID = test.TargetID
	request := oidc.StartRequest{Connection: directory.ConnectionID(test.Connection), ReturnTo: v.URL("/sign-in")}
	redirect, err := a.SignIn.ForTestSignIn(test.Ledger, v.Organization.Slug+"."+v.ID).Start(c.Request.Context(), request)
	if err != nil {
		return a.renderTestSignInResult(c, v, pages.TestSignInResult{}, err)
	}
	a.setTransactionCookie(c, redirect)
	c.Redirect(http.StatusSeeOther, redirect.URL)
	return nil
}

// finishTestSignIn handles the callback of a test sign-in and shows the result. The user who started the test must
// still be signed in and have permission to run it.
func (a *server) finishTestSignIn(c *gin.Context, name string, callback oidc.Callback) error {
	if _, _, err := a.callerOrganization(c); err != nil {
		return redirect(c, pathLogin)
	}
	slug, request, _ := strings.Cut(name, ".")
	c.AddParam("organization", slug)
	c.AddParam("id", request)
	v, handled, err := a.authorizePage(c, &pages.TestSignInPage)
	if handled || err != nil {
		return err
	}
	ledger, err := a.Console.TryConnectionRequest(c, v.NewCall(request))
	if err != nil {
		return err
	}
	before := *ledger
	service := a.SignIn.ForTestSignIn(ledger, name)
	a.deleteCookie(c, service.TransactionCookie(callback.Values))
	done, err := service.Finish(c.Request.Context(), callback)
	result := pages.TestSignInResult{}
	for _, claim := range service.Claims() {
		result.Claims = append(result.Claims, pages.Value{Name: claim.Name, Text: claim.Value})
	}
	if err == nil {
		result.Person, result.New = done.User.UserName, !before.HasUser(done.Organization, done.User.ID)
	}
	return a.renderTestSignInResult(c, v, result, err)
}

func (a *server) renderTestSignInResult(c *gin.Context, v *pages.Request, result pages.TestSignInResult, err error) error {
	if refusal, ok := errors.AsType[*oidc.Refusal](err); ok {
		result.Reason = string(refusal.Reason)
	} else if err != nil {
		return err
	}
	result.Of, result.Request = v.ID, pages.TestSignInOrigin(v)
	page := a.withLayout(c, pages.OrganizationPages, &pages.TestSignInPage, v,
		ui.Console{File: pages.TestSignInPage.File, Data: result})
	page.Call = "" // a test sign-in has no equivalent API call
	return a.render(c, http.StatusOK, page)
}
