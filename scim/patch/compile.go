package patch

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"domicile/scim/filter"
	"domicile/scim/schema"
)

// compileWithPath compiles an operation that names its target.
func (c *compiler) compileWithPath(v verb, text string, value any, has bool) error {
	path, err := c.parsePath(text)
	if err != nil {
		return err
	}
	if v != remove && !has {
		return schema.NewError(schema.InvalidValue, path.String(), "%s of %s needs a value", v, path)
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
	c.reader.Quirks.Add(quirks)
	return path, err
}

// checkWritable refuses what an explicit path may not change (RFC 7644 §3.5.2).
func checkWritable(v verb, path filter.Path) error {
	for _, a := range []*schema.Attribute{path.Attr, path.Sub} {
		if a == nil {
			continue
		}
		if a.Mutability == schema.ReadOnly {
			return schema.NewError(schema.Mutability, path.String(), "%s is readOnly; the server sets it", path)
		}
	}
	if v == remove && path.Target().Required && path.Filter == nil {
		return schema.NewError(schema.Mutability, path.String(), "%s is required and cannot be removed", path)
	}
	return nil
}

// compileWithoutPath compiles an operation whose value is an object of attributes
// (RFC 7644 §3.5.2.1), or what stands in it under the URN of a schema, which is
// within then. Its keys may be paths. What is readOnly or unknown is left alone:
// clients put whole resources here.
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
		case isSchemas(path) || isReadOnly(path):
		default:
			err = c.compileAttribute(v, path, o[key])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func isSchemas(path filter.Path) bool { return path.URN == "" && path.Attr.Name == "schemas" }

func isReadOnly(path filter.Path) bool {
	return path.Attr.Mutability == schema.ReadOnly || path.Sub != nil && path.Sub.Mutability == schema.ReadOnly
}

// compileSchemaOperation compiles an operation on what a schema's URN names: with an object
// of attributes it is one on each of them, without a value it clears an extension.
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
		return schema.NewError(schema.NoTarget, urn, "%s of %s needs an object of attributes as its value", v, urn)
	}
	c.steps = append(c.steps, step{verb: remove, path: filter.Path{Ref: schema.Ref{URN: urn}}})
	return nil
}

// unassignErrorTypes are the errors of operations that would leave an attribute without a value
// that always has one.
var unassignErrorTypes = [...]string{add: schema.InvalidValue, replace: schema.InvalidValue, remove: schema.Mutability}

// compileAttribute compiles an operation on one attribute, whose value it checks.
func (c *compiler) compileAttribute(v verb, path filter.Path, value any) error {
	if v == add && value == "" && !path.Attr.Linked {
		v = remove // templates write it for "none"; but nobody leaves a group by an add
	}
	s := step{verb: v, path: path, hasValue: isValueGiven(v, path, value), bare: isList(path) && isBareValue(value)}
	if v == remove && s.hasValue {
		s.hasValue = c.tolerate(schema.RemoveByValue, path.String())
	}
	switch {
	case path.Attr.Mutability == schema.WriteOnly:
		return nil // a password is accepted and dropped
	case isSchemas(path):
		return c.compileSchemas(s, value)
	case path.Attr.Linked:
		return c.compileMembers(s, value)
	}
	var err error
	c.reader.SawUnknown = false
	if s.value, err = c.readValue(s, value); err != nil {
		return err
	}
	if c.reader.SawUnknown && path.Attr.MultiValued && path.Attr.IsEmpty(s.value) {
		return nil // all that it says was left out, which is no reason to empty a list
	}
	if path.Attr.AlwaysSet && (v == remove || s.value == nil) {
		return schema.NewError(unassignErrorTypes[v], path.String(), "%s is always true or false and cannot be taken away; replace it by one of them", path)
	}
	if v == remove && s.hasValue && s.value == nil {
		if path.Target().MultiValued {
			return nil // to remove none of a list is nothing
		}
		s.hasValue = false
	}
	c.steps = append(c.steps, s)
	return nil
}

// isList tells a path that leads to a list as a whole.
func isList(path filter.Path) bool {
	return path.Target().MultiValued && (path.Sub != nil || path.Filter == nil)
}

// isValueGiven reports whether a value means something to its operation. Where a list is
// to lose values, an empty one names none of them, while null and "" say nothing.
func isValueGiven(v verb, path filter.Path, value any) bool {
	return !schema.IsUnassigned(value) || v == remove && isList(path) && value != nil && value != ""
}

// isBareValue tells a value that is no list and no object, or a list of one such.
func isBareValue(value any) bool {
	if list, ok := value.([]any); ok && len(list) == 1 {
		value = list[0]
	}
	switch value.(type) {
	case string, json.Number:
		return true
	}
	return false
}

// readValue reads a step's value as what the path leads to.
func (c *compiler) readValue(s step, value any) (any, error) {
	name, a := s.path.String(), s.path.Target()
	switch {
	case s.verb == remove && !s.hasValue:
		return nil, nil // remove has no value (RFC 7644 §3.5.2.2)
	case s.verb == remove:
		return c.reader.ReadSelector(a, name, value)
	case s.path.Sub == nil && s.path.Filter != nil:
		return c.reader.ReadElement(a, name, value)
	}
	return c.reader.ReadValue(a, name, value)
}

// compileSchemas compiles an operation on schemas. Only dropping an extension has
// an effect; an extension comes into use with its first value.
func (c *compiler) compileSchemas(s step, value any) error {
	if s.verb == remove || s.path.Filter != nil {
		return schema.NewError(schema.Mutability, "schemas", "schemas cannot be removed; replace it, or remove an extension by its URN")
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
			return schema.NewError(schema.InvalidValue, "schemas", "schemas holds %s, which is not a schema of %s", schema.Quote(urn), c.rt.Name)
		case ref.URN == c.rt.Core.ID:
			core = true
		default:
			s.urns = append(s.urns, ref.URN)
		}
	}
	if s.verb == replace {
		if !core {
			return schema.NewError(schema.InvalidValue, "schemas", "schemas must name %s", c.rt.Core.ID)
		}
		c.steps = append(c.steps, s)
	}
	return nil
}
