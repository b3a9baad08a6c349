package node

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
	"unicode/utf16"

	"domicile/cmd/domicile/node/config"
	"domicile/internal/release"
	"domicile/internal/seal"
	"domicile/internal/telemetry"
	"domicile/test/port"
)

const operatorToken = "made-up-operator-token"

// place is a folder with all that one node of region us needs.
type place struct {
	t      *testing.T
	dir    string
	public string // addresses of the listeners
	ops    string
	peer   string
}

func newPlace(t *testing.T) *place {
	t.Helper()
	ports := freePorts(t, 3)
	p := &place{t: t, dir: t.TempDir(), public: ports[0], ops: ports[1], peer: ports[2]}
	foundRegion(t, p.dir)
	write(t, p.path("operator-token"), []byte(operatorToken+"\n"))
	p.certify("public", time.Now().Add(90*24*time.Hour))
	write(t, p.path("domicile.yaml"), []byte(strings.NewReplacer("DIR", p.dir, "PUBLIC", ports[0], "OPS", ports[1], "PEER", ports[2]).Replace(`region: us
regions: [{id: us, name: US, url: "https://127.0.0.1"}]
data_dir: DIR/data
listen: PUBLIC
ops_listen: OPS
tls_certificate_file: DIR/public.pem
tls_key_file: DIR/public.key
keyring_file: DIR/keyring.json
operator_token_file: DIR/operator-token
peer: {listen: PEER, advertise: PEER, seeds: [PEER], bootstrap_expect: 1, certificate_file: DIR/us-1.pem, key_file: DIR/us-1.key, ca_file: DIR/ca.pem}
log: {level: error}
drain_delay: 1ms
`)))
	return p
}

func freePorts(t *testing.T, n int) []string {
	t.Helper()
	addresses, err := port.Free(n)
	if err != nil {
		t.Fatal(err)
	}
	return addresses
}

func (p *place) path(name string) string { return filepath.Join(p.dir, name) }

func (p *place) config() string { return p.path("domicile.yaml") }

// change replaces a part of a file.
func (p *place) change(name, old, new string) {
	p.t.Helper()
	text := read(p.t, p.path(name))
	if !bytes.Contains(text, []byte(old)) {
		p.t.Fatalf("there is no %q in %s", old, name)
	}
	write(p.t, p.path(name), bytes.Replace(text, []byte(old), []byte(new), 1))
}

// certify makes a certificate for 127.0.0.1 and its key.
func (p *place) certify(name string, until time.Time) {
	p.t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		p.t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(until.Unix()), Subject: pkix.Name{CommonName: name}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore: until.Add(-90 * 24 * time.Hour), NotAfter: until,
	}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		p.t.Fatal(err)
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		p.t.Fatal(err)
	}
	write(p.t, p.path(name+".pem"), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}))
	write(p.t, p.path(name+".key"), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}))
}

// lines is a log that can be read while it is written.
type lines struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *lines) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(line)
}

func (l *lines) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// serve runs the node as Serve does, with its log in the answer, until the test ends.
func (p *place) serve() (*node, *lines) {
	p.t.Helper()
	cfg, err := config.Load(p.config())
	if err != nil {
		p.t.Fatal(err)
	}
	n, err := assemble(p.t.Context(), cfg, exportSettings(cfg))
	if err != nil {
		p.t.Fatal(err)
	}
	log := new(lines)
	n.logger = telemetry.NewLogger(log, new(slog.LevelVar), "json")
	if err := n.open(p.t.Context()); err != nil {
		p.t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.WithoutCancel(p.t.Context()))
	ended := make(chan error)
	go func() { ended <- n.run(ctx) }()
	p.t.Cleanup(func() {
		stop()
		if err := <-ended; err != nil {
			p.t.Error(err)
		}
		_ = n.close()
	})
	return n, log
}

// ask sends a request to the public listener and returns the status and the certificate that it met.
func (p *place) ask(token string) (int, *x509.Certificate) {
	p.t.Helper()
	answer, err := p.get("/api/v1/members", token, "")
	if err != nil {
		p.t.Fatal(err)
	}
	defer answer.Body.Close()
	return answer.StatusCode, answer.TLS.PeerCertificates[0]
}

