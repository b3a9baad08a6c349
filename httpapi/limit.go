package httpapi

import (
	"net/http"
	"time"

	"github.com/gin-gonic/gin"

	"domicile/httpapi/limit"
	"domicile/httpapi/openapi"
	"domicile/internal/api"
)

func rateLimitError(wait time.Duration, detail string) error {
	return &httpError{
		status: http.StatusTooManyRequests, title: http.StatusText(http.StatusTooManyRequests), retryAfter: wait, detail: detail,
	}
}

// withThrottle is a handler that only so many requests from one place reach.
func (a *server) withThrottle(t *limit.Throttle, next handler) handler {
	return func(c *gin.Context) error {
		if wait := a.Limiter.Charge(c.ClientIP(), t); wait > 0 {
			return rateLimitError(wait, "too many attempts came from your network; wait a little and try again")
		}
		return next(c)
	}
}

// withOutboundLimit is a handler that an organization's owner reaches only so often. The operator always does.
func (a *server) withOutboundLimit(next openapi.Handler) openapi.Handler {
	return func(c *gin.Context) error {
		if openapi.MustCaller(c).Authority != api.Operator {
			if err := a.checkOutboundLimit(c.Param("id")); err != nil {
				return err
			}
		}
		return next(c)
	}
}

// checkOutboundLimit refuses an organization that has others asked too often.
func (a *server) checkOutboundLimit(organization string) error {
	if wait := a.Limiter.ChargeOutgoing(organization); wait > 0 {
		return rateLimitError(wait, "identity providers and DNS are asked only so often; wait a little and try again")
	}
	return nil
}
