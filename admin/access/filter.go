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

// filter reads the names of groups that make teams, and folds them. Commas are between names, unless the whole text is a name: the filter has it
// already, or there is such a group.
func (n *naming) filter(field string, given []string) []string {
	folded := make([]string, 0, len(given))
	for i, one := range given {
		names, err := text.Patterns(one)
		if (err != nil || len(names) != 1) && n.isFilter(directory.Fold(strings.TrimSpace(one))) {
			names, err = []string{one}, nil
		}
		if err != nil {
			n.fail(fmt.Sprintf("%s[%d]", field, i), "%v", err)
		}
		for _, name := range names {
			folded = append(folded, keyOf(n.o, name))
		}
	}
	return once(folded)
}

// isFilter reports whether the filter has a folded name already, or a group passes it.
func (n *naming) isFilter(name string) bool {
	if slices.Contains(n.present.Auto.Filter, name) {
		return true
	}
	alone := directory.NewRules(&directory.AccessSettings{Auto: directory.AccessRules{Filter: []string{name}}})
	for group := range n.o.AllGroups() {
		if alone.Passes(group.DisplayNameKey) {
			return true
		}
	}
	return false
}

// keyOf folds what somebody calls a group. Some directories have names with a space at their end, which nobody sees or types: where there is such
// a group and none without it, its own key is meant.
func keyOf(o *state.Organization, name string) string {
	key := directory.Fold(strings.TrimSpace(name))
	for group := range groupsCalled(o, name) {
		return group.DisplayNameKey
	}
	return key
}

// groupsCalled iterates over the groups that somebody calls so.
func groupsCalled(o *state.Organization, name string) iter.Seq[*directory.Group] {
	key := directory.Fold(strings.TrimSpace(name))
	for range o.GroupsByName(key) {
		return o.GroupsByName(key)
	}
	return func(yield func(*directory.Group) bool) {
		if key == "" {
			return
		}
		for _, begins := range []string{key + " ", " "} {
			for group := range o.GroupsByNamePrefix(begins) {
				if strings.TrimSpace(group.DisplayNameKey) == key && !yield(group) {
					return
				}
			}
		}
	}
}
