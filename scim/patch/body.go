package patch

import (
	"maps"
	"strings"

	"domicile/scim/schema"
)

// ReadResource parses a POST or PUT body that was decoded by schema.DecodeJSON. It first passes the plain attributes to
// schema.Read. Entries whose keys are paths, such as name.givenName, are then applied like a PATCH "add" operation.
func ReadResource(rt *schema.ResourceType, v any, d schema.Dialect) (schema.Object, []schema.QuirkUse, error) {
	paths := schema.Object{}
	if body, ok := v.(schema.Object); ok {
		v = extractPathEntries(rt, nil, body, paths)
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
	change, err := c.buildDocument().Apply(o)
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

// extractPathEntries finds the body's entries whose keys are attribute paths, such as name.givenName. It copies them to
// the paths object and returns an object with the remaining entries. The body is not modified, because it may be read
// again. If the body is nested under a schema URN, the caller must pass that schema.
func extractPathEntries(rt *schema.ResourceType, within *schema.Schema, body, paths schema.Object) schema.Object {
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
			if remaining := extractPathEntries(rt, rt.Schema(ref.URN), inner, paths); len(paths) > countBefore {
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
