package schema

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
)

// Limits for the custom schemas that an organization defines.
const (
	MaxExtensionAttributes = 100
	MaxSubAttributes       = 30

	maxURN  = 255 // length of a schema URN, in bytes; the ledger has the same limit
	maxName = 100 // length of an attribute name, in bytes
)

// ParseExtension parses an organization's custom schema in the format of RFC 7643 §7. The caller must limit the size of
// the document. Errors are of type *Error, and their Path is the location in the document, such as attributes[2].type.
//
// Unknown fields are rejected, so that a typo cannot silently change the meaning of the schema. The fields "schemas"
// and "meta" are ignored, as is the "resource" field that the administration API adds.
//
// Attributes cannot be required or unique, because provisioning must still work for an IdP that does not know the
// schema. An attribute has returned=never if and only if it is writeOnly. Values of writeOnly attributes are accepted
// and discarded. Binary values and references are always case-sensitive (RFC 7643 §2.3.6, §2.3.7).
func ParseExtension(document []byte) (*Schema, error) {
	v, err := DecodeJSON(document)
	if err != nil {
		return nil, err
	}
	f, err := newFieldReader("", v, "schemas", "id", "name", "description", "attributes", "meta", "resource")
	if err != nil {
		return nil, err
	}
	s := &Schema{ID: f.getString("id"), Name: f.getString("name"), Description: f.getString("description")}
	list := f.getList("attributes")
	switch {
	case f.err != nil:
		return nil, f.err
	case !isExtensionURN(s.ID):
		return nil, schemaErrorf("id",
			"must be a URN of at most %d characters that contains only letters, digits and the symbols \"-._~:\" (for example, urn:example:scim:schemas:Badge:1.0:User)", maxURN)
	case isStandardURN(s.ID):
		return nil, schemaErrorf("id", "%s is reserved by the SCIM standard", s.ID)
	case len(list) == 0:
		return nil, schemaErrorf("attributes", "must contain at least one attribute")
	case len(list) > MaxExtensionAttributes:
		return nil, schemaErrorf("attributes", "has %d attributes; at most %d are allowed", len(list), MaxExtensionAttributes)
	}
	s.Attributes, err = parseExtensionAttributes("attributes", list, false)
	return s, err
}

// isExtensionURN reports whether urn is valid for a custom schema. It must have the syntax that the ledger requires
// (RFC 8141 §2). It must not contain characters that have a special meaning in a filter, an attribute list or a URL.
func isExtensionURN(urn string) bool {
	if len(urn) > maxURN {
		return false
	}
	for _, c := range []byte(urn) {
		if !isAlphanumeric(c) && strings.IndexByte("-._~:", c) < 0 {
			return false
		}
	}
	parts := strings.SplitN(urn, ":", 3)
	return len(parts) == 3 && strings.EqualFold(parts[0], "urn") && len(parts[1]) > 1 && parts[2] != "" &&
		!strings.HasSuffix(urn, ":")
}

// isStandardURN reports whether urn is defined by the SCIM RFCs, or is nested under such a URN.
func isStandardURN(urn string) bool {
	urn = strings.ToLower(urn) + ":"
	return slices.ContainsFunc([]string{
		"urn:ietf:params:scim:schemas:core:", "urn:ietf:params:scim:api:", strings.ToLower(EnterpriseURN) + ":",
	}, func(prefix string) bool { return strings.HasPrefix(urn, prefix) })
}

func isAlphanumeric(c byte) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9'
}

// isAttributeName reports whether name matches the ATTRNAME rule of RFC 7643 §2.1 and is no longer than maxName. "$ref"
// is also accepted, because the RFC itself uses that name.
func isAttributeName(name string) bool {
	if name == "$ref" {
		return true
	}
	for i, c := range []byte(name) {
		letter := isAlphanumeric(c) && (c > '9' || i > 0)
		if !letter && (i == 0 || strings.IndexByte("$-_", c) < 0) {
			return false
		}
	}
	return name != "" && len(name) <= maxName
}

func parseExtensionAttributes(location string, list []any, sub bool) ([]Attribute, error) {
	attributes := make([]Attribute, 0, len(list))
	for i, item := range list {
		itemLocation := location + "[" + strconv.Itoa(i) + "]"
		a, err := parseExtensionAttribute(itemLocation, item, sub)
		if err != nil {
			return nil, err
		}
		if findAttribute(attributes, a.Name) != nil {
			return nil, schemaErrorf(itemLocation+".name", "two attributes are named %s; names are case-insensitive",
				Quote(a.Name))
		}
		attributes = append(attributes, a)
	}
	return attributes, nil
}

