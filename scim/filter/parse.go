package filter

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"domicile/scim/schema"
)

// Parse parses a filter for one resource type. It also returns the quirks that it tolerated. Every name must be an
// attribute of the resource type, and every comparison must be valid for the attribute's data type. Otherwise, Parse
// returns an invalidFilter error that includes the position. If the filter uses a secret attribute (one that is never
// returned), the error has the scimType "sensitive".
func Parse(rt *schema.ResourceType, text string, d schema.Dialect) (Node, []schema.QuirkUse, error) {
	return parse([]*schema.ResourceType{rt}, text, d)
}

// ParseRoot parses a filter for a query across resource types (RFC 7644 §3.4.2.1), and returns one Node for each type.
// An attribute that exists in only some of the types is treated as having no value in the others.
func ParseRoot(types []*schema.ResourceType, text string, d schema.Dialect) ([]Node, []schema.QuirkUse, error) {
	nodes := make([]Node, len(types))
	var quirks schema.Quirks
	for i := range types {
		ordered := append([]*schema.ResourceType{types[i]}, slices.Delete(slices.Clone(types), i, i+1)...)
		n, used, err := parse(ordered, text, d)
		if err != nil {
			return nil, nil, err
		}
		nodes[i] = n
		quirks.RecordAll(used)
	}
	return nodes, quirks, nil
}

func parse(types []*schema.ResourceType, text string, d schema.Dialect) (Node, []schema.QuirkUse, error) {
	p := parser{
		types:    types,
		Lenience: schema.Lenience{Dialect: d},
		lexer:    lexer{text: text, scimType: schema.InvalidFilter, label: "filter"},
	}
	n, err := p.parseFilter()
	return n, p.Quirks, err
}

// parseFilter parses the entire input as a filter.
func (p *parser) parseFilter() (Node, error) {
	if err := p.validate(); err != nil {
		return nil, err
	}
	p.skipSpace()
	if p.isAtEnd() {
		return nil, schema.NewError(schema.InvalidFilter, "",
			`the filter is empty; use an expression such as userName eq "jo@example.com"`)
	}
	n, err := p.parseOr()
	if err != nil {
		return nil, err
	}
	p.skipSpace()
	if !p.isAtEnd() {
		return nil, p.errorf("expected \"and\", \"or\" or the end of the filter, but found %s", schema.Quote(p.text[p.pos:]))
	}
	return n, nil
}

// parser is a recursive-descent parser. From highest to lowest, the precedence is: parentheses, "not", "and", "or".
type parser struct {
	lexer
	schema.Lenience
	types []*schema.ResourceType
	// element is the attribute whose value filter is being parsed, or nil outside of brackets.
	element *schema.Attribute
	depth   int
	terms   int
}

func (p *parser) parseOr() (Node, error) {
	return p.parseSequence("or", p.parseAnd, func(parts []Node) Node { return Or(parts) })
}

func (p *parser) parseAnd() (Node, error) {
	return p.parseSequence("and", p.parseUnary, func(parts []Node) Node { return And(parts) })
}

func (p *parser) parseSequence(word string, part func() (Node, error), combine func([]Node) Node) (Node, error) {
	var parts []Node
	for {
		n, err := part()
		if err != nil {
			return nil, err
		}
		parts = append(parts, n)
		p.skipSpace()
		if !p.acceptKeyword(word) {
			break
		}
	}
	if len(parts) == 1 {
		return parts[0], nil
	}
	return combine(parts), nil
}

func (p *parser) parseUnary() (Node, error) {
	p.skipSpace()
	if p.accept('(') {
		return p.parseGroup(')', p.parseOr)
	}
	start := p.pos
	if p.acceptKeyword("not") {
		p.skipSpace()
		if p.accept('(') {
			n, err := p.parseGroup(')', p.parseOr)
			if err != nil {
				return nil, err
			}
			return Not{n}, nil
		}
		p.pos = start
	}
	return p.parseTerm()
}

// parseGroup parses an expression in parentheses or brackets. The opening delimiter has already been consumed.
func (p *parser) parseGroup(closing byte, inner func() (Node, error)) (Node, error) {
	opened := p.pos - 1
	p.depth++
	if p.depth > MaxDepth {
		return nil, p.errorf("the filter has more than %d levels of nesting", MaxDepth)
	}
	n, err := inner()
	if err != nil {
		return nil, err
	}
	p.depth--
	p.skipSpace()
	if p.accept(closing) {
		return n, nil
	}
	if p.isAtEnd() {
		return nil, p.errorfAt(opened, "%q is not closed", p.text[opened:opened+1])
	}
	return nil, p.errorf("expected %q or a logical operator (and, or), but found %s", string(closing),
		schema.Quote(p.text[p.pos:]))
}

func (p *parser) parseTerm() (Node, error) {
	if p.terms++; p.terms > MaxTerms {
		return nil, p.errorf("the filter has more than %d comparisons", MaxTerms)
	}
	start := p.pos
	name := p.scanName(p.currentResourceType())
	if name == "" {
		return nil, p.errorf("expected an attribute name")
	}
	ref, err := p.resolveAttribute(start, name)
	if err != nil {
		return nil, err
	}
	p.skipSpace()
	if p.accept('[') {
		return p.parseValuePath(start, ref)
	}
	return p.parseComparison(start, ref)
}