// get sends a request to the public listener that may outlive the test.
func (p *place) get(path, token, accept string) (*http.Response, error) {
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}
	request, err := http.NewRequestWithContext(context.WithoutCancel(p.t.Context()), http.MethodGet, "https://"+p.public+path, nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Authorization", "Bearer "+token)
	request.Header.Set("Accept", accept)
	return transport.RoundTrip(request)
}

func (p *place) probe(path string) (int, string) {
	p.t.Helper()
	answer, err := http.Get("http://" + p.ops + path) //nolint:noctx // loopback
	if err != nil {
		p.t.Fatal(err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		p.t.Fatal(err)
	}
	return answer.StatusCode, string(text)
}

// Check refuses the same configurations as serve, with the same words, and passes the others, also beside the running node.
func TestCheck_refusesWhatServeRefuses(t *testing.T) {
	for name, spoil := range map[string]func(*place){
		"log level of another":   func(p *place) { p.change("domicile.yaml", "level: error", "level: warning") },
		"seed without port":      func(p *place) { p.change("domicile.yaml", "seeds: [", "seeds: [us-2, ") },
		"advertise without port": func(p *place) { p.change("domicile.yaml", "advertise: "+p.peer, "advertise: us-1") },
		"token of three letters": func(p *place) { write(p.t, p.path("operator-token"), []byte("abc\n")) },
		"second document":        func(p *place) { p.change("domicile.yaml", "drain_delay", "---\ndrain_delay") },
		"sign-in page nowhere":   func(p *place) { p.change("domicile.yaml", `url: "https://127.0.0.1"`, `url: "https://:8443"`) },
		"key of another pair": func(p *place) {
			p.certify("other", time.Now().Add(time.Hour))
			p.change("domicile.yaml", "public.key", "other.key")
		},
		"no certificate": func(p *place) { write(p.t, p.path("public.pem"), nil) },
		"keyring of all": func(p *place) { _ = os.Chmod(p.path("keyring.json"), 0o644) },
		"no keyring":     func(p *place) { _ = os.Remove(p.path("keyring.json")) },
		"another region": func(p *place) {
			p.change("domicile.yaml", "region: us\nregions: [{id: us", "region: eu\nregions: [{id: eu")
		},
		"mail from nowhere": func(p *place) {
			p.change("domicile.yaml", "log:", "mail: {smtp: \"m:25\", from: Zoë@ä.example}\nlog:")
		},
		"address of another host":  func(p *place) { p.change("domicile.yaml", "ops_listen: 127.0.0.1", "ops_listen: 192.0.2.1") },
		"data directory a file":    func(p *place) { write(p.t, p.path("data"), []byte("x")) },
		"data directory nowhere":   func(p *place) { p.change("domicile.yaml", "data_dir: ", "data_dir: /proc/domicile #") },
		"data on an absent disk":   func(p *place) { _ = os.Symlink(p.path("unmounted"), p.path("data")) },
		"traces into no directory": func(p *place) { p.change("domicile.yaml", "log:", "traces: {file: "+p.path("none/spans")+"}\nlog:") },
		"one of two founders":      func(p *place) { p.change("domicile.yaml", "bootstrap_expect: 1", "bootstrap_expect: 2") },
		"nobody to join":           func(p *place) { p.change("domicile.yaml", "bootstrap_expect: 1", "bootstrap_expect: 0") },
		"data of another node": func(p *place) {
			_ = os.Mkdir(p.path("data"), 0o700)
			write(p.t, p.path("data/node.json"), []byte(`{"format":1,"region":"us","cluster":"x","node":"us-2","incarnation":"a"}`))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newPlace(t)
			if _, err := Check(t.Context(), p.config()); err != nil {
				t.Fatalf("the good configuration: %v", err)
			}
			spoil(p)
			_, refused := Check(t.Context(), p.config())
			ctx, stop := context.WithTimeout(t.Context(), 5*time.Second)
			defer stop()
			served := Serve(ctx, p.config())
			if refused == nil || served == nil || ctx.Err() != nil {
				t.Fatalf("check says %v, serve says %v", refused, served)
			}
			if strings.Contains(refused.Error(), "udp") {
				t.Errorf("nobody has configured UDP: %v", refused)
			}
		})
	}
}

