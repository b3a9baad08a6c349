package node

import (
	"strings"
	"testing"

	"domicile/cmd/domicile/node/config"
	"domicile/internal/seal"
)

func TestLoadKeyring_runsKeyringCommand(t *testing.T) {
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
