//go:build slow

package cli

import (
	"net/http"
	"os"
	"sync/atomic"
	"testing"
)

func TestRestore_failsWhileAnotherVolumeClaimExists(t *testing.T) {
	const wantErr = `nothing was restored.*claims \(data-us-3\)`
	restore := newRestoreArgsBuilder(t, func(claim string) int {
		if claim == "data-us-3" {
			return http.StatusOK
		}
		return http.StatusNotFound
	})
	n := newStoppedNode(t)
	n.writeBackup(guardedBackup, 1)
	n.assertResult(1, wantErr, restore("--from", "latest")...)
	n.assertResult(1, wantErr, restore("--backup", n.path(guardedBackup))...)
	n.assertNoDataDir()

	n.assertResult(0, "seq", "restore", "--from", "latest")
	before, err := os.ReadFile(n.path("data/node.json"))
	n.must(err)
	n.assertResult(1, wantErr, restore("--from-data", n.path("data"), "--yes")...)
	if after, err := os.ReadFile(n.path("data/node.json")); err != nil || string(after) != string(before) {
		t.Errorf("the surviving node's data was modified in place: %v", err)
	}

	n.must(os.Rename(n.path("data"), n.path("survivor")))
	n.assertResult(1, wantErr, restore("--from-data", n.path("survivor"), "--yes")...)
	n.assertNoDataDir()
}

func TestRestore_waitsForKubernetesPermissions(t *testing.T) {
	var permitted atomic.Bool
	restore := newRestoreArgsBuilder(t, func(string) int {
		if !permitted.Swap(true) {
			return http.StatusForbidden
		}
		return http.StatusNotFound
	})
	n := newStoppedNode(t)
	n.writeBackup(guardedBackup, 1)
	n.assertResult(0, "(?m)^file +"+guardedBackup, restore("--from", "latest")...)
}
