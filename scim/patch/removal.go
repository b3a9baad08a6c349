package patch

import (
	"strings"

	"domicile/scim/schema"
)

// newElementMatcher tells which elements agree with one of the given ones in everything that
// one says to identify it. The given ones are looked up by what they say, so that
// long lists cost no more than their length.
func newElementMatcher(a *schema.Attribute, value any) func(element any) bool {
	given, _ := value.([]any)
	nameSets := map[string][]string{} // by the key of names
	keys := map[string]bool{}
	for _, g := range given {
		names := identifyingNames(a, g)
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

// identifyingNames are the sub-attributes that say which value is meant, in order. What
// only describes it may have changed since the client learned it, and counts where
// nothing else is said.
func identifyingNames(a *schema.Attribute, given any) []string {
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

// matchesValue reports whether a removal that names a value means the one that is there.
func matchesValue(a *schema.Attribute, given, current any) bool {
	names := identifyingNames(a, given)
	return current != nil && identityKey(a, names, given) == identityKey(a, names, current)
}

// identityKey is equal for elements that agree in some sub-attributes, under the
// letter case rule of each.
func identityKey(a *schema.Attribute, names []string, element any) string {
	o, isObject := element.(schema.Object)
	if !isObject {
		return schema.ValueKey(a, element)
	}
	key := strings.Join(names, " ")
	for _, name := range names {
		v := o[name]
		if name == "primary" {
			v = schema.IsPrimary(o) // who does not say is not
		}
		key += "\x00" + schema.ValueKey(a.Sub(name), v)
	}
	return key
}
