package apischema

import (
	"encoding/json"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"sync"
)

// formSchemas caches the schema of each form type, because list pages read their query on every request.
var formSchemas sync.Map

// ReadForm decodes an operation's input from an HTML form. Form fields have the same names as the JSON fields, with
// dots for nested objects, as in "sign_in.require_sso".
//
// A list is either one multi-line field or a repeated field. A list of objects is submitted as a table, with one
// repeated field per column, such as "auto.roles.group". If a single-valued field is repeated, the last value wins.
// This lets a hidden field supply the value for an unchecked checkbox.
func ReadForm[In any](form url.Values) (in In, err error) {
	cached, ok := formSchemas.Load(reflect.TypeFor[In]())
	if !ok {
		cached, _ = formSchemas.LoadOrStore(reflect.TypeFor[In](), RequestSchema[In]())
	}
	s := cached.(*Schema)
	text, err := json.Marshal(s.parseFormFields(form, ""))
	if err != nil {
		return in, err
	}
	return in, s.Decode(text, &in)
}

func (s *Schema) parseFormFields(form url.Values, prefix string) map[string]any {
	fields := make(map[string]any)
	for name, property := range s.Properties {
		values := form[prefix+name]
		switch {
		case len(property.Properties) > 0:
			if object := property.parseFormFields(form, prefix+name+"."); len(object) > 0 {
				fields[name] = object
			}
		case property.Items != nil && len(property.Items.Properties) > 0:
			if rows := property.Items.parseRows(form, prefix+name+"."); rows != nil {
				fields[name] = rows
			}
		case len(values) == 0:
		case property.Items != nil:
			fields[name] = splitUniqueLines(values)
		default:
			if value, ok := property.parseFormValue(strings.TrimSpace(values[len(values)-1])); ok {
				fields[name] = value
			}
		}
	}
	return fields
}

// parseRows decodes a list of objects from the columns of a table. It skips rows in which all required fields are
// empty, and returns nil if no rows remain.
func (s *Schema) parseRows(form url.Values, prefix string) (rows []map[string]any) {
	count := 0
	for name := range s.Properties {
		count = max(count, len(form[prefix+name]))
	}
	for i := range count {
		row := make(url.Values)
		for name := range s.Properties {
			if column := form[prefix+name]; i < len(column) {
				row.Set(name, column[i])
			}
		}
		if slices.ContainsFunc(s.Required, func(name string) bool { return strings.TrimSpace(row.Get(name)) != "" }) {
			rows = append(rows, s.parseFormFields(row, ""))
		}
	}
	return rows
}

// parseFormValue converts a form value to the schema's type. An empty value is accepted only for a plain string with no
// format or enum. For any other empty value, it returns false.
func (s *Schema) parseFormValue(text string) (any, bool) {
	isString := len(s.Type) > 0 && s.Type[0] == "string"
	switch {
	case text == "" && (!isString || s.Format != "" || len(s.Enum) > 0):
		return nil, false
	case !isString && json.Valid([]byte(text)):
		return json.RawMessage(text), true
	default:
		return text, true
	}
}

func splitUniqueLines(values []string) []string {
	lines := []string{}
	for _, value := range values {
		for line := range strings.Lines(value) {
			if line = strings.TrimSpace(line); line != "" && !slices.Contains(lines, line) {
				lines = append(lines, line)
			}
		}
	}
	return lines
}
