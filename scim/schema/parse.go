package schema

import (
	"maps"
	"slices"
	"strings"
)

// Parse parses the body of a POST or PUT request. It returns the resource in canonical form and the quirks that were
// tolerated. The password, readOnly attributes and unknown attributes are dropped.
//
// Errors are of type *Error. The scimType is invalidSyntax if the body is not a JSON object, and invalidValue if a
// value violates the schema.
func Parse(rt *ResourceType, body []byte, d Dialect) (Object, []QuirkUse, error) {
	v, err := DecodeJSON(body)
	if err != nil {
		return nil, nil, err
	}
	return Read(rt, v, d)
}

// Read is like Parse, but takes a value that DecodeJSON has already decoded, such as the data of a bulk operation.
func Read(rt *ResourceType, v any, d Dialect) (Object, []QuirkUse, error) {
	body, ok := v.(Object)
	if !ok {
		return nil, nil, NewError(InvalidSyntax, "", "the body must be a JSON object, not %s", describeValue(v))
	}
	p := resourceParser{rt: rt, Reader: Reader{Lenience: Lenience{Dialect: d}}}
	if err := p.checkSchemas(body); err != nil {
		return nil, p.Quirks, err
	}
	o, err := p.readResource(body)
	return o, p.Quirks, err
}

type resourceParser struct {
	Reader
	rt *ResourceType
}

func sortedKeys(o Object) []string {
	keys := slices.AppendSeq(make([]string, 0, len(o)), maps.Keys(o))
	slices.Sort(keys)
	return keys
}

// checkSchemas validates the "schemas" attribute, which RFC 7644 §3.1 requires in every body. The client's list is not
// stored, because the server computes its own list from the attributes that are present.
func (p *resourceParser) checkSchemas(body Object) error {
	v, _ := lookupIgnoreCase(body, "schemas")
	if v == nil {
		if !p.Tolerate(MissingSchemas, "schemas") {
			return NewError(InvalidSyntax, "schemas", `the schemas attribute is required; for a %s, set it to ["%s"]`,
				p.rt.Name,
				p.rt.Core.ID)
		}
		return nil
	}
	list, ok := v.([]any)
	if !ok {
		if _, isText := v.(string); !isText || !p.Tolerate(SingleForList, "schemas") {
			return NewError(InvalidSyntax, "schemas", "the schemas attribute must be a list of URNs, not %s", describeValue(v))
		}
		list = []any{v}
	}
	core, foreign := false, false
	for _, item := range list {
		urn, ok := item.(string)
		if !ok {
			return NewError(InvalidSyntax, "schemas", "the schemas attribute must be a list of URNs, but contains %s",
				describeValue(item))
		}
		if strings.EqualFold(urn, p.rt.Core.ID) {
			core = true
		} else if p.rt.Extension(urn) == nil {
			if foreign = p.Tolerate(ForeignSchemas, urn); !foreign {
				return NewError(InvalidSyntax, "schemas", "the %s resource type has no schema %s", p.rt.Name, Quote(urn))
			}
		}
	}
	if !core && !foreign && !p.Tolerate(ForeignSchemas, "schemas") {
		return NewError(InvalidSyntax, "schemas", "the schemas attribute must contain %s", p.rt.Core.ID)
	}
	return nil
}

func (p *resourceParser) readResource(body Object) (Object, error) {
	o := make(Object, len(body)+1)
	if err := p.readAttributes(o, nil, body); err != nil {
		return nil, err
	}
	for _, e := range p.rt.Extensions {
		if ext, ok := o[e.Schema.ID].(Object); ok && len(ext) == 0 {
			delete(o, e.Schema.ID)
		}
	}
	o["schemas"] = SchemasInUse(p.rt, o)
	return o, CheckRequired(p.rt, o)
}

