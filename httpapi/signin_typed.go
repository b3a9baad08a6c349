package httpapi

import (
	"cmp"
	"strings"

	"github.com/gin-gonic/gin"

	"domicile/text"
)

// typedAddress returns the e-mail address that somebody meant. What is no address comes back as it was typed, without the spaces around it.
func typedAddress(typed string) string {
	if address, err := text.Email(typed); err == nil {
		return address
	}
	return trimTyped(typed)
}

// typedOrganization returns the slug of the organization that somebody means: by its name, its slug or its sign-in link. Where there is
// none, it is what they typed.
func (a *server) typedOrganization(c *gin.Context, text string, invited bool) string {
	name := trimTyped(text)
	if name == "" {
		return ""
	}
	return cmp.Or(a.SignIn.SlugOf(c.Request.Context(), typedSlug(text), name, invited), name)
}

// typedSlug returns the name of an organization as its sign-in link ends, of the whole link too.
func typedSlug(text string) string {
	text, _, _ = strings.Cut(strings.TrimRight(strings.ToLower(trimTyped(text)), "/"), "?")
	return text[strings.LastIndexByte(text, '/')+1:]
}

// trimTyped takes away what nobody sees around a text.
func trimTyped(typed string) string { return strings.TrimFunc(typed, text.IsBlank) }
