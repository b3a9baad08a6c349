package httpapi_test

import (
	"testing"

	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

// Every operation must be bound to a service method that implements it.
func TestAPI_everyOperationIsImplemented(t *testing.T) {
	services := regiontest.NewAdminEnv(t).Nodes[0].Services()
	for _, r := range regiontest.APIRoutes() {
		call := api.Call{Caller: api.Caller{Authority: api.Operator}, Organization: "acme"}
		if operation, err := services.Console.Authorize(r.Spec, call); err != nil || operation.ID != r.ID {
			t.Errorf("operation %s has no implementation: %v", r.ID, err)
		}
	}
}
