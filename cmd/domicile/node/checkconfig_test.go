package node

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"domicile/cmd/domicile/node/config"
)

// missingFiles is a configuration in which none of the referenced files exist.
const missingFiles = `region: us
regions: [{id: us, url: "https://127.0.0.1"}]
data_dir: /missing/data
tls_certificate_file: /missing/a
tls_key_file: /missing/b
keyring_file: /missing/c
operator_token_file: /missing/d
peer: {advertise: "127.0.0.1:1", certificate_file: /missing/e, key_file: /missing/f, ca_file: /missing/g}
mail: {smtp: "127.0.0.1:1", from: a@example.com, username: u, password_file: /missing/h}
brand: {logo: /missing/i}
phone: {webhook: "https://127.0.0.1:1", secret_file: /missing/j}
backup: {to: "s3://bucket", s3: {endpoint: "https://127.0.0.1:1", access_key: a, secret_key_file: /missing/k}}
traces: {file: /missing/l}
`

func writeConfig(t *testing.T, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "domicile.yaml")
	writeFile(t, file, []byte(text))
	return file
}

func TestCheckConfig_worksWithoutReferencedFiles(t *testing.T) {
	other := strings.NewReplacer("keyring_file: /missing/c", "keyring_command: [/missing/c]", "password_file: /missing/h",
		`oauth: {token_url: "https://127.0.0.1:1", client_id: c, client_secret_file: /missing/h}`).Replace(missingFiles)
	files, scratch := []string{writeConfig(t, missingFiles), writeConfig(t, other)}, t.TempDir()
	t.Setenv("TMPDIR", scratch)
	for _, file := range files {
		if err := CheckConfig(t.Context(), file); err != nil {
			t.Error(err)
		}
	}
	if left, err := os.ReadDir(scratch); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
	for key := range (config.Config{}).Values() {
		if name := key[strings.LastIndex(key, ".")+1:]; strings.HasSuffix(name, "file") &&
			!strings.Contains(missingFiles+other, name+": /missing/") {
			t.Errorf("this test does not set %s", key)
		}
	}
}

func TestCheckConfig_rejectsInvalidConfigurations(t *testing.T) {
	t.Parallel()
	for want, change := range map[string][2]string{
		"pasword_file": {"password_file", "pasword_file"},
		"backup.to":    {"s3://bucket", "bucket"},
		// This error is detected only when the email sender is created.
		"plain email address": {"a@example.com", "Zoë@ä.example"},
	} {
		err := CheckConfig(t.Context(), writeConfig(t, strings.Replace(missingFiles, change[0], change[1], 1)))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error about %s", err, want)
		}
	}
}
