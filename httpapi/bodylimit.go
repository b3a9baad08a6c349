package httpapi

import (
	"io"
	"net/http"
	"strings"

	"github.com/gin-gonic/gin"
)

// limitBody makes reading the request body fail with an *http.MaxBytesError once it is known to exceed the limit of the route class.
// The handler reports that error, so authentication comes first, and the response has the format of the route's protocol.
func limitBody(c *gin.Context, class *routeClass) {
	r := c.Request
	switch {
	case r.Body == nil || r.Body == http.NoBody:
	case r.ContentLength > class.maxBody && !isConsoleUpload(r, class):
		r.Body = oversizedBody{r.Body, c, class.maxBody}
	default:
		r.Body = http.MaxBytesReader(c.Writer, r.Body, class.maxBody)
	}
}

// isConsoleUpload reports whether the request is a form with a file. Its beginning is read even if the file is too large, so that the
// page can show the error next to the field.
func isConsoleUpload(r *http.Request, class *routeClass) bool {
	return class == classConsoleForm && strings.HasPrefix(r.Header.Get("Content-Type"), "multipart/")
}

// oversizedBody replaces a body whose Content-Length exceeds the limit.
type oversizedBody struct {
	io.Closer
	c     *gin.Context
	limit int64
}

func (b oversizedBody) Read([]byte) (int, error) {
	if b.c.Request.ProtoMajor == 1 { // To reuse the connection, the server would wait for the body before it responds.
		b.c.Header("Connection", "close")
	}
	return 0, &http.MaxBytesError{Limit: b.limit}
}
