package httpapi_test

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"domicile/httpapi"
)

func TestUnknownRoute_errorFormatDependsOnPath(t *testing.T) {
	env := newAdminEnv(t)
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
			got := env.do(adminRequest{method: test.method, path: test.path})
			if got.status != test.status || got.header.Get("Content-Type") != test.mediaType {
				t.Fatalf("%d %s\n%s", got.status, got.header.Get("Content-Type"), got.body)
			}
			if (got.header.Get("Allow") != "") != (test.status == http.StatusMethodNotAllowed) {
				t.Fatalf("Allow: %q", got.header.Get("Allow"))
			}
			if strings.Contains(got.body, "<script") {
				t.Fatal("the path is in the page")
			}
		})
	}
}

func TestMiddleware_setsSecurityHeaders(t *testing.T) {
	env := newAdminEnv(t)
	for path, want := range map[string]map[string]string{
		organizationsPath: {
			"Cache-Control": "no-store", "X-Content-Type-Options": "nosniff", "Strict-Transport-Security": "max-age=31536000",
			"Content-Security-Policy": "default-src 'none'; frame-ancestors 'none'", "Content-Type": "application/json",
		},
		"/nothing": {
			"Cache-Control": "no-store", "X-Frame-Options": "DENY", "Referrer-Policy": "no-referrer",
			"X-Content-Type-Options": "nosniff",
		},
		"/api/v1/openapi.json": {"Cache-Control": "public, max-age=300", "Content-Type": "application/json"},
	} {
		got := env.do(adminRequest{method: "GET", path: path})
		for name, value := range want {
			if got.header.Get(name) != value {
				t.Errorf("%s: %s is %q, want %q", path, name, got.header.Get(name), value)
			}
		}
		if len(got.header.Get("X-Request-Id")) != 32 {
			t.Errorf("%s: request id %q", path, got.header.Get("X-Request-Id"))
		}
	}
	if !strings.Contains(env.do(adminRequest{method: "GET", path: "/nothing"}).header.Get("Content-Security-Policy"),
		"frame-ancestors 'none'") {
		t.Error("a page may be framed")
	}
}

func TestMiddleware_normalizesOnlySCIMPaths(t *testing.T) {
	env := newAdminEnv(t)
	for _, path := range []string{
		"/scim/v2/x/Schemas/", "/scim/v2/x//Schemas", "/scim//v2/x/Schemas//", "/scim/v2/x/Schemas?",
	} {
		if got := env.do(adminRequest{method: "GET", path: path, token: "-"}); got.status != http.StatusOK {
			t.Errorf("%s: %d %s", path, got.status, got.body)
		}
	}
	for _, path := range []string{"//api/v1/organizations", "/api/v1/organizations/"} {
		if got := env.do(adminRequest{method: "GET", path: path}); got.status != http.StatusNotFound {
			t.Errorf("%s: %d %s", path, got.status, got.body)
		}
	}
}

func TestMiddleware_servesHEADWithoutBody(t *testing.T) {
	env := newAdminEnv(t)
	got := env.do(adminRequest{method: "HEAD", path: organizationsPath})
	if got.status != http.StatusOK || got.body != "" {
		t.Fatalf("%d %q", got.status, got.body)
	}
}

func TestMiddleware_closesConnectionsWhileDraining(t *testing.T) {
	env := newAdminEnv(t)
	if got := env.do(adminRequest{method: "GET", path: organizationsPath}); got.header.Get("Connection") != "" {
		t.Fatal("a ready node closes connections")
	}
	env.notReady.Store(true)
	req := httptest.NewRequest("GET", organizationsPath, nil)
	req.Header.Set("Authorization", "Bearer "+operatorToken)
	recorder := httptest.NewRecorder()
	env.nodes[0].ServeHTTP(recorder, req)
	if recorder.Code != http.StatusOK || recorder.Header().Get("Connection") != "close" {
		t.Fatalf("draining: %d, Connection: %q", recorder.Code, recorder.Header().Get("Connection"))
	}
}

func TestMiddleware_recordsLogsAndMetrics(t *testing.T) {
	env := newAdminEnv(t)
	path := env.createOrganization("acme")
	env.do(adminRequest{method: "GET", path: path + "?email=someone@acme.example"})
	env.do(adminRequest{method: "GET", path: organizationsPath + "/someone@acme.example"})
	env.do(adminRequest{method: "POST", path: organizationsPath, body: `{"slug":"acme","name":"x"}`})
	logs := env.logs.String()
	if strings.Contains(logs, "someone") || strings.Contains(logs, operatorToken) {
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
	if last["route"] != organizationsPath || last["status"] != float64(409) || last["error"] != "conflict" ||
		last["outcome"] != "refused" {
		t.Fatalf("event %v", last)
	}
	families, err := env.nodes[0].parts.Registry.Gather()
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
	complete := newAdminEnv(t).nodes[0].services().HTTP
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
	env := newAdminEnv(b)
	req := httptest.NewRequest("GET", "/api/v1/openapi.json", nil)
	w := &discardWriter{header: make(http.Header)}
	b.ReportAllocs()
	for b.Loop() {
		clear(w.header)
		env.nodes[0].ServeHTTP(w, req)
	}
}

// discardWriter is an http.ResponseWriter that discards the response.
type discardWriter struct{ header http.Header }

func (w *discardWriter) Header() http.Header         { return w.header }
func (w *discardWriter) Write(p []byte) (int, error) { return io.Discard.Write(p) }
func (w *discardWriter) WriteHeader(int)             {}
