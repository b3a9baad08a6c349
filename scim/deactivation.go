package scim

import (
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/scim/schema"
)

// leftActive returns the active user whom a failed request would have deactivated or deleted. A request is rejected as a whole
// (RFC 7644 §3.5.2), so any other mistake in it leaves that user with access.
func (r *request) leftActive() (*directory.User, bool) {
	if r.kind != Users || r.seen == nil {
		return nil, false
	}
	current, ok := find(r.seen, Users, r.id)
	if !ok || !current.user.Active {
		return nil, false
	}
	body := r.body.value
	if !r.body.decoded && len(r.body.raw) > 0 {
		body, _ = schema.DecodeJSON(r.body.raw)
	}
	return current.user, r.note.Method == directory.SyncDelete || deactivates(body)
}

// deactivates reports whether the body of a PUT or PATCH sets active to false. The body is invalid, so it cannot be compiled; this
// accepts the spellings of all dialects.
func deactivates(v any) bool {
	switch v := v.(type) {
	case []any:
		return slices.ContainsFunc(v, deactivates)
	case schema.Object:
		if path, _ := get(v, "path").(string); path != "" && !strings.EqualFold(path, schema.UserURN) {
			return namesActive(path) && isFalse(get(v, "value"))
		}
		for key, value := range v {
			nested := strings.EqualFold(key, "Operations") || strings.EqualFold(key, "value") || strings.EqualFold(key, schema.UserURN)
			if namesActive(key) && isFalse(value) || nested && deactivates(value) {
				return true
			}
		}
	}
	return false
}

func namesActive(path string) bool {
	return strings.EqualFold(path, "active") || strings.EqualFold(path, schema.UserURN+":active")
}

// isFalse accepts false as a boolean or a string, also wrapped in a list or an object.
func isFalse(v any) bool {
	switch v := v.(type) {
	case bool:
		return !v
	case string:
		value, ok := schema.BooleanText(v)
		return ok && !value
	case []any:
		return slices.ContainsFunc(v, isFalse)
	case schema.Object:
		return isFalse(get(v, "value")) || isFalse(get(v, "active"))
	}
	return false
}