// A region that has shrunk keeps its bootstrap_expect, and a node with a new disk joins it again.
func TestCheck_fewerNodesThanFound(t *testing.T) {
	p := newPlace(t)
	p.change("domicile.yaml", "seeds: ["+p.peer+"], bootstrap_expect: 1", `seeds: ["us-1:1", "us-2:1"], bootstrap_expect: 4`)
	verdict, err := Check(t.Context(), p.config())
	if err != nil || len(verdict.Warnings) != 1 || !strings.Contains(verdict.Warnings[0], "bootstrap_expect is 4, but peer.seeds and peer.advertise name 3 nodes") {
		t.Errorf("the check says %+v, %v", verdict, err)
	}
}

func TestCheck_leavesNothingBehind(t *testing.T) {
	p := newPlace(t)
	p.change("domicile.yaml", "log:", "traces: {file: "+p.path("spans")+"}\nlog:")
	before, _ := filepath.Glob(p.path("*"))
	if _, err := Check(t.Context(), p.config()); err != nil {
		t.Fatal(err)
	}
	if after, _ := filepath.Glob(p.path("*")); len(before) == 0 || !slices.Equal(before, after) {
		t.Errorf("there were %v, and are %v", before, after)
	}
}

func TestCheck_besideTheRunningNode(t *testing.T) {
	p := newPlace(t)
	p.serve()
	verdict, err := Check(t.Context(), p.config())
	if err != nil || verdict.Identity.Node != "us-1" || len(verdict.Warnings) > 0 {
		t.Errorf("the check says %+v, %v", verdict, err)
	}
}

// After a stop the log is there to be read, and does not open with the keys of another region.
func TestCheck_keysThatDoNotOpenTheData(t *testing.T) {
	p := newPlace(t)
	t.Run("run once", func(t *testing.T) {
		once := *p
		once.t = t
		once.serve()
		for deadline := time.Now().Add(10 * time.Second); ; time.Sleep(10 * time.Millisecond) {
			if status, _ := once.probe("/readyz"); status == http.StatusOK {
				return
			}
			if time.Now().After(deadline) {
				t.Fatal("the node is not ready")
			}
		}
	})
	if _, err := Check(t.Context(), p.config()); err != nil {
		t.Fatal(err)
	}
	write(t, p.path("keyring.json"), seal.GenerateKeyring().Encode())
	if _, err := Check(t.Context(), p.config()); err == nil || !strings.Contains(err.Error(), "key") {
		t.Errorf("with other keys: %v", err)
	}
}

// A node that stops while its region has no leader yet writes what it recorded as soon as there is one.
func TestRun_lastWrites(t *testing.T) {
	var n *node
	t.Run("run once", func(t *testing.T) {
		p := newPlace(t)
		n, _ = p.serve()
		n.services.Recorder.Used("acme", "token", 1, "192.0.2.1")
	})
	metrics, err := n.registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	outcomes := make(map[string]float64)
	for _, family := range metrics {
		if family.GetName() == "domicile_scim_recorder_flushes_total" {
			for _, metric := range family.GetMetric() {
				outcomes[metric.GetLabel()[0].GetValue()] = metric.GetCounter().GetValue()
			}
		}
	}
	if outcomes["ok"] != 1 {
		t.Errorf("commands by outcome: %v", outcomes)
	}
}

// A node that stops does not wait for those who wait for events; they get a whole answer, and ask another node.
func TestRun_stopsWhileOthersWait(t *testing.T) {
	var began time.Time
	answers := make(chan error, 2)
	t.Run("run", func(t *testing.T) {
		p := newPlace(t)
		p.serve()
		for status := 0; status != http.StatusOK; time.Sleep(10 * time.Millisecond) {
			status, _ = p.probe("/readyz")
		}
		for path, accept := range map[string]string{"/api/v1/events?after=latest&wait=30": "", "/api/v1/events?after=latest": "text/event-stream"} {
			go func() {
				answer, err := p.get(path, operatorToken, accept)
				if err == nil {
					_, err = io.Copy(io.Discard, answer.Body)
					err = errors.Join(err, answer.Body.Close())
				}
				if err == nil && answer.StatusCode != http.StatusOK {
					err = errors.New(answer.Status)
				}
				answers <- err
			}()
		}
		time.Sleep(time.Second)
		began = time.Now()
	})
	if took := time.Since(began); took > 10*time.Second {
		t.Errorf("it took %s to stop", took)
	}
	for range 2 {
		if err := <-answers; err != nil {
			t.Error(err)
		}
	}
}

