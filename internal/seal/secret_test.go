package seal

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"domicile/internal/textfile"
)

const testSecret = "hunter2-and-more"

// secretHolder stores a Secret in an unexported field, so that fmt cannot call the Secret's methods.
type secretHolder struct {
	name   string
	secret Secret
}

func TestSecret_isNeverPrinted(t *testing.T) {
	secret := NewSecret(testSecret)
	values := map[string]any{
		"secret":             secret,
		"pointer":            &secret,
		"unexported field":   secretHolder{"x", secret},
		"pointer to holder":  &secretHolder{"x", secret},
		"exported field":     struct{ S Secret }{secret},
		"slice":              []Secret{secret},
		"map":                map[string]Secret{"k": secret},
		"error with secret":  fmt.Errorf("failed with %v", secret),
		"slice of interface": []any{secret, secretHolder{"x", secret}},
	}
	verbs := []string{"%v", "%+v", "%#v", "%s", "%q", "%x", "%X", "%d", "%10v", "%T %[1]v"}
	for name, value := range values {
		for _, verb := range verbs {
			assertRedacted(t, name+" "+verb, fmt.Sprintf(verb, value))
		}
		raw, err := json.Marshal(value)
		if err != nil {
			t.Fatal(err)
		}
		assertRedacted(t, name+" json", string(raw))

		var out bytes.Buffer
		slog.New(slog.NewJSONHandler(&out, nil)).Info("m", "v", value)
		slog.New(slog.NewTextHandler(&out, nil)).Info("m", "v", value)
		assertRedacted(t, name+" slog", out.String())
	}
	if got := fmt.Sprintf("%v %+v %#v", secret, secret, secret); got != "[redacted] [redacted] [redacted]" {
		t.Errorf("got %s", got)
	}
}

func TestKeys_areNeverPrinted(t *testing.T) {
	ring := GenerateKeyring()
	var key [keySize]byte
	for _, k := range ring.roots.Load().keys {
		key = k
	}
	dir := t.TempDir()
	creds := newPeer(t, dir, newTestRegion(t, "us"), "n1")
	for _, value := range []any{ring, *ring, ring.Box("cookie"), creds, []any{ring}, struct{ K *Keyring }{ring}} {
		for _, verb := range []string{"%v", "%+v", "%#v", "%x", "%d"} {
			got := fmt.Sprintf(verb, value)
			if strings.Contains(got, fmt.Sprintf("%x", key)) || strings.Contains(got, strings.Trim(fmt.Sprint(key), "[]")) ||
				len(got) > 200 {
				t.Errorf("%T %s prints %s", value, verb, got)
			}
		}
	}
}

func assertRedacted(t *testing.T, name, printed string) {
	t.Helper()
	for _, form := range []string{testSecret, fmt.Sprintf("%x", testSecret), fmt.Sprintf("%X", testSecret), "104 117 110"} {
		if strings.Contains(printed, form) {
			t.Errorf("%s prints the secret: %s", name, printed)
		}
	}
}

func TestSecret_revealsAndComparesValues(t *testing.T) {
	var none Secret
	if !none.IsZero() || none.Reveal() != "" || !NewSecret("").IsZero() {
		t.Error("the zero secret is not empty")
	}
	a := NewSecret("a")
	if a.IsZero() || a.Reveal() != "a" {
		t.Error("Reveal did not return the value")
	}
	if !a.Equal(NewSecret("a")) || a.Equal(NewSecret("b")) || a.Equal(none) || !none.Equal(NewSecret("")) {
		t.Error("Equal is wrong")
	}
}

func TestSecret_decodesFromJSON(t *testing.T) {
	var body struct{ ClientSecret Secret }
	if err := json.Unmarshal([]byte(`{"clientSecret":"s3"}`), &body); err != nil || body.ClientSecret.Reveal() != "s3" {
		t.Errorf("got %q, %v", body.ClientSecret.Reveal(), err)
	}
	if err := json.Unmarshal([]byte(`{"clientSecret":"[redacted]"}`), &body); err == nil {
		t.Error("accepted the redaction placeholder as a secret")
	}
}

