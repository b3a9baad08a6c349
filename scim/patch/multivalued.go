package patch

import (
	"maps"
	"slices"
	"strings"

	"domicile/scim/filter"
	"domicile/scim/schema"
)

// applyMultiValued applies a step to a multi-valued attribute.
func (e *resourceEditor) applyMultiValued(parent schema.Object, s step) error {
	a := s.path.Attr
	v := e.listOf(parent, a)
	var err error
	switch {
	case s.path.Filter != nil || s.path.Sub != nil:
		err = e.applyToMatches(v, s)
	case s.verb == add:
		addValues(v, s.value)
	case s.verb == replace && s.bare:
		v.reset(schema.KeepLabels(a, v.list, cloneElements(s.value)))
	case s.verb == replace:
		v.reset(cloneElements(s.value))
	case s.hasValue:
		var listed []int
		listed, err = e.findListed(v, s.value)
		v.removeAt(listed)
	default:
		v.reset(nil)
	}
	if err == nil {
		err = enforceSinglePrimary(v, s.path)
	}
	if err != nil {
		return err
	}
	if v.dedupe(); len(v.list) > schema.MaxValues {
		return schema.NewError(schema.InvalidValue, s.path.String(),
			"%s would have more than %d values after this operation", s.path,
			schema.MaxValues)
	}
	if len(v.list) == 0 {
		delete(parent, a.Name)
	} else {
		parent[a.Name] = v.list
	}
	return nil
}

// listOf returns the elements of an attribute for the next step.
func (e *resourceEditor) listOf(parent schema.Object, a *schema.Attribute) *valueList {
	list, _ := parent[a.Name].([]any)
	v, isKnown := e.lists[a]
	if !isKnown || len(list) == 0 { // An earlier step may have removed the attribute's extension.
		v = &valueList{attr: a}
		v.reset(slices.Clone(list))
		e.lists[a] = v
	}
	v.changed = nil
	return v
}

// cloneElements copies the elements of a step's value, because a Document may be applied more than once.
func cloneElements(value any) []any {
	list, _ := value.([]any)
	copies := make([]any, len(list))
	for i, element := range list {
		copies[i] = element
		if o, ok := element.(schema.Object); ok {
			copies[i] = maps.Clone(o)
		}
	}
	return copies
}

// addValues appends the given elements to the list. An element that is already in the list is not appended again.
// Instead, its other sub-attributes, such as primary, are merged into the existing element.
func addValues(v *valueList, value any) {
	for _, element := range cloneElements(value) {
		i := v.indexOf(element)
		if i < 0 {
			v.append(element)
			continue
		}
		if o, ok := element.(schema.Object); ok {
			existing, _ := v.list[i].(schema.Object)
			v.set(i, mergeDuplicate(existing, o))
		}
	}
}

// mergeDuplicate merges a duplicate element into the existing one. The "value" and "type" of the existing element keep
// their original spelling.
func mergeDuplicate(existing, o schema.Object) schema.Object {
	update := maps.Clone(o)
	update["value"], update["type"] = existing["value"], existing["type"]
	return mergeComplexValue(existing, update)
}

// applyToMatches applies a step to the elements that match its path.
func (e *resourceEditor) applyToMatches(v *valueList, s step) error {
	matches, err := e.findMatches(v, s.path.Filter)
	if err != nil {
		return err
	}
	whole := s.path.Sub == nil
	clearsMatches := s.verb == replace && s.value == nil && len(matches) > 0
	switch {
	case whole && (s.verb == remove || clearsMatches):
		if s.verb == remove && s.hasValue {
			isRequested := newElementMatcher(s.path.Attr, s.value)
			matches = slices.DeleteFunc(matches, func(i int) bool { return !isRequested(v.list[i]) })
		}
		v.removeAt(matches)
	case s.verb != remove && len(matches) == 0:
		return e.upsert(v, s)
	case !whole:
		for _, i := range matches {
			if o, ok := v.list[i].(schema.Object); ok {
				if err := e.spendOnSubAttribute(o, s); err != nil {
					return err
				}
				v.set(i, s.applyToComplexValue(o))
			}
		}
	default:
		for _, i := range matches {
			replaceElement(v, i, s)
		}
	}
	return nil
}

