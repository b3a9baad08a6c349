package e2e

import (
	"bytes"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"domicile/cmd/domicile/bundle"
	"domicile/cmd/domicile/doctor"
	"domicile/cmd/domicile/node/config"
	"domicile/internal/api"
	"domicile/internal/seal"
	"domicile/mail/mailtest"
	"domicile/test/region"
	"domicile/test/wait"
)

// doctorFixture is a region behind a load balancer with TLS, with a mail server and a backup location.
type doctorFixture struct {
	*region.Region
	t        *testing.T
	balancer *httptest.Server
	backend  atomic.Pointer[region.Node]
	sink     mailtest.Sink
	smtp     net.Listener
	backups  string
	env      []string // makes the command trust the load balancer
}

func newDoctorFixture(t *testing.T) *doctorFixture {
	p := &doctorFixture{t: t, backups: filepath.Join(t.TempDir(), "backups")}
	p.balancer = httptest.NewTLSServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		node := p.backend.Load()
		if !slices.Contains(p.Nodes, node) && r.In.Header.Get("Authorization") != "" {
			t.Errorf("a token was sent to another region, with %s", r.In.URL)
		}
		r.Out.URL.Scheme, r.Out.URL.Host = "http", hostOf(node)
	}})
	t.Cleanup(p.balancer.Close)
	roots := filepath.Join(t.TempDir(), "roots.pem")
	mustSucceed(t, os.WriteFile(roots, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: p.balancer.Certificate().Raw}), 0o600))
	p.env = []string{"SSL_CERT_FILE=" + roots}
	mustSucceed(t, os.Mkdir(p.backups, 0o700))
	var err error
	p.smtp, err = net.Listen("tcp", "127.0.0.1:0")
	mustSucceed(t, err)
	server := p.sink.Server()
	go func() { _ = server.Serve(p.smtp) }()
	t.Cleanup(func() { _ = server.Close() })
	p.Region = startRegion(t, func(o *region.Options) {
		o.Configure = func(_ int, c *config.Config) {
			c.Regions[0].URL, c.Regions[0].LoginURL, c.Backup.To = p.balancer.URL, "", p.backups
			c.Mail = config.Mail{SMTP: p.smtp.Addr().String(), TLS: "none", From: "no-reply@us.example.com"}
		}
	})
	p.backend.Store(p.Nodes[1])
	return p
}

// writeRecoveryFile writes a recovery file with a region's current keys, and returns its path.
func writeRecoveryFile(t *testing.T, r *region.Region, url string) string {
	path := t.TempDir()
	for _, file := range []string{r.PKIFile("ca.pem"), r.PKIFile("ca.key"), r.PKIFile("keyring.json"), r.OperatorTokenFile()} {
		copyFile(t, file, filepath.Join(path, filepath.Base(file)))
	}
	var nodes []bundle.Node
	for i, node := range r.Nodes {
		nodes = append(nodes, bundle.Node{Name: fmt.Sprint("us-", i+1), Address: node.Peer})
	}
	dir, err := bundle.Init(path, bundle.Settings{Region: r.ID, URL: url}, nodes)
	mustSucceed(t, err)
	defer dir.Close()
	var d api.Diagnostics
	wait.Until(t, "the region has a founding time", func() bool {
		return r.CallAdmin(t.Context(), r.Nodes[0], http.MethodGet, "/diagnostics", nil, &d) == nil && d.Founded != nil
	})
	mustSucceed(t, dir.RecordFounding(bundle.Founding{Founded: d.Founded.UnixMicro()}))
	return dir.RecoveryFile()
}

// run runs "domicile doctor", and returns its standard output and exit status.
func (p *doctorFixture) run(args ...string) (string, int) {
	cmd := exec.CommandContext(p.t.Context(), binary, append([]string{"doctor"}, args...)...)
	var stderr bytes.Buffer
	cmd.Env, cmd.Stderr = p.env, &stderr
	out, _ := cmd.Output()
	if strings.Contains(string(out)+stderr.String(), p.Operator) {
		p.t.Error("the output contains the operator token")
	}
	if len(out) == 0 {
		p.t.Fatalf("no output: %s", &stderr)
	}
	return string(out), cmd.ProcessState.ExitCode()
}

// await runs the command until it has the given exit status, and each wanted text starts one of its findings.
func (p *doctorFixture) await(args []string, wantStatus int, want ...string) {
	p.t.Helper()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(300 * time.Millisecond) {
		out, status := p.run(append(slices.Clone(args), "-o", "json")...)
		var result struct{ Findings []doctor.Finding }
		mustSucceed(p.t, json.Unmarshal([]byte(out), &result))
		var lines string
		for _, f := range result.Findings {
			lines += fmt.Sprintf("\n%s %s %v %s", f.Status, f.Check, f.Nodes, f.Message)
		}
		if status == wantStatus && !slices.ContainsFunc(want, func(w string) bool { return !strings.Contains(lines, "\n"+w) }) {
			return
		}
		if time.Now().After(deadline) {
			p.t.Fatalf("got exit status %d and%s\nwant %d and %q", status, lines, wantStatus, want)
		}
	}
}