// readAttributes reads the attributes of a body into o. If the body is nested under a schema URN, the caller must pass
// that schema. Keys that are paths, such as name.givenName, are handled by patch.ReadResource instead.
func (p *resourceParser) readAttributes(o Object, within *Schema, body Object) error {
	for _, key := range sortedKeys(body) {
		if p.trySetCanonical(o, within, key, body[key]) {
			continue
		}
		path, ref, known := p.ResolveKey(p.rt, within, key)
		var err error
		switch {
		case !known || ref.Sub != nil || strings.Contains(path, "["):
			err = p.IgnoreUnknown(p.rt, path)
		case ref.Attr == nil:
			var inner Object
			if inner, err = p.ReadSchemaObject(path, body[key]); err == nil {
				err = p.readAttributes(o, p.rt.Schema(ref.URN), inner)
			}
		case ref.URN == "" && ref.Attr.Name == "schemas" || ref.Attr.Mutability == ReadOnly || ref.Attr.Mutability == WriteOnly:
		default:
			err = p.setAttribute(o, ref, body[key])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// ensureObject returns the object under key in o, creating it if it is missing.
func ensureObject(o Object, key string) Object {
	ext, ok := o[key].(Object)
	if !ok {
		ext = Object{}
		o[key] = ext
	}
	return ext
}

// setAttribute sets an attribute. A client may send the same attribute under several spellings, provided that the values are
// equal.
func (p *resourceParser) setAttribute(o Object, ref Ref, v any) error {
	value, err := p.ReadValue(ref.Attr, ref.String(), v)
	if err == nil && ref.Attr.Linked {
		err = CheckRawMembers(ref.String(), v)
	}
	if err != nil || value == nil {
		return err
	}
	if ref.URN != "" {
		o = ensureObject(o, ref.URN)
	}
	if old, repeated := o[ref.Attr.Name]; repeated && !Equal(old, value) {
		return NewError(InvalidSyntax, ref.String(),
			"%s is specified twice, with different spellings and conflicting values", ref)
	}
	o[ref.Attr.Name] = value
	return nil
}

// CheckRawMembers validates a list of members in the raw form that the client sent. It rejects members that have no ID. It
// also rejects the SCIM 1.1 syntax for deleting a member, which could otherwise be mistaken for adding the member.
func CheckRawMembers(path string, raw any) error {
	items, many := raw.([]any)
	if !many {
		items = []any{raw}
	}
	for _, item := range items {
		o, isObject := item.(Object)
		if _, old := lookupIgnoreCase(o, "operation"); old {
			return NewError(InvalidValue, path,
				"%s uses the unsupported SCIM 1.1 field \"operation\"; use SCIM 2.0 PATCH operations to change members", path)
		}
		if id, _ := lookupIgnoreCase(o, "value"); isObject && IsUnassigned(id) && hasAnyValue(o) {
			return NewError(InvalidValue, path,
				"every element of %s must have a \"value\" field that contains the member's ID", path)
		}
	}
	return nil
}

// hasAnyValue reports whether at least one field of o has a value.
func hasAnyValue(o Object) bool {
	for _, v := range o {
		if !IsUnassigned(v) {
			return true
		}
	}
	return false
}

// CheckRequired returns an error if a required attribute is missing or contains only white space. The required
// attributes of an extension are checked only if the extension is in use or is itself required.
func CheckRequired(rt *ResourceType, o Object) error {
	if err := checkRequiredAttributes("", rt.Core.Attributes, o); err != nil {
		return err
	}
	for _, e := range rt.Extensions {
		ext, used := o[e.Schema.ID].(Object)
		if !used && !e.Required {
			continue
		}
		if err := checkRequiredAttributes(e.Schema.ID+":", e.Schema.Attributes, ext); err != nil {
			return err
		}
	}
	return nil
}

func checkRequiredAttributes(prefix string, attributes []Attribute, o Object) error {
	for i := range attributes {
		a := &attributes[i]
		if !a.Required && a.Type != TypeComplex {
			continue
		}
		path := prefix + a.Name
		v, present := o[a.Name]
		if text, isText := v.(string); isText && strings.TrimSpace(text) == "" {
			present = false
		}
		if a.Required && a.Mutability != ReadOnly && !present {
			return NewError(InvalidValue, path, "%s is required and must not be empty", path)
		}
		if !present || a.Type != TypeComplex {
			continue
		}
		if err := checkRequiredSubAttributes(a, path, v); err != nil {
			return err
		}
	}
	return nil
}

func checkRequiredSubAttributes(a *Attribute, path string, v any) error {
	if !slices.ContainsFunc(a.SubAttributes, func(sub Attribute) bool { return sub.Required }) {
		return nil
	}
	elements, ok := v.([]any)
	if !ok {
		elements = []any{v}
	}
	for i, element := range elements {
		o, _ := element.(Object)
		if err := checkRequiredAttributes(elementPath(path, i, len(elements))+".", a.SubAttributes, o); err != nil {
			return err
		}
	}
	return nil
}
