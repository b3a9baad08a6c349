package scim

import (
	"iter"
	"slices"
	"strings"
	"unicode/utf8"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/scim/filter"
)

// plan describes how to find the resources of one type that match a filter. If only the kind field is set, the plan
// finds all resources of that type.
type plan struct {
	kind Kind
	// index is used to look up the candidates that match the plan's value. If index is nil, every resource is a
	// candidate.
	index *index
	value string
	// members lists the IDs of members that every matching group must contain. The list lets the plan evaluate the
	// filter `members.value eq "id"` without loading the members.
	members []directory.ResourceID
	// substring is case-folded text that must occur in a candidate's name or email address. It only narrows the search;
	// the filter is still evaluated.
	substring string
	// alternatives holds an indexed plan for each operand of an "or". Together, they only narrow the search.
	alternatives []plan
	// screen holds the comparisons that each test one string attribute of a user. It may be nil. They are so cheap that the users whom
	// they reject do not count toward maxScan.
	screen filter.Node
	// rest is the remainder of the filter, which a candidate must also match. It may be nil.
	rest filter.Node
}

// hasFilter reports whether the plan can exclude any resources.
func (p *plan) hasFilter() bool {
	return p.index != nil || len(p.members) > 0 || p.screen != nil || p.rest != nil
}

// tryFastPlan is a fast path for filters of the form `attribute eq "text"`, which identity providers send most often.
// It bypasses the parser. The attribute must be indexed, and the value must not contain escapes. For any other filter,
// tryFastPlan returns false.
func tryFastPlan(kind Kind, text string) (p plan, ok bool) {
	name, rest, ok := strings.Cut(text, " ")
	if !ok || len(text) > filter.MaxLength || !utf8.ValidString(text) || len(rest) < len(`eq "x"`) ||
		!strings.EqualFold(rest[:4], `eq "`) || rest[len(rest)-1] != '"' {
		return plan{}, false
	}
	value := rest[4 : len(rest)-1]
	if directory.TrimSpace(value) == "" {
		return plan{}, false
	}
	for i := range len(value) {
		if c := value[i]; c == '"' || c == '\\' || c < ' ' {
			return plan{}, false
		}
	}
	for i := range indexes[kind] {
		x := &indexes[kind][i]
		if x.op == filter.Eq && strings.EqualFold(x.path, name) {
			return plan{kind: kind, index: x, value: value}, true
		}
	}
	return plan{}, false
}

// newPlan splits a filter into its "and" terms and chooses the best index for them. Terms that the index or the
// membership check already covers are not evaluated again for each candidate.
func newPlan(kind Kind, n filter.Node) plan {
	p := plan{kind: kind}
	if kind == Users {
		n = filter.IgnorePadding(n)
	}
	var rest []filter.Node
	best, indexedTerm := -1, -1
	for _, term := range splitConjunction(n) {
		compare, value := asStringComparison(term)
		if value != "" && compare.Op == filter.Eq && compare.Ref.String() == "members.value" {
			p.members = append(p.members, directory.ResourceID(value))
			continue
		}
		if value != "" {
			if x, rank := findIndex(kind, compare.Ref.String(), compare.Op, value); x != nil && (best < 0 || rank < best) {
				p.index, p.value, best, indexedTerm = x, value, rank, len(rest)
			}
		}
		if substring := extractRequiredSubstring(kind, &compare, value); len(substring) > len(p.substring) {
			p.substring = substring
		}
		rest = append(rest, term)
	}
	switch {
	case p.index != nil:
		rest = slices.Delete(rest, indexedTerm, indexedTerm+1)
	case len(p.members) > 0:
		p.value = string(p.members[0])
		p.index, _ = findIndex(kind, "members.value", filter.Eq, p.value)
	default:
		p.useValuePathIndex(n)
	}
	if p.index == nil {
		p.alternatives = findAlternatives(kind, rest)
	}
	if p.index == nil && kind == Users {
		p.screen = conjunction(slices.DeleteFunc(slices.Clone(rest), func(term filter.Node) bool { return !isScreen(term) }))
		rest = slices.DeleteFunc(rest, isScreen)
	}
	p.rest = conjunction(rest)
	return p
}

