package storage

import (
	"os"
	"path/filepath"
	"testing"

	"domicile/internal/seal"
)

func TestLoadNodeFile_keepsIncarnationAcrossStarts(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	first, created, err := LoadNodeFile(dir, testIdentity)
	if err != nil || !created || first == "" {
		t.Fatalf("first start: %q %v %v", first, created, err)
	}
	second, created, err := LoadNodeFile(dir, testIdentity)
	if err != nil || created || second != first {
		t.Fatalf("second start: %q %v %v, want %q", second, created, err, first)
	}
	other, _, err := LoadNodeFile(t.TempDir(), testIdentity)
	if err != nil || other == first {
		t.Errorf("another directory has incarnation %q, %v", other, err)
	}
	if names, err := filepath.Glob(filepath.Join(dir, "*")); err != nil || len(names) != 1 {
		t.Errorf("files %q, %v", names, err)
	}
}

func TestLoadNodeFile_rejectsInvalidDirectories(t *testing.T) {
	ownDir := t.TempDir()
	if _, _, err := LoadNodeFile(ownDir, testIdentity); err != nil {
		t.Fatal(err)
	}
	dirWithFile := func(name, content string) string {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return dir
	}
	region := testIdentity
	cluster := testIdentity
	node := testIdentity
	region.Region = "us"
	cluster.Cluster = "another"
	node.Node = "eu-2"
	tests := map[string]struct {
		dir      string
		id       seal.Identity
		wantText []string
	}{
		"another region": {
			ownDir, region, []string{`belongs to region "eu"`, `certificate is for region "us"`, "its own data directory"},
		},
		"another cluster": {
			ownDir, cluster,
			[]string{"belongs to cluster " + testIdentity.Cluster, "cluster another", "its own data directory"},
		},
		"another node": {ownDir, node, []string{`belongs to node "eu-1"`, `node "eu-2"`, "its own data directory"}},
		"newer format": {
			dirWithFile(nodeFile, `{"format":2,"region":"eu"}`), testIdentity,
			[]string{"format version 2", "a newer one"},
		},
		"damaged": {dirWithFile(nodeFile, `{"format":1,`), testIdentity, []string{"damaged", "rejoin the cluster"}},
		"empty":   {dirWithFile(nodeFile, ``), testIdentity, []string{"damaged"}},
		"incarnation ID is missing": {
			dirWithFile(nodeFile, `{"format":1,"region":"eu"}`), testIdentity, []string{"incarnation ID is missing"},
		},
		"log without node.json": {
			dirWithFile(boltFile, "log"), testIdentity, []string{"from an unknown node", "rejoin the cluster"},
		},
		"not a directory": {filepath.Join(dirWithFile("file", ""), "file"), testIdentity, []string{"not a directory"}},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			_, created, err := LoadNodeFile(test.dir, test.id)
			if created {
				t.Error("created = true, want false")
			}
			assertErrorContains(t, err, test.wantText...)
		})
	}
}

// A crash while node.json is being written leaves only the temporary file, so the next start creates a new node.json.
func TestLoadNodeFile_recoversFromInterruptedWrite(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, nodeFile+".1.partial"), []byte(`{"for`), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, created, err := LoadNodeFile(dir, testIdentity); err != nil || !created {
		t.Errorf("created %v, %v", created, err)
	}
}
