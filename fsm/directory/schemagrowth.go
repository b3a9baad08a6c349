package directory

import (
	"iter"
	"strings"
)

// schemaFacets are the properties of an attribute that give its stored values their meaning.
var schemaFacets = []string{"type", "multiValued", "mutability", "caseExact"}

// SchemaGrows returns an error unless next has every attribute of old, with the same facets. Both are canonical schema documents. They
// are compared as text, because the ledger must not depend on how a Go release parses JSON.
func SchemaGrows(old, next string) *Error {
	if name, lost := lostAttribute(old, next, "attributes"); lost {
		return Errorf(KindConflict, "", "a schema only grows: attribute %s must stay as it is, since values of it may be stored", Cut(name, maxURNLength))
	}
	return nil
}

// lostAttribute compares the attribute lists with the given name in two JSON objects.
func lostAttribute(old, next, list string) (name string, lost bool) {
	kept := make(map[string]string)
	for attribute := range objects(below(next, []string{list})) {
		kept[below(attribute, []string{"name"})] = attribute
	}
	for was := range objects(below(old, []string{list})) {
		quoted := below(was, []string{"name"})
		name = strings.Trim(quoted, `"`)
		is, ok := kept[quoted]
		for _, facet := range schemaFacets {
			ok = ok && below(was, []string{facet}) == below(is, []string{facet})
		}
		if !ok {
			return name, true
		}
		if sub, lost := lostAttribute(was, is, "subAttributes"); lost {
			return name + "." + sub, true
		}
	}
	return "", false
}

// objects iterates over a JSON array of objects that has no spaces between its tokens.
func objects(array string) iter.Seq[string] {
	return func(yield func(string) bool) {
		rest, ok := strings.CutPrefix(strings.TrimSuffix(array, "]"), "[")
		for ok && strings.HasPrefix(rest, "{") {
			end := valueEnd(rest, 0)
			if !yield(rest[:end]) {
				return
			}
			rest, ok = strings.CutPrefix(rest[end:], ",")
		}
	}
}
