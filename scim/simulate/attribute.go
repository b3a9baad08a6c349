package simulate

import (
	"fmt"
	"strings"
)

// Schema URNs from RFC 7643 and RFC 7644.
const (
	userSchema       = "urn:ietf:params:scim:schemas:core:2.0:User"
	groupSchema      = "urn:ietf:params:scim:schemas:core:2.0:Group"
	enterpriseSchema = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"
	patchOpSchema    = "urn:ietf:params:scim:api:messages:2.0:PatchOp"
)

// resource is a SCIM resource, or part of one, as a decoded JSON object.
type resource = map[string]any

// stringAttr returns the named attribute of r, or "" if it is missing or not a string.
func stringAttr(r resource, name string) string {
	s, _ := r[name].(string)
	return s
}

// attribute is one entry in an IdP's attribute mapping. It maps a field of a Person to an attribute of a SCIM user.
type attribute struct {
	schema    string // extension URN; empty for the core schema
	name      string
	valueType string // selects an element of a multi-valued attribute by its type, such as "work"
	subAttr   string
	valueOf   func(*Person) string
}

// attrValues holds the mapped attributes of one person, keyed by attribute path. Empty attributes are omitted.
type attrValues map[string]string

// path returns the attribute's path as used in a PATCH operation. For a multi-valued attribute, the path includes a
// filter on the type.
func (a *attribute) path() string {
	path := a.name
	if a.schema != "" {
		path = a.schema + ":" + path
	}
	if a.valueType != "" {
		path += fmt.Sprintf("[type eq %q]", a.valueType)
	}
	if a.subAttr != "" {
		path += "." + a.subAttr
	}
	return path
}

// isActiveFlag reports whether this is the "active" attribute, which is the only boolean attribute in any mapping.
func (a *attribute) isActiveFlag() bool { return a.name == "active" }

// set sets the attribute's value in the given resource.
func (a *attribute) set(r resource, value any) {
	if a.schema != "" {
		r = ensureObject(r, a.schema)
	}
	switch {
	case a.valueType != "":
		list, _ := r[a.name].([]any)
		element := resource{"type": a.valueType, a.subAttr: value}
		if a.name == "emails" {
			element["primary"] = true
		}
		r[a.name] = append(list, element)
	case a.subAttr != "":
		ensureObject(r, a.name)[a.subAttr] = value
	default:
		r[a.name] = value
	}
}

func ensureObject(r resource, name string) resource {
	inner, ok := r[name].(resource)
	if !ok {
		inner = make(resource)
		r[name] = inner
	}
	return inner
}

// get returns the attribute's value in a resource from the server, or "" if it has none.
func (a *attribute) get(r resource) string {
	if a.schema != "" {
		r, _ = r[a.schema].(resource)
	}
	switch {
	case a.valueType != "":
		list, _ := r[a.name].([]any)
		for _, entry := range list {
			element, _ := entry.(resource)
			if strings.EqualFold(stringAttr(element, "type"), a.valueType) {
				return stringAttr(element, a.subAttr)
			}
		}
		return ""
	case a.subAttr != "":
		inner, _ := r[a.name].(resource)
		return stringAttr(inner, a.subAttr)
	}
	if active, ok := r[a.name].(bool); ok {
		return fmt.Sprint(active)
	}
	return stringAttr(r, a.name)
}

// identityAttrs returns the attributes that are part of every IdP's mapping.
func identityAttrs() []attribute {
	return []attribute{
		{name: "userName", valueOf: func(p *Person) string { return p.UserName }},
		{name: "externalId", valueOf: func(p *Person) string { return p.ExternalID }},
		{name: "active", valueOf: func(p *Person) string { return fmt.Sprint(p.Active) }},
		{name: "displayName", valueOf: func(p *Person) string { return p.DisplayName() }},
		{name: "name", subAttr: "givenName", valueOf: func(p *Person) string { return p.Given }},
		{name: "name", subAttr: "familyName", valueOf: func(p *Person) string { return p.Family }},
	}
}

// emailAttr returns the attribute for the primary email address, with the given type.
func emailAttr(valueType string) attribute {
	return attribute{
		name: "emails", valueType: valueType, subAttr: "value", valueOf: func(p *Person) string { return p.UserName },
	}
}

func formattedNameAttr() attribute {
	return attribute{name: "name", subAttr: "formatted", valueOf: (*Person).DisplayName}
}

func profileAttrs() []attribute {
	return []attribute{
		{name: "title", valueOf: func(p *Person) string { return p.Title }},
		{name: "phoneNumbers", valueType: "work", subAttr: "value", valueOf: func(p *Person) string { return p.Phone }},
		{name: "phoneNumbers", valueType: "mobile", subAttr: "value", valueOf: func(p *Person) string { return p.Mobile }},
	}
}

func localeAttr() attribute {
	return attribute{name: "locale", valueOf: func(p *Person) string { return p.Locale }}
}

func employmentAttrs() []attribute {
	return []attribute{
		{schema: enterpriseSchema, name: "employeeNumber", valueOf: func(p *Person) string { return p.EmployeeNumber }},
		{schema: enterpriseSchema, name: "department", valueOf: func(p *Person) string { return p.Department }},
	}
}

func managerAttr() attribute {
	return attribute{
		schema: enterpriseSchema, name: "manager", subAttr: "value", valueOf: func(p *Person) string { return p.managerID },
	}
}

// personValues returns the values that the mapping produces for p.
func personValues(mapping []attribute, p *Person) attrValues {
	v := make(attrValues, len(mapping))
	for i := range mapping {
		if value := mapping[i].valueOf(p); value != "" {
			v[mapping[i].path()] = value
		}
	}
	return v
}

// resourceValues extracts the mapped values from a resource that the server returned.
func resourceValues(mapping []attribute, r resource) attrValues {
	v := make(attrValues, len(mapping))
	for i := range mapping {
		if value := mapping[i].get(r); value != "" {
			v[mapping[i].path()] = value
		}
	}
	return v
}

// changedAttrs returns the mapped attributes whose old and new values differ.
func changedAttrs(mapping []attribute, after, before attrValues) []attribute {
	var attrs []attribute
	for _, a := range mapping {
		if path := a.path(); after[path] != before[path] {
			attrs = append(attrs, a)
		}
	}
	return attrs
}
