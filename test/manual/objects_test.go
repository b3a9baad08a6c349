package manual_test

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"domicile/httpapi/openapi"
	"domicile/service/apischema"
	"domicile/test/manual"
)

// objects holds the JSON objects that a page refers to, by name, so that each is described once.
type objects map[string]*object

type object struct {
	schema   *apischema.Schema
	required []string // the fields that a request must have
}

// collect adds the objects of a schema, which may be nil.
func (all objects) collect(s *apischema.Schema, isRequest bool) {
	if s == nil {
		return
	}
	if s.Name != "" {
		o := cmp.Or(all[s.Name], &object{schema: s})
		if isRequest {
			o.required = append(o.required, s.Required...)
		}
		all[s.Name] = o
	}
	all.collect(s.Items, isRequest)
	for _, field := range s.Properties {
		all.collect(field, isRequest)
	}
}

// names returns the names of the objects in alphabetical order.
func (all objects) names() []string { return slices.SortedFunc(maps.Keys(all), compareFolded) }

func compareFolded(a, b string) int { return cmp.Compare(strings.ToLower(a), strings.ToLower(b)) }

// objectLink returns a link to the description of the object with the given name, from the page that is being written.
type objectLink func(name string) string

func linkOnSamePage(name string) string { return manual.Link(name, objectHeading(name)) }

func (all objects) addTo(page *manual.Page, link objectLink) {
	for _, name := range all.names() {
		o := all[name]
		page.Add("### "+objectHeading(name), manual.Escape(openapi.DescribeSchema(name)))
		page.AddTable(fieldRows("", o.schema, o.required, link), "field", "type", "description")
	}
}

func objectHeading(name string) string { return name + " object" }

// fieldRows returns a row for each field of an object, and for the fields of nested objects that have no name.
func fieldRows(prefix string, s *apischema.Schema, required []string, link objectLink) (rows [][]string) {
	for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
		field := s.Properties[name]
		rows = append(rows, []string{
			manual.Code(prefix + name), describeType(field, link),
			describeField(field, field.Description, slices.Contains(required, name)),
		})
		if nested := cmp.Or(field.Items, field); nested.Name == "" {
			rows = append(rows, fieldRows(prefix+name+".", nested, nil, link)...)
		}
	}
	return rows
}

func describeType(s *apischema.Schema, link objectLink) string {
	if len(s.Type) == 0 {
		return "any"
	}
	types := slices.Clone(s.Type)
	switch {
	case s.Name != "":
		types[0] = link(s.Name)
	case s.Items != nil:
		types[0] = "array of " + describeType(s.Items, link)
	case s.Format == "date-time":
		types[0] = "time"
	}
	return strings.Join(types, " or ")
}

// describeField returns the description of a field or parameter, together with the rules for its value.
func describeField(s *apischema.Schema, description string, isRequired bool) string {
	item, each := s, ""
	if s.Items != nil {
		item, each = s.Items, " each"
	}
	var sentences []string
	for _, part := range []struct {
		applies  bool
		sentence string
	}{
		{isRequired, "**Required.**"},
		{description != "", manual.Escape(description)},
		{len(item.Enum) > 0, "Values: " + strings.ReplaceAll(manual.Code(item.Enum...), "``", "`\"\"`") + "."},
		{s.MaxItems > 0, fmt.Sprintf("At most %d items.", s.MaxItems)},
		{item.MaxLength > 0, fmt.Sprintf("At most %d bytes%s.", item.MaxLength, each)},
		{item.Maximum > item.Minimum, fmt.Sprintf("From %d to %d.", item.Minimum, item.Maximum)},
		{s.Default != nil, fmt.Sprintf("Default: %v.", s.Default)},
		{s.ReadOnly, "Read-only."},
		{s.WriteOnly, "Write-only."},
	} {
		if part.applies {
			sentences = append(sentences, part.sentence)
		}
	}
	return strings.Join(sentences, " ")
}
