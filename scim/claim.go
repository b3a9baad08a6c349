package scim

import (
	"context"
	"slices"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/scim/filter"
)

// This file records what an identity provider claims while it takes over from another; see state.Handover. A request waits for
// its claims, and makes them before its write, so that no owner removes what the identity provider has been told is there.

// readClaimTimeout limits that wait for a read, which succeeds without its claim. A write fails without it, because the identity
// provider repeats only what has failed.
const readClaimTimeout = 500 * time.Millisecond

// claimRead claims a user or a group that a request reads, and the memberships of the given members in that group.
func (r *request) claimRead(ctx context.Context, o *state.Organization, resource record, members []record) {
	if !r.makesClaims {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, readClaimTimeout)
	defer cancel()
	if r.claimResource(ctx, o, resource) == nil {
		_ = r.claim(ctx, o, resource.number, members)
	}
}

// claimResource claims a user or a group.
func (r *request) claimResource(ctx context.Context, o *state.Organization, resource record) error {
	return r.claim(ctx, o, 0, []record{resource})
}

// claim claims the given members of a group, or the resources themselves if the group is 0. It proposes only new claims.
func (r *request) claim(ctx context.Context, o *state.Organization, group directory.Number, resources []record) error {
	if !r.makesClaims {
		return nil
	}
	handover, ok := o.Handover()
	if !ok || !handover.HasRoomFor(group) {
		return nil
	}
	var numbers []directory.Number
	for i := range resources {
		if n := resources[i].number; !handover.IsClaimed(group, n) {
			numbers = append(numbers, n)
		}
	}
	for part := range slices.Chunk(numbers, command.MaxClaims) {
		if err := r.proposeWithoutLogEntry(ctx, &command.RecordClaims{Group: group, Numbers: part}); err != nil {
			return err
		}
	}
	return nil
}

// claimLookup claims the only result of a query if an equality selected it. It also claims the memberships that the filter
// names, as in Entra ID's `id eq "group" and members eq "user"`, or with `members[value eq "user"]`.
func (r *request) claimLookup(ctx context.Context, o *state.Organization, q *compiledQuery, found record) {
	for _, p := range q.plans {
		if p.kind != found.kind || !p.looksUpByIdentity() {
			continue
		}
		ids := slices.Clip(p.members)
		if _, id, ok := filter.FindEquality(p.rest, "members.value"); ok {
			ids = append(ids, directory.ResourceID(id))
		}
		var members []record
		for _, id := range ids {
			if member, ok := findUserOrGroup(o, id); ok {
				members = append(members, member)
			}
		}
		r.claimRead(ctx, o, found, members)
	}
}

// looksUpByIdentity reports whether the plan selects by an ID, a name or an address. A query for a group's users, or for a user's
// groups, is a list even if it has one result.
func (p *plan) looksUpByIdentity() bool {
	return p.index != nil && p.index.op == filter.Eq && p.index.path != "groups.value" && p.index.path != "members.value"
}
