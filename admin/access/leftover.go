package access

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/service/paging"
)

// leftover is a user, a group, or a membership if it has both.
type leftover struct {
	group *directory.Group
	user  *directory.User
}

func (l leftover) kind() string {
	switch {
	case l.user == nil:
		return api.LeftoverGroup
	case l.group != nil:
		return api.LeftoverMembership
	case l.user.IsActiveAtSource():
		return api.LeftoverUser
	}
	return api.LeftoverDeactivatedUser
}

// position orders the leftovers of one kind. It is a pair of the group's number and the user's.
func (l leftover) position() (group uint64, user uint32) {
	if l.group != nil {
		group = uint64(l.group.Number)
	}
	if l.user != nil {
		user = uint32(l.user.Number)
	}
	return group, user
}

func findHandover(o *state.Organization) (state.Handover, error) {
	handover, ok := o.Handover()
	if !ok {
		return handover, directory.Errorf(directory.KindConflict, "", "no identity provider is taking over the directory through SCIM")
	}
	return handover, nil
}

func allLeftovers(o *state.Organization, handover state.Handover) iter.Seq[leftover] {
	return func(yield func(leftover) bool) {
		for user := range o.UsersBySource(directory.SourceSCIM, 0) {
			if handover.IsLeftoverUser(user) && !yield(leftover{user: user}) {
				return
			}
		}
		for group := range o.GroupsBySource(directory.SourceSCIM, 0) {
			if handover.IsLeftoverGroup(group) && !yield(leftover{group: group}) {
				return
			}
			for user := range handover.LeftoverMembers(group) {
				if !yield(leftover{group, user}) {
					return
				}
			}
		}
	}
}

// ListLeftovers returns a page of the leftovers of one kind. To count all kinds, it visits every provisioned user and membership.
func (s *Service) ListLeftovers(_ context.Context, _ api.Call, o *state.Organization, in api.LeftoverQuery) (out api.Leftovers, err error) {
	size, after, err := paging.Parse(in.Paging)
	if err != nil {
		return out, err
	}
	afterGroup, afterUser, isValid := directory.ParsePair(after)
	if after != "" && !isValid {
		return out, paging.InvalidTokenError()
	}
	handover, err := findHandover(o)
	if err != nil {
		return out, err
	}
	handover = handover.ForScan()
	counts := map[string]*int{
		api.LeftoverUser: &out.Counts.Users, api.LeftoverDeactivatedUser: &out.Counts.DeactivatedUsers,
		api.LeftoverGroup: &out.Counts.Groups, api.LeftoverMembership: &out.Counts.Memberships,
	}
	var rest []leftover // at most one more than a page
	for l := range allLeftovers(o, handover) {
		*counts[l.kind()]++
		group, user := l.position()
		isLater := cmp.Or(cmp.Compare(group, afterGroup), cmp.Compare(user, afterUser)) > 0
		if l.kind() == cmp.Or(in.Kind, api.LeftoverUser) && isLater && len(rest) <= size {
			rest = append(rest, l)
		}
	}
	out.ClaimedUsers = collections.Count(collections.Filter(o.UsersBySource(directory.SourceSCIM, 0),
		func(user *directory.User) bool { return handover.IsClaimed(0, user.Number) }))
	rest, out.NextPage = paging.TakePage(slices.Values(rest), size, func(l leftover) string { return directory.FormatPair(l.position()) })
	out.Leftovers = collections.Map(rest, func(l leftover) api.Leftover { return s.toAPILeftover(o, l) })
	return out, nil
}

