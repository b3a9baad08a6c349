package filter

import "slices"

// trimmedAttributes are a user's names and addresses.
var trimmedAttributes = []string{"userName", "emails.value", "displayName", "name.formatted", "name.givenName", "name.familyName"}

// IgnorePadding returns a copy of a filter for users whose comparisons of names and addresses also
// match without the white space around a value. It is meant for searches. The filter in a PATCH
// path stays exact, so that a client can remove a padded value and keep the corrected one.
func IgnorePadding(n Node) Node { return ignorePadding(n, "") }

func ignorePadding(n Node, prefix string) Node {
	each := func(nodes []Node) []Node {
		changed := make([]Node, len(nodes))
		for i := range nodes {
			changed[i] = ignorePadding(nodes[i], prefix)
		}
		return changed
	}
	switch n := n.(type) {
	case And:
		return And(each(n))
	case Or:
		return Or(each(n))
	case Not:
		return Not{ignorePadding(n.Node, prefix)}
	case ValuePath:
		n.Filter = ignorePadding(n.Filter, n.Ref.String()+".")
		return n
	case Compare:
		n.ignoresPadding = slices.Contains(trimmedAttributes, prefix+n.Ref.String())
		return n
	}
	return n
}
