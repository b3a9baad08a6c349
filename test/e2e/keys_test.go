package e2e

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"domicile/cmd/domicile/node/config"
	"domicile/internal/api"
	"domicile/internal/seal"
	"domicile/test/region"
)

func succeed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func fail(t *testing.T, err error, words string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), words) {
		t.Fatalf("got %v, want %q", err, words)
	}
}

func restart(t *testing.T, r *region.Region, nodes ...*region.Node) {
	t.Helper()
	for _, node := range nodes {
		succeed(t, node.Stop())
		succeed(t, r.Launch(t.Context(), node))
	}
}

// ownFiles gives each node its own copy of the key files, as on separate machines. us-2 gets its key ring from a command.
func ownFiles(t *testing.T) func(*region.Options) {
	return func(o *region.Options) {
		o.Configure = func(n int, c *config.Config) {
			for _, file := range []*string{&c.KeyringFile, &c.Peer.CAFile, &c.Peer.CertificateFile, &c.Peer.KeyFile} {
				own := filepath.Join(filepath.Dir(c.DataDir), filepath.Base(*file))
				copyFile(t, *file, own)
				*file = own
			}
			if n == 1 {
				c.KeyringFile, c.KeyringCommand = "", []string{"cat", c.KeyringFile}
			}
		}
	}
}

func copyFile(t *testing.T, from, to string) {
	t.Helper()
	content, err := os.ReadFile(from)
	succeed(t, errors.Join(err, os.MkdirAll(filepath.Dir(to), 0o700), os.WriteFile(to, content, 0o600)))
}

// distribute copies a file from the pki directory to nodes.
func distribute(t *testing.T, r *region.Region, file string, nodes ...*region.Node) {
	t.Helper()
	for _, node := range nodes {
		copyFile(t, r.PKI(file), filepath.Join(node.Dir(), file))
	}
}

func runPKI(t *testing.T, r *region.Region, args ...string) error {
	return region.Run(t.Context(), binary, slices.Concat([]string{"pki"}, args, []string{"--dir", r.PKI("")})...)
}

func countInLog(node *region.Node, text string) int {
	log, _ := os.ReadFile(node.Log())
	return bytes.Count(log, []byte(text))
}

func waitForLog(t *testing.T, node *region.Node, text string) {
	t.Helper()
	eventually(t, node.Name+" logs "+text, func() bool { return countInLog(node, text) > 0 })
}

// The steps of docs/operations.md; no node stops.
func TestRotateAuthority_checksTheRunningNodes(t *testing.T) {
	t.Parallel()
	w, backup := newWorld(t, startRegion(t, ownFiles(t))), filepath.Join(t.TempDir(), "backup")
	finish := func() error {
		return operate(t, w.Region, w.Nodes[0], "pki", "rotate-ca", "--finish", "--check-nodes", "--dir", w.PKI(""))
	}
	renew := func(node *region.Node) {
		distribute(t, w.Region, node.Name+".key", node)
		distribute(t, w.Region, node.Name+".pem", node)
		w.provision(t, node, person("before-"+node.Name, "Before"))
	}
	succeed(t, operate(t, w.Region, w.Nodes[0], "backup", "create", "--out", backup))
	succeed(t, runPKI(t, w.Region, "rotate-ca"))
	distribute(t, w.Region, "ca.pem", w.Nodes...)
	fail(t, finish(), "us-1.pem, us-2.pem, us-3.pem")
	for _, node := range w.Nodes {
		succeed(t, runPKI(t, w.Region, "node", "--replace", "--node", node.Name, "--host", "127.0.0.1"))
	}
	renew(w.Nodes[0])
	renew(w.Nodes[1])
	eventually(t, "the node that was left out is named", func() bool {
		err := finish()
		if err == nil {
			t.Fatal("the old CA was dropped while us-3 needs it")
		}
		return strings.Contains(err.Error(), "us-3 presents a certificate of CA") && !strings.Contains(err.Error(), "us-2")
	})
	renew(w.Nodes[2])
	eventually(t, "the old CA is dropped", func() bool { return finish() == nil })
	succeed(t, runPKI(t, w.Region, "rotate-ca", "--finish")) // it needs no region
	distribute(t, w.Region, "ca.pem", w.Nodes...)
	eventually(t, "connections under the old CA are closed", func() bool {
		return slices.ContainsFunc(w.Nodes, func(node *region.Node) bool { return countInLog(node, "closed a peer connection") > 0 })
	})
	for _, node := range w.Nodes {
		w.provision(t, node, person("after-"+node.Name, "After"))
	}
	succeed(t, w.Close())
	succeed(t, os.RemoveAll(w.Nodes[0].Data()))
	succeed(t, region.Run(t.Context(), binary, "restore", "--config", filepath.Join(w.Nodes[0].Dir(), "domicile.yaml"), "--backup", backup))
}

