// Package openapi provides what the API handlers have in common: route descriptions, the OpenAPI 3.1 document that is
// generated from them, validation of request bodies against the same schemas, and JSON responses. It never registers
// routes, authenticates callers, or calls a service.
package openapi
