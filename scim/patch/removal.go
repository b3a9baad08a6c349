package patch

import (
	"strings"

	"domicile/scim/schema"
)

// newElementMatcher returns a function that reports whether a list element appears in a step's value. Only the
// sub-attributes that identify an element are compared. The matcher uses a map, so matching two long lists takes linear
// time.
func newElementMatcher(a *schema.Attribute, value any) func(element any) bool {
	given, _ := value.([]any)
	nameSets := map[string][]string{} // distinct sets of identifying sub-attribute names, keyed by the joined names
	keys := map[string]bool{}
	for _, g := range given {
		names := identifyingSubAttributes(a, g)
		nameSets[strings.Join(names, " ")] = names
		keys[identityKey(a, names, g)] = true
	}
	return func(element any) bool {
		for _, names := range nameSets {
			if keys[identityKey(a, names, element)] {
				return true
			}
		}
		return false
	}
}

// identifyingSubAttributes returns the names of the sub-attributes that identify the given element, in schema order. The
// descriptive sub-attributes (primary, display and $ref) may have changed since the client read them. They are
// therefore used only if the element has no other sub-attributes.
func identifyingSubAttributes(a *schema.Attribute, given any) []string {
	o, _ := given.(schema.Object)
	var names, descriptive []string
	for i := range a.SubAttributes {
		switch name := a.SubAttributes[i].Name; {
		case o[name] == nil:
		case name == "primary" || name == "display" || name == "$ref":
			descriptive = append(descriptive, name)
		default:
			names = append(names, name)
		}
	}
	if names == nil {
		return descriptive
	}
	return names
}

// matchesValue reports whether the value given in a remove operation matches the current value.
func matchesValue(a *schema.Attribute, given, current any) bool {
	names := identifyingSubAttributes(a, given)
	return current != nil && identityKey(a, names, given) == identityKey(a, names, current)
}

// identityKey builds a comparison key from the named sub-attributes of an element. Two elements get the same key if
// those sub-attributes are equal. Each sub-attribute is compared according to its caseExact setting.
func identityKey(a *schema.Attribute, names []string, element any) string {
	o, isObject := element.(schema.Object)
	if !isObject {
		return schema.ValueKey(a, element)
	}
	key := strings.Join(names, " ")
	for _, name := range names {
		v := o[name]
		if name == "primary" {
			v = schema.IsPrimary(o) // a missing "primary" means false
		}
		key += "\x00" + schema.ValueKey(a.SubAttribute(name), v)
	}
	return key
}
