package openapi

import (
	"github.com/gin-gonic/gin"

	"domicile/internal/api"
)

// callerKey is where a request carries its caller, authorizerKey who judges that.
type (
	callerKey     struct{}
	authorizerKey struct{}
)

// SetAuthorizer notes how to find out whether the caller of a request is still let in.
func SetAuthorizer(c *gin.Context, authorize func() error) { c.Set(authorizerKey{}, authorize) }

// Reauthorize fails if the caller is not let in any more, for answers that come long after the request.
func Reauthorize(c *gin.Context) error { return c.MustGet(authorizerKey{}).(func() error)() }

// SetCaller notes in whose name a request acts, once the caller was let in.
func SetCaller(c *gin.Context, caller api.Caller) { c.Set(callerKey{}, caller) }

// MustCaller returns the authenticated caller of a request. It panics on a request without one.
func MustCaller(c *gin.Context) api.Caller { return c.MustGet(callerKey{}).(api.Caller) }