func (p *parser) currentResourceType() *schema.ResourceType {
	if p.element != nil {
		return nil
	}
	return p.types[0]
}

// resolveAttribute looks up an attribute name. Inside brackets, the name refers to a sub-attribute of the element.
// Otherwise, it refers to an attribute of the resource type.
func (p *parser) resolveAttribute(start int, name string) (schema.Ref, error) {
	if p.element != nil {
		if sub := p.lookupSubAttribute(p.element, name); sub != nil {
			return schema.Ref{Attr: sub}, nil
		}
		return schema.Ref{}, p.errorfAt(start, "%s has no sub-attribute %s", p.element.Name, schema.Quote(name))
	}
	for _, rt := range p.types {
		ref, ok := p.Find(rt, name)
		if !ok || ref.Attr == nil {
			continue
		}
		if isSecret(ref) {
			return schema.Ref{}, schema.NewError(schema.Sensitive, ref.String(),
				"cannot filter by %s because it is a secret attribute", ref)
		}
		return ref, nil
	}
	return schema.Ref{}, p.errorfAt(start, "%s", p.types[0].ExplainUnresolved(name))
}

// isSecret reports whether an attribute or its parent is marked as never returned to clients.
func isSecret(ref schema.Ref) bool {
	return ref.Attr.Returned == schema.ReturnedNever || ref.Target().Returned == schema.ReturnedNever
}

// lookupSubAttribute looks up a sub-attribute by name. The name may be qualified with the name of the parent attribute.
// The elements of a simple multi-valued attribute have one implicit sub-attribute, "value".
func (p *parser) lookupSubAttribute(a *schema.Attribute, name string) *schema.Attribute {
	if sub := a.SubAttribute(name); sub != nil {
		return sub
	}
	if ref, ok := p.types[0].Find(name); ok && ref.Attr == a && ref.Sub != nil {
		return ref.Sub
	}
	if a.Type == schema.TypeComplex || !strings.EqualFold(name, "value") {
		return nil
	}
	value := *a
	value.Name, value.MultiValued = "value", false
	return &value
}

// parseValuePath parses a value filter after its opening bracket. If a sub-attribute comparison follows the closing
// bracket, it is parsed too. That comparison applies to the same element as the value filter.
func (p *parser) parseValuePath(start int, ref schema.Ref) (Node, error) {
	if p.element != nil || ref.Sub != nil {
		return nil, p.errorfAt(p.pos-1, "brackets must follow a top-level attribute and cannot be nested")
	}
	n, err := p.parseValueFilter(ref.Attr)
	if err != nil {
		return nil, err
	}
	after := p.pos
	sub := p.lookupSubAttribute(ref.Attr, "value")
	switch p.skipSpace(); {
	case p.accept('.'):
		name := p.scanName(nil)
		if sub = p.lookupSubAttribute(ref.Attr, name); sub == nil {
			return nil, p.errorfAt(after+1, "%s has no sub-attribute %s", ref, schema.Quote(name))
		}
	case sub == nil || !p.isAtOperator():
		return ValuePath{Ref: ref, Filter: n}, nil
	}
	if !p.Tolerate(schema.SubAttributeAfterFilter, ref.String()) {
		return nil, p.errorfAt(after, "a comparison cannot follow the closing bracket; put the comparison inside the brackets")
	}
	condition, err := p.parseComparison(start, schema.Ref{Attr: sub})
	if err != nil {
		return nil, err
	}
	return ValuePath{Ref: ref, Filter: And{n, condition}}, nil
}

// isAtOperator reports whether the next word is an operator, without consuming it.
func (p *parser) isAtOperator() bool {
	start := p.pos
	defer func() { p.pos = start }()
	return slices.ContainsFunc(append(opNames[:], "pr"), p.acceptKeyword)
}

// parseValueFilter parses the filter in brackets, which selects elements of the given attribute.
func (p *parser) parseValueFilter(a *schema.Attribute) (Node, error) {
	p.element = a
	defer func() { p.element = nil }()
	return p.parseGroup(']', p.parseOr)
}

// parseComparison parses the operator and operand that follow an attribute.
func (p *parser) parseComparison(start int, ref schema.Ref) (Node, error) {
	p.skipSpace()
	opStart := p.pos
	word := p.scanName(nil)
	if strings.EqualFold(word, "pr") {
		return Present{Ref: ref}, nil
	}
	op := slices.IndexFunc(opNames[:], func(name string) bool { return strings.EqualFold(name, word) })
	if op < 0 {
		return nil, p.errorfAt(opStart, "expected an operator (eq, ne, co, sw, ew, pr, gt, ge, lt, le), but found %s",
			schema.Quote(word))
	}
	p.skipSpace()
	v, text, err := p.parseOperand(ref)
	if err != nil {
		return nil, err
	}
	n, err := p.newComparison(ref, Op(op), v, text)
	if err != nil {
		return nil, p.errorfAt(start, "%s", err)
	}
	return n, nil
}

