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

// WriteJSON answers with one JSON value. A client that has hung up is no error.
func WriteJSON(c *gin.Context, status int, contentType string, v any) {
	write(c, status, contentType, mustMarshal(v))
}

func write(c *gin.Context, status int, contentType string, body []byte) {
	c.Writer.Header()["Content-Type"] = []string{contentType}
	c.Writer.WriteHeader(status)
	_, _ = c.Writer.Write(body)
}

// mustMarshal returns the JSON of one of our values, which always has one.
func mustMarshal(v any) []byte {
	body, err := json.Marshal(v)
	if err != nil {
		panic(fmt.Errorf("marshal %T: %w", v, err))
	}
	return body
}

// Respond is WriteJSON for what a handler of the API has to say. The error is always nil, so that it may end a handler.
func Respond(c *gin.Context, status int, v any) error {
	WriteJSON(c, status, "application/json", v)
	return nil
}

// RespondWithETag is Answer for what is read: a client that has the same bytes already, and says so by their ETag, gets no others.
func RespondWithETag(c *gin.Context, v any) error {
	body := mustMarshal(v)
	sum := sha256.Sum256(body)
	tag := base64.RawURLEncoding.EncodeToString(sum[:12])
	c.Writer.Header()["Etag"] = []string{`"` + tag + `"`}
	if text.MatchesETag(strings.Join(c.Request.Header.Values("If-None-Match"), ","), tag) {
		c.Writer.WriteHeader(http.StatusNotModified)
		return nil
	}
	write(c, http.StatusOK, "application/json", body)
	return nil
}

// RespondCreated answers 201 with Location; the error is always nil.
func RespondCreated(c *gin.Context, location string, v any) error {
	c.Writer.Header()["Location"] = []string{location}
	return Respond(c, http.StatusCreated, v)
}

// RespondNoContent answers 204; the error is always nil.
func RespondNoContent(c *gin.Context) error {
	c.Writer.WriteHeader(http.StatusNoContent)
	return nil
}
