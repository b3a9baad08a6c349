package schema

import (
	"slices"
	"strings"
)

// Projection selects the attributes of a response, as requested by the "attributes" and "excludedAttributes" parameters
// (RFC 7644 §3.9). The zero value selects all attributes that are returned by default.
type Projection struct {
	rt *ResourceType
	// This field is true if the request has an "attributes" parameter. The response then contains only the named
	// attributes and those that are always returned.
	only  bool
	named []selection
}

// selection is one target of a projection: an attribute, some of its sub-attributes, or an entire schema. For an entire
// schema, the attr field is empty.
type selection struct {
	urn, attr string
	subs      []string
}

// NewProjection compiles the "attributes" and "excludedAttributes" parameters. If both are given, "attributes" takes
// precedence.
//
// Each item may contain several comma-separated names, in any form that ResourceType.Find accepts. Filters are dropped,
// so emails[type eq "work"] is treated as emails. Unknown names are ignored.
func NewProjection(rt *ResourceType, attributes, excluded []string) Projection {
	if names := splitNames(attributes); len(names) > 0 {
		return Projection{rt: rt, only: true, named: resolveSelections(rt, names)}
	}
	return Projection{rt: rt, named: resolveSelections(rt, splitNames(excluded))}
}

// splitNames splits comma-separated lists of attribute names and drops any bracketed filters. Commas inside brackets
// are not separators.
func splitNames(list []string) []string {
	var names []string
	for _, text := range list {
		var name strings.Builder
		depth, quoted := 0, false
		for _, c := range text + "," {
			switch {
			case depth > 0 && c == '"':
				quoted = !quoted
			case quoted:
			case c == '[':
				depth++
			case c == ']' && depth > 0:
				depth--
			case depth > 0:
			case c == ',':
				if n := strings.TrimSpace(name.String()); n != "" {
					names = append(names, n)
				}
				name.Reset()
			default:
				name.WriteRune(c)
			}
		}
	}
	return names
}

func resolveSelections(rt *ResourceType, names []string) []selection {
	var out []selection
	for _, name := range names {
		ref, ok := rt.Find(name)
		if !ok {
			continue
		}
		s := selection{urn: ref.URN}
		if ref.Attr != nil {
			s.attr = ref.Attr.Name
		}
		if ref.Sub != nil {
			s.subs = []string{ref.Sub.Name}
		}
		out = addSelection(out, s)
	}
	return out
}

// addSelection adds s to the list, merging it with any existing selection of the same attribute. Selecting the entire
// attribute overrides a selection of its sub-attributes.
func addSelection(list []selection, s selection) []selection {
	for i := range list {
		existing := &list[i]
		if existing.urn != s.urn || existing.attr != s.attr {
			continue
		}
		if existing.subs == nil || s.subs == nil {
			existing.subs = nil
		} else {
			for _, sub := range s.subs {
				if !slices.Contains(existing.subs, sub) {
					existing.subs = append(existing.subs, sub)
				}
			}
		}
		return list
	}
	return append(list, s)
}

// IncludesAll reports whether the projection leaves resources unchanged. That is the case if the client did not select or
// exclude any attributes, and the resource type has no attributes with returned=request.
func (p Projection) IncludesAll() bool {
	return !p.only && len(p.named) == 0 && (p.rt == nil || !p.rt.onRequest)
}

// Includes reports whether the response contains any part of a common or core attribute, such as members, groups or
// meta. Callers can skip loading attributes that are not included.
func (p Projection) Includes(name string) bool {
	for _, s := range p.named {
		if s.urn == "" && strings.EqualFold(s.attr, name) {
			return p.only || s.subs != nil
		}
	}
	if p.listsSchema(p.rt.Core.ID) && p.rt.Core.Attribute(name) != nil {
		return p.only
	}
	if !p.only {
		return true
	}
	a := p.rt.Attribute(name)
	return a != nil && a.Returned == ReturnedAlways
}

// Apply returns a resource with only the selected attributes of o. It does not modify o, but the result may share
// values with it. The "schemas" attribute still lists the schemas of the complete resource.
func (p Projection) Apply(o Object) Object {
	if p.rt == nil {
		return o
	}
	out := make(Object, len(o))
	for key, v := range o {
		if ext, ok := v.(Object); ok {
			if s := p.rt.Extension(key); s != nil {
				if projected := p.projectExtension(s, ext); len(projected) > 0 {
					out[key] = projected
				}
				continue
			}
		}
		if a := p.rt.Attribute(key); a != nil {
			if projected := p.projectAttribute("", a, v, p.listsSchema(p.rt.Core.ID) &&
				p.rt.Core.Attribute(key) != nil); projected != nil {
				out[key] = projected
			}
		}
	}
	return out
}

// listsSchema reports whether the projection lists the given schema as a whole.
func (p Projection) listsSchema(urn string) bool {
	return slices.ContainsFunc(p.named, func(s selection) bool { return s.urn == urn && s.attr == "" })
}

func (p Projection) projectExtension(s *Schema, ext Object) Object {
	whole := p.listsSchema(s.ID)
	out := make(Object, len(ext))
	for key, v := range ext {
		if a := s.Attribute(key); a != nil {
			if projected := p.projectAttribute(s.ID, a, v, whole); projected != nil {
				out[key] = projected
			}
		}
	}
	return out
}

// projectAttribute returns the selected part of an attribute's value, or nil if nothing is selected. The final argument
// indicates whether the projection lists the attribute's entire schema.
func (p Projection) projectAttribute(urn string, a *Attribute, v any, whole bool) any {
	switch a.Returned {
	case ReturnedNever:
		return nil
	case ReturnedAlways:
		return v
	}
	named, subs := whole, []string(nil)
	for _, sel := range p.named {
		if sel.urn == urn && sel.attr == a.Name {
			named, subs = true, sel.subs
			break
		}
	}
	if whole {
		subs = nil
	}
	switch {
	case !named && (p.only || a.Returned == ReturnedRequest):
		return nil
	case !named || p.only && subs == nil:
		return v
	case subs == nil:
		return nil
	}
	return filterSubAttributes(v, subs, p.only)
}

// filterSubAttributes filters a complex value. If keep is true, it keeps only the named sub-attributes. Otherwise it
// removes them.
func filterSubAttributes(v any, subs []string, keep bool) any {
	switch v := v.(type) {
	case []any:
		list := make([]any, 0, len(v))
		for _, element := range v {
			if filtered := filterSubAttributes(element, subs, keep); filtered != nil {
				list = append(list, filtered)
			}
		}
		if len(list) == 0 {
			return nil
		}
		return list
	case Object:
		out := make(Object, len(v))
		for key, value := range v {
			if slices.Contains(subs, key) == keep {
				out[key] = value
			}
		}
		if len(out) == 0 {
			return nil
		}
		return out
	}
	return v
}
