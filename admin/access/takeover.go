package access

import (
	"context"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// groupNames looks up the names of mapped groups, including deleted ones.
type groupNames struct {
	o       *state.Organization
	deleted map[directory.ResourceID]*directory.Group // built on first use
}

// mappedGroup describes the group that a mapping refers to.
type mappedGroup struct {
	name string // empty if no longer known
	api.GroupState
}

func (n *groupNames) lookup(origin directory.ResourceID) mappedGroup {
	if group, ok := n.o.GroupByOrigin(origin); ok {
		_, exists := n.o.GroupByNumber(group.Number)
		return mappedGroup{group.DisplayName, n.describeGroupState(group, exists)}
	}
	if n.deleted == nil {
		n.deleted = make(map[directory.ResourceID]*directory.Group)
		for former := range n.o.FormerGroups() { // if a group was recreated and deleted again, the last entry wins
			n.deleted[former.Group.Origin()] = &former.Group
		}
	}
	group, known := n.deleted[origin]
	if !known {
		return mappedGroup{GroupState: api.GroupState{GroupDeleted: true}}
	}
	return mappedGroup{group.DisplayName, n.describeGroupState(group, false)}
}

// describeGroupState reports whether a group was deleted. For a deleted group, the result includes the ID of its replacement if
// exactly one provisioned group now has the same name.
func (n *groupNames) describeGroupState(group *directory.Group, exists bool) api.GroupState {
	if exists {
		return api.GroupState{}
	}
	var found []*directory.Group
	for other := range n.o.GroupsByName(group.DisplayNameKey) {
		if other.Source == directory.SourceSCIM {
			found = append(found, other)
		}
	}
	if len(found) != 1 {
		return api.GroupState{GroupDeleted: true}
	}
	return api.GroupState{GroupDeleted: true, ReplacementID: string(found[0].ID)}
}

// ReplaceDeletedGroups replaces each deleted group in the mappings with its successor, which is a new group with the
// same name. It updates the mappings for both auto and manual mode. The error is KindInvalid if a requested group was
// not deleted or has no successor. It is KindForbidden if the caller may not make the resulting change.
func (s *Service) ReplaceDeletedGroups(ctx context.Context, call api.Call, in api.TakeOver) (out api.Access, err error) {
	err = s.ReadModifyWrite(ctx, call, func(_ *state.View, o *state.Organization) error {
		current := o.Rules().Settings()
		next, err := replaceDeletedGroups(o, current, in.Groups)
		if err != nil {
			return err
		}
		if next.Equivalent(current) {
			out = toAPIAccessSettings(o, current)
			return nil
		}
		result, err := s.Propose(ctx, call, &command.PutAccess{ExpectVersion: current.Version, Settings: *next})
		if err != nil {
			return err
		}
		next.Actor = call.Actor
		next.Modified = result.Modified
		next.Version = result.Version
		out = toAPIAccessSettings(o, next)
		return nil
	})
	return out, err
}

// replaceDeletedGroups returns a copy of the settings in which each requested group is replaced by its successor. A
// deleted group's successor is the group that now has the same name. If the request names no groups, every deleted
// group that has a successor is replaced.
func replaceDeletedGroups(
	o *state.Organization, current *directory.AccessSettings, requested []string,
) (*directory.AccessSettings, error) {
	names, used := groupNames{o: o}, make([]bool, len(requested))
	isRequested := func(origin directory.ResourceID, group *mappedGroup) bool {
		found := len(requested) == 0
		for i, name := range requested {
			if name = strings.TrimSpace(name); name == string(origin) ||
				group.name != "" && directory.Fold(name) == directory.Fold(group.name) {
				found, used[i] = true, true
			}
		}
		return found
	}
	var missing error
	replace := func(origin directory.ResourceID) directory.ResourceID {
		group := names.lookup(origin)
		if !group.GroupDeleted || !isRequested(origin, &group) {
			return origin
		}
		successor, ok := o.Group(directory.ResourceID(group.ReplacementID))
		if !ok {
			if len(requested) > 0 {
				missing = directory.Errorf(directory.KindInvalid, "groups",
					"cannot replace group %q because no existing group has that name, or more than one does", group.name)
			}
			return origin
		}
		return successor.Origin()
	}
	next := *current
	replaceMappedGroups(&next, replace)
	if i := slices.Index(used, false); i >= 0 && missing == nil {
		missing = directory.Errorf(directory.KindInvalid, "groups", "no mapping refers to the deleted group %q",
			directory.Truncate(requested[i], 128))
	}
	return &next, missing
}

// replaceMappedGroups replaces each group in the mappings of both modes. It copies the lists, which the settings may share.
func replaceMappedGroups(settings *directory.AccessSettings, replace func(origin directory.ResourceID) directory.ResourceID) {
	for _, rules := range []*directory.AccessRules{&settings.Auto, &settings.Manual} {
		rules.Roles, rules.Teams = slices.Clone(rules.Roles), slices.Clone(rules.Teams)
		for i := range rules.Roles {
			rules.Roles[i].Group = replace(rules.Roles[i].Group)
		}
		for i := range rules.Teams {
			rules.Teams[i].Group = replace(rules.Teams[i].Group)
		}
		rules.Roles, rules.Teams = removeDuplicates(rules.Roles), removeDuplicates(rules.Teams)
	}
}
