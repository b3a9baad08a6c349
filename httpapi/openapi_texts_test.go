package httpapi

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"domicile/admin/phone"
	"domicile/fsm/directory"
	"domicile/httpapi/openapi"
	"domicile/text/texttest"
)

// given is a text that some operation takes.
type given struct {
	operation string
	path      []string // of the objects and lists around it, and its own name
	schema    *openapi.Schema
	several   bool // it is in a list
}

// textsOf finds the texts within a schema.
func textsOf(operation string, s *openapi.Schema, path []string) (all []given) {
	if s.Open { // its members are checked elsewhere
		return nil
	}
	for name, property := range s.Properties {
		below := append(append([]string{}, path...), name)
		item := property
		if property.Items != nil {
			item = property.Items
		}
		switch {
		case len(item.Properties) > 0 && property.Items != nil:
			all = append(all, textsOf(operation, item, append(below, "[]"))...)
		case len(item.Properties) > 0:
			all = append(all, textsOf(operation, item, below)...)
		case len(item.Type) > 0 && item.Type[0] == "string":
			all = append(all, given{operation, below, item, property.Items != nil})
		}
	}
	return all
}

// allTexts finds every text that the API takes, by its operations.
func allTexts(t *testing.T) []given {
	t.Helper()
	var all []given
	for _, r := range (&server{Deps: Deps{Phone: new(phone.Service)}}).routes() {
		if r.doc == nil {
			continue
		}
		if r.doc.Request != nil {
			all = append(all, textsOf(r.doc.ID, r.doc.Request, nil)...)
		}
		for _, p := range r.doc.Query {
			query := &openapi.Schema{Properties: map[string]*openapi.Schema{p.Name: p.Schema}}
			all = append(all, textsOf(r.doc.ID, query, nil)...)
		}
	}
	if len(all) < 200 {
		t.Errorf("only %d texts were found", len(all))
	}
	return all
}

// send has an operation read a text at its place, and returns what it understood, or Refused.
func (g *given) send(t *testing.T, typed string) string {
	t.Helper()
	schema := g.schema
	var body any = typed
	if g.several {
		schema, body = &openapi.Schema{Type: openapi.Types{"array"}, Items: schema}, []string{typed}
	}
	for i := len(g.path) - 1; i >= 0; i-- {
		if g.path[i] == "[]" {
			schema, body = &openapi.Schema{Type: openapi.Types{"array"}, Items: schema}, []any{body}
			continue
		}
		schema = &openapi.Schema{Type: openapi.Types{"object"}, Properties: map[string]*openapi.Schema{g.path[i]: schema}}
		body = map[string]any{g.path[i]: body}
	}
	raw, err := json.Marshal(body)
	if err != nil {
		t.Fatal(err)
	}
	var read any
	if err := schema.Decode(raw, &read); err != nil {
		if e, ok := errors.AsType[*directory.Error](err); !ok || e.Kind != directory.KindInvalid || !strings.HasPrefix(e.Field, g.path[0]) {
			t.Errorf("%s: %q in %v: %v", g.operation, typed, g.path, err)
		}
		return texttest.Refused
	}
	var meant []string
	collect(read, &meant)
	return strings.Join(meant, " | ")
}

func collect(v any, texts *[]string) {
	switch v := v.(type) {
	case string:
		*texts = append(*texts, v)
	case []any:
		for _, one := range v {
			collect(one, texts)
		}
	case map[string]any:
		for _, one := range v {
			collect(one, texts)
		}
	}
}

// TestField_typed02_everyOperationReadsTexts goes through every text that an operation takes, in a body or a query: its field names its kind,
// and what people write is read as they meant it.
func TestField_typed02_everyOperationReadsTexts(t *testing.T) {
	kinds := make(map[string]int)
	for _, g := range allTexts(t) {
		if len(g.schema.Enum) > 0 || g.schema.Format == "date-time" { // which are kinds, too
			kinds["choice or time"]++
			continue
		}
		if g.schema.Text == "" {
			t.Errorf("%s: %s names no kind of text: is:\"text=…\"", g.operation, strings.Join(g.path, "."))
			continue
		}
		kinds[g.schema.Text]++
		for typed, meant := range texttest.Spellings[g.schema.Text] {
			if !g.several && strings.Contains(meant, " | ") || g.schema.MaxLength > 0 && len(meant) > g.schema.MaxLength && !g.several {
				meant = texttest.Refused // one is wanted, or a shorter one
			}
			if got := g.send(t, typed); got != meant {
				t.Errorf("%s: %q in %s was read as %q, want %q", g.operation, typed, strings.Join(g.path, "."), got, meant)
			}
		}
	}
	for kind := range texttest.Spellings {
		if kinds[kind] == 0 {
			t.Errorf("no operation takes a text of kind %q", kind)
		}
	}
}
