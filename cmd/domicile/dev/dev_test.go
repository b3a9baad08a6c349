package dev

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOptionsValidate_rejectsInvalidOptions(t *testing.T) {
	for name, test := range map[string]struct {
		dir  string
		base int
		want string // substring of the error; empty if no error is expected
	}{
		"usual":        {".dev", 7100, ""},
		"last port":    {".dev", 65236, ""},
		"one too high": {".dev", 65237, "must be between 1 and 65236 (got 65237)"},
		"far too high": {".dev", 70000, "must be between 1 and 65236"},
		"zero":         {".dev", 0, "must be between 1 and"},
		"negative":     {".dev", -7100, "must be between 1 and"},
		"long path":    {"/" + strings.Repeat("x", maxSocketPath), 7100, "choose a shorter directory"},
	} {
		t.Run(name, func(t *testing.T) {
			o := Options{Dir: test.dir, BasePort: test.base}
			err := o.Validate()
			if (err == nil) != (test.want == "") || err != nil && !strings.Contains(err.Error(), test.want) {
				t.Errorf("got %v, want %q", err, test.want)
			}
		})
	}
}

// maxSocketPath must equal the kernel's limit exactly.
func TestMaxSocketPath_equalsKernelLimit(t *testing.T) {
	dir := t.TempDir()
	for length, fits := range map[int]bool{maxSocketPath: true, maxSocketPath + 1: false} {
		listener, err := net.Listen("unix", filepath.Join(dir, strings.Repeat("s", length-len(dir)-1)))
		if (err == nil) != fits {
			t.Errorf("a path of %d bytes: %v", length, err)
		}
		if err == nil {
			_ = listener.Close()
		}
	}
}

// With invalid options, Run must not delete, create or start anything.
func TestRun_validatesOptionsFirst(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "installation")
	if err := Run(t.Context(), Options{Dir: dir, BasePort: 70000, Fresh: true}); err == nil {
		t.Fatal("an invalid port was accepted")
	}
	if _, err := os.Stat(dir); !os.IsNotExist(err) {
		t.Errorf("the directory was created: %v", err)
	}
}

// The owner's link only starts a sign-in. It contains no credential that would grant access by itself.
func TestOwnerConsoleURL_containsNoCredentials(t *testing.T) {
	rl := regionLayouts(7100)[0]
	want := rl.loginURL() + "/initiate/c1?login_hint=ada%40acme.example&target_link_uri=%2Fconsole"
	if got := ownerConsoleURL(rl, ConnectionManifest{ID: "c1"}); got != want {
		t.Errorf("%s, want %s", got, want)
	}
}
