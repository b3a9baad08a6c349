package httpapi

import (
	"net/http"

	"github.com/gin-gonic/gin"

	"domicile/admin/phone"
	"domicile/fsm/directory"
	"domicile/httpapi/limit"
	"domicile/httpapi/openapi"
	"domicile/internal/api"
	"domicile/oidc"
)

const phoneCookie = "domicile_phone" // the challenge of a code that was sent to a telephone

var bodyPhoneChoice, bodyPhoneConfirmation = openapi.BodyOf[api.PhoneChoice](), openapi.BodyOf[api.PhoneConfirmation]()

// phoneRoutes are those of the signed-in person's telephone number.
func (a *server) phoneRoutes() []route {
	if a.Phone == nil {
		return nil
	}
	few := func(next handler) handler { return a.throttled(limit.Code, next) }
	return []route{
		own(api.Do.GetOwnPhone.Row, a.getPhone),
		own(api.Do.PutOwnPhone.Row, few(a.putPhone)),
		own(api.Do.DeleteOwnPhone.Row, few(a.deletePhone)),
		own(api.Do.SendPhoneCode.Row, few(a.sendPhoneCode)),
		own(api.Do.ConfirmOwnPhone.Row, few(a.confirmPhone)),
	}
}

// atPerson says whose telephone number a request is about: that of the person who signed in, never of somebody for whom they act.
func atPerson(who oidc.Who, err error) (api.At, error) {
	if err == nil && who.Kind == directory.SessionBreakGlass {
		err = directory.Errorf(directory.KindForbidden, "", "a break-glass session is for the settings of connections only")
	}
	if err != nil {
		return api.At{}, err
	}
	return api.At{
		Caller: api.Caller{Actor: "user:" + string(who.User.ID), User: string(who.User.ID)}, Organization: string(who.Organization.ID),
	}, nil
}

func (a *server) getPhone(c *gin.Context) error {
	at, err := atPerson(a.who(c))
	if err != nil {
		return err
	}
	return answerPhone(c)(a.Phone.Get(c.Request.Context(), at))
}

func (a *server) putPhone(c *gin.Context) error {
	at, err := atPerson(a.whoMayChange(c))
	if err != nil {
		return err
	}
	var choice api.PhoneChoice
	if err := openapi.ReadBody(c, bodyPhoneChoice, &choice); err != nil {
		return err
	}
	return answerPhone(c)(a.Phone.Choose(c.Request.Context(), at, choice))
}

func (a *server) deletePhone(c *gin.Context) error {
	at, err := atPerson(a.whoMayChange(c))
	if err != nil {
		return err
	}
	return answerPhone(c)(a.Phone.TakeBack(c.Request.Context(), at))
}

func (a *server) sendPhoneCode(c *gin.Context) error {
	at, err := atPerson(a.whoMayChange(c))
	if err != nil {
		return err
	}
	challenge, sent, err := a.Phone.SendCode(c.Request.Context(), at)
	if err != nil {
		return err
	}
	a.setCookie(c, a.cookieName(phoneCookie), challenge, phone.CodeLife)
	return openapi.Answer(c, http.StatusOK, sent)
}

func (a *server) confirmPhone(c *gin.Context) error {
	at, err := atPerson(a.whoMayChange(c))
	if err != nil {
		return err
	}
	var typed api.PhoneConfirmation
	if err := openapi.ReadBody(c, bodyPhoneConfirmation, &typed); err != nil {
		return err
	}
	challenge := ""
	if cookie, err := c.Request.Cookie(a.cookieName(phoneCookie)); err == nil {
		challenge = cookie.Value
	}
	n, err := a.Phone.Confirm(c.Request.Context(), at, challenge, typed)
	if err != nil {
		return err
	}
	a.dropCookie(c, a.cookieName(phoneCookie))
	return openapi.Answer(c, http.StatusOK, n)
}

func answerPhone(c *gin.Context) func(api.OwnPhone, error) error {
	return func(n api.OwnPhone, err error) error {
		if err != nil {
			return err
		}
		return openapi.Answer(c, http.StatusOK, n)
	}
}
