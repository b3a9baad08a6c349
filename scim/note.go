package scim

import (
	"net/url"
	"slices"
	"strings"

	"domicile/scim/schema"
)

// changedAttributes names the attributes in which a record and its next document differ, but for members; those of an extension with
// its URN before.
func changedAttributes(rt *schema.ResourceType, current record, next schema.Object) ([]string, error) {
	before, err := current.decode(rt)
	if err != nil {
		return nil, err
	}
	names := diffKeys("", before, next, func(name string) bool {
		a := rt.Attribute(name)
		return name != "schemas" && (a == nil || a.Stored())
	})
	names = slices.DeleteFunc(names, func(name string) bool { return rt.Extension(name) != nil })
	for _, extension := range rt.Extensions {
		urn := extension.Schema.ID
		old, _ := before[urn].(schema.Object)
		updated, _ := next[urn].(schema.Object)
		names = append(names, diffKeys(urn+":", old, updated, func(string) bool { return true })...)
	}
	return names, nil
}

// diffKeys lists the keys whose values differ, sorted.
func diffKeys(prefix string, a, b schema.Object, include func(name string) bool) []string {
	var names []string
	for name, v := range a {
		if !schema.Equal(v, b[name]) && include(name) {
			names = append(names, prefix+name)
		}
	}
	for name := range b {
		if _, inA := a[name]; !inA && include(name) {
			names = append(names, prefix+name)
		}
	}
	slices.SortFunc(names, strings.Compare)
	return names
}

// syncLogText is a question as the sync log keeps it: one name=value a line, without escapes.
func (q *Query) syncLogText() string {
	var lines []string
	for _, p := range [...]struct{ name, value string }{
		{"filter", q.Filter}, {"sortBy", q.SortBy}, {"sortOrder", q.SortOrder}, {"cursor", q.Cursor},
	} {
		if p.value != "" {
			lines = append(lines, p.name+"="+p.value)
		}
	}
	return strings.Join(lines, "\n")
}

// queryStringFromLog makes a query string of what asked gave.
func queryStringFromLog(text string) string {
	query := make(url.Values)
	for line := range strings.SplitSeq(text, "\n") {
		if name, value, ok := strings.Cut(line, "="); ok {
			query.Set(name, value)
		}
	}
	return query.Encode()
}
