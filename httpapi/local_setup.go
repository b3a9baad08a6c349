package httpapi

import (
	"cmp"
	"net/http"

	"github.com/gin-gonic/gin"

	"domicile/httpapi/limit"
	"domicile/internal/collections"
	"domicile/internal/seal"
	"domicile/internal/ui"
	"domicile/oidc/local"
)

// setUp answers GET /login/setup/:token: the page of a setup link.
func (a *server) setUp(c *gin.Context) error { return a.showSetUp(c, http.StatusOK, "") }

func (a *server) showSetUp(c *gin.Context, status int, notice string) error {
	token := c.Param("token")
	at, err := a.Local.Setup(c.Request.Context(), token)
	if err != nil {
		return a.refuseLocal(c, err, c.Request.URL.Path, "")
	}
	return a.show(c, status, ui.SetUp{
		Frame: a.frame("Set up your sign-in"), Action: local.SetupPath + token, Organization: at.Organization, Email: at.Email,
		Options: a.prompted(c, at.Prompt), Passkeys: at.Passkeys, Codes: at.Codes, Mail: at.Mail, Notice: notice,
	})
}

// setUpPasskey answers POST /login/setup/:token/passkey.
func (a *server) setUpPasskey(c *gin.Context) error {
	said, answered, err := a.form(c)
	if answered {
		return err
	}
	made, err := a.Local.SetupPasskey(c.Request.Context(), c.Param("token"), a.visitOf(c), newPasskey(said))
	switch {
	case retriable(err):
		return a.showSetUp(c, http.StatusBadRequest, noticeNotAdded(err))
	case err != nil:
		return a.refuseLocal(c, err, local.SetupPath+c.Param("token"), "")
	}
	return a.showMade(c, made, pathLocal)
}

// setUpCodes answers POST /login/setup/:token/codes.
func (a *server) setUpCodes(c *gin.Context) error {
	if _, answered, err := a.form(c); answered {
		return err
	}
	made, err := a.Local.SetupCodes(c.Request.Context(), c.Param("token"))
	if err != nil {
		return a.refuseLocal(c, err, local.SetupPath+c.Param("token"), "")
	}
	return a.showMade(c, made, entranceEmergency.path)
}

// setUpMail answers POST /login/setup/:token/mail: an invited person goes on with a code.
func (a *server) setUpMail(c *gin.Context) error {
	if _, answered, err := a.form(c); answered {
		return err
	}
	network, site := limit.Networks(c.ClientIP())
	cookie, err := a.Local.SetupMail(c.Request.Context(), c.Param("token"), cmp.Or(site, network), a.visitOf(c))
	if err != nil {
		return a.refuseLocal(c, err, local.SetupPath+c.Param("token"), "")
	}
	return a.askCode(c, entranceInvited, cookie, "")
}

func newPasskey(said func(string) string) local.NewPasskey {
	return local.NewPasskey{Response: []byte(said("response")), Name: said("name")}
}

// noticeNotAdded says why a passkey was not added.
func noticeNotAdded(err error) string {
	if classOf(err) == local.ClassForm {
		return noticeFull
	}
	return noticePasskey
}

// retriable reports whether a passkey was not added for a reason that the next try may not have.
func retriable(err error) bool {
	class := classOf(err)
	return class == local.ClassRefused || class == local.ClassExpired || class == local.ClassForm
}

// showMade shows what a set-up step made: recovery codes are seen now and never again.
func (a *server) showMade(c *gin.Context, made local.Enrolled, next string) error {
	if made.Drop != "" {
		a.dropCookie(c, made.Drop)
	}
	next = a.inBrand(c, next)
	if len(made.Recovery) == 0 {
		return a.show(c, http.StatusOK, ui.Message{
			Frame: a.frame("Passkey added"), Tone: ui.ToneCalm, Heading: "Your passkey is ready",
			Text: "“%s” was added. You can sign in with it now.", Values: []any{made.Passkey}, Action: "Sign in", Link: next,
		})
	}
	page := ui.RecoveryCodes{
		Frame: a.frame("Recovery codes"), Passkey: made.Passkey, Email: made.Email, Codes: collections.Map(made.Recovery, seal.Secret.Reveal),
		Where: made.Where,
		Link:  next, Action: "I have saved them: sign in",
	}
	if a.Local.Passkeys() {
		page.Next = local.SetupPath + made.Next
	}
	return a.show(c, http.StatusOK, page)
}
