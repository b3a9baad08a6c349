package openapi

import (
	"net/http"

	"domicile/internal/api"
)

// StatusError is what HTTP itself refuses, before any service is asked: a media type, a method.
type StatusError struct {
	Status int
	Detail string
}

// Error implements error.
func (e *StatusError) Error() string { return http.StatusText(e.Status) + ": " + e.Detail }

var schemaProblem = ResponseSchema[api.Problem]()
