package schema

import "cmp"

// Most of what clients send is in canonical form already. A Reader takes such values as they are,
// without a copy, and without the paths that only its refusals need.

// canUseAsIs reports whether a value needs no reading. The values of a PATCH are always copied, because
// they are changed afterwards.
func (r *Reader) canUseAsIs(a *Attribute, v any) bool { return !r.Partial && a.isCanonical(v) }

// isCanonical reports whether a Reader would return the same value, or the same element of a
// list, and tolerate nothing on the way.
func (a *Attribute) isCanonical(v any) bool {
	switch v := v.(type) {
	case string:
		return (a.Type == TypeString || a.Type == TypeReference) && v != "" && len(v) <= MaxText
	case bool:
		return a.Type == TypeBoolean
	case Object:
		for name, inner := range v {
			sub := findExact(a.SubAttributes, name)
			if sub == nil || sub.MultiValued || sub.Mutability == ReadOnly || !sub.isCanonical(inner) {
				return false
			}
			if text, _ := inner.(string); text != "" && text[0] == '{' { // see unwrap
				return false
			}
		}
		return a.Type == TypeComplex && len(v) > 0
	}
	return false
}

// putCanonical sets a single-valued attribute, if its name and value need no reading and no other
// spelling has set it before.
func (p *parser) putCanonical(o Object, in *Schema, key string, v any) bool {
	in = cmp.Or(in, p.rt.Core)
	a := findExact(in.Attributes, key)
	if a == nil || a.MultiValued || !a.Stored() || !p.canUseAsIs(a, v) {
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
