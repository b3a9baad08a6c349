package schema

import "slices"

// IsUnassigned tells which JSON values mean "no value" (RFC 7643 §2.5): null, "",
// [] and {}.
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

// labels are the sub-attributes that only describe an element of a list
// (RFC 7643 §2.4).
var labels = []string{"type", "primary", "display"}

// IsEmpty reports whether a value of the attribute, or an element of its list, is
// none: nothing, or an object that holds nothing. Labels alone are nothing,
// because they would describe what is not there.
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

// canHaveLabels reports whether the elements of a list have something besides labels
// to put them on.
func (a *Attribute) canHaveLabels() bool {
	return a.MultiValued && slices.ContainsFunc(a.SubAttributes, func(sub Attribute) bool { return !slices.Contains(labels, sub.Name) })
}
