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
	"domicile/service/apischema"
)

const phoneCookie = "domicile_phone" // holds the challenge for a code that was sent to a phone

var bodyPhoneChoice, bodyPhoneConfirmation = apischema.RequestSchema[api.PhoneChoice](), apischema.RequestSchema[api.PhoneConfirmation]()

// phoneRoutes returns the routes for managing the signed-in user's phone number.
func (srv *server) phoneRoutes() []route {
	if srv.Phone == nil {
		return nil
	}
	throttle := func(next handler) handler { return srv.withThrottle(limit.Code, next) }
	return []route{
		selfServiceRoute(api.Do.GetOwnPhone.Spec, srv.getPhone),
		selfServiceRoute(api.Do.PutOwnPhone.Spec, throttle(srv.putPhone)),
		selfServiceRoute(api.Do.DeleteOwnPhone.Spec, throttle(srv.deletePhone)),
		selfServiceRoute(api.Do.SendPhoneCode.Spec, throttle(srv.sendPhoneCode)),
		selfServiceRoute(api.Do.ConfirmOwnPhone.Spec, throttle(srv.confirmPhone)),
	}
}

// newOwnPhoneCall returns an api.Call for an operation on the signed-in user's own phone number. It rejects break-glass
// sessions, because they act on behalf of the root user. A non-nil err is returned unchanged, so callers can pass in
// the results of currentUser directly.
func newOwnPhoneCall(principal oidc.Principal, err error) (api.Call, error) {
	if err == nil && principal.Kind == directory.SessionBreakGlass {
		err = directory.Errorf(directory.KindForbidden, "",
			"a break-glass session can be used only to manage connection settings")
	}
	if err != nil {
		return api.Call{}, err
	}
	return api.Call{
		Caller:       api.Caller{Actor: "user:" + string(principal.User.ID), User: string(principal.User.ID)},
		Organization: string(principal.Organization.ID),
	}, nil
}

func (srv *server) getPhone(c *gin.Context) error {
	call, err := newOwnPhoneCall(srv.currentUser(c))
	if err != nil {
		return err
	}
	return newPhoneResponder(c)(srv.Phone.Get(c.Request.Context(), call))
}

func (srv *server) putPhone(c *gin.Context) error {
	call, err := newOwnPhoneCall(srv.authenticateWriteRequest(c))
	if err != nil {
		return err
	}
	var choice api.PhoneChoice
	if err := openapi.ReadBody(c, bodyPhoneChoice, &choice); err != nil {
		return err
	}
	return newPhoneResponder(c)(srv.Phone.SetNumber(c.Request.Context(), call, choice))
}

func (srv *server) deletePhone(c *gin.Context) error {
	call, err := newOwnPhoneCall(srv.authenticateWriteRequest(c))
	if err != nil {
		return err
	}
	return newPhoneResponder(c)(srv.Phone.ResetNumber(c.Request.Context(), call))
}

func (srv *server) sendPhoneCode(c *gin.Context) error {
	call, err := newOwnPhoneCall(srv.authenticateWriteRequest(c))
	if err != nil {
		return err
	}
	challenge, sent, err := srv.Phone.SendCode(c.Request.Context(), call)
	if err != nil {
		return err
	}
	srv.setCookie(c, srv.cookieName(phoneCookie), challenge, phone.CodeTTL)
	return openapi.Respond(c, http.StatusOK, sent)
}

func (srv *server) confirmPhone(c *gin.Context) error {
	call, err := newOwnPhoneCall(srv.authenticateWriteRequest(c))
	if err != nil {
		return err
	}
	var confirmation api.PhoneConfirmation
	if err := openapi.ReadBody(c, bodyPhoneConfirmation, &confirmation); err != nil {
		return err
	}
	challenge := ""
	if cookie, err := c.Request.Cookie(srv.cookieName(phoneCookie)); err == nil {
		challenge = cookie.Value
	}
	n, err := srv.Phone.Confirm(c.Request.Context(), call, challenge, confirmation)
	if err != nil {
		return err
	}
	srv.deleteCookie(c, srv.cookieName(phoneCookie))
	return openapi.Respond(c, http.StatusOK, n)
}

func newPhoneResponder(c *gin.Context) func(api.OwnPhone, error) error {
	return func(n api.OwnPhone, err error) error {
		if err != nil {
			return err
		}
		return openapi.Respond(c, http.StatusOK, n)
	}
}
