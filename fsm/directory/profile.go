package directory

import (
	"slices"
	"strings"
)

// DerivedEmail returns the address that applications get instead of the user's first stored one. It returns "" if they get the
// stored one, or none. See OrganizationFields.DeriveEmails.
func (o *Organization) DerivedEmail(u *User) string {
	if !o.DeriveEmails || u.Source != SourceSCIM {
		return ""
	}
	if len(u.Emails) == 0 && slices.Contains(o.Domains, EmailDomain(u.UserNameKey)) {
		return u.UserNameKey
	}
	if len(u.Emails) > 1 {
		if address := u.workEmail(); address != u.Email() {
			return address
		}
	}
	return ""
}

// workEmail returns the case-folded work address of a user who has no primary address, and "" for any other user.
func (u *User) workEmail() string {
	// The ledger cannot call Fold, so the address is taken from u.Emails. Without a primary address, that has the document's order.
	var distinct []string
	work := -1
	areTrimmed := !slices.ContainsFunc(u.Emails, IsPadded) // Before v0.44, u.Emails kept the document's white space.
	for element := range jsonElements(jsonValueAt(u.Attributes.Text(), []string{"emails"})) {
		value := LowerASCII(jsonValueAt(element, []string{"value"}))
		if areTrimmed {
			value = trimJSON(value)
		}
		if value == "" {
			continue
		}
		if jsonValueAt(element, []string{"primary"}) == "true" {
			return ""
		}
		if !slices.Contains(distinct, value) {
			distinct = append(distinct, value)
		}
		if work < 0 && LowerASCII(jsonValueAt(element, []string{"type"})) == `"work"` {
			work = slices.Index(distinct, value)
		}
	}
	if work < 0 || len(distinct) != len(u.Emails) {
		return ""
	}
	return u.Emails[work]
}

// Names are the parts of a person's name that a sign-in reports.
type Names struct{ Formatted, Given, Family string }

// WithNames returns a user's canonical SCIM document with the given parts of its name. An empty part keeps its value.
func WithNames(attributes string, names Names) string {
	old := jsonValueAt(attributes, []string{"name"})
	keys, values := []string{"formatted", "familyName", "givenName"}, []string{names.Formatted, names.Family, names.Given}
	var members []string
	for i, key := range keys {
		value := jsonValueAt(old, []string{key})
		if values[i] != "" {
			value = quoteJSON(values[i])
		}
		if value != "" {
			members = append(members, `"`+key+`":`+value)
		}
	}
	for key, value := range jsonMembers(old) {
		if !slices.Contains(keys, key) {
			members = append(members, `"`+key+`":`+value)
		}
	}
	if len(members) == 0 {
		return attributes
	}
	name := `{` + strings.Join(members, ",") + `}`
	for text, end := range topLevelStrings(attributes) {
		if text == `"name"` && strings.HasPrefix(attributes[end:], ":") {
			return attributes[:end+1] + name + attributes[end+1+len(old):]
		}
	}
	if _, to, ok := findTopLevelStringValue(attributes, "userName"); ok {
		return attributes[:to] + `,"name":` + name + attributes[to:]
	}
	return attributes
}

// HasDisplayNameAttribute reports whether the user's document has a displayName. Without one, DisplayName is a substitute.
func (u *User) HasDisplayNameAttribute() bool {
	_, _, ok := findTopLevelStringValue(u.Attributes.Text(), "displayName")
	return ok
}

// WithoutDisplayName returns a user's canonical SCIM document without displayName, which is never its first attribute.
func WithoutDisplayName(attributes string) string {
	if from, to, ok := findTopLevelStringValue(attributes, "displayName"); ok {
		return strings.TrimSuffix(attributes[:from], `,"displayName":`) + attributes[to:]
	}
	return attributes
}
