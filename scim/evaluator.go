package scim

import (
	"slices"
	"time"

	"domicile/fsm/directory"
	"domicile/scim/filter"
	"domicile/scim/schema"
)

// evaluator applies filters and a sort order to one record after another. It reads each attribute in the cheapest form that has it: a
// field of the record, the packed document, or the JSON text. Only what remains is decoded. Package filter makes the comparisons.
type evaluator struct {
	v     *view
	kind  Kind
	order filter.Sort

	decodedTerms []filter.Node // the terms that need decoded attributes
	needed       *neededAttributes
	buffer       []byte
	partial      schema.Object
	err          error // set if a stored document could not be decoded

	current currentRecord
}

// currentRecord is the record that an evaluator examines, with what has been derived from it so far.
type currentRecord struct {
	record
	text         string // the stored document; it shares the evaluator's buffer
	isDecoded    bool
	listsMembers bool // whether the evaluation went through all members of the group
}

// recordTest reports whether the evaluator's current record matches.
type recordTest func() bool

func (e *evaluator) moveTo(r record) { e.current = currentRecord{record: r} }

// compile returns the test for a filter. All filters must be compiled before the first test runs.
func (e *evaluator) compile(n filter.Node) recordTest {
	var test recordTest
	switch n := n.(type) {
	case filter.And:
		test = allOf(e.compileEach(n))
	case filter.Or:
		tests := e.compileEach(n)
		test = func() bool { return slices.ContainsFunc(tests, func(t recordTest) bool { return t() }) }
	case filter.Not:
		inner := e.compile(n.Node)
		test = func() bool { return !inner() }
	case filter.Compare:
		test = e.compileComparison(n)
	case filter.ValuePath:
		test = e.compileValuePath(n)
	}
	if test == nil {
		return e.compileOnDecoded(n)
	}
	return test
}

// compileOptional is like compile, but a nil filter matches everything.
func (e *evaluator) compileOptional(n filter.Node) recordTest {
	if n == nil {
		return func() bool { return true }
	}
	return e.compile(n)
}

func allOf(tests []recordTest) recordTest {
	return func() bool { return !slices.ContainsFunc(tests, func(t recordTest) bool { return !t() }) }
}

func (e *evaluator) compileEach(nodes []filter.Node) []recordTest {
	tests := make([]recordTest, len(nodes))
	for i, n := range nodes {
		tests[i] = e.compile(n)
	}
	return tests
}

func (e *evaluator) compileOnDecoded(n filter.Node) recordTest {
	e.decodedTerms = append(e.decodedTerms, n)
	return func() bool { return filter.Match(n, e.decode()) }
}

// compileComparison returns nil if the comparison needs decoded attributes.
func (e *evaluator) compileComparison(c filter.Compare) recordTest {
	if e.isActive(c.Ref) {
		ifActive, ifInactive := filter.Match(c, schema.Object{"active": true}), filter.Match(c, schema.Object{"active": false})
		return func() bool {
			if e.current.user.IsActiveAtSource() {
				return ifActive
			}
			return ifInactive
		}
	}
	if _, isText := c.Value.(string); !isText {
		return nil
	}
	if c.Op == filter.Ne {
		c.Op = filter.Eq
		return e.compile(filter.Not{Node: c})
	}
	if e.isMembers(c.Ref) {
		members := schema.Ref{Attr: c.Ref.Attr}
		c.Ref = schema.Ref{Attr: c.Ref.Sub}
		return e.compileValuePath(filter.ValuePath{Ref: members, Filter: c})
	}
	if readTime := e.timeReader(c.Ref); readTime != nil && c.ComparesTimes() {
		return func() bool { return c.MatchTime(readTime()) }
	}
	return e.compileStringTest(c.Ref, c.MatchString)
}

func (e *evaluator) compileValuePath(p filter.ValuePath) recordTest {
	if e.isMembers(p.Ref) {
		f := e.v.newMemberFilter(p.Filter)
		return func() bool {
			e.current.listsMembers = e.current.listsMembers || f.Others != nil
			for range f.find(e.current.number, false) {
				return true
			}
			return false
		}
	}
	// If one element passes all comparisons in the brackets, each of them holds for the attribute too. That rules out most records.
	var tests []recordTest
	for _, term := range splitConjunction(p.Filter) {
		c, value := asStringComparison(term)
		if value == "" || c.Op == filter.Ne || p.Ref.Attr.Type != schema.TypeComplex || c.Ref.Attr.MultiValued {
			continue
		}
		if test := e.compileStringTest(schema.Ref{URN: p.Ref.URN, Attr: p.Ref.Attr, Sub: c.Ref.Attr}, c.MatchString); test != nil {
			tests = append(tests, test)
		}
	}
	return allOf(append(tests, e.compileOnDecoded(p)))
}

