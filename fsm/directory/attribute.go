package directory

import (
	"cmp"
	"encoding/json"
	"iter"
	"slices"
	"strings"
)

// standardAttribute maps an application-facing attribute name to a standard SCIM attribute.
type standardAttribute struct {
	name string
	path []string // path in the user's SCIM document
}

const enterpriseUser = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"

var standardAttributes = []standardAttribute{
	{"given_name", []string{"name", "givenName"}},
	{"family_name", []string{"name", "familyName"}},
	{"locale", []string{"locale"}},
	{"zoneinfo", []string{"timezone"}},
	{"title", []string{"title"}},
	{"department", []string{enterpriseUser, "department"}},
	{"division", []string{enterpriseUser, "division"}},
	{"cost_center", []string{enterpriseUser, "costCenter"}},
	{"employee_number", []string{enterpriseUser, "employeeNumber"}},
	{"manager", []string{enterpriseUser, "manager", "value"}},
}

// StandardAttributes returns the names of the attributes that every organization has. It does not include attributes
// from extension schemas, whose names have the form URN:name.
func StandardAttributes() []string {
	names := make([]string, len(standardAttributes))
	for i, a := range standardAttributes {
		names[i] = a.name
	}
	return names
}

// ProfileAttributes lists the attributes that are standard claims. Every application receives them with the profile
// scope (OpenID Connect Core §5.4).
var ProfileAttributes = []string{"given_name", "family_name", "locale", "zoneinfo"}

const (
	// CustomAttributes is a wildcard in attribute lists. It matches all attributes from an organization's extension
	// schemas.
	CustomAttributes = "custom"
	// MaxAttributes is the maximum length of an attribute list.
	MaxAttributes = 100
)

// ValidateAttributes validates a list of attribute names. It does not check whether the referenced extension schemas
// exist.
func ValidateAttributes(field string, names []string) error {
	if len(names) > MaxAttributes {
		return Errorf(KindTooLarge, field, "at most %d attributes are allowed", MaxAttributes)
	}
	for _, name := range names {
		urn := name[:max(0, strings.LastIndexByte(name, ':'))]
		if name != CustomAttributes && !ContainsAttribute(StandardAttributes(), name) &&
			(!IsURN(urn) || isStandardURN(urn) || strings.HasSuffix(name, ":")) {
			return Errorf(KindInvalid, field,
				"unknown attribute %q. The standard attributes are %s. For extension attributes, use %s or URN:name",
				Truncate(name, maxURNLength), strings.Join(StandardAttributes(), ", "), CustomAttributes)
		}
	}
	return nil
}

// ContainsAttribute reports whether list includes the named attribute. Names are case-insensitive, as in SCIM.
func ContainsAttribute(list []string, name string) bool {
	return slices.ContainsFunc(list, func(listed string) bool {
		return len(listed) == len(name) && strings.EqualFold(listed, name) ||
			listed == CustomAttributes && strings.Contains(name, ":")
	})
}

// AttributesOverlap reports whether item covers any of the attributes in list. An item is either an attribute name or
// the CustomAttributes wildcard.
func AttributesOverlap(list []string, item string) bool {
	return ContainsAttribute(list, item) ||
		slices.ContainsFunc(list, func(listed string) bool { return ContainsAttribute([]string{item}, listed) })
}

// Attributes maps the names of a user's attributes to their JSON values.
type Attributes map[string]json.RawMessage

// DisclosedAttributes returns the user's values for the listed attributes, omitting any attributes that the organization
// withholds. It returns nil if no values remain.
func (o *Organization) DisclosedAttributes(user *User, list []string) (disclosed Attributes) {
	if len(list) == 0 {
		return nil
	}
	for name, value := range user.AllAttributes() {
		if value != blankJSON && ContainsAttribute(list, name) && !ContainsAttribute(o.Withheld, name) {
			if disclosed == nil {
				disclosed = make(Attributes)
			}
			disclosed[name] = json.RawMessage(value)
		}
	}
	return disclosed
}

