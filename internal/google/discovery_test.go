//go:build googleapi

package google_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"domicile/internal/google"
	"domicile/internal/google/googletest"
)

var discoveryFile = flag.String("discovery", "", "path of Google's discovery document for the Directory API; make google-api sets it")

// discovery is the part of a discovery document that these tests read.
type discovery struct {
	RootURL, ServicePath string
	Parameters           map[string]*schema // those that all methods have
	Resources            map[string]struct{ Methods map[string]*method }
	Schemas              map[string]*schema
}

type method struct {
	Path, HTTPMethod string
	Scopes           []string
	Parameters       map[string]*schema
	Response         *schema
}

// schema describes a value or a parameter.
type schema struct {
	Ref                       string `json:"$ref"`
	Type, Format, Description string
	Properties                map[string]*schema
	Items                     *schema
	Default, Minimum, Maximum string
	Location                  string
	Required                  bool
}

func readDiscovery(t *testing.T) *discovery {
	raw, err := os.ReadFile(*discoveryFile)
	d := new(discovery)
	if err == nil {
		err = json.Unmarshal(raw, d)
	}
	if err != nil {
		t.Fatalf("cannot read the file that -discovery names: %v", err)
	}
	return d
}

func (d *discovery) findMethod(t *testing.T, name string) *method {
	resource, verb, _ := strings.Cut(name, ".")
	m := d.Resources[resource].Methods[verb]
	if m == nil {
		t.Fatalf("Google has no method %s", name)
	}
	return m
}

func (d *discovery) resolve(s *schema) *schema {
	if s.Ref != "" {
		return d.Schemas[s.Ref]
	}
	return s
}

// maxPage also reads the description, because only that states the limit for groups and members.
func (m *method) maxPage() int {
	size := m.Parameters["maxResults"]
	if size == nil {
		return 0
	}
	text := size.Maximum
	if found := regexp.MustCompile(`Max allowed value is (\d+)`).FindStringSubmatch(size.Description); found != nil {
		text = found[1]
	}
	limit, _ := strconv.Atoi(text)
	return limit
}

func (d *discovery) checkMask(t *testing.T, where, text string, s *schema) {
	mask, ok := googletest.ParseMask(text)
	if !ok {
		t.Errorf("%s: the mask %q is malformed", where, text)
	}
	d.checkFields(t, where, mask, s)
}

func (d *discovery) checkFields(t *testing.T, where string, mask googletest.Mask, s *schema) {
	if s.Items != nil {
		s = s.Items
	}
	for name, inner := range mask {
		if field := d.resolve(s).Properties[name]; field == nil {
			t.Errorf("%s: Google has no field %s", where, name)
		} else {
			d.checkFields(t, where+"."+name, inner, field)
		}
	}
}

// checkValue compares a part of a response with its schema, and adds the paths of its fields to seen.
func (d *discovery) checkValue(t *testing.T, where string, value any, s *schema, seen map[string]bool) {
	s, seen[where] = d.resolve(s), true
	if s.Type == "any" {
		return
	}
	got := fmt.Sprintf("%T", value)
	switch value := value.(type) {
	case bool:
		got = "boolean"
	case string:
		if _, err := strconv.ParseInt(value, 10, 64); s.Format == "int64" && err != nil {
			t.Errorf("%s is %q, but Google sends a number in a string", where, value)
		}
		if strings.HasSuffix(where, ".kind") && value != s.Default {
			t.Errorf("%s is %q, but Google sends %q", where, value, s.Default)
		}
	case []any:
		if got = "array"; s.Items != nil {
			for _, item := range value {
				d.checkValue(t, where, item, s.Items, seen)
			}
		}
	case map[string]any:
		got = "object"
		for name, field := range value {
			if s.Properties[name] == nil {
				t.Errorf("%s: Google has no field %s", where, name)
			} else {
				d.checkValue(t, where+"."+name, field, s.Properties[name], seen)
			}
		}
	}
	if got != s.Type {
		t.Errorf("%s has the type %s, but Google sends %s", where, got, s.Type)
	}
}

func TestDiscovery_describesTheStandInsMethods(t *testing.T) {
	d := readDiscovery(t)
	if d.RootURL != "https://"+google.DirectoryHost+"/" || d.Parameters["fields"] == nil {
		t.Errorf("Google has the URL %s, or no parameter for masks", d.RootURL)
	}
	for _, own := range googletest.Methods() {
		m := d.findMethod(t, own.Name)
		if path := "/" + d.ServicePath + m.Path; m.HTTPMethod != http.MethodGet || path != google.DirectoryPath+own.Path {
			t.Errorf("%s is %s %s at Google", own.Name, m.HTTPMethod, path)
		}
		if !slices.Contains(m.Scopes, own.Scope) || !slices.Contains(google.Scopes, own.Scope) || !strings.HasSuffix(own.Scope, ".readonly") {
			t.Errorf("%s has the scope %s, and %v at Google", own.Name, own.Scope, m.Scopes)
		}
		for _, name := range own.Parameters {
			if p := m.Parameters[name]; p == nil || p.Location != "query" {
				t.Errorf("%s has no query parameter %s at Google", own.Name, name)
			}
		}
		for name, p := range m.Parameters {
			if p.Required && !strings.Contains(own.Path, "{"+name+"}") {
				t.Errorf("%s requires %s at Google", own.Name, name)
			}
		}
		size := m.Parameters["maxResults"]
		if m.maxPage() != own.MaxPage || size != nil && (size.Default != strconv.Itoa(own.DefaultPage) || size.Minimum != "1") {
			t.Errorf("%s has pages of %d and at most %d, but Google says %+v", own.Name, own.DefaultPage, own.MaxPage, size)
		}
		d.checkMask(t, own.Name, own.Fields, m.Response)
	}
}

// The stand-in rejects other parameters and page sizes than those of its methods, so only the masks need a check of their own.
func TestDiscovery_describesRequestsAndResponses(t *testing.T) {
	d, f, seen := readDiscovery(t), newFixture(t), map[string]bool{}
	f.readEverything(t)
	for _, own := range googletest.Methods() {
		m := d.findMethod(t, own.Name)
		pattern := regexp.MustCompile("^" + d.RootURL + d.ServicePath + regexp.MustCompile(`\{\w+\}`).ReplaceAllString(m.Path, "[^/]+") + `\?`)
		for _, req := range f.requests {
			if !pattern.MatchString("https://" + req.URL.Host + req.URL.Path + "?") {
				continue
			}
			if query := req.URL.Query(); query.Has("fields") {
				d.checkMask(t, "the client's "+own.Name, query.Get("fields"), m.Response)
			}
			_, body := f.repeat(t, req, "")
			d.checkValue(t, own.Name, body, m.Response, seen)
		}
		known, _ := googletest.ParseMask(own.Fields)
		wantSeen(t, own.Name, known, seen)
	}
}

// wantSeen fails for a field whose type was not checked.
func wantSeen(t *testing.T, where string, mask googletest.Mask, seen map[string]bool) {
	if !seen[where] {
		t.Errorf("no response had %s", where)
	}
	for name, inner := range mask {
		wantSeen(t, where+"."+name, inner, seen)
	}
}
