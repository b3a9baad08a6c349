package httpapi

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"domicile/admin/phone"
	"domicile/fsm/directory"
	"domicile/service/apischema"
	"domicile/text/texttest"
)

// stringInput is a string field or query parameter that an operation accepts.
type stringInput struct {
	operation string
	path      []string // names of the enclosing objects and arrays, followed by the field's name
	schema    *apischema.Schema
	inArray   bool // whether the field is an array of strings
}

// findStringInputs returns the string fields in a schema, including nested ones.
func findStringInputs(operation string, s *apischema.Schema, path []string) (all []stringInput) {
	if s.Open { // objects that allow unknown fields are checked elsewhere
		return nil
	}
	for name, property := range s.Properties {
		fieldPath := append(append([]string{}, path...), name)
		item := property
		if property.Items != nil {
			item = property.Items
		}
		switch {
		case len(item.Properties) > 0 && property.Items != nil:
			all = append(all, findStringInputs(operation, item, append(fieldPath, "[]"))...)
		case len(item.Properties) > 0:
			all = append(all, findStringInputs(operation, item, fieldPath)...)
		case len(item.Type) > 0 && item.Type[0] == "string":
			all = append(all, stringInput{operation, fieldPath, item, property.Items != nil})
		}
	}
	return all
}

// allStringInputs returns the string inputs of all API operations.
func allStringInputs(t *testing.T) []stringInput {
	t.Helper()
	var all []stringInput
	for _, r := range (&server{Deps: Deps{Phone: new(phone.Service)}}).routes() {
		if r.doc == nil {
			continue
		}
		if r.doc.Request != nil {
			all = append(all, findStringInputs(r.doc.ID, r.doc.Request, nil)...)
		}
		for _, p := range r.doc.Query {
			query := &apischema.Schema{Properties: map[string]*apischema.Schema{p.Name: p.Schema}}
			all = append(all, findStringInputs(r.doc.ID, query, nil)...)
		}
	}
	if len(all) < 200 {
		t.Errorf("found only %d string inputs", len(all))
	}
	return all
}

// decodeAndNormalize parses a request in which this field has the given value. It returns the normalized value, or
// texttest.Rejected if the value is rejected.
func (s *stringInput) decodeAndNormalize(t *testing.T, input string) string {
	t.Helper()
	schema := s.schema
	var body any = input
	if s.inArray {
		schema = &apischema.Schema{Type: apischema.Types{"array"}, Items: schema}
		body = []string{input}
	}
	for i := len(s.path) - 1; i >= 0; i-- {
		if s.path[i] == "[]" {
			schema = &apischema.Schema{Type: apischema.Types{"array"}, Items: schema}
			body = []any{body}
			continue
		}
		schema = &apischema.Schema{Type: apischema.Types{"object"}, Properties: map[string]*apischema.Schema{s.path[i]: schema}}
		body = map[string]any{s.path[i]: body}
	}
	raw, err := json.Marshal(body)
	if err != nil {
		t.Fatal(err)
	}
	var decoded any
	if err := schema.Decode(raw, &decoded); err != nil {
		if e, ok := errors.AsType[*directory.Error](err); !ok || e.Kind != directory.KindInvalid ||
			!strings.HasPrefix(e.Field, s.path[0]) {
			t.Errorf("%s: %q in %v: %v", s.operation, input, s.path, err)
		}
		return texttest.Rejected
	}
	var values []string
	collectStrings(decoded, &values)
	return strings.Join(values, " | ")
}

func collectStrings(v any, out *[]string) {
	switch v := v.(type) {
	case string:
		*out = append(*out, v)
	case []any:
		for _, item := range v {
			collectStrings(item, out)
		}
	case map[string]any:
		for _, item := range v {
			collectStrings(item, out)
		}
	}
}

// Every string field in a request body or query must declare what kind of text it holds. Common input variations of
// each kind must be normalized correctly.
func TestAPI_everyStringInputIsNormalized(t *testing.T) {
	kinds := make(map[string]int)
	for _, s := range allStringInputs(t) {
		if len(s.schema.Enum) > 0 || s.schema.Format == "date-time" { // enums and timestamps need no text kind
			kinds["choice or time"]++
			continue
		}
		if s.schema.Text == "" {
			t.Errorf("%s: %s does not declare a kind of text; add is:\"text=…\" to its tag", s.operation,
				strings.Join(s.path, "."))
			continue
		}
		kinds[s.schema.Text]++
		for input, want := range texttest.Spellings[s.schema.Text] {
			if !s.inArray && strings.Contains(want, " | ") ||
				s.schema.MaxLength > 0 && len(want) > s.schema.MaxLength && !s.inArray {
				want = texttest.Rejected // a list in a single-valued field, or a value that is too long
			}
			if got := s.decodeAndNormalize(t, input); got != want {
				t.Errorf("%s: %q in %s was read as %q, want %q", s.operation, input, strings.Join(s.path, "."), got, want)
			}
		}
	}
	for kind := range texttest.Spellings {
		if kinds[kind] == 0 {
			t.Errorf("no operation accepts a string of kind %q", kind)
		}
	}
}
