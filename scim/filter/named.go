package filter

// ValueSplit divides the elements of a list by what a value filter needs to decide on them. An element whose value the filter names
// in a `value eq "…"` needs the whole filter. For all others, those comparisons are false, which often decides the filter at once.
type ValueSplit struct {
	// Named holds the operands of the `value eq` comparisons, as the client wrote them. It may have duplicates.
	Named []string
	// Others is the filter for all other elements. It is nil if none of them matches.
	Others Node

	whole Node
	terms int // the number of comparisons in the whole filter, apart from `value eq`
}

// SplitByValue analyzes a value filter (the filter in brackets).
func SplitByValue(n Node) ValueSplit {
	s := ValueSplit{whole: n}
	s.Others = s.withoutNamed(n)
	return s
}

// Matches is like MatchElement. The caller says whether the element's value may be one of Named.
func (s *ValueSplit) Matches(element any, isNamed bool) bool {
	if isNamed {
		return MatchElement(s.whole, element)
	}
	return s.Others != nil && MatchElement(s.Others, element)
}

// withoutNamed simplifies a filter on the assumption that every `value eq` is false. Nil stands for false, and an empty And for true.
func (s *ValueSplit) withoutNamed(n Node) Node {
	switch n := n.(type) {
	case And:
		if children := s.eachWithoutNamed(n); len(children) == len(n) {
			return And(children)
		}
		return nil
	case Or:
		if children := s.eachWithoutNamed(n); len(children) > 0 {
			return Or(children)
		}
		return nil
	case Not:
		if child := s.withoutNamed(n.Node); child != nil {
			return Not{child}
		}
		return And{}
	case Compare:
		isSingleValue := n.Ref.Attr.Name == "value" && !n.Ref.Attr.MultiValued // In a custom schema, it can be a list.
		if text, isText := n.Value.(string); isText && n.Op == Eq && isSingleValue && !n.ComparesTimes() {
			s.Named = append(s.Named, text)
			return nil
		}
	}
	s.terms++
	return n
}

// eachWithoutNamed simplifies the operands of "and" or "or", and leaves out those that are false.
func (s *ValueSplit) eachWithoutNamed(nodes []Node) (kept []Node) {
	for _, n := range nodes {
		if child := s.withoutNamed(n); child != nil {
			kept = append(kept, child)
		}
	}
	return kept
}

// Cost returns the number of comparisons to count for each element that is checked. It leaves out `value eq`, but visiting
// every element counts as one.
func (s ValueSplit) Cost() int {
	if s.Others != nil {
		return max(s.terms, 1)
	}
	return s.terms
}
