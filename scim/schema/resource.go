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

// Attribute finds an attribute of the schema by name, or nil.
func (s *Schema) Attribute(name string) *Attribute { return findAttribute(s.Attributes, name) }

// Extension is a schema that adds attributes to a resource type under its own
// URN (RFC 7643 §3.3).
type Extension struct {
	Schema   *Schema
	Required bool
}

// ResourceType is a kind of resource (RFC 7643 §6): its core schema and the
// extensions that an organization has. It is immutable and safe to share. One is
// made by User or Group, and by With from those.
type ResourceType struct {
	Name        string
	Endpoint    string
	Description string
	Core        *Schema
	Extensions  []Extension

	// common are the attributes every resource has (RFC 7643 §3.1), which no
	// schema lists.
	common []Attribute
	// onRequest tells that an extension has an attribute that is returned on
	// request only.
	onRequest bool
	// immutable are the immutable attributes of extensions (see CheckImmutable). The
	// core has none but those of links, which are not changed in place.
	immutable []Ref
}

// With returns the same resource type with more extensions. The receiver is left
// as it is.
func (rt *ResourceType) With(ext ...Extension) *ResourceType {
	extended := *rt
	extended.Extensions = make([]Extension, 0, len(rt.Extensions)+len(ext))
	extended.Extensions = append(extended.Extensions, rt.Extensions...)
	extended.Extensions = append(extended.Extensions, ext...)
	extended.immutable = slices.Clip(rt.immutable)
	for _, e := range ext {
		extended.immutable = append(extended.immutable, immutableRefs(e.Schema)...)
		extended.onRequest = extended.onRequest || slices.ContainsFunc(e.Schema.Attributes, func(a Attribute) bool { return a.Returned == ReturnedRequest })
	}
	return &extended
}

// Extension finds an extension by URN without regard to case, or nil.
func (rt *ResourceType) Extension(urn string) *Schema {
	for _, e := range rt.Extensions {
		if strings.EqualFold(e.Schema.ID, urn) {
			return e.Schema
		}
	}
	return nil
}

// Schema finds the core schema or an extension by URN without regard to case, or
// nil.
func (rt *ResourceType) Schema(urn string) *Schema {
	if strings.EqualFold(urn, rt.Core.ID) {
		return rt.Core
	}
	return rt.Extension(urn)
}

// Attribute finds a common or core attribute by name, or nil. Attributes of
// extensions are found by Find.
func (rt *ResourceType) Attribute(name string) *Attribute {
	if a := rt.Core.Attribute(name); a != nil {
		return a
	}
	return findAttribute(rt.common, name)
}

// commonAttributes are those of RFC 7643 §3.1, in the order of an answer; meta
// is written last.
func commonAttributes() []Attribute {
	return []Attribute{
		{Name: "schemas", Type: TypeReference, MultiValued: true, Required: true, Returned: ReturnedAlways,
			ReferenceTypes: []string{"uri"}, Description: "URNs of the schemas in use."},
		{Name: "id", CaseExact: true, Required: true, Mutability: ReadOnly, Returned: ReturnedAlways, Uniqueness: UniqueServer,
			Description: "Identifier chosen by the server."},
		{Name: "externalId", CaseExact: true, Description: "Identifier chosen by the provisioning client."},
		{Name: "meta", Type: TypeComplex, Mutability: ReadOnly, Description: "Facts about the record.", SubAttributes: []Attribute{
			{Name: "resourceType", CaseExact: true, Mutability: ReadOnly},
			{Name: "created", Type: TypeDateTime, Mutability: ReadOnly},
			{Name: "lastModified", Type: TypeDateTime, Mutability: ReadOnly},
			{Name: "location", Type: TypeReference, CaseExact: true, Mutability: ReadOnly},
			{Name: "version", CaseExact: true, Mutability: ReadOnly},
		}},
	}
}
