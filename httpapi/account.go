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

// accountRoutes are the page where people see to their own sessions and telephone number; keys have theirs.
func (a *server) accountRoutes() []route {
	few := func(next handler) handler { return a.throttled(limit.Code, next) }
	return []route{
		{http.MethodGet, pathAccount, classSignIn, a.account, nil},
		{http.MethodPost, pathAccount, classSignIn, few(a.changeAccount), nil},
	}
}

// account answers GET /account.
func (a *server) account(c *gin.Context) error {
	who, err := a.who(c)
	switch directory.KindOf(err) {
	case 0:
		said, _ := a.takeSaid(c)
		return a.showAccount(c, who, http.StatusOK, said, false)
	case directory.KindUnauthenticated:
		return redirect(c, toward(pathLogin, pathAccount))
	default:
		return a.unavailable(c, true)
	}
}

// showAccount shows what belongs to the person; sent says that a code is on its way to the telephone.
func (a *server) showAccount(c *gin.Context, who oidc.Who, status int, notice string, sent bool) error {
	sessions, err := a.SignIn.Sessions(c.Request.Context(), who)
	if err != nil {
		return err
	}
	page := ui.Account{Frame: a.frame("Your account"), Keys: a.Local != nil && who.Kind == directory.SessionLocal, Notice: notice, Sent: sent}
	page.Self = pathAccount
	for _, s := range slices.Backward(sessions) {
		page.Sessions = append(page.Sessions, ui.Session{
			ID: string(s.ID), Browser: s.Agent, Address: s.Address, Created: s.Created.UTC(), Seen: s.Seen.UTCOrNil(), Current: s.ID == who.Session.ID,
		})
	}
	if a.Phone != nil {
		at, err := atPerson(who, nil)
		if err != nil {
			return err
		}
		number, err := a.Phone.Get(c.Request.Context(), at)
		if err != nil {
			return err
		}
		page.Phone = &ui.Phone{Number: number.Number, Confirmed: number.Confirmed, Own: number.Own, MayChange: number.MayChange}
	}
	return a.show(c, status, page)
}

// changeAccount answers POST /account: what the pressed button says.
func (a *server) changeAccount(c *gin.Context) error {
	said, answered, err := a.form(c)
	if answered {
		return err
	}
	who, err := a.who(c)
	if directory.KindOf(err) == directory.KindUnauthenticated {
		return redirect(c, toward(pathLogin, pathAccount))
	} else if err != nil {
		return a.unavailable(c, false)
	}
	text, err := a.doForPerson(c, who, said)
	refused, isRefused := errors.AsType[*directory.Error](err)
	switch {
	case isRefused && slices.Contains(mendable, refused.Kind):
		return a.showAccount(c, who, refusalOf(err).status, ui.Sentence(a.language(c).Translate(refused.Message())), said("do") == "confirm")
	case err != nil:
		return err
	case said("do") == "code":
		return a.showAccount(c, who, http.StatusOK, text, true)
	}
	a.leaveSaid(c, text)
	return redirect(c, pathAccount)
}

func (a *server) doForPerson(c *gin.Context, who oidc.Who, said func(string) string) (done string, err error) {
	ctx := c.Request.Context()
	at, err := atPerson(who, nil)
	if err != nil {
		return "", err
	}
	switch said("do") {
	case "end":
		return "The session has ended.", a.SignIn.EndSession(ctx, who, directory.SessionID(said("session")))
	case "end-others":
		_, err := a.SignIn.EndOtherSessions(ctx, who)
		return "All other sessions have ended.", err
	}
	if a.Phone == nil {
		return "", unknownForm()
	}
	switch said("do") {
	case "phone":
		_, err = a.Phone.Choose(ctx, at, api.PhoneChoice{Number: said("number")})
		return "Telephone number changed.", err
	case "no-phone":
		_, err = a.Phone.TakeBack(ctx, at)
		return "Your number was removed.", err
	case "code":
		challenge, _, err := a.Phone.SendCode(ctx, at)
		if err == nil {
			a.setCookie(c, a.cookieName(phoneCookie), challenge, phone.CodeLife)
		}
		return "We sent a code to your telephone.", err
	case "confirm":
		_, err = a.Phone.Confirm(ctx, at, cookieValue(c.Request, a.cookieName(phoneCookie)), api.PhoneConfirmation{Code: said("code")})
		return "Your number is confirmed.", err
	default:
		return "", unknownForm()
	}
}
