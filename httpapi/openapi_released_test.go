package httpapi

import (
	"encoding/json"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"domicile/internal/release"
)

// releasedContract reads the document that was saved for a release.
func releasedContract(t *testing.T, version string) contract {
	t.Helper()
	file := "testdata/openapi-" + version + ".json"
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatalf("%v; at the commit of %s, save it with: go test ./httpapi -run TestOpenAPI_isTheRoutes -openapi %s", err, version, file)
	}
	return readContract(t, text)
}

func presentContract(t *testing.T) contract {
	t.Helper()
	doc, _ := document(t)
	text, err := json.Marshal(doc)
	if err != nil {
		t.Fatal(err)
	}
	return readContract(t, text)
}

// lastRelease returns the version in the last line of RELEASES.
func lastRelease(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile("../RELEASES")
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	version, _, _ := strings.Cut(lines[len(lines)-1], " ")
	return version
}

// TestOpenAPI_onlyGrows compares with the document of the last release: what a client may rely on is there, with the same type, and its
// requests need nothing more. The commit that drops -dev from the version must save its own document for the next comparison.
func TestOpenAPI_onlyGrows(t *testing.T) {
	released, today := releasedContract(t, lastRelease(t)), presentContract(t)
	if version := release.Version(); !strings.Contains(version, "-dev") {
		if saved := releasedContract(t, version); !maps.Equal(saved.offers, today.offers) || !maps.Equal(saved.needs, today.needs) {
			t.Errorf("the document that was saved for %s is not the present one; save it again", version)
		}
	}
	if len(released.offers) < 1000 {
		t.Errorf("the released document offers only %d things", len(released.offers))
	}
	for _, line := range slices.Sorted(maps.Keys(released.offers)) {
		if !today.offers[line] {
			t.Errorf("released, and gone or changed: %s", line)
		}
	}
	for _, line := range slices.Sorted(maps.Keys(today.needs)) {
		if released.offers[today.needs[line]] && released.needs[line] == "" {
			t.Errorf("released clients do not send it: %s", line)
		}
	}
}

// contract is what a document says of the operations, a line for each thing.
type contract struct {
	schemas map[string]described
	offers  map[string]bool   // "get /api/v1/members: response 200.members[].id is string"
	needs   map[string]string // "post /api/v1/organizations: request.slug", and what it is a part of
}

// described is a schema.
type described struct {
	Reference  string `json:"$ref"`
	Type       any
	Enum       []string
	Items      *described
	Properties map[string]described
	Required   []string
}

// content is a body in each of its media types.
type content struct {
	Content map[string]struct{ Schema described }
}

func readContract(t *testing.T, text []byte) contract {
	t.Helper()
	var doc struct {
		Components struct{ Schemas map[string]described }
		Paths      map[string]map[string]struct {
			Parameters []struct {
				In, Name string
				Required bool
				Schema   described
			}
			RequestBody content
			Responses   map[string]content
		}
	}
	if err := json.Unmarshal(text, &doc); err != nil {
		t.Fatal(err)
	}
	c := contract{doc.Components.Schemas, make(map[string]bool), make(map[string]string)}
	for url, methods := range doc.Paths {
		for method, operation := range methods {
			name := method + " " + url
			c.offers[name] = true
			for _, parameter := range operation.Parameters {
				place := name + ": " + parameter.In + " " + parameter.Name
				c.add(place, parameter.Schema)
				if parameter.Required {
					c.needs[place] = name
				}
			}
			for _, body := range operation.RequestBody.Content {
				c.add(name+": request", body.Schema)
			}
			for status, response := range operation.Responses {
				for _, body := range response.Content {
					c.add(name+": response "+status, body.Schema)
				}
			}
		}
	}
	return c
}

// add notes what a schema says of a place and of all that is in it.
func (c contract) add(place string, schema described) {
	if schema.Reference != "" {
		schema = c.schemas[path.Base(schema.Reference)]
	}
	kind, _ := json.Marshal(schema.Type)
	c.offers[place], c.offers[place+" is "+string(kind)] = true, true
	for _, value := range schema.Enum {
		c.offers[place+" may be "+value] = true
	}
	if schema.Items != nil {
		c.add(place+"[]", *schema.Items)
	}
	for name, property := range schema.Properties {
		c.add(place+"."+name, property)
	}
	if strings.Contains(place, ": request") {
		for _, name := range schema.Required {
			c.needs[place+"."+name] = place
		}
	}
}
