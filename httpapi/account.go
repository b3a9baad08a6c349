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
func (a *server) accountRoutes() []route {
	throttle := func(next handler) handler { return a.withThrottle(limit.Code, next) }
	return []route{
		{http.MethodGet, pathAccount, classSignIn, a.getAccount, nil},
		{http.MethodPost, pathAccount, classSignIn, throttle(a.postAccount), nil},
	}
}

// getAccount handles GET /account.
func (a *server) getAccount(c *gin.Context) error {
	principal, err := a.currentUser(c)
	switch directory.KindOf(err) {
	case 0:
		notice, _ := a.popFlash(c)
		return a.renderAccount(c, principal, http.StatusOK, notice, false)
	case directory.KindUnauthenticated:
		return redirect(c, withReturnTo(pathLogin, pathAccount))
	default:
		return a.renderUnavailable(c, true)
	}
}

// renderAccount renders the user's account page. codeSent indicates that a confirmation code was just sent to the
// user's phone.
func (a *server) renderAccount(c *gin.Context, principal oidc.Principal, status int, notice string, codeSent bool) error {
	sessions, err := a.SignIn.Sessions(c.Request.Context(), principal)
	if err != nil {
		return err
	}
	page := ui.Account{
		Frame:  a.frame("Your account"),
		Keys:   a.Local != nil && principal.Kind == directory.SessionLocal,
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
	if a.Phone != nil {
		call, err := newPhoneCall(principal, nil)
		if err != nil {
			return err
		}
		number, err := a.Phone.Get(c.Request.Context(), call)
		if err != nil {
			return err
		}
		page.Phone = &ui.Phone{Number: number.Number, Confirmed: number.Confirmed, Own: number.Own, MayChange: number.MayChange}
	}
	return a.render(c, status, page)
}

// postAccount handles POST /account. The form field "do" selects the action.
func (a *server) postAccount(c *gin.Context) error {
	formValue, handled, err := a.parseForm(c)
	if handled {
		return err
	}
	principal, err := a.currentUser(c)
	if directory.KindOf(err) == directory.KindUnauthenticated {
		return redirect(c, withReturnTo(pathLogin, pathAccount))
	} else if err != nil {
		return a.renderUnavailable(c, false)
	}
	text, err := a.runAccountAction(c, principal, formValue)
	dirErr, ok := errors.AsType[*directory.Error](err)
	switch {
	case ok && slices.Contains(correctableKinds, dirErr.Kind):
		return a.renderAccount(c, principal, toHTTPError(err).status,
			ui.ToSentence(a.language(c).Translate(dirErr.Message())), formValue("do") == "confirm")
	case err != nil:
		return err
	case formValue("do") == "code":
		return a.renderAccount(c, principal, http.StatusOK, text, true)
	}
	a.setFlash(c, text)
	return redirect(c, pathAccount)
}

func (a *server) runAccountAction(
	c *gin.Context, principal oidc.Principal, formValue func(string) string,
) (notice string, err error) {
	ctx := c.Request.Context()
	call, err := newPhoneCall(principal, nil)
	if err != nil {
		return "", err
	}
	switch formValue("do") {
	case "end":
		return "The session has ended.", a.SignIn.EndSession(ctx, principal, directory.SessionID(formValue("session")))
	case "end-others":
		_, err := a.SignIn.EndOtherSessions(ctx, principal)
		return "All other sessions have ended.", err
	}
	if a.Phone == nil {
		return "", unknownActionError()
	}
	switch formValue("do") {
	case "phone":
		_, err = a.Phone.SetNumber(ctx, call, api.PhoneChoice{Number: formValue("number")})
		return "Your phone number was changed.", err
	case "no-phone":
		_, err = a.Phone.ResetNumber(ctx, call)
		return "Your phone number was removed.", err
	case "code":
		challenge, _, err := a.Phone.SendCode(ctx, call)
		if err == nil {
			a.setCookie(c, a.cookieName(phoneCookie), challenge, phone.CodeTTL)
		}
		return "We sent a code to your phone.", err
	case "confirm":
		_, err = a.Phone.Confirm(ctx, call, cookieValue(c.Request, a.cookieName(phoneCookie)),
			api.PhoneConfirmation{Code: formValue("code")})
		return "Your phone number is confirmed.", err
	default:
		return "", unknownActionError()
	}
}
