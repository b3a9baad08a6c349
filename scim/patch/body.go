package patch

import (
	"maps"
	"strings"

	"domicile/scim/schema"
)

// Read reads the body of a POST or PUT: schema.Read for what is named as an
// attribute, and for names that lead below one, such as name.givenName, what an
// add without path makes of them. v is what schema.DecodeJSON gave.
func Read(rt *schema.ResourceType, v any, d schema.Dialect) (schema.Object, []schema.QuirkUse, error) {
	paths := schema.Object{}
	if body, ok := v.(schema.Object); ok {
		v = extractPaths(rt, nil, body, paths)
	}
	o, quirks, err := schema.Read(rt, v, d)
	if err != nil || len(paths) == 0 {
		return o, quirks, err
	}
	c := newCompiler(rt, d)
	c.reader.Quirks = quirks
	if err := c.compileWithoutPath(add, nil, paths); err != nil {
		return nil, c.reader.Quirks, err
	}
	change, err := c.document().Apply(o)
	if err != nil {
		return nil, c.reader.Quirks, err
	}
	if len(change.Members.Add) > 0 {
		members, _ := change.Attributes["members"].([]any)
		for _, m := range change.Members.Add {
			members = append(members, memberToObject(m))
		}
		change.Attributes["members"] = members
	}
	return change.Attributes, change.Quirks, nil
}

// extractPaths returns a body, or what stands in it under the URN of a schema,
// without the keys that lead below an attribute. Those are put into paths. The
// body itself is left as it is, since it may be read again.
func extractPaths(rt *schema.ResourceType, within *schema.Schema, body, paths schema.Object) schema.Object {
	rest, cloned := body, false
	cloneOnce := func() {
		if !cloned {
			rest, cloned = maps.Clone(body), true
		}
	}
	for key, v := range body {
		if !strings.ContainsAny(key, ":.[") {
			continue
		}
		lenient, countBefore := schema.Lenience{Dialect: schema.Interop()}, len(paths)
		path, ref, known := lenient.ResolveKey(rt, within, key)
		inner, nested := v.(schema.Object)
		switch {
		case !known:
		case ref.Attr == nil && nested:
			if remaining := extractPaths(rt, rt.Schema(ref.URN), inner, paths); len(paths) > countBefore {
				cloneOnce()
				rest[key] = remaining
			}
		case ref.Sub != nil || strings.Contains(path, "["):
			cloneOnce()
			delete(rest, key)
			paths[path] = v
		}
	}
	return rest
}