func TestRevokedNode_namesTheCause(t *testing.T) {
	t.Parallel()
	r := startRegion(t, ownFiles(t))
	revoked := r.Nodes[2]
	waitForReason := func(reason string) {
		t.Helper()
		eventually(t, "/readyz says "+reason, func() bool {
			response, err := r.Client.Get(revoked.Ops + "/readyz")
			succeed(t, err)
			defer response.Body.Close()
			text, _ := io.ReadAll(response.Body)
			return response.StatusCode == http.StatusServiceUnavailable && bytes.Contains(text, []byte(reason)) && bytes.Contains(text, []byte("pki node --replace"))
		})
	}
	succeed(t, runPKI(t, r, "revoke", r.PKI("us-3.pem"), "--yes"))
	distribute(t, r, "ca.pem", r.Nodes[:2]...)
	waitForReason("rejects this node's certificate")
	distribute(t, r, "ca.pem", revoked)
	waitForReason("certificate of us-3: it is revoked")
	for _, node := range r.Nodes {
		if got := countInLog(node, "refused a peer connection") + countInLog(node, "bad certificate"); got > 2 {
			t.Errorf("%s logged %d refusals", node.Name, got)
		}
	}
	succeed(t, runPKI(t, r, "node", "--replace", "--node", "us-3", "--host", "127.0.0.1"))
	distribute(t, r, "us-3.key", revoked)
	distribute(t, r, "us-3.pem", revoked)
	succeed(t, r.AwaitReady(t.Context()))
}

// The steps of docs/operations.md, and the mistakes that can be made in them.
func TestRotateKeyring_withoutARestart(t *testing.T) {
	t.Parallel()
	ada := person("ada", "Ada")
	w := newWorld(t, startRegion(t, ownFiles(t)), ada)
	w.provision(t, w.Nodes[0], ada)
	earlier, _ := w.signIn(t, w.Nodes[0], w.Nodes[1], ada)
	rotate := func(args ...string) error {
		return operate(t, w.Region, w.Nodes[0], append([]string{"pki", "rotate-keyring", "--file", w.PKI("keyring.json")}, args...)...)
	}
	reload := func(nodes ...*region.Node) {
		distribute(t, w.Region, "keyring.json", nodes...)
		for _, node := range nodes {
			succeed(t, node.Signal(syscall.SIGHUP))
		}
	}
	try := func(ring *seal.Keyring, node *region.Node, refusal string) {
		t.Helper()
		succeed(t, os.WriteFile(filepath.Join(node.Dir(), "keyring.json"), ring.Encode(), 0o600))
		succeed(t, node.Signal(syscall.SIGHUP))
		waitForLog(t, node, refusal)
		reload(node)
	}
	waitForKey := func(id, what string, is func(api.SealingKey) bool) {
		t.Helper()
		eventually(t, what, func() bool {
			var status api.Keyring
			succeed(t, w.Admin(t.Context(), w.Nodes[0], http.MethodGet, "/keyring", nil, &status))
			i := slices.IndexFunc(status.Keys, func(key api.SealingKey) bool { return key.ID == id })
			return i >= 0 && is(status.Keys[i]) || i < 0 && is(api.SealingKey{})
		})
	}

	succeed(t, rotate())
	ring, err := seal.LoadKeyring(w.PKI("keyring.json"))
	succeed(t, err)
	old := ring.ActiveID()
	next := slices.DeleteFunc(ring.IDs(), func(id string) bool { return id == old })[0]
	activated, err := ring.Activate(next)
	succeed(t, err)
	retired, err := activated.Without(old)
	succeed(t, err)
	reload(w.Nodes[:2]...)
	waitForKey(next, "two nodes have the key", func(key api.SealingKey) bool { return len(key.Loaded) == 2 })
	try(activated, w.Nodes[1], "is not yet on us-3")
	reload(w.Nodes[2])
	waitForKey(next, "all nodes have the key", func(key api.SealingKey) bool { return len(key.Loaded) == 3 })

	succeed(t, rotate("--activate", next))
	reload(w.Nodes[0])
	waitForKey(next, "one node uses the key", func(key api.SealingKey) bool { return len(key.Active) == 1 })
	w.signIn(t, w.Nodes[0], w.Nodes[2], ada)
	fail(t, rotate("--reseal"), "another active key")
	reload(w.Nodes[1:]...)
	waitForKey(next, "all nodes use the key", func(key api.SealingKey) bool { return len(key.Active) == 3 })
	fail(t, rotate("--remove", old), "still needed")
	try(retired, w.Nodes[2], "stored secrets: ")

	succeed(t, rotate("--reseal"))
	succeed(t, rotate("--reseal"))
	waitForKey(old, "nothing is left under the old key", func(key api.SealingKey) bool { return key.Unused })
	succeed(t, rotate("--remove", old))
	reload(w.Nodes...)
	waitForKey(old, "no node has the old key", func(key api.SealingKey) bool { return len(key.Loaded) == 0 })

	check := func(when string) {
		t.Helper()
		fresh, _ := w.signIn(t, w.Nodes[0], w.Nodes[1], ada)
		if status, who := w.session(t, fresh, w.Nodes[2]); status != http.StatusOK {
			t.Errorf("a new session %s: %d, %v", when, status, who)
		}
		if status, who := w.session(t, earlier, w.Nodes[2]); status != http.StatusOK {
			t.Errorf("an earlier session %s: %d, %v", when, status, who)
		}
	}
	check("without the old key")
	succeed(t, w.Close())
	succeed(t, w.Launch(t.Context(), w.Nodes...))
	check("after a crash")
}

