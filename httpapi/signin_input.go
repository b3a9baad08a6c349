package httpapi

import (
	"cmp"
	"strings"

	"github.com/gin-gonic/gin"

	"domicile/text"
)

// normalizeEmail normalizes an email address that a user entered. Input that is not an email address is trimmed but
// otherwise unchanged.
func normalizeEmail(input string) string {
	if address, err := text.ParseEmail(input); err == nil {
		return address
	}
	return trimInput(input)
}

// resolveSlug returns the slug of the organization that matches the user's input. The input may be a name, a slug or a
// sign-in link. If no organization matches, it returns a slug derived from the input. Names of organizations without
// single sign-on are matched only if invited is true.
func (srv *server) resolveSlug(c *gin.Context, text string, invited bool) string {
	name := trimInput(text)
	if name == "" {
		return ""
	}
	return cmp.Or(srv.SignIn.ResolveSlug(c.Request.Context(), extractSlug(text), name, invited), name)
}

// extractSlug extracts a slug from the input and converts it to lowercase. The input is either a slug or a complete
// sign-in link.
func extractSlug(text string) string {
	text, _, _ = strings.Cut(strings.TrimRight(strings.ToLower(trimInput(text)), "/"), "?")
	return text[strings.LastIndexByte(text, '/')+1:]
}

// trimInput removes leading and trailing white space and invisible characters.
func trimInput(input string) string { return strings.TrimFunc(input, text.IsInvisible) }
