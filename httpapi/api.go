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

// apiRoutes has a route for each operation of the API that wants a right, and one for the document that describes them all. What a person
// asks about themselves has its route where that is answered.
func (a *server) apiRoutes() []route {
	routes := []route{own(api.Do.Meta.GetOpenAPI.Row, a.getOpenAPI)}
	all := operations()
	for _, r := range all {
		run := a.answer(r)
		if r.TakesNothing() {
			run = openapi.Bodyless(run)
		}
		if r.AsksOthers {
			run = a.sparing(run)
		}
		routes = append(routes, route{r.Method, r.Path, apiClass(r), a.admit(r.Need, openapi.Asked(r, all, run)), r})
	}
	return routes
}

// operations are derived from their types once, for all servers of a process.
var operations = sync.OnceValue(func() (all []*openapi.Route) {
	for _, operation := range api.Rows() {
		if operation.Right != "" {
			all = append(all, openapi.Of(operation))
		}
	}
	return all
})

func apiClass(r *openapi.Route) *class {
	switch {
	case slices.Contains(feeds, r.ID):
		return classEvents
	case r.ID == api.Do.CreateArchive.ID:
		return classArchive
	case r.Out == reflect.TypeFor[api.Download]():
		return classBackup
	case r.Large:
		return classAdminLarge
	}
	return classAdmin
}

// answer is the handler that has the console run an operation.
func (a *server) answer(r *openapi.Route) openapi.Handler {
	page := func(c *gin.Context) error {
		out, err := r.Ask(c, func(ctx context.Context, at api.At, read func(any) error) (any, error) {
			operation, err := a.Console.Bound(r.Row, at)
			if err != nil {
				return nil, err
			}
			if move, left := a.Console.Left(ctx, at.Organization); left && !r.AfterMove {
				return nil, move.Refusal() // before the body is read
			}
			return operation.Run(ctx, at, read)
		})
		if err != nil {
			return err
		}
		if download, ok := out.(*api.Download); ok {
			return a.send(c, r.Media, download)
		}
		return r.Answer(c, out)
	}
	if r.Out == reflect.TypeFor[api.Events]() {
		return a.eventsOrStream(r, page)
	}
	return page
}
