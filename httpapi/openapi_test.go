package httpapi

import (
	"encoding/json"
	"flag"
	"maps"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/directory"
	"domicile/httpapi/openapi"
	"domicile/internal/api"
)

var openAPIOutput = flag.String("openapi", "", "file to write the OpenAPI document to, for make openapi")

// buildOpenAPIDocument returns the decoded OpenAPI document and the routes that it was generated from.
func buildOpenAPIDocument(t *testing.T) (map[string]any, []route) {
	t.Helper()
	routes := new(server).routes()
	raw, err := buildOpenAPI(routes, directory.Region{ID: "us", Name: "United States", URL: "https://us.example.com"})
	if err != nil {
		t.Fatal(err)
	}
	if *openAPIOutput != "" {
		if err := os.WriteFile(*openAPIOutput, raw, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	var doc map[string]any
	if err := json.Unmarshal(raw, &doc); err != nil {
		t.Fatal(err)
	}
	return doc, routes
}

func TestOpenAPI_matchesRegisteredRoutes(t *testing.T) {
	doc, routes := buildOpenAPIDocument(t)
	described := make(map[string]bool)
	for path, item := range doc["paths"].(map[string]any) {
		for method := range item.(map[string]any) {
			described[strings.ToUpper(method)+" "+path] = true
		}
	}
	registered := make(map[string]bool)
	for _, r := range routes {
		path := regexp.MustCompile(`:(\w+)`).ReplaceAllString(r.path, "{$1}")
		if strings.HasPrefix(path, apiRoot) {
			registered[r.method+" "+path] = true
		}
		if slices.Contains([]*routeClass{
			classAdmin, classAdminLarge, classAdminSlow, classAdminSlowLarge, classMappings, classAPI, classBackup, classArchive, classEvents,
		}, r.class) != strings.HasPrefix(path, apiRoot) {
			t.Errorf("%s %s is of class %s", r.method, path, r.class.name)
		}
		if r.doc != nil && r.doc.IsPublic() != (r.class == classAPI) {
			t.Errorf("%s %s: the document and the route class disagree on whether authentication is required", r.method, path)
		}
	}
	if !maps.Equal(described, registered) {
		t.Errorf("described %v\nregistered %v", slices.Sorted(maps.Keys(described)), slices.Sorted(maps.Keys(registered)))
	}
}

// The document must have the structure that OpenAPI 3.1 requires.
func TestOpenAPI_hasValidStructure(t *testing.T) {
	doc, _ := buildOpenAPIDocument(t)
	if doc["openapi"] != "3.1.0" {
		t.Errorf("openapi is %v", doc["openapi"])
	}
	info := doc["info"].(map[string]any)
	if info["title"] == "" || info["version"] == "" {
		t.Errorf("info is %v", info)
	}
	components := doc["components"].(map[string]any)["schemas"].(map[string]any)
	ids := make(map[string]bool)
	for path, item := range doc["paths"].(map[string]any) {
		for method, op := range item.(map[string]any) {
			checkOperation(t, path, method, op.(map[string]any), ids)
		}
	}
	checkReferencesResolve(t, doc, components)
	for name, s := range components {
		if _, ok := s.(map[string]any)["type"]; !ok {
			t.Errorf("component %s has no type", name)
		}
	}
}

// Every operation must declare its security requirements, even if it is public, and may use only the security schemes
// and tags that the document defines. These Redocly and Spectral checks from 'make openapi' have failed in the past, so
// they are repeated here to run without Node.js.
func TestOpenAPI_passesLintChecks(t *testing.T) {
	doc, _ := buildOpenAPIDocument(t)
	schemes := doc["components"].(map[string]any)["securitySchemes"].(map[string]any)
	tags := make(map[any]bool)
	for _, tag := range doc["tags"].([]any) {
		tags[tag.(map[string]any)["name"]] = true
	}
	sessionOps := 0
	for path, item := range doc["paths"].(map[string]any) {
		for method, op := range item.(map[string]any) {
			op := op.(map[string]any)
			security, ok := op["security"].([]any)
			if !ok {
				t.Errorf("%s %s has no security requirements", method, path)
			}
			for _, requirement := range security {
				for scheme := range requirement.(map[string]any) {
					if schemes[scheme] == nil {
						t.Errorf("%s %s: undefined security scheme %s", method, path, scheme)
					}
					if scheme == "session" {
						sessionOps++
					}
				}
			}
			for _, tag := range op["tags"].([]any) {
				if !tags[tag] {
					t.Errorf("%s %s: undefined tag %s", method, path, tag)
				}
			}
			if id := op["operationId"].(string); !regexp.MustCompile(`^[A-Za-z0-9]+$`).MatchString(id) {
				t.Errorf("%s %s: operation ID %q is not a valid function name", method, path, id)
			}
		}
	}
	if sessionOps < 30 {
		t.Errorf("only %d operations are open to a session", sessionOps)
	}
}

func checkOperation(t *testing.T, path, method string, op map[string]any, ids map[string]bool) {
	t.Helper()
	id, _ := op["operationId"].(string)
	if id == "" || ids[id] {
		t.Errorf("%s %s: operation id %q is missing or used twice", method, path, id)
	}
	ids[id] = true
	if op["summary"] == "" {
		t.Errorf("%s: no summary", id)
	}
	wanted, given := strings.Count(path, "{"), 0
	parameters, _ := op["parameters"].([]any)
	for _, p := range parameters {
		p := p.(map[string]any)
		if p["in"] == "path" {
			given++
			if p["required"] != true || !strings.Contains(path, "{"+p["name"].(string)+"}") {
				t.Errorf("%s: parameter %v", id, p)
			}
		}
	}
	if wanted != given {
		t.Errorf("%s: %d path parameters, want %d", id, given, wanted)
	}
	_, hasBody := op["requestBody"]
	isAction := slices.ContainsFunc([]string{
		"/transfer", "/verify", "/approvals", "{user}/restore", "/replay", "/enable-assertions", "/disable-assertions",
		"/rotate-secret", "/finish-rotation", "/freeze", "/unfreeze", "{credential}/retire", "/reseal", "/backups",
		"/allow", "/keep", "/directory-sync/request", "{connection}/enable", "{connection}/disable", "{webhook}/test",
		"/directory-sync/withdraw", "/directory-sync/activate", "/saml-key", "/google-sync/run",
		"{user}/block", "{user}/unblock", "/time/repair",
		"/forbid", "/enable-assertions", "/disable-assertions",
	}, func(suffix string) bool {
		return strings.HasSuffix(path, suffix) // these actions take no request body
	}) && !strings.HasSuffix(path, "/scim-clients/{client}/rotate-secret")
	if takesBody := method == "post" && !isAction || method == "put" || method == "patch"; hasBody != takesBody {
		t.Errorf("%s: has a request body: %t, want the opposite", id, hasBody)
	}
	success := false
	for status, response := range op["responses"].(map[string]any) {
		if response.(map[string]any)["description"] == "" {
			t.Errorf("%s: %s has no description", id, status)
		}
		success = success || strings.HasPrefix(status, "2")
	}
	if !success {
		t.Errorf("%s: no 2xx response", id)
	}
}

func checkReferencesResolve(t *testing.T, v any, components map[string]any) {
	t.Helper()
	switch v := v.(type) {
	case map[string]any:
		if ref, ok := v["$ref"].(string); ok {
			name, ok := strings.CutPrefix(ref, "#/components/schemas/")
			if _, known := components[name]; !ok || !known {
				t.Errorf("unresolved reference %q", ref)
			}
		}
		for _, member := range v {
			checkReferencesResolve(t, member, components)
		}
	case []any:
		for _, item := range v {
			checkReferencesResolve(t, item, components)
		}
	}
}

func TestErrorKinds_haveStatusAndTitle(t *testing.T) {
	for kind := directory.KindInternal; kind <= directory.KindReplayed; kind++ {
		if v := statusByKind[kind]; v.status < 400 || v.title == "" {
			t.Errorf("%s is %+v", kind, v)
		}
	}
	if httpErr := toHTTPError(directory.Errorf(200, "f", "d")); httpErr.status != http.StatusInternalServerError ||
		httpErr.detail == "d" {
		t.Errorf("an unknown kind is %+v", httpErr)
	}
}

// Restoring the access of 100,000 users can take longer than an ordinary request may.
func TestRestoreLoss_hasTheTimeoutOfSlowOperations(t *testing.T) {
	if got := routeClassForOperation(&openapi.Route{Spec: api.Do.RestoreLoss.Spec}).timeout; got != api.SlowTimeout {
		t.Errorf("the timeout is %s", got)
	}
}
