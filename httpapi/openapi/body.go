package openapi

import (
	"bytes"
	"errors"
	"io"
	"mime"
	"net/http"

	"github.com/gin-gonic/gin"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/service/apischema"
)

// ReadBody validates the JSON request body against s and decodes it into v. Its errors map to these status codes:
//   - 415 if the content type is not JSON
//   - 413 if the body exceeds the route's limit
//   - 400 if the body is invalid; the error names the field
func ReadBody(c *gin.Context, s *apischema.Schema, v any) error {
	mediaType, _, err := mime.ParseMediaType(c.Request.Header.Get("Content-Type"))
	if err != nil || mediaType != "application/json" {
		return &StatusError{
			http.StatusUnsupportedMediaType, "the request body must be JSON with Content-Type: application/json",
		}
	}
	text, err := io.ReadAll(c.Request.Body)
	if err != nil {
		return toClientError(err)
	}
	if len(text) == 0 {
		return directory.Errorf(directory.KindInvalid, "", "a JSON request body is required")
	}
	if envelope, ok := v.(*api.Envelope); ok {
		return envelope.ParseJSON(text, s.Decode)
	}
	return s.Decode(text, v)
}

// schemaEmptyObject matches the empty JSON object. Operations that take no body still accept {}, because some clients
// send it with every POST.
var schemaEmptyObject = &apischema.Schema{Type: apischema.Types{"object"}}

// RequireEmptyBody wraps a handler that reads no request body. It rejects any body other than {}, because the client's input
// would otherwise be silently ignored.
func RequireEmptyBody(run Handler) Handler {
	return func(c *gin.Context) error {
		text, err := io.ReadAll(c.Request.Body)
		if err != nil {
			return toClientError(err)
		}
		if len(bytes.TrimSpace(text)) > 0 && schemaEmptyObject.Decode(text, &struct{}{}) != nil {
			return directory.Errorf(directory.KindInvalid, "", "this operation does not accept a request body")
		}
		return run(c)
	}
}

// toClientError converts an error from reading the request body into a client error. The body was either too large or
// incomplete.
func toClientError(err error) error {
	if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return err
	}
	return &directory.Error{Kind: directory.KindInvalid, Detail: "the request body is incomplete", Err: err}
}
