package patch

import (
	"maps"
	"slices"
	"strings"

	"domicile/scim/schema"
)

// Change is the result of applying a PATCH document to one resource.
type Change struct {
	// Attributes is the complete updated resource, without its members.
	Attributes schema.Object
	Members    MembersChange
	// Quirks lists the deviations from the RFCs that were tolerated.
	Quirks []schema.QuirkUse
}

// Compile parses a PATCH body and applies it to the current resource. It combines ParseDocument and Document.Apply.
func Compile(rt *schema.ResourceType, body []byte, current schema.Object, d schema.Dialect) (*Change, error) {
	doc, err := ParseDocument(rt, body, d)
	if err != nil {
		return nil, err
	}
	return doc.Apply(current)
}

// Quirks returns the deviations from the RFCs that were tolerated while the document was parsed.
func (doc *Document) Quirks() []schema.QuirkUse { return doc.quirks }

// Apply performs the operations, in order, on a copy of the current resource. The resource must be in the form that
// schema.Decode returns. The original is never modified, even if an operation fails.
func (doc *Document) Apply(current schema.Object) (*Change, error) {
	return doc.ApplyWithin(new(Budget), current)
}

// ApplyWithin is like Apply for a document that shares its budget, such as an operation of a bulk request.
func (doc *Document) ApplyWithin(budget *Budget, current schema.Object) (*Change, error) {
	e := resourceEditor{
		Lenience: schema.Lenience{Dialect: doc.dialect, Quirks: slices.Clone(doc.quirks)},
		o:        schema.Clone(current),
		rt:       doc.rt,
		budget:   budget,
		lists:    map[*schema.Attribute]*valueList{},
	}
	var members membersChangeBuilder
	for _, s := range doc.steps {
		if s.path.Attr != nil && s.path.Attr.Linked {
			members.apply(s)
			continue
		}
		if err := e.apply(s); err != nil {
			return nil, err
		}
	}
	e.pruneEmpty(doc.steps)
	if err := schema.CheckRequired(doc.rt, e.o); err != nil {
		return nil, err
	}
	if err := schema.CheckImmutable(doc.rt, current, e.o); err != nil {
		return nil, err
	}
	e.o["schemas"] = schema.SchemasInUse(doc.rt, e.o)
	return &Change{Attributes: e.o, Members: members.build(), Quirks: e.Quirks}, nil
}

// resourceEditor applies steps to a resource, modifying it in place.
type resourceEditor struct {
	schema.Lenience
	rt     *schema.ResourceType
	o      schema.Object
	budget *Budget
	lists  map[*schema.Attribute]*valueList // the multi-valued attributes that steps have used
}

func (e *resourceEditor) apply(s step) error {
	switch {
	case s.path.Attr == nil:
		delete(e.o, s.path.URN)
		return nil
	case s.path.Attr.Name == "schemas" && s.path.URN == "":
		e.removeExtensionsExcept(s.urns)
		return nil
	case s.verb == add && !s.hasValue:
		return nil // adding null has no effect
	}
	parent := e.parentObject(s.path.URN)
	var err error
	switch {
	case s.path.Attr.MultiValued:
		err = e.applyMultiValued(parent, s)
	case s.path.Sub != nil:
		err = e.applySubAttribute(parent, s)
	default:
		applySingleValued(parent, s)
	}
	return err
}

// pruneEmpty removes list elements and extensions that the steps left empty. It runs only after the last step, because
// one step may clear an email address and the next step may set it again.
func (e *resourceEditor) pruneEmpty(steps []step) {
	for _, s := range steps {
		a := s.path.Attr
		if a == nil || a.Linked {
			continue
		}
		parent := e.parentObject(s.path.URN)
		if list, ok := parent[a.Name].([]any); ok && e.lists[a] != nil {
			delete(e.lists, a) // Each list is pruned once.
			if list = slices.DeleteFunc(list, a.IsEmpty); len(list) == 0 {
				delete(parent, a.Name)
			} else {
				parent[a.Name] = list
			}
		}
		if len(parent) == 0 {
			delete(e.o, s.path.URN)
		}
	}
}

