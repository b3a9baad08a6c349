package setup

import (
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"domicile/cmd/domicile/bundle"
	"domicile/cmd/domicile/node/config"
)

func TestPlanFiles_replacesOnlyTheExample(t *testing.T) {
	example, err := os.ReadFile("../../../deploy/domicile.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if hash := hashExample(example); !slices.Contains(examples, hash) {
		t.Fatalf("the example has changed; add %q to the list of examples", hash)
	}
	wanted := string(example) + "# mine\n"
	for name, test := range map[string]struct{ config, token, write, note, problem string }{
		"new machine":    {write: "domicile.yaml operator-token"},
		"example":        {config: string(example), write: "domicile.yaml operator-token"},
		"interrupted":    {config: string(example), token: "secret\n", write: "domicile.yaml"},
		"repeated":       {config: wanted, token: "secret\n"},
		"other comments": {config: "# note\n" + wanted, token: "\uFEFFsecret\r\n"},
		"other seeds":    {config: strings.Replace(wanted, "us-3.internal", "us-4.internal", 1), token: "secret", note: "peer.seeds"},
		"other setting":  {config: strings.Replace(wanted, "level: info", "level: warn", 1), problem: "domicile.yaml (log.level)"},
		"invalid":        {config: "}", problem: "not a valid configuration"},
		"other key":      {config: wanted, token: "newer\n", problem: "operator-token"},
	} {
		dir := t.TempDir()
		for file, content := range map[string]string{configName: test.config, "operator-token": test.token} {
			if content != "" {
				if err := os.WriteFile(filepath.Join(dir, file), []byte(content), 0o600); err != nil {
					t.Fatal(err)
				}
			}
		}
		p, err := planFiles(dir, bundle.Files{configName: []byte(wanted), "operator-token": []byte("secret\n")})
		switch notes := strings.Join(p.notes, " "); {
		case (err != nil) != (test.problem != ""), err != nil && !strings.Contains(err.Error(), test.problem):
			t.Errorf("%s: %v", name, err)
		case err == nil && (strings.Join(p.write, " ") != test.write || (notes == "") != (test.note == "") || !strings.Contains(notes, test.note)):
			t.Errorf("%s: %+v", name, p)
		}
	}
}

func TestDropIn_addsWhatTheUnitLacks(t *testing.T) {
	unit, err := os.ReadFile("../../../deploy/domicile.service")
	if err != nil || !strings.Contains(string(unit), "\nReadWritePaths="+strings.Join(writablePaths, " -")+"\n") {
		t.Fatalf("the unit does not allow writes to %v (%v)", writablePaths, err)
	}
	for _, test := range []struct{ backup, listen, want string }{
		{"", "0.0.0.0:8443", ""},
		{"/mnt/backups/us/", "0.0.0.0:8443", ""},
		{"s3://bucket/us", "0.0.0.0:8443", ""},
		{"/mnt/backups2", "0.0.0.0:8443", `ReadWritePaths="-/mnt/backups2"`},
		{"/srv/100% safe/", "0.0.0.0:8443", `ReadWritePaths="-/srv/100%% safe"`},
		{"", "0.0.0.0:443", "CapabilityBoundingSet=CAP_NET_BIND_SERVICE\nAmbientCapabilities=CAP_NET_BIND_SERVICE"},
	} {
		_, got, _ := strings.Cut(dropIn(config.Config{
			DataDir: "/var/lib/domicile", Listen: test.listen, Peer: config.Peer{Listen: "[::]:7946"}, Backup: config.Backup{To: test.backup},
		}), "[Service]\n")
		if strings.TrimSpace(got) != test.want {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}

func TestMatchAddress(t *testing.T) {
	parse := func(list string) (addresses []netip.Addr) {
		for text := range strings.FieldsSeq(list) {
			addresses = append(addresses, netip.MustParseAddr(text))
		}
		return addresses
	}
	for resolved, want := range map[string]string{
		"::ffff:10.0.0.11": "10.0.0.11", "fd00::11 10.0.0.11": "10.0.0.11", "10.0.0.12 fd00::11": "fd00::11",
		"127.0.1.1": "127.0.1.1", "127.0.1.1 10.0.0.11": "10.0.0.11", "10.0.0.12": "invalid IP",
	} {
		got, err := matchAddress(bundle.Node{}, parse(resolved), parse("fd00::11 10.0.0.11"))
		if got.String() != want || got.IsValid() != (err == nil) {
			t.Errorf("%s: got %s, %v", resolved, got, err)
		}
	}
}
