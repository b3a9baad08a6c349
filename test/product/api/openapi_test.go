package api_test

import (
	"encoding/json"
	"fmt"
	"math"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

// document is the OpenAPI document as a client reads it.
type document struct {
	Components      struct{ Schemas map[string]*documentSchema }
	Paths, Webhooks map[string]map[string]documentOperation
}

type documentOperation struct {
	OperationID string
	Parameters  []struct {
		Name, In, Description string
		Example               any
	}
	RequestBody documentBody
	Responses   map[string]documentBody
}

type documentBody struct{ Content map[string]documentContent }

type documentContent struct {
	Schema  *documentSchema
	Example json.RawMessage
}

type documentSchema struct {
	Reference            string `json:"$ref"`
	Description, Pattern string
	Type                 any
	Enum                 []any
	Items                *documentSchema
	Properties           map[string]*documentSchema
	Required             []string
}

func fetchDocument(env *regiontest.Env) *document {
	env.T.Helper()
	return regiontest.FetchJSON[*document](&regiontest.AdminEnv{Env: env},
		regiontest.AdminRequest{Method: "GET", Path: api.Do.Meta.GetOpenAPI.Spec.Path})
}

// content returns the body's only media type, or the zero value if there is no body.
func (b documentBody) content() documentContent {
	for _, content := range b.Content {
		return content
	}
	return documentContent{}
}

// validate checks a decoded JSON value against a schema. Unlike JSON Schema, it also rejects fields that are not described.
func (d *document) validate(t *testing.T, name string, s *documentSchema, value any) {
	t.Helper()
	if s.Reference != "" {
		s = d.Components.Schemas[path.Base(s.Reference)]
	}
	if s.Type == nil {
		return
	}
	kind := "null"
	switch value := value.(type) {
	case bool:
		kind = "boolean"
	case float64:
		if kind = "number"; value == math.Trunc(value) {
			kind = "integer"
		}
	case string:
		kind = "string"
		isListed := s.Enum == nil || slices.Contains(s.Enum, any(value))
		if !isListed || !regexp.MustCompile(s.Pattern).MatchString(value) {
			t.Errorf("%s is %q, want %v%s", name, value, s.Enum, s.Pattern)
		}
	case []any:
		kind = "array"
		for _, item := range value {
			d.validate(t, name+"[]", s.Items, item)
		}
	case map[string]any:
		kind = "object"
		for _, field := range s.Required {
			if _, ok := value[field]; !ok {
				t.Errorf("%s lacks %s", name, field)
			}
		}
		for field, member := range value {
			if property := s.Properties[field]; property != nil {
				d.validate(t, name+"."+field, property, member)
			} else if s.Properties != nil {
				t.Errorf("%s.%s is not described", name, field)
			}
		}
	}
	if !strings.Contains(fmt.Sprint(s.Type), kind) {
		t.Errorf("%s is of type %s, want %v", name, kind, s.Type)
	}
}

func TestOpenAPI_describesEverySchemaFieldAndParameter(t *testing.T) {
	doc := fetchDocument(regiontest.NewEnv(t, true))
	check := func(name, description, place string) {
		if !addsToName(name, description) {
			t.Errorf("%s: %q says no more than the name; describe it in %s", name, description, place)
		}
	}
	var checkFields func(name string, s *documentSchema)
	checkFields = func(name string, s *documentSchema) {
		if s == nil {
			return
		}
		checkFields(name, s.Items)
		for field, property := range s.Properties {
			check(name+"."+field, property.Description, "its doc tag")
			checkFields(name+"."+field, property)
		}
	}
	for name, s := range doc.Components.Schemas {
		check(name, s.Description, "httpapi/openapi/descriptions.go")
		checkFields(name, s)
	}
	for _, section := range []map[string]map[string]documentOperation{doc.Paths, doc.Webhooks} {
		for _, methods := range section {
			for _, operation := range methods {
				for _, p := range operation.Parameters {
					check(operation.OperationID+" "+p.Name, p.Description, "its doc tag, or httpapi/openapi/parameter.go for a path")
				}
				checkFields(operation.OperationID, operation.RequestBody.content().Schema)
				for _, response := range operation.Responses {
					checkFields(operation.OperationID, response.content().Schema)
				}
			}
		}
	}
}

const fillerWords = "a an the this that of for to in at is are was has it its s when whether which time list page id name value object"

var (
	wordStart    = regexp.MustCompile(`([a-z])([A-Z])`)
	singularWord = regexp.MustCompile(`([a-z0-9]+?)s?\b`)
)

// addsToName reports whether a description has a word that is neither a part of the name nor filler.
func addsToName(name, description string) bool {
	words := func(text string) (all []string) {
		for _, match := range singularWord.FindAllStringSubmatch(strings.ToLower(strings.ReplaceAll(text, "_", " ")), -1) {
			all = append(all, match[1])
		}
		return all
	}
	known := words(wordStart.ReplaceAllString(name, "$1 $2") + " " + fillerWords)
	return slices.ContainsFunc(words(description), func(word string) bool { return !slices.Contains(known, word) })
}

func TestOpenAPI_repeatingTheNameIsNoDescription(t *testing.T) {
	for name, description := range map[string]string{
		"User.active": "", "User.id": "The ID of the user.", "User.display_name": "The user's display name.",
		"SetupLinks": "A list of setup links.", "Team.created_at": "When the team was created.",
	} {
		if addsToName(name, description) {
			t.Errorf("%q passes as a description of %s", description, name)
		}
	}
}
