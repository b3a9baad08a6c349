package scim

import (
	"net/url"
	"slices"
	"strings"

	"domicile/scim/schema"
)

// findChangedAttributes returns the names of the attributes that differ between a record and its new document, excluding
// members. Extension attributes are prefixed with their schema URN.
func findChangedAttributes(rt *schema.ResourceType, current record, next schema.Object) ([]string, error) {
	before, err := current.decode(rt)
	if err != nil {
		return nil, err
	}
	names := diffKeys("", before, next, func(name string) bool {
		a := rt.Attribute(name)
		return name != "schemas" && (a == nil || a.IsStored())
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

// diffKeys returns the keys whose values differ between two objects, sorted and with the given prefix. It considers
// only the keys for which the callback returns true.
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

// formatForSyncLog formats the query for the sync log, with one unescaped name=value pair per line.
func (q *Query) formatForSyncLog() string {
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

// queryStringFromLog converts the output of formatForSyncLog back to a URL query string.
func queryStringFromLog(text string) string {
	query := make(url.Values)
	for line := range strings.SplitSeq(text, "\n") {
		if name, value, ok := strings.Cut(line, "="); ok {
			query.Set(name, value)
		}
	}
	return query.Encode()
}
