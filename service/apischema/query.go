package apischema

import (
	"encoding/json"
	"maps"
	"net/url"
	"reflect"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

// Parameter describes a query parameter.
type Parameter struct {
	Name        string
	Description string
	Schema      *Schema
}

// schemaQueryBool is the schema of a boolean query parameter.
var schemaQueryBool = &Schema{Type: Types{"string"}, Enum: []string{"true", "false"}}

// QueryParameters returns the query parameters for the fields of the struct type t, in field order.
func QueryParameters(t reflect.Type) []Parameter {
	var all []Parameter
	for _, field := range api.FieldsOf(t, nil) {
		s := deriveFieldSchema(&field, false)
		p := Parameter{Name: field.Path, Description: s.Description, Schema: s}
		s.Description = ""
		if s.Type[0] == "boolean" {
			p.Schema = schemaQueryBool
		}
		all = append(all, p)
	}
	return all
}

// DecodeQuery validates the query parameters against the schema and decodes them. The destination must be a pointer.
func (s *Schema) DecodeQuery(query url.Values, in any) error {
	values, errs := s.parseQueryValues(query)
	text, err := json.Marshal(values)
	if err != nil {
		return err
	}
	return directory.JoinErrors(append(errs, s.Decode(text, in))...)
}

// parseQueryValues returns the JSON values of the query parameters that the schema defines. It returns an error for each
// parameter that cannot be converted.
func (s *Schema) parseQueryValues(query url.Values) (given map[string]any, errs []error) {
	given = make(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
		property := s.Properties[name]
		text := query.Get(name)
		switch {
		case !query.Has(name), text == "" && !property.nullable:
			continue
		case property.Type[0] == "string":
			given[name] = text
		case property.Type[0] == "boolean" && !slices.Contains(schemaQueryBool.Enum, text):
			errs = append(errs,
				directory.Errorf(directory.KindInvalid, name, "%s must be one of %s", name,
					strings.Join(schemaQueryBool.Enum, ", ")))
		case !json.Valid([]byte(text)):
			errs = append(errs, directory.Errorf(directory.KindInvalid, name, "%s must be an %s", name, property.Type[0]))
		default:
			given[name] = json.RawMessage(text)
		}
	}
	return given, errs
}
