//go:build slow

package domicile_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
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

func TestRelease_continuesAfterFailureAndRepeatsSingleChecks(t *testing.T) {
	script, err := os.ReadFile(".ci/release")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	release := filepath.Join(dir, ".ci", "release")
	if err := errors.Join(os.Mkdir(filepath.Dir(release), 0o700), os.WriteFile(release, script, 0o600),
		os.WriteFile(filepath.Join(dir, "Makefile"), []byte("race:\n\tfalse\n%:\n\ttrue\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	for args, test := range map[string]struct {
		status int
		want   string // a pattern for the output
	}{
		"":             {1, `(?s)\ncheck +passed.*\nrace +FAILED.*\nfuzz +passed.*run: .ci/release race\n$`},
		"chart fuzz":   {0, `time\nchart +passed.*\nfuzz +passed.*\n$`},
		"chart absent": {2, `^usage: `},
	} {
		cmd := exec.CommandContext(t.Context(), "bash", append([]string{release}, strings.Fields(args)...)...)
		out, err := cmd.CombinedOutput()
		if cmd.ProcessState.ExitCode() != test.status || !regexp.MustCompile(test.want).Match(out) {
			t.Errorf("%q: %v\n%s", args, err, out)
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
