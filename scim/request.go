package scim

import (
	"context"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/scim/patch"
	"domicile/scim/schema"
)

// request is one request on its way through the engine: who asks, for what, in which dialect, and what the sync log will
// tell of it. An operation begins one, and ends it with the answer.
type request struct {
	*Engine
	Actor
	dialect   schema.Dialect
	kind      Kind   // kinds: of no one kind
	operation string // in metrics
	quirks    schema.Quirks
	note      directory.SyncNote // rides in the command of a write

	// What a failure is told with.
	id               string
	name             string
	body             requestBody
	lastTypes        *resourceTypes      // that the request saw last
	lastOrganization *state.Organization // likewise; nil: it took no view
}

// newRequest is how every operation begins.
func (e *Engine) newRequest(a Actor, method directory.SyncMethod, operation string, kind Kind) request {
	return request{
		Engine: e, Actor: a, dialect: e.dialect(a.Profile), kind: kind, operation: operation,
		note: directory.SyncNote{Method: method, Request: a.RequestID, Client: a.Client}, lastTypes: a.types,
	}
}

// finish is how every operation ends; it is deferred with the addresses of what the operation returns.
func (r *request) finish(resp *Response, err *error) {
	resp.Quirks = r.quirks
	r.Metrics.countOperation(r.kind, r.operation, resp, *err)
	r.recordOutcome(resp, *err)
}

// recordOutcome lets the sync log know of what no write carries: a failure, and a request that changed nothing while what it named was
// left out.
func (r *request) recordOutcome(resp *Response, err error) {
	r.copyQuirksToNote()
	switch {
	case err != nil:
		r.recordFailure(err)
	case resp.NoOp && r.hasIgnoredInput():
		r.Recorder.Add(r.Organization, r.syncRow())
	}
}

// hasIgnoredInput reports whether the request had something that could have changed more. A PUT says of many lists that they have no
// value; a PATCH names what is to change.
func (r *request) hasIgnoredInput() bool {
	return len(r.note.LeftOut) > 0 ||
		r.note.Method == directory.SyncPatch && slices.Contains(r.note.Quirks, schema.LabelsOnly.Name())
}

// copyQuirksToNote says in the note what was tolerated, and what was left out by that.
func (r *request) copyQuirksToNote() {
	r.note.Quirks, r.note.LeftOut = nil, nil
	for _, c := range r.quirks {
		r.note.Quirks = appendUnique(r.note.Quirks, c.Name())
		if c.IsOmission() && r.level >= command.ThirdLevel {
			r.note.LeftOut = appendUnique(r.note.LeftOut, c.Path)
		}
	}
}

// tolerate reports whether the dialect grants a quirk that the service itself acts on, and notes that it was used.
func (r *request) tolerate(t schema.Quirk, path string) bool {
	if !r.dialect.Allows(t) {
		return false
	}
	r.quirks.Record(t, path)
	return true
}

// loadView returns the organization as of a view that is at least so fresh.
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
	return view{r.Base(r.Organization), t, o}, err
}

// actorName is how the ledger knows who asked.
func (r *request) actorName() string { return "token:" + string(r.Token) }

// propose puts a write through the log, with what the sync log tells of it.
func (r *request) propose(ctx context.Context, p command.Payload) (command.Result, error) {
	r.copyQuirksToNote()
	note := r.note
	return r.send(ctx, command.Command{Organization: r.Organization, Actor: r.actorName(), Note: &note, Payload: p})
}

// proposePart is propose for what is only part of a write, of which the sync log tells nothing.
func (r *request) proposePart(ctx context.Context, p command.Payload) error {
	_, err := r.send(ctx, command.Command{Organization: r.Organization, Actor: r.actorName(), Payload: p})
	return err
}

func (r *request) send(ctx context.Context, c command.Command) (command.Result, error) {
	result, err := r.Proposer.Propose(ctx, c)
	if err == nil {
		err = result.Err()
	}
	return result, err
}

func appendUnique(list []string, name string) []string {
	for _, existing := range list {
		if existing == name {
			return list
		}
	}
	return append(list, name)
}

// requestBody is the body of a write: as it came, or decoded already because it is part of a Bulk request.
type requestBody struct {
	raw     []byte
	value   any
	decoded bool
}

// parseResource reads the body of a POST or PUT.
func (c requestBody) parseResource(rt *schema.ResourceType, d schema.Dialect) (schema.Object, []schema.QuirkUse, error) {
	if !c.decoded {
		v, err := schema.DecodeJSON(c.raw)
		if err != nil {
			return nil, nil, err
		}
		c.value = v
	}
	return patch.Read(rt, c.value, d)
}

// parsePatch reads the body of a PATCH.
func (c requestBody) parsePatch(rt *schema.ResourceType, d schema.Dialect) (*patch.Document, error) {
	if c.decoded {
		return patch.ReadDocument(rt, c.value, d)
	}
	return patch.ParseDocument(rt, c.raw, d)
}