func TestDoctor_findsRealFaults(t *testing.T) {
	t.Parallel()
	p := newDoctorFixture(t)
	recovery := []string{"--recovery", writeRecoveryFile(t, p.Region, p.balancer.URL)}
	direct := append([]string{"--url", p.Nodes[0].URL, "--token-file", p.OperatorTokenFile()}, recovery...)

	// The region is healthy, except that the test keeps all keys in one directory.
	p.await(recovery, 0, "ok voters [] 3 voters up", "note seeds", "ok versions", "ok clocks", "ok certificates", "ok url", "ok mail",
		"ok backups", "ok recovery",
		"warning config [us-1 us-2 us-3] the CA's private key is on this node")
	p.await(append(direct, "--strict"), 1, "ok url")
	checkDiagnosticsOperation(t, p)

	var key struct{ Key string }
	mustSucceed(t, p.CallAdmin(t.Context(), p.Nodes[0], http.MethodPost, "/keys",
		map[string]any{"name": "monitor", "rights": []string{"nodes:read"}}, &key))
	keyFile := filepath.Join(t.TempDir(), "key")
	mustSucceed(t, os.WriteFile(keyFile, []byte(key.Key), 0o600))
	p.await([]string{"--url", p.Nodes[0].URL, "--token-file", keyFile}, 1, "ok voters",
		"unknown mail [] not checked: this API key lacks the region:read permission")

	// The public URL leads to another cluster. That cluster's recovery file is useless here.
	other := startRegion(t, func(o *region.Options) { o.Size = 1 })
	mustSucceed(t, other.AwaitSigningKeys(t.Context()))
	p.backend.Store(other.Nodes[0])
	p.await([]string{
		"--url", p.Nodes[0].URL, "--token-file", p.OperatorTokenFile(), "--recovery", writeRecoveryFile(t, other, p.balancer.URL),
	}, 1, "failed url [] "+p.balancer.URL+" leads to another", "failed recovery [] the file is for cluster")
	p.await([]string{"--url", other.Nodes[0].URL, "--token-file", other.OperatorTokenFile()}, 0,
		"note voters", "note mail", "warning backups [] no backup location", "note recovery")
	mustSucceed(t, other.Close())
	p.backend.Store(p.Nodes[0])

	// The key and the token are rotated after the file was stored, and the services fail.
	ring, err := seal.LoadKeyring(p.PKIFile("keyring.json"))
	mustSucceed(t, err)
	next := ring.WithNewActiveKey()
	staged, err := next.WithActiveKey(ring.ActiveID())
	mustSucceed(t, err)
	p.reloadFile(p.PKIFile("keyring.json"), staged.Encode())
	p.await(direct, 0, "warning recovery [] the file lacks key "+next.ActiveID())
	p.reloadFile(p.PKIFile("keyring.json"), next.Encode())
	p.reloadFile(p.OperatorTokenFile(), []byte(seal.RandomText(32)))
	mustSucceed(t, p.smtp.Close())
	mustSucceed(t, os.Rename(p.backups, p.backups+".unmounted"))
	p.env = []string{}
	p.await(direct, 1, "failed recovery [] the file lacks key "+next.ActiveID(), "failed recovery [] the region rejects",
		"failed mail [us-1 us-2 us-3] cannot connect", "failed backups [us-1 us-2 us-3] cannot use the backup location",
		"failed url [] "+p.balancer.URL+" has a certificate that this machine rejects")

	mustSucceed(t, p.Nodes[2].Kill())
	p.await(direct, 1, "failed voters [us-3] down", "unknown seeds [us-3] not checked: the node is down")
	mustSucceed(t, p.Nodes[1].Kill())
	p.await(direct, 1, "failed voters [] no quorum", "failed mail [us-1]", "failed recovery [us-1] the file lacks the active key")
	mustSucceed(t, p.Nodes[0].Kill())
	p.await(direct, 1, "unknown voters", "failed url [] cannot use "+p.Nodes[0].URL)
	if sent := p.sink.Messages(); len(sent) > 0 {
		t.Errorf("the mail server received %+v", sent)
	}
}

