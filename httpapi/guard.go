package httpapi

import (
	"mime"
	"net/http"

	"github.com/gin-gonic/gin"

	"domicile/admin"
	"domicile/fsm/directory"
	"domicile/httpapi/openapi"
	"domicile/internal/api"
	"domicile/internal/seal"
)

// operatorActor names the operator in the ledger.
const operatorActor = "operator"

// admit lets those into a route of the API who may use it, and notes who they are.
func (a *server) admit(need api.Need, run openapi.Handler) handler {
	return func(c *gin.Context) error {
		judge := func() error { return a.judge(c, need) }
		if err := judge(); err != nil {
			return err // before the body is read
		}
		openapi.SetJudge(c, judge)
		return run(c)
	}
}

// judge finds out who asks, and whether they may.
func (a *server) judge(c *gin.Context, need api.Need) error {
	caller, err := a.callerOf(c, func(visitor api.Caller) bool { return visitor.ActsIn(c.Param("id")) })
	if err != nil {
		return err
	}
	if person := caller.Authority != api.Operator && len(caller.Rights) == 0; person && !api.Owner.May(need.Least) {
		return wantsToken()
	}
	if err := a.notForged(c.Request); err != nil {
		return err
	}
	openapi.SetCaller(c, caller)
	return admin.Allow(api.At{Caller: caller, Organization: c.Param("id")}, need)
}

// callerOf finds out who asks, whatever the request brings: a token or key, the cookie of a browser that a link opened, or the session
// of a person. A token comes first: somebody who sends one means it. A link comes before the session where it leads, and only there:
// anybody can send somebody else a link.
func (a *server) callerOf(c *gin.Context, leads func(api.Caller) bool) (api.Caller, error) {
	if token, given := bearer(c.Request); given {
		return a.callerByToken(c, token)
	}
	visit, session := cookieValue(c.Request, a.visitCookie()), a.sessionToken(c.Request)
	if visit == "" && session == "" {
		return api.Caller{}, wantsToken()
	}
	visitor, err := a.Console.CallerByCookie(c.Request.Context(), visit, c.ClientIP())
	if err == nil && leads(visitor) || session == "" || err != nil && directory.KindOf(err) != directory.KindUnauthenticated {
		return visitor, err
	}
	who, refusal := a.who(c)
	switch {
	case refusal != nil && err == nil:
		return visitor, nil
	case refusal != nil:
		return api.Caller{}, refusal
	}
	caller, err := a.Console.CallerOf(c.Request.Context(), who.User, who.Session)
	caller.Name, _ = shownAs(who)
	return caller, err
}

func (a *server) callerByToken(c *gin.Context, token string) (api.Caller, error) {
	if hash := a.OperatorTokenHash(); hash != [32]byte{} && seal.EqualHash(seal.HashToken(token), hash) {
		return api.Caller{Actor: operatorActor, Authority: api.Operator}, nil
	}
	caller, err := a.Console.CallerByKey(c.Request.Context(), token, c.ClientIP())
	if directory.KindOf(err) == directory.KindUnauthenticated {
		err = directory.Errorf(directory.KindUnauthenticated, "", "this is not the operator's token of region %s, and no key that is good there", a.Region.ID)
	}
	return caller, err
}

func wantsToken() error {
	return directory.Errorf(directory.KindUnauthenticated, "", "the operator's token is required, or a key: Authorization: Bearer …")
}

// notForged refuses a request that changes something and that another site may have sent with the cookies of a browser: it must
// come from one of our own pages, and be of a type that no form can have.
func (a *server) notForged(r *http.Request) error {
	if _, given := bearer(r); given || r.Method == http.MethodGet || r.Method == http.MethodHead {
		return nil
	}
	if !a.sameOrigin(r) {
		return directory.Errorf(directory.KindForbidden, "", "the request did not come from one of our own pages")
	}
	if mediaType, _, err := mime.ParseMediaType(r.Header.Get("Content-Type")); err != nil || mediaType != "application/json" {
		return &openapi.StatusError{Status: http.StatusUnsupportedMediaType, Detail: "with a session, a request that changes something has Content-Type: application/json"}
	}
	return nil
}
