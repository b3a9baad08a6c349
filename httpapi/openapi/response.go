package openapi

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"github.com/gin-gonic/gin"

	"domicile/text"
)

// WriteJSON writes v as a JSON response. It ignores write errors, which mean that the client has disconnected.
func WriteJSON(c *gin.Context, status int, contentType string, v any) {
	writeBody(c, status, contentType, mustMarshal(v))
}

func writeBody(c *gin.Context, status int, contentType string, body []byte) {
	c.Writer.Header()["Content-Type"] = []string{contentType}
	c.Writer.WriteHeader(status)
	_, _ = c.Writer.Write(body)
}

// mustMarshal returns the JSON encoding of v. It panics on failure, which cannot happen for the API's types.
func mustMarshal(v any) []byte {
	body, err := json.Marshal(v)
	if err != nil {
		panic(fmt.Errorf("marshal %T: %w", v, err))
	}
	return body
}

// Respond writes v as an application/json response. It always returns nil, so that a handler can end with "return
// Respond(...)".
func Respond(c *gin.Context, status int, v any) error {
	WriteJSON(c, status, "application/json", v)
	return nil
}

// RespondWithETag is like Respond, but adds an ETag. If the request's If-None-Match header matches, it responds with
// 304 and no body.
func RespondWithETag(c *gin.Context, v any) error {
	body := mustMarshal(v)
	sum := sha256.Sum256(body)
	tag := base64.RawURLEncoding.EncodeToString(sum[:12])
	c.Writer.Header()["Etag"] = []string{`"` + tag + `"`}
	if text.MatchesETag(strings.Join(c.Request.Header.Values("If-None-Match"), ","), tag) {
		c.Writer.WriteHeader(http.StatusNotModified)
		return nil
	}
	writeBody(c, http.StatusOK, "application/json", body)
	return nil
}

// RespondCreated writes a 201 response with a Location header. It always returns nil.
func RespondCreated(c *gin.Context, location string, v any) error {
	c.Writer.Header()["Location"] = []string{location}
	return Respond(c, http.StatusCreated, v)
}

// RespondNoContent writes a 204 response. It always returns nil.
func RespondNoContent(c *gin.Context) error {
	c.Writer.WriteHeader(http.StatusNoContent)
	return nil
}
