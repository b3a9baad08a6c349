package schema

import "reflect"

// findImmutableAttributes returns references to the immutable attributes and sub-attributes of a schema. Sub-attributes of
// multi-valued attributes are excluded, because list elements are replaced rather than modified.
func findImmutableAttributes(s *Schema) []Ref {
	var refs []Ref
	for i := range s.Attributes {
		a := &s.Attributes[i]
		if a.Mutability == Immutable {
			refs = append(refs, Ref{URN: s.ID, Attr: a})
			continue
		}
		for j := range a.SubAttributes {
			if sub := &a.SubAttributes[j]; sub.Mutability == Immutable && !a.MultiValued {
				refs = append(refs, Ref{URN: s.ID, Attr: a, Sub: sub})
			}
		}
	}
	return refs
}

// CheckImmutable compares a resource before and after an update. It returns a mutability error if the value of an
// immutable attribute has changed (RFC 7643 §2.2). Setting the attribute for the first time is allowed.
func CheckImmutable(rt *ResourceType, before, after Object) error {
	for _, ref := range rt.immutable {
		old := ref.getValue(before)
		if old != nil && !reflect.DeepEqual(old, ref.getValue(after)) {
			return NewError(Mutability, ref.String(), "%s is immutable and already has a value", ref)
		}
	}
	return nil
}

// PreserveImmutable fills in the immutable values that the new resource omits, using the values from the old resource.
// As a result, a PUT from a client that does not know these attributes leaves them unchanged (RFC 7644 §3.5.1). The new
// resource is modified in place, including its "schemas" attribute.
func PreserveImmutable(rt *ResourceType, before, after Object) {
	for _, ref := range rt.immutable {
		if old := ref.getValue(before); old != nil && ref.getValue(after) == nil {
			ref.setValue(after, old)
		}
	}
	if rt.immutable != nil {
		after["schemas"] = SchemasInUse(rt, after)
	}
}

// getValue returns the value of the referenced attribute or sub-attribute in the resource o.
func (r Ref) getValue(o Object) any {
	if r.URN != "" {
		o, _ = o[r.URN].(Object)
	}
	v := o[r.Attr.Name]
	if r.Sub == nil {
		return v
	}
	inner, _ := v.(Object)
	return inner[r.Sub.Name]
}

func (r Ref) setValue(o Object, v any) {
	if r.URN != "" {
		o = ensureObject(o, r.URN)
	}
	if r.Sub == nil {
		o[r.Attr.Name] = v
		return
	}
	ensureObject(o, r.Attr.Name)[r.Sub.Name] = v
}
