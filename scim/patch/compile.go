package patch

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"domicile/scim/filter"
	"domicile/scim/schema"
)

// compileWithPath compiles an operation that has a path.
func (c *compiler) compileWithPath(v verb, text string, value any, has bool) error {
	path, err := c.parsePath(text)
	if err != nil {
		return err
	}
	if v != remove && !has {
		return schema.NewError(schema.InvalidValue, path.String(), "the %s operation on %s requires a value", v, path)
	}
	if path.Attr == nil {
		return c.compileSchemaOperation(v, path.URN, value)
	}
	if err := checkWritable(v, path); err != nil {
		return err
	}
	return c.compileAttribute(v, path, value)
}

func (c *compiler) parsePath(text string) (filter.Path, error) {
	path, quirks, err := filter.ParsePath(c.rt, text, c.reader.Dialect)
	c.reader.Quirks.RecordAll(quirks)
	return path, err
}

// checkWritable returns an error if the operation targets a readOnly attribute or removes a required attribute (RFC
// 7644 §3.5.2).
func checkWritable(v verb, path filter.Path) error {
	for _, a := range []*schema.Attribute{path.Attr, path.Sub} {
		if a == nil {
			continue
		}
		if a.Mutability == schema.ReadOnly {
			return schema.NewError(schema.Mutability, path.String(), "%s is read-only and cannot be modified", path)
		}
	}
	if v == remove && path.Target().Required && path.Filter == nil {
		return schema.NewError(schema.Mutability, path.String(), "%s is required and cannot be removed", path)
	}
	return nil
}

// compileWithoutPath compiles an operation whose value is an object of attributes (RFC 7644 §3.5.2.1). The object's
// keys may be paths. Unknown and readOnly attributes are ignored, because clients often send a whole resource as the
// value. If the object is nested under a schema URN, the caller must pass that schema.
func (c *compiler) compileWithoutPath(v verb, within *schema.Schema, o schema.Object) error {
	for _, key := range slices.Sorted(maps.Keys(o)) {
		text, ref, known := c.reader.ResolveKey(c.rt, within, key)
		path := filter.Path{Ref: ref}
		var err error
		if known && strings.Contains(text, "[") {
			path, err = c.parsePath(text)
		}
		switch {
		case err != nil:
		case !known:
			err = c.reader.IgnoreUnknown(c.rt, text)
		case path.Attr == nil:
			err = c.compileSchemaOperation(v, path.URN, o[key])
		case targetsSchemasAttribute(path) || isReadOnly(path):
		default:
			err = c.compileAttribute(v, path, o[key])
		}
		if err != nil && !c.skipsInvalid {
			return err
		}
	}
	return nil
}

func targetsSchemasAttribute(path filter.Path) bool {
	return path.URN == "" && path.Attr.Name == "schemas"
}

func isReadOnly(path filter.Path) bool {
	return path.Attr.Mutability == schema.ReadOnly || path.Sub != nil && path.Sub.Mutability == schema.ReadOnly
}

// compileSchemaOperation compiles an operation whose target is a schema URN. If the value is an object of attributes,
// the operation applies to each attribute. Otherwise the operation clears the extension. As an exception, adding null
// or an empty object has no effect.
func (c *compiler) compileSchemaOperation(v verb, urn string, value any) error {
	o, err := c.reader.ReadSchemaObject(urn, value)
	switch {
	case err != nil:
		return err
	case len(o) > 0:
		return c.compileWithoutPath(v, c.rt.Schema(urn), o)
	case v == add && value != "":
		return nil
	case urn == c.rt.Core.ID:
		return schema.NewError(schema.NoTarget, urn,
			"the value of the %s operation on %s must be an object containing attributes", v, urn)
	}
	c.steps = append(c.steps, step{verb: remove, path: filter.Path{Ref: schema.Ref{URN: urn}}})
	return nil
}

// unassignErrorTypes maps each verb to the scimType that is returned if an operation would clear an attribute that must
// have a value.
var unassignErrorTypes = [...]string{add: schema.InvalidValue, replace: schema.InvalidValue, remove: schema.Mutability}

