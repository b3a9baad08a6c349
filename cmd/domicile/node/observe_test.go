package node

import (
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"domicile/internal/api"
	"domicile/internal/egress"
)

// collector records the request bodies that it receives, keyed by URL path.
type collector struct {
	*httptest.Server
	mu     sync.Mutex
	bodies map[string]string
}

func newCollector(t *testing.T) *collector {
	c := &collector{bodies: make(map[string]string)}
	c.Server = httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		c.mu.Lock()
		defer c.mu.Unlock()
		c.bodies[r.URL.Path] += string(body)
	}))
	t.Cleanup(c.Close)
	return c
}

func (c *collector) host() string { return c.Listener.Addr().String() }

// runNodeWithTelemetry runs a node with extra configuration until it has produced logs, metrics and traces. It returns
// the telemetry destinations that the node's residency report lists as allowed.
func runNodeWithTelemetry(t *testing.T, configuration string, header http.Header) (allowed string) {
	t.Run("node", func(t *testing.T) {
		tn := newTestNode(t)
		tn.replaceInFile("domicile.yaml", "drain_delay", configuration+"\ndrain_delay")
		tn.replaceInFile("domicile.yaml", "level: error", "level: info")
		n, _ := tn.serve()
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+tn.public+"/nothing", nil)
		if err != nil {
			t.Fatal(err)
		}
		request.Header = header
		transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}
		response, err := transport.RoundTrip(request)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		for _, row := range n.allowedDestinations() {
			if row.Kind == string(egress.ToTelemetry) {
				allowed = row.To
			}
		}
	})
	return allowed
}

func setOTelEnv(t *testing.T, c *collector) {
	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", c.URL)
	t.Setenv("OTEL_SERVICE_NAME", "renamed-service")
	t.Setenv("OTEL_TRACES_SAMPLER", "always_on")
}

func TestOTelVariables_exportNothingUnlessEnabled(t *testing.T) {
	fromVariable, fromFile := newCollector(t), newCollector(t)
	setOTelEnv(t, fromVariable)
	t.Setenv("OTEL_SDK_DISABLED", "true")
	allowed := runNodeWithTelemetry(t, "metrics: {endpoint: "+fromFile.URL+"}", http.Header{})
	if len(fromVariable.bodies) > 0 || allowed != fromFile.host() {
		t.Errorf("the variable's collector got %d signals, and the report allows %q", len(fromVariable.bodies), allowed)
	}
	if body := fromFile.bodies["/v1/metrics"]; body == "" || strings.Contains(body, "renamed-service") {
		t.Error("variables changed the export that the file configures")
	}
}

func TestOTelVariables_provideTelemetryDefaults(t *testing.T) {
	fromVariable, fromFile := newCollector(t), newCollector(t)
	setOTelEnv(t, fromVariable)
	allowed := runNodeWithTelemetry(t, "otel_variables: true\nmetrics: {endpoint: "+fromFile.URL+"}", http.Header{})
	for path, c := range map[string]*collector{"/v1/traces": fromVariable, "/v1/logs": fromVariable, "/v1/metrics": fromFile} {
		if !strings.Contains(c.bodies[path], "renamed-service") {
			t.Errorf("%s did not arrive with the service's name", path)
		}
		called := slices.ContainsFunc(egress.DefaultCounter.Destinations(), func(row api.Called) bool {
			return row.Kind == string(egress.ToTelemetry) && row.Host == c.host()
		})
		if !called || !strings.Contains(allowed, c.host()) {
			t.Errorf("the report lacks the collector of %s: called %t, allowed %q", path, called, allowed)
		}
	}
	if fromVariable.bodies["/v1/metrics"] != "" {
		t.Error("the variable overrode the file")
	}
}

func TestOTelVariables_invalidValuesCauseWarnings(t *testing.T) {
	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", "127.0.0.1")
	tn := newTestNode(t)
	tn.replaceInFile("domicile.yaml", "drain_delay", "otel_variables: true\ndrain_delay")
	if result, err := Check(t.Context(), tn.configPath()); err != nil ||
		!strings.Contains(strings.Join(result.Warnings, "\n"), "ignoring OTEL_EXPORTER_OTLP_ENDPOINT") {
		t.Errorf("got %+v, %v", result, err)
	}
}

func TestTelemetry_ignoresCrossHostRedirects(t *testing.T) {
	other := newCollector(t)
	_, port, _ := net.SplitHostPort(other.host())
	var redirected sync.Map
	redirector := &collector{Server: httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		redirected.Store(r.URL.Path, true)
		http.Redirect(w, r, "http://localhost:"+port+r.URL.Path, http.StatusTemporaryRedirect)
	}))}
	defer redirector.Close()
	setOTelEnv(t, redirector)
	runNodeWithTelemetry(t, "otel_variables: true", http.Header{})
	for _, path := range []string{"/v1/traces", "/v1/metrics", "/v1/logs"} {
		if _, ok := redirected.Load(path); !ok || other.bodies[path] != "" {
			t.Errorf("%s: sent %t, and the other host got %d bytes", path, ok, len(other.bodies[path]))
		}
	}
}

func TestTracing_continuesTraceFromTrustedProxy(t *testing.T) {
	t.Parallel()
	c := newCollector(t)
	// The trace and span IDs spell "trace-of-a-proxy" and "its-span", so that the test can search for them in the
	// exported protocol buffers.
	runNodeWithTelemetry(t,
		"trusted_proxies: [127.0.0.0/8]\ntraces: {sample: 1e-15, trust_forwarded: true, endpoint: "+c.URL+"}", http.Header{
			"Traceparent": {"00-74726163652d6f662d612d70726f7879-6974732d7370616e-01"}, "X-Forwarded-For": {"203.0.113.7"},
		})
	if !strings.Contains(c.bodies["/v1/traces"], "trace-of-a-proxy") {
		t.Error("the proxy's trace was not continued")
	}
}
