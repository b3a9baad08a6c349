package httpapi

import (
	"context"
	"reflect"
	"slices"
	"sync"

	"github.com/gin-gonic/gin"

	"domicile/httpapi/openapi"
	"domicile/internal/api"
)

// apiRoutes returns the routes for the OpenAPI document and for all API operations that require a permission.
// Operations on the signed-in user's own data are registered next to their handlers.
func (srv *server) apiRoutes() []route {
	routes := []route{selfServiceRoute(api.Do.Meta.GetOpenAPI.Spec, srv.getOpenAPI)}
	all := apiOperations()
	for _, r := range all {
		run := srv.operationHandler(r)
		if r.IsWriteWithoutBody() {
			run = openapi.RequireEmptyBody(run)
		}
		if r.CallsExternalHost {
			run = srv.withOutboundLimit(run)
		}
		routes = append(routes, route{
			r.Method, r.Path, routeClassForOperation(r),
			srv.requirePermission(r.Permission, openapi.RejectUnknownParameters(r, all, run)), r,
		})
	}
	return routes
}

// apiOperations returns the operations that require a permission. Their schemas are derived once and shared by all
// servers in the process.
var apiOperations = sync.OnceValue(func() (all []*openapi.Route) {
	for _, operation := range api.Specs() {
		if operation.Scope != "" {
			all = append(all, openapi.NewRoute(operation))
		}
	}
	return all
})

func routeClassForOperation(r *openapi.Route) *routeClass {
	switch {
	case slices.Contains(feedOperations, r.ID):
		return classEvents
	case r.ID == api.Do.CreateArchive.Spec.ID:
		return classArchive
	case r.ID == api.Do.PutAccess.Spec.ID || r.ID == api.Do.PreviewAccess.Spec.ID:
		return classMappings
	case r.Out == reflect.TypeFor[api.Download]():
		return classBackup
	case r.Slow && r.Large:
		return classAdminSlowLarge
	case r.Slow:
		return classAdminSlow
	case r.Large:
		return classAdminLarge
	}
	return classAdmin
}

// operationHandler returns a handler that runs the operation r in the admin service.
func (srv *server) operationHandler(r *openapi.Route) openapi.Handler {
	handle := func(c *gin.Context) error {
		if r.Slow {
			extendDeadlines(c, api.SlowTimeout)
		}
		out, err := r.Invoke(c, func(ctx context.Context, call api.Call, read func(any) error) (any, error) {
			operation, err := srv.Console.Authorize(r.Spec, call)
			if err != nil {
				return nil, err
			}
			if move, moved := srv.Console.FindCompletedMove(ctx, call.Organization); moved && !r.AfterMove {
				return nil, move.CheckWritable() // the organization has moved, so reject the request without reading its body
			}
			return operation.Run(ctx, call, read)
		})
		if err != nil {
			return err
		}
		if download, ok := out.(*api.Download); ok {
			return srv.sendDownload(c, r.MediaType, download)
		}
		return r.WriteResult(c, out)
	}
	if r.Out == reflect.TypeFor[api.Events]() {
		return srv.eventStreamHandler(r, handle)
	}
	return handle
}
