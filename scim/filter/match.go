package filter

import (
	"cmp"
	"encoding/json"
	"strconv"
	"strings"

	"domicile/scim/schema"
)

// Match reports whether a resource satisfies a filter. The Object must hold what
// the filter mentions (see Members): id, meta, members and groups are matched
// only if they are there.
func Match(n Node, o schema.Object) bool { return n.match(o) }

// MatchElement reports whether one element of a multi-valued attribute satisfies
// the filter within brackets. An element of a simple list is its own "value".
func MatchElement(n Node, element any) bool {
	o, ok := element.(schema.Object)
	if !ok {
		o = schema.Object{"value": element}
	}
	return n.match(o)
}

func (n And) match(o schema.Object) bool {
	for _, child := range n {
		if !child.match(o) {
			return false
		}
	}
	return true
}

func (n Or) match(o schema.Object) bool {
	for _, child := range n {
		if child.match(o) {
			return true
		}
	}
	return false
}

func (n Not) match(o schema.Object) bool { return !n.Node.match(o) }

func (n Present) match(o schema.Object) bool { return isPresent(n.Ref, o) }

// isPresent is the meaning of pr.
func isPresent(ref schema.Ref, o schema.Object) bool {
	return anyValue(ref, o, func(v any) bool { return !ref.Target().IsEmpty(v) })
}

func (n ValuePath) match(o schema.Object) bool {
	return anyValue(n.Ref, o, func(element any) bool { return MatchElement(n.Filter, element) })
}

func (n Compare) match(o schema.Object) bool {
	if n.Value == nil {
		return isPresent(n.Ref, o) == (n.Op == Ne)
	}
	if n.Value == false && n.Ref.URN == "" && n.Ref.Attr.Name == "primary" { // an element that does not say is not primary (RFC 7643 §2.4)
		return schema.IsPrimary(o) == (n.Op == Ne)
	}
	if n.Op == Ne {
		return !anyValue(n.Ref, o, func(v any) bool { return n.matchValue(Eq, v) })
	}
	return anyValue(n.Ref, o, func(v any) bool { return n.matchValue(n.Op, v) })
}

// StringAttribute returns the stored attribute whose one text decides a comparison, by Holds:
// a resource without it does not match. ok is false for comparisons that look at
// more.
func (n Compare) StringAttribute() (attribute string, ok bool) {
	a := n.Ref.Attr
	_, isText := n.Value.(string)
	ok = isText && n.Op != Ne && n.Ref.URN == "" && n.Ref.Sub == nil && a.Type == schema.TypeString && !a.MultiValued && a.Stored()
	return a.Name, ok
}

// MatchString compares a text with the operand.
func (n Compare) MatchString(text string) bool { return n.matchValue(n.Op, text) }

// anyValue reports whether the test holds for one of the values that ref leads to.
func anyValue(ref schema.Ref, o schema.Object, test func(any) bool) bool {
	if ref.URN != "" {
		o, _ = o[ref.URN].(schema.Object)
	}
	v, ok := o[ref.Attr.Name]
	if !ok {
		return false
	}
	list, isList := v.([]any)
	if !isList {
		return testValue(ref.Sub, v, test)
	}
	for _, element := range list {
		if testValue(ref.Sub, element, test) {
			return true
		}
	}
	return false
}

func testValue(sub *schema.Attribute, v any, test func(any) bool) bool {
	if sub == nil {
		return test(v)
	}
	o, _ := v.(schema.Object)
	inner, ok := o[sub.Name]
	return ok && test(inner)
}

// matchValue compares one stored value with the operand.
func (n Compare) matchValue(op Op, v any) bool {
	switch stored := v.(type) {
	case bool:
		return stored == n.Value
	case json.Number:
		operand, ok := n.Value.(json.Number)
		return ok && satisfiesOrder(op, compareNumbers(stored, operand))
	case string:
		if !n.when.IsZero() {
			at, ok := schema.ParseTime(stored)
			return ok && satisfiesOrder(op, at.Compare(n.when))
		}
		if n.Ref.Target().CaseExact {
			return compareText(op, stored, n.folded)
		}
		if op == Co {
			return schema.Contains(stored, n.folded)
		}
		return compareText(op, schema.Fold(stored), n.folded)
	}
	return false
}

func compareText(op Op, stored, operand string) bool {
	switch op {
	case Co:
		return strings.Contains(stored, operand)
	case Sw:
		return strings.HasPrefix(stored, operand)
	case Ew:
		return strings.HasSuffix(stored, operand)
	}
	return satisfiesOrder(op, cmp.Compare(stored, operand))
}

// satisfiesOrder applies an operator to the outcome of a comparison.
func satisfiesOrder(op Op, order int) bool {
	switch op {
	case Eq:
		return order == 0
	case Gt:
		return order > 0
	case Ge:
		return order >= 0
	case Lt:
		return order < 0
	case Le:
		return order <= 0
	}
	return false
}

// compareNumbers is exact for integers and as exact as float64 otherwise.
func compareNumbers(a, b json.Number) int {
	x, errX := strconv.ParseInt(a.String(), 10, 64)
	y, errY := strconv.ParseInt(b.String(), 10, 64)
	if errX == nil && errY == nil {
		return cmp.Compare(x, y)
	}
	// Both passed the number grammar, so an error is only a value out of range,
	// for which ParseFloat gives the infinity of the right sign.
	fx, _ := strconv.ParseFloat(a.String(), 64)
	fy, _ := strconv.ParseFloat(b.String(), 64)
	return cmp.Compare(fx, fy)
}
