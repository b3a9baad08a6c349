package schema

import "slices"

// IsUnassigned reports whether v is one of the JSON values that mean "no value" (RFC 7643 §2.5): null, "", [] or {}.
func IsUnassigned(v any) bool {
	switch v := v.(type) {
	case nil:
		return true
	case string:
		return v == ""
	case []any:
		return len(v) == 0
	case Object:
		return len(v) == 0
	}
	return false
}

// labels lists the sub-attributes that describe an element of a multi-valued attribute but are not part of its value
// (RFC 7643 §2.4).
var labels = []string{"type", "primary", "display"}

// IsEmpty reports whether the given attribute value or list element is empty. A value is empty if it is unassigned, or
// if it is an object whose sub-attributes are all unassigned. An element that has only labels ("type", "primary" or
// "display") is also empty.
func (a *Attribute) IsEmpty(v any) bool {
	o, isObject := v.(Object)
	if !isObject {
		return IsUnassigned(v)
	}
	ignoreLabels := a.canHaveLabels()
	for name, inner := range o {
		if !IsUnassigned(inner) && !(ignoreLabels && slices.Contains(labels, name)) {
			return false
		}
	}
	return true
}

// canHaveLabels reports whether the attribute's elements can have labels, such as "type" or "primary". The attribute
// must be multi-valued, and must have at least one sub-attribute that is not a label.
func (a *Attribute) canHaveLabels() bool {
	return a.MultiValued &&
		slices.ContainsFunc(a.SubAttributes, func(sub Attribute) bool { return !slices.Contains(labels, sub.Name) })
}
