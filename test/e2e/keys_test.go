package e2e

import (
	"bytes"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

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

// The steps of docs/operations.md; no node stops.
func TestRotateAuthority(t *testing.T) {
	t.Parallel()
	w, backup := newWorld(t, startRegion(t, nil)), filepath.Join(t.TempDir(), "backup")
	pki := func(args ...string) {
		succeed(t, region.Run(t.Context(), binary, slices.Concat([]string{"pki"}, args, []string{"--dir", w.PKI("")})...))
	}
	succeed(t, operate(t, w.Region, w.Nodes[0], "backup", "create", "--out", backup))
	pki("rotate-ca")
	fail(t, region.Run(t.Context(), binary, "pki", "rotate-ca", "--finish", "--dir", w.PKI("")), "us-1.pem, us-2.pem, us-3.pem")
	for _, node := range w.Nodes {
		pki("node", "--replace", "--node", node.Name, "--host", "127.0.0.1")
		w.provision(t, node, person("before-"+node.Name, "Before"))
	}
	pki("rotate-ca", "--finish")
	eventually(t, "connections under the old CA are closed", func() bool {
		return slices.ContainsFunc(w.Nodes, func(node *region.Node) bool {
			log, _ := os.ReadFile(node.Log())
			return bytes.Contains(log, []byte("closed a peer connection"))
		})
	})
	for _, node := range w.Nodes {
		w.provision(t, node, person("after-"+node.Name, "After"))
	}
	succeed(t, w.Close())
	succeed(t, os.RemoveAll(w.Nodes[0].Data()))
	succeed(t, region.Run(t.Context(), binary, "restore", "--config", filepath.Join(w.Nodes[0].Dir(), "domicile.yaml"), "--backup", backup))
}

func TestRetireKey(t *testing.T) {
	t.Parallel()
	ada := person("ada", "Ada")
	w := newWorld(t, startRegion(t, nil), ada)
	w.provision(t, w.Nodes[0], ada)
	rotate := func(args ...string) error {
		return operate(t, w.Region, w.Nodes[0], append([]string{"pki", "rotate-keyring", "--file", w.PKI("keyring.json")}, args...)...)
	}
	succeed(t, rotate())
	ring, err := seal.LoadKeyring(w.PKI("keyring.json"))
	succeed(t, err)
	old := ring.ActiveID()
	restart(t, w.Region, w.Nodes...)
	succeed(t, rotate("--activate", slices.DeleteFunc(ring.IDs(), func(id string) bool { return id == old })[0]))
	restart(t, w.Region, w.Nodes[0])
	fail(t, rotate("--reseal"), "another active key")
	restart(t, w.Region, w.Nodes[1:]...)
	fail(t, rotate("--remove", old), "still needed")
	succeed(t, rotate("--reseal"))
	succeed(t, rotate("--reseal"))
	succeed(t, rotate("--remove", old))
	succeed(t, w.Close())
	succeed(t, w.Launch(t.Context(), w.Nodes...))
	browser, _ := w.signIn(t, w.Nodes[0], w.Nodes[1], ada)
	if status, who := w.session(t, browser, w.Nodes[2]); status != http.StatusOK {
		t.Errorf("without the old key: %d, %v", status, who)
	}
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
	for file, noun := range files {
		succeed(t, region.Run(t.Context(), binary, noun, "verify", file, "--ca", w.PKI("ca.pem")))
		text, err := os.ReadFile(file)
		succeed(t, err)
		succeed(t, os.WriteFile(file, bytes.Replace(text, []byte("operator"), []byte("somebody"), 1), 0o600))
		fail(t, region.Run(t.Context(), binary, noun, "verify", file, "--ca", w.PKI("ca.pem")), "changed after it was signed")
	}
}
