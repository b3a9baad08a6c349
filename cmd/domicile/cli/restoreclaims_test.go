package cli

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"sync/atomic"
	"testing"
)

const guardedBackup = "us-20261222T200000Z.backup"

// newRestoreArgsBuilder starts a fake Kubernetes API and returns a function that builds the arguments of a restore
// command. The command runs only if nodes us-2 and us-3 have no volume claims. The status callback sets the API's HTTP
// status code for each claim.
func newRestoreArgsBuilder(t *testing.T, status func(claim string) int) func(args ...string) []string {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /api/v1/namespaces/n/persistentvolumeclaims/{name}", func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(status(r.PathValue("name")))
		fmt.Fprint(w, "{}")
	})
	server := httptest.NewTLSServer(mux)
	t.Cleanup(server.Close)
	account := writeFakeServiceAccount(t, server)
	return func(args ...string) []string {
		return append([]string{"restore", "--unless-claims", "data-us-2,data-us-3", "--service-account", account}, args...)
	}
}

func (n *stoppedNode) assertNoDataDir() {
	n.t.Helper()
	if _, err := os.Stat(n.path("data")); !errors.Is(err, os.ErrNotExist) {
		n.t.Errorf("the rejected restore left a directory: %v", err)
	}
}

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

func TestRestore_failsIfVolumeClaimCheckFails(t *testing.T) {
	restore := newRestoreArgsBuilder(t, func(string) int { return http.StatusForbidden })
	n := newStoppedNode(t)
	n.writeBackup(guardedBackup, 1)
	n.assertResult(1, "data-us-2 could not be checked.*403", restore("--from", "latest", "--claims-timeout", "2s")...)
	n.assertResult(2, "not a valid volume claim name", restore("--from", "latest", "--unless-claims", "pvc/data-us-4")...)
	t.Setenv("KUBERNETES_SERVICE_HOST", "")
	n.assertResult(2, "only in a Kubernetes pod", restore("--from", "latest")...)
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
