package openapi

import (
	"net/http"

	"domicile/internal/api"
	"domicile/service/apischema"
)

// StatusError is an error that the HTTP layer detects before it calls a service, such as an unsupported media type or
// method.
type StatusError struct {
	Status int
	Detail string
}

// Error implements error.
func (e *StatusError) Error() string { return http.StatusText(e.Status) + ": " + e.Detail }

var schemaProblem = apischema.ResponseSchema[api.Problem]()
