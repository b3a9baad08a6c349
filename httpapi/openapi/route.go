package openapi

import (
	"cmp"
	"net/http"
	"reflect"
	"strings"

	"domicile/internal/api"
	"domicile/service/apischema"

	"github.com/gin-gonic/gin"
)

// Route describes an API operation at the HTTP level. The same request schema is used for the OpenAPI document and for
// validation, so the two cannot disagree.
type Route struct {
	api.Spec
	Query    []apischema.Parameter
	Request  *apischema.Schema // nil if the request has no body
	Response *apischema.Schema // nil if the response has no body
	HasETag  bool              // whether the route supports ETag and If-None-Match
	input    *apischema.Schema // schema of the query or the body; nil if the operation has no input
}

// Handler serves a request. On failure, it returns a *StatusError or a *directory.Error. Any other error is treated as
// an internal error.
type Handler func(c *gin.Context) error

// IsPublic reports whether the route can be called without an operator token or API key.
func (r *Route) IsPublic() bool { return r.Scope == "" }

// IsWriteWithoutBody reports whether the route is a write operation that takes no request body.
func (r *Route) IsWriteWithoutBody() bool { return r.Request == nil && r.Method != http.MethodGet }

// downloadSchemas maps the media types of streamed responses to their schemas.
var downloadSchemas = map[string]*apischema.Schema{
	"application/octet-stream": {Type: apischema.Types{"string"}, Format: "binary"}, "text/csv": {Type: apischema.Types{"string"}},
	"application/zip":      {Type: apischema.Types{"string"}, Format: "binary"},
	"application/x-ndjson": apischema.ResponseSchema[api.Event](),
	"application/jsonl":    apischema.ResponseSchema[api.Envelope](), "text/plain": {Type: apischema.Types{"string"}},
}

// csvDescription is the OpenAPI description of every CSV export.
const csvDescription = "Returns all rows that match the query as UTF-8 CSV (RFC 4180). Paging parameters are ignored. The header row contains the JSON field names, and times are in UTC. A value is prefixed with an apostrophe (') if a spreadsheet would treat it as a formula or reformat it as a number, or if it already starts with an apostrophe. Remove the first apostrophe to get the original value. If the connection closes early, the file is incomplete."

// NewRoute returns the route for an operation. The schemas of the query, request body and response are derived from the
// operation's types.
func NewRoute(operation api.Spec) *Route {
	r := &Route{Spec: operation}
	none := reflect.TypeFor[api.None]()
	download := reflect.TypeFor[api.Download]()
	switch {
	case r.In == none:
	case r.FromQuery || r.Method == http.MethodGet || r.Method == http.MethodDelete:
		r.input, r.Query = apischema.Derive(r.In, false), apischema.QueryParameters(r.In)
	default:
		r.Request = apischema.Derive(r.In, false)
		r.input = r.Request
	}
	success := http.StatusOK
	switch {
	case r.Out == none:
		success = http.StatusNoContent
	case r.ID == api.Do.CreateBackup.Spec.ID:
		r.Response = apischema.ResponseSchema[api.BackupProgress]()
	case r.Out == download:
		r.Response = downloadSchemas[r.MediaType]
	default:
		r.Response, r.HasETag = apischema.Derive(r.Out, true), r.Method == http.MethodGet && !r.IsPublic()
	}
	if r.Creates {
		success = http.StatusCreated
	}
	r.Status = cmp.Or(r.Status, success)
	if r.MediaType == "text/csv" {
		r.Description = strings.TrimSpace(r.Description + " " + csvDescription)
	}
	return r
}
