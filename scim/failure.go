package scim

import (
	"encoding/json"
	"strings"

	"domicile/fsm/directory"
	"domicile/scim/schema"
)

// recordFailure adds a rejected or failed request to the sync log. It skips errors that are unrelated to the request's
// content (401, 429 and 503). It also skips a 404 for a GET, because identity providers use GET to check whether a
// resource exists.
func (r *request) recordFailure(err error) {
	if r.Recorder == nil {
		return
	}
	scimErr := ToError(err)
	switch scimErr.Status {
	case statusUnauthorized, statusTooMany, statusUnavailable:
		return
	case statusNotFound:
		if r.note.Method == directory.SyncGet {
			return
		}
	}
	r.Recorder.Add(r.Organization, r.newSyncRowForFailure(scimErr))
}

// newSyncRow returns the sync log row for a request that did not write to the ledger.
func (r *request) newSyncRow() directory.SyncRow {
	return directory.SyncRow{
		At:       r.now(),
		Actor:    r.actorName(),
		Resource: r.kind.String(),
		ID:       r.subjectID(),
		Name:     r.name,
		SyncNote: r.note,
	}
}

// subjectID returns the ID under which the sync log lists the request's user or group. A user's SCIM ID would not do, because that
// of a reused record is also the ID of the former person's user.
func (r *request) subjectID() directory.ResourceID {
	if r.kind == Users && r.lastOrganization != nil {
		if id, ok := r.lastOrganization.ResolveSCIMID(false, r.id); ok {
			return id
		}
	}
	return directory.ResourceID(r.id)
}

// newSyncRowForFailure returns the sync log row for a failed request. The row must not contain the value of a secret attribute.
func (r *request) newSyncRowForFailure(scimErr *Error) directory.SyncRow {
	t := r.currentTypes()
	row := r.newSyncRow()
	row.Status, row.ScimType, row.Detail = scimErr.Status, scimErr.ScimType, t.redactDetail(scimErr.Detail)
	if r.note.Method == directory.SyncGet && t.mentionsSecret(r.note.Operations) {
		row.Operations = ""
	}
	row.Changes = nil // nothing changed
	body := r.body.decodeForLog()
	if o, ok := body.(schema.Object); ok && row.Name == "" && r.kind < kinds {
		row.Name, _ = getField(o, nameAttribute(r.kind)).(string)
	}
	if r.kind == Users {
		row.Name = toErasableName(directory.TrimSpace(row.Name))
	}
	if scimErr.Status == statusNotFound {
		r.nameHiddenUser(&row)
	}
	if user, ok := r.findStillActiveUser(); ok {
		row.ID = user.ID
		row.Name = user.UserName
		row.Detail = directory.NotDeactivated + row.Detail
	}
	row.Document = t.encodeRedactedJSON(body)
	return row
}

// toErasableName case-folds a user name that an erasure could otherwise miss. The ledger knows each user's folded name, but can itself
// fold only ASCII letters.
func toErasableName(name string) string {
	if key := directory.Fold(name); key != directory.LowerASCII(name) {
		return key
	}
	return name
}

// nameHiddenUser tells the owners why a user whom they know was not found. The response says only that the ID does not exist, because
// an identity provider must not learn about other users.
func (r *request) nameHiddenUser(row *directory.SyncRow) {
	o := r.lastOrganization
	if r.kind != Users || o == nil {
		return
	}
	if found, isVisible := findRecord(o, Users, r.id); found.user != nil && !isVisible {
		row.ID, row.Name = found.user.ID, found.user.UserName
		row.Detail = "this user is managed manually, so the identity provider cannot change or deactivate them"
	} else if deleted, ok := o.DeletedUser(row.ID); ok {
		row.Name, row.Detail = deleted.User.UserName, "this user was deleted"
	}
}

// redactDetail removes all quoted values from an error detail if the detail mentions a secret attribute.
func (t *resourceTypes) redactDetail(text string) string {
	first := strings.IndexByte(text, '"')
	last := strings.LastIndexByte(text, '"')
	if first < 0 || last == first || !t.mentionsSecret(text) {
		return text
	}
	return text[:first] + `"…"` + text[last+1:]
}

// maxRedactBytes is the size of the largest request body that is decoded and redacted for the sync log. A larger body
// would be too large to store anyway.
const maxRedactBytes = 2 * directory.MaxSyncDocument

// decodeForLog returns the body as a JSON value, or nil if it is empty, invalid or too large for the sync log.
func (r requestBody) decodeForLog() any {
	if r.decoded {
		return r.value
	}
	if len(r.raw) == 0 || len(r.raw) > maxRedactBytes {
		return nil
	}
	v, err := schema.DecodeJSON(r.raw)
	if err != nil {
		return nil
	}
	return v
}

// encodeRedactedJSON encodes a request body for the sync log, without the values of secret attributes. It returns "" if there
// is no body or the result is too large.
func (t *resourceTypes) encodeRedactedJSON(v any) string {
	if v == nil {
		return ""
	}
	text, err := json.Marshal(t.redact(v))
	if err != nil || len(text) > directory.MaxSyncDocument {
		return ""
	}
	return string(text)
}

// redactedValue is the placeholder for the value of a secret attribute.
const redactedValue = "(not kept)"

// redact returns a copy of a JSON value with all secret values replaced by a placeholder. It looks for secret
// attributes in object keys, in PATCH operations, and inside strings that contain JSON.
func (t *resourceTypes) redact(v any) any {
	switch v := v.(type) {
	case schema.Object:
		path, _ := getField(v, "path").(string)
		out := make(schema.Object, len(v))
		for key, value := range v {
			if t.mentionsSecret(key) || strings.EqualFold(key, "value") && t.mentionsSecret(path) {
				out[key] = redactedValue
			} else {
				out[key] = t.redact(value)
			}
		}
		return out
	case []any:
		list := make([]any, len(v))
		for i := range v {
			list[i] = t.redact(v[i])
		}
		return list
	case string:
		if strings.ContainsAny(v, `{["`) && t.mentionsSecret(v) {
			return redactedValue
		}
	}
	return v
}

// RecordRejection adds a sync log entry for a request that the HTTP layer rejected without calling the engine. It
// returns err unchanged. The path is relative to the base URL, such as /Users/1.
func (e *Engine) RecordRejection(a Actor, method, path string, err error) error {
	m, ok := directory.ParseSyncMethod(method)
	if !ok {
		m = directory.SyncGet // HEAD is logged as GET
	}
	kind, id, pathErr := splitPath(path)
	if pathErr != nil {
		kind, id = kinds, ""
	}
	if id == searchPath {
		m, id = directory.SyncGet, ""
	}
	r := e.newRequest(a, m, "", kind)
	r.id = id
	r.recordOutcome(&Response{}, err)
	return err
}

// searchPath is the last segment of POST /.search (RFC 7644 §3.4.3).
const searchPath = ".search"