// parentObject returns the object that holds a schema's attributes. If urn is empty, it returns the resource itself.
// Otherwise it returns the extension's object, creating it if necessary.
func (e *resourceEditor) parentObject(urn string) schema.Object {
	if urn == "" {
		return e.o
	}
	ext, ok := e.o[urn].(schema.Object)
	if !ok {
		ext = schema.Object{}
		e.o[urn] = ext
	}
	return ext
}

func (e *resourceEditor) removeExtensionsExcept(urns []string) {
	for _, ext := range e.rt.Extensions {
		keep := false
		for _, urn := range urns {
			keep = keep || urn == ext.Schema.ID
		}
		if !keep {
			delete(e.o, ext.Schema.ID)
		}
	}
}

// applySingleValued sets, merges or clears a single-valued attribute.
func applySingleValued(parent schema.Object, s step) {
	name := s.path.Attr.Name
	update, isComplex := s.value.(schema.Object)
	switch {
	case s.verb == remove && s.hasValue && !matchesValue(s.path.Attr, s.value, parent[name]):
	case s.verb == remove || s.value == nil:
		delete(parent, name)
	case isComplex:
		merged, _ := parent[name].(schema.Object)
		if merged = mergeComplexValue(merged, update); len(merged) == 0 {
			delete(parent, name)
		} else {
			parent[name] = merged
		}
	default:
		parent[name] = s.value
	}
}

// applySubAttribute sets or clears a sub-attribute of a single-valued complex attribute.
func (e *resourceEditor) applySubAttribute(parent schema.Object, s step) error {
	name := s.path.Attr.Name
	old, _ := parent[name].(schema.Object)
	if err := e.spendOnSubAttribute(old, s); err != nil {
		return err
	}
	merged := s.applyToComplexValue(old)
	if len(merged) == 0 {
		delete(parent, name)
	} else {
		parent[name] = merged
	}
	return nil
}

// spendOnSubAttribute counts a step's pass over a multi-valued sub-attribute, which only custom schemas have.
func (e *resourceEditor) spendOnSubAttribute(old schema.Object, s step) error {
	list, _ := old[s.path.Sub.Name].([]any)
	return e.budget.spendOnElements(len(list), 1)
}

// applyToComplexValue applies the step to a sub-attribute of a complex value, and returns the updated value.
func (s *step) applyToComplexValue(old schema.Object) schema.Object {
	name, value := s.path.Sub.Name, s.value
	existing, isList := old[name].([]any)
	switch {
	case isList && s.hasValue && s.verb != replace:
		value = s.applyToList(existing)
	case s.verb == remove && s.hasValue && !matchesValue(s.path.Sub, s.value, old[name]):
		return old
	case s.verb == remove:
		value = nil
	}
	return mergeComplexValue(old, schema.Object{name: value})
}

// applyToList adds or removes the step's values in a multi-valued sub-attribute. It returns the new list, or nil if the
// list is empty.
func (s *step) applyToList(list []any) any {
	a := s.path.Sub
	if list = slices.Clone(list); s.verb == add {
		list, _ = schema.Dedupe(a, append(list, cloneElements(s.value)...))
	} else {
		list = slices.DeleteFunc(list, newElementMatcher(a, s.value))
	}
	if len(list) == 0 {
		return nil
	}
	return list
}

// mergeComplexValue returns a copy of a complex value with the updated sub-attributes applied. A nil entry in the
// update clears the sub-attribute.
//
// mergeComplexValue keeps "value" and "$ref" consistent. Setting a new "value" drops the old "$ref". Pointing "$ref" to
// a different resource drops the old "value".
func mergeComplexValue(old, update schema.Object) schema.Object {
	merged := make(schema.Object, len(old)+len(update))
	maps.Copy(merged, old)
	if v, given := update["value"]; given && !schema.Equal(v, old["value"]) {
		delete(merged, "$ref")
	} else if ref, _ := update["$ref"].(string); !given && ref != "" &&
		!strings.HasSuffix(ref, schema.GetString(old, "value")) {
		delete(merged, "value")
	}
	for k, v := range update {
		if v == nil {
			delete(merged, k)
		} else {
			merged[k] = v
		}
	}
	return merged
}
