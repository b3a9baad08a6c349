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

// resolveFilter reads the names of groups that make teams, and folds them. Commas are between names, unless the whole text is a name: the filter has it
// already, or there is such a group.
func (n *nameResolver) resolveFilter(field string, entries []string) []string {
	folded := make([]string, 0, len(entries))
	for i, entry := range entries {
		names, err := text.ParsePatterns(entry)
		if (err != nil || len(names) != 1) && n.isKnownPattern(directory.Fold(strings.TrimSpace(entry))) {
			names, err = []string{entry}, nil
		}
		if err != nil {
			n.fail(fmt.Sprintf("%s[%d]", field, i), "%v", err)
		}
		for _, name := range names {
			folded = append(folded, groupNameKey(n.o, name))
		}
	}
	return removeDuplicates(folded)
}

// isKnownPattern reports whether the filter has a folded name already, or a group passes it.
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

// groupNameKey folds what somebody calls a group. Some directories have names with a space at their end, which nobody sees or types: where there is such
// a group and none without it, its own key is meant.
func groupNameKey(o *state.Organization, name string) string {
	key := directory.Fold(strings.TrimSpace(name))
	for group := range groupsNamed(o, name) {
		return group.DisplayNameKey
	}
	return key
}

// groupsNamed iterates over the groups that somebody calls so.
func groupsNamed(o *state.Organization, name string) iter.Seq[*directory.Group] {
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
