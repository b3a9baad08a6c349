package openapi

import (
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"time"

	"domicile/internal/api"
	"domicile/text"
)

// BodyOf returns the schema of a request that is read into a T: what package api says in its tags.
func BodyOf[T any]() *Schema { return schemaOf(reflect.TypeFor[T](), false) }

// AnswerOf returns the schema of an answer that is a T.
func AnswerOf[T any]() *Schema { return schemaOf(reflect.TypeFor[T](), true) }

var (
	timeType = reflect.TypeFor[time.Time]()
	rawType  = reflect.TypeFor[json.RawMessage]()
)

// schemaOf derives the schema of a type. A struct with a name is a component of that name.
func schemaOf(t reflect.Type, answer bool) *Schema {
	if change, ok := reflect.Zero(t).Interface().(interface{ Whole() any }); ok {
		s := schemaOf(reflect.TypeOf(change.Whole()), answer)
		s.Required = nil
		return s
	}
	switch t.Kind() {
	case reflect.Pointer:
		return schemaOf(t.Elem(), answer)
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
		return &Schema{Type: Types{"array"}, Items: schemaOf(t.Elem(), answer)}
	case reflect.Interface:
		return &Schema{}
	case reflect.Struct:
		if t == timeType {
			return &Schema{Type: Types{"string"}, Format: "date-time"}
		}
		return objectOf(t, answer)
	default:
		panic(fmt.Sprintf("openapi: no schema for a %s", t))
	}
}

func objectOf(t reflect.Type, answer bool) *Schema {
	s := &Schema{Name: t.Name(), Type: Types{"object"}, Properties: make(map[string]*Schema)}
	partial := false // a request may leave any member out, and the schema is that of answers, too
	if about, ok := t.FieldByName("_"); ok {
		s.Description = about.Tag.Get("doc")
		partial = about.Tag.Get("is") == "partial"
		s.Open = about.Tag.Get("is") == "open"
	}
	for _, field := range api.FieldsOf(t, nil) {
		s.Properties[field.Path] = propertyOf(&field, answer)
		if !partial && answer && !field.Optional || !answer && field.Is("required") {
			s.Required = append(s.Required, field.Path)
		}
	}
	return s
}

// propertyOf derives the schema of a field: what its tags do not say of a list they say of its items.
func propertyOf(field *api.Field, answer bool) *Schema {
	s := schemaOf(field.Type, answer)
	s.Description = cmp.Or(field.Tag.Get("doc"), s.Description)
	if field.Type.Kind() == reflect.Pointer && len(s.Type) > 0 {
		s.nullable = s.Type[0] == "string"
		if !field.Optional {
			s.Type = append(s.Type, "null")
		}
	}
	each := s
	if s.Items != nil {
		each = s.Items
	}
	for word, value := range field.Rules {
		switch word {
		case "readonly":
			s.ReadOnly = true
		case "writeonly":
			s.WriteOnly = true
		case "format":
			each.Format = value
		case "enum":
			each.Enum = strings.Split(value, "|")
		case "items":
			s.MaxItems = number(value)
		case "length":
			each.MaxLength = number(value)
		case "min":
			each.Minimum = number(value)
		case "max":
			each.Maximum = number(value)
		case "text":
			if _, ok := text.KindOf(value); !ok {
				panic("openapi: no kind of text " + value)
			}
			each.Text = value
		case "seconds":
			s.seconds = true
		case "required": // for the object around it
		case "default":
			s.Default = number(value)
		default:
			panic("openapi: no rule " + word)
		}
	}
	return s
}

func number(digits string) int {
	n, err := strconv.Atoi(digits)
	if err != nil {
		panic(err)
	}
	return n
}
