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

// entrance is one of the two pages for people who sign in without an identity provider. Both have the same engine behind
// them; nothing links to the one for emergencies.
type entrance struct {
	path      string
	title     string
	emergency bool
}

var (
	entranceInvited   = &entrance{path: pathLocal, title: "Sign in"}
	entranceEmergency = &entrance{path: local.EmergencyPath, title: "Emergency sign-in", emergency: true}
)

func (e *entrance) code() string { return e.path + "/code" }

// localLink leads from the sign-in page to the one for people without an identity provider; empty where there is none.
func (a *server) localLink(slug, returnTo string) string {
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

// enterLocal answers GET /login/local and GET /login/emergency.
func (a *server) enterLocal(e *entrance) handler {
	return func(c *gin.Context) error {
		return a.showEntrance(c, e, http.StatusOK, c.Request.URL.Query().Get, "")
	}
}

// showEntrance asks for a passkey and for what else there is. What the person or a link said already is kept.
func (a *server) showEntrance(c *gin.Context, e *entrance, status int, said func(string) string, notice string) error {
	page := ui.LocalSignIn{Frame: a.frame(e.title), Action: e.path, Emergency: e.emergency, Notice: notice}
	if hint := said(fieldHint); directory.EmailDomain(hint) != "" {
		page.Email = directory.Cut(hint, maxTyped)
	}
	if notice != "" { // what was typed is there to be mended
		page.Email = directory.Cut(said("email"), maxTyped)
	}
	if slug := said("organization"); directory.ValidateSlug(slug) == nil {
		page.Organization = slug
	}
	if target := oidc.ReturnTo(said("return_to")); target != "/" {
		page.ReturnTo = target
	}
	page.Back, page.Self = toward(pathLogin, page.ReturnTo), a.inBrand(c, toward(e.path, page.ReturnTo))
	if own := a.inBrand(c, page.Back); !strings.HasPrefix(own, pathLocal+"?") { // the organization has a provider
		page.Back = own
	}
	prompt, err := a.Local.AskPasskey(c.Request.Context())
	if err != nil {
		return a.refuseLocal(c, err, e.path, page.ReturnTo)
	}
	page.Options = a.prompted(c, prompt)
	return a.show(c, status, page)
}

// prompted leaves the challenge of a prompt with the browser and returns the options for its page.
func (a *server) prompted(c *gin.Context, prompt local.Prompt) string {
	if len(prompt.Options) > 0 {
		a.setCookie(c, prompt.Cookie.Name, prompt.Cookie.Value, prompt.Cookie.MaxAge)
	}
	return string(prompt.Options)
}

// form reads a form that one of our own pages sent; without one it has answered.
func (a *server) form(c *gin.Context) (said func(string) string, answered bool, err error) {
	if !a.sameOrigin(c.Request) {
		return nil, true, a.refuseForm(c)
	}
	if err := c.Request.ParseForm(); err != nil {
		return nil, true, formFault(err)
	}
	return c.Request.PostForm.Get, false, nil
}

func (a *server) visitOf(c *gin.Context) local.Visit {
	return local.Visit{
		Cookies: c.Request.Cookies(), Agent: oidc.AgentOf(c.Request.UserAgent()), Address: c.ClientIP(), Language: a.language(c),
	}
}

// signInWithPasskey answers POST …/passkey.
func (a *server) signInWithPasskey(e *entrance) handler {
	return func(c *gin.Context) error {
		said, answered, err := a.form(c)
		if answered {
			return err
		}
		step, err := a.Local.CheckPasskey(c.Request.Context(), a.visitOf(c), []byte(said("response")))
		if err != nil {
			return a.refuseLocal(c, err, e.path, said("return_to"))
		}
		a.dropCookie(c, step.Drop)
		if step.SignedIn != nil {
			return a.enter(c, *step.SignedIn, said("return_to"))
		}
		return a.askCode(c, e, step.Code, said("return_to"))
	}
}

// signInWithRecovery answers POST /login/emergency/recovery.
func (a *server) signInWithRecovery(c *gin.Context) error {
	return a.firstStep(c, entranceEmergency, noticeRecovery, func(said func(string) string) (local.Cookie, error) {
		return a.Local.CheckRecovery(c.Request.Context(), local.RecoveryRequest{
			Email: typedAddress(said("email")), Code: said("recovery"), Visit: a.visitOf(c),
		})
	})
}

// signInWithMail answers POST /login/local/mail.
func (a *server) signInWithMail(c *gin.Context) error {
	network, site := limit.Networks(c.ClientIP())
	return a.firstStep(c, entranceInvited, noticeMail, func(said func(string) string) (local.Cookie, error) {
		return a.Local.MailCode(c.Request.Context(), local.MailRequest{
			Email: typedAddress(said("email")), Organization: a.typedOrganization(c, said("organization"), true),
			Place: cmp.Or(site, network), Visit: a.visitOf(c),
		})
	})
}

// firstStep takes a form that is answered with the question for a mailed code, whatever was in it.
func (a *server) firstStep(c *gin.Context, e *entrance, notice string, take func(said func(string) string) (local.Cookie, error)) error {
	said, answered, err := a.form(c)
	if answered {
		return err
	}
	cookie, err := take(said)
	switch {
	case classOf(err) == local.ClassForm:
		return a.showEntrance(c, e, http.StatusBadRequest, said, notice)
	case err != nil:
		return a.refuseLocal(c, err, e.path, said("return_to"))
	}
	return a.askCode(c, e, cookie, said("return_to"))
}

// askCode goes on to the page that asks for the mailed code.
func (a *server) askCode(c *gin.Context, e *entrance, cookie local.Cookie, returnTo string) error {
	a.setCookie(c, cookie.Name, cookie.Value, cookie.MaxAge)
	a.keepBrand(c)
	return redirect(c, toward(e.code(), returnTo))
}

// toward returns the address of a page of ours from which the way goes on to returnTo.
func toward(page, returnTo string) string {
	return page + harmless(url.Values{"return_to": {returnTo}})
}

// enterCode answers GET …/code.
func (a *server) enterCode(e *entrance) handler {
	return func(c *gin.Context) error { return a.showCode(c, e, http.StatusOK, c.Query("return_to"), "") }
}

func (a *server) showCode(c *gin.Context, e *entrance, status int, returnTo, notice string) error {
	a.keptBrand(c)
	page := ui.MailedCode{
		Frame: a.frame(e.title), Action: e.code(), ReturnTo: oidc.ReturnTo(returnTo), Back: a.inBrand(c, toward(e.path, returnTo)), Notice: notice,
	}
	page.Self = toward(e.code(), returnTo)
	return a.show(c, status, page)
}

// signInWithCode answers POST …/code.
func (a *server) signInWithCode(e *entrance) handler {
	return func(c *gin.Context) error {
		said, answered, err := a.form(c)
		if answered {
			return err
		}
		a.keptBrand(c)
		done, err := a.Local.CheckCode(c.Request.Context(), a.visitOf(c), said("code"))
		switch class := classOf(err); {
		case class == local.ClassForm, class == local.ClassWrong:
			return a.showCode(c, e, http.StatusBadRequest, said("return_to"), noticeCode)
		case err != nil:
			return a.refuseLocal(c, err, e.path, said("return_to"))
		}
		return a.enter(c, done, said("return_to"))
	}
}

// enter gives the browser its session, in place of what it had before, and sends it on. An emergency session opens no application:
// it stays here, where it has something to mend.
func (a *server) enter(c *gin.Context, done local.SignedIn, returnTo string) error {
	if before := a.sessionToken(c.Request); before != "" {
		_ = a.SignIn.Close(c.Request.Context(), before) // the browser loses it; if this fails it ends by its age
	}
	a.dropCookies(c, done.Drop, a.SignIn.HintCookie(), a.visitCookie())
	telemetry.EventFrom(c.Request.Context()).SetOrganization(string(done.Organization))
	a.setCookie(c, a.SignIn.SessionCookie(), done.Token.Reveal(), done.MaxAge)
	a.setCookie(c, a.cookieName(regionCookie), a.Region.ID, regionMaxAge)
	if done.Emergency {
		return redirect(c, "/")
	}
	return a.arrive(c, returnTo)
}

// classOf returns the class of a refusal; ClassInternal, the zero value, for no error and for any other.
func classOf(err error) local.Class {
	if refusal, ok := errors.AsType[*local.Refusal](err); ok {
		return refusal.Reason.Class()
	}
	return local.ClassInternal
}