// fullName returns the path of an attribute. Inside brackets, it includes the name of the parent attribute.
func (p *parser) fullName(ref schema.Ref) string {
	if p.element == nil {
		return ref.String()
	}
	return p.element.Name + "." + ref.String()
}

// parseOperand parses the literal in a comparison. It returns the JSON value and the literal's text without quotes. An
// unquoted word is returned as a string value.
func (p *parser) parseOperand(ref schema.Ref) (v any, text string, err error) {
	start := p.pos
	if p.isAtEnd() {
		return nil, "", p.errorf("expected a value, but reached the end of the input")
	}
	if p.text[p.pos] == '"' {
		return p.scanString()
	}
	if text, ok := p.scanTypographicString(); ok {
		if !p.Tolerate(schema.TypographicQuotes, p.fullName(ref)) {
			return nil, "", p.errorfAt(start, `the value %s must be enclosed in straight double quotes (")`, schema.Quote(text))
		}
		return text, text, nil
	}
	for p.pos < len(p.text) && !strings.ContainsRune(" \t()[]\"", rune(p.text[p.pos])) {
		p.pos++
	}
	text = p.text[start:p.pos]
	switch text {
	case "":
		return nil, "", p.errorf("expected a value")
	case "true":
		return true, text, nil
	case "false":
		return false, text, nil
	case "null":
		return nil, text, nil
	}
	if decoded, err := schema.DecodeJSON([]byte(text)); err == nil {
		if n, ok := decoded.(json.Number); ok {
			return n, text, nil
		}
	}
	if text[0] == '\'' || strings.ContainsAny(text, invalidUnquotedChars) ||
		!p.Tolerate(schema.UnquotedLiteral, p.fullName(ref)) {
		return nil, "", p.errorfAt(start, `the value %s must be in double quotes`, schema.Quote(text))
	}
	return text, text, nil
}

// invalidUnquotedChars lists the characters that are not allowed in an unquoted value. These characters usually mean
// that the client used the wrong quoting syntax or sent an unexpanded placeholder. Such a filter is rejected, because
// an empty result would be misleading.
const invalidUnquotedChars = "%&;{}<>`´" + doubleQuotes + singleQuotes

// newComparison checks that the operator and operand are valid for the attribute's type, and returns the comparison.
func (p *parser) newComparison(ref schema.Ref, op Op, v any, text string) (Node, error) {
	if a := ref.Target(); a.Type == schema.TypeComplex {
		value := a.SubAttribute("value")
		if value == nil {
			return nil, errors.New(ref.String() +
				" is a complex attribute with no \"value\" sub-attribute; specify a sub-attribute")
		}
		ref.Sub = value
	}
	a := ref.Target()
	c := Compare{Ref: ref, Op: op, Value: v}
	if v == nil {
		if op != Eq && op != Ne {
			return nil, errors.New("null can be used only with the eq and ne operators")
		}
		return c, nil
	}
	switch a.Type {
	case schema.TypeBoolean:
		return p.checkBooleanComparison(c)
	case schema.TypeInteger, schema.TypeDecimal:
		_, quoted := v.(string)
		if number, ok := schema.ParseNumber(text); quoted && ok && p.Tolerate(schema.NumberForText, p.fullName(ref)) {
			c.Value = number
		}
		if _, ok := c.Value.(json.Number); !ok || op.IsSubstring() {
			return nil, errors.New(ref.String() + " is a number; use eq, ne, gt, ge, lt or le with a numeric value")
		}
		return c, nil
	case schema.TypeBinary:
		if op.isOrdering() {
			return nil, errors.New(ref.String() + " is binary and does not support gt, ge, lt or le")
		}
	}
	if _, ok := v.(string); !ok && !p.Tolerate(schema.UnquotedLiteral, p.fullName(ref)) {
		return nil, errors.New(ref.String() + " is a string, so the value must be in double quotes")
	}
	c.setString(text)
	if a.Type == schema.TypeDateTime && !op.IsSubstring() {
		at, ok := schema.ParseTime(text)
		if !ok {
			return nil, errors.New(ref.String() + " is a timestamp; use a format like 2026-01-31T12:00:00Z")
		}
		normalized, isExact := schema.FormatTime(text, at)
		if !isExact {
			// Call Tolerate only to record the quirk. A nonstandard time format is always accepted in a filter, because
			// a query changes nothing.
			p.Tolerate(schema.LooseTime, p.fullName(ref))
		}
		c.setString(normalized)
		c.when = at
	}
	return c, nil
}

func (p *parser) checkBooleanComparison(c Compare) (Node, error) {
	if c.Op != Eq && c.Op != Ne {
		return nil, errors.New(c.Ref.String() + " is a boolean and only supports eq, ne and pr")
	}
	if text, ok := c.Value.(string); ok {
		if b, ok := schema.ParseBool(text); ok && p.Tolerate(schema.TextForBoolean, p.fullName(c.Ref)) {
			c.Value = b
		}
	}
	if _, ok := c.Value.(bool); !ok {
		return nil, errors.New(c.Ref.String() + " is a boolean; compare it with true or false")
	}
	return c, nil
}
