package schema

import (
	"maps"
	"slices"
	"strings"
)

// Object is a resource or a complex value, keyed by canonical attribute names. Its values are of type string, bool,
// json.Number, []any or Object. An unassigned attribute has no key, so null and empty lists do not occur (RFC 7643
// §2.5). The attributes of an extension are in an Object under the extension's URN. A group's members are a list of
// Objects under "members".
type Object = map[string]any

// Clone returns a deep copy of o.
func Clone(o Object) Object {
	c := make(Object, len(o))
	for k, v := range o {
		c[k] = cloneValue(v)
	}
	return c
}

func cloneValue(v any) any {
	switch v := v.(type) {
	case Object:
		return Clone(v)
	case []any:
		list := make([]any, len(v))
		for i := range v {
			list[i] = cloneValue(v[i])
		}
		return list
	}
	return v
}

// Equal reports whether two attribute values, or two Objects, are deeply equal.
func Equal(a, b any) bool {
	switch a := a.(type) {
	case Object:
		b, ok := b.(Object)
		return ok && maps.EqualFunc(a, b, Equal)
	case []any:
		b, ok := b.([]any)
		return ok && slices.EqualFunc(a, b, Equal)
	}
	return a == b
}

// Get returns the value at a canonical path such as userName, name.givenName or urn:…:User:manager.value, or nil if
// there is none. It does not descend into lists.
func Get(o Object, path string) any {
	if strings.Contains(path, ":") {
		urn := "" // find the longest matching URN, because URNs may be prefixes of one another
		for key, v := range o {
			if _, ok := v.(Object); ok && len(key) > len(urn) && strings.HasPrefix(path, key+":") {
				urn = key
			}
		}
		if urn == "" {
			return nil
		}
		return Get(o[urn].(Object), path[len(urn)+1:])
	}
	name, rest, dotted := strings.Cut(path, ".")
	if !dotted {
		return o[name]
	}
	inner, _ := o[name].(Object)
	return inner[rest]
}

// GetString returns the string at a canonical path (see Get), or "" if there is none.
func GetString(o Object, path string) string {
	s, _ := Get(o, path).(string)
	return s
}

// GetActive returns the value of the "active" attribute. The second result is false if the client omitted the attribute.
// In that case, a POST creates an active user, and a PUT keeps the user's current status.
func GetActive(o Object) (active, present bool) {
	active, present = o["active"].(bool)
	return active, present
}

// ElementValues returns the "value" of each element of a multi-valued complex attribute such as emails. The primary value
// comes first, and the others keep their order.
func ElementValues(o Object, name string) []string {
	list, _ := o[name].([]any)
	values := make([]string, 0, len(list))
	for _, element := range list {
		e, _ := element.(Object)
		v, ok := e["value"].(string)
		if !ok {
			continue
		}
		values = append(values, v)
		if primary, _ := e["primary"].(bool); primary {
			copy(values[1:], values[:len(values)-1])
			values[0] = v
		}
	}
	return values
}

// Emails returns the user's email addresses, starting with the primary one.
func Emails(o Object) []string { return ElementValues(o, "emails") }

// Member is a group member as sent by a client. It is identified by its ID. The Type and Display fields are not
// verified.
type Member struct {
	ID      string
	Type    string
	Display string
}

// Members returns the members of a group, without duplicate IDs.
func Members(o Object) []Member {
	list, _ := o["members"].([]any)
	members := make([]Member, 0, len(list))
	seen := make(map[string]bool, len(list))
	for _, element := range list {
		e, _ := element.(Object)
		var m Member
		m.ID, _ = e["value"].(string)
		m.Type, _ = e["type"].(string)
		m.Display, _ = e["display"].(string)
		if m.ID == "" || seen[m.ID] {
			continue
		}
		seen[m.ID] = true
		members = append(members, m)
	}
	return members
}

// SchemasInUse returns the URNs of the schemas that a resource uses (RFC 7643 §3). These are the core schema and each
// extension that has a value, in the order defined by the resource type.
func SchemasInUse(rt *ResourceType, o Object) []any {
	urns := []any{rt.Core.ID}
	for _, e := range rt.Extensions {
		if ext, ok := o[e.Schema.ID].(Object); ok && len(ext) > 0 {
			urns = append(urns, e.Schema.ID)
		}
	}
	return urns
}
