package scim

import (
	"iter"
	"slices"
	"strings"
	"unicode/utf8"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/scim/filter"
	"domicile/scim/schema"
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
	// stringFilters are comparisons that each test one string attribute of a user. They let a scan reject most users
	// cheaply.
	stringFilters []filter.Compare
	// rest is the remainder of the filter, which a candidate must also match. It may be nil.
	rest filter.Node
}

// hasFilter reports whether the plan can exclude any resources.
func (p *plan) hasFilter() bool {
	return p.index != nil || len(p.members) > 0 || len(p.stringFilters) > 0 || p.rest != nil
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
	if p.index == nil && kind == Users {
		rest = slices.DeleteFunc(rest, func(term filter.Node) bool {
			compare, _ := asStringComparison(term)
			if compare.Ref.Attr == nil {
				return false
			}
			_, ok := compare.StringAttribute()
			if ok {
				p.stringFilters = append(p.stringFilters, compare)
			}
			return ok
		})
	}
	switch len(rest) {
	case 0:
	case 1:
		p.rest = rest[0]
	default:
		p.rest = filter.And(rest)
	}
	return p
}

// searchableAttributes are the attributes that the ledger's search index covers.
var searchableAttributes = []string{"userName", "displayName", "emails.value"}

// extractRequiredSubstring returns the case-folded substring that a name or email address must contain to satisfy a comparison.
// It returns "" if the search index does not apply. Surrounding spaces are trimmed, as they are in the index.
func extractRequiredSubstring(kind Kind, compare *filter.Compare, value string) string {
	if kind != Users || value == "" || !compare.Op.IsSubstring() ||
		!slices.Contains(searchableAttributes, compare.Ref.String()) {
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
	if p.kind != Users {
		return recordsFrom(o, p.kind, 0), true
	}
	users := o.UsersBySource(directory.SourceSCIM, 0)
	if p.substring != "" {
		users = o.CandidateUsersForQuery(directory.SourceSCIM, p.substring)
	}
	return func(yield func(record) bool) {
		for user := range users {
			if p.matchesStringFilters(user) && !yield(userRecord(user)) {
				return
			}
		}
	}, true
}

// matchesStringFilters reports whether the user matches all of p.stringFilters.
func (p *plan) matchesStringFilters(user *directory.User) bool {
	for i := range p.stringFilters {
		name, _ := p.stringFilters[i].StringAttribute()
		text, ok, conclusive := user.Attributes.LookupString(name)
		if !conclusive {
			text, ok = schema.DecodeStringAttribute(user.Attributes.Text(), name)
		}
		if !ok || !p.stringFilters[i].MatchString(text) {
			return false
		}
	}
	return true
}

// neededAttributes lists the attributes that are needed to filter and sort a resource.
type neededAttributes struct {
	separate []string // attributes that the ledger stores outside the document
	stored   []string // attributes that are read from the stored document
	schemas  bool     // whether the "schemas" attribute is needed; it is derived from the stored extensions
}

func collectNeededAttributes(rt *schema.ResourceType, kind Kind, n filter.Node, order filter.Sort) neededAttributes {
	names := filter.ReferencedAttributes(n)
	if sortBy := order.Attribute(); sortBy != "" && !slices.Contains(names, sortBy) {
		names = append(names, sortBy)
	}
	var s neededAttributes
	for _, name := range names {
		switch {
		case name == "schemas":
			s.schemas = true
			for _, extension := range rt.Extensions {
				s.stored = append(s.stored, extension.Schema.ID)
			}
		case isStoredSeparately(kind, name):
			s.separate = append(s.separate, name)
		default:
			s.stored = append(s.stored, name)
		}
	}
	return s
}
