package scim

import (
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/scim/schema"
)

// findStillActiveUser returns the user that a failed request tried to deactivate or delete, if that user is still
// active. Requests are all-or-nothing (RFC 7644 §3.5.2), so even an unrelated error leaves the user with access.
func (r *request) findStillActiveUser() (*directory.User, bool) {
	if r.kind != Users || r.lastOrganization == nil {
		return nil, false
	}
	current, ok := findRecord(r.lastOrganization, Users, r.id)
	if !ok || !current.user.IsActiveAtSource() {
		return nil, false
	}
	body := r.body.value
	if !r.body.decoded && len(r.body.raw) > 0 {
		body, _ = schema.DecodeJSON(r.body.raw)
	}
	return current.user, r.note.Method == directory.SyncDelete || isDeactivation(body)
}

// isDeactivation reports whether the body of a PUT or PATCH sets the active attribute to false. It inspects the raw
// JSON, so that it also works on a body that failed validation. It recognizes the syntax of all known SCIM clients.
func isDeactivation(v any) bool {
	switch v := v.(type) {
	case []any:
		return slices.ContainsFunc(v, isDeactivation)
	case schema.Object:
		if path, _ := getField(v, "path").(string); path != "" && !strings.EqualFold(path, schema.UserURN) {
			return isActiveAttributePath(path) && isFalse(getField(v, "value"))
		}
		for key, value := range v {
			nested := strings.EqualFold(key, "Operations") || strings.EqualFold(key, "value") ||
				strings.EqualFold(key, schema.UserURN)
			if isActiveAttributePath(key) && isFalse(value) || nested && isDeactivation(value) {
				return true
			}
		}
	}
	return false
}

func isActiveAttributePath(path string) bool {
	return strings.EqualFold(path, "active") || strings.EqualFold(path, schema.UserURN+":active")
}

// isFalse reports whether v is the boolean false or the string "false". The value may be wrapped in a list or an
// object.
func isFalse(v any) bool {
	switch v := v.(type) {
	case bool:
		return !v
	case string:
		value, ok := schema.ParseBool(v)
		return ok && !value
	case []any:
		return slices.ContainsFunc(v, isFalse)
	case schema.Object:
		return isFalse(getField(v, "value")) || isFalse(getField(v, "active"))
	}
	return false
}
