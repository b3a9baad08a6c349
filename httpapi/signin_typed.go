package httpapi

import (
	"cmp"
	"strings"

	"github.com/gin-gonic/gin"

	"domicile/text"
)

// normalizeEmail returns the e-mail address that somebody meant. What is no address comes back as it was typed, without the spaces around it.
func normalizeEmail(input string) string {
	if address, err := text.ParseEmail(input); err == nil {
		return address
	}
	return trimInput(input)
}

// resolveSlug returns the slug of the organization that somebody means: by its name, its slug or its sign-in link. Where there is
// none, it is what they typed.
func (a *server) resolveSlug(c *gin.Context, text string, invited bool) string {
	name := trimInput(text)
	if name == "" {
		return ""
	}
	return cmp.Or(a.SignIn.ResolveSlug(c.Request.Context(), extractSlug(text), name, invited), name)
}

// extractSlug returns the name of an organization as its sign-in link ends, of the whole link too.
func extractSlug(text string) string {
	text, _, _ = strings.Cut(strings.TrimRight(strings.ToLower(trimInput(text)), "/"), "?")
	return text[strings.LastIndexByte(text, '/')+1:]
}

// trimInput takes away what nobody sees around a text.
func trimInput(input string) string { return strings.TrimFunc(input, text.IsBlank) }
