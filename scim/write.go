package scim

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/scim/schema"
)

// maxTries is the maximum number of attempts for a write that conflicts with concurrent writes.
const maxTries = 5

// writerLocks serializes this node's retries of conflicting writes to the same resource.
type writerLocks [256]sync.Mutex

// lockFor returns the lock for a resource. FNV-1a is a good enough hash, because we generate the IDs ourselves.
func (w *writerLocks) lockFor(id string) *sync.Mutex {
	hash := uint32(2166136261)
	for i := range len(id) {
		hash = (hash ^ uint32(id[i])) * 16777619
	}
	return &w[hash%uint32(len(w))]
}

// mutation is a write to an existing resource. It may be attempted several times.
type mutation struct {
	// parse validates the body against the organization's schemas before the resource is looked up. It is nil if the
	// request has no body. On a retry, it is called again only if the schemas have changed.
	parse func(t *resourceTypes) error
	// try compiles and proposes the write, given a confirmed view of the resource. If it returns a KindStale error, the
	// write is retried.
	try func(v *view, current record) (Response, error)

	parsedWith *resourceTypes // the resource types that the body was last parsed with
}

// update is mutate for a PUT or PATCH, whose deactivation applies even if the rest is refused.
func (r *request) update(ctx context.Context, id string, c Conditions, m mutation) (Response, error) {
	response, err := r.mutate(ctx, id, c, m)
	if err != nil {
		err = r.deactivateDespite(ctx, err, c)
	}
	return response, err
}

