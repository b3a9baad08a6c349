package filter

import (
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"domicile/scim/schema"
)

// Op is a comparison operator from RFC 7644 Table 3.
type Op uint8

// The comparison operators. The "pr" operator is represented by the Present type.
const (
	Eq Op = iota
	Ne
	Co
	Sw
	Ew
	Gt
	Ge
	Lt
	Le
)

var opNames = [...]string{"eq", "ne", "co", "sw", "ew", "gt", "ge", "lt", "le"}

// String returns the operator as written in a filter.
func (op Op) String() string { return opNames[op] }

// IsSubstring reports whether op is "co", "sw" or "ew". These operators match only values that contain the operand.
func (op Op) IsSubstring() bool { return op == Co || op == Sw || op == Ew }

func (op Op) isOrdering() bool { return op >= Gt }

// Node is a parsed filter: And, Or, Not, Compare, Present or ValuePath. It is immutable. Its String method returns the
// canonical form, and parsing that form yields an equal Node.
type Node interface {
	String() string
	match(o schema.Object) bool
}

// And matches if all of its operands match.
type And []Node

// Or matches if any of its operands matches.
type Or []Node

// Not matches if its operand does not match.
type Not struct{ Node Node }

// Present is the "pr" operator. It matches if the attribute has a non-empty value.
type Present struct{ Ref schema.Ref }

// Compare compares an attribute with a value. Value is a string, a bool, a json.Number, or nil for null. Inside a value
// filter, Ref is relative to the element.
type Compare struct {
	Ref   schema.Ref
	Op    Op
	Value any

	// The following fields hold the operand as a normalized string and as a parsed time.
	folded string
	when   time.Time

	ignoresPadding bool // see IgnorePadding
}

// setString sets the operand to a string, and case-folds it unless the attribute is caseExact.
func (c *Compare) setString(text string) {
	c.Value, c.folded = text, text
	if !c.Ref.Target().CaseExact {
		c.folded = schema.Fold(text)
	}
}

// ValuePath matches if any element of a multi-valued attribute matches the filter in brackets.
type ValuePath struct {
	Ref    schema.Ref
	Filter Node
}

func (a And) String() string {
	return joinNodes(a, " and ", func(child Node) bool {
		switch child.(type) {
		case And, Or:
			return true
		}
		return false
	})
}

func (or Or) String() string {
	return joinNodes(or, " or ", func(child Node) bool {
		_, nested := child.(Or)
		return nested
	})
}

func joinNodes(nodes []Node, word string, needsParens func(Node) bool) string {
	parts := make([]string, len(nodes))
	for i, child := range nodes {
		parts[i] = child.String()
		if needsParens(child) {
			parts[i] = "(" + parts[i] + ")"
		}
	}
	return strings.Join(parts, word)
}

func (n Not) String() string { return "not (" + n.Node.String() + ")" }

func (p Present) String() string { return p.Ref.String() + " pr" }

func (c Compare) String() string {
	return c.Ref.String() + " " + c.Op.String() + " " + formatLiteral(c.Value)
}

func (p ValuePath) String() string { return p.Ref.String() + "[" + p.Filter.String() + "]" }

func formatLiteral(v any) string {
	switch v := v.(type) {
	case string:
		return string(schema.AppendString(nil, v))
	case bool:
		return strconv.FormatBool(v)
	case json.Number:
		return v.String()
	}
	return "null"
}
