package httpapi_test

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"domicile/httpapi"
	"domicile/test/product/regiontest"
)

func TestUnknownRoute_errorFormatDependsOnPath(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	for _, test := range []struct {
		method, path, mediaType string
		status                  int
	}{
		{"GET", "/api/v1/nothing", "application/problem+json", http.StatusNotFound},
		{"GET", "/api", "application/problem+json", http.StatusNotFound},
		{"PUT", "/api/v1/organizations", "application/problem+json", http.StatusMethodNotAllowed},
		{"TRACE", "/api/v1/organizations", "application/problem+json", http.StatusMethodNotAllowed},
		{"POST", "/api/v1/openapi.json", "application/problem+json", http.StatusMethodNotAllowed},
		{"GET", "/api/v1%2forganizations", "application/problem+json", http.StatusNotFound},
		{"GET", "/scim/v2/x/Nothing", "application/scim+json", http.StatusNotFound},
		{"GET", "/scim/", "application/scim+json", http.StatusNotFound},
		{"GET", "/nothing", "text/html; charset=utf-8", http.StatusNotFound},
		{"DELETE", "/login", "text/html; charset=utf-8", http.StatusMethodNotAllowed},
		{"GET", "/%3Cscript%3E", "text/html; charset=utf-8", http.StatusNotFound},
		{"GET", "/apidocs", "text/html; charset=utf-8", http.StatusNotFound},
	} {
		t.Run(test.method+" "+test.path, func(t *testing.T) {
			got := env.Do(regiontest.AdminRequest{Method: test.method, Path: test.path})
			if got.Status != test.status || got.Header.Get("Content-Type") != test.mediaType {
				t.Fatalf("%d %s\n%s", got.Status, got.Header.Get("Content-Type"), got.Body)
			}
			if (got.Header.Get("Allow") != "") != (test.status == http.StatusMethodNotAllowed) {
				t.Fatalf("Allow: %q", got.Header.Get("Allow"))
			}
			if strings.Contains(got.Body, "<script") {
				t.Fatal("the path is in the page")
			}
		})
	}
}

func TestMiddleware_setsSecurityHeaders(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	for path, want := range map[string]map[string]string{
		regiontest.OrganizationsPath: {
			"Cache-Control": "no-store", "X-Content-Type-Options": "nosniff", "Strict-Transport-Security": "max-age=31536000",
			"Content-Security-Policy": "default-src 'none'; frame-ancestors 'none'", "Content-Type": "application/json",
		},
		"/nothing": {
			"Cache-Control": "no-store", "X-Frame-Options": "DENY", "Referrer-Policy": "no-referrer",
			"X-Content-Type-Options": "nosniff",
		},
		"/api/v1/openapi.json": {"Cache-Control": "public, max-age=300", "Content-Type": "application/json"},
	} {
		got := env.Do(regiontest.AdminRequest{Method: "GET", Path: path})
		for name, value := range want {
			if got.Header.Get(name) != value {
				t.Errorf("%s: %s is %q, want %q", path, name, got.Header.Get(name), value)
			}
		}
		if len(got.Header.Get("X-Request-Id")) != 32 {
			t.Errorf("%s: request id %q", path, got.Header.Get("X-Request-Id"))
		}
	}
	if !strings.Contains(env.Do(regiontest.AdminRequest{Method: "GET", Path: "/nothing"}).Header.Get("Content-Security-Policy"),
		"frame-ancestors 'none'") {
		t.Error("a page may be framed")
	}
}

func TestMiddleware_normalizesOnlySCIMPaths(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	for _, path := range []string{
		"/scim/v2/x/Schemas/", "/scim/v2/x//Schemas", "/scim//v2/x/Schemas//", "/scim/v2/x/Schemas?",
	} {
		if got := env.Do(regiontest.AdminRequest{Method: "GET", Path: path, Token: "-"}); got.Status != http.StatusOK {
			t.Errorf("%s: %d %s", path, got.Status, got.Body)
		}
	}
	for _, path := range []string{"//api/v1/organizations", "/api/v1/organizations/"} {
		if got := env.Do(regiontest.AdminRequest{Method: "GET", Path: path}); got.Status != http.StatusNotFound {
			t.Errorf("%s: %d %s", path, got.Status, got.Body)
		}
	}
}

