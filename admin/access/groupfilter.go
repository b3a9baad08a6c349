package access

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/text"
)

// resolveGroupFilter parses and case-folds the patterns of the group filter, which determines which groups become
// teams. Each entry is split on commas, unless the whole entry is already in the filter or matches an existing group.
func (n *nameResolver) resolveGroupFilter(field string, entries []string) []string {
	folded := make([]string, 0, len(entries))
	for i, entry := range entries {
		names, err := text.ParsePatterns(entry)
		if (err != nil || len(names) != 1) && n.isKnownPattern(directory.Fold(strings.TrimSpace(entry))) {
			names, err = []string{entry}, nil
		}
		if err != nil {
			n.recordError(fmt.Sprintf("%s[%d]", field, i), "%v", err)
		}
		for _, name := range names {
			folded = append(folded, groupNameKey(n.o, name))
		}
	}
	return removeDuplicates(folded)
}

// isKnownPattern reports whether a case-folded pattern is already in the filter or matches an existing group.
func (n *nameResolver) isKnownPattern(name string) bool {
	if slices.Contains(n.current.Auto.Filter, name) {
		return true
	}
	rules := directory.NewRules(&directory.AccessSettings{Auto: directory.AccessRules{Filter: []string{name}}})
	for group := range n.o.AllGroups() {
		if rules.MatchesFilter(group.DisplayNameKey) {
			return true
		}
	}
	return false
}

// groupNameKey returns the case-folded key for a group name that a user entered. At some identity providers, group
// names have leading or trailing spaces, which users cannot see and so do not type. If the only match is such a group,
// the returned key includes the spaces.
func groupNameKey(o *state.Organization, name string) string {
	key := directory.Fold(strings.TrimSpace(name))
	for group := range findGroupsByName(o, name) {
		return group.DisplayNameKey
	}
	return key
}

// findGroupsByName returns an iterator over the groups with the given name. If there are none, it falls back to groups whose
// names differ only by surrounding spaces.
func findGroupsByName(o *state.Organization, name string) iter.Seq[*directory.Group] {
	key := directory.Fold(strings.TrimSpace(name))
	for range o.GroupsByName(key) {
		return o.GroupsByName(key)
	}
	return func(yield func(*directory.Group) bool) {
		if key == "" {
			return
		}
		for _, prefix := range []string{key + " ", " "} {
			for group := range o.GroupsByNamePrefix(prefix) {
				if strings.TrimSpace(group.DisplayNameKey) == key && !yield(group) {
					return
				}
			}
		}
	}
}
