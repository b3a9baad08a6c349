package node

import (
	"strings"
	"testing"
)

func TestCheck_warnsAboutCAKeyOnNode(t *testing.T) {
	tn := newTestNode(t)
	writeFile(t, tn.path("ca.key"), nil)
	if result, err := Check(t.Context(), tn.configPath()); err != nil ||
		!strings.Contains(strings.Join(result.Warnings, "\n"), tn.path("ca.key")) {
		t.Errorf("got %+v, %v", result, err)
	}
}

func TestResidencyReport_includesKeyringError(t *testing.T) {
	tn := newTestNode(t)
	n, log, hangUp := tn.serveWithReload()
	writeFile(t, tn.path("keyring.json"), []byte("{"))
	hangUp()
	waitForLog(t, log, "rejected the new keyring")
	if report, err := n.buildResidencyReport(0); err != nil ||
		!strings.Contains(string(report), `"keyring_error":"cannot load keyring`) {
		t.Errorf("got %s, %v", report, err)
	}
}
