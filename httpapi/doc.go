// Package httpapi implements the HTTP layer. It defines the routes (see routes.go) and takes every request through the
// same steps: limits, request events, tracing, authentication, rendering, and error responses in the format of the
// service's protocol.
//
// It never makes decisions about organizations, users or sign-ins. Those are left to the services.
package httpapi