// compileAttribute compiles an operation on one attribute and validates its value.
func (c *compiler) compileAttribute(v verb, path filter.Path, value any) error {
	if v == add && value == "" && !path.Attr.Linked {
		v = remove // some IdPs clear an attribute by adding an empty string; this never applies to group members
	}
	s := step{
		verb:     v,
		path:     path,
		hasValue: hasOperationValue(v, path, value),
		bare:     targetsEntireList(path) && isSingleScalar(value),
	}
	if v == remove && s.hasValue {
		s.hasValue = c.tolerate(schema.RemoveByValue, path.String())
	}
	switch {
	case path.Attr.Mutability == schema.WriteOnly:
		return nil // passwords are accepted and discarded
	case targetsSchemasAttribute(path):
		return c.compileSchemasAttribute(s, value)
	case path.Attr.Linked:
		return c.compileMembers(s, value)
	}
	var err error
	c.reader.SawUnknown = false
	if s.value, err = c.readValue(s, value); err != nil {
		return err
	}
	if c.reader.SawUnknown && path.Attr.MultiValued && path.Attr.IsEmpty(s.value) {
		return nil // the value has only unknown sub-attributes, so leave the list unchanged
	}
	if path.Attr.AlwaysSet && (v == remove || s.value == nil) {
		return schema.NewError(unassignErrorTypes[v], path.String(),
			"%s cannot be removed; set it to true or false instead", path)
	}
	if v == remove && s.hasValue && s.value == nil {
		if path.Target().MultiValued {
			return nil // there is nothing to remove
		}
		s.hasValue = false
	}
	c.steps = append(c.steps, s)
	return nil
}

// targetsEntireList reports whether the path targets an entire multi-valued attribute or sub-attribute.
func targetsEntireList(path filter.Path) bool {
	return path.Target().MultiValued && (path.Sub != nil || path.Filter == nil)
}

// hasOperationValue reports whether the operation has a value. Null and "" do not count as values. In a remove
// operation on a list, an empty list counts as a value, so that the operation removes nothing.
func hasOperationValue(v verb, path filter.Path, value any) bool {
	if !schema.IsUnassigned(value) {
		return true
	}
	removesFromList := v == remove && targetsEntireList(path)
	return removesFromList && value != nil && value != ""
}

// isSingleScalar reports whether value is a string or a number, either alone or as the only element of a list.
func isSingleScalar(value any) bool {
	if list, ok := value.([]any); ok && len(list) == 1 {
		value = list[0]
	}
	switch value.(type) {
	case string, json.Number:
		return true
	}
	return false
}

// readValue converts the value of a step to the canonical form of the target attribute.
func (c *compiler) readValue(s step, value any) (any, error) {
	name, a := s.path.String(), s.path.Target()
	switch {
	case s.verb == remove && !s.hasValue:
		return nil, nil // a remove operation has no value (RFC 7644 §3.5.2.2)
	case s.verb == remove:
		return c.reader.ReadSelector(a, name, value)
	case s.path.Sub == nil && s.path.Filter != nil:
		return c.reader.ReadElement(a, name, value)
	}
	return c.reader.ReadValue(a, name, value)
}

// compileSchemasAttribute compiles an operation on the "schemas" attribute. Such an operation can only remove extensions,
// because an extension is listed automatically once one of its attributes has a value.
func (c *compiler) compileSchemasAttribute(s step, value any) error {
	if s.verb == remove || s.path.Filter != nil {
		return schema.NewError(schema.Mutability, "schemas",
			"the schemas attribute can be replaced but not removed; to remove an extension, use the extension's URN as the path")
	}
	list, ok := value.([]any)
	if !ok {
		list = []any{value}
	}
	core := false
	for _, item := range list {
		urn, _ := item.(string)
		switch ref, ok := c.reader.Find(c.rt, urn); {
		case !ok || ref.Attr != nil:
			return schema.NewError(schema.InvalidValue, "schemas",
				"the schemas attribute contains %s, which is not a valid schema for %s",
				schema.Quote(urn), c.rt.Name)
		case ref.URN == c.rt.Core.ID:
			core = true
		default:
			s.urns = append(s.urns, ref.URN)
		}
	}
	if s.verb == replace {
		if !core {
			return schema.NewError(schema.InvalidValue, "schemas", "the schemas attribute must contain %s", c.rt.Core.ID)
		}
		c.steps = append(c.steps, s)
	}
	return nil
}
