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

// groupNames finds what the groups of rules are called, and those that are gone were.
type groupNames struct {
	o    *state.Organization
	gone map[directory.ResourceID]*directory.Group // made when the first is asked for
}

// ruledGroup is the group of a rule.
type ruledGroup struct {
	name string // empty: not known any more
	api.GroupState
}

func (n *groupNames) of(origin directory.ResourceID) ruledGroup {
	if group, ok := n.o.GroupByOrigin(origin); ok {
		_, there := n.o.GroupByNumber(group.Number)
		return ruledGroup{group.DisplayName, n.state(group, there)}
	}
	if n.gone == nil {
		n.gone = make(map[directory.ResourceID]*directory.Group)
		for former := range n.o.FormerGroups() { // the last of those that had the same place
			n.gone[former.Group.Origin()] = &former.Group
		}
	}
	group, known := n.gone[origin]
	if !known {
		return ruledGroup{GroupState: api.GroupState{Gone: true}}
	}
	return ruledGroup{group.DisplayName, n.state(group, false)}
}

// state reports whether a group is gone, and if so, the one group that has its name now.
func (n *groupNames) state(group *directory.Group, there bool) api.GroupState {
	if there {
		return api.GroupState{}
	}
	var found []*directory.Group
	for other := range n.o.GroupsByName(group.DisplayNameKey) {
		if other.Source == directory.SourceSCIM {
			found = append(found, other)
		}
	}
	if len(found) != 1 {
		return api.GroupState{Gone: true}
	}
	return api.GroupState{Gone: true, Now: string(found[0].ID)}
}

// TakeOver puts groups in the place that others of their names, which are gone, have in the rules of both modes. Errors: KindNotFound;
// KindInvalid for a group that is not gone, and for one without a successor; KindForbidden for more than the caller has.
func (s *Service) TakeOver(ctx context.Context, at api.At, in api.TakeOver) (shown api.Access, err error) {
	err = s.Change(ctx, at, func(_ *state.View, o *state.Organization) error {
		present := o.Rules().Settings()
		next, err := takenOver(o, present, in.Groups)
		if err != nil {
			return err
		}
		if next.Same(present) {
			shown = showAccess(o, present)
			return nil
		}
		result, err := s.Propose(ctx, at, &command.PutAccess{ExpectVersion: present.Version, Settings: *next})
		if err != nil {
			return err
		}
		next.Actor, next.Modified, next.Version = at.Actor, result.Modified, result.Version
		shown = showAccess(o, next)
		return nil
	})
	return shown, err
}

// takenOver returns settings in which the groups that have the names of gone ones now stand in their places.
func takenOver(o *state.Organization, present *directory.AccessSettings, asked []string) (*directory.AccessSettings, error) {
	names, used := groupNames{o: o}, make([]bool, len(asked))
	meant := func(origin directory.ResourceID, group *ruledGroup) bool {
		found := len(asked) == 0
		for i, name := range asked {
			if name = strings.TrimSpace(name); name == string(origin) || group.name != "" && directory.Fold(name) == directory.Fold(group.name) {
				found, used[i] = true, true
			}
		}
		return found
	}
	var missing error
	place := func(origin directory.ResourceID) directory.ResourceID {
		group := names.of(origin)
		if !group.Gone || !meant(origin, &group) {
			return origin
		}
		now, there := o.Group(directory.ResourceID(group.Now))
		if !there {
			if len(asked) > 0 {
				missing = directory.Errorf(directory.KindInvalid, "groups", "there is not one group that is called %q now", group.name)
			}
			return origin
		}
		return now.Origin()
	}
	next := *present
	for _, rules := range []*directory.AccessRules{&next.Auto, &next.Manual} {
		rules.Roles, rules.Teams = slices.Clone(rules.Roles), slices.Clone(rules.Teams)
		for i := range rules.Roles {
			rules.Roles[i].Group = place(rules.Roles[i].Group)
		}
		for i := range rules.Teams {
			rules.Teams[i].Group = place(rules.Teams[i].Group)
		}
		rules.Roles, rules.Teams = once(rules.Roles), once(rules.Teams)
	}
	if i := slices.Index(used, false); i >= 0 && missing == nil {
		missing = directory.Errorf(directory.KindInvalid, "groups", "no rule is about a group %q that is gone", directory.Cut(asked[i], 128))
	}
	return &next, missing
}