func parseExtensionAttribute(location string, v any, sub bool) (Attribute, error) {
	f, err := newFieldReader(location, v, "name", "type", "multiValued", "description", "required", "canonicalValues",
		"caseExact",
		"mutability", "returned", "uniqueness", "referenceTypes", "subAttributes")
	if err != nil {
		return Attribute{}, err
	}
	a := Attribute{
		Name:            f.getString("name"),
		Type:            Type(f.getEnum("type", typeNames[:])),
		MultiValued:     f.getBool("multiValued"),
		Description:     f.getString("description"),
		Required:        f.getBool("required"),
		CanonicalValues: f.getStrings("canonicalValues"),
		CaseExact:       f.getBool("caseExact"),
		Mutability:      MutabilityMode(f.getEnum("mutability", mutableNames[:])),
		Returned:        ReturnPolicy(f.getEnum("returned", returnedNames[:])),
		Uniqueness:      UniquenessScope(f.getEnum("uniqueness", uniqueNames[:])),
		ReferenceTypes:  f.getStrings("referenceTypes"),
	}
	subs := f.getList("subAttributes")
	if f.err != nil {
		return a, f.err
	}
	if f.get("returned") == nil && a.Mutability == WriteOnly {
		a.Returned = ReturnedNever
	}
	if a.Type == TypeBinary || a.Type == TypeReference {
		a.CaseExact = true
	}
	if a.Type == TypeReference && len(a.ReferenceTypes) == 0 {
		a.ReferenceTypes = defaultReferenceTypes
	}
	if err := checkExtensionAttribute(location, &a, len(subs), sub); err != nil {
		return a, err
	}
	if a.SubAttributes, err = parseExtensionAttributes(location+".subAttributes", subs, true); err != nil {
		return a, err
	}
	a.compareAll = slices.ContainsFunc(a.SubAttributes, func(s Attribute) bool { return !isDefaultSubAttribute(s.Name) })
	return a, nil
}

// isDefaultSubAttribute reports whether name is one of the default sub-attributes of a multi-valued attribute (RFC 7643 §2.4).
func isDefaultSubAttribute(name string) bool {
	return slices.ContainsFunc([]string{"value", "display", "type", "primary", "$ref"},
		func(known string) bool { return strings.EqualFold(known, name) })
}

// defaultReferenceTypes is used if a schema does not specify referenceTypes for a reference attribute. RFC 7643 §7
// requires referenceTypes, and clients use the field to generate code.
var defaultReferenceTypes = []string{"external"}

// checkExtensionAttribute validates an attribute or sub-attribute of a custom schema. The subs argument is the number
// of sub-attributes that it has.
func checkExtensionAttribute(location string, a *Attribute, subs int, sub bool) error {
	isComplex := a.Type == TypeComplex
	rules := []struct {
		violated       bool
		field, message string
	}{
		{
			!isAttributeName(a.Name), "name",
			"must begin with a letter, contain only letters, digits, \"$\", \"-\" and \"_\", and have a length of at most " +
				strconv.Itoa(maxName),
		},
		{sub && isComplex, "type", "a sub-attribute cannot be complex"},
		{
			a.Required, "required",
			"must be false so that identity providers that do not support this schema can still provision users",
		},
		{a.Uniqueness != UniqueNone, "uniqueness", "must be \"none\"; only userName and displayName can be unique"},
		{sub && a.Mutability == WriteOnly, "mutability", "a sub-attribute cannot be writeOnly"},
		{
			a.Mutability != WriteOnly && a.Returned == ReturnedNever, "returned",
			"cannot be \"never\" unless the attribute is writeOnly, in which case its values are not stored",
		},
		{a.Mutability == WriteOnly && a.Returned != ReturnedNever, "returned", "must be \"never\" for a writeOnly attribute"},
		{
			sub && a.Returned != ReturnedDefault, "returned",
			"must be \"default\", because a sub-attribute is always returned with its parent attribute",
		},
		{
			a.CanonicalValues != nil && a.Type != TypeString && a.Type != TypeReference, "canonicalValues",
			"can be set only for strings and references",
		},
		{
			a.ReferenceTypes != nil && a.Type != TypeReference, "referenceTypes",
			"can be set only for attributes of type reference",
		},
		{!isComplex && subs > 0, "subAttributes", "can be set only for attributes of type complex"},
		{isComplex && subs == 0, "subAttributes", "a complex attribute must have at least one sub-attribute"},
		{
			subs > MaxSubAttributes, "subAttributes",
			strconv.Itoa(subs) + " sub-attributes; at most " + strconv.Itoa(MaxSubAttributes) + " are allowed",
		},
	}
	for _, rule := range rules {
		if rule.violated {
			return schemaErrorf(location+"."+rule.field, "%s", rule.message)
		}
	}
	return nil
}