// blankJSON is the value of a name that consists of white space. AllAttributes cannot skip it,
// because the ledger's events depend on which attributes a user has.
const blankJSON = `""`

// AllAttributes returns an iterator over the names and JSON values of the user's attributes. The
// given and family names are trimmed.
func (u *User) AllAttributes() iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		hasLocale, language := false, ""
		for name, value := range jsonMembers(u.Attributes.Text()) {
			for _, a := range standardAttributes {
				if a.path[0] != name {
					continue
				}
				found := jsonValueAt(value, a.path[1:])
				if a.name == "locale" {
					found, hasLocale = extractLanguageTag(found), true
				}
				if name == "name" && found != "" {
					found = cmp.Or(trimJSON(found), blankJSON)
				}
				if found != "" && !yield(a.name, found) {
					return
				}
			}
			if name == "preferredLanguage" {
				language = extractLanguageTag(value)
			}
			if IsURN(name) && !isStandardURN(name) {
				for attribute, found := range jsonMembers(value) {
					if !yield(name+":"+attribute, found) {
						return
					}
				}
			}
		}
		if !hasLocale && language != "" { // Entra ID sends only preferredLanguage
			yield("locale", language)
		}
	}
}

// HasSCIMRoles reports whether SCIM has sent a value for the user's attribute "roles", which grants nothing.
func (u *User) HasSCIMRoles() bool {
	return strings.HasPrefix(jsonValueAt(u.Attributes.Text(), []string{"roles"}), "[{")
}

// extractLanguageTag extracts the first language from a JSON string such as "de_DE" or "da, en;q=0.8", and returns it as a
// quoted BCP 47 tag. It returns "" if the string contains no language.
func extractLanguageTag(value string) string {
	tag := strings.TrimLeft(value, `" `)
	if end := strings.IndexAny(tag, `",;. \`); end >= 0 {
		tag = tag[:end]
	}
	if tag == "" {
		return ""
	}
	return `"` + strings.ReplaceAll(tag, "_", "-") + `"`
}

// jsonValueAt returns the JSON value at the given path, or "" if the path does not exist.
func jsonValueAt(value string, path []string) string {
	if len(path) == 0 {
		return value
	}
	for name, inner := range jsonMembers(value) {
		if name == path[0] {
			return jsonValueAt(inner, path[1:])
		}
	}
	return ""
}

// jsonMembers returns an iterator over the names and values of a JSON object. The object must be in canonical form,
// with no white space between tokens and no escapes in names.
func jsonMembers(object string) iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		if !strings.HasPrefix(object, "{") {
			return
		}
		for pos := 1; pos < len(object) && object[pos] == '"'; {
			colon := findStringEnd(object, pos)
			end := findJSONValueEnd(object, colon+1)
			if end >= len(object) || !yield(object[pos+1:colon-1], object[colon+1:end]) {
				return
			}
			pos = end + 1
		}
	}
}

// jsonElements is like jsonMembers for the elements of an array.
func jsonElements(array string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for pos := 1; strings.HasPrefix(array, "[") && pos < len(array)-1; {
			end := findJSONValueEnd(array[:len(array)-1], pos)
			if !yield(array[pos:end]) {
				return
			}
			pos = end + 1
		}
	}
}

// findJSONValueEnd scans the JSON value at the given start position. It returns the position of the comma or bracket that
// follows the value.
func findJSONValueEnd(s string, start int) int {
	for depth, i := 0, start; i < len(s); i++ {
		switch c := s[i]; {
		case c == '"':
			i = findStringEnd(s, i) - 1
		case c == '{' || c == '[':
			depth++
		case depth == 0 && (c == ',' || c == '}'):
			return i
		case c == '}' || c == ']':
			depth--
		}
	}
	return len(s)
}
