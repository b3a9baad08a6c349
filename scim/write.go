package scim

import (
	"context"
	"errors"
	"slices"
	"sync"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/scim/schema"
)

// maxTries bounds how often a write is compiled again because another one came first.
const maxTries = 5

// writerLocks let the writers of one resource on this node go one after another, once they got into each other's way.
type writerLocks [256]sync.Mutex

// lockFor returns the lock of a resource: FNV-1a over its id, which we chose, spreads well enough.
func (w *writerLocks) lockFor(id string) *sync.Mutex {
	hash := uint32(2166136261)
	for i := range len(id) {
		hash = (hash ^ uint32(id[i])) * 16777619
	}
	return &w[hash%uint32(len(w))]
}

// mutation is a write of one resource that is there. It may be tried several times.
type mutation struct {
	// parse checks the body by the organization's schemas, before the resource is looked up; nil where there is none. It is
	// done again only when the schemas changed.
	parse func(t *resourceTypes) error
	// try compiles and proposes the write on a confirmed view of the resource. It answers, or fails; KindStale asks for
	// another try.
	try func(v *view, current record) (Response, error)

	parsedWith *resourceTypes // that the body was read by
}

// mutate runs a write of one resource: find it as it is now, check If-Match, compile, propose; when another write came in
// between, again on a fresh view (invariant 5). The first try takes no lock, so that lone writers never wait; later
// ones queue up on this node, so that they compete only with other nodes.
func (r *request) mutate(ctx context.Context, id string, c Conditions, m mutation) (Response, error) {
	r.id = id
	for tries := 1; ; tries++ {
		response, err := r.tryMutation(ctx, c, &m)
		if directory.KindOf(err) != directory.KindStale {
			return response, translateNotFound(err, r.kind, id)
		}
		r.Metrics.countConflict()
		if tries == 1 {
			lock := r.writers.lockFor(id)
			lock.Lock()
			defer lock.Unlock()
		}
		if tries == maxTries {
			return Response{}, directory.Unavailable(0, err, "other writes came first %d times", tries)
		}
	}
}

func (r *request) tryMutation(ctx context.Context, c Conditions, m *mutation) (Response, error) {
	v, err := r.loadView(ctx, state.Confirmed())
	if err != nil {
		return Response{}, err
	}
	if m.parse != nil && m.parsedWith != v.types {
		if err := m.parse(v.types); err != nil {
			return Response{}, err
		}
		m.parsedWith = v.types
	}
	current, ok := findRecord(v.Organization, r.kind, r.id)
	if !ok {
		return Response{}, notFound(r.kind, r.id)
	}
	r.name = current.uniqueName()
	if err := c.checkIfMatch(current.version); err != nil {
		return Response{}, err
	}
	return m.try(&v, current)
}

// translateNotFound words the ledger's "not found" as this service does.
func translateNotFound(err error, kind Kind, id string) error {
	if directory.KindOf(err) == directory.KindNotFound {
		return notFound(kind, id)
	}
	return err
}

// Delete answers DELETE on one resource (RFC 7644 §3.6). What becomes of a deleted user is the organization's policy; to
// its identity provider it is gone.
func (e *Engine) Delete(ctx context.Context, a Actor, kind Kind, id string, c Conditions) (resp Response, err error) {
	r := e.newRequest(a, directory.SyncDelete, opDelete, kind)
	defer r.finish(&resp, &err)
	return r.delete(ctx, id, c)
}

func (r *request) delete(ctx context.Context, id string, c Conditions) (Response, error) {
	return r.mutate(ctx, id, c, mutation{try: func(_ *view, current record) (Response, error) {
		var expect uint64
		if c.IfMatch != "" {
			expect = current.version
		}
		var payload command.Payload = &command.DeleteUser{ID: current.id, ExpectVersion: expect}
		if r.kind == Groups {
			payload = &command.DeleteGroup{ID: current.id, ExpectVersion: expect}
		}
		_, err := r.propose(ctx, payload)
		return Response{Status: statusNoContent}, err
	}})
}

// Create answers POST on a resource endpoint (RFC 7644 §3.3).
func (e *Engine) Create(ctx context.Context, a Actor, kind Kind, body []byte, q Query) (resp Response, err error) {
	r := e.newRequest(a, directory.SyncPost, opCreate, kind)
	defer r.finish(&resp, &err)
	r.body.raw = body
	return r.create(ctx, directory.ResourceID(e.NewID()), &q)
}