// EncodeCanonicalSchema returns the stored form of a schema, which ParseExtension can parse. Default values are omitted, and
// equal schemas have equal encodings.
func EncodeCanonicalSchema(s *Schema) []byte {
	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(struct { // cannot fail: the struct contains only strings and booleans
		Schemas     []string           `json:"schemas"`
		ID          string             `json:"id"`
		Name        string             `json:"name,omitempty"`
		Description string             `json:"description,omitempty"`
		Attributes  []compactAttribute `json:"attributes"`
	}{[]string{SchemaURN}, s.ID, s.Name, s.Description, toCompactAttributes(s.Attributes)})
	return bytes.TrimSuffix(out.Bytes(), []byte("\n"))
}

// compactAttribute is like AttributeDoc, but omits default values.
type compactAttribute struct {
	Name            string             `json:"name"`
	Type            string             `json:"type"`
	MultiValued     bool               `json:"multiValued,omitempty"`
	Description     string             `json:"description,omitempty"`
	CanonicalValues []string           `json:"canonicalValues,omitempty"`
	CaseExact       bool               `json:"caseExact,omitempty"`
	Mutability      string             `json:"mutability,omitempty"`
	Returned        string             `json:"returned,omitempty"`
	ReferenceTypes  []string           `json:"referenceTypes,omitempty"`
	SubAttributes   []compactAttribute `json:"subAttributes,omitempty"`
}

func toCompactAttributes(list []Attribute) []compactAttribute {
	out := make([]compactAttribute, len(list))
	for i := range list {
		a := &list[i]
		out[i] = compactAttribute{
			Name: a.Name, Type: a.Type.String(), MultiValued: a.MultiValued, Description: a.Description,
			CanonicalValues: a.CanonicalValues, CaseExact: a.CaseExact, ReferenceTypes: a.ReferenceTypes,
			SubAttributes: toCompactAttributes(a.SubAttributes),
		}
		if slices.Equal(a.ReferenceTypes, defaultReferenceTypes) {
			out[i].ReferenceTypes = nil
		}
		if a.Mutability != ReadWrite {
			out[i].Mutability = a.Mutability.String()
		}
		if a.Returned != ReturnedDefault {
			out[i].Returned = a.Returned.String()
		}
	}
	return out
}

// CheckCompatible returns an error if replacing the old schema with the new one would change the meaning of stored
// values. Attributes may be added. Descriptions, canonical values, reference types and the "returned" setting may
// change. Nothing else may be changed or removed. The error is an *Error that names the attribute.
func CheckCompatible(old, next *Schema) error {
	if old.ID != next.ID {
		return NewError(Mutability, "id",
			"cannot change the schema ID from %s to %s; the ID must match exactly, including capitalization",
			old.ID, next.ID)
	}
	return checkCompatibleAttributes("", old.Attributes, next.Attributes)
}

func checkCompatibleAttributes(prefix string, old, next []Attribute) error {
	for i := range old {
		oldAttr := &old[i]
		name := prefix + oldAttr.Name
		newAttr := findAttribute(next, oldAttr.Name)
		if newAttr == nil || newAttr.Name != oldAttr.Name {
			return NewError(Mutability, name,
				"cannot remove or rename %s because values may already be stored for this attribute", name)
		}
		for _, characteristic := range []struct {
			name     string
			from, to string
		}{
			{"type", oldAttr.Type.String(), newAttr.Type.String()},
			{"multiValued", strconv.FormatBool(oldAttr.MultiValued), strconv.FormatBool(newAttr.MultiValued)},
			{"mutability", oldAttr.Mutability.String(), newAttr.Mutability.String()},
			{"caseExact", strconv.FormatBool(oldAttr.CaseExact), strconv.FormatBool(newAttr.CaseExact)},
		} {
			if characteristic.from != characteristic.to {
				return NewError(Mutability, name,
					"cannot change the %s property of %s from %s to %s because values may already be stored for this attribute",
					characteristic.name, name, characteristic.from, characteristic.to)
			}
		}
		if err := checkCompatibleAttributes(name+".", oldAttr.SubAttributes, newAttr.SubAttributes); err != nil {
			return err
		}
	}
	return nil
}

