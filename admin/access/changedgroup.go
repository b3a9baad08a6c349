package access

import (
	"cmp"
	"context"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
)

// ListChangedGroups returns the mapped groups whose external ID has changed since an owner last confirmed them.
func (s *Service) ListChangedGroups(_ context.Context, _ api.Call, o *state.Organization, _ api.None) (out api.ChangedGroups, err error) {
	var mapped map[directory.ResourceID]bool
	for change := range o.GroupIDChanges() {
		if mapped == nil {
			mapped = findMappedGroups(o.Rules().Settings())
		}
		group, ok := o.GroupByOrigin(change.Origin)
		if ok {
			_, ok = o.GroupByNumber(group.Number) // A deleted group can still have restored members.
		}
		if !ok || change.At == 0 || !mapped[change.Origin] && !o.Rules().HasAutoTeamAfterHold(group) {
			continue
		}
		out.Version = max(out.Version, change.Version)
		out.Groups = append(out.Groups, api.ChangedGroup{
			UserGroup: toAPIUserGroup(group), ExternalID: group.ExternalID, FormerExternalID: change.Former, Changed: change.At.UTC(),
			Withholds: change.Withholds, Waiting: nameWaitingMembers(o, group),
		})
	}
	slices.SortStableFunc(out.Groups, func(a, b api.ChangedGroup) int {
		return cmp.Compare(directory.Fold(a.DisplayName), directory.Fold(b.DisplayName))
	})
	out.Total, out.Groups = len(out.Groups), out.Groups[:min(len(out.Groups), api.MaxListedGroups)]
	return out, nil
}

func nameWaitingMembers(o *state.Organization, group *directory.Group) (names []string) {
	const maxNamed = 10
	for _, member := range o.WithheldMembers(group) {
		if user, ok := o.UserByNumber(member); ok && len(names) < maxNamed {
			names = append(names, user.UserName)
		}
	}
	return names
}

// ConfirmChangedGroups ends the warning about groups, and gives their new members access. The error is
// KindConflict if a group has changed again since it was listed.
func (s *Service) ConfirmChangedGroups(ctx context.Context, call api.Call, in api.GroupConfirmation) (api.None, error) {
	if len(in.Groups) == 0 {
		return api.None{}, directory.Errorf(directory.KindInvalid, "groups", "select at least one group")
	}
	ids := collections.Map(in.Groups, func(id string) directory.ResourceID { return directory.ResourceID(id) })
	_, err := s.Propose(ctx, call, &command.ConfirmGroupIDs{Groups: removeDuplicates(ids), Seen: in.Version})
	return api.None{}, err
}
