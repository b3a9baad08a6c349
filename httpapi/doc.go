// Package httpapi implements the HTTP layer. It defines the routes (see routes.go) and applies the same steps to every
// request: limits, request logging, tracing, authentication, rendering and error handling. Errors are formatted
// according to each service's protocol.
//
// The package contains no business logic for organizations, users or sign-ins. That logic is in the services.
package httpapi
