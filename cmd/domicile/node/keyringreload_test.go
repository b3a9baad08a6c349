package node

import (
	"context"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"domicile/internal/api"
	"domicile/internal/seal"
	"domicile/test/wait"
)

// serveWithReload is like serve, but also starts the reload goroutine. The returned function simulates SIGHUP.
func (tn *testNode) serveWithReload() (*node, *logBuffer, func()) {
	n, log := tn.serve()
	signals, done := make(chan os.Signal), make(chan struct{})
	ctx, cancel := context.WithCancel(tn.t.Context())
	go func() {
		defer close(done)
		n.reloadOnSignal(ctx, signals, tn.configPath())
	}()
	tn.t.Cleanup(func() {
		cancel()
		<-done
	})
	return n, log, func() { signals <- syscall.SIGHUP }
}

func waitForLog(t *testing.T, log *logBuffer, text string) {
	t.Helper()
	for deadline := time.Now().Add(wait.Timeout); !strings.Contains(log.String(), text); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("the log lacks %q:\n%s", text, log)
		}
	}
}

func TestKeyringReload_rejectsUnsafeKeyring(t *testing.T) {
	t.Parallel()
	tn := newTestNode(t)
	n, log, hangUp := tn.serveWithReload()
	original := n.keys.keyring.Clone()
	rotated := original.WithNewActiveKey()
	for want, content := range map[string][]byte{
		"parse keyring": rotated.Encode()[:60],
		"the new keyring is missing key " + original.ActiveID(): seal.GenerateKeyring().Encode(),
	} {
		writeFile(t, tn.path("keyring.json"), content)
		hangUp()
		waitForLog(t, log, want)
		if !n.keys.keyring.Equal(original) {
			t.Fatalf("%s: the node has %v", want, n.keys.keyring)
		}
	}

	// Restore the original keyring, and then rotate it without a SIGHUP. A node without peers can add and activate a
	// key in one step.
	writeFile(t, tn.path("keyring.json"), original.Encode())
	hangUp()
	waitForLog(t, log, "loaded the keyring")
	writeFile(t, tn.path("keyring.json"), rotated.Encode())
	waitForLog(t, log, `"active":"`+rotated.ActiveID())
	if got := lastReloadLogEntry(t, log); len(got.Restart) > 0 || n.keys.reloads.lastError() != "" {
		t.Errorf("reported %+v and the error %q", got, n.keys.reloads.lastError())
	}
	if key := seal.Sealed(readFile(t, tn.path("data/destinations"))).KeyID(); key != rotated.ActiveID() {
		t.Errorf("the call counts are encrypted with %s, want %s", key, rotated.ActiveID())
	}
}

func TestCheckCanActivateKey(t *testing.T) {
	self := api.NodeReport{Node: "us-1", Keys: []string{"old"}, ActiveKey: "old"}
	prepared := api.NodeReport{Node: "us-2", Keys: []string{"new", "old"}, ActiveKey: "old"}
	active := api.NodeReport{Node: "us-2", Keys: []string{"new", "old"}, ActiveKey: "new"}
	lacking := api.NodeReport{Node: "us-3", Keys: []string{"old"}, ActiveKey: "old"}
	down := api.NodeReport{Node: "us-3", Problem: "the node is not responding"}
	for _, test := range []struct {
		nodes []api.NodeReport
		want  string
	}{
		{[]api.NodeReport{self, prepared}, "<nil>"},
		{[]api.NodeReport{self, prepared, lacking}, "is missing on us-3"},
		{[]api.NodeReport{self, prepared, down}, "cannot activate key new because some nodes did not report their keys (us-3)"},
		{[]api.NodeReport{self, down, active}, "<nil>"},
	} {
		if err := checkCanActivateKey(test.nodes, "us-1", "new"); !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("%+v: got %v, want %q", test.nodes, err, test.want)
		}
	}
}

func TestCheckRemovedKeys_reportsWhyKeyIsNeeded(t *testing.T) {
	for want, usage := range map[string]api.Keyring{
		"<nil>":                 {Keys: []api.SealingKey{{ID: "old", Unused: true}, {ID: "new", Secrets: 1}}},
		"active on us-2":        {Keys: []api.SealingKey{{ID: "old", Active: []string{"us-2"}}}},
		"stored secrets: 2":     {Keys: []api.SealingKey{{ID: "old", Secrets: 2}}},
		"scheduled backups: 3":  {Keys: []api.SealingKey{{ID: "old", Backups: 3}}},
		"may be needed by us-3": {Keys: []api.SealingKey{{ID: "old"}}, Unknown: []string{"us-3"}},
	} {
		if err := checkRemovedKeys(usage, []string{"old"}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestCAKey_isReportedIfStoredWithCredentials(t *testing.T) {
	t.Parallel()
	tn := newTestNode(t)
	n, log, hangUp := tn.serveWithReload()
	if err := checkCAKeyAbsent(n.cfg); err != nil {
		t.Errorf("without the key: %v", err)
	}
	writeFile(t, tn.path("ca.key"), nil)
	hangUp()
	waitForLog(t, log, "the CA's private key is on this node, at "+tn.path("ca.key"))
}
