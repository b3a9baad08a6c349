package scim

import (
	"context"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/scim/filter"
	"domicile/scim/patch"
	"domicile/scim/schema"
)

// Patch handles PATCH on a single resource (RFC 7644 §3.5.2). The body is validated before the resource is looked up.
func (e *Engine) Patch(
	ctx context.Context, a Actor, kind Kind, id string, body []byte, q Query, c Conditions,
) (resp Response, err error) {
	r := e.newRequest(a, directory.SyncPatch, opPatch, kind)
	defer r.finish(&resp, &err)
	r.body.raw = body
	return r.patch(ctx, id, &q, c)
}

// responseOptions holds the client's preferences for a PATCH response.
type responseOptions struct {
	selection
	minimal bool // respond with 204 and no body
	full    bool // return the resource regardless of its size
}

func (t *resourceTypes) responseOptions(q *Query, c Conditions) responseOptions {
	return responseOptions{
		selection: t.compileSelection(q),
		minimal:   c.prefers("return=minimal") && !q.hasProjection(),
		full:      c.prefers("return=representation") || q.hasProjection(),
	}
}

func (r *request) patch(ctx context.Context, id string, q *Query, c Conditions) (Response, error) {
	var doc *patch.Document
	return r.update(ctx, id, c, mutation{
		parse: func(t *resourceTypes) (err error) {
			if doc, err = r.body.parsePatch(t.byKind[r.kind], r.dialect); err == nil {
				r.quirks = doc.Quirks()
				r.note.Operations = doc.Text()
			}
			return err
		},
		try: func(v *view, current record) (Response, error) {
			before, err := current.decode(v.types.byKind[r.kind])
			if err != nil {
				return Response{}, err
			}
			current.decoded = before
			change, err := doc.ApplyWithin(r.patchBudget(), before)
			if err != nil {
				return Response{}, err
			}
			r.quirks = change.Quirks
			if r.kind == Groups {
				return r.patchGroup(ctx, v, current, change, v.types.responseOptions(q, c), c)
			}
			return r.patchUser(ctx, v, current, change, v.types.responseOptions(q, c))
		},
	})
}

func (r *request) patchUser(
	ctx context.Context, v *view, current record, change *patch.Change, opts responseOptions,
) (Response, error) {
	response, err := r.replaceUser(ctx, v, current, change.Attributes, opts.selection)
	if err == nil && opts.minimal {
		response.Release()
		response.Status = statusNoContent
	}
	return response, err
}

// patchGroup applies a change to a group with one command. A change that only adds or removes members by ID does not
// depend on the current members, so it needs no version check. This lets many clients change the same group
// concurrently (invariant 5).
func (r *request) patchGroup(
	ctx context.Context, v *view, current record, change *patch.Change, opts responseOptions, c Conditions,
) (Response, error) {
	update := command.UpdateGroup{ID: current.id}
	if c.IfMatch != "" {
		update.ExpectVersion = current.version
	}
	r.note.Changes = nil
	if !schema.Equal(current.decoded, change.Attributes) {
		fields, err := v.types.toGroupFields(change.Attributes)
		if err != nil {
			return Response{}, err
		}
		update.Fields, update.ExpectVersion = &fields, current.version
		if r.note.Changes, err = findChangedAttributes(v.types.byKind[Groups], current, change.Attributes); err != nil {
			return Response{}, err
		}
	}
	r.revokes = change.Members.CanRemove()
	if err := r.patchMembers(ctx, v, current, change.Members, &update); err != nil {
		return Response{}, err
	}
	result, changed, err := r.updateGroup(ctx, v, update)
	if err != nil {
		return Response{}, err
	}
	if changed {
		attributes := current.storedJSON()
		if update.Fields != nil {
			attributes = update.Fields.Attributes
		}
		current = current.withWriteApplied(attributes, result)
	}
	response, err := r.groupPatchResponse(ctx, v, current, len(update.Remove), result.Seq, opts)
	response.NoOp = !changed
	return response, err
}