// reported is the line of the log that reload writes.
type reported struct {
	Level   string
	Changed []string
	Restart []string `json:"needs_restart"`
	Error   string
}

func lastReport(t *testing.T, log *lines) reported {
	t.Helper()
	var r reported
	for line := range strings.Lines(log.String()) {
		if strings.Contains(line, "read the configuration again") {
			r = reported{}
			if err := json.Unmarshal([]byte(line), &r); err != nil {
				t.Fatal(err)
			}
		}
	}
	return r
}

// A reload takes over what a running node can, names the rest, and keeps what was for files that are broken.
func TestReload(t *testing.T) {
	p := newPlace(t)
	n, log := p.serve()
	_, first := p.ask(operatorToken)

	p.certify("public", time.Now().Add(80*24*time.Hour))
	write(t, p.path("operator-token"), []byte("another-operator-token"))
	p.change("domicile.yaml", "level: error", "level: debug")
	p.change("domicile.yaml", "drain_delay: 1ms", "drain_delay: 2ms")
	n.reload(p.config())
	got := lastReport(t, log)
	if !slices.Equal(got.Changed, []string{"log.level", "operator_token_file", "tls_certificate_file", "tls_key_file"}) ||
		!slices.Equal(got.Restart, []string{"drain_delay"}) || got.Error != "" {
		t.Errorf("reported %+v", got)
	}
	status, second := p.ask("another-operator-token")
	if status != http.StatusOK || second.Equal(first) || n.level.Level() != slog.LevelDebug {
		t.Errorf("after the reload: %d, the old certificate: %t, log level %s", status, second.Equal(first), n.level.Level())
	}
	if status, _ := p.ask(operatorToken); status != http.StatusUnauthorized {
		t.Errorf("the old token gets %d", status)
	}

	logo := `<svg xmlns="http://www.w3.org/2000/svg"/>`
	write(t, p.path("logo.svg"), []byte(logo))
	p.change("domicile.yaml", "log:", "brand: {name: Harbour, logo: "+p.path("logo.svg")+"}\nlog:")
	n.reload(p.config())
	brand := n.keys.live.brand.Load()
	if got := lastReport(t, log); !slices.Equal(got.Changed, []string{"brand.name", "brand.logo"}) || brand.Name != "Harbour" || brand.Mark == "" {
		t.Errorf("reported %+v, the brand is %+v", got, brand)
	}
	write(t, p.path("logo.svg"), []byte("broken"))
	n.reload(p.config())
	if got := lastReport(t, log); !strings.Contains(got.Error, "not a PNG, JPEG or SVG") || n.keys.live.brand.Load() != brand {
		t.Errorf("with a broken logo: %+v", got)
	}
	write(t, p.path("logo.svg"), []byte(logo))

	write(t, p.path("public.pem"), []byte("broken"))
	write(t, p.path("us-1.pem"), []byte("broken"))
	write(t, p.path("operator-token"), []byte("a-third-operator-token"))
	n.reload(p.config())
	got = lastReport(t, log)
	if got.Level != "ERROR" || !slices.Equal(got.Changed, []string{"operator_token_file"}) ||
		!strings.Contains(got.Error, "public.pem") || !strings.Contains(got.Error, "peer credentials") {
		t.Errorf("reported %+v", got)
	}
	if status, third := p.ask("a-third-operator-token"); status != http.StatusOK || !third.Equal(second) {
		t.Errorf("with a broken certificate: %d, kept the old one: %t", status, third.Equal(second))
	}

	write(t, p.config(), []byte("region: [\n"))
	p.certify("public", time.Now().Add(70*24*time.Hour))
	n.reload(p.config())
	if got := lastReport(t, log); got.Level != "ERROR" || !slices.Contains(got.Changed, "tls_certificate_file") || !slices.Equal(got.Restart, []string{"drain_delay"}) {
		t.Errorf("with a broken configuration: %+v", got)
	}
}

