package schema

import "strings"

// Type is the data type of an attribute (RFC 7643 §2.3). The zero value is
// string.
type Type uint8

// Data types defined in RFC 7643 §2.3.
const (
	TypeString Type = iota
	TypeBoolean
	TypeDecimal
	TypeInteger
	TypeDateTime
	TypeBinary
	TypeReference
	TypeComplex
)

var typeNames = [...]string{"string", "boolean", "decimal", "integer", "dateTime", "binary", "reference", "complex"}

// String returns the name used in schema documents.
func (t Type) String() string { return typeNames[t] }

// MutabilityMode is the mutability of an attribute (RFC 7643 §7). The zero value is readWrite.
type MutabilityMode uint8

// Mutability values defined in RFC 7643 §7.
const (
	ReadWrite MutabilityMode = iota
	ReadOnly
	Immutable
	WriteOnly
)

var mutableNames = [...]string{"readWrite", "readOnly", "immutable", "writeOnly"}

// String returns the name used in schema documents.
func (m MutabilityMode) String() string { return mutableNames[m] }

// ReturnPolicy specifies when an attribute is included in a response (RFC 7643 §7). The zero value is "default".
type ReturnPolicy uint8

// Values of the "returned" characteristic, defined in RFC 7643 §7.
const (
	ReturnedDefault ReturnPolicy = iota
	ReturnedAlways
	ReturnedNever
	ReturnedRequest
)

var returnedNames = [...]string{"default", "always", "never", "request"}

// String returns the name used in schema documents.
func (r ReturnPolicy) String() string { return returnedNames[r] }

// UniquenessScope is the scope in which an attribute's value must be unique (RFC 7643 §7). The zero value is "none".
type UniquenessScope uint8

// Uniqueness values defined in RFC 7643 §7.
const (
	UniqueNone UniquenessScope = iota
	UniqueServer
	UniqueGlobal
)

var uniqueNames = [...]string{"none", "server", "global"}

// String returns the name used in schema documents.
func (u UniquenessScope) String() string { return uniqueNames[u] }

// Attribute describes an attribute or sub-attribute (RFC 7643 §7). By default, an attribute is an optional,
// single-valued, case-insensitive, readWrite string. An Attribute must not be modified once it is part of a
// ResourceType.
type Attribute struct {
	Name            string
	Type            Type
	MultiValued     bool
	Required        bool
	CaseExact       bool
	Mutability      MutabilityMode
	Returned        ReturnPolicy
	Uniqueness      UniquenessScope
	CanonicalValues []string
	ReferenceTypes  []string
	Description     string
	SubAttributes   []Attribute

	// Aliases are alternative names that are accepted in requests but never used in responses.
	Aliases []string
	// Linked marks a list of references to other resources ("members" and "groups"). The ledger stores such a list
	// separately from the resource's document.
	Linked bool

	// AlwaysSet marks an attribute that has a value even if no client has set one. It can be changed but not removed.
	AlwaysSet bool

	// compareAll is true if the attribute has sub-attributes beyond the defaults in RFC 7643 §2.4. In that case, two
	// elements are duplicates only if all their sub-attributes are equal.
	compareAll bool
}

// HasName reports whether name is the attribute's name or one of its aliases, ignoring case (RFC 7643 §2.1).
func (a *Attribute) HasName(name string) bool {
	if strings.EqualFold(a.Name, name) {
		return true
	}
	for _, alias := range a.Aliases {
		if strings.EqualFold(alias, name) {
			return true
		}
	}
	return false
}

// SubAttribute returns the sub-attribute with the given name, or nil if there is none.
func (a *Attribute) SubAttribute(name string) *Attribute {
	return findAttribute(a.SubAttributes, name)
}

// IsStored reports whether the attribute is part of the stored document. It returns false for server-generated attributes
// (readOnly), secrets (writeOnly) and links to other resources.
func (a *Attribute) IsStored() bool {
	return !a.Linked && a.Mutability != ReadOnly && a.Mutability != WriteOnly
}

// findByExactName returns the attribute with exactly the given name, or nil. It serves as a fast path, because nearly
// all clients spell names exactly as in the schema.
func findByExactName(list []Attribute, name string) *Attribute {
	for i := range list {
		if list[i].Name == name {
			return &list[i]
		}
	}
	return nil
}

func findAttribute(list []Attribute, name string) *Attribute {
	if a := findByExactName(list, name); a != nil {
		return a
	}
	for i := range list {
		if list[i].HasName(name) {
			return &list[i]
		}
	}
	return nil
}
