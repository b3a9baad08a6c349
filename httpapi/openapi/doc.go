// Package openapi provides the building blocks that the API handlers share:
//   - route descriptions
//   - the OpenAPI 3.1 document, which is generated from those descriptions, the event types and examples.json
//   - request validation, which uses the same schemas (package apischema) as the document
//   - JSON responses
//
// It does not register routes, authenticate callers or call services.
package openapi