func TestDoctor_findsNodeThatWasLeftBehind(t *testing.T) {
	t.Parallel()
	p := &doctorFixture{t: t, env: []string{}}
	var ownKeyring string // Node us-3 has its own copies of the keyring, the token and the CA file.
	p.Region = startRegion(t, func(o *region.Options) {
		o.Configure = func(n int, c *config.Config) {
			c.Backup.To = t.TempDir()
			if n != 2 {
				return
			}
			for _, file := range []*string{&c.KeyringFile, &c.OperatorTokenFile, &c.Peer.CAFile} {
				own := filepath.Join(t.TempDir(), filepath.Base(*file))
				copyFile(t, *file, own)
				*file = own
			}
			ownKeyring = c.KeyringFile
		}
	})
	recovery := writeRecoveryFile(t, p.Region, p.Nodes[0].URL)
	mustSucceed(t, p.AwaitSigningKeys(t.Context()))

	ring, err := seal.LoadKeyring(p.PKIFile("keyring.json"))
	mustSucceed(t, err)
	next := ring.WithNewActiveKey()
	staged, err := next.WithActiveKey(ring.ActiveID())
	mustSucceed(t, err)
	awaitKey := func(loaded, active int) {
		wait.Until(t, "the nodes load the keyring", func() bool {
			var status api.Keyring
			return p.CallAdmin(t.Context(), p.Nodes[0], http.MethodGet, "/keyring", nil, &status) == nil &&
				slices.ContainsFunc(status.Keys, func(k api.SealingKey) bool {
					return k.ID == next.ActiveID() && len(k.Loaded) == loaded && len(k.Active) == active
				})
		})
	}
	p.reloadFile(ownKeyring, staged.Encode())
	p.reloadFile(p.PKIFile("keyring.json"), staged.Encode())
	awaitKey(3, 0)
	p.reloadFile(p.PKIFile("keyring.json"), next.Encode())
	awaitKey(3, 2)
	p.reloadFile(p.OperatorTokenFile(), []byte(seal.RandomText(32)))
	authorities, err := seal.LoadAuthorities(p.PKIFile("ca.pem"))
	mustSucceed(t, err)
	caKey, err := os.ReadFile(p.PKIFile("ca.key"))
	mustSucceed(t, err)
	unused, err := os.ReadFile(filepath.Join(filepath.Dir(recovery), "us-1.pem")) // No node runs with this certificate.
	mustSucceed(t, err)
	_, err = authorities.Revoke(seal.NewSecret(string(caKey)), unused, time.Now())
	mustSucceed(t, err)
	p.reloadFile(p.PKIFile("ca.pem"), authorities.Encode())
	// The node starts with the keyring from before the rotation, as it does after an installation from an old bundle.
	mustSucceed(t, p.Nodes[2].Kill())
	mustSucceed(t, os.WriteFile(ownKeyring, ring.Encode(), 0o600))
	mustSucceed(t, p.Nodes[2].Start())

	p.await([]string{"--recovery", recovery, "--token-file", p.OperatorTokenFile()}, 1,
		"failed config [us-3] lacks key "+next.ActiveID(), "failed config [] the operator token differs",
		"failed certificates [us-3] still trusts 1 certificate", "failed recovery [] the file lacks the revocation", "failed backups [us-")
}

// reloadFile replaces a file that nodes share, and makes them load it.
func (p *doctorFixture) reloadFile(file string, content []byte) {
	mustSucceed(p.t, os.WriteFile(file+".new", content, 0o600))
	mustSucceed(p.t, os.Rename(file+".new", file))
	for _, node := range p.Nodes {
		mustSucceed(p.t, node.Signal(syscall.SIGHUP))
	}
}

// checkDiagnosticsOperation sends the operation invalid requests, and concurrent and repeated ones.
func checkDiagnosticsOperation(t *testing.T, p *doctorFixture) {
	node := p.Nodes[0]
	for _, tc := range []struct {
		method, path, token string
		want                int
	}{
		{http.MethodGet, "", "", http.StatusUnauthorized},
		{http.MethodGet, "", "wrong", http.StatusUnauthorized},
		{http.MethodPost, "", p.Operator, http.StatusMethodNotAllowed},
		{http.MethodGet, "/us-1", p.Operator, http.StatusNotFound},
	} {
		status, body, err := region.SendJSONRequest(t.Context(), p.Client, tc.method, node.URL+"/api/v1/diagnostics"+tc.path, tc.token, "", nil)
		if err != nil || status != tc.want {
			t.Errorf("%s %s: got %d %s, %v; want %d", tc.method, tc.path, status, body, err, tc.want)
		}
	}
	var requests sync.WaitGroup
	for i := range 9 {
		requests.Go(func() {
			for range 2 {
				var raw json.RawMessage
				var d api.Diagnostics
				err := p.CallAdmin(t.Context(), p.Nodes[i%3], http.MethodGet, "/diagnostics", nil, &raw)
				if err != nil || json.Unmarshal(raw, &d) != nil || len(d.Nodes) != 3 || bytes.Contains(raw, []byte("hash")) ||
					slices.ContainsFunc(d.Nodes, func(n api.NodeDiagnostics) bool { return !n.MailChecked || n.MailProblem != "" }) {
					t.Errorf("got %s, %v", raw, err)
				}
			}
		})
	}
	requests.Wait()
	wait.Until(t, "a node reports a verified backup", func() bool {
		var d api.Diagnostics
		mustSucceed(t, p.CallAdmin(t.Context(), node, http.MethodGet, "/diagnostics", nil, &d))
		return slices.ContainsFunc(d.Nodes, func(n api.NodeDiagnostics) bool { return n.BackupVerified != nil })
	})
}
