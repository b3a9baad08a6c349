package openapi

import (
	"encoding/json"
	"net/url"
	"slices"
	"strings"
	"time"
)

// ReadForm reads what an operation wants from the fields of a form. They have the names of the JSON: "email", and "sign_in.require_sso"
// within an object. A list is a field of several lines, or several fields; one of objects is a table, whose columns are the fields
// of one name: "auto.roles.group". The last of several fields counts where one value is wanted,
// so that a hidden field may say what a box means that is not ticked.
func ReadForm[In any](form url.Values) (in In, err error) {
	s := RequestSchema[In]()
	text, err := json.Marshal(s.fromForm(form, ""))
	if err != nil {
		return in, err
	}
	return in, s.Decode(text, &in)
}

func (s *Schema) fromForm(form url.Values, prefix string) map[string]any {
	fields := make(map[string]any)
	for name, property := range s.Properties {
		values := form[prefix+name]
		switch {
		case len(property.Properties) > 0:
			if object := property.fromForm(form, prefix+name+"."); len(object) > 0 {
				fields[name] = object
			}
		case property.Items != nil && len(property.Items.Properties) > 0:
			if rows := property.Items.parseRows(form, prefix+name+"."); rows != nil {
				fields[name] = rows
			}
		case len(values) == 0:
		case property.Items != nil:
			fields[name] = uniqueLines(values)
		default:
			if value, ok := property.parseFormValue(strings.TrimSpace(values[len(values)-1])); ok {
				fields[name] = value
			}
		}
	}
	return fields
}

// parseRows reads a table. A row in which nothing is filled in that a row must have is left out; without any row there is no table.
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
			rows = append(rows, s.fromForm(row, ""))
		}
	}
	return rows
}

// parseFormValue returns the value that somebody typed or chose. An empty field says nothing, unless the value is a text.
func (s *Schema) parseFormValue(text string) (any, bool) {
	isString := len(s.Type) > 0 && s.Type[0] == "string"
	switch {
	case text == "" && (!isString || s.Format != "" || len(s.Enum) > 0):
		return nil, false
	case s.Format == "date-time":
		if day, err := time.Parse(time.DateOnly, text); err == nil { // a day counts to its end
			return day.AddDate(0, 0, 1), true
		}
		return text, true
	case !isString && json.Valid([]byte(text)):
		return json.RawMessage(text), true
	default:
		return text, true
	}
}

func uniqueLines(values []string) []string {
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
