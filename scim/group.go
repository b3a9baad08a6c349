package scim

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/scim/schema"
)

// maxMembersInResponse is the size of the largest group that a PATCH returns in its response. For larger groups, the
// response is a 204, as RFC 7644 §3.5.2 allows. Clients time out on large responses, and they already know which
// changes they made.
const maxMembersInResponse = 200

// maxUnknownListed is the maximum number of unknown members that an error message lists.
const maxUnknownListed = 10

func (t *resourceTypes) toGroupFields(o schema.Object) (command.GroupFields, error) {
	document, err := t.encodeResource(Groups, o, maxDocument)
	if err != nil {
		return command.GroupFields{}, err
	}
	name := schema.GetString(o, "displayName")
	return command.GroupFields{
		DisplayName:    name,
		DisplayNameKey: directory.Fold(name),
		ExternalID:     schema.GetString(o, "externalId"),
		Attributes:     document,
	}, nil
}

// findMembers looks up the members that a client sent, and returns them in creation order. Unknown members are normally
// an error. If the dialect allows it and the request has at least one valid member, they are skipped, so that one
// outdated ID does not block the other changes. Set hasOtherMembers if a valid member appears elsewhere in the request.
func (r *request) findMembers(o *state.Organization, members []schema.Member, hasOtherMembers bool) ([]record, error) {
	found := make([]record, 0, len(members))
	var unknown []string // holds at most maxUnknownListed+1 IDs
	for _, m := range members {
		if r, ok := findMember(o, m); ok {
			found = append(found, r)
		} else if len(unknown) <= maxUnknownListed {
			unknown = append(unknown, schema.Quote(m.ID))
		}
	}
	for _, id := range unknown {
		if !hasOtherMembers && len(found) == 0 || !r.tolerate(schema.UnknownMember, "members[value eq "+id+"]") {
			return nil, unknownMembersError(unknown)
		}
	}
	slices.SortFunc(found, func(a, b record) int { return cmp.Compare(a.number, b.number) })
	return found, nil
}

func idsOf(members []record) []directory.ResourceID {
	ids := make([]directory.ResourceID, len(members))
	for i := range members {
		ids[i] = members[i].id
	}
	return ids
}

func unknownMembersError(quoted []string) error {
	more := ""
	if len(quoted) > maxUnknownListed {
		quoted, more = quoted[:maxUnknownListed], ", …"
	}
	return schema.NewError(schema.InvalidValue, "members", "members: no user or group found with the ID %s%s",
		strings.Join(quoted, ", "), more)
}

// markStaleIfMemberDeleted converts err to KindStale if a member was deleted after the view was loaded. The write is then
// retried on a fresh view, where the member is treated as unknown.
func markStaleIfMemberDeleted(err error) error {
	ledgerErr, ok := errors.AsType[*directory.Error](err)
	if ok && ledgerErr.Kind == directory.KindInvalid && ledgerErr.Field == "members" {
		return directory.Errorf(directory.KindStale, "", "%s", ledgerErr.Detail)
	}
	return err
}

func (r *request) createGroup(ctx context.Context, id directory.ResourceID, q *Query) (response Response, err error) {
	for range maxTries {
		if response, err = r.tryCreateGroup(ctx, id, q); directory.KindOf(err) != directory.KindStale {
			break
		}
	}
	return response, err
}

func (r *request) tryCreateGroup(ctx context.Context, id directory.ResourceID, q *Query) (Response, error) {
	v, err := r.loadView(ctx, state.Confirmed())
	if err != nil {
		return Response{}, err
	}
	o, quirks, err := r.body.parseResource(v.types.byKind[Groups], r.dialect)
	r.quirks = quirks
	if err != nil {
		return Response{}, err
	}
	fields, err := v.types.toGroupFields(o)
	if err != nil {
		return Response{}, err
	}
	r.name = fields.DisplayName
	members, err := r.findMembers(v.org, schema.Members(o), false)
	if err != nil {
		return Response{}, err
	}
	if err := r.checkRoom(); err != nil {
		return Response{}, err
	}
	var result command.Result
	if err = v.checkGroupName(&fields, "", len(members)); err == nil {
		result, err = r.proposeWithMembers(ctx, idsOf(members), nil,
			func(add, _ []directory.ResourceID, staged directory.ChangeID) (command.Result, error) {
				return r.propose(ctx, &command.CreateGroup{
					ID: id, Source: directory.SourceSCIM, GroupFields: fields, Members: add, Staged: staged,
				})
			})
	}
	if err != nil {
		return Response{}, markStaleIfMemberDeleted(explainConflict(v.org, Groups, "displayName",
			fields.DisplayName, err))
	}
	created := record{
		kind: Groups, source: directory.SourceSCIM, id: id, links: members,
	}.withWriteApplied(fields.Attributes, result)
	return r.resourceResponse(&v, &created, v.types.compileSelection(q), statusCreated)
}

