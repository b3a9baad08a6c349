package e2e

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"domicile/test/region"
	"domicile/test/wait"
)

// SIGHUP does not stop a node. The node reloads its files and logs what changed.
func TestSIGHUP_reloadsConfiguration(t *testing.T) {
	t.Parallel()
	r := startRegion(t, func(o *region.Options) { o.Size = 1 })
	node := r.Nodes[0]
	before := node.PID()
	if err := os.WriteFile(r.OperatorTokenFile(), []byte("\uFEFFthe-next-token \r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := node.Signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	const want = `"msg":"reloaded the configuration","changed":["operator_token_file"],"needs_restart":[]`
	for deadline := time.Now().Add(wait.Timeout); ; time.Sleep(20 * time.Millisecond) {
		log, err := os.ReadFile(node.LogFile())
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(strings.ReplaceAll(string(log), `"region":"us","node":"us-1",`, ""), want) {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("the log does not contain %s:\n%s", want, log)
		}
	}
	r.Operator = "the-next-token"
	if err := r.CallAdmin(t.Context(), node, "GET", "/members", nil, nil); err != nil || node.PID() != before {
		t.Errorf("with the new token: %v; process %d, was %d", err, node.PID(), before)
	}
}
