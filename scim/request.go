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
	id    string
	name  string
	body  content
	known *types              // that the request saw last
	seen  *state.Organization // likewise; nil: it took no view
}

// begin is how every operation begins.
func (e *Engine) begin(a Actor, method directory.SyncMethod, operation string, kind Kind) request {
	return request{
		Engine: e, Actor: a, dialect: e.dialect(a.Profile), kind: kind, operation: operation,
		note: directory.SyncNote{Method: method, Request: a.RequestID, Client: a.Client}, known: a.types,
	}
}

// end is how every operation ends; it is deferred with the addresses of what the operation returns.
func (r *request) end(answer *Response, err *error) {
	answer.Quirks = r.quirks
	r.Metrics.done(r.kind, r.operation, answer, *err)
	r.tell(answer, *err)
}

// tell lets the sync log know of what no write carries: a failure, and a request that changed nothing while what it named was
// left out.
func (r *request) tell(answer *Response, err error) {
	r.noteQuirks()
	switch {
	case err != nil:
		r.fail(err)
	case answer.NoOp && r.passedOver():
		r.Recorder.Add(r.Organization, r.row())
	}
}

// passedOver reports whether the request had something that could have changed more. A PUT says of many lists that they have no
// value; a PATCH names what is to change.
func (r *request) passedOver() bool {
	return len(r.note.LeftOut) > 0 ||
		r.note.Method == directory.SyncPatch && slices.Contains(r.note.Quirks, schema.LabelsOnly.Name())
}

// noteQuirks says in the note what was tolerated, and what was left out by that.
func (r *request) noteQuirks() {
	r.note.Quirks, r.note.LeftOut = nil, nil
	for _, c := range r.quirks {
		r.note.Quirks = appendNew(r.note.Quirks, c.Name())
		if c.LeavesOut() && r.level >= command.ThirdLevel {
			r.note.LeftOut = appendNew(r.note.LeftOut, c.Path)
		}
	}
}

// tolerate reports whether the dialect grants a quirk that the service itself acts on, and notes that it was used.
func (r *request) tolerate(t schema.Quirk, path string) bool {
	if !r.dialect.Allows(t) {
		return false
	}
	r.quirks.Note(t, path)
	return true
}

// look returns the organization as of a view that is at least so fresh.
func (r *request) look(ctx context.Context, f state.Freshness) (view, error) {
	v, err := r.Viewer.View(ctx, f)
	if err != nil {
		return view{}, err
	}
	o, ok := v.Organization(r.Organization)
	if !ok {
		return view{}, unauthenticated("")
	}
	r.seen = o
	t, err := r.workshop.types.get(o)
	if err == nil {
		r.known = t
	}
	return view{r.Base(r.Organization), t, o}, err
}

// actorName is how the ledger knows who asked.
func (r *request) actorName() string { return "token:" + string(r.Token) }

// propose puts a write through the log, with what the sync log tells of it.
func (r *request) propose(ctx context.Context, p command.Payload) (command.Result, error) {
	r.noteQuirks()
	note := r.note
	return r.send(ctx, command.Command{Organization: r.Organization, Actor: r.actorName(), Note: &note, Payload: p})
}

// prepare is propose for what is only part of a write, of which the sync log tells nothing.
func (r *request) prepare(ctx context.Context, p command.Payload) error {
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

func appendNew(list []string, name string) []string {
	for _, have := range list {
		if have == name {
			return list
		}
	}
	return append(list, name)
}

// content is the body of a write: as it came, or decoded already because it is part of a Bulk request.
type content struct {
	raw     []byte
	value   any
	decoded bool
}

// resource reads the body of a POST or PUT.
func (c content) resource(rt *schema.ResourceType, d schema.Dialect) (schema.Object, []schema.QuirkUse, error) {
	if !c.decoded {
		v, err := schema.DecodeJSON(c.raw)
		if err != nil {
			return nil, nil, err
		}
		c.value = v
	}
	return patch.Read(rt, c.value, d)
}

// document reads the body of a PATCH.
func (c content) document(rt *schema.ResourceType, d schema.Dialect) (*patch.Document, error) {
	if c.decoded {
		return patch.ReadDocument(rt, c.value, d)
	}
	return patch.ParseDocument(rt, c.raw, d)
}
