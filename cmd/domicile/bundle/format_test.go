package bundle

import (
	"bytes"
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"unicode/utf16"

	"domicile/cmd/domicile/node/config"
)

var testSettings = Settings{Region: "us", URL: "https://us.example.com", Backup: "/mnt/backups"}

// newTestFiles returns the texts of a bundle and a recovery file.
func newTestFiles(tb testing.TB) (bundle, recovery []byte) {
	tb.Helper()
	d, err := Init(tb.TempDir(), testSettings, []Node{{"us-1", "10.0.0.11:7946"}})
	if err != nil {
		tb.Fatal(err)
	}
	defer d.Close()
	if bundle, err = os.ReadFile(d.BundleFile("us-1")); err != nil {
		tb.Fatal(err)
	}
	return bundle, d.Encode()
}

func TestReadRecovery_acceptsTextAsVaultsReturnIt(t *testing.T) {
	_, raw := newTestFiles(t)
	want, err := parseRecovery(raw)
	if err != nil {
		t.Fatal(err)
	}
	text, wide := string(raw), []byte(nil)
	for _, unit := range utf16.Encode([]rune("\uFEFF" + text)) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	for name, variant := range map[string]string{
		"CRLF": strings.ReplaceAll(text, "\n", "\r\n"), "BOM": "\uFEFF" + text, "UTF-16": string(wide),
		"one line": strings.ReplaceAll(text, "\n", " "), "indented": "```\n  " + strings.ReplaceAll(text, "\n", "\n  ") + "```",
	} {
		file := filepath.Join(t.TempDir(), "us.recovery")
		if err := os.WriteFile(file, []byte(variant), 0o644); err != nil {
			t.Fatal(err)
		}
		if got, err := ReadRecovery(file); err != nil || !reflect.DeepEqual(got.files, want.files) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestParseBundle_namesTheProblem(t *testing.T) {
	text, recovery := newTestFiles(t)
	with := func(name string) []byte {
		b, _ := parseBundle(text)
		b.Files[name] = []byte("x")
		return b.encode()
	}
	lines := bytes.SplitAfter(text, []byte("\n"))
	lines[5], lines[6] = lines[6], lines[5]
	for _, test := range []struct {
		text []byte
		want string
	}{
		{nil, "is damaged"},
		{text[:len(text)/2], "is damaged: its end is missing"},
		{text[len(text)/2:], "is damaged"},
		{bytes.Join(lines, nil), "is damaged: its checksum"},
		{recovery, "is a recovery file, not a bundle"},
		{kindBundle.encodeDocument("", []byte(`{"version":2}`)), "install a newer release"},
		{with("../passwd"), "does not belong on a node"},
		{with(caKeyFile), "does not belong on a node"},
	} {
		if _, err := parseBundle(test.text); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("got %v, want %q", err, test.want)
		}
	}
}

func TestConfig_exposesOperationsPortOnlyOnPrivateAddresses(t *testing.T) {
	b := &Bundle{Node: Node{"us-1", "us-1.internal:7000"}, Settings: string(testSettings.files()[settingsFile])}
	for local, want := range map[string]string{
		"10.0.0.11": "10.0.0.11:9080 0.0.0.0:7000", "fd00::11": "[fd00::11]:9080 [::]:7000",
		"203.0.113.1": "127.0.0.1:9080 0.0.0.0:7000", "2001:db8::1": "127.0.0.1:9080 [::]:7000", "": "127.0.0.1:9080 0.0.0.0:7000",
	} {
		address, _ := netip.ParseAddr(local)
		if cfg, err := config.Parse(b.Config(address), ""); err != nil || cfg.OpsListen+" "+cfg.Peer.Listen != want {
			t.Errorf("%s: got %s and %s, %v", local, cfg.OpsListen, cfg.Peer.Listen, err)
		}
	}
}

func TestParseNode(t *testing.T) {
	for text, want := range map[string]string{
		"us-1=10.0.0.11": "10.0.0.11:7946", " US-1 = Us-1.Internal:07000 ": "us-1.internal:7000", "us-1=fd00::11": "[fd00::11]:7946",
		"us-1=[fd00::11]": "[fd00::11]:7946", "us-1=[fd00::11]:1": "[fd00::11]:1", "us-1": "",
	} {
		if got, err := ParseNode(text); err != nil || got != (Node{"us-1", want}) {
			t.Errorf("%q became %+v, %v", text, got, err)
		}
	}
	for _, text := range []string{
		"", "ca=a", "public=a", "../a=a", "a=", "a=10.0.0.256", "a=10.0.11", "a=0.0.0.0", "a=b:0", "a=b:70000", "a=https://b", "a=b c",
	} {
		if got, err := ParseNode(text); err == nil {
			t.Errorf("%q became %+v", text, got)
		}
	}
}

func FuzzParseNode(f *testing.F) {
	for _, seed := range []string{"us-1=10.0.0.11", "a=[fd00::1]:7", "a=b.c"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if n, err := ParseNode(text); err == nil && n.Address != "" && checkNodes([]Node{n}) != nil {
			t.Errorf("%q became the invalid node %+v", text, n)
		}
	})
}

// FuzzParse also wraps its input in a valid envelope, because it would never guess a checksum.
func FuzzParse(f *testing.F) {
	bundle, recovery := newTestFiles(f)
	b, _ := parseBundle(bundle)
	r, _ := parseRecovery(recovery)
	for _, seed := range [][]byte{bundle, recovery, encodeJSON(envelope{1, encodeJSON(b)}), encodeJSON(envelope{1, encodeJSON(r.files)})} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, input []byte) {
		for _, text := range [][]byte{input, kindBundle.encodeDocument("", input), kindRecovery.encodeDocument("", input)} {
			var files Files
			if b, err := parseBundle(text); err == nil {
				files = b.Files
			} else if r, err := parseRecovery(text); err == nil {
				files = r.files
			}
			for name := range files {
				if filepath.Base(name) != name || !filepath.IsLocal(name) {
					t.Errorf("accepted the file name %q", name)
				}
			}
		}
	})
}
