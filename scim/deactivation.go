package scim

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/scim/patch"
	"domicile/scim/schema"
)

// deactivatedPrefix begins the error of a request of which only the deactivation was applied.
const deactivatedPrefix = "the deactivation was applied, but no other change: "

// deactivationOperations is what the sync log shows for a PATCH that was reduced to its deactivation.
const deactivationOperations = `[{"op":"replace","path":"active","value":false}]`

// contentStatuses are the statuses of requests that were refused for what their body says.
var contentStatuses = []int{statusBadRequest, statusForbidden, statusConflict, statusTooLarge}

// deactivateDespite applies the deactivation in a refused PUT or PATCH, and returns the error for
// the client. This departs from RFC 7644 §3.5.2, because a leaver must not keep access until
// somebody corrects a phone number.
func (r *request) deactivateDespite(ctx context.Context, refusal error, c Conditions) error {
	scimErr := *ToError(refusal)
	if r.kind != Users || !slices.Contains(contentStatuses, scimErr.Status) || !r.asksForDeactivation() {
		return refusal
	}
	if err := r.deactivateOnly(ctx, c); err != nil {
		if ToError(err).Status == statusUnavailable { // Identity providers repeat a request after a 503.
			return err
		}
		return refusal
	}
	r.hasDeactivated = true
	scimErr.Detail = deactivatedPrefix + scimErr.Detail
	return &scimErr
}

// deactivateOnly deactivates the request's user as a request of its own, so that its entry in the
// sync log lists nothing that was refused.
func (r *request) deactivateOnly(ctx context.Context, c Conditions) error {
	only := r.newRequest(r.Actor, r.note.Method, r.operation, Users)
	only.body, only.revokes = r.body, true
	if r.note.Method == directory.SyncPatch {
		only.note.Operations = deactivationOperations
	}
	only.note.Changes = withStatusTransition([]string{"active"}, true, false)
	_, err := only.mutate(ctx, r.id, c, mutation{try: func(_ *view, current record) (Response, error) {
		if !current.user.IsActiveAtSource() {
			return Response{NoOp: true}, nil
		}
		fields := command.UserFieldsOf(current.user).WithActive(false)
		_, err := only.propose(ctx, &command.ReplaceUser{ID: current.id, ExpectVersion: current.version, UserFields: fields})
		return Response{}, err
	}})
	if only.name != "" { // The refusal may have come before the user was looked up.
		r.name, r.lastOrganization = only.name, only.lastOrganization
	}
	return err
}

// asksForDeactivation reports whether the body validly sets active to false, whatever else it says.
func (r *request) asksForDeactivation() bool {
	rt := r.currentTypes().byKind[Users]
	if r.note.Method == directory.SyncPatch {
		return patch.PatchDeactivates(rt, r.body.decodeLeniently(), r.dialect)
	}
	return patch.ResourceDeactivates(rt, r.body.decodeLeniently(), r.dialect)
}

// maxLenientBody limits the bodies that are decoded without the limits of schema.DecodeJSON.
const maxLenientBody = 1 << 20

// decodeLeniently returns the body as a JSON value, or nil. Unlike schema.DecodeJSON, it accepts
// faults that concern only one value, such as a name in Latin-1 or half an emoji.
func (r requestBody) decodeLeniently() any {
	if r.decoded {
		return r.value
	}
	v, err := schema.DecodeJSON(r.raw)
	if err == nil || len(r.raw) > maxLenientBody {
		return v
	}
	if json.Unmarshal(bytes.TrimPrefix(r.raw, []byte("\ufeff")), &v) != nil {
		return nil
	}
	return v
}

// findStillActiveUser returns the user that a failed request tried to deactivate or delete, if that
// user is still active.
func (r *request) findStillActiveUser() (*directory.User, bool) {
	if r.kind != Users || r.lastOrganization == nil || r.hasDeactivated {
		return nil, false
	}
	current, ok := findRecord(r.lastOrganization, Users, r.id)
	if !ok || !current.user.IsActiveAtSource() {
		return nil, false
	}
	return current.user, r.note.Method == directory.SyncDelete || resemblesDeactivation(r.body.decodeLeniently())
}

// resemblesDeactivation reports whether the body of a PUT or PATCH may be meant to set active to
// false. It also recognizes forms that the dialect refuses, so it decides only what is reported.
func resemblesDeactivation(v any) bool {
	switch v := v.(type) {
	case []any:
		return slices.ContainsFunc(v, resemblesDeactivation)
	case schema.Object:
		if path, _ := getField(v, "path").(string); path != "" && !strings.EqualFold(path, schema.UserURN) {
			return isActiveAttributePath(path) && isFalse(getField(v, "value"))
		}
		for key, value := range v {
			nested := strings.EqualFold(key, "Operations") || strings.EqualFold(key, "value") ||
				strings.EqualFold(key, schema.UserURN)
			if isActiveAttributePath(key) && isFalse(value) || nested && resemblesDeactivation(value) {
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
