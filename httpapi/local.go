package httpapi

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"github.com/gin-gonic/gin"

	"domicile/fsm/directory"
	"domicile/httpapi/limit"
	"domicile/internal/telemetry"
	"domicile/internal/ui"
	"domicile/oidc"
	"domicile/oidc/local"
)

// localSignInPage is one of the two pages for people who sign in without an identity provider. Both have the same engine behind
// them; nothing links to the one for emergencies.
type localSignInPage struct {
	path      string
	title     string
	emergency bool
}

var (
	invitedSignIn    = &localSignInPage{path: pathLocal, title: "Sign in"}
	breakGlassSignIn = &localSignInPage{path: local.EmergencyPath, title: "Emergency sign-in", emergency: true}
)

func (e *localSignInPage) codePath() string { return e.path + "/code" }

// localSignInURL leads from the sign-in page to the one for people without an identity provider; empty where there is none.
func (a *server) localSignInURL(slug, returnTo string) string {
	if a.Local == nil {
		return ""
	}
	query := url.Values{}
	for name, value := range map[string]string{"organization": slug, "return_to": returnTo} {
		if value != "" {
			query.Set(name, value)
		}
	}
	if len(query) == 0 {
		return pathLocal
	}
	return pathLocal + "?" + query.Encode()
}

// localSignInHandler answers GET /login/local and GET /login/emergency.
func (a *server) localSignInHandler(e *localSignInPage) handler {
	return func(c *gin.Context) error {
		return a.renderLocalSignIn(c, e, http.StatusOK, c.Request.URL.Query().Get, "")
	}
}

// renderLocalSignIn asks for a passkey and for what else there is. What the person or a link said already is kept.
func (a *server) renderLocalSignIn(c *gin.Context, e *localSignInPage, status int, formValue func(string) string, notice string) error {
	page := ui.LocalSignIn{Frame: a.frame(e.title), Action: e.path, Emergency: e.emergency, Notice: notice}
	if hint := formValue(fieldHint); directory.EmailDomain(hint) != "" {
		page.Email = directory.Truncate(hint, maxInputLength)
	}
	if notice != "" { // what was typed is there to be mended
		page.Email = directory.Truncate(formValue("email"), maxInputLength)
	}
	if slug := formValue("organization"); directory.ValidateSlug(slug) == nil {
		page.Organization = slug
	}
	if target := oidc.SanitizeReturnTo(formValue("return_to")); target != "/" {
		page.ReturnTo = target
	}
	page.Back, page.Self = withReturnTo(pathLogin, page.ReturnTo), a.brandedLink(c, withReturnTo(e.path, page.ReturnTo))
	if link := a.brandedLink(c, page.Back); !strings.HasPrefix(link, pathLocal+"?") { // the organization has a provider
		page.Back = link
	}
	prompt, err := a.Local.BeginPasskeySignIn(c.Request.Context())
	if err != nil {
		return a.renderLocalRefusal(c, err, e.path, page.ReturnTo)
	}
	page.Options = a.startPasskeyPrompt(c, prompt)
	return a.render(c, status, page)
}

// startPasskeyPrompt leaves the challenge of a prompt with the browser and returns the options for its page.
func (a *server) startPasskeyPrompt(c *gin.Context, prompt local.Prompt) string {
	if len(prompt.Options) > 0 {
		a.setCookie(c, prompt.Cookie.Name, prompt.Cookie.Value, prompt.Cookie.MaxAge)
	}
	return string(prompt.Options)
}

// parseForm reads a form that one of our own pages sent; without one it has answered.
func (a *server) parseForm(c *gin.Context) (formValue func(string) string, handled bool, err error) {
	if !a.isSameOrigin(c.Request) {
		return nil, true, a.rejectCrossOriginForm(c)
	}
	if err := c.Request.ParseForm(); err != nil {
		return nil, true, bodyReadError(err)
	}
	return c.Request.PostForm.Get, false, nil
}

func (a *server) clientInfo(c *gin.Context) local.Browser {
	return local.Browser{
		Cookies: c.Request.Cookies(), Agent: oidc.BrowserFamily(c.Request.UserAgent()), Address: c.ClientIP(), Language: a.language(c),
	}
}

// signInWithPasskey answers POST …/passkey.
func (a *server) signInWithPasskey(e *localSignInPage) handler {
	return func(c *gin.Context) error {
		formValue, handled, err := a.parseForm(c)
		if handled {
			return err
		}
		step, err := a.Local.CheckPasskey(c.Request.Context(), a.clientInfo(c), []byte(formValue("response")))
		if err != nil {
			return a.renderLocalRefusal(c, err, e.path, formValue("return_to"))
		}
		a.deleteCookie(c, step.ClearCookie)
		if step.SignedIn != nil {
			return a.finishLocalSignIn(c, *step.SignedIn, formValue("return_to"))
		}
		return a.redirectToCodePage(c, e, step.Code, formValue("return_to"))
	}
}