func TestMiddleware_servesHEADWithoutBody(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	got := env.Do(regiontest.AdminRequest{Method: "HEAD", Path: regiontest.OrganizationsPath})
	if got.Status != http.StatusOK || got.Body != "" {
		t.Fatalf("%d %q", got.Status, got.Body)
	}
}

func TestMiddleware_closesConnectionsWhileDraining(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	if got := env.Do(regiontest.AdminRequest{
		Method: "GET", Path: regiontest.OrganizationsPath,
	}); got.Header.Get("Connection") != "" {
		t.Fatal("a ready node closes connections")
	}
	env.NotReady.Store(true)
	req := httptest.NewRequest("GET", regiontest.OrganizationsPath, nil)
	req.Header.Set("Authorization", "Bearer "+regiontest.OperatorToken)
	recorder := httptest.NewRecorder()
	env.Nodes[0].ServeHTTP(recorder, req)
	if recorder.Code != http.StatusOK || recorder.Header().Get("Connection") != "close" {
		t.Fatalf("draining: %d, Connection: %q", recorder.Code, recorder.Header().Get("Connection"))
	}
}

func TestMiddleware_recordsLogsAndMetrics(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	path := env.CreateOrganization("acme")
	env.Do(regiontest.AdminRequest{Method: "GET", Path: path + "?email=someone@acme.example"})
	env.Do(regiontest.AdminRequest{Method: "GET", Path: regiontest.OrganizationsPath + "/someone@acme.example"})
	env.Do(regiontest.AdminRequest{Method: "POST", Path: regiontest.OrganizationsPath, Body: `{"slug":"acme","name":"x"}`})
	logs := env.Logs.String()
	if strings.Contains(logs, "someone") || strings.Contains(logs, regiontest.OperatorToken) {
		t.Fatalf("the logs contain an email address or a token:\n%s", logs)
	}
	var last map[string]any
	for line := range strings.Lines(logs) {
		if err := json.Unmarshal([]byte(line), &last); err != nil {
			t.Fatal(err)
		}
		if last["route"] == "/api/v1/organizations/:id" && last["status"] == float64(200) &&
			!strings.HasSuffix(path, last["organization"].(string)) {
			t.Fatalf("event %v", last)
		}
	}
	if last["route"] != regiontest.OrganizationsPath || last["status"] != float64(409) || last["error"] != "conflict" ||
		last["outcome"] != "refused" {
		t.Fatalf("event %v", last)
	}
	families, err := env.Nodes[0].Parts.Registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	classes := make(map[string]bool)
	for _, family := range families {
		for _, metric := range family.GetMetric() {
			for _, label := range metric.GetLabel() {
				if label.GetName() == "class" {
					classes[label.GetValue()] = true
				}
			}
		}
	}
	for _, class := range []string{"admin", "api", "scim", "signin", "static", "stranger"} {
		if !classes[class] {
			t.Errorf("no metric of class %s in %v", class, classes)
		}
	}
}

func TestNew_rejectsMissingDependencies(t *testing.T) {
	complete := regiontest.NewAdminEnv(t).Nodes[0].Services().HTTP
	for name, removeDep := range map[string]func(*httpapi.Deps){
		"no service": func(d *httpapi.Deps) { d.Console = nil },
		"no clock":   func(d *httpapi.Deps) { d.Now = nil },
		"no region":  func(d *httpapi.Deps) { d.Region.URL = "" },
	} {
		t.Run(name, func(t *testing.T) {
			deps := complete
			removeDep(&deps)
			if _, err := httpapi.New(deps); err == nil {
				t.Fatal("New succeeded, want an error")
			}
		})
	}
}

// BenchmarkWalk measures the overhead of the middleware. It requests the public OpenAPI document, because that handler
// does nothing but a single write.
func BenchmarkWalk(b *testing.B) {
	env := regiontest.NewAdminEnv(b)
	req := httptest.NewRequest("GET", "/api/v1/openapi.json", nil)
	w := &discardWriter{header: make(http.Header)}
	b.ReportAllocs()
	for b.Loop() {
		clear(w.header)
		env.Nodes[0].ServeHTTP(w, req)
	}
}

// discardWriter is an http.ResponseWriter that discards the response.
type discardWriter struct{ header http.Header }

func (w *discardWriter) Header() http.Header         { return w.header }
func (w *discardWriter) Write(p []byte) (int, error) { return io.Discard.Write(p) }
func (w *discardWriter) WriteHeader(int)             {}
