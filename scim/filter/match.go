package filter

import (
	"cmp"
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"domicile/scim/schema"
)

// Match reports whether a resource matches a filter. The object must contain the attributes that the filter uses (see
// ReferencedAttributes). In particular, the caller must add "id", "meta", "members" and "groups" if they are needed.
func Match(n Node, o schema.Object) bool { return n.match(o) }

// MatchElement reports whether one element of a multi-valued attribute matches a value filter (the filter in brackets).
// If the element is a simple value, the filter can refer to it as "value".
func MatchElement(n Node, element any) bool {
	o, ok := element.(schema.Object)
	if !ok {
		o = schema.Object{"value": element}
	}
	return n.match(o)
}

func (a And) match(o schema.Object) bool {
	for _, child := range a {
		if !child.match(o) {
			return false
		}
	}
	return true
}

func (or Or) match(o schema.Object) bool {
	for _, child := range or {
		if child.match(o) {
			return true
		}
	}
	return false
}

func (n Not) match(o schema.Object) bool { return !n.Node.match(o) }

func (p Present) match(o schema.Object) bool { return isPresent(p.Ref, o) }

// isPresent implements the "pr" (present) operator.
func isPresent(ref schema.Ref, o schema.Object) bool {
	return anyValueMatches(ref, o, func(v any) bool { return !ref.Target().IsEmpty(v) })
}

func (p ValuePath) match(o schema.Object) bool {
	return anyValueMatches(p.Ref, o, func(element any) bool { return MatchElement(p.Filter, element) })
}

func (c Compare) match(o schema.Object) bool {
	if c.Value == nil {
		return isPresent(c.Ref, o) == (c.Op == Ne)
	}
	if c.Value == false && c.Ref.URN == "" && c.Ref.Attr.Name == "primary" { // primary defaults to false (RFC 7643 §2.4)
		return schema.IsPrimary(o) == (c.Op == Ne)
	}
	if c.Op == Ne {
		return !anyValueMatches(c.Ref, o, func(v any) bool { return c.matchValue(Eq, v) })
	}
	return anyValueMatches(c.Ref, o, func(v any) bool { return c.matchValue(c.Op, v) })
}

// TestsOneString reports whether the comparison depends only on one stored, single-valued string attribute of the core schema, and
// fails if a resource lacks it.
func (c Compare) TestsOneString() bool {
	a := c.Ref.Attr
	_, isText := c.Value.(string)
	isCoreAttribute := c.Ref.URN == "" && c.Ref.Sub == nil
	isStoredString := a.Type == schema.TypeString && !a.MultiValued && a.IsStored()
	return isText && c.Op != Ne && isCoreAttribute && isStoredString
}

// MatchString reports whether a string value satisfies the comparison, whose operator must not be "ne".
func (c *Compare) MatchString(text string) bool { return c.matchString(c.Op, text) }

// ComparesTimes reports whether the comparison treats its operand as a time.
func (c *Compare) ComparesTimes() bool { return !c.when.IsZero() }

// MatchTime is like MatchString for a comparison of times.
func (c *Compare) MatchTime(at time.Time) bool { return satisfiesOrder(c.Op, at.Compare(c.when)) }

// anyValueMatches reports whether the test function returns true for any value of the given attribute.
func anyValueMatches(ref schema.Ref, o schema.Object, test func(any) bool) bool {
	if ref.URN != "" {
		o, _ = o[ref.URN].(schema.Object)
	}
	v, ok := o[ref.Attr.Name]
	if !ok {
		return false
	}
	list, isList := v.([]any)
	if !isList {
		return valueOrSubAttributeMatches(ref.Sub, v, test)
	}
	for _, element := range list {
		if valueOrSubAttributeMatches(ref.Sub, element, test) {
			return true
		}
	}
	return false
}

func valueOrSubAttributeMatches(sub *schema.Attribute, v any, test func(any) bool) bool {
	if sub == nil {
		return test(v)
	}
	o, _ := v.(schema.Object)
	inner, ok := o[sub.Name]
	return ok && test(inner)
}

// matchValue reports whether a stored value matches the operand under the given operator.
func (c Compare) matchValue(op Op, v any) bool {
	switch stored := v.(type) {
	case bool:
		return stored == c.Value
	case json.Number:
		operand, ok := c.Value.(json.Number)
		return ok && satisfiesOrder(op, compareNumbers(stored, operand))
	case string:
		return c.matchString(op, stored)
	}
	return false
}

func (c *Compare) matchString(op Op, stored string) bool {
	switch {
	case c.ComparesTimes():
		at, ok := schema.ParseTime(stored)
		return ok && satisfiesOrder(op, at.Compare(c.when))
	case c.Ref.Target().CaseExact:
		return satisfiesStringOp(op, stored, c.folded)
	case op == Co:
		return schema.ContainsFolded(stored, c.folded)
	case op == Eq && c.ignoresPadding:
		return schema.EqualsFolded(strings.TrimSpace(stored), strings.TrimSpace(c.folded))
	case op.IsSubstring() && c.ignoresPadding:
		stored = schema.Fold(stored)
		return satisfiesStringOp(op, stored, c.folded) || satisfiesStringOp(op, strings.TrimSpace(stored), c.folded)
	case op == Eq:
		return schema.EqualsFolded(stored, c.folded)
	}
	return satisfiesStringOp(op, schema.Fold(stored), c.folded)
}

func satisfiesStringOp(op Op, stored, operand string) bool {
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

// satisfiesOrder reports whether the result of a three-way comparison satisfies op.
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

// compareNumbers compares integers exactly, and other numbers with float64 precision.
func compareNumbers(a, b json.Number) int {
	x, errX := strconv.ParseInt(a.String(), 10, 64)
	y, errY := strconv.ParseInt(b.String(), 10, 64)
	if errX == nil && errY == nil {
		return cmp.Compare(x, y)
	}
	// Both numbers are syntactically valid, so the only possible error is a value out of range. In that case,
	// ParseFloat returns an infinity with the correct sign.
	fx, _ := strconv.ParseFloat(a.String(), 64)
	fy, _ := strconv.ParseFloat(b.String(), 64)
	return cmp.Compare(fx, fy)
}
