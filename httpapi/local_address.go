package httpapi

import (
	"errors"
	"net/http"

	"github.com/gin-gonic/gin"

	"domicile/internal/ui"
	"domicile/oidc/local"
)

const pathAddress = "/account/address"

// noticesAddress holds the notices that explain why the root user's email address cannot be changed, keyed by reason.
var noticesAddress = map[local.Reason]string{
	local.ReasonForm:           "This email address is not supported. It must contain exactly one @ followed by a domain, and use only ASCII characters.",
	local.ReasonAddressTaken:   "This address already belongs to someone in your organization, or is a break-glass address. The root account needs its own address.",
	local.ReasonNoCredentials:  "Add a passkey first. Without one, you would not be able to sign in again.",
	local.ReasonTooManyChanges: "The address has already been changed three times this week. Try again later, or ask the operator of the service to change it.",
	local.ReasonTooManyEmails:  "We have already sent five codes in the last 15 minutes. Check the spam folder at the new address, or try again later.",
}

// requestEmailChange handles POST /account/keys/address, which starts a change of the root user's email address.
func (ser *server) requestEmailChange(c *gin.Context, p local.Caller, formValue func(string) string) error {
	cookie, err := ser.Local.RequestAddressChange(c.Request.Context(), p, normalizeEmail(formValue("email")))
	if err != nil {
		return ser.handleEmailChangeError(c, p, err)
	}
	ser.setCookie(c, cookie.Name, cookie.Value, cookie.MaxAge)
	return redirect(c, pathAddress)
}

// handleEmailChangeError renders the passkeys page with the notice for err. If there is no such notice, it returns err.
func (ser *server) handleEmailChangeError(c *gin.Context, p local.Caller, err error) error {
	if refusal, ok := errors.AsType[*local.Refusal](err); ok && noticesAddress[refusal.Reason] != "" {
		return ser.renderPasskeysPage(c, p, http.StatusBadRequest, noticesAddress[refusal.Reason])
	}
	return err
}

// getEmailChangeForm handles GET /account/address, which shows the form for the confirmation code.
func (ser *server) getEmailChangeForm(c *gin.Context) error {
	return ser.renderEmailChangeForm(c, http.StatusOK, "")
}

func (ser *server) renderEmailChangeForm(c *gin.Context, status int, notice string) error {
	return ser.render(c, status, ui.MailedCode{
		Frame: ser.frame("Change address"), Action: pathAddress, Back: pathKeys, Notice: notice, Address: true,
	})
}

// confirmEmailChange handles POST /account/address. A successful change ends all of the user's sessions, including the
// current one.
func (ser *server) confirmEmailChange(c *gin.Context, p local.Caller, formValue func(string) string) error {
	changed, err := ser.Local.ConfirmAddressChange(c.Request.Context(), p, ser.clientInfo(c), formValue("code"))
	switch class := localRefusalClass(err); {
	case class == local.ClassForm, class == local.ClassWrongCode:
		return ser.renderEmailChangeForm(c, http.StatusBadRequest, noticeCode)
	case err != nil:
		return ser.handleEmailChangeError(c, p, err)
	}
	ser.deleteCookie(c, changed.ClearCookie)
	ser.deleteCookie(c, ser.SignIn.SessionCookie())
	return ser.render(c, http.StatusOK, ui.Message{
		Frame:   ser.frame("Change address"),
		Tone:    ui.ToneCalm,
		Heading: "The address was changed",
		Text:    "The root account’s email address is now %s. All of its sessions have ended.",
		Values:  []any{changed.Email},
		Advice:  "Sign in with the same passkey as before. Your recovery codes work with the new address.",
		Action:  "Sign in",
		Link:    pathLocal,
	})
}

// confirmUndoEmailChange handles GET /account/address/:token, the undo link that is emailed to the previous address. It
// shows a confirmation page but changes nothing, because email scanners also follow links.
func (ser *server) confirmUndoEmailChange(c *gin.Context) error {
	found, err := ser.Local.PreviewAddressUndo(c.Request.Context(), c.Param("token"))
	if err != nil {
		return ser.renderLocalRefusal(c, err, c.Request.URL.Path, "")
	}
	return ser.render(c, http.StatusOK, ui.RevertEmailChange{
		Frame:        ser.frame("Didn’t make this change?"),
		Organization: found.Organization,
		Before:       found.Previous,
		Present:      found.Current,
		Action:       local.UndoAddressPath + c.Param("token"),
	})
}

// undoEmailChange handles POST /account/address/:token.
func (ser *server) undoEmailChange(c *gin.Context) error {
	if _, handled, err := ser.parseForm(c); handled {
		return err
	}
	found, err := ser.Local.UndoAddressChange(c.Request.Context(), c.Param("token"))
	if err != nil {
		return ser.renderLocalRefusal(c, err, c.Request.URL.Path, "")
	}
	return ser.render(c, http.StatusOK, ui.Message{
		Frame:   ser.frame("Change undone"),
		Tone:    ui.ToneCalm,
		Heading: "The change was undone",
		Text:    "The root account of %s has the address %s again. For now, no one can sign in to this account.",
		Values:  []any{found.Organization, found.Previous},
		Advice:  "Ask the operator of the service, or another owner of your organization, for a new setup link. Also ask them to check the audit log for other changes.",
	})
}
