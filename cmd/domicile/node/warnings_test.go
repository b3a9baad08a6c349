package node

import (
	"strings"
	"testing"
)

func TestCheck_warnsAboutAuthorityKey(t *testing.T) {
	p := newTestNode(t)
	writeFile(t, p.path("ca.key"), nil)
	if result, err := Check(t.Context(), p.configPath()); err != nil ||
		!strings.Contains(strings.Join(result.Warnings, "\n"), p.path("ca.key")) {
		t.Errorf("got %+v, %v", result, err)
	}
}

func TestResidencyReport_includesKeyringError(t *testing.T) {
	p := newTestNode(t)
	n, log, hangUp := p.serveWithReload()
	writeFile(t, p.path("keyring.json"), []byte("{"))
	hangUp()
	waitForLog(t, log, "rejected the new key ring")
	if report, err := n.residencyReport(0); err != nil || !strings.Contains(string(report), `"keyring_error":"load key ring`) {
		t.Errorf("got %s, %v", report, err)
	}
}
