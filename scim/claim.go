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

// claimTimeout limits that wait. A lost claim only leaves the resource on the list that an owner reviews.
const claimTimeout = 500 * time.Millisecond

// claimResource claims a user or a group.
func (r *request) claimResource(ctx context.Context, o *state.Organization, resource record) {
	r.claim(ctx, o, 0, []record{resource})
}

// claim claims the given members of a group, or the resources themselves if the group is 0. It proposes only new claims.
func (r *request) claim(ctx context.Context, o *state.Organization, group directory.Number, resources []record) {
	if !r.makesClaims {
		return
	}
	handover, ok := o.Handover()
	if !ok || !handover.HasRoomFor(group) {
		return
	}
	var numbers []directory.Number
	for i := range resources {
		if n := resources[i].number; !handover.IsClaimed(group, n) {
			numbers = append(numbers, n)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, claimTimeout)
	defer cancel()
	for part := range slices.Chunk(numbers, command.MaxClaims) {
		if r.proposeWithoutLogEntry(ctx, &command.RecordClaims{Group: group, Numbers: part}) != nil {
			return
		}
	}
}

// claimLookup claims the only result of a query if an equality selected it. It also claims the memberships that the filter
// names, as in Entra ID's `id eq "group" and members eq "user"`, or with `members[value eq "user"]`.
func (r *request) claimLookup(ctx context.Context, o *state.Organization, q *compiledQuery, found record) {
	for _, p := range q.plans {
		if p.kind != found.kind || !p.looksUpByIdentity() {
			continue
		}
		r.claimResource(ctx, o, found)
		members := slices.Clip(p.members)
		if _, id, ok := filter.FindEquality(p.rest, "members.value"); ok {
			members = append(members, directory.ResourceID(id))
		}
		for _, id := range members {
			if member, ok := findUserOrGroup(o, id); ok {
				r.claim(ctx, o, found.number, []record{member})
			}
		}
	}
}

// looksUpByIdentity reports whether the plan selects by an ID, a name or an address. A query for a group's users, or for a user's
// groups, is a list even if it has one result.
func (p *plan) looksUpByIdentity() bool {
	return p.index != nil && p.index.op == filter.Eq && p.index.path != "groups.value" && p.index.path != "members.value"
}