// An expired public certificate is said everywhere, and takes no node out of the balancer.
func TestCertificate_expired(t *testing.T) {
	p := newPlace(t)
	p.certify("public", time.Now().Add(-time.Hour))
	verdict, err := Check(t.Context(), p.config())
	if err != nil || len(verdict.Warnings) != 1 || !strings.Contains(verdict.Warnings[0], "expired") {
		t.Errorf("the check says %+v, %v", verdict, err)
	}
	n, log := p.serve()
	deadline := time.Now().Add(10 * time.Second)
	status, text := p.probe("/readyz")
	for ; status != http.StatusOK && time.Now().Before(deadline); status, text = p.probe("/readyz") {
		time.Sleep(10 * time.Millisecond)
	}
	if status != http.StatusOK || !strings.Contains(text, "[!]certificate the public certificate expired") {
		t.Errorf("/readyz says %d %s", status, text)
	}
	if _, text := p.probe("/metrics"); !strings.Contains(text, "domicile_public_certificate_expiry_timestamp_seconds") {
		t.Error("there is no metric")
	}
	for !strings.Contains(log.String(), "the public certificate expired") {
		if time.Now().After(deadline) {
			t.Fatalf("the log is silent:\n%s", log)
		}
		time.Sleep(10 * time.Millisecond)
	}
	now := n.keys.live.certificate.Load().Leaf.NotAfter
	for left, want := range map[time.Duration]string{15 * 24 * time.Hour: "", 13*24*time.Hour + time.Minute: "in 13 days", -49 * time.Hour: "2 days ago"} {
		if got := n.keys.live.certificateProblem(now.Add(-left)); want == "" && got != "" || !strings.Contains(got, want) {
			t.Errorf("%s before its end: %q", left, got)
		}
	}
}

// Files are read as editors save them.
func TestFiles_asEditorsSaveThem(t *testing.T) {
	crlf := func(text []byte) []byte { return bytes.ReplaceAll(text, []byte("\n"), []byte(" \r\n")) }
	for name, save := range map[string]func([]byte) []byte{
		"byte-order mark": func(text []byte) []byte { return append([]byte("\uFEFF"), crlf(text)...) },
		"UTF-16": func(text []byte) []byte {
			var raw []byte
			for _, unit := range utf16.Encode([]rune("\uFEFF" + string(crlf(text)))) {
				raw = append(raw, byte(unit), byte(unit>>8))
			}
			return raw
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPlace(t)
			for _, file := range []string{"domicile.yaml", "operator-token", "keyring.json", "ca.pem", "us-1.pem", "us-1.key", "public.pem", "public.key"} {
				write(t, p.path(file), save(read(t, p.path(file))))
			}
			p.serve()
			if status, _ := p.ask(operatorToken); status != http.StatusOK {
				t.Errorf("the operator gets %d", status)
			}
		})
	}
}

// The members of /status that were released keep their meaning: commit is a place in the log, and no build.
func TestStatus_releasedMembers(t *testing.T) {
	p := newPlace(t)
	p.serve()
	_, text := p.probe("/status")
	var status struct {
		Commit *uint64 `json:"commit"`
		Build  string  `json:"build"`
	}
	if err := json.Unmarshal([]byte(text), &status); err != nil || status.Commit == nil || status.Build != release.Commit() {
		t.Errorf("%v: %s", err, text)
	}
}

func TestVersion_isShown(t *testing.T) {
	p := newPlace(t)
	_, log := p.serve()
	if first, _, _ := strings.Cut(log.String(), "\n"); !strings.Contains(first, fmt.Sprintf(`"version":%q`, release.Version())) {
		t.Errorf("the log begins with %s", first)
	}
	for path, want := range map[string]string{
		"/status": fmt.Sprintf(`"version": %q`, release.Version()), "/metrics": fmt.Sprintf(`version=%q`, release.Version()),
	} {
		if _, text := p.probe(path); !strings.Contains(text, want) {
			t.Errorf("%s does not say %s:\n%s", path, want, text)
		}
	}
}
