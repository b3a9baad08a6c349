package httpapi_test

import (
	"testing"

	"domicile/httpapi/openapi"
	"domicile/internal/api"
)

// APIRoutes returns the API routes that require a permission.
func APIRoutes() []*openapi.Route {
	var routes []*openapi.Route
	for _, operation := range api.Specs() {
		if operation.Scope != "" {
			routes = append(routes, openapi.NewRoute(operation))
		}
	}
	return routes
}

// Every operation must be bound to a service method that implements it.
func TestAPI_everyOperationIsImplemented(t *testing.T) {
	services := NewAdminEnv(t).Nodes[0].Services()
	for _, r := range APIRoutes() {
		call := api.Call{Caller: api.Caller{Authority: api.Operator}, Organization: "acme"}
		if operation, err := services.Console.Authorize(r.Spec, call); err != nil || operation.ID != r.ID {
			t.Errorf("operation %s has no implementation: %v", r.ID, err)
		}
	}
}
