package schema

import "cmp"

// This file implements a fast path for values that are already in canonical form, as most are. A Reader can use such
// values without copying them or building attribute paths for error messages.

// canUseAsIs reports whether v can be used without conversion. PATCH values are always copied, because they are
// modified later.
func (r *Reader) canUseAsIs(a *Attribute, v any) bool { return !r.Partial && a.isCanonical(v) }

// isCanonical reports whether a Reader would return v unchanged, without using any quirk. For a multi-valued attribute,
// v is one element.
func (a *Attribute) isCanonical(v any) bool {
	switch v := v.(type) {
	case string:
		return (a.Type == TypeString || a.Type == TypeReference) && v != "" && len(v) <= MaxText
	case bool:
		return a.Type == TypeBoolean
	case Object:
		for name, inner := range v {
			sub := findByExactName(a.SubAttributes, name)
			if sub == nil || sub.MultiValued || sub.Mutability == ReadOnly || !sub.isCanonical(inner) {
				return false
			}
			if text, _ := inner.(string); text != "" && text[0] == '{' {
				// Use the slow path, because the string may contain embedded JSON (see unwrapEmbeddedObject).
				return false
			}
		}
		return a.Type == TypeComplex && len(v) > 0
	}
	return false
}

// trySetCanonical is the fast path for setting a single-valued attribute. It succeeds only if the name and value are
// already canonical and the attribute has not been set under another spelling. It reports whether it set the attribute.
func (p *resourceParser) trySetCanonical(o Object, in *Schema, key string, v any) bool {
	in = cmp.Or(in, p.rt.Core)
	a := findByExactName(in.Attributes, key)
	if a == nil || a.MultiValued || !a.IsStored() || !p.canUseAsIs(a, v) {
		return false
	}
	if in != p.rt.Core {
		o = ensureObject(o, in.ID)
	}
	if _, repeated := o[key]; repeated {
		return false
	}
	o[key] = v
	return true
}