// compileStringTest returns a test of whether any string value of an attribute is accepted. It returns nil for attributes that exist
// only when they are rendered.
func (e *evaluator) compileStringTest(ref schema.Ref, accept func(string) bool) recordTest {
	name, r := ref.Attr.Name, &e.current.record
	if ref.URN == "" && (name == "schemas" || isStoredSeparately(e.kind, name)) {
		read, isString := stringFields[name]
		if !isString {
			return nil
		}
		return func() bool {
			text := read(e.v, *r)
			return text != "" && accept(text)
		}
	}
	inText := func() bool { return schema.AnyString(e.text(), ref, accept) }
	lookup, canLookUp := packedLookups[ref.URN]
	if !canLookUp || e.kind != Users || ref.Sub != nil {
		return inText
	}
	return func() bool {
		if text, ok, certain := lookup(r.user.Attributes, name); certain {
			return ok && accept(text)
		}
		return inText()
	}
}

// packedLookups holds the functions that read a string from a user's packed document, by the URN of its schema.
var packedLookups = map[string]func(d directory.Document, name string) (text string, ok, certain bool){
	"": directory.Document.LookupString, schema.EnterpriseURN: directory.Document.LookupEnterpriseString,
}

// compileSortKey returns the function that computes the current record's sort key. A key may share the evaluator's buffer.
func (e *evaluator) compileSortKey() func() filter.Key {
	if e.order.IsZero() {
		return func() filter.Key { return filter.Key{} }
	}
	ref := e.order.Ref()
	if readTime := e.timeReader(ref); readTime != nil {
		return func() filter.Key { return filter.TimeKey(readTime()) }
	}
	// A custom schema can change, so its stored values may have another type than it declares.
	if _, isStandard := packedLookups[ref.URN]; isStandard && !ref.Attr.MultiValued && ref.Target().Type == schema.TypeString {
		var key filter.Key
		hasValue := e.compileStringTest(ref, func(text string) bool {
			key = e.order.StringKey(text)
			return true
		})
		if hasValue != nil {
			return func() filter.Key {
				if !hasValue() {
					return filter.Key{}
				}
				return key
			}
		}
	}
	return func() filter.Key { return e.order.Key(e.decode()) }
}

func (e *evaluator) isActive(ref schema.Ref) bool {
	return e.kind == Users && ref.URN == "" && ref.Attr.Name == "active"
}

func (e *evaluator) isMembers(ref schema.Ref) bool {
	return e.kind == Groups && ref.URN == "" && ref.Attr.Name == "members"
}

// timeReader returns the function that reads one of the current record's times, or nil for any other attribute.
func (e *evaluator) timeReader(ref schema.Ref) func() time.Time {
	switch ref.String() {
	case "meta.created":
		return func() time.Time { return time.UnixMilli(renderedMillis(e.current.created)) }
	case "meta.lastModified":
		return func() time.Time { return time.UnixMilli(renderedMillis(e.current.modified)) }
	}
	return nil
}

// text returns the current record's stored document.
func (e *evaluator) text() string {
	switch {
	case e.kind == Groups:
		return e.current.attributes
	case e.current.text == "":
		e.current.text = e.current.user.Attributes.TextIn(&e.buffer)
	}
	return e.current.text
}

// decode returns the attributes of the current record that the decoded terms and the sort order need.
func (e *evaluator) decode() schema.Object {
	if e.current.isDecoded {
		return e.partial
	}
	rt := e.v.types.byKind[e.kind]
	if e.needed == nil {
		e.needed, e.partial = new(collectNeededAttributes(rt, e.kind, filter.And(e.decodedTerms), e.order)), schema.Object{}
	}
	clear(e.partial)
	for _, name := range e.needed.separate {
		e.v.addAttribute(e.partial, &e.current.record, name)
		e.current.listsMembers = e.current.listsMembers || name == "members"
	}
	if len(e.needed.stored) > 0 {
		if err := schema.DecodeAttributes(e.text(), e.needed.stored, e.partial); err != nil {
			e.err = err
		}
	}
	if e.needed.schemas {
		e.partial["schemas"] = schema.SchemasInUse(rt, e.partial)
	}
	e.current.isDecoded = true
	return e.partial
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
