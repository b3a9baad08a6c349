package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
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

func TestRestore_failsIfVolumeClaimCheckFails(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var requests atomic.Int32
	restore := newRestoreArgsBuilder(t, func(string) int {
		if requests.Add(1) > 1 { // the command has seen the first response
			interrupt()
		}
		return http.StatusForbidden
	})
	n := newStoppedNode(t)
	n.writeBackup(guardedBackup, 1)
	err := Execute(ctx, New("test"), restore("--from", "latest", "--config", n.path("domicile.yaml")))
	if ExitCode(err) != 1 || !regexp.MustCompile("data-us-2 could not be checked.*403").MatchString(err.Error()) {
		t.Errorf("got %v, want the response of the Kubernetes API", err)
	}
	n.assertResult(1, "data-us-2 could not be checked.*deadline exceeded", restore("--from", "latest", "--claims-timeout", "1ns")...)
	n.assertResult(2, "not a valid volume claim name", restore("--from", "latest", "--unless-claims", "pvc/data-us-4")...)
	t.Setenv("KUBERNETES_SERVICE_HOST", "")
	n.assertResult(2, "only in a Kubernetes pod", restore("--from", "latest")...)
	n.assertNoDataDir()
}
