//go:build slow

package examples_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// backend is an upstream server for nginx that counts incoming connections.
type backend struct {
	*httptest.Server
	connections  atomic.Int64
	lastIdentity atomic.Value // X-Auth-User of the last request
}

func newBackend(t *testing.T, handle func(b *backend, w http.ResponseWriter, r *http.Request)) *backend {
	b := new(backend)
	b.Server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Proto != "HTTP/1.1" {
			t.Errorf("%s was requested with %s", r.URL.Path, r.Proto)
		}
		handle(b, w, r)
	}))
	b.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			b.connections.Add(1)
		}
	}
	b.Start()
	t.Cleanup(b.Close)
	return b
}

func (b *backend) address() string { return b.Listener.Addr().String() }

// startNginx runs nginx with the example configuration in front of two backends. It returns the server's URL and a
// client that trusts its certificate.
func startNginx(t *testing.T, binary string, region, app *backend) (string, *http.Client) {
	t.Helper()
	dir := t.TempDir()
	file := func(name string) string { return filepath.Join(dir, name) }
	identity := httptest.NewUnstartedServer(nil)
	identity.StartTLS()
	defer identity.Close()
	certificate := identity.TLS.Certificates[0]
	key, err := x509.MarshalPKCS8PrivateKey(certificate.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := listener.Addr().String()
	_ = listener.Close()
	text := strings.NewReplacer("127.0.0.1:8080", region.address(), "127.0.0.1:9000", app.address(), "listen 443",
		"listen "+address,
		"/etc/nginx/us.example.com.pem", file("cert"), "/etc/nginx/us.example.com.key", file("key")).Replace(readNginxConfig(t))
	temporary := ""
	for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		temporary += fmt.Sprintf("%s_temp_path %s;\n", kind, file(kind))
	}
	configuration := fmt.Sprintf("daemon off; master_process off; pid %s; error_log stderr;\nevents {}\nhttp {\naccess_log off;\n%s%s}\n",
		file("pid"), temporary, text)
	for name, content := range map[string][]byte{
		"nginx.conf": []byte(configuration),
		"cert":       pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate.Certificate[0]}),
		"key":        pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}),
	} {
		if err := os.WriteFile(file(name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	arguments := []string{"-p", dir, "-e", "stderr", "-c", file("nginx.conf")}
	if out, err := exec.Command(binary, append(arguments, "-t")...).CombinedOutput(); err != nil {
		t.Fatalf("nginx -t: %v\n%s", err, out)
	}
	nginx := exec.Command(binary, arguments...)
	var stderr bytes.Buffer
	nginx.Stderr = &stderr
	if err := nginx.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_, _ = nginx.Process.Kill(), nginx.Wait()
		if t.Failed() {
			t.Logf("nginx output:\n%s", stderr.String())
		}
	})
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
		if conn, err := net.Dial("tcp", address); err == nil {
			_ = conn.Close()
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("nginx is not listening:\n%s", stderr.String())
		}
	}
	pool := x509.NewCertPool()
	pool.AddCert(identity.Certificate())
	return "https://" + address, &http.Client{
		Transport:     &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool, ServerName: "example.com"}},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// serveEventStream imitates a region's event stream. It sends one event and then waits until the client disconnects.
func serveEventStream(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("X-Accel-Buffering", "no")
	_, _ = io.WriteString(w, "id: 1\n\n")
	_ = http.NewResponseController(w).Flush()
	<-r.Context().Done()
}

// checkEventStream checks that the first event arrives while the stream is still open. It also checks for the header
// that disables buffering, in case there is another nginx in front of this one.
func checkEventStream(t *testing.T, client *http.Client, url string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := client.Do(req)
	if err != nil {
		t.Fatalf("an event stream: %v", err)
	}
	defer resp.Body.Close()
	event := make([]byte, 7)
	if _, err := io.ReadFull(resp.Body, event); err != nil || string(event) != "id: 1\n\n" ||
		resp.Header.Get("X-Accel-Buffering") != "no" {
		t.Errorf("read %q from the event stream, %v, with headers %v", event, err, resp.Header)
	}
}

// With the example configuration, Debian's nginx must reuse connections, forward large group lists and long cookies,
// and tell the application who is signed in.
func TestNginx_proxiesRequests(t *testing.T) {
	binary, err := exec.LookPath("nginx")
	if err != nil {
		binary, err = exec.LookPath("/usr/sbin/nginx") // Only root has this directory in PATH.
	}
	if err != nil {
		t.Fatalf("%v; run make nginx", err)
	}
	region := newBackend(t, func(_ *backend, w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/api/v1/events" {
			serveEventStream(w, r)
			return
		}
		_, _ = io.Copy(io.Discard, r.Body)
		if r.URL.Path != "/auth/verify" {
			w.Header().Set("Set-Cookie", "long="+strings.Repeat("x", 4000))
			w.Header().Add("Set-Cookie", "longer="+strings.Repeat("x", 4000))
		} else if r.Header.Get("Cookie") == "" {
			w.WriteHeader(http.StatusUnauthorized)
		} else {
			w.Header().Set("X-Auth-User", "rosa")
		}
	})
	app := newBackend(t, func(b *backend, _ http.ResponseWriter, r *http.Request) {
		b.lastIdentity.Store(r.Header.Get("X-Auth-User"))
	})
	url, client := startNginx(t, binary, region, app)
	send := func(method, path, cookie, body string) int {
		req, err := http.NewRequest(method, url+path, strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("X-Auth-User", "mallory")
		if cookie != "" {
			req.Header.Set("Cookie", cookie)
		}
		resp, err := client.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		_, _ = io.Copy(io.Discard, resp.Body)
		return resp.StatusCode
	}
	checkEventStream(t, client, url+"/api/v1/events")
	for range 20 {
		if status := send(http.MethodGet, "/login", "", ""); status != http.StatusOK {
			t.Fatalf("the sign-in page returned %d", status)
		}
		if status := send(http.MethodGet, "/app/", "session=1", ""); status != http.StatusOK ||
			app.lastIdentity.Load() != "rosa" {
			t.Fatalf("the application returned %d and saw the user %v", status, app.lastIdentity.Load())
		}
	}
	if a, b := region.connections.Load(), app.connections.Load(); a > 2 || b > 2 {
		t.Errorf("%d and %d connections were made for 20 requests", a, b)
	}
	if status := send(http.MethodGet, "/app/", "", ""); status != http.StatusSeeOther {
		t.Errorf("without a session: %d", status)
	}
	if status := send(http.MethodPost, "/scim/v2/acme/Groups", "", strings.Repeat("x", 30<<20)); status != http.StatusOK {
		t.Errorf("a large group: %d", status)
	}
}