// signInWithRecoveryCode answers POST /login/emergency/recovery.
func (a *server) signInWithRecoveryCode(c *gin.Context) error {
	return a.handleFirstStep(c, breakGlassSignIn, noticeRecovery, func(formValue func(string) string) (local.Cookie, error) {
		return a.Local.CheckRecovery(c.Request.Context(), local.RecoveryRequest{
			Email: normalizeEmail(formValue("email")), Code: formValue("recovery"), Browser: a.clientInfo(c),
		})
	})
}

// signInWithEmail answers POST /login/local/mail.
func (a *server) signInWithEmail(c *gin.Context) error {
	network, site := limit.Networks(c.ClientIP())
	return a.handleFirstStep(c, invitedSignIn, noticeEmail, func(formValue func(string) string) (local.Cookie, error) {
		return a.Local.RequestEmailCode(c.Request.Context(), local.EmailCodeRequest{
			Email: normalizeEmail(formValue("email")), Organization: a.resolveSlug(c, formValue("organization"), true),
			Network: cmp.Or(site, network), Browser: a.clientInfo(c),
		})
	})
}

// handleFirstStep takes a form that is answered with the question for a mailed code, whatever was in it.
func (a *server) handleFirstStep(c *gin.Context, e *localSignInPage, notice string, submit func(formValue func(string) string) (local.Cookie, error)) error {
	formValue, handled, err := a.parseForm(c)
	if handled {
		return err
	}
	cookie, err := submit(formValue)
	switch {
	case localRefusalClass(err) == local.ClassForm:
		return a.renderLocalSignIn(c, e, http.StatusBadRequest, formValue, notice)
	case err != nil:
		return a.renderLocalRefusal(c, err, e.path, formValue("return_to"))
	}
	return a.redirectToCodePage(c, e, cookie, formValue("return_to"))
}

// redirectToCodePage goes on to the page that asks for the mailed code.
func (a *server) redirectToCodePage(c *gin.Context, e *localSignInPage, cookie local.Cookie, returnTo string) error {
	a.setCookie(c, cookie.Name, cookie.Value, cookie.MaxAge)
	a.saveBrand(c)
	return redirect(c, withReturnTo(e.codePath(), returnTo))
}

// withReturnTo returns the address of a page of ours from which the way goes on to returnTo.
func withReturnTo(page, returnTo string) string {
	return page + safeQuery(url.Values{"return_to": {returnTo}})
}

// codePageHandler answers GET …/code.
func (a *server) codePageHandler(e *localSignInPage) handler {
	return func(c *gin.Context) error { return a.renderCodePage(c, e, http.StatusOK, c.Query("return_to"), "") }
}

func (a *server) renderCodePage(c *gin.Context, e *localSignInPage, status int, returnTo, notice string) error {
	a.restoreBrand(c)
	page := ui.MailedCode{
		Frame: a.frame(e.title), Action: e.codePath(), ReturnTo: oidc.SanitizeReturnTo(returnTo), Back: a.brandedLink(c, withReturnTo(e.path, returnTo)), Notice: notice,
	}
	page.Self = withReturnTo(e.codePath(), returnTo)
	return a.render(c, status, page)
}

// signInWithCode answers POST …/code.
func (a *server) signInWithCode(e *localSignInPage) handler {
	return func(c *gin.Context) error {
		formValue, handled, err := a.parseForm(c)
		if handled {
			return err
		}
		a.restoreBrand(c)
		done, err := a.Local.CheckCode(c.Request.Context(), a.clientInfo(c), formValue("code"))
		switch class := localRefusalClass(err); {
		case class == local.ClassForm, class == local.ClassWrongCode:
			return a.renderCodePage(c, e, http.StatusBadRequest, formValue("return_to"), noticeCode)
		case err != nil:
			return a.renderLocalRefusal(c, err, e.path, formValue("return_to"))
		}
		return a.finishLocalSignIn(c, done, formValue("return_to"))
	}
}

// finishLocalSignIn gives the browser its session, in place of what it had before, and sends it on. An emergency session opens no application:
// it stays here, where it has something to mend.
func (a *server) finishLocalSignIn(c *gin.Context, done local.SignedIn, returnTo string) error {
	if oldToken := a.sessionToken(c.Request); oldToken != "" {
		_ = a.SignIn.Close(c.Request.Context(), oldToken) // the browser loses it; if this fails it ends by its age
	}
	a.deleteCookiesIfSet(c, done.ClearCookie, a.SignIn.HintCookie(), a.linkCookieName())
	telemetry.EventFrom(c.Request.Context()).SetOrganization(string(done.Organization))
	a.setCookie(c, a.SignIn.SessionCookie(), done.Token.Reveal(), done.MaxAge)
	a.setCookie(c, a.cookieName(regionCookie), a.Region.ID, regionMaxAge)
	if done.BreakGlass {
		return redirect(c, "/")
	}
	return a.redirectAfterSignIn(c, returnTo)
}

// localRefusalClass returns the class of a refusal; ClassInternal, the zero value, for no error and for any other.
func localRefusalClass(err error) local.Class {
	if refusal, ok := errors.AsType[*local.Refusal](err); ok {
		return refusal.Reason.Class()
	}
	return local.ClassInternal
}