// checkGroupName returns a conflict error if the group's name is taken. This early check runs only for large changes,
// to avoid sending many members to the ledger for a command that will fail. The ledger makes the final check.
func (v *view) checkGroupName(fields *command.GroupFields, id directory.ResourceID, members int) error {
	if !needsStaging(members) {
		return nil
	}
	for existing := range v.org.SCIMGroupsByName(fields.DisplayNameKey) {
		if existing.ID != id && !existing.HasDifferentExternalID(fields.ExternalID) {
			return directory.Errorf(directory.KindConflict, "displayName", "displayName is already taken")
		}
	}
	return nil
}

// replaceGroup implements PUT: it replaces the group's attributes and members with those in the body. Members that are
// not visible through SCIM are kept.
func (r *request) replaceGroup(ctx context.Context, v *view, current record, o schema.Object, s selection) (Response, error) {
	members, err := r.findMembers(v.org, schema.Members(o), false)
	if err != nil {
		return Response{}, err
	}
	fields, err := v.types.toGroupFields(o)
	if err != nil {
		return Response{}, err
	}
	update := command.UpdateGroup{ID: current.id, ExpectVersion: current.version}
	r.note.Changes = nil
	if fields.Attributes != current.storedJSON() {
		update.Fields = &fields
		if r.note.Changes, err = findChangedAttributes(v.types.byKind[Groups], current, o); err != nil {
			return Response{}, err
		}
	}
	if err := r.claim(ctx, v.org, current.number, members); err != nil {
		return Response{}, err
	}
	v.diffMembers(current, members, &update)
	r.revokes = true
	result, changed, err := r.updateGroup(ctx, v, update)
	if err != nil {
		return Response{}, err
	}
	current.links = members
	if changed {
		current = current.withWriteApplied(fields.Attributes, result)
	}
	response, err := r.resourceResponse(v, &current, s, statusOK)
	response.NoOp = !changed
	return response, err
}

// diffMembers compares the desired members with the current ones, and fills in update.Add and update.Remove. The result
// depends on the view, so the update must be conditional on the group's version in that view.
func (v *view) diffMembers(current record, members []record, update *command.UpdateGroup) {
	want := make(map[directory.Number]bool, len(members))
	for _, m := range members {
		want[m.number] = true
		if !v.org.IsMember(current.number, m.number) {
			update.Add = append(update.Add, m.id)
		}
	}
	for m := range v.members(&current) {
		if !want[m.number] {
			update.Remove = append(update.Remove, m.id)
		}
	}
}

// updateGroup proposes one command that changes both attributes and members. It proposes nothing if the update is
// empty. If the member changes were computed from the view, the update must be conditional on the group's version in
// that view.
func (r *request) updateGroup(
	ctx context.Context, v *view, u command.UpdateGroup,
) (result command.Result, changed bool, err error) {
	n := len(u.Add) + len(u.Remove)
	if u.Fields == nil && n == 0 {
		return command.Result{}, false, nil
	}
	if slices.Contains(u.Add, u.ID) {
		return command.Result{}, false, schema.NewError(schema.InvalidValue, "members",
			"members: a group cannot be a member of itself")
	}
	if v.onlyAddsMuch(&u) {
		if err := r.checkRoom(); err != nil {
			return command.Result{}, false, err
		}
	}
	name := ""
	if u.Fields != nil {
		name = u.Fields.DisplayName
		err = v.checkGroupName(u.Fields, u.ID, n)
	}
	if n > 0 {
		u.Mode = command.MembersDelta
		r.note.Changes = append(r.note.Changes, "members")
	}
	if err == nil {
		result, err = r.proposeWithMembers(ctx, u.Add, u.Remove,
			func(add, remove []directory.ResourceID, staged directory.ChangeID) (command.Result, error) {
				update := u
				update.Add = add
				update.Remove = remove
				update.Staged = staged
				return r.propose(ctx, &update)
			})
	}
	if err != nil {
		return result, false, markStaleIfMemberDeleted(explainConflict(v.org, Groups, "displayName", name, err))
	}
	return result, true, nil
}