// What an auditor gets is verified when the region is gone, and tells of calls from before a restart.
func TestAuditorsFiles(t *testing.T) {
	t.Parallel()
	ada := person("ada", "Ada")
	w := newWorld(t, startRegion(t, nil), ada)
	w.provision(t, w.Nodes[0], ada)
	w.signIn(t, w.Nodes[1], w.Nodes[1], ada)
	restart(t, w.Region, w.Nodes[1])
	succeed(t, w.Nodes[2].Stop())
	var report api.Residency
	succeed(t, w.Admin(t.Context(), w.Nodes[0], http.MethodGet, "/residency", nil, &report))
	for _, node := range report.Nodes {
		called := slices.ContainsFunc(node.Called, func(c api.Called) bool {
			return c.Kind == "identity-provider" && strings.Contains(w.idp.Issuer(), c.Address)
		})
		if len(report.Nodes) != 3 || node.Node == "us-2" && !called || (node.Problem != "") != (node.Node == "us-3") {
			t.Errorf("%+v", node)
		}
	}
	files := make(map[string]string)
	for _, command := range [][]string{{"residency", "report"}, {"audit", "export"}, {"audit", "export", "acme"}} {
		file := filepath.Join(t.TempDir(), "signed")
		succeed(t, operate(t, w.Region, w.Nodes[0], append(command, "--out", file)...))
		files[file] = command[0]
	}
	succeed(t, w.Close())
	earlierCA := filepath.Join(t.TempDir(), "ca.pem")
	copyFile(t, w.PKI("ca.pem"), earlierCA)
	succeed(t, runPKI(t, w.Region, "rotate-ca"))
	for _, node := range w.Nodes {
		succeed(t, os.Remove(w.PKI(node.Name+".pem")))
	}
	succeed(t, runPKI(t, w.Region, "rotate-ca", "--finish"))
	for file, noun := range files {
		verify := func(ca string, args ...string) error {
			return region.Run(t.Context(), binary, append([]string{noun, "verify", file, "--ca", ca}, args...)...)
		}
		succeed(t, verify(earlierCA))
		fail(t, verify(w.PKI("ca.pem")), "if the CA was replaced since, pass the ca.pem of that time as --ca")
		want := "changed after it was signed; get the original file"
		if noun == "audit" {
			fail(t, verify(earlierCA, "--after", file, "--after-ca", w.PKI("ca.pem")), "of that time as --after-ca")
			want = "was changed: row "
		}
		text, err := os.ReadFile(file)
		succeed(t, err)
		succeed(t, os.WriteFile(file, bytes.Replace(text, []byte("operator"), []byte("somebody"), 1), 0o600))
		fail(t, verify(earlierCA), want)
		fail(t, verify(w.PKI("ca.pem")), want)
	}
}