// patchMembers adds a membership change to the update command. It adds nothing if the change would have no effect.
func (r *request) patchMembers(ctx context.Context, v *view, current record, m patch.MembersChange, update *command.UpdateGroup) error {
	if m.Mode == patch.None {
		return nil
	}
	hasEffect := false
	remove := make([]directory.ResourceID, 0, len(m.Remove))
	for _, id := range m.Remove {
		if member, ok := findUserOrGroup(v.org, directory.ResourceID(id)); ok {
			hasEffect = hasEffect || v.org.IsMember(current.number, member.number) || v.org.IsRestoredMember(current.number, member.number)
			remove = append(remove, member.id)
		}
	}
	members, err := r.findMembers(v.org, m.Add, len(remove) > 0)
	if err != nil {
		return err
	}
	if err := r.claim(ctx, v.org, current.number, members); err != nil {
		return err
	}
	if m.Mode == patch.Replace {
		update.ExpectVersion = current.version
		v.diffMembers(current, members, update)
		return nil
	}
	for _, member := range members {
		hasEffect = hasEffect || !v.org.IsMember(current.number, member.number)
	}
	if m.RemoveMatching != nil {
		update.ExpectVersion = current.version
		matching, err := r.findMatchingMembers(v, current, m.RemoveMatching, members)
		if err != nil {
			return err
		}
		for _, member := range matching {
			hasEffect, remove = true, append(remove, member.id)
		}
	}
	if hasEffect {
		update.Add, update.Remove = idsOf(members), remove
	}
	return nil
}

// findMatchingMembers returns the group members that match a filter, except those that the same request adds. A filter that
// names users, unlike one that matches all of them, also finds restored members.
func (r *request) findMatchingMembers(v *view, current record, n filter.Or, add []record) (found []record, err error) {
	f := v.newMemberFilter(n...)
	countUpTo := func(limit int) int { return f.countCandidates(current.number, limit) }
	if err := r.patchBudget().SpendOnMembers(countUpTo, f.Cost()); err != nil {
		return nil, err
	}
	added := make(map[directory.Number]bool, len(add))
	for _, member := range add {
		added[member.number] = true
	}
	anyone := schema.Object{"value": "?", "$ref": "?", "display": "?", "type": "User"}
	for member := range f.find(current.number, !filter.MatchElement(n, anyone)) {
		if !added[member.number] {
			found = append(found, member)
		}
	}
	return found, nil
}

// patchBudget returns the budget for one attempt to apply a PATCH. The operations of a bulk request share theirs.
func (r *request) patchBudget() *patch.Budget {
	if r.bulkBudget != nil {
		return r.bulkBudget
	}
	return new(patch.Budget)
}

// groupPatchResponse returns the response to a group PATCH. By default, a small group is returned in the body, and a
// large group results in a 204. Listing the members requires waiting for a view that includes the write. The wait is
// skipped if the response is already known to be a 204.
func (r *request) groupPatchResponse(
	ctx context.Context, v *view, group record, removed int, seq uint64, opts responseOptions,
) (Response, error) {
	large := v.org.CountMembersUpTo(group.number, maxMembersInResponse+removed+1) > maxMembersInResponse+removed
	switch {
	case opts.minimal || large && !opts.full:
		return noContentResponse(v, &group), nil
	case opts.excludesMembers():
		return r.resourceResponse(v, &group, opts.selection, statusOK)
	}
	after, err := r.loadView(ctx, state.AtLeast(seq))
	if err != nil {
		return Response{}, err
	}
	updated, ok := findRecord(after.org, Groups, string(group.id))
	if !ok || !opts.full && after.org.CountMembersUpTo(updated.number, maxMembersInResponse+1) > maxMembersInResponse {
		return noContentResponse(v, &group), nil
	}
	return r.resourceResponse(&after, &updated, opts.selection, statusOK)
}

// excludesMembers reports whether the response omits a group's members.
func (s *selection) excludesMembers() bool {
	if s.spliced {
		return !s.members
	}
	return !s.projection[Groups].Includes("members")
}
