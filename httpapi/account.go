package httpapi

import (
	"errors"
	"net/http"
	"slices"

	"github.com/gin-gonic/gin"

	"domicile/admin/phone"
	"domicile/fsm/directory"
	"domicile/httpapi/limit"
	"domicile/internal/api"
	"domicile/internal/ui"
	"domicile/oidc"
)

const pathAccount = "/account"

// accountRoutes returns the routes of the account page, where users manage their own sessions and phone number.
// Passkeys have a separate page.
func (ser *server) accountRoutes() []route {
	throttle := func(next handler) handler { return ser.withThrottle(limit.Code, next) }
	return []route{
		{http.MethodGet, pathAccount, classSignIn, ser.getAccount, nil},
		{http.MethodPost, pathAccount, classSignIn, throttle(ser.postAccount), nil},
	}
}

// getAccount handles GET /account.
func (ser *server) getAccount(c *gin.Context) error {
	principal, err := ser.currentUser(c)
	switch directory.KindOf(err) {
	case 0:
		notice, _ := ser.popFlash(c)
		return ser.renderAccount(c, principal, http.StatusOK, notice, false)
	case directory.KindUnauthenticated:
		return redirect(c, withReturnTo(pathLogin, pathAccount))
	default:
		return ser.renderUnavailable(c, true)
	}
}

// renderAccount renders the user's account page. codeSent indicates that a confirmation code was just sent to the
// user's phone.
func (ser *server) renderAccount(c *gin.Context, principal oidc.Principal, status int, notice string, codeSent bool) error {
	sessions, err := ser.SignIn.Sessions(c.Request.Context(), principal)
	if err != nil {
		return err
	}
	page := ui.Account{
		Frame:  ser.frame("Your account"),
		Keys:   ser.Local != nil && principal.Kind == directory.SessionLocal,
		Notice: notice,
		Sent:   codeSent,
	}
	page.Self = pathAccount
	for _, s := range slices.Backward(sessions) {
		page.Sessions = append(page.Sessions, ui.Session{
			ID:      string(s.ID),
			Browser: s.Agent,
			Address: s.Address,
			Created: s.Created.UTC(),
			Seen:    s.Seen.UTCOrNil(),
			Current: s.ID == principal.Session.ID,
		})
	}
	if ser.Phone != nil {
		call, err := newPhoneCall(principal, nil)
		if err != nil {
			return err
		}
		number, err := ser.Phone.Get(c.Request.Context(), call)
		if err != nil {
			return err
		}
		page.Phone = &ui.Phone{Number: number.Number, Confirmed: number.Confirmed, Own: number.Own, MayChange: number.MayChange}
	}
	return ser.render(c, status, page)
}

// postAccount handles POST /account. The form field "do" selects the action.
func (ser *server) postAccount(c *gin.Context) error {
	formValue, handled, err := ser.parseForm(c)
	if handled {
		return err
	}
	principal, err := ser.currentUser(c)
	if directory.KindOf(err) == directory.KindUnauthenticated {
		return redirect(c, withReturnTo(pathLogin, pathAccount))
	} else if err != nil {
		return ser.renderUnavailable(c, false)
	}
	text, err := ser.runAccountAction(c, principal, formValue)
	dirErr, ok := errors.AsType[*directory.Error](err)
	switch {
	case ok && slices.Contains(correctableKinds, dirErr.Kind):
		return ser.renderAccount(c, principal, toHTTPError(err).status,
			ui.ToSentence(ser.language(c).Translate(dirErr.Message())), formValue("do") == "confirm")
	case err != nil:
		return err
	case formValue("do") == "code":
		return ser.renderAccount(c, principal, http.StatusOK, text, true)
	}
	ser.setFlash(c, text)
	return redirect(c, pathAccount)
}

func (ser *server) runAccountAction(
	c *gin.Context, principal oidc.Principal, formValue func(string) string,
) (notice string, err error) {
	ctx := c.Request.Context()
	call, err := newPhoneCall(principal, nil)
	if err != nil {
		return "", err
	}
	switch formValue("do") {
	case "end":
		return "The session has ended.", ser.SignIn.EndSession(ctx, principal, directory.SessionID(formValue("session")))
	case "end-others":
		_, err := ser.SignIn.EndOtherSessions(ctx, principal)
		return "All other sessions have ended.", err
	}
	if ser.Phone == nil {
		return "", unknownActionError()
	}
	switch formValue("do") {
	case "phone":
		_, err = ser.Phone.SetNumber(ctx, call, api.PhoneChoice{Number: formValue("number")})
		return "Your phone number was changed.", err
	case "no-phone":
		_, err = ser.Phone.ResetNumber(ctx, call)
		return "Your phone number was removed.", err
	case "code":
		challenge, _, err := ser.Phone.SendCode(ctx, call)
		if err == nil {
			ser.setCookie(c, ser.cookieName(phoneCookie), challenge, phone.CodeTTL)
		}
		return "We sent a code to your phone.", err
	case "confirm":
		_, err = ser.Phone.Confirm(ctx, call, cookieValue(c.Request, ser.cookieName(phoneCookie)),
			api.PhoneConfirmation{Code: formValue("code")})
		return "Your phone number is confirmed.", err
	default:
		return "", unknownActionError()
	}
}