// replaceElement applies the step's value to the matching element at index i. An add operation merges the value into
// the element, and a replace operation overwrites the element. Sub-attributes that the filter compares with "eq" are
// kept unless the value changes them. That way, the same path still matches the element afterward.
func replaceElement(v *valueList, i int, s step) {
	o, ok := s.value.(schema.Object)
	if !ok {
		if s.value != nil {
			v.set(i, s.value)
		}
		return
	}
	base, _ := v.list[i].(schema.Object)
	if s.verb == replace {
		base, _ = elementFromFilter(s.path.Filter)
	}
	v.set(i, mergeComplexValue(base, o))
}

// upsertQuirks maps each verb to the quirk that lets it create an element when the filter matches nothing.
var upsertQuirks = [...]schema.Quirk{add: schema.UpsertOnAdd, replace: schema.UpsertOnReplace}

// upsert creates an element that matches the step's filter. If that is not possible or not allowed, it returns a
// noTarget error (RFC 7644 §3.5.2.3).
func (e *resourceEditor) upsert(v *valueList, s step) error {
	element := schema.Object{}
	if s.path.Filter != nil {
		implied, ok := elementFromFilter(s.path.Filter)
		if !ok || !e.Tolerate(upsertQuirks[s.verb], s.path.String()) {
			return schema.NewError(schema.NoTarget, s.path.String(), "no value matches %s", s.path)
		}
		element = implied
	}
	if s.value == nil {
		return nil
	}
	o, isObject := s.value.(schema.Object)
	switch {
	case s.path.Sub != nil:
		element = mergeComplexValue(element, schema.Object{s.path.Sub.Name: s.value})
	case isObject:
		element = mergeComplexValue(element, o)
	default:
		v.append(s.value)
		return nil
	}
	if untyped, ok := findReplacedEmail(v.list, s.path.Attr, element); ok {
		v.set(0, mergeComplexValue(untyped, element))
	} else {
		v.append(element)
	}
	return nil
}

// findReplacedEmail returns a user's only address if it has no type and the new element is a work address. The client means that
// address, which would otherwise stay first.
func findReplacedEmail(list []any, a *schema.Attribute, element schema.Object) (schema.Object, bool) {
	kind, _ := element["type"].(string)
	if a.Name != "emails" || len(list) != 1 || !strings.EqualFold(kind, "work") || schema.GetString(element, "value") == "" {
		return nil, false
	}
	only, ok := list[0].(schema.Object)
	return only, ok && only["type"] == nil
}

// elementFromFilter builds an element from the equality comparisons in a filter. It returns false if the filter
// contains anything other than "eq" comparisons joined by "and".
func elementFromFilter(n filter.Node) (o schema.Object, ok bool) {
	switch n := n.(type) {
	case filter.And:
		o = schema.Object{}
		for _, child := range n {
			part, ok := elementFromFilter(child)
			if !ok {
				return nil, false
			}
			maps.Copy(o, part)
		}
		return o, true
	case filter.Compare:
		if n.Op == filter.Eq && n.Value != nil && n.Value != "" { // an empty string counts as no value
			return schema.Object{n.Ref.Attr.Name: n.Value}, true
		}
	}
	return nil, false
}

// enforceSinglePrimary ensures that at most one element is primary (RFC 7644 §3.5.2). If the step created or modified a
// primary element, that element wins. The previous primary element gets an explicit "primary": false, so that the
// client can see the change.
func enforceSinglePrimary(v *valueList, path filter.Path) error {
	winner := -1
	for _, i := range v.changed {
		if i >= len(v.list) || !schema.IsPrimary(v.list[i]) || i == winner || path.Attr.IsEmpty(v.list[i]) {
			continue
		}
		if winner >= 0 {
			return schema.NewError(schema.InvalidValue, path.String(), "%s would mark more than one value as primary", path)
		}
		winner = i
	}
	if winner < 0 {
		return nil
	}
	for i, element := range v.list {
		if i != winner && schema.IsPrimary(element) {
			v.set(i, mergeComplexValue(element.(schema.Object), schema.Object{"primary": false}))
		}
	}
	return nil
}
