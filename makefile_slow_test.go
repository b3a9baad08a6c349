//go:build slow

package domicile_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestMakeCheck_failsIfNoTestMatches(t *testing.T) {
	for pattern, wantPass := range map[string]bool{"Test": true, "TestThatDoesNotExist": false} {
		out, err := exec.CommandContext(t.Context(), "make", "check", "PKG=./internal/message", "RUN="+pattern).CombinedOutput()
		if (err == nil) != wantPass || strings.Contains(string(out), "no test matches") == wantPass {
			t.Errorf("RUN=%s: %v\n%s", pattern, err, out)
		}
	}
}

func TestRequire_installsOrListsAllMissingPrograms(t *testing.T) {
	const user, root, echo = "echo 1000", "echo 0", `echo "${0##*/} $*"`
	for name, test := range map[string]struct {
		scripts  map[string]string // the only programs in PATH
		wantPass bool
		want     string
	}{
		"nothing is missing": {map[string]string{"jq": "", "strace": ""}, true, ""},
		"root": {
			map[string]string{"id": root, "apt-get": echo, "jq": ""}, true,
			"Installing from Debian: strace\napt-get update -qq\napt-get install -y -qq strace\n",
		},
		"sudo": {
			map[string]string{"id": user, "apt-get": echo, "sudo": `echo sudo; exec "$@"`}, true,
			"Installing from Debian, with sudo: jq strace\nsudo\napt-get update -qq\napt-get install -y -qq jq\n",
		},
		"sudo refuses": {map[string]string{"id": user, "apt-get": echo, "sudo": "exit 1"}, false, "installing them failed: jq strace"},
		"no sudo":      {map[string]string{"id": user, "apt-get": echo}, false, "needs root or sudo: jq strace"},
		"no apt-get":   {map[string]string{"id": root}, false, "has no apt-get: jq strace"},
	} {
		dir := t.TempDir()
		for program, script := range test.scripts {
			if err := os.WriteFile(filepath.Join(dir, program), []byte("#!/bin/sh\n"+script+"\n"), 0o700); err != nil {
				t.Fatal(err)
			}
		}
		cmd := exec.CommandContext(t.Context(), "bash", "test/require.sh", "jq", "strace")
		cmd.Env = []string{"PATH=" + dir}
		if out, err := cmd.CombinedOutput(); (err == nil) != test.wantPass || !strings.Contains(string(out), test.want) {
			t.Errorf("%s: %v\n%s", name, err, out)
		}
	}
}