func (s *Service) toAPILeftover(o *state.Organization, l leftover) api.Leftover {
	if l.user == nil {
		return api.Leftover{ID: string(l.group.ID), Group: new(toAPIGroup(o, l.group))}
	}
	replacement, _ := o.Replacement()
	_, isLinked := o.LinkOf(l.user.ID, replacement.Former.Connection)
	out := api.Leftover{ID: string(l.user.ID), User: &api.LeftoverAccount{
		ID: string(l.user.ID), UserName: l.user.UserName, DisplayName: l.user.DisplayName,
		Role: string(o.DeriveAccess(l.user, s.now()).Role), Linked: isLinked,
	}}
	if l.group != nil {
		out.ID, out.Group = string(l.group.ID)+":"+out.ID, new(toAPIGroupSummary(o, l.group))
	}
	return out
}

// RemoveLeftover removes the leftover with the ID call.ID. The ledger decides whether it still is one.
func (s *Service) RemoveLeftover(ctx context.Context, call api.Call, o *state.Organization, _ api.None) (api.None, error) {
	if group, user, ok := strings.Cut(call.ID, ":"); ok && group != "" && user != "" {
		_, err := s.Propose(ctx, call, &command.RemoveLeftover{Group: directory.ResourceID(group), User: directory.ResourceID(user)})
		return api.None{}, err
	}
	removal := &command.RemoveLeftover{User: directory.ResourceID(call.ID)}
	if group, ok := o.Group(directory.ResourceID(call.ID)); ok {
		removal = &command.RemoveLeftover{Group: group.ID}
	}
	_, err := s.ProposeWithSyncNote(ctx, call, directory.SyncDelete, removal)
	return api.None{}, err
}

// MoveLeftoverMappings replaces the leftover group with the ID call.ID by another group, in the mappings of both modes.
func (s *Service) MoveLeftoverMappings(ctx context.Context, call api.Call, in api.MappingTarget) (api.Access, error) {
	err := s.ReadModifyWrite(ctx, call, func(view *state.View, o *state.Organization) error {
		change, err := planMappingMove(o, directory.ResourceID(call.ID), in.Group)
		if err != nil {
			return err
		}
		preview, err := s.Preview(view, call, change)
		if err != nil {
			return err
		}
		after, _ := preview.Organization(o.Record().ID)
		if refusal := state.CheckOwnersKeepAccess(o, after, call.Actor, s.now()); refusal != nil {
			return refusal
		}
		_, err = s.Propose(ctx, call, change)
		return err
	})
	if err != nil {
		return api.Access{}, err
	}
	return s.readSettings(ctx, call)
}

func planMappingMove(o *state.Organization, id directory.ResourceID, target string) (*command.PutAccess, error) {
	handover, err := findHandover(o)
	if err != nil {
		return nil, err
	}
	from, ok := o.Group(id)
	if !ok || !handover.IsLeftoverGroup(from) {
		return nil, directory.NoLeftover()
	}
	next := *o.Rules().Settings()
	if !next.ReferencesGroup(from.Origin()) {
		return nil, directory.Errorf(directory.KindConflict, "", "no mapping refers to this group")
	}
	to, err := findClaimedGroup(o, handover, target)
	if err != nil {
		return nil, err
	}
	replace := func(origin directory.ResourceID) directory.ResourceID {
		if origin == from.Origin() {
			return to.Origin()
		}
		return origin
	}
	replaceMappedGroups(&next, replace)
	return &command.PutAccess{ExpectVersion: next.Version, Settings: next}, nil
}

// findClaimedGroup looks up a group by ID or name. It ignores leftovers, which may have the same name as their successors.
func findClaimedGroup(o *state.Organization, handover state.Handover, name string) (*directory.Group, error) {
	found := slices.Collect(findGroupsByName(o, name))
	if group, ok := o.Group(directory.ResourceID(name)); ok {
		found = []*directory.Group{group}
	}
	found = slices.DeleteFunc(found, func(g *directory.Group) bool {
		return g.Source != directory.SourceSCIM || !handover.IsClaimed(0, g.Number)
	})
	if len(found) == 1 {
		return found[0], nil
	}
	var names nameResolver
	names.recordLookupError("group", name, len(found), "the new identity provider has not sent a group %q",
		"more than one group is named %q; specify the group by ID")
	return nil, names.err
}