func (r *request) create(ctx context.Context, id directory.ResourceID, q *Query) (Response, error) {
	if r.kind == Groups {
		return r.createGroup(ctx, id, q)
	}
	return r.createUser(ctx, id, q)
}

// Replace answers PUT on one resource (RFC 7644 §3.5.1). It never creates.
func (e *Engine) Replace(ctx context.Context, a Actor, kind Kind, id string, body []byte, q Query, c Conditions) (resp Response, err error) {
	r := e.newRequest(a, directory.SyncPut, opReplace, kind)
	defer r.finish(&resp, &err)
	r.body.raw = body
	return r.replace(ctx, id, &q, c)
}

func (r *request) replace(ctx context.Context, id string, q *Query, c Conditions) (Response, error) {
	replace := r.putUser
	if r.kind == Groups {
		replace = r.replaceGroup
	}
	var parsed schema.Object
	var tolerated schema.Quirks
	return r.mutate(ctx, id, c, mutation{
		parse: func(t *resourceTypes) (err error) {
			parsed, tolerated, err = r.body.parseResource(t.byKind[r.kind], r.dialect)
			r.quirks = tolerated
			return err
		},
		try: func(v *view, current record) (Response, error) {
			r.quirks = tolerated[:len(tolerated):len(tolerated)]
			o := schema.Clone(parsed)
			if err := r.preserveOmitted(v.types.byKind[r.kind], current, o); err != nil {
				return Response{}, err
			}
			return replace(ctx, v, current, o, v.types.compileSelection(q))
		},
	})
}

// preserveOmitted puts into the document of a PUT what leaving it out does not take away: what is immutable, the labels of a list for
// which a lone text stands, and externalId where the dialect keeps it.
func (r *request) preserveOmitted(rt *schema.ResourceType, current record, o schema.Object) error {
	externalID := current.externalID()
	if _, ok := o["externalId"]; !ok && externalID != "" && r.tolerate(schema.KeepExternalID, "externalId") {
		o["externalId"] = externalID
	}
	hasPlainString := slices.ContainsFunc(r.quirks, func(c schema.QuirkUse) bool { return c.Quirk == schema.TextForObject })
	if r.sharedState.types.isStandard(rt) && !hasPlainString {
		return nil // nothing is immutable there
	}
	before, err := current.decode(rt)
	if err != nil {
		return err
	}
	for _, c := range r.quirks {
		if ref, ok := rt.Find(c.Path); ok && c.Quirk == schema.TextForObject {
			ref.KeepLabels(before, o)
		}
	}
	schema.PreserveImmutable(rt, before, o)
	return schema.CheckImmutable(rt, before, o)
}

// explainConflict words a uniqueness conflict. Who holds the value is said only where this service may know of the holder.
func explainConflict(o *state.Organization, kind Kind, attribute, value string, err error) error {
	ledgerErr, ok := errors.AsType[*directory.Error](err)
	if !ok || ledgerErr.Kind != directory.KindConflict || ledgerErr.Field != attribute {
		return err
	}
	detail := "is already taken by another " + kind.String()
	if kind == Groups {
		detail += "; groups may share a name if each has an externalId of its own"
	}
	if existing, ok := findByUniqueName(o, kind, value); ok && !existing.isVisible() {
		detail = "is held by somebody who was not provisioned through SCIM; an owner of the organization can rename them, or hand them over with: " +
			"domicile user convert " + o.Record().Slug + " " + schema.Quote(value) + " --to scim"
	}
	return directory.Errorf(directory.KindConflict, attribute, "%s %s %s", attribute, schema.Quote(value), detail)
}

// findByUniqueName finds who has a unique name, hidden or not.
func findByUniqueName(o *state.Organization, kind Kind, value string) (record, bool) {
	if kind == Users {
		if u, ok := o.UserByName(directory.Fold(value)); ok {
			return userRecord(u), true
		}
		return record{}, false
	}
	for g := range o.GroupsByName(directory.Fold(value)) {
		return groupRecord(g), true
	}
	return record{}, false
}
