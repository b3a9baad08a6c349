package apischema

import (
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"time"
	"unicode"

	"domicile/internal/api"
	"domicile/text"
)

// RequestSchema returns the schema of a request body of type T, derived from its struct tags.
func RequestSchema[T any]() *Schema { return Derive(reflect.TypeFor[T](), false) }

// ResponseSchema returns the schema of a response body of type T.
func ResponseSchema[T any]() *Schema { return Derive(reflect.TypeFor[T](), true) }

var (
	timeType = reflect.TypeFor[time.Time]()
	rawType  = reflect.TypeFor[json.RawMessage]()
)

// Derive returns the schema of a type. A named struct becomes an OpenAPI component with the same name.
func Derive(t reflect.Type, isResponse bool) *Schema {
	if patch, ok := reflect.Zero(t).Interface().(interface{ ZeroValue() any }); ok {
		s := Derive(reflect.TypeOf(patch.ZeroValue()), isResponse)
		s.Required = nil
		return s
	}
	switch t.Kind() {
	case reflect.Pointer:
		return Derive(t.Elem(), isResponse)
	case reflect.Map:
		return &Schema{Type: Types{"object"}, Open: true}
	case reflect.String:
		return &Schema{Type: Types{"string"}}
	case reflect.Bool:
		return &Schema{Type: Types{"boolean"}}
	case reflect.Int, reflect.Int64, reflect.Uint16, reflect.Uint64:
		return &Schema{Type: Types{"integer"}}
	case reflect.Slice:
		if t == rawType {
			return &Schema{}
		}
		return &Schema{Type: Types{"array"}, Items: Derive(t.Elem(), isResponse)}
	case reflect.Interface:
		return &Schema{}
	case reflect.Struct:
		if t == timeType {
			return &Schema{Type: Types{"string"}, Format: "date-time"}
		}
		return deriveObjectSchema(t, isResponse)
	default:
		panic(fmt.Sprintf("apischema: cannot derive a schema for type %s", t))
	}
}

// releasedNames holds the schema names of the types that were renamed after a release. Generated clients name their types after them.
var releasedNames = map[string]string{"WebhookInput": "WebhookFields"}

func deriveObjectSchema(t reflect.Type, isResponse bool) *Schema {
	s := &Schema{Name: cmp.Or(releasedNames[t.Name()], t.Name()), Type: Types{"object"}, Properties: make(map[string]*Schema)}
	partial := false // if true, requests and responses share the schema, and requests may omit any field
	if marker, ok := t.FieldByName("_"); ok {
		partial = marker.Tag.Get("is") == "partial"
		s.Open = marker.Tag.Get("is") == "open"
	}
	for _, field := range api.FieldsOf(t, nil) {
		s.Properties[field.Path] = deriveFieldSchema(&field, isResponse)
		isRequired := field.HasRule("required")
		if isResponse {
			isRequired = !partial && !field.Optional && !field.HasRule("optional")
		}
		if isRequired {
			s.Required = append(s.Required, field.Path)
		}
	}
	return s
}

// deriveFieldSchema returns the schema of a struct field. If the field is a slice, constraints such as format and
// length apply to its items.
func deriveFieldSchema(field *api.Field, isResponse bool) *Schema {
	s := Derive(field.Type, isResponse)
	s.Description = field.Tag.Get("doc")
	if field.Type.Kind() == reflect.Pointer && len(s.Type) > 0 {
		s.nullable = s.Type[0] == "string"
		if !field.Optional {
			s.Type = append(s.Type, "null")
		}
	}
	item := s
	if s.Items != nil {
		item = s.Items
	}
	for rule, value := range field.Rules {
		switch rule {
		case "readonly":
			s.ReadOnly = true
		case "writeonly":
			s.WriteOnly = true
		case "format":
			item.Format = value
		case "enum":
			item.Enum = strings.Split(value, "|")
			if prefix := field.Tag.Get("constants"); prefix != "" {
				for _, value := range item.Enum {
					item.EnumNames = append(item.EnumNames, prefix+PascalCase(value))
				}
			}
		case "items":
			s.MaxItems = mustAtoi(value)
		case "length":
			item.MaxLength = mustAtoi(value)
		case "min":
			item.Minimum = mustAtoi(value)
		case "max":
			item.Maximum = mustAtoi(value)
		case "text":
			if _, ok := text.LookupKind(value); !ok {
				panic("apischema: unknown text kind " + value)
			}
			item.Text = value
		case "seconds":
			s.seconds = true
		case "unless":
			s.unless = value
		case "required", "optional": // handled by the enclosing object
		case "default":
			s.Default = mustAtoi(value)
		default:
			panic("apischema: unknown rule " + rule)
		}
	}
	return s
}

func mustAtoi(digits string) int {
	n, err := strconv.Atoi(digits)
	if err != nil {
		panic(err)
	}
	return n
}

// PascalCase converts an enum value or an event type to a part of an identifier in generated clients.
func PascalCase(text string) string {
	var name strings.Builder
	for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return !unicode.IsLetter(r) }) {
		name.WriteString(strings.ToUpper(word[:1]) + word[1:])
	}
	return name.String()
}
