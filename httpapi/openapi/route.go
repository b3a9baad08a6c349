package openapi

import (
	"cmp"
	"net/http"
	"reflect"

	"domicile/internal/api"

	"github.com/gin-gonic/gin"
)

// Route is an operation of the API as HTTP has it. The schema of the request is also what the body is checked against, so the document
// cannot promise another shape than the one that is read.
type Route struct {
	api.Spec
	Query    []Parameter
	Request  *Schema // nil: no body
	Response *Schema // nil: no body
	HasETag  bool    // answered with an ETag, and 304 to If-None-Match
	input    *Schema // what is read, from the query or the body; nil: nothing is
}

// Handler answers one request, or returns why it does not: a *StatusError, a *directory.Error, or a fault of ours.
type Handler func(c *gin.Context) error

// Parameter is one query parameter.
type Parameter struct {
	Name        string
	Description string
	Schema      *Schema
}

// IsPublic reports whether no token or key is wanted.
func (r *Route) IsPublic() bool { return r.Scope == "" }

// IsWriteWithoutBody reports whether a route changes something and reads no body for it.
func (r *Route) IsWriteWithoutBody() bool { return r.Request == nil && r.Method != http.MethodGet }

// downloadSchemas are what answers of any length are, by their media.
var downloadSchemas = map[string]*Schema{
	"application/octet-stream": {Type: Types{"string"}, Format: "binary"}, "text/csv": {Type: Types{"string"}}, "application/x-ndjson": ResponseSchema[api.Event](),
	"application/jsonl": ResponseSchema[api.Envelope](), "text/plain": {Type: Types{"string"}},
}

// csvDescription is what there is to know of each file for spreadsheets.
const csvDescription = "All rows that the query finds, however many; paging is passed over. CSV as of RFC 4180 in UTF-8, with the names of the JSON in its" +
	" first line and times in UTC. A text that a spreadsheet would take for a formula, or for another number, has a ' in front, and so has one" +
	" that begins with a ': take the first ' away to have each text as it was. A connection that ends early is a failed file."

// NewRoute makes the route of an operation: its types say what the query, the body and the answer look like.
func NewRoute(operation api.Spec) *Route {
	r := &Route{Spec: operation}
	none, download := reflect.TypeFor[api.None](), reflect.TypeFor[api.Download]()
	switch {
	case r.In == none:
	case r.FromQuery || r.Method == http.MethodGet || r.Method == http.MethodDelete:
		r.input, r.Query = deriveObjectSchema(r.In, false), queryParameters(r.In)
	default:
		r.Request = deriveSchema(r.In, false)
		r.input = r.Request
	}
	success := http.StatusOK
	switch {
	case r.Out == none:
		success = http.StatusNoContent
	case r.ID == api.Do.CreateBackup.ID:
		r.Response = ResponseSchema[api.BackupProgress]()
	case r.Out == download:
		r.Response = downloadSchemas[r.MediaType]
	default:
		r.Response, r.HasETag = deriveSchema(r.Out, true), r.Method == http.MethodGet && !r.IsPublic()
	}
	if r.Creates {
		success = http.StatusCreated
	}
	r.Status = cmp.Or(r.Status, success)
	if r.MediaType == "text/csv" {
		r.Description = csvDescription
	}
	return r
}
