package directory

import (
	"iter"
	"strings"
)

// schemaFacets lists the properties of an attribute that determine how its stored values are interpreted.
var schemaFacets = []string{"type", "multiValued", "mutability", "caseExact"}

// ValidateSchemaChange returns an error if the new schema removes an existing attribute or changes any of that
// attribute's schemaFacets. Both arguments are canonical schema documents. They are compared as text, because the
// ledger must not depend on how a Go release parses JSON.
func ValidateSchemaChange(old, next string) *Error {
	if name, found := findIncompatibleAttribute(old, next, "attributes"); found {
		return Errorf(KindConflict, "",
			"cannot change or remove attribute %s because users or groups may have values for it. You can only add attributes to a schema", Truncate(name, maxURNLength))
	}
	return nil
}

// findIncompatibleAttribute compares two versions of a schema object. It returns the first attribute that was removed
// or whose schemaFacets changed. The attributes are read from the JSON array with the given name.
func findIncompatibleAttribute(old, next, list string) (name string, found bool) {
	nextByName := make(map[string]string)
	for attribute := range jsonObjects(jsonValueAt(next, []string{list})) {
		nextByName[jsonValueAt(attribute, []string{"name"})] = attribute
	}
	for oldAttr := range jsonObjects(jsonValueAt(old, []string{list})) {
		quoted := jsonValueAt(oldAttr, []string{"name"})
		name = strings.Trim(quoted, `"`)
		nextAttr, ok := nextByName[quoted]
		for _, facet := range schemaFacets {
			ok = ok && jsonValueAt(oldAttr, []string{facet}) == jsonValueAt(nextAttr, []string{facet})
		}
		if !ok {
			return name, true
		}
		if sub, found := findIncompatibleAttribute(oldAttr, nextAttr, "subAttributes"); found {
			return name + "." + sub, true
		}
	}
	return "", false
}

// jsonObjects returns an iterator over the objects in a JSON array. The array must have no white space between its
// tokens.
func jsonObjects(array string) iter.Seq[string] {
	return func(yield func(string) bool) {
		rest, ok := strings.CutPrefix(strings.TrimSuffix(array, "]"), "[")
		for ok && strings.HasPrefix(rest, "{") {
			end := findJSONValueEnd(rest, 0)
			if !yield(rest[:end]) {
				return
			}
			rest, ok = strings.CutPrefix(rest[end:], ",")
		}
	}
}