// mutate writes to an existing resource. It looks up the resource, checks If-Match, and then compiles and proposes the
// write. After a conflict with another write, it retries on a fresh view (invariant 5). The first attempt takes no
// lock, so that uncontended writes never wait. Retries take a lock, so that they do not conflict with other retries on
// this node.
func (r *request) mutate(ctx context.Context, id string, c Conditions, m mutation) (Response, error) {
	r.id = id
	for tries := 1; ; tries++ {
		response, err := r.tryMutation(ctx, c, &m)
		if directory.KindOf(err) != directory.KindStale {
			return response, translateNotFound(err, r.kind, id)
		}
		r.Metrics.recordConflict()
		if tries == 1 {
			lock := r.writers.lockFor(id)
			lock.Lock()
			defer lock.Unlock()
		}
		if tries == maxTries {
			return Response{}, directory.Unavailable(0, err,
				"the write failed after %d attempts because of concurrent changes", tries)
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
	current, ok := findRecord(v.org, r.kind, r.id)
	if !ok {
		if r.note.Method == directory.SyncDelete {
			err = state.AwaitAllNodes(ctx, r.Viewer) // This may be a retry of a deletion that is not enforced yet.
		}
		return Response{}, cmp.Or(err, notFoundError(r.kind, r.id))
	}
	r.name = current.uniqueName()
	if r.note.Method != directory.SyncDelete {
		if err := r.claimResource(ctx, v.org, current); err != nil {
			return Response{}, err
		}
	}
	if err := c.checkIfMatch(current.version); err != nil {
		return Response{}, err
	}
	response, err := m.try(&v, current)
	if err == nil && response.NoOp && r.revokes {
		// This may be a retry of a request that is still waiting until all nodes enforce its revocation.
		_, err = r.Viewer.View(ctx, state.Everywhere(current.version))
	}
	return response, err
}

// translateNotFound replaces the ledger's "not found" error with the SCIM one.
func translateNotFound(err error, kind Kind, id string) error {
	if directory.KindOf(err) == directory.KindNotFound {
		return notFoundError(kind, id)
	}
	return err
}

// Delete handles DELETE on a single resource (RFC 7644 §3.6). The organization's policy determines what happens to a
// deleted user. Under every policy, the identity provider can no longer see the user.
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

// Create handles POST on a resource endpoint (RFC 7644 §3.3).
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

// Replace handles PUT on a single resource (RFC 7644 §3.5.1). It never creates a resource.
func (e *Engine) Replace(
	ctx context.Context, a Actor, kind Kind, id string, body []byte, q Query, c Conditions,
) (resp Response, err error) {
	r := e.newRequest(a, directory.SyncPut, opReplace, kind)
	defer r.finish(&resp, &err)
	r.body.raw = body
	return r.replace(ctx, id, &q, c)
}

func (r *request) replace(ctx context.Context, id string, q *Query, c Conditions) (Response, error) {
	replace := r.replaceUser
	if r.kind == Groups {
		replace = r.replaceGroup
	}
	var parsed schema.Object
	var tolerated schema.Quirks
	return r.update(ctx, id, c, mutation{
		parse: func(t *resourceTypes) (err error) {
			parsed, tolerated, err = r.body.parseResource(t.byKind[r.kind], r.dialect)
			r.quirks = tolerated
			return err
		},
		try: func(v *view, current record) (Response, error) {
			r.quirks = tolerated[:len(tolerated):len(tolerated)]
			o := schema.Clone(parsed)
			if err := r.preserveOmittedAttributes(v.types.byKind[r.kind], current, o); err != nil {
				return Response{}, err
			}
			return replace(ctx, v, current, o, v.types.compileSelection(q))
		},
	})
}

// preserveOmittedAttributes prevents a PUT from removing certain values. If o omits any of the following, they are copied from
// the current resource:
//   - immutable attributes
//   - sub-attributes such as "type", if a multi-valued attribute was sent as a plain string
//   - externalId, if the client's dialect preserves it
func (r *request) preserveOmittedAttributes(rt *schema.ResourceType, current record, o schema.Object) error {
	externalID := current.externalID()
	if _, ok := o["externalId"]; !ok && externalID != "" && r.tolerate(schema.KeepExternalID, "externalId") {
		o["externalId"] = externalID
	}
	hasPlainString := slices.ContainsFunc(r.quirks, func(u schema.QuirkUse) bool { return u.Quirk == schema.TextForObject })
	if r.sharedState.types.isStandard(rt) && !hasPlainString {
		return nil // the standard schemas have no immutable attributes to preserve
	}
	before, err := current.decode(rt)
	if err != nil {
		return err
	}
	for _, u := range r.quirks {
		if ref, ok := rt.Find(u.Path); ok && u.Quirk == schema.TextForObject {
			ref.KeepLabels(before, o)
		}
	}
	schema.PreserveImmutable(rt, before, o)
	return schema.CheckImmutable(rt, before, o)
}

// explainConflict adds an explanation to err if it is a uniqueness conflict on the given attribute. Other errors are
// returned unchanged. If the conflicting resource is hidden from SCIM, the explanation does not identify it.
func explainConflict(o *state.Organization, kind Kind, attribute, value string, err error) error {
	if !isConflictOn(attribute, err) {
		return err
	}
	detail := "is already taken by another " + kind.String()
	if kind == Groups {
		detail += "; groups can share a name only if they have different externalId values"
	}
	if existing, ok := findByUniqueName(o, kind, value); ok && !existing.isVisible() {
		detail = "is already taken by a user who was not provisioned through SCIM. An organization owner can either rename that user, or choose “Convert to SCIM” for them in the console"
	}
	return directory.Errorf(directory.KindConflict, attribute, "%s %s %s", attribute, schema.Quote(value), detail)
}

func isConflictOn(attribute string, err error) bool {
	ledgerErr, ok := errors.AsType[*directory.Error](err)
	return ok && ledgerErr.Kind == directory.KindConflict && ledgerErr.Field == attribute
}

// findByUniqueName looks up a user by userName or a group by displayName. It also finds resources that are hidden from
// SCIM.
func findByUniqueName(o *state.Organization, kind Kind, value string) (record, bool) {
	if kind == Users {
		if u, ok := o.UserByName(directory.Fold(value)); ok {
			return userRecord(u), true
		}
		return record{}, false
	}
	for g := range o.SCIMGroupsByName(directory.Fold(value)) {
		return groupRecord(g), true
	}
	return record{}, false
}