func TestReadSecretFile(t *testing.T) {
	tests := []struct {
		name, content string
		mode          os.FileMode
		want, wantErr string
	}{
		{"plain", testSecret, 0o600, testSecret, ""},
		{"line end", testSecret + "\n", 0o640, testSecret, ""},
		{"byte-order mark", "\uFEFF" + testSecret + "\r\n", 0o600, testSecret, ""},
		{"windows line end", testSecret + "\r\n", 0o400, testSecret, ""},
		{"spaces are preserved", " a b ", 0o600, " a b ", ""},
		{"two lines", testSecret + "\n" + testSecret, 0o600, "", "has 2 lines"},
		{"empty", "", 0o600, "", "is empty"},
		{"only a line end", "\n", 0o600, "", "is empty"},
		{"world readable", testSecret, 0o644, "", "accessible to all users"},
		{"world writable", testSecret, 0o602, "", "accessible to all users"},
		{"too large", strings.Repeat(testSecret, textfile.MaxSize/len(testSecret)+1), 0o600, "", "larger than"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "secret")
			writeFile(t, path, tt.content, tt.mode)
			got, err := ReadSecretFile(path)
			if got.Reveal() != tt.want {
				t.Errorf("got %q, want %q", got.Reveal(), tt.want)
			}
			if tt.wantErr == "" {
				if err != nil {
					t.Error(err)
				}
				return
			}
			if err == nil || !strings.Contains(err.Error(), tt.wantErr) || !strings.Contains(err.Error(), path) {
				t.Fatalf("got error %v, want %q with the path", err, tt.wantErr)
			}
			assertRedacted(t, "error", err.Error())
		})
	}
	if _, err := ReadSecretFile(filepath.Join(t.TempDir(), "none")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("missing file: %v", err)
	}
}

func TestReadTokenFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "token")
	writeFile(t, path, "\uFEFF "+testSecret+" \t\r\n\r\n", 0o600)
	if got, err := ReadTokenFile(path); err != nil || got.Reveal() != testSecret {
		t.Errorf("got %q, %v", got.Reveal(), err)
	}
	writeFile(t, path, "\uFEFF \n", 0o600)
	if _, err := ReadTokenFile(path); err == nil || !strings.Contains(err.Error(), "is empty") {
		t.Errorf("only white space: %v", err)
	}
}

// If a token file is malformed, ReadTokenFile returns an error that explains the problem.
func TestReadTokenFile_explainsMalformedFiles(t *testing.T) {
	const twoLines = "must contain a single line, but has 2 lines"
	path := filepath.Join(t.TempDir(), "token")
	for content, want := range map[string]string{
		testSecret + "\r\n": "", "\u200b" + testSecret + "\u00a0\n": "", "\uFEFF\r\n " + testSecret + "\r\n\r\n": "",
		testSecret + "\n" + testSecret + "\n": twoLines, testSecret + "\r\n# for us\r\n": twoLines,
		testSecret + "\u200b" + testSecret: "contains an invisible character (U+200B)",
	} {
		writeFile(t, path, content, 0o600)
		got, err := ReadTokenFile(path)
		if want == "" && (err != nil || got.Reveal() != testSecret) {
			t.Errorf("%q: got %q, %v", content, got.Reveal(), err)
		}
		if want != "" && (err == nil || !strings.Contains(err.Error(), path+" "+want)) {
			t.Errorf("%q: %v, want %s", content, err, want)
		}
		if err != nil {
			assertRedacted(t, "error", err.Error())
		}
	}
	writeFile(t, path, "YWJj\r\nZGVm\r\n", 0o600)
	if got, err := ReadKeyFile(path); err != nil || got.Reveal() != "YWJj\r\nZGVm" {
		t.Errorf("key with wrapped lines: %q, %v", got.Reveal(), err)
	}
}

// writeFile writes a file with exactly the given mode, regardless of the umask.
func writeFile(t *testing.T, path, content string, mode os.FileMode) {
	t.Helper()
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(path, mode); err != nil {
		t.Fatal(err)
	}
}
