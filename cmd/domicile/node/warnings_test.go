package node

import (
	"strings"
	"testing"
)

func TestCheck_warnsOfTheAuthorityKey(t *testing.T) {
	p := newPlace(t)
	write(t, p.path("ca.key"), nil)
	if verdict, err := Check(t.Context(), p.config()); err != nil || !strings.Contains(strings.Join(verdict.Warnings, "\n"), p.path("ca.key")) {
		t.Errorf("got %+v, %v", verdict, err)
	}
}

func TestDescribe_tellsWhyTheKeyRingWasRefused(t *testing.T) {
	p := newPlace(t)
	n, log, hangUp := p.serveReloading()
	write(t, p.path("keyring.json"), []byte("{"))
	hangUp()
	waitForLog(t, log, "refused the key ring")
	if report, err := n.describe(0); err != nil || !strings.Contains(string(report), `"keyring_error":"load key ring`) {
		t.Errorf("got %s, %v", report, err)
	}
}
