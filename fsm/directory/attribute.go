package directory

import (
	"encoding/json"
	"iter"
	"slices"
	"strings"
)

// standardAttribute is an attribute of people that SCIM defines, by the name that applications know.
type standardAttribute struct {
	name string
	path []string // in a user's document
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

// StandardAttributes names the attributes that every organization has. Those of its own schemas are called URN:name.
func StandardAttributes() []string {
	names := make([]string, len(standardAttributes))
	for i, a := range standardAttributes {
		names[i] = a.name
	}
	return names
}

// ProfileAttributes are the standard claims among them, which every application gets with the scope profile (OpenID Connect Core §5.4).
var ProfileAttributes = []string{"given_name", "family_name", "locale", "zoneinfo"}

const (
	// CustomAttributes stands in a list for all attributes of an organization's own schemas.
	CustomAttributes = "custom"
	// MaxAttributes bounds a list of attributes.
	MaxAttributes = 100
)

// ValidateAttributes checks a list of attributes. It need not be known whose schema one is of.
func ValidateAttributes(field string, names []string) error {
	if len(names) > MaxAttributes {
		return Errorf(KindTooLarge, field, "at most %d attributes", MaxAttributes)
	}
	for _, name := range names {
		urn := name[:max(0, strings.LastIndexByte(name, ':'))]
		if name != CustomAttributes && !ListsAttribute(StandardAttributes(), name) && (!IsURN(urn) || isStandardURN(urn) || strings.HasSuffix(name, ":")) {
			return Errorf(KindInvalid, field, "there is no attribute %q: choose among %s; or %s, or URN:name, for those of an organization's own schemas",
				Truncate(name, maxURNLength), strings.Join(StandardAttributes(), ", "), CustomAttributes)
		}
	}
	return nil
}

// ListsAttribute reports whether a list names an attribute. Letter case does not matter, as in SCIM.
func ListsAttribute(list []string, name string) bool {
	return slices.ContainsFunc(list, func(listed string) bool {
		return len(listed) == len(name) && strings.EqualFold(listed, name) || listed == CustomAttributes && strings.Contains(name, ":")
	})
}

// AttributesOverlap reports whether a list and an item of another one have an attribute in common.
func AttributesOverlap(list []string, item string) bool {
	return ListsAttribute(list, item) || slices.ContainsFunc(list, func(listed string) bool { return ListsAttribute([]string{item}, listed) })
}

// Attributes are those of a person, as JSON, by name.
type Attributes map[string]json.RawMessage

// Disclose returns the attributes of a person that are on somebody's list and that the organization does not withhold; nil: none.
func (o *Organization) Disclose(user *User, list []string) (disclosed Attributes) {
	if len(list) == 0 {
		return nil
	}
	for name, value := range user.AllAttributes() {
		if ListsAttribute(list, name) && !ListsAttribute(o.Withheld, name) {
			if disclosed == nil {
				disclosed = make(Attributes)
			}
			disclosed[name] = json.RawMessage(value)
		}
	}
	return disclosed
}

// AllAttributes iterates over the names and JSON values of the attributes that a person has.
func (u *User) AllAttributes() iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		hasLocale, language := false, ""
		for name, value := range jsonMembers(u.Attributes.Text()) {
			for _, a := range standardAttributes {
				if a.path[0] != name {
					continue
				}
				found := valueAt(value, a.path[1:])
				if a.name == "locale" {
					found, hasLocale = languageTag(found), true
				}
				if found != "" && !yield(a.name, found) {
					return
				}
			}
			if name == "preferredLanguage" {
				language = languageTag(value)
			}
			if IsURN(name) && !isStandardURN(name) {
				for attribute, found := range jsonMembers(value) {
					if !yield(name+":"+attribute, found) {
						return
					}
				}
			}
		}
		if !hasLocale && language != "" { // Entra ID sends only this
			yield("locale", language)
		}
	}
}

// languageTag returns the first language of a JSON string such as "de_DE" or "da, en;q=0.8", as BCP 47 writes it; empty where there is none.
func languageTag(value string) string {
	tag := strings.TrimLeft(value, `" `)
	if end := strings.IndexAny(tag, `",;. \`); end >= 0 {
		tag = tag[:end]
	}
	if tag == "" {
		return ""
	}
	return `"` + strings.ReplaceAll(tag, "_", "-") + `"`
}

// valueAt returns what a path leads to in a JSON value; empty: nothing.
func valueAt(value string, path []string) string {
	if len(path) == 0 {
		return value
	}
	for name, inner := range jsonMembers(value) {
		if name == path[0] {
			return valueAt(inner, path[1:])
		}
	}
	return ""
}

// jsonMembers iterates over the names and values of a JSON object as documents have it: without spaces, and without escapes in names.
func jsonMembers(object string) iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		if !strings.HasPrefix(object, "{") {
			return
		}
		for pos := 1; pos < len(object) && object[pos] == '"'; {
			colon := stringEnd(object, pos)
			end := valueEnd(object, colon+1)
			if end >= len(object) || !yield(object[pos+1:colon-1], object[colon+1:end]) {
				return
			}
			pos = end + 1
		}
	}
}

// valueEnd returns the position of the comma or bracket after the JSON value that begins at start.
func valueEnd(s string, start int) int {
	for depth, i := 0, start; i < len(s); i++ {
		switch c := s[i]; {
		case c == '"':
			i = stringEnd(s, i) - 1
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
