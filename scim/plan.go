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

// plan is how the resources of one kind that match a filter are found. The zero plan, but for its kind, finds all.
type plan struct {
	kind Kind
	// index gives the candidates for value; nil means that every resource is one.
	index *index
	value string
	// members must each be a member of a candidate: members.value eq "id" without loading the members.
	members []directory.ResourceID
	// substring stands in a name or an address of each candidate, folded; it only narrows them.
	substring string
	// stringFilters are comparisons with one text of a user, by which a scan passes over most users at little cost.
	stringFilters []filter.Compare
	// rest must hold for a candidate besides, nil for nothing.
	rest filter.Node
}

// hasFilter reports whether the plan finds less than everything.
func (p *plan) hasFilter() bool {
	return p.index != nil || len(p.members) > 0 || len(p.stringFilters) > 0 || p.rest != nil
}

// quickPlan reads attribute eq "text", what identity providers ask all day, without parsing: no escapes, no brackets, an
// attribute with an index. ok is false for anything else, right or wrong.
func quickPlan(kind Kind, text string) (p plan, ok bool) {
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

// newPlan chooses the best index that a filter's conjunction allows. What the index and the members answer is not asked
// again of each candidate.
func newPlan(kind Kind, n filter.Node) plan {
	p := plan{kind: kind}
	var rest []filter.Node
	best, indexedTerm := -1, -1
	for _, term := range conjuncts(n) {
		compare, value := asStringComparison(term)
		if value != "" && compare.Op == filter.Eq && compare.Ref.String() == "members.value" {
			p.members = append(p.members, directory.ResourceID(value))
			continue
		}
		if value != "" {
			if x, rank := indexFor(kind, compare.Ref.String(), compare.Op, value); x != nil && (best < 0 || rank < best) {
				p.index, p.value, best, indexedTerm = x, value, rank, len(rest)
			}
		}
		if substring := searchSubstring(kind, &compare, value); len(substring) > len(p.substring) {
			p.substring = substring
		}
		rest = append(rest, term)
	}
	switch {
	case p.index != nil:
		rest = slices.Delete(rest, indexedTerm, indexedTerm+1)
	case len(p.members) > 0:
		p.value = string(p.members[0])
		p.index, _ = indexFor(kind, "members.value", filter.Eq, p.value)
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

// searchableAttributes are the attributes whose texts the ledger's search looks through.
var searchableAttributes = []string{"userName", "displayName", "emails.value"}

// searchSubstring returns what a comparison wants to stand in a name or an address, folded; empty for nothing. Blanks around it are left out,
// as they are around names in the search.
func searchSubstring(kind Kind, compare *filter.Compare, value string) string {
	if kind != Users || value == "" || !compare.Op.IsSubstring() || !slices.Contains(searchableAttributes, compare.Ref.String()) {
		return ""
	}
	return strings.TrimSpace(strings.ReplaceAll(directory.Fold(value), "\n", " "))
}

// useValuePathIndex looks for an equality within brackets, such as emails[type eq "work" and value eq "jo@example.com"]: it
// narrows the candidates, the filter still decides.
func (p *plan) useValuePathIndex(n filter.Node) {
	path, value, ok := filter.FindEquality(n, "emails.value", "groups.value", "members.value")
	if !ok {
		return
	}
	if x, _ := indexFor(p.kind, path, filter.Eq, value); x != nil {
		p.index, p.value = x, value
	}
}

func conjuncts(n filter.Node) []filter.Node {
	and, ok := n.(filter.And)
	if !ok {
		return []filter.Node{n}
	}
	var parts []filter.Node
	for _, child := range and {
		parts = append(parts, conjuncts(child)...)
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

// candidates are what the plan has to look at, and whether that is everything there is.
func (p *plan) candidates(o *state.Organization) (seq iter.Seq[record], scan bool) {
	if p.index != nil {
		return p.index.lookup(o, p.value), false
	}
	if p.kind != Users {
		return recordsFrom(o, p.kind, 0), true
	}
	users := o.Users(directory.SourceSCIM, 0)
	if p.substring != "" {
		users = o.CandidateUsers(directory.SourceSCIM, p.substring)
	}
	return func(yield func(record) bool) {
		for user := range users {
			if p.matchesStringFilters(user) && !yield(userRecord(user)) {
				return
			}
		}
	}, true
}

// matchesStringFilters decides the comparisons with texts.
func (p *plan) matchesStringFilters(user *directory.User) bool {
	for i := range p.stringFilters {
		name, _ := p.stringFilters[i].StringAttribute()
		text, ok, conclusive := user.Attributes.LookupString(name)
		if !conclusive {
			text, ok = schema.PickString(user.Attributes.Text(), name)
		}
		if !ok || !p.stringFilters[i].MatchString(text) {
			return false
		}
	}
	return true
}

// neededAttributes is what of a resource a filter and an order look at.
type neededAttributes struct {
	separate []string // what the ledger has beside the document
	stored   []string // what is read from it
	schemas  bool     // follow from what is stored
}

func collectNeededAttributes(rt *schema.ResourceType, kind Kind, n filter.Node, order filter.Sort) neededAttributes {
	names := filter.Attributes(n)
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
