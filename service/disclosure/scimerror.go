package disclosure

import (
	"regexp"
	"slices"
	"strings"
)

// The sync log stores an error only as text, so its values are found by their form. Quoted text
// counts as a value unless it is known to be something else, which keeps a new message safe.

const hidden = "…"

// valuePattern matches the parts of a SCIM error that can hold a received value. The log may have
// cut the error short, so a part can lack its end.
var valuePattern = regexp.MustCompile(strings.Join([]string{
	`\("\)`,                    // a quotation mark that the message speaks of
	`"(?:[^"\\]|\\.?)*(?:"|$)`, // quoted text
	`\b\[[^\]]* (?:.*\]|.*)`,   // the filter in a path, up to the last bracket
	`the number [-0-9]\S*`,
	`, not (?:true|false)\b`,
}, "|"))

// keywords are the words of SCIM that the messages themselves put in quotes.
var keywords = []string{
	"Operations", "add", "and", "ascending", "descending", "eq", "op", "operation", "or", "path", "primary", "remove", "replace",
	"schemas", "type", "value", "(", ")", "[", "]",
}

// beforeName are the words after which a message quotes an attribute or a path.
var beforeName = []string{"attribute ", "path ", "unexpected field ", "the key "}

// namePattern matches the attribute with which a path begins.
var namePattern = regexp.MustCompile(`^[\w$:.-]*`)

// hideValues returns a SCIM error that names the same attributes, but none of their values.
func hideValues(detail string) string {
	var out strings.Builder
	end := 0
	for _, match := range valuePattern.FindAllStringIndex(detail, -1) {
		out.WriteString(detail[end:match[0]])
		end = match[1]
		switch part := detail[match[0]:end]; part[0] {
		case '(':
			out.WriteString(part)
		case '"':
			out.WriteString(`"` + hideQuoted(detail[:match[0]], strings.Trim(part, `"`), detail[end:]) + `"`)
		case '[':
			out.WriteString("[" + hidden + "]")
		case ',':
			out.WriteString(", not " + hidden)
		default:
			out.WriteString("the number " + hidden)
		}
	}
	return out.String() + detail[end:]
}

// hideQuoted returns what may be shown of the quoted text between before and after.
func hideQuoted(before, text, after string) string {
	isName := strings.HasPrefix(after, " could refer to ") ||
		slices.ContainsFunc(beforeName, func(words string) bool { return strings.HasSuffix(before, words) })
	name := namePattern.FindString(text)
	switch {
	case slices.Contains(keywords, text), name == text && (isName || strings.HasPrefix(text, "urn:ietf:params:scim:")):
		return text
	case isName:
		return name + hidden
	}
	return hidden
}
