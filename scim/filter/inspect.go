package filter

import (
	"slices"

	"domicile/scim/schema"
)

// FindEquality finds a comparison of the form `attribute eq "text"` that every matching resource must satisfy. The
// comparison can be the filter itself or a term of a top-level "and", and may be inside brackets. If paths are given,
// only those paths are considered. Earlier paths are preferred, so the caller can list its indexes in order of
// selectivity.
//
// The returned path is canonical, such as userName, emails.value or urn:…:User:manager.value. The value is returned as
// the client wrote it, so the caller must apply the attribute's caseExact rule.
func FindEquality(n Node, paths ...string) (path, value string, ok bool) {
	found := appendEqualities(n, "", nil)
	if len(paths) == 0 && len(found) > 0 {
		return found[0].path, found[0].value, true
	}
	for _, want := range paths {
		for _, e := range found {
			if e.path == want {
				return e.path, e.value, true
			}
		}
	}
	return "", "", false
}

type equality struct{ path, value string }

func appendEqualities(n Node, prefix string, out []equality) []equality {
	switch n := n.(type) {
	case And:
		for _, child := range n {
			out = appendEqualities(child, prefix, out)
		}
	case ValuePath:
		return appendEqualities(n.Filter, n.Ref.String()+".", out)
	case Compare:
		if text, isText := n.Value.(string); isText && n.Op == Eq {
			out = append(out, equality{prefix + n.Ref.String(), text})
		}
	}
	return out
}

// NewEquality returns a filter of the form `attribute eq "text"`.
func NewEquality(a *schema.Attribute, text string) Compare {
	c := Compare{Ref: schema.Ref{Attr: a}, Op: Eq}
	c.setString(text)
	return c
}

// SelectedValues returns the values that a filter selects for the named attribute. The filter must consist only of "eq"
// comparisons on that attribute, as in members[value eq "a" or value eq "b"]. An "or" yields the union of the values,
// and an "and" yields their intersection.
func SelectedValues(n Node, name string) (values []string, ok bool) {
	switch n := n.(type) {
	case Or:
		for _, child := range n {
			inner, ok := SelectedValues(child, name)
			if !ok {
				return nil, false
			}
			values = append(values, inner...)
		}
		return values, true
	case And:
		for i, child := range n {
			inner, ok := SelectedValues(child, name)
			if !ok {
				return nil, false
			}
			if i == 0 {
				values = inner
			}
			values = slices.DeleteFunc(values, func(v string) bool { return !slices.Contains(inner, v) })
		}
		return values, true
	case Compare:
		text, isText := n.Value.(string)
		if !isText || n.Op != Eq || n.Ref.String() != name {
			return nil, false
		}
		return []string{text}, true
	}
	return nil, false
}

// ReferencedAttributes returns the top-level resource keys that a filter refers to, without duplicates. Each key is the
// name of a common or core attribute, or the URN of an extension.
func ReferencedAttributes(n Node) []string {
	var names []string
	var walk func(n Node)
	add := func(ref schema.Ref) {
		if name := topLevelKey(ref); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	walk = func(n Node) {
		switch n := n.(type) {
		case And:
			for _, child := range n {
				walk(child)
			}
		case Or:
			for _, child := range n {
				walk(child)
			}
		case Not:
			walk(n.Node)
		case Present:
			add(n.Ref)
		case Compare:
			add(n.Ref)
		case ValuePath:
			add(n.Ref)
		}
	}
	walk(n)
	return names
}

// topLevelKey returns the top-level resource key that holds the attribute.
func topLevelKey(ref schema.Ref) string {
	if ref.URN != "" {
		return ref.URN
	}
	return ref.Attr.Name
}