func isScreen(term filter.Node) bool {
	compare, ok := term.(filter.Compare)
	return ok && compare.TestsOneString()
}

// conjunction is the inverse of splitConjunction. It returns nil if there are no terms.
func conjunction(terms []filter.Node) filter.Node {
	switch len(terms) {
	case 0:
		return nil
	case 1:
		return terms[0]
	}
	return filter.And(terms)
}

// findAlternatives looks for a term such as `userName eq "a" or userName eq "b"`, in which each operand selects by an ID, a name or an
// address. It returns the plans for those operands, or nil.
func findAlternatives(kind Kind, terms []filter.Node) []plan {
	for _, term := range terms {
		var plans []plan
		operands, _ := term.(filter.Or)
		for _, operand := range operands {
			if p := newPlan(kind, operand); p.looksUpByIdentity() {
				plans = append(plans, p)
			}
		}
		if len(plans) > 0 && len(plans) == len(operands) {
			return plans
		}
	}
	return nil
}

// searchableAttributes are the attributes that the ledger's search index covers.
var searchableAttributes = []string{"userName", "displayName", "emails.value"}

// extractRequiredSubstring returns the case-folded substring that a name or email address must contain to satisfy a comparison.
// It returns "" if the search index does not apply. Surrounding spaces are trimmed, as they are in the index.
func extractRequiredSubstring(kind Kind, compare *filter.Compare, value string) string {
	requiresValue := value != "" && (compare.Op == filter.Eq || compare.Op.IsSubstring())
	isSearchable := kind == Users && slices.Contains(searchableAttributes, compare.Ref.String())
	if !requiresValue || !isSearchable {
		return ""
	}
	return strings.TrimSpace(strings.ReplaceAll(directory.Fold(value), "\n", " "))
}

// useValuePathIndex looks for an indexed equality inside a value path, such as emails[type eq "work" and value eq
// "jo@example.com"]. The index only narrows the candidates; the whole filter is still evaluated.
func (p *plan) useValuePathIndex(n filter.Node) {
	path, value, ok := filter.FindEquality(n, "emails.value", "groups.value", "members.value")
	if !ok {
		return
	}
	if x, _ := findIndex(p.kind, path, filter.Eq, value); x != nil {
		p.index, p.value = x, value
	}
}

func splitConjunction(n filter.Node) []filter.Node {
	and, ok := n.(filter.And)
	if !ok {
		return []filter.Node{n}
	}
	var parts []filter.Node
	for _, child := range and {
		parts = append(parts, splitConjunction(child)...)
	}
	return parts
}

func asStringComparison(n filter.Node) (filter.Compare, string) {
	compare, ok := n.(filter.Compare)
	if !ok {
		return filter.Compare{}, ""
	}
	value, _ := compare.Value.(string)
	return compare, value
}

// candidates returns the records that the plan must examine. It also reports whether they come from a scan rather than
// an index lookup.
func (p *plan) candidates(o *state.Organization) (seq iter.Seq[record], scan bool) {
	if p.index != nil {
		return p.index.lookup(o, p.value), false
	}
	if p.alternatives != nil {
		return p.unionOfAlternatives(o), false
	}
	if p.substring != "" {
		return visibleRecords(o.CandidateUsersForQuery(directory.SourceSCIM, p.substring), userRecord), true
	}
	return recordsFrom(o, p.kind, 0), true
}

func (p *plan) unionOfAlternatives(o *state.Organization) iter.Seq[record] {
	return func(yield func(record) bool) {
		seen := make(map[directory.Number]bool)
		for _, alternative := range p.alternatives {
			for r := range alternative.index.lookup(o, alternative.value) {
				if !seen[r.number] && !yield(r) {
					return
				}
				seen[r.number] = true
			}
		}
	}
}
