package scim

import (
	"cmp"
	"context"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/scim/patch"
	"domicile/scim/schema"
)

// request holds the state of one SCIM request: the actor, the operation, the dialect and the data for the sync log.
// Each operation creates it with newRequest and ends it with finish.
type request struct {
	*Engine
	Actor
	dialect   schema.Dialect
	kind      Kind   // the resource type, or the sentinel value "kinds" if the request has no specific type
	operation string // metric label
	quirks    schema.Quirks
	note      directory.SyncNote // sync log data that is attached to the write command
	revokes   bool               // whether the request deactivates a user or can remove members

	// The following fields are used to describe a failed request in the sync log.
	id               string
	name             string
	body             requestBody
	hasDeactivated   bool                // whether the deactivation was applied although the request failed
	lastTypes        *resourceTypes      // most recently loaded resource types
	lastOrganization *state.Organization // from the most recent view; nil if no view was loaded
}

func (e *Engine) newRequest(a Actor, method directory.SyncMethod, operation string, kind Kind) request {
	return request{
		Engine: e, Actor: a, dialect: e.dialect(a.Profile), kind: kind, operation: operation,
		note: directory.SyncNote{Method: method, Request: a.RequestID, Client: a.Client}, lastTypes: a.types,
	}
}

// finish updates the metrics and the sync log. Callers defer it, passing pointers to their named results.
func (r *request) finish(resp *Response, err *error) {
	resp.Quirks = r.quirks
	r.Metrics.recordOperation(r.kind, r.operation, resp, *err)
	r.recordOutcome(resp, *err)
}

// recordOutcome adds a sync log entry for a failed request, or for a no-op write whose input was partly ignored. Other
// writes are logged by their ledger command.
func (r *request) recordOutcome(resp *Response, err error) {
	r.addQuirksToSyncNote()
	switch {
	case err != nil:
		r.recordFailure(err)
	case resp.NoOp && r.hasIgnoredInput():
		r.Recorder.Add(r.Organization, r.newSyncRow())
	}
}

// hasIgnoredInput reports whether the request ignored any input that might have changed the resource. A list element
// without a value counts as ignored input in a PATCH, which contains only intended changes. It does not count in a PUT,
// where such elements are common.
func (r *request) hasIgnoredInput() bool {
	return len(r.note.Ignored) > 0 ||
		r.note.Method == directory.SyncPatch && slices.Contains(r.note.Quirks, schema.LabelsOnly.Name())
}

// addQuirksToSyncNote adds the tolerated quirks to the sync log note, along with the attributes that were ignored because
// of them.
func (r *request) addQuirksToSyncNote() {
	r.note.Quirks, r.note.Ignored = nil, nil
	for _, u := range r.quirks {
		r.note.Quirks = appendUnique(r.note.Quirks, u.Name())
		if u.IgnoresInput() {
			r.note.Ignored = appendUnique(r.note.Ignored, u.Path)
		}
	}
}

// tolerate reports whether the dialect allows a quirk, and if so records that the quirk was used. Use it for quirks
// that the engine handles itself.
func (r *request) tolerate(quirk schema.Quirk, path string) bool {
	if !r.dialect.Allows(quirk) {
		return false
	}
	r.quirks.Record(quirk, path)
	return true
}

// loadView returns a view of the actor's organization with at least the given freshness.
func (r *request) loadView(ctx context.Context, f state.Freshness) (view, error) {
	v, err := r.Viewer.View(ctx, f)
	if err != nil {
		return view{}, err
	}
	o, ok := v.Organization(r.Organization)
	if !ok {
		return view{}, unauthenticatedError("")
	}
	r.lastOrganization = o
	t, err := r.sharedState.types.get(o)
	if err == nil {
		r.lastTypes = t
	}
	return view{r.BaseURL(r.Organization), t, v.Level(), o}, err
}

// currentTypes returns the resource types that were loaded last, or else the standard ones.
func (r *request) currentTypes() *resourceTypes {
	return cmp.Or(r.lastTypes, r.sharedState.types.standard)
}

// actorName returns the actor's name as recorded in the ledger. An access token lasts only an hour, so its client is named instead.
func (r *request) actorName() string {
	if r.OAuthClient != "" {
		return "client:" + string(r.OAuthClient)
	}
	return "token:" + string(r.Token)
}

// propose proposes a write together with its sync log note.
func (r *request) propose(ctx context.Context, p command.Payload) (command.Result, error) {
	r.addQuirksToSyncNote()
	note := r.note
	return r.proposeCommand(ctx, command.Command{Organization: r.Organization, Actor: r.actorName(), Note: &note, Payload: p})
}

// proposeWithoutLogEntry is like propose, but adds no sync log entry. It is used for the parts of a write that is too
// large for one command.
func (r *request) proposeWithoutLogEntry(ctx context.Context, p command.Payload) error {
	_, err := r.proposeCommand(ctx, command.Command{Organization: r.Organization, Actor: r.actorName(), Payload: p})
	return err
}

func (r *request) proposeCommand(ctx context.Context, c command.Command) (command.Result, error) {
	c.NoRetryAfterCancel = true
	result, err := r.proposeUnlessOvertaken(ctx, c)
	if err == nil {
		err = result.Err()
	}
	return result, err
}

func appendUnique(list []string, name string) []string {
	if slices.Contains(list, name) {
		return list
	}
	return append(list, name)
}

// requestBody is the body of a write. It normally holds raw bytes. For an operation in a bulk request, it holds the
// decoded value.
type requestBody struct {
	raw     []byte
	value   any
	decoded bool
}

// parseResource parses the body of a POST or PUT.
func (r requestBody) parseResource(rt *schema.ResourceType, d schema.Dialect) (schema.Object, []schema.QuirkUse, error) {
	if !r.decoded {
		v, err := schema.DecodeJSON(r.raw)
		if err != nil {
			return nil, nil, err
		}
		r.value = v
	}
	return patch.ReadResource(rt, r.value, d)
}

// parsePatch parses the body of a PATCH.
func (r requestBody) parsePatch(rt *schema.ResourceType, d schema.Dialect) (*patch.Document, error) {
	if r.decoded {
		return patch.ReadDocument(rt, r.value, d)
	}
	return patch.ParseDocument(rt, r.raw, d)
}