// CheckConflict returns an *Error if two schemas cannot extend the same resource type. Two schemas conflict if they
// have the same URN. They also conflict if one schema's URN equals a fully qualified attribute name in the other
// schema.
func CheckConflict(s, other *Schema) error {
	if strings.EqualFold(s.ID, other.ID) {
		return NewError(Uniqueness, "id", "schema %s already exists", other.ID)
	}
	for _, pair := range [][2]*Schema{{s, other}, {other, s}} {
		short, long := pair[0], pair[1]
		for i := range short.Attributes {
			if name := short.ID + ":" + short.Attributes[i].Name; strings.EqualFold(name, long.ID) {
				return NewError(Uniqueness, "id",
					"schema ID %s conflicts with the full name of attribute %s in schema %s", long.ID,
					short.Attributes[i].Name, short.ID)
			}
		}
	}
	return nil
}

// schemaErrorf returns an invalidValue error for a location in a schema document.
func schemaErrorf(location, format string, args ...any) error {
	e := NewError(InvalidValue, location, format, args...)
	e.Detail = location + ": " + e.Detail
	return e
}

// fieldReader reads the fields of one object in a schema document. It keeps the first error in the err field. Values
// that are read after an error must not be used.
type fieldReader struct {
	location string
	o        Object // keyed by the canonical field names
	err      error
}

func newFieldReader(location string, v any, names ...string) (*fieldReader, error) {
	o, ok := v.(Object)
	if !ok && location == "" {
		return nil, NewError(InvalidSyntax, "", "a schema must be a JSON object, not %s", describeValue(v))
	}
	f := &fieldReader{location: location, o: Object{}}
	if !ok {
		return nil, schemaErrorf(location, "must be an object, not %s", describeValue(v))
	}
	for _, key := range sortedKeys(o) {
		i := slices.IndexFunc(names, func(name string) bool { return strings.EqualFold(name, key) })
		if i < 0 {
			return nil, schemaErrorf(f.fieldPath(truncate(key, quoteLimit)), "is not a valid schema field (RFC 7643 §7)")
		}
		if _, duplicate := f.o[names[i]]; duplicate {
			return nil, schemaErrorf(f.fieldPath(names[i]), "appears twice with different capitalization")
		}
		f.o[names[i]] = o[key]
	}
	return f, nil
}

func (f *fieldReader) fieldPath(name string) string {
	if f.location == "" {
		return name
	}
	return f.location + "." + name
}

func (f *fieldReader) get(name string) any { return f.o[name] }

func (f *fieldReader) setTypeError(name, wanted string) {
	if f.err == nil {
		f.err = schemaErrorf(f.fieldPath(name), "must be %s, not %s", wanted, describeValue(f.o[name]))
	}
}

func (f *fieldReader) getString(name string) string {
	text, ok := f.o[name].(string)
	if !ok && f.o[name] != nil {
		f.setTypeError(name, "a string")
	}
	return text
}

func (f *fieldReader) getBool(name string) bool {
	flag, ok := f.o[name].(bool)
	if !ok && f.o[name] != nil {
		f.setTypeError(name, "true or false")
	}
	return flag
}

// getEnum returns the index of the field's value in the list of allowed values, ignoring case. It returns 0 if the
// field is missing.
func (f *fieldReader) getEnum(name string, allowed []string) int {
	if f.o[name] == nil {
		return 0
	}
	text, _ := f.o[name].(string)
	i := slices.IndexFunc(allowed, func(candidate string) bool { return strings.EqualFold(candidate, text) })
	if i < 0 {
		f.setTypeError(name, "one of "+strings.Join(allowed, ", "))
		return 0
	}
	return i
}

func (f *fieldReader) getList(name string) []any {
	list, ok := f.o[name].([]any)
	if !ok && f.o[name] != nil {
		f.setTypeError(name, "a list")
	}
	return list
}

func (f *fieldReader) getStrings(name string) []string {
	var texts []string
	for i, item := range f.getList(name) {
		text, ok := item.(string)
		if !ok && f.err == nil {
			f.err = schemaErrorf(f.fieldPath(name)+"["+strconv.Itoa(i)+"]", "must be a string, not %s", describeValue(item))
		}
		texts = append(texts, text)
	}
	return texts
}
