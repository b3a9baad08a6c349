package schema

import (
	"slices"
	"strings"
)

// Schema is a named set of attributes (RFC 7643 §7). ID is its URN.
type Schema struct {
	ID          string
	Name        string
	Description string
	Attributes  []Attribute
}

// Attribute returns the schema's attribute with the given name, or nil if there is none.
func (s *Schema) Attribute(name string) *Attribute { return findAttribute(s.Attributes, name) }

// Extension is a schema that adds attributes to a resource type under its own
// URN (RFC 7643 §3.3).
type Extension struct {
	Schema   *Schema
	Required bool
}

// ResourceType is a type of resource (RFC 7643 §6). It consists of a core schema and the extensions that an
// organization uses. It is immutable and safe for concurrent use. Call [User] or [Group] to create one, and
// [ResourceType.With] to add extensions.
type ResourceType struct {
	Name        string
	Endpoint    string
	Description string
	Core        *Schema
	Extensions  []Extension

	// common lists the attributes that every resource has (RFC 7643 §3.1). They are not part of any schema.
	common []Attribute
	// onRequest is true if an extension has an attribute that is returned only on request.
	onRequest bool
	// immutable lists the immutable attributes of the extensions (see CheckImmutable). The core schemas need no
	// entries: their only immutable attributes belong to group members, which are never modified in place.
	immutable []Ref
}

// With returns a copy of the resource type with additional extensions.
func (rt *ResourceType) With(ext ...Extension) *ResourceType {
	extended := *rt
	extended.Extensions = make([]Extension, 0, len(rt.Extensions)+len(ext))
	extended.Extensions = append(extended.Extensions, rt.Extensions...)
	extended.Extensions = append(extended.Extensions, ext...)
	extended.immutable = slices.Clip(rt.immutable)
	for _, e := range ext {
		extended.immutable = append(extended.immutable, findImmutableAttributes(e.Schema)...)
		extended.onRequest = extended.onRequest ||
			slices.ContainsFunc(e.Schema.Attributes, func(a Attribute) bool { return a.Returned == ReturnedRequest })
	}
	return &extended
}

// Extension returns the extension schema with the given URN, ignoring case, or nil if there is none.
func (rt *ResourceType) Extension(urn string) *Schema {
	for _, e := range rt.Extensions {
		if strings.EqualFold(e.Schema.ID, urn) {
			return e.Schema
		}
	}
	return nil
}

// Schema returns the core or extension schema with the given URN, ignoring case, or nil if there is none.
func (rt *ResourceType) Schema(urn string) *Schema {
	if strings.EqualFold(urn, rt.Core.ID) {
		return rt.Core
	}
	return rt.Extension(urn)
}

// Attribute returns the common or core attribute with the given name, or nil if there is none. Use Find for extension
// attributes.
func (rt *ResourceType) Attribute(name string) *Attribute {
	if a := rt.Core.Attribute(name); a != nil {
		return a
	}
	return findAttribute(rt.common, name)
}

// commonAttributes returns the attributes of RFC 7643 §3.1 in response order. The "meta" attribute is written last,
// after the resource's other attributes.
func commonAttributes() []Attribute {
	return []Attribute{
		{Name: "schemas", Type: TypeReference, MultiValued: true, Required: true, Returned: ReturnedAlways,
			ReferenceTypes: []string{"uri"}, Description: "The URNs of the schemas that the resource uses."},
		{Name: "id", CaseExact: true, Required: true, Mutability: ReadOnly, Returned: ReturnedAlways, Uniqueness: UniqueServer,
			Description: "The resource's unique ID, assigned by the server."},
		{Name: "externalId", CaseExact: true, Description: "The ID that the provisioning client uses for the resource."},
		{
			Name: "meta", Type: TypeComplex, Mutability: ReadOnly, Description: "Metadata about the resource.",
			SubAttributes: []Attribute{
				{Name: "resourceType", CaseExact: true, Mutability: ReadOnly},
				{Name: "created", Type: TypeDateTime, Mutability: ReadOnly},
				{Name: "lastModified", Type: TypeDateTime, Mutability: ReadOnly},
				{Name: "location", Type: TypeReference, CaseExact: true, Mutability: ReadOnly},
				{Name: "version", CaseExact: true, Mutability: ReadOnly},
			},
		},
	}
}
