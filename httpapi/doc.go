// Package httpapi implements the HTTP layer. It defines the routes (see routes.go) and applies the same steps to every
// request: limits, request logging, tracing, authentication, rendering and error handling. Errors are written in the
// format of each service's protocol.
//
// The package makes no decisions about organizations, users or sign-ins. It leaves those to the services.
package httpapi
