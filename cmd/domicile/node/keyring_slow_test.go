//go:build slow

package node

import (
	"fmt"
	"strings"
	"testing"

	"domicile/cmd/domicile/node/config"
	"domicile/internal/seal"
)

func TestLoadKeyring_runsKeyringCommand(t *testing.T) {
	t.Parallel()
	ring := seal.GenerateKeyring()
	load := func(script string) (*seal.Keyring, error) {
		return loadKeyring(t.Context(), config.Config{KeyringCommand: []string{"sh", "-c", script, string(ring.Encode())}})
	}
	if got, err := load(`printf '\357\273\277%s\r\n' "$0"`); err != nil || got.ActiveID() != ring.ActiveID() {
		t.Errorf("keyring with a BOM and CRLF: %v", err)
	}
	for script, want := range map[string]string{
		`echo "$0"; exit 2`: "exit status 2", "true": "keyring_command sh", "yes": "its output",
	} {
		if _, err := load(script); err == nil || !strings.Contains(err.Error(), want) ||
			strings.Contains(err.Error(), ring.ActiveID()) {
			t.Errorf("%s: got %v, want %q and no arguments", script, err, want)
		}
	}
}

func TestReload_succeedsWhileKeyringCommandHangs(t *testing.T) {
	t.Parallel()
	tn := newTestNode(t)
	script := fmt.Sprintf("test -e %s && exec sleep 600; cat %s", tn.path("hang"), tn.path("keyring.json"))
	tn.replaceInFile("domicile.yaml", "keyring_file: "+tn.path("keyring.json"),
		fmt.Sprintf("keyring_command: [sh, -c, %q]", script))
	_, log, hangUp := tn.serveWithReload()
	writeFile(t, tn.path("hang"), nil)
	hangUp()
	hangUp()
	writeFile(t, tn.path("operator-token"), []byte("another-operator-token"))
	hangUp()
	waitForLog(t, log, `"changed":["operator_token_file"]`)
}
