package e2e

import (
	"bytes"
	"io"
	"log/slog"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/clustertest"
	"domicile/cluster/storage"
	"domicile/internal/seal"
	"domicile/test/region"
)

// rewriteLog replaces a string in the Raft log of a stopped node, so that the node applies different entries than its
// peers.
func rewriteLog(t *testing.T, r *region.Region, node *region.Node, old, replacement string) {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	keyring, err := seal.LoadKeyring(r.PKIFile("keyring.json"))
	check(err)
	credentials, err := seal.LoadPeerCredentials(r.PKIFile(node.Name+".pem"), r.PKIFile(node.Name+".key"), r.PKIFile("ca.pem"))
	check(err)
	disk, err := storage.Open(storage.Config{
		Dir: node.DataDir(), Keyring: keyring, Identity: credentials.Identity(), Logger: slog.New(slog.DiscardHandler),
		Stall: time.Hour, OnFailure: func(string, error) {}, Settings: storage.DefaultSettings(),
	})
	check(err)
	defer func() { check(disk.Close()) }()
	last, err := disk.Logs.LastIndex()
	check(err)
	for index := uint64(1); index <= last; index++ {
		var entry raft.Log
		check(disk.Logs.GetLog(index, &entry))
		if bytes.Contains(entry.Data, []byte(old)) {
			entry.Data = bytes.ReplaceAll(entry.Data, []byte(old), []byte(replacement))
			check(disk.Logs.StoreLog(&entry))
			return
		}
	}
	t.Fatalf("the log of %s does not contain %q", node.Name, old)
}

// If all three nodes hold different data, the operator can repair the region as the manual describes, by keeping one
// node and replacing the others.
func TestDivergence_canBeRepairedAsDocumented(t *testing.T) {
	t.Parallel()
	ctx, r := t.Context(), startRegion(t, nil)
	survivor, others := r.Nodes[1], []*region.Node{r.Nodes[0], r.Nodes[2]}
	domicile := func(target *region.Node, args ...string) string {
		out, err := exec.CommandContext(ctx, binary,
			append(args, "--url", target.URL, "--token-file", r.OperatorTokenFile())...).CombinedOutput()
		if err != nil {
			return "failed: " + string(out)
		}
		return string(out)
	}
	ops := func(node *region.Node, path string) string {
		response, err := http.Get(node.Ops + path)
		if err != nil {
			return err.Error()
		}
		defer response.Body.Close()
		body, _ := io.ReadAll(response.Body)
		return string(body)
	}
	await := func(text string, count int, output func() string) {
		t.Helper()
		clustertest.Eventually(t, text, func() bool { return strings.Count(output(), text) == count },
			func() any { return output() })
	}
	members := func() string { return domicile(others[0], "member", "list") }

	domicile(survivor, "org", "create", "acme", "--name", "Version A", "--domain", "acme.example")
	for _, node := range r.Nodes {
		await("Version A", 1, func() string { return domicile(node, "org", "get", "acme") })
	}
	for _, node := range r.Nodes {
		if err := node.Kill(); err != nil {
			t.Fatal(err)
		}
	}
	rewriteLog(t, r, survivor, "Version A", "Version B")
	rewriteLog(t, r, others[1], "Version A", "Version C")
	for _, node := range r.Nodes {
		if err := node.Start(); err != nil {
			t.Fatal(err)
		}
	}
	await("disputed", 3, members)
	await(`domicile_cluster_divergence{state="disputed"} 1`, 1, func() string { return ops(survivor, "/metrics") })
	for _, node := range r.Nodes {
		if out := domicile(node, "org", "create", "other", "--name", "Other"); !strings.HasPrefix(out, "failed") ||
			!strings.Contains(out, "differ") {
			t.Errorf("a write at %s during the dispute: %s", node.Name, out)
		}
	}

	if out := domicile(others[0], "member", "keep", survivor.Name, "--yes"); strings.HasPrefix(out, "failed") {
		t.Fatal(out)
	}
	await("excluded", 2, members)
	for _, node := range others {
		await("move its data directory aside", 1, func() string { return ops(node, "/readyz") })
		await(`domicile_cluster_divergence{state="excluded"} 1`, 1, func() string { return ops(node, "/metrics") })
		if out := domicile(node, "org", "get", "acme"); !strings.HasPrefix(out, "failed") {
			t.Errorf("the excluded node %s serves a read: %s", node.Name, out)
		}
		if err := node.Stop(); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(node.DataDir(), node.DataDir()+".excluded"); err != nil {
			t.Fatal(err)
		}
		if err := node.Start(); err != nil {
			t.Fatal(err)
		}
		await("Version B", 1, func() string { return domicile(node, "org", "get", "acme") })
	}
	await(" voter ", 2, members)
}
