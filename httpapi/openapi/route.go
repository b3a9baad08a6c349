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
	api.Row
	Query    []Parameter
	Request  *Schema // nil: no body
	Response *Schema // nil: no body
	Once     bool    // answered with an ETag, and 304 to If-None-Match
	sent     *Schema // what is read, from the query or the body; nil: nothing is
}

// Handler answers one request, or returns why it does not: a *StatusError, a *directory.Error, or a fault of ours.
type Handler func(c *gin.Context) error

// Parameter is one query parameter.
type Parameter struct {
	Name        string
	Description string
	Schema      *Schema
}

// Public reports whether no token or key is wanted.
func (r *Route) Public() bool { return r.Right == "" }

// TakesNothing reports whether a route changes something and reads no body for it.
func (r *Route) TakesNothing() bool { return r.Request == nil && r.Method != http.MethodGet }

// downloads are what answers of any length are, by their media.
var downloads = map[string]*Schema{
	"application/octet-stream": {Type: Types{"string"}, Format: "binary"}, "text/csv": {Type: Types{"string"}}, "application/x-ndjson": AnswerOf[api.Event](),
	"application/jsonl": AnswerOf[api.Envelope](), "text/plain": {Type: Types{"string"}},
}

// aboutSheets is what there is to know of each file for spreadsheets.
const aboutSheets = "All rows that the query finds, however many; paging is passed over. CSV as of RFC 4180 in UTF-8, with the names of the JSON in its" +
	" first line and times in UTC. A text that a spreadsheet would take for a formula, or for another number, has a ' in front, and so has one" +
	" that begins with a ': take the first ' away to have each text as it was. A connection that ends early is a failed file."

// Of makes the route of an operation: its types say what the query, the body and the answer look like.
func Of(operation api.Row) *Route {
	r := &Route{Row: operation}
	none, download := reflect.TypeFor[api.None](), reflect.TypeFor[api.Download]()
	switch {
	case r.In == none:
	case r.FromQuery || r.Method == http.MethodGet || r.Method == http.MethodDelete:
		r.sent, r.Query = objectOf(r.In, false), queryOf(r.In)
	default:
		r.Request = schemaOf(r.In, false)
		r.sent = r.Request
	}
	success := http.StatusOK
	switch {
	case r.Out == none:
		success = http.StatusNoContent
	case r.ID == api.Do.CreateBackup.ID:
		r.Response = AnswerOf[api.BackupProgress]()
	case r.Out == download:
		r.Response = downloads[r.Media]
	default:
		r.Response, r.Once = schemaOf(r.Out, true), r.Method == http.MethodGet && !r.Public()
	}
	if r.Made {
		success = http.StatusCreated
	}
	r.Status = cmp.Or(r.Status, success)
	if r.Media == "text/csv" {
		r.Description = aboutSheets
	}
	return r
}
