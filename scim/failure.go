package scim

import (
	"encoding/json"
	"strings"

	"domicile/fsm/directory"
	"domicile/scim/schema"
)

// recordFailure tells the sync log of a request that was refused or went wrong. What says nothing about the request, and what
// identity providers ask to find out, is left out.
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
	r.Recorder.Add(r.Organization, r.failureRow(scimErr))
}

// syncRow is what the sync log tells of a request without a write.
func (r *request) syncRow() directory.SyncRow {
	return directory.SyncRow{
		At: r.now(), Actor: r.actorName(), Resource: r.kind.String(), ID: directory.ResourceID(r.id), Name: r.name, SyncNote: r.note,
	}
}

// failureRow is the row of a fault. Nothing of it may hold the value of an attribute that is never shown.
func (r *request) failureRow(scimErr *Error) directory.SyncRow {
	t := r.lastTypes
	if t == nil {
		t = r.sharedState.types.standard
	}
	row := r.syncRow()
	row.Status, row.ScimType, row.Detail = scimErr.Status, scimErr.ScimType, t.redactDetail(scimErr.Detail)
	if r.note.Method == directory.SyncGet && t.mentionsSecret(r.note.Operations) {
		row.Operations = ""
	}
	row.Changes = nil // nothing changed
	body := r.body.decodeForLog()
	if o, ok := body.(schema.Object); ok && row.Name == "" && r.kind < kinds {
		row.Name, _ = getMember(o, nameAttribute(r.kind)).(string)
	}
	if user, ok := r.userLeftActive(); ok {
		row.ID, row.Name, row.Detail = user.ID, user.UserName, directory.NotDeactivated+row.Detail
	}
	row.Document = t.redactedJSON(body)
	return row
}

// redactDetail removes quoted values from a text that mentions a secret.
func (t *resourceTypes) redactDetail(text string) string {
	first, last := strings.IndexByte(text, '"'), strings.LastIndexByte(text, '"')
	if first < 0 || last == first || !t.mentionsSecret(text) {
		return text
	}
	return text[:first] + `"…"` + text[last+1:]
}

// maxRedactBytes bounds what is looked at to keep the body of a failure; what is larger would not be kept either.
const maxRedactBytes = 2 * directory.MaxSyncDocument

// decodeForLog returns the body as a JSON value, or nil if it is none or too large to be kept.
func (c requestBody) decodeForLog() any {
	if c.decoded {
		return c.value
	}
	if len(c.raw) == 0 || len(c.raw) > maxRedactBytes {
		return nil
	}
	v, err := schema.DecodeJSON(c.raw)
	if err != nil {
		return nil
	}
	return v
}

// redactedJSON returns a body for the sync log: JSON without the values of attributes that are never shown, or nothing.
func (t *resourceTypes) redactedJSON(v any) string {
	if v == nil {
		return ""
	}
	text, err := json.Marshal(t.redact(v))
	if err != nil || len(text) > directory.MaxSyncDocument {
		return ""
	}
	return string(text)
}

// redactedValue stands where a secret was.
const redactedValue = "(not kept)"

// redact returns a JSON value in which the values of secrets are replaced: under their names in any form, as the value of a
// PATCH operation on them, and in JSON within a text.
func (t *resourceTypes) redact(v any) any {
	switch v := v.(type) {
	case schema.Object:
		path, _ := getMember(v, "path").(string)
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

// RecordRejection notes that HTTP itself refused a request of an actor before it came to an operation, and returns the error back.
// path is what follows the base URL, such as /Users/1.
func (e *Engine) RecordRejection(a Actor, method, path string, err error) error {
	m, ok := directory.ParseSyncMethod(method)
	if !ok {
		m = directory.SyncGet // HEAD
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
